/*
 * Planning scans of lake.changes.
 */
#include "postgres.h"

#include "optimizer/optimizer.h"

#include "pg/pending/open_relation.h"
#include "pg/planner/changelog_plan.h"
#include "pg/planner/rel_info.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"

/* false: the value is not known, or NULL */
static bool
known_value(PlannerInfo *root, Expr *expr, int64 *value)
{
	const Const *estimate = (const Const *)
	estimate_expression_value(root, (Node *) expr);

	if (!IsA(estimate, Const) || estimate->constisnull)
		return false;
	*value = DatumGetInt64(estimate->constvalue);
	return true;
}

void
changelog_open_for_plan(PlannerInfo *root, Oid relid, LakePlan *plan,
						Expr *from, Expr *to)
{
	LakeSelector selector = {LAKE_SELECT_SNAPSHOT};
	LakeOpen	how = {.any_version = true};
	int64		before;

	if (known_value(root, to, &selector.snapshot_id))
		how.selector = &selector;
	plan->reads_changes = true;
	plan->relation = lake_relation_open(relid, &how);
	if (known_value(root, from, &before))
		plan->before = table_find_snapshot(lake_arena_of(CurrentMemoryContext),
											 plan->relation->table,
											 plan->relation->store, before);
}
