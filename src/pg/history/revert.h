/*
 * Undoing a range of commits while keeping all later ones.
 */
#ifndef LAKE_REVERT_H
#define LAKE_REVERT_H

#include "pg/history/row_change.h"

/*
 * Returns the conflicts of a revert, in the current memory context.  The relation is the head
 * of the branch, with columns.  Raises 55000 if the history forbids the revert.
 */
extern RowConflicts revert_find_conflicts(const LakeRelation *relation, int64 first_id,
										  int64 last_id);

#endif							/* LAKE_REVERT_H */
