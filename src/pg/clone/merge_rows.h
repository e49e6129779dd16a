/*
 * Carrying the rows of a clone over to its source.
 *
 * Both relations come from clone_open_head().  base_id is the snapshot of the source that was
 * cloned, or -1.  Memory is left in the current context.
 */
#ifndef LAKE_MERGE_ROWS_H
#define LAKE_MERGE_ROWS_H

#include "pg/history/cherrypick/pick.h"

typedef struct RowMerge
{
	const LakeRelation *clone;
	const LakeRelation *source;
	int64		base_id;
	ConflictAction action;
	bool		is_forced;

	/*
	 * The schema with which the clone was created, or NULL; see
	 * definition_find_base().  Its fields are paired by id, and others by
	 * name.
	 */
	const LakeSchema *cloned_schema;
} RowMerge;

/* Raises 55000 for a clone that cannot be merged.  hint may be NULL. */
[[noreturn]] extern void merge_refuse(const LakeRelation *clone, const char *detail,
									  const char *hint);

/* May the rows of a table differ from those of one of its snapshots?  Reads no file. */
extern bool merge_rows_changed(const LakeRelation *relation, int64 base_id);

/* Returns the initial-default that describes the base's rows in a newer field, or NULL. */
extern LakeJson *merge_rows_fill(const LakeRelation *relation, int64 base_id,
								 const LakeField *field);

/* Refuses the merge if two paired fields have different values in the base's rows. */
extern void merge_rows_check_fields(const RowMerge *merge);

/* Returns a source of the clone's rows that reads them as the fields of the source table. */
extern RowSetSource *merge_rows_incoming(const RowMerge *merge);

/* Returns the conflicts, with the clone's columns.  The source may still lack some of those. */
extern RowConflicts merge_rows_find_conflicts(const RowMerge *merge);

/*
 * Adds the clone's changes since the base to the transaction, as at most one snapshot of the locked
 * source.  Raises 55000 for conflicts.  The caller must validate the added rows.
 */
extern TableOutcome merge_rows(const RowMerge *merge);

/* Likewise, but replaces all rows of the source. */
extern TableOutcome merge_rows_overwrite(const RowMerge *merge);

#endif							/* LAKE_MERGE_ROWS_H */
