/*
 * Planner callbacks: which quals and columns go into the scan, and the paths.
 *
 * More aggregates are further calls beside the ones here.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/planmain.h"
#include "optimizer/restrictinfo.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/pending/open_relation.h"
#include "pg/planner/changelog_join.h"
#include "pg/planner/changelog_query.h"
#include "pg/planner/cost.h"
#include "pg/planner/not_null.h"
#include "pg/planner/param_paths.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/time_travel.h"
#include "pg/planner/whole_row.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/system_columns.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"

/* sorts the quals into those that the scan decides and the rest */
static void
classify_quals(RelOptInfo *baserel, LakePlan *plan)
{
	ListCell   *cell;

	foreach(cell, baserel->baserestrictinfo)
	{
		RestrictInfo *info = lfirst(cell);

		/* a gating node above the scan evaluates these */
		if (info->pseudoconstant)
			continue;
		if (plan_is_pushable(baserel, info))
			plan->pushed = lappend(plan->pushed, info);
		else
			plan->local = lappend(plan->local, info);
	}
}

/*
 * The attributes that the nodes above and the local quals need.  The target
 * list that GetForeignPlan is given may be a physical one, which names all.
 */
static Bitmapset *
wanted_attnums(const RelOptInfo *baserel, List *local)
{
	Bitmapset  *attnums = NULL;
	ListCell   *cell;

	pull_varattnos((Node *) baserel->reltarget->exprs, baserel->relid,
				   &attnums);
	foreach(cell, local)
	{
		RestrictInfo *info = lfirst(cell);

		pull_varattnos((Node *) info->clause, baserel->relid, &attnums);
	}
	return attnums;
}

/* are the relation's rows updated or deleted? */
static bool
is_target(const PlannerInfo *root, const RelOptInfo *rel)
{
	return bms_is_member(rel->relid, root->all_result_relids);
}

/*
 * The version to plan with: lake.at's if its value can be told by now, else the
 * current one.
 */
static LakeRelation *
open_relation(PlannerInfo *root, Oid relid, Expr *expr)
{
	LakeSelector selector = {LAKE_SELECT_CURRENT};
	LakeOpen	how = {0};

	if (expr == NULL)
		return lake_relation_open(relid, &how);
	/* a guess may be NULL, a constant may not */
	if (IsA(expr, Const))
		time_travel_value(expr, ((Const *) expr)->constvalue,
						  ((Const *) expr)->constisnull, &selector);
	else if (!time_travel_guess((Expr *)
								estimate_expression_value(root,
														  (Node *) expr),
								&selector))
	{
		memset(&selector, 0, sizeof selector);
		how.any_version = true;
	}
	how.selector = &selector;
	return lake_relation_open(relid, &how);
}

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

/* Opens the table of lake.changes, at its bounds if they are known already. */
static void
open_changelog(PlannerInfo *root, Oid relid, LakePlan *plan,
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

/*
 * The executor would refuse as well, but after errors that name snapshots and
 * files.  Rights on a partition are those on what the query names, above it.
 */
static void
check_permissions(PlannerInfo *root, Index varno)
{
	const AppendRelInfo *member;

	compat_check_permissions(root->parse, planner_rt_fetch(varno, root));
	while (root->append_rel_array != NULL &&
		   (member = root->append_rel_array[varno]) != NULL)
	{
		varno = member->parent_relid;
		compat_check_permissions(root->parse, planner_rt_fetch(varno, root));
	}
}

/*
 * The parser rejects TABLESAMPLE on a foreign table, but partitions and
 * inheritance children inherit the clause from their parent, and the planner
 * would then silently return all of their rows.  The clause that carries the
 * selector of lake.at is told apart by its handler, which is not a sampling
 * method.
 */
static void
reject_tablesample(const RangeTblEntry *rte)
{
	if (rte->tablesample != NULL &&
		get_func_rettype(rte->tablesample->tsmhandler) == TSM_HANDLEROID)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("TABLESAMPLE is not supported for lake table \"%s\"",
					   get_rel_name(rte->relid)),
				errhint("Use a condition such as random() < 0.1 instead."));
}

