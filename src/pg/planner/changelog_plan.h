/*
 * Planning scans of lake.changes.
 */
#ifndef LAKE_CHANGELOG_PLAN_H
#define LAKE_CHANGELOG_PLAN_H

#include "nodes/pathnodes.h"

#include "pg/planner/rel_info.h"

/* sets what a plan needs to know of the table; bounds as changelog_bounds */
extern void changelog_open_for_plan(PlannerInfo *root, Oid relid,
									LakePlan *plan, Expr *from, Expr *to);

#endif							/* LAKE_CHANGELOG_PLAN_H */
