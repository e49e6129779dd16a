/*
 * What a commit was built on.  Results are allocated in arena.
 */
#ifndef LAKE_LINEAGE_H
#define LAKE_LINEAGE_H

#include "table/history.h"

/*
 * Does a snapshot inherit no files?  The lack of a parent does not prove that, because some engines
 * clear the parent id when they expire the parent.  It may still have replaced the table's rows;
 * see table_state_before().
 */
extern bool snapshot_starts_empty(const SnapshotInfo *info);

/*
 * Is the snapshot's writer known to preserve row ids?  We rely only on our own commits and
 * those of Iceberg's Java library, because DuckDB 1.5 gives an updated row the id of another.
 */
extern bool snapshot_keeps_row_ids(const SnapshotInfo *info);

/*
 * Sets *id to the snapshot that a commit changed, which may have expired, or to -1 for the empty
 * table.  Returns false, with -1, if that is unknown.  info must have its summary.
 *
 * Iceberg's Java library gives the snapshot of REPLACE TABLE no parent.  If that were taken for a
 * first commit, its revert would empty the table, and a merge would bring the replaced rows back.
 */
extern bool table_state_before(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							   const SnapshotInfo *info, int64_t *id);

/* Is that state known to be the empty table? */
extern bool table_was_empty_before(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								   const SnapshotInfo *info);

/* Returns the commits after "from" (-1 for the empty table), up to "to". */
extern SnapshotLineage table_lineage(LakeArena *arena, const LakeTable *table,
									 ObjectStore *store, int64_t from, int64_t to);

/* What the metadata says about the commit of a LineageStep */
typedef struct StepTraits
{
	int64_t		sequence_number;
	int32_t		schema_id;
	bool		only_adds_files;	/* is it known to remove no data or delete
									 * file? */
	int64_t		added_data_files;	/* 0 if it is not stated */
	int64_t		added_delete_files; /* likewise */
} StepTraits;

/* Like table_lineage(), but also sets *traits to an array, in arena, with those of each step. */
extern SnapshotLineage table_lineage_with_traits(LakeArena *arena, const LakeTable *table,
												 ObjectStore *store, int64_t from, int64_t to,
												 const StepTraits **traits);

/* Was a snapshot made by lakefdw, and not by another engine? */
extern bool snapshot_is_own(const SnapshotInfo *info);

#endif							/* LAKE_LINEAGE_H */
