/*
 * Changes of history that bring the rows of an old snapshot to a branch.
 */
#ifndef LAKE_RESTORE_ROWS_H
#define LAKE_RESTORE_ROWS_H

#include "pg/relation/relation.h"

/* Calls history_change_add(), and branch_check() if a branch has moved. */
extern int64 restore_change_add(const LakeRelation *relation, const HistoryChange *change);

/*
 * Raises an error that names function if the table's format cannot build a commit before the
 * transaction ends, as reverts and cherry-picks do.
 */
extern void restore_require_chain(const LakeRelation *relation, const char *function);

#endif							/* LAKE_RESTORE_ROWS_H */
