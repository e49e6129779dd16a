/*
 * Planner state of a lake table, and the properties that all its paths share.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "foreign/fdwapi.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/restrictinfo.h"
#include "utils/rel.h"

#include "compute/predicate.h"
#include "pg/datum/domain_check.h"
#include "pg/document/document_filter.h"
#include "pg/pending/pending_view.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/evaluation.h"
#include "pg/pushdown/quals/quals.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

bool		plan_reads_lake = false;

bool
plan_try_estimate(const LakePlan *plan, void (*function) (void *arg), void *arg)
{
	return outage_try(plan->relation->server_oid, plan->need, function, arg);
}

/*
 * Without the lake schema we cannot tell which quals can be pushed down, but the
 * plan may be cached long after the outage.  So the scan gets every qual that it
 * is able to evaluate itself, which it does if the qual cannot be pushed down.
 */
static bool
scan_can_evaluate(Node *clause)
{
	ListCell   *cell;

	foreach(cell, pull_var_clause(clause, PVC_INCLUDE_PLACEHOLDERS))
	{
		if (!IsA(lfirst(cell), Var) || lfirst_node(Var, cell)->varattno <= 0)
			return false;
	}
	return !contain_volatile_functions(clause) && !contain_subplans(clause);
}

/* PushValue callback that only adds the expression to the List *arg. */
static bool
collect_value(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	*(List **) arg = lappend(*(List **) arg, expr);
	return false;
}

/*
 * Security barriers are handled as for index quals: a qual may be evaluated
 * early only if it is leakproof or no qual has a lower security level.
 *
 * The scan cannot postpone the error of a subquery that an earlier arm protects.
 */
static bool
can_translate(PlannerInfo *root, RelOptInfo *baserel, RestrictInfo *info, bool may_widen)
{
	const LakePlan *plan = baserel->fdw_private;
	List	   *guarded = NIL;
	PushScope	scope = {
		.arena = lake_arena_of(CurrentMemoryContext),
		.relation = plan->relation,
		.varno = baserel->relid,
		.value = pushdown_constant,
		.value_arg = &guarded,
		.guarded_value = collect_value,
		.may_widen = may_widen,
	};
	List	   *fields = NIL;
	Predicate  *predicate;
	PushResult	result;

	if (!restriction_is_securely_promotable(info, baserel))
		return false;
	if (plan->is_unavailable)
		return scan_can_evaluate((Node *) info->clause) &&
			!((evaluation_has_branches((Node *) info->clause) ||
			   IsA(info->clause, RowCompareExpr)) &&
			  evaluation_initplan_can_fail((Node *) info->clause, root));
	result = pushdown_qual(&scope, info->clause, &predicate);
	if (may_widen &&
		document_filter_translate(&scope, info->clause, &fields, &predicate) != PUSH_NO)
		result = PUSH_DONE;
	return result != PUSH_NO && !evaluation_initplan_can_fail((Node *) guarded, root);
}

bool
plan_is_pushable(PlannerInfo *root, RelOptInfo *baserel, RestrictInfo *info)
{
	return can_translate(root, baserel, info, false);
}

/*
 * Tests whether a qual has a widened form.  The scan gets a second copy of the qual, which must
 * therefore have no side effects or subplans.
 */
bool
plan_can_widen(PlannerInfo *root, RelOptInfo *baserel, RestrictInfo *info)
{
	return can_translate(root, baserel, info, true) && scan_can_evaluate((Node *) info->clause);
}

/* Does a scan check the constraints of its domains that need not be safe in a worker? */
static bool
checks_all_domains(Oid relid)
{
	LakeTableOptions options;

	options_parse_identity(GetForeignTable(relid)->options, &options);
	return !options.shares_schema && !replica_table.is_replica(relid);
}

/* May a scan run such a constraint?  The costlier tests come last. */
static bool
runs_user_code(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *types = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Oid			type = TupleDescAttr(RelationGetDescr(rel), i)->atttypid;

		if (type >= FirstNormalObjectId)
			types = list_append_unique_oid(types, type);
	}
	table_close(rel, NoLock);
	if (types == NIL || !checks_all_domains(relid))
		return false;
	foreach_oid(type, types)
	{
		if (domain_check_user_code(type).exists)
			return true;
	}
	return false;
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
	if (runs_user_code(rte->relid))
		return false;
	while (root->parent_root != NULL)
		root = root->parent_root;
	return root->parse->commandType == CMD_INSERT ?
		!pending_scan_is_serial(rte->relid) : !pending_has_used_log();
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
