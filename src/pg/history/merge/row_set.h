/*
 * Sets of rows in data files.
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
	const struct RowSetSource *source;	/* that can read the file */
	struct FileRows *next;
} FileRows;

/* What sets need to read the files of a table */
typedef struct RowSetSource
{
	LakeArena  *arena;			/* outlives the sets */
	const LakeRelation *relation;
	TaskReader *reader;			/* returns only positions */
	TaskDifference *difference;

	/*
	 * If the relation is not the table that is being changed, as in the merge
	 * of a clone: the schema of that table, and for each of its fields the
	 * counterpart in the relation.  Otherwise NULL.
	 */
	const LakeSchema *target_schema;
	const LakeField *counterparts;
} RowSetSource;

/* A set of rows, each identified by its file's path and its position.  Sets share no bitmaps. */
typedef struct RowSet
{
	LakeArena  *arena;
	const RowSetSource *source;
	int64		count;
	FileRows   *files;
	FileRows  **end;			/* of that list */
	BytesMap	by_path;
	FileRows   *recent;			/* saves a lookup for each added row */
} RowSet;

/* The columns of a table, prepared for reading its older files */
typedef struct RowColumns
{
	int			count;
	const LakeField **fields;	/* followed by any row lineage columns */
	bool		has_lineage;
} RowColumns;

/* The fields that identify a row in all versions; count is 0 if there are none. */
typedef struct RowKey
{
	int			count;
	const LakeField **fields;
} RowKey;

/* These create a source and an empty set in the current memory context. */
extern RowSetSource *row_set_source_create(const LakeRelation *relation);
extern RowSet *row_set_create(const RowSetSource *source);

/* Returns a copy of a set, in the current memory context. */
extern RowSet *row_set_copy(const RowSet *set);

/* Returns the rows of two sets, with the source of the first, in the current memory context. */
extern RowSet *row_set_union(const RowSet *set, const RowSet *other);

/* Does the set have this row of a file of another set? */
extern bool row_set_has_row(const RowSet *set, const FileRows *rows, uint64 position);

/* Does the set have rows of this file? */
extern bool row_set_has_file(const RowSet *set, const ScanTask *task);

/* Do all files of the set have row ids? */
extern bool row_set_has_ids(const RowSet *set);

/* A reader of some top-level fields of the files of sets.  Set the first four members. */
typedef struct RowReader
{
	LakeArena  *arena;
	const LakeField *const *fields;
	int			count;
	bool		is_exact;		/* see scan_rewriter_create() */
	const RowSetSource *source; /* for which task_reader was created */
	TaskReader *task_reader;
} RowReader;

/* Begins to read one file of a set, prefetches the later ones, and returns reader->task_reader. */
extern TaskReader *row_reader_begin(RowReader *reader, const FileRows *rows);

/* Returns the FileRows.key of a task's file, in the current memory context. */
extern LakeBytes row_set_key(const ScanTask *task);

/* Prefetches for a loop that passes all files of a plan to the next two functions. */
extern void row_set_declare_changes(const RowSetSource *source, const ChangePlan *plan);

/* Adds the rows that a commit added to or removed from a file. */
extern void row_set_add_changed(RowSet *set, const ChangedFile *file);

/* Like row_set_add_changed(), for a commit to the table of another source. */
extern void row_set_add_changed_in(RowSet *set, const ChangedFile *file,
								   const RowSetSource *source);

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

/* Adds one row of a file of another set. */
extern void row_set_add_row(RowSet *set, const FileRows *rows, uint64 position);

/* Adds all rows of another set. */
extern void row_set_add(RowSet *set, const RowSet *other);

/*
 * Removes the rows that are also in "which", and adds them to "target" unless it is
 * NULL.  They keep the task that they had in set.
 */
extern void row_set_move(RowSet *set, const RowSet *which, RowSet *target);

/* Some of a snapshot's files.  Set the first two members, and zero the others. */
typedef struct SnapshotFiles
{
	const LakeRelation *relation;
	const LakeSnapshot *snapshot;
	BytesMap	tasks;			/* comparable path -> ScanTask */
	bool		is_complete;
} SnapshotFiles;

/*
 * Makes files->tasks contain those files of a set that the snapshot has, or all of its
 * files if set is NULL.  Allocates in the current memory context.  Throws UNSUPPORTED for
 * a file that is listed twice, because positions do not identify its rows.
 */
extern void snapshot_files_load(SnapshotFiles *files, const RowSet *set);

/* Returns the rows of a set that the head has at the same positions, with the head's tasks. */
extern RowSet *row_set_live(const RowSet *set, SnapshotFiles *head_files);

#endif							/* LAKE_ROW_SET_H */