/*
 * May row-level security or a security barrier view filter the rows of this
 * query level?  A subquery cannot tell which entry of its parent it belongs to,
 * so any barrier above it counts.
 */
static bool
is_behind_barrier(const PlannerInfo *root)
{
	ListCell   *cell;

	for (; root != NULL; root = root->parent_root)
	{
		foreach(cell, root->parse->rtable)
		{
			const RangeTblEntry *rte = lfirst(cell);

			if (rte->security_barrier || rte->securityQuals != NIL)
				return true;
		}
	}
	return false;
}

/*
 * An estimate that depends on file bounds lets a user find the exact bounds of
 * hidden rows by running EXPLAIN with different constants.
 */
static bool
must_hide_values(PlannerInfo *root, Oid relid)
{
	if (!is_behind_barrier(root))
		return false;
	root->glob->dependsOnRole = true;
	return !privilege_reads_table(relid, GetUserId());
}

void
lakeGetForeignRelSize(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	const RangeTblEntry *rte = planner_rt_fetch(baserel->relid, root);
	LakePlan   *plan = palloc0(sizeof *plan);
	Expr	   *from;
	Expr	   *to;
	LakeErrorContext frame;

	check_permissions(root, baserel->relid);
	reject_tablesample(rte);
	plan->hides_values = must_hide_values(root, relid);
	plan->selector = time_travel_selector(rte);
	plan->selector_function = time_travel_function(rte);
	if (changelog_bounds(rte, &from, &to))
		open_changelog(root, relid, plan, from, to);
	else
		plan->relation = open_relation(root, relid, plan->selector);
	baserel->fdw_private = plan;
	lake_context_push(&frame, "planning a scan of", plan->relation->name);
	not_null_prepare_quals(baserel);
	whole_row_set_type(root, baserel, relid);
	classify_quals(baserel, plan);
	plan->attnums = system_columns_check_scan(root, baserel, plan->relation->name,
											  wanted_attnums(baserel, plan->local),
											  is_target(root, baserel));
	cost_estimate_size(root, baserel, plan);
	lake_context_pop(&frame);
}

static void
add_parallel_path(PlannerInfo *root, RelOptInfo *baserel)
{
	LakePlan   *plan = baserel->fdw_private;
	int			workers;
	double		rows;
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	if (!baserel->consider_parallel || baserel->lateral_relids != NULL)
		return;
	workers = cost_parallel_workers(baserel, plan);
	if (workers == 0)
		return;
	cost_parallel_scan(root, baserel, plan, workers, &rows, &startup, &total);
	path = compat_foreignscan_path(root, baserel, NULL, rows, startup, total,
								   NIL, NULL, NULL, NIL);
	path->path.parallel_aware = true;
	path->path.parallel_workers = workers;
	add_partial_path(baserel, &path->path);
}

void
lakeGetForeignPaths(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	cost_scan(root, baserel, baserel->fdw_private, &startup, &total);
	path = compat_foreignscan_path(root, baserel, NULL, baserel->rows,
								   startup, total, NIL,
								   baserel->lateral_relids, NULL, NIL);
	plan_set_parallel_safety(path, baserel->fdw_private);
	add_path(baserel, &path->path);
	add_parallel_path(root, baserel);
	lookup_add_paths(root, baserel);
}

/* count(*) without DISTINCT, ORDER BY, FILTER */
static bool
is_plain_count(const Aggref *aggregate)
{
	return aggregate->aggfnoid == F_COUNT_ && aggregate->aggstar &&
		aggregate->aggfilter == NULL && aggregate->agglevelsup == 0 &&
		aggregate->aggsplit == AGGSPLIT_SIMPLE;
}

