/*
 * Join pushdown for lake.changes.
 *
 * changelog_query.c expands the call into a join between a list of parts and
 * the table.  A nested loop would project every changed row once more, which
 * adds about a third to the cost of reading it.  So we offer a single foreign
 * scan that has the list as its outer plan and returns the columns of both
 * sides.  The nested loop is still used if the query locks or updates rows,
 * or needs a whole-row reference.
 */
#include "postgres.h"

#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/planmain.h"
#include "optimizer/restrictinfo.h"
#include "optimizer/tlist.h"

#include "pg/planner/changelog_join.h"
#include "pg/planner/cost.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/plan_private.h"
#include "pg/util/compat.h"

/*
 * Are the expressions free of placeholders, aggregates and window functions,
 * and of whole-row and system column references to the table?
 */
static bool
has_plain_columns(const List *exprs, Index varno)
{
	ListCell   *cell;

	foreach(cell, pull_var_clause((Node *) exprs, PVC_INCLUDE_AGGREGATES |
								  PVC_INCLUDE_WINDOWFUNCS |
								  PVC_INCLUDE_PLACEHOLDERS))
	{
		const Var  *var = lfirst(cell);

		if (!IsA(var, Var) || (var->varno == varno && var->varattno <= 0))
			return false;
	}
	return true;
}

/*
 * Can the join be executed as a single scan?  EvalPlanQual needs the rows of
 * the two sides separately, and join clauses need a real join node.
 */
static bool
join_is_safe(const PlannerInfo *root, const RelOptInfo *joinrel,
			 const RelOptInfo *parts, const RelOptInfo *table,
			 JoinType jointype, const JoinPathExtraData *extra)
{
	CmdType		command = root->parse->commandType;
	const LakePlan *plan = table->fdw_private;

	return jointype == JOIN_INNER && extra->restrictlist == NIL &&
		(command == CMD_SELECT || command == CMD_INSERT) &&
		root->rowMarks == NIL && !root->hasPseudoConstantQuals &&
		bms_is_empty(joinrel->lateral_relids) &&
		bms_is_subset(table->lateral_relids, parts->relids) &&
		parts->cheapest_total_path != NULL &&
		parts->cheapest_total_path->param_info == NULL &&
		has_plain_columns(joinrel->reltarget->exprs, table->relid) &&
		has_plain_columns(extract_actual_clauses(plan->local, false),
						  table->relid);
}

/* Is this the table side of an expanded call of lake.changes? */
static bool
is_changelog(const RelOptInfo *rel)
{
	return rel->reloptkind == RELOPT_BASEREL && plan_is_lake_rel(rel) &&
		rel->fdw_private != NULL &&
		((const LakePlan *) rel->fdw_private)->reads_changes;
}

void
changelog_join_add_path(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
						RelOptInfo *inner, JoinType jointype, JoinPathExtraData *extra)
{
	Path	   *parts = outer->cheapest_total_path;
	Cost		startup;
	Cost		total;

	if (!is_changelog(inner) ||
		!join_is_safe(root, joinrel, outer, inner, jointype, extra))
		return;
	cost_scan(root, inner, inner->fdw_private, &startup, &total);
	startup += parts->startup_cost;
	total = parts->total_cost + parts->rows * total;
	/* The planner calls GetForeignPlan through the join's fdwroutine. */
	joinrel->fdwroutine = inner->fdwroutine;
	joinrel->serverid = inner->serverid;
	joinrel->userid = inner->userid;
	joinrel->useridiscurrent = inner->useridiscurrent;
	add_path(joinrel, (Path *)
			 compat_foreign_join_path(root, joinrel, joinrel->rows, startup,
									  total, parts,
									  list_make1_int(inner->relid)));
}

/* Returns the column number of expr in the plan's target list. */
static int
find_column(const Plan *plan, const Expr *expr)
{
	const TargetEntry *entry = tlist_member((Expr *) expr, plan->targetlist);

	if (entry == NULL)
		elog(ERROR, "could not find column in outer plan of changelog scan");
	return entry->resno;
}

/*
 * Builds LAKE_PRIVATE_ATTNUMS, with zero for each column of the outer plan.
 */
static List *
table_attnums(const List *scan_tlist, Index table)
{
	List	   *attnums = NIL;
	ListCell   *cell;

	foreach(cell, scan_tlist)
	{
		const Var  *var = (const Var *) ((TargetEntry *) lfirst(cell))->expr;

		attnums = lappend_int(attnums,
							  var->varno == table ? var->varattno : 0);
	}
	return attnums;
}

/* Builds LAKE_PRIVATE_FEED, the list of columns taken from the outer plan. */
static List *
parts_columns(const List *scan_tlist, const Plan *parts, Index table,
			  const Expr *selector)
{
	List	   *columns = list_make1_int(find_column(parts, selector));
	ListCell   *cell;

	foreach(cell, scan_tlist)
	{
		const Expr *expr = ((TargetEntry *) lfirst(cell))->expr;

		if (((const Var *) expr)->varno != table)
			columns = lappend_int(columns, find_column(parts, expr));
	}
	return columns;
}

ForeignScan *
changelog_join_plan(PlannerInfo *root, const ForeignPath *path, List *tlist,
					Plan *parts)
{
	Index		relid = linitial_int(path->fdw_private);
	const LakePlan *plan = root->simple_rel_array[relid]->fdw_private;
	List	   *pushed = extract_actual_clauses(plan->pushed, false);
	List	   *local = extract_actual_clauses(plan->local, false);
	List	   *columns = pull_var_clause((Node *) tlist, 0);
	List	   *scan_tlist;
	ForeignScan *scan;

	/*
	 * Start with the order of tlist, but include all of the relation's
	 * columns, because the parent node may still replace the target list.
	 */
	columns = list_concat(columns,
						  pull_var_clause((Node *) path->path.parent->reltarget->exprs,
										  0));
	columns = list_concat(columns, pull_var_clause((Node *) pushed, 0));
	columns = list_concat(columns, pull_var_clause((Node *) local, 0));
	scan_tlist = add_to_flat_tlist(NIL, columns);
	scan = make_foreignscan(tlist, local, 0, pushed,
							plan_private(table_attnums(scan_tlist, relid),
										 list_make2_oid(plan->selector_function,
														plan->relation->relid),
										 NIL,
										 parts_columns(scan_tlist, parts, relid,
													   plan->selector)),
							scan_tlist, NIL, parts);
	plan_private_add_widened(scan, extract_actual_clauses(plan->widened, false));
	return scan;
}
