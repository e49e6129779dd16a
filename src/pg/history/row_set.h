/*
 * Sets of rows in data files, and grouping their rows by value.
 */
#ifndef LAKE_ROW_SET_H
#define LAKE_ROW_SET_H

#include "base/bytes_map.h"
#include "base/roaring/bitmap.h"
#include "data/read/task_difference.h"
#include "pg/relation/relation.h"
#include "table/history.h"

/* Some rows of one data file */
typedef struct FileRows
{
	const ScanTask *task;		/* in which the rows are live; borrowed */
	LakeBitmap *positions;		/* NULL for the whole file */
	int64		count;			/* may be zero */
	LakeBytes	key;			/* comparable path */
	struct FileRows *next;
} FileRows;

/* What sets need to read the files of a table */
typedef struct RowSetSource
{
	LakeArena  *arena;			/* outlives the sets */
	const LakeRelation *relation;
	TaskReader *reader;			/* returns only positions */
	TaskDifference *difference;
} RowSetSource;

/* A row is identified by its path and position.  Sets share no bitmaps. */
typedef struct RowSet
{
	LakeArena  *arena;
	const RowSetSource *source;
	int64		count;
	FileRows   *files;
	FileRows  **end;			/* of that list */
	BytesMap	by_path;
} RowSet;

/* These create a source and an empty set in the current memory context. */
extern const RowSetSource *row_set_source_create(const LakeRelation *relation);
extern RowSet *row_set_create(const RowSetSource *source);

/* Returns a copy of a set, in the current memory context. */
extern RowSet *row_set_copy(const RowSet *set);

/* Does the set have rows of this file? */
extern bool row_set_has_file(const RowSet *set, const ScanTask *task);

/* Do all files of the set have row ids? */
extern bool row_set_has_ids(const RowSet *set);

/* Begins to read the rows of one file of a set. */
extern void row_set_begin_file(TaskReader *reader, const FileRows *rows);

/* Returns the FileRows.key of a task's file, in the current memory context. */
extern LakeBytes row_set_key(const ScanTask *task);

/* Adds the rows that a commit added to or removed from a file. */
extern void row_set_add_changed(RowSet *set, const ChangedFile *file);

/*
 * Adds the rows that only "before" has to removed, and those that only "after" has to added.
 * A row that was copied is in both.  A NULL snapshot is the empty table, and one of the sets
 * may be NULL.  filter is a normalized predicate that the rows must match, or NULL.
 */
extern void row_set_add_difference(RowSet *removed, RowSet *added, const LakeSnapshot *before,
								   const LakeSnapshot *after, const Predicate *filter);

/* Adds those of the rows that are live in task, which is another version of their file. */
extern void row_set_add_live(RowSet *set, const FileRows *rows, const ScanTask *task);

/* Adds the given rows of a file, or all of them if positions is NULL. */
extern void row_set_add_positions(RowSet *set, const ScanTask *task, const LakeBitmap *positions);

/* Adds all rows of another set. */
extern void row_set_add(RowSet *set, const RowSet *other);

/*
 * Removes the rows that are also in "which", and adds them to "target" unless it is
 * NULL.  They keep the task that they had in set.
 */
extern void row_set_move(RowSet *set, const RowSet *which, RowSet *target);

/* The rows of several sets, arranged in groups of equal rows */
typedef struct RowGroups RowGroups;

/*
 * Reads the given fields of count sets, and sorts their digests, on disk if needed.
 * Groups that have no row of the first "needed" sets may be incomplete or absent.
 * The sets can be changed afterwards.
 */
extern RowGroups *row_groups_begin(RowSet *const *sets, int count, int needed,
								   const LakeField **fields, int field_count);

/*
 * Advances to the next group, and stores the number of its rows from each set.
 * After the last one, frees the groups and returns false.
 */
extern bool row_groups_next(RowGroups *groups, int64 *counts);

/*
 * Adds count further rows that the current group has from one set to target, and
 * to "also" unless that is NULL.  Calls must be in the order of the sets, and must not
 * ask for more rows than the group has left.
 */
extern void row_groups_take(RowGroups *groups, int set, int64 count, RowSet *target, RowSet *also);

/*
 * Pairs rows of "wanted" with equal rows of "set".  Adds the former to "found", and the
 * latter to "target".
 */
extern void row_set_match(RowSet *wanted, RowSet *set, const LakeField **fields, int field_count,
						  RowSet *found, RowSet *target);

/*
 * Removes pairs of equal rows from two sets.  Unless target is NULL, it receives the rows that
 * "other" loses.  This is fastest if set is the smaller one.
 */
extern void row_set_cancel(RowSet *set, RowSet *other, const LakeField **fields, int field_count,
						   RowSet *target);

/*
 * Returns the rows of set that equal some row of "other" in the given fields, in the current
 * memory context.
 */
extern RowSet *row_set_semijoin(RowSet *set, RowSet *other, const LakeField **fields,
								int field_count);

#endif							/* LAKE_ROW_SET_H */