/*
 * The scan's target list if all that the grouped relation wants from its input
 * is count(*); NIL otherwise.
 */
static List *
count_tlist(const PathTarget *target)
{
	List	   *tlist = NIL;
	List	   *parts = pull_var_clause((Node *) target->exprs,
										PVC_INCLUDE_AGGREGATES |
										PVC_RECURSE_WINDOWFUNCS |
										PVC_INCLUDE_PLACEHOLDERS);
	ListCell   *cell;

	foreach(cell, parts)
	{
		Node	   *part = lfirst(cell);

		if (!IsA(part, Aggref) || !is_plain_count((Aggref *) part))
			return NIL;
	}
	tlist = add_to_flat_tlist(tlist, parts);
	return tlist;
}

/*
 * count(*) of a whole table as one row of the scan.  Whether metadata can
 * answer it is seen when the scan runs; the same node counts otherwise.
 */
static void
add_count_path(PlannerInfo *root, RelOptInfo *input_rel,
			   RelOptInfo *output_rel)
{
	LakePlan   *plan = input_rel->fdw_private;
	const Query *query = root->parse;
	List	   *tlist;
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	if (!query->hasAggs || query->groupClause != NIL ||
		query->groupingSets != NIL || query->havingQual != NULL ||
		input_rel->reloptkind != RELOPT_BASEREL ||
		input_rel->baserestrictinfo != NIL ||
		input_rel->lateral_relids != NULL ||
		bms_membership(root->all_baserels) != BMS_SINGLETON)
		return;
	tlist = count_tlist(output_rel->reltarget);
	if (tlist == NIL)
		return;
	cost_count(plan, &startup, &total);
	path = compat_foreign_upper_path(root, output_rel, output_rel->reltarget,
									 1, startup, total, NIL, NULL,
									 list_make1(tlist));
	plan_set_parallel_safety(path, plan);
	add_path(output_rel, &path->path);
}

void
lakeGetForeignUpperPaths(PlannerInfo *root, UpperRelationKind stage,
						 RelOptInfo *input_rel, RelOptInfo *output_rel,
						 void *extra)
{
	if (stage == UPPERREL_GROUP_AGG && input_rel->fdw_private != NULL)
		add_count_path(root, input_rel, output_rel);
}

/*
 * Attributes as a list of integers, a target's ctid first; a whole row is all
 * that exist.
 */
static List *
attnum_list(const LakePlan *plan)
{
	List	   *attnums = NIL;
	bool		whole_row =
		bms_is_member(0 - FirstLowInvalidHeapAttributeNumber, plan->attnums);

	if (bms_is_member(SelfItemPointerAttributeNumber -
					  FirstLowInvalidHeapAttributeNumber, plan->attnums))
		attnums = list_make1_int(SelfItemPointerAttributeNumber);
	for (int i = 0; i < plan->relation->column_count; i++)
	{
		AttrNumber	attnum = i + 1;

		if (plan->relation->columns[i].field != NULL &&
			(whole_row ||
			 bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber,
						   plan->attnums)))
			attnums = lappend_int(attnums, attnum);
	}
	return attnums;
}

/*
 * The attributes in the order of the target list, if the scan's rows can have
 * that shape so that nothing is left to project: plain columns, all that the
 * scan returns, none twice.  EvalPlanQual would put whole rows in their place,
 * so no row may be locked or updated at this level of the query.
 */
