/*
 * Changes of history that bring the rows of an old snapshot to a branch.
 */
#ifndef LAKE_RESTORE_ROWS_H
#define LAKE_RESTORE_ROWS_H

#include "pg/relation/relation.h"

/*
 * Like history_change_add(), but then writes the values of columns that ALTER has
 * filled since the snapshot was made.  Returns the ref's final snapshot id.  Raises
 * 0A000 if such values cannot be reproduced, and the errors of restore_check_constraints().
 */
extern int64 restore_change_add(const LakeRelation *relation, const HistoryChange *change);

/*
 * If the table has ever had SET EXPRESSION, recomputes the generated columns that are
 * out of date on the named branch, which the session's settings must select.
 */
extern void restore_generated_columns(const LakeRelation *relation, const char *name);

/*
 * Raises 23514 or 23502 if the named branch is the one that the foreign table reads, and
 * has received a row that violates a constraint which the planner trusts.  "relation" is
 * the table as it was before the change.
 */
extern void restore_check_constraints(const LakeRelation *relation, const char *name);

#endif							/* LAKE_RESTORE_ROWS_H */
