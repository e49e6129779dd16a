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
 * Security barriers are handled as for index quals: a qual may be evaluated
 * early only if it is leakproof or no qual has a lower security level.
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
 * Workers can read any committed version that the leader chooses, but cannot
 * see pending changes. plan_set_parallel_safety() further restricts paths
 * that are not parallel-aware.
 */
bool
lakeIsForeignScanParallelSafe(PlannerInfo *root, RelOptInfo *rel,
							  RangeTblEntry *rte)
{
	return !pending_scan_is_serial();
}

/*
 * A scan that is not parallel-aware resolves the table version separately in
 * each worker.  That matches the leader's version only if it is determined by
 * the MVCC snapshot alone.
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
