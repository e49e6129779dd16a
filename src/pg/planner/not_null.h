/*
 * Keeping the planner from relying on NOT NULL constraints of lake tables.
 */
#ifndef LAKE_NOT_NULL_H
#define LAKE_NOT_NULL_H

#include "nodes/pathnodes.h"
#include "optimizer/planner.h"

#include "pg/util/compat.h"

/*
 * Passes the other arguments to planner.  Does so again if that has relied on a NOT NULL
 * constraint of a lake table.
 */
extern PlannedStmt *not_null_plan(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS);

/* Masks the null tests of a lake table.  Called from build_simple_rel_hook. */
extern void not_null_mask(PlannerInfo *root, Oid relid, RelOptInfo *rel);

/*
 * Restores the null tests that the hook has masked in a lake relation's
 * restriction clauses.  GetForeignRelSize must call this before using them.
 */
extern void not_null_prepare_quals(RelOptInfo *rel);

#endif							/* LAKE_NOT_NULL_H */
