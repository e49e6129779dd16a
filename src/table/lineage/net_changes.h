/*
 * Planning the net changes between two snapshots without the files that compactions have copied.
 */
#ifndef LAKE_NET_CHANGES_H
#define LAKE_NET_CHANGES_H

#include "table/history.h"

/*
 * Is it worth trying net_plan_around_rewrites() for this plan from before to after?  It never is if
 * the plan has no row counts, as in Hudi, whose compactions also change a meta field.
 */
extern bool net_plan_may_shrink(const ChangePlan *plan, const LakeSnapshot *before,
								const LakeSnapshot *after);

/*
 * Returns a much cheaper plan, in arena, whose rows have the same difference as those of "direct",
 * the plan from before to after; or else that plan.  The rows can come from files that neither
 * snapshot has, and so differ in their metadata columns.  Throws MISSING if such a file is gone,
 * and the errors of table_plan_step().
 */
extern const ChangePlan *net_plan_around_rewrites(LakeArena *arena, ChangeSeries *series,
												  const LakeSnapshot *before,
												  const LakeSnapshot *after,
												  const ChangePlan *direct);

#endif							/* LAKE_NET_CHANGES_H */
