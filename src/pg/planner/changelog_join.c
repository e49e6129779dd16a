/*
 * The join of lake.changes as one scan.
 *
 * Parts and table could be joined by a nested loop, and are where rows are
 * locked or updated, or wanted as a whole.  But that loop has one row on one
 * side and millions on the other, and to copy each of those costs a third of
 * reading them.  So the scan itself takes the rows of the list, and shows their
 * columns beside the table's.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "foreign/fdwapi.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/planmain.h"
#include "optimizer/restrictinfo.h"
#include "optimizer/tlist.h"
#include "utils/lsyscache.h"

#include "pg/planner/changelog_join.h"
#include "pg/planner/cost.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"

static set_join_pathlist_hook_type previous_hook;

/* columns of the table that the scan's rows can have: no whole row, no tableoid */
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
 * EvalPlanQual would need the rows of both sides one by one, and clauses between
 * them need the loop.
 */
static bool
is_possible(const PlannerInfo *root, const RelOptInfo *joinrel,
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

static bool
is_changelog(const RelOptInfo *rel)
{
	return rel->reloptkind == RELOPT_BASEREL && plan_is_lake_rel(rel) &&
		rel->fdw_private != NULL &&
		((const LakePlan *) rel->fdw_private)->reads_changes;
}

static void
add_join_path(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer,
			  RelOptInfo *inner, JoinType jointype, JoinPathExtraData *extra)
{
	Path	   *parts = outer->cheapest_total_path;
	Cost		startup;
	Cost		total;

	if (previous_hook != NULL)
		previous_hook(root, joinrel, outer, inner, jointype, extra);
	if (!is_changelog(inner) ||
		!is_possible(root, joinrel, outer, inner, jointype, extra))
		return;
	cost_scan(root, inner, inner->fdw_private, &startup, &total);
	startup += parts->startup_cost;
	total = parts->total_cost + parts->rows * total;
	/* core asks the join's wrapper for the plan, as it does for its own joins */
	joinrel->fdwroutine = inner->fdwroutine;
	joinrel->serverid = inner->serverid;
	joinrel->userid = inner->userid;
	joinrel->useridiscurrent = inner->useridiscurrent;
	add_path(joinrel, (Path *)
			 compat_foreign_join_path(root, joinrel, joinrel->rows, startup,
									  total, parts,
									  list_make1_int(inner->relid)));
}

void
changelog_join_init(void)
{
	previous_hook = set_join_pathlist_hook;
	set_join_pathlist_hook = add_join_path;
}

static int
find_column(const Plan *plan, const Expr *expr)
{
	const TargetEntry *entry = tlist_member((Expr *) expr, plan->targetlist);

	if (entry == NULL)
		elog(ERROR, "the parts of a changelog lack a column");
	return entry->resno;
}

/* the table's attributes among the scan's columns; 0: a column of parts */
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

/* LAKE_PRIVATE_FEED */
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

	/* in the order of the target list, which the node above may yet replace */
	columns = list_concat(columns,
						  pull_var_clause((Node *) path->path.parent->reltarget->exprs,
										  0));
	columns = list_concat(columns, pull_var_clause((Node *) pushed, 0));
	columns = list_concat(columns, pull_var_clause((Node *) local, 0));
	scan_tlist = add_to_flat_tlist(NIL, columns);
	return make_foreignscan(tlist, local, 0, pushed,
							plan_private(table_attnums(scan_tlist, relid),
										 list_make2_oid(plan->selector_function,
														plan->relation->relid),
										 NIL,
										 parts_columns(scan_tlist, parts, relid,
													   plan->selector)),
							scan_tlist, NIL, parts);
}
