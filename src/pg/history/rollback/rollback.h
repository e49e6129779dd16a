/*
 * Rolling a table back.
 */
#ifndef LAKE_ROLLBACK_H
#define LAKE_ROLLBACK_H

#include "pg/history/rollback/restore_definition.h"

/*
 * Points main at a snapshot, or empties it for -1, and returns its new head.  Also restores a
 * definition from definition_rollback_plan(), unless that is NULL.  The relation comes from
 * history_open().  Raises the errors of restore_change_add() and discarded_commits_check().
 */
extern int64 rollback_main(const LakeRelation *relation, int64 snapshot_id,
						   const DefinitionRollback *definition);

#endif							/* LAKE_ROLLBACK_H */
