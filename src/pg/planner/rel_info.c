/*
 * Planner state of a lake table, and the properties that all its paths share.
 */
#include "postgres.h"

#include "foreign/fdwapi.h"
#include "optimizer/restrictinfo.h"

#include "compute/predicate.h"
#include "pg/pending/pending_view.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/quals.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"

/*
 * Below a security barrier a qual runs early only if it is leakproof or no qual
 * of a lower level stays behind: core's rule for index quals.
 */
bool
plan_is_pushable(RelOptInfo *baserel, RestrictInfo *info)
{
	const LakePlan *plan = baserel->fdw_private;
	PushScope	scope = {
		.arena = lake_arena_of(CurrentMemoryContext),
		.relation = plan->relation,
		.varno = baserel->relid,
		.value = pushdown_constant,
	};
	Predicate  *predicate;

	return restriction_is_securely_promotable(info, baserel) &&
		pushdown_qual(&scope, info->clause, &predicate) != PUSH_NO;
}

/*
 * Every process of a query can read a version that the leader has chosen for
 * it.  What a serial scan must not do is said of its paths.
 */
bool
lakeIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel,
							  RangeTblEntry *rte)
{
	return !pending_scan_is_serial();
}

/*
 * A serial scan within a worker takes a pin of its own, which is the leader's
 * only if the snapshot alone decides.
 */
void
plan_set_parallel_safety(ForeignPath *path, const LakePlan *plan)
{
	path->path.parallel_safe = path->path.parent->consider_parallel &&
		relation_pins_by_snapshot(plan->relation);
}

bool
plan_is_lake_rel(const RelOptInfo *rel)
{
	/* The address of any of our callbacks identifies the wrapper. */
	return rel->fdwroutine != NULL &&
		rel->fdwroutine->IsForeignScanParallelSafe == lakeIsForeignScanParallelSafe;
}
