/*
 * Changes of history that bring the rows of an old snapshot to a branch.
 */
#ifndef LAKE_RESTORE_ROWS_H
#define LAKE_RESTORE_ROWS_H

#include "fmgr.h"

#include "pg/history/merge/row_change.h"
#include "table/lineage/revert_path.h"

/*
 * Adds a change of a ref to the transaction, as history_change_add() does, and returns the
 * resulting snapshot id.  If a branch has moved, validates its rows, and raises the errors of
 * branch_check().  If that is main, a further commit may first fill its newer columns.
 * In a format that stages its rows, a rollback of main writes the old rows again.
 */
extern int64 restore_change_add(const LakeRelation *relation, const HistoryChange *change);

/*
 * Raises an error that names function if the table's format cannot build a commit before the
 * transaction ends, as reverts and cherry-picks do.
 */
extern void restore_require_chain(const LakeRelation *relation, const char *function);

/*
 * Opens a version of a table that history_open() has returned, with its columns, in the current
 * memory context.  For selector, see LakeOpen.
 */
extern LakeRelation *restore_open_version(const LakeRelation *head, const LakeSelector *selector);

/*
 * Returns one of count fields, or of their members, that the schema "next" lacks, or that has
 * been converted since.  Returns NULL if there is none.
 */
extern const LakeField *restore_find_replaced_field(const LakeTable *table,
													const LakeField *fields, int count,
													const LakeSchema *next);

/*
 * Returns a field of a retained snapshot whose values have been converted since, or NULL.  The
 * current schema would read such a field as null, which makes unrelated rows equal.
 */
extern const LakeField *restore_find_converted_field(const LakeRelation *relation,
													 int64 snapshot_id);

/* Returns a palloc'd sentence that shows a call of lake.conflicts() with these arguments. */
extern const char *restore_conflicts_hint(const LakeRelation *relation, const char *arguments);

/* Sends a notice that the listed conflicts are those of an earlier operation. */
extern void restore_report_resolved(int64 snapshot_id);

/* Decodes the argument on_conflict.  Raises 22023 unless it is one of the actions up to "last". */
extern ConflictAction restore_conflict_action(FunctionCallInfo fcinfo, int argument,
											  ConflictAction last);

/* Returns the history of head_id from revert_path_read(), in the current memory context. */
extern RevertPath *restore_read_path(const LakeRelation *relation, int64 head_id,
									 HistoryPeriod period);

/* After a "rollback" or "revert", sends a notice if the table lacks columns of the snapshot. */
extern void restore_report_dropped_columns(const LakeRelation *relation, int64 snapshot_id,
										   const char *action);

/*
 * Warns if a column that the table still has lacks members that it had in a snapshot.  Raises 55000
 * if a new member has the name of one, since queries would take its nulls for the earlier values.
 */
extern void restore_report_dropped_attributes(const LakeRelation *relation, int64 snapshot_id);

/* Returns a palloc'd DETAIL about a snapshot's expired parent, which is -1 if it is unknown. */
extern const char *restore_expired_parent(int64 snapshot_id, int64 parent_id);

#endif							/* LAKE_RESTORE_ROWS_H */
