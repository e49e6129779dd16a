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

#include "pg/executor/scan/scan_state.h"
#include "pg/planner/changelog_join.h"
#include "pg/planner/cost.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"

static set_join_pathlist_hook_type previous_hook;

/* ---- planning ---- */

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
	return rel->reloptkind == RELOPT_BASEREL && rel->fdwroutine != NULL &&
		rel->fdwroutine->GetForeignRelSize == lakeGetForeignRelSize &&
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

/* ---- execution ---- */

void
scan_feed_begin(LakeScan *scan, Oid relid, const List *columns,
				const List *attnums)
{
	ScanFeed   *feed = palloc0(sizeof *feed);
	int			attribute = 0;
	ListCell   *cell;

	feed->outer = outerPlanState(&scan->node->ss.ps);
	feed->relid = relid;
	feed->part = linitial_int(columns);
	feed->attributes = palloc(sizeof(int) * list_length(columns));
	feed->columns = palloc(sizeof(int) * list_length(columns));
	foreach(cell, attnums)
	{
		if (lfirst_int(cell) == 0)
		{
			feed->attributes[feed->count] = attribute;
			feed->count++;
			feed->columns[feed->count - 1] =
				list_nth_int(columns, feed->count) - 1;
		}
		attribute++;
	}
	scan->feed = feed;
}

bool
scan_feed_next(LakeScan *scan)
{
	ScanFeed   *feed = scan->feed;
	MemoryContext old_context =
		MemoryContextSwitchTo(feed->outer->state->es_query_cxt);

	feed->row = ExecProcNode(feed->outer);
	MemoryContextSwitchTo(old_context);
	if (TupIsNull(feed->row))
		feed->row = NULL;
	else
		slot_getallattrs(feed->row);
	scan->selector_is_stale = true;
	return feed->row != NULL;
}

void
scan_feed_rewind(ScanFeed *feed)
{
	feed->row = NULL;
}

Datum
scan_feed_part(const ScanFeed *feed, bool *is_null)
{
	return slot_getattr(feed->row, feed->part, is_null);
}

void
scan_feed_fill(const ScanFeed *feed, TupleTableSlot *slot, int natts)
{
	for (int i = 0; i < feed->count; i++)
	{
		int			attribute = feed->attributes[i];

		if (attribute < slot->tts_nvalid || attribute >= natts)
			continue;
		slot->tts_values[attribute] = feed->row->tts_values[feed->columns[i]];
		slot->tts_isnull[attribute] = feed->row->tts_isnull[feed->columns[i]];
	}
}

/* the table with its columns in the order of the scan's rows, for quals */
const LakeRelation *
scan_feed_relation(const LakeScan *scan)
{
	LakeRelation *relation = palloc(sizeof *relation);
	ListCell   *cell;

	*relation = *scan->relation;
	relation->column_count = 0;
	relation->columns = palloc0(sizeof(LakeColumn) *
								(list_length(scan->attnums) + 1));
	foreach(cell, scan->attnums)
	{
		int			attnum = lfirst_int(cell);

		if (attnum > 0)
			relation->columns[relation->column_count] =
				scan->relation->columns[attnum - 1];
		relation->column_count++;
	}
	return relation;
}
