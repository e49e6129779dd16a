/*
 * Rolling back a table's definition together with its rows.
 */
#ifndef LAKE_RESTORE_DEFINITION_H
#define LAKE_RESTORE_DEFINITION_H

#include "pg/relation/relation.h"

/* The plan for restoring a table's earlier definition */
typedef struct DefinitionRollback DefinitionRollback;

/*
 * Locks a lake foreign table as ALTER TABLE does.  Raises 42501 unless the user owns it, and 0A000
 * if its definitions are not recorded.
 */
extern void definition_rollback_lock(Oid relid);

/*
 * Plans to restore the definition that a table had at the time that past_definition_time_of()
 * gives.  The table must have passed definition_rollback_lock(), and come from history_open().
 * Returns NULL if the definition is the present one.  The result is in the current memory context.
 * Raises 55000 if the definition is unknown or does not fit the table's branches, 42501 if it had
 * another owner, and 0A000 for a partition or an inheritance tree.
 */
extern const DefinitionRollback *definition_rollback_plan(const LakeRelation *relation,
														  const LakeSelector *selector,
														  int64 snapshot_id);

/*
 * Alters the foreign table and the lake table, calls move() to give main the snapshot's rows, and
 * validates them.  Returns the new head.  Raises the errors of ALTER TABLE and definition_verify().
 */
extern int64 definition_rollback_apply(const DefinitionRollback *rollback, int64 snapshot_id,
									   int64 (*move) (const LakeRelation *, int64));

#endif							/* LAKE_RESTORE_DEFINITION_H */