static List *
exact_attnums(const PlannerInfo *root, const LakePlan *plan,
			  const List *pushed, const List *tlist)
{
	CmdType		command = root->parse->commandType;
	Bitmapset  *members = NULL;
	List	   *attnums = NIL;
	ListCell   *cell;

	if ((command != CMD_SELECT && command != CMD_INSERT) ||
		root->rowMarks != NIL || pushed != NIL)
		return NIL;
	foreach(cell, tlist)
	{
		const Var  *var = (const Var *) ((TargetEntry *) lfirst(cell))->expr;

		if (!IsA(var, Var) || var->varattno <= 0)
			return NIL;
		members = bms_add_member(members, var->varattno -
								 FirstLowInvalidHeapAttributeNumber);
		attnums = lappend_int(attnums, var->varattno);
	}
	if (list_length(attnums) != bms_num_members(plan->attnums) ||
		!bms_equal(members, plan->attnums))
		return NIL;
	return attnums;
}

/*
 * The scan node; of, the base relation's plan, gives it the selector.  Pushed
 * quals are in the plan twice: as expressions that the scan makes its predicate
 * of, and as quals that EvalPlanQual repeats.
 */
static ForeignScan *
make_scan(const LakePlan *of, List *tlist, List *local, Index relid,
		  List *pushed, List *attnums, List *scan_tlist, List *target,
		  Plan *outer_plan)
{
	List	   *exprs = pushed;
	List	   *function = NIL;

	if (of->selector != NULL)
	{
		exprs = lcons(copyObject(of->selector), list_copy(pushed));
		function = list_make1_oid(of->selector_function);
	}
	return make_foreignscan(tlist, local, relid, exprs,
							plan_private(attnums, function, target, NIL),
							scan_tlist,
							copyObject(pushed), outer_plan);
}

/*
 * What LAKE_PRIVATE_TARGET says.  A join, a qual that PostgreSQL evaluates or
 * one that gates the scan decides on rows in ways that the pushed quals do not
 * tell.
 */
static List *
target_list(const PlannerInfo *root, const RelOptInfo *rel, const List *local)
{
	bool		decides = local == NIL &&
		bms_membership(root->all_baserels) == BMS_SINGLETON &&
		!root->hasPseudoConstantQuals;

	if (!is_target(root, rel))
		return NIL;
	return list_make2_int(root->parse->commandType, decides);
}

/* the only table below count(*) */
static const LakePlan *
counted_plan(const PlannerInfo *root)
{
	int			relid = bms_singleton_member(root->all_baserels);

	return root->simple_rel_array[relid]->fdw_private;
}

ForeignScan *
lakeGetForeignPlan(PlannerInfo *root, RelOptInfo *rel, Oid relid,
				   ForeignPath *best_path, List *tlist, List *scan_clauses,
				   Plan *outer_plan)
{
	LakePlan   *plan = rel->fdw_private;
	List	   *pushed = NIL;
	List	   *local = NIL;
	List	   *levels = NIL;
	List	   *attnums;
	ForeignScan *scan;
	ListCell   *cell;

	if (IS_UPPER_REL(rel))
		return make_scan(counted_plan(root), tlist, NIL, 0, NIL, NIL,
						 linitial(best_path->fdw_private), NIL, outer_plan);
	if (IS_JOIN_REL(rel))
		return changelog_join_plan(root, best_path, tlist, outer_plan);
	foreach(cell, scan_clauses)
	{
		RestrictInfo *info = lfirst(cell);

		if (info->pseudoconstant)
			continue;
		/* in neither list: a join clause of a parameterised path */
		if (list_member_ptr(plan->pushed, info) ||
			(!list_member_ptr(plan->local, info) &&
			 plan_is_pushable(rel, info)))
			pushed = lappend(pushed, info->clause);
		else
		{
			local = lappend(local, info->clause);
			levels = lappend_int(levels, info->security_level);
		}
	}
	attnums = exact_attnums(root, plan, pushed, tlist);
	scan = make_scan(plan, tlist, local, rel->relid, pushed,
					 attnums != NIL ? attnums : attnum_list(plan),
					 attnums != NIL ? copyObject(tlist) : NIL,
					 target_list(root, rel, local), outer_plan);
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_LEVELS)) = levels;
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_UNUSED)) =
		whole_row_unused_columns(root, rel, pushed);
	return scan;
}
