/*
 * What happened between two snapshots: which followed which, and in which
 * files they differ.
 */
#ifndef LAKE_CHANGELOG_H
#define LAKE_CHANGELOG_H

#include "compute/predicate.h"
#include "io/store.h"
#include "table/format.h"
#include "table/task.h"

/* a snapshot and the one that it follows; -1: an empty table */
typedef struct IcebergStep
{
	int64_t		before_id;
	int64_t		after_id;
} IcebergStep;

/* the way from one snapshot to another */
typedef struct IcebergLineage
{
	/*
	 * Does the way lead there?  If not, it ends at end_id, whose parent is
	 * unknown or has expired.
	 */
	bool		is_complete;
	int64_t		end_id;

	/*
	 * The oldest first, without the snapshots that have rewritten files and
	 * changed no row (operation "replace").
	 */
	size_t		count;
	const IcebergStep *steps;
} IcebergLineage;

/* from -1: the empty table; to: a snapshot of the table.  In arena. */
extern IcebergLineage iceberg_lineage(LakeArena *arena, const LakeTable *table,
									  int64_t from, int64_t to);

/* a file whose rows are not the same in two snapshots */
typedef struct ChangedFile
{
	bool		is_added;		/* the rows are new, else they are gone */
	const ScanTask *task;		/* as the snapshot plans it that has them */

	/*
	 * The same file as planned for the other one, if it is there too, with
	 * other deletes: only what these remove counts.  NULL: all rows count.
	 */
	const ScanTask *other;
} ChangedFile;

typedef struct ChangePlan
{
	int			file_count;
	const ChangedFile *files;	/* gone rows first */
	int			added_count;	/* of files */
	double		rows;			/* about, before they are compared */
	double		bytes;			/* of the files */
} ChangePlan;

/*
 * Files that may hold rows of the predicate (normalised, NULL = all) in which
 * two snapshots of a table differ; either may be NULL, an empty table.  Rows
 * that were only written anew are in both a file that is gone and a new one.
 */
extern const ChangePlan *iceberg_plan_changes(LakeArena *arena,
											  const LakeTable *table,
											  ObjectStore *store,
											  const LakeSnapshot *before,
											  const LakeSnapshot *after,
											  const Predicate *predicate);

#endif							/* LAKE_CHANGELOG_H */
