/*
 * Paths that read a materialized CTE in batches.
 *
 * The spool is used only if every reference to a CTE reads it, so the path does not
 * compete with the CTE Scan but replaces it.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/restrictinfo.h"
#include "parser/parsetree.h"

#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/vector/path/cte_path.h"
#include "pg/vector/path/vector_path.h"

/* Storing and reading a value, in multiples of cpu_operator_cost */
#define SPOOL_VALUE_COST 0.3

/* ---- finding the CTE ---- */

/* Returns the plan ID of a CTE, and replaces *root with the level that defines it. */
static int
find_plan_id(PlannerInfo **root, const RangeTblEntry *rte)
{
	for (Index level = 0; level < rte->ctelevelsup; level++)
		*root = (*root)->parent_root;

	/* A CTE usually refers to those that have been planned just before it. */
	for (int i = list_length((*root)->cte_plan_ids) - 1; i >= 0; i--)
	{
		const CommonTableExpr *cte = list_nth((*root)->parse->cteList, i);

		if (strcmp(cte->ctename, rte->ctename) == 0)
			return list_nth_int((*root)->cte_plan_ids, i);
	}
	return -1;
}

PlannerInfo *
cte_subroot(PlannerInfo *root, const RangeTblEntry *rte)
{
	int			plan_id = rte->self_reference ? -1 : find_plan_id(&root, rte);

	return plan_id > 0 ? list_nth(root->glob->subroots, plan_id - 1) : NULL;
}

bool
planned_query_reads_lake(const PlannerInfo *root)
{
	check_stack_depth();
	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		const RelOptInfo *rel = root->simple_rel_array[i];

		if (rel != NULL &&
			(plan_is_lake_rel(rel) || (rel->rtekind == RTE_CTE && vector_rel_has_batches(rel)) ||
			 (rel->subroot != NULL && planned_query_reads_lake(rel->subroot))))
			return true;
	}
	return false;
}

/* ---- the plan ---- */

/* Creates a CTE Scan without quals, which create_ctescan_plan() has no way to do. */
static Plan *
create_cte_scan(PlannerInfo *root, const RelOptInfo *rel, const List *tlist)
{
	CteScan    *scan = makeNode(CteScan);

	scan->scan.scanrelid = rel->relid;
	scan->scan.plan.targetlist = copyObjectImpl(tlist);
	scan->ctePlanId = find_plan_id(&root, planner_rt_fetch(rel->relid, root));
	foreach_ptr(const SubPlan, subplan, root->init_plans)
	{
		if (subplan->plan_id == scan->ctePlanId)
		{
			scan->cteParam = linitial_int(subplan->setParam);
			return &scan->scan.plan;
		}
	}
	elog(ERROR, "could not find plan %d of a CTE", scan->ctePlanId);
}

/* PlanCustomPath callback.  custom_private has the columns. */
static Plan *
create_cte_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				List *plans)
{
	CustomScan *scan = vector_path_create_plan(root, path, tlist, NIL, path->custom_private, NIL);

	scan->custom_plans = list_make1(create_cte_scan(root, rel, scan->custom_scan_tlist));
	scan->custom_exprs = list_make2(extract_actual_clauses(clauses, false), NIL);
	return &scan->scan.plan;
}

static const CustomPathMethods cte_methods = {VECTOR_CTE_NAME, create_cte_plan};

/* ---- the path ---- */

/* Finds the columns that the scan needs.  Returns false if one is the whole row. */
static bool
find_columns(const RelOptInfo *rel, List *quals, List **columns)
{
	ListCell   *cell;

	foreach(cell, pull_var_clause((Node *) list_make2(rel->reltarget->exprs, quals),
								  PVC_RECURSE_PLACEHOLDERS))
	{
		Var		   *var = lfirst(cell);

		/* For records, see vector_path_can_read(). */
		if (var->varattno <= 0 || var->vartype == RECORDOID)
			return false;
		*columns = list_append_unique(*columns, var);
	}
	return true;
}

void
vector_cte_add_path(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *rte)
{
	const PlannerInfo *subroot;
	List	   *quals;
	List	   *columns = NIL;
	Path	   *scan;
	CustomPath *path;

	if (!vector_path_is_enabled(root) || IS_DUMMY_REL(rel) || rel->lateral_relids != NULL ||
		(subroot = cte_subroot(root, rte)) == NULL || subroot->hasRecursion ||
		subroot->parse->commandType != CMD_SELECT || !planned_query_reads_lake(subroot) ||
		!vector_path_subplans_are_stable(root))
		return;
	quals = extract_actual_clauses(rel->baserestrictinfo, false);
	if (!find_columns(rel, quals, &columns))
		return;
	scan = linitial(rel->pathlist);
	path = vector_path_create(rel, rel->reltarget, &cte_methods, list_make1(scan), rel->rows, 0,
							  rel->tuples * Max(list_length(columns), 1) * SPOOL_VALUE_COST *
							  cpu_operator_cost + vector_path_expr_cost(root, quals, rel->tuples));
	path->path.pathkeys = scan->pathkeys;
	path->custom_paths = NIL;
	path->custom_private = columns;
	rel->pathlist = NIL;
	add_path(rel, &path->path);
}
