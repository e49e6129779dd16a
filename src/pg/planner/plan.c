/*
 * FDW planner callbacks.
 *
 * These decide which quals are pushed down and which columns are fetched, and
 * create the plain, parallel and aggregate paths.  A plan contains no resolved
 * snapshot, file list or field ID.  The executor determines those, so a
 * cached plan remains correct when the lake table changes.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/plancat.h"
#include "optimizer/planmain.h"
#include "optimizer/restrictinfo.h"
#include "optimizer/tlist.h"
#include "parser/parse_coerce.h"
#include "parser/parsetree.h"
#include "partitioning/partprune.h"
#include "rewrite/rewriteManip.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "io/cache_access.h"
#include "pg/config/guc.h"
#include "pg/pending/open_relation.h"
#include "pg/planner/changelog_join.h"
#include "pg/planner/changelog_query.h"
#include "pg/planner/composite_key.h"
#include "pg/planner/cost.h"
#include "pg/planner/first_rows.h"
#include "pg/planner/key_lookup.h"
#include "pg/planner/key_overlap.h"
#include "pg/planner/member_columns.h"
#include "pg/planner/not_null.h"
#include "pg/planner/param_paths.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/time_travel.h"
#include "pg/planner/whole_row.h"
#include "pg/pushdown/evaluation.h"
#include "pg/pushdown/min_max.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/quals/column_operand.h"
#include "pg/pushdown/system_columns.h"
#include "pg/pushdown/version_args.h"
#include "pg/pushdown/volatility.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"

/* Divides the restriction clauses into pushed-down and local ones. */
static void
classify_quals(PlannerInfo *root, RelOptInfo *baserel, LakePlan *plan)
{
	foreach_ptr(RestrictInfo, info, baserel->baserestrictinfo)
	{
		/* A gating Result node above the scan evaluates these. */
		if (info->pseudoconstant)
			continue;
		if (plan_is_pushable(root, baserel, info))
		{
			plan->pushed = lappend(plan->pushed, info);
			continue;
		}
		plan->local = lappend(plan->local, info);
		if (plan_can_widen(root, baserel, info))
			plan->widened = lappend(plan->widened, info);
	}
}

/*
 * Returns the attributes that upper nodes and local quals need.  The target
 * list passed to GetForeignPlan is unsuitable, because it may be a physical
 * one that lists every column.
 */
static Bitmapset *
wanted_attnums(const RelOptInfo *baserel, List *local)
{
	Bitmapset  *attnums = NULL;

	pull_varattnos((Node *) baserel->reltarget->exprs, baserel->relid, &attnums);
	pull_varattnos((Node *) extract_actual_clauses(local, false), baserel->relid, &attnums);
	return attnums;
}

/* Is the relation the target of an UPDATE or DELETE? */
static bool
is_target(const PlannerInfo *root, const RelOptInfo *rel)
{
	return bms_is_member(rel->relid, root->all_result_relids);
}

static void
load_relation(void *arg)
{
	static const LakeOpen how = {.is_planning = true};

	lake_relation_load(arg, &how);
}

/*
 * Would the executor prune this partition if it started now?  The planner cannot do
 * that for a stable condition such as day = current_date, but it can estimate it.
 */
static bool
is_probably_pruned(PlannerInfo *root, const RelOptInfo *rel)
{
	RelOptInfo *parent;

	for (; IS_OTHER_REL(rel); rel = parent)
	{
		parent = find_base_rel(root, root->append_rel_array[rel->relid]->parent_relid);
		if (parent->part_scheme != NULL && parent->baserestrictinfo != NIL)
		{
			RelOptInfo	copy = *parent;
			Node	   *quals = (Node *) extract_actual_clauses(parent->baserestrictinfo, false);
			Bitmapset  *kept;
			int			i = -1;

			copy.baserestrictinfo = (List *) evaluation_estimate(root, quals);
			kept = prune_append_rel_partitions(&copy);
			do
				i = bms_next_member(kept, i);
			while (i >= 0 && parent->part_rels[i] != rel);
			if (i < 0)
				return true;
		}
	}
	return false;
}

static bool
is_remote(const LakePlan *plan)
{
	return plan->relation->access[0] != '\0';
}

/*
 * Opens the table for a scan without a selector.  A remote partition that will
 * probably not be read is not worth any request, and gets the stored estimates.
 *
 * Access to cached metadata is not checked, just as for a cached plan.  The scan
 * does that before it returns or explains anything.
 */
static void
open_relation(PlannerInfo *root, RelOptInfo *baserel, Oid relid, LakePlan *plan)
{
	static const LakeSelector current = {LAKE_SELECT_CURRENT};
	LakeOpen	options = {.user = baserel->userid, .defers_checks = true};

	if (replica_is_read_for_source(planner_rt_fetch(baserel->relid, root)))
		options.selector = &current;
	plan->need = IS_OTHER_REL(baserel) ? NEED_POSSIBLE :
		root->parent_root != NULL ? NEED_PROBABLE : NEED_CERTAIN;
	plan->relation = lake_relation_create(relid, &options);
	replica_scan.prepare_plan(root, baserel, plan);
	plan->is_unavailable = plan->is_unavailable ||
		(is_remote(plan) && is_probably_pruned(root, baserel)) ||
		!plan_try_estimate(plan, load_relation, plan->relation);
	if (plan->is_unavailable)
		lake_relation_bind_declared(plan->relation);
}

/*
 * Opens the table for lake.at.  If the value of its selector cannot be estimated,
 * the current version is used.
 */
static LakeRelation *
open_version(PlannerInfo *root, Oid relid, Oid user, Expr *expr)
{
	LakeSelector selector = {LAKE_SELECT_CURRENT};
	LakeOpen	options = {.user = user, .defers_checks = true, .is_planning = true};

	/* An invalid constant is an error, but an invalid estimate is not. */
	if (IsA(expr, Const))
		time_travel_value(expr, ((Const *) expr)->constvalue,
						  ((Const *) expr)->constisnull, &selector);
	else if (!time_travel_guess((Expr *) evaluation_estimate(root, (Node *) expr), &selector))
	{
		memset(&selector, 0, sizeof selector);
		options.any_version = true;
	}
	options.selector = &selector;
	return lake_relation_open(relid, &options);
}

/* Opens the table for lake.changes, using the ends of the range if they are known. */
static void
open_changelog(PlannerInfo *root, Oid relid, Oid user, LakePlan *plan,
			   Expr *from, Expr *to)
{
	LakeSelector selector;
	LakeOpen	options = {.any_version = true, .user = user, .defers_checks = true};

	if (time_travel_guess((Expr *) evaluation_estimate(root, (Node *) to), &selector))
		options.selector = &selector;
	plan->reads_changes = true;
	plan->relation = lake_relation_open(relid, &options);
	cache_access_finish(plan->relation->store);
	if (!time_travel_guess((Expr *) evaluation_estimate(root, (Node *) from), &selector))
		return;
	plan->before = selector.kind != LAKE_SELECT_SNAPSHOT ?
		relation_resolve(plan->relation, &selector).snapshot :
		table_find_snapshot(lake_current_arena(), plan->relation->table, plan->relation->store,
							selector.snapshot_id);
}

void
plan_check_privileges(const Query *query, RangeTblEntry *rte)
{
	ExecutorCheckPerms_hook_type hook = ExecutorCheckPerms_hook;

	/* Hooks expect a running statement, and pgaudit crashes without one. */
	PG_TRY();
	{
		ExecutorCheckPerms_hook = NULL;
		compat_check_permissions(query, rte);
	}
	PG_FINALLY();
	{
		ExecutorCheckPerms_hook = hook;
	}
	PG_END_TRY();
}

/*
 * Checks privileges before the table is opened.  The executor checks them
 * too, but planning errors could reveal snapshot IDs and file names before
 * then.  A partition is covered by the privileges on the ancestor named in
 * the query.
 */
static void
check_permissions(PlannerInfo *root, Index varno)
{
	const AppendRelInfo *member = root->append_rel_array ? root->append_rel_array[varno] : NULL;

	plan_check_privileges(root->parse, planner_rt_fetch(varno, root));
	if (member != NULL)
		check_permissions(root, member->parent_relid);
}

/*
 * The parser rejects TABLESAMPLE on a foreign table, but partitions and
 * inheritance children inherit the clause from their parent, and the planner
 * would then silently return all of their rows.  The clause that holds the
 * selector of lake.at is recognized by its handler, which is not a sampling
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
 * query level?  A subquery cannot tell which entry of its parent it belongs
 * to, so any barrier above it counts.
 */
static bool
is_behind_barrier(const PlannerInfo *root)
{
	for (; root != NULL; root = root->parent_root)
	{
		foreach_ptr(const RangeTblEntry, rte, root->parse->rtable)
		{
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

LakePlan *
plan_open(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	const RangeTblEntry *rte = planner_rt_fetch(baserel->relid, root);
	LakePlan   *plan = baserel->fdw_private;
	Expr	   *from;
	Expr	   *to;

	if (plan != NULL)
		return plan;
	plan = palloc0(sizeof *plan);
	check_permissions(root, baserel->relid);
	reject_tablesample(rte);
	plan->hides_values = must_hide_values(root, relid);
	plan->selector = time_travel_selector(rte);
	plan->selector_function = time_travel_function(rte);
	if (changelog_bounds(rte, &from, &to))
		open_changelog(root, relid, baserel->userid, plan, from, to);
	else if (plan->selector != NULL)
		plan->relation = open_version(root, relid, baserel->userid, plan->selector);
	else
		open_relation(root, baserel, relid, plan);
	if (!replica_is_read_for_source(rte))
		privilege_check_rows(relid, baserel->userid);
	baserel->fdw_private = plan;
	return plan;
}

LakePlan *
plan_open_for_source(PlannerInfo *root, RelOptInfo *baserel, Oid relid, MappingRole owner)
{
	static const LakeSelector current = {LAKE_SELECT_CURRENT};
	LakeOpen	options = {
		.selector = &current, .user = owner.oid, .defers_checks = true, .is_planning = true
	};
	LakePlan   *plan = palloc0(sizeof *plan);

	plan->hides_values = must_hide_values(root,
										  root->append_rel_array[baserel->relid]->parent_reloid);
	plan->relation = lake_relation_open(relid, &options);
	plan->replaces_source = true;
	replica_scan.prepare_plan(root, baserel, plan);
	plan->need = NEED_CERTAIN;
	baserel->fdw_private = plan;
	return plan;
}

/*
 * Only the current rows of a partition are known to be within its bounds.  In another
 * version, a query on the parent would see the rest unless the partition was pruned, so
 * that its result would depend on the plan.  Leave them out.  Turning pruning off instead
 * would make every query fail if any partition lacks the selected version.
 */
static void
restrict_to_bounds(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	Index		parent = root->append_rel_array[baserel->relid]->parent_relid;
	Node	   *bound = planner_rt_fetch(parent, root)->relkind != RELKIND_PARTITIONED_TABLE ?
		NULL :
		(Node *) trusted_partition_qual(relid);
	ListCell   *cell;

	if (bound == NULL)
		return;
	ChangeVarNodes(bound, 1, baserel->relid, 0);
	bound = (Node *) canonicalize_qual((Expr *) eval_const_expressions(root, bound), false);

	/* A lower level would keep the query's own quals from being pushed down. */
	baserel->baserestrict_min_security = Min(baserel->baserestrict_min_security,
											 root->qual_security_level);
	foreach(cell, make_ands_implicit((Expr *) bound))
	{
		RestrictInfo *info = make_simple_restrictinfo(root, lfirst(cell));

		info->security_level = baserel->baserestrict_min_security;
		baserel->baserestrictinfo = lappend(baserel->baserestrictinfo, info);
	}
}

/* A member of an Append that is opened ahead of its turn */
typedef struct Sibling
{
	PlannerInfo *root;
	RelOptInfo *rel;
	Oid			relid;
} Sibling;

static void
rehearse_sibling(void *arg)
{
	const Sibling *sibling = arg;
	LakeOpen	options = {.user = sibling->rel->userid, .defers_checks = true};

	cost_read_metadata(lake_relation_open(sibling->relid, &options));
}

static void
open_sibling(void *arg)
{
	const Sibling *sibling = arg;

	(void) plan_open(sibling->root, sibling->rel, sibling->relid);
}

/*
 * Opens the next members of an Append that are on the same server, with overlapping
 * requests.  In turn, a few hundred partitions would take many seconds.
 */
static void
open_siblings(PlannerInfo *root, const RelOptInfo *baserel, const LakePlan *plan)
{
	List	   *siblings = NIL;

	for (int i = baserel->relid + 1;
		 i < root->simple_rel_array_size && list_length(siblings) < LOOKAHEAD_TABLES; i++)
	{
		RelOptInfo *rel = root->simple_rel_array[i];
		RangeTblEntry *rte = root->simple_rte_array[i];
		Sibling    *sibling;

		if (rel == NULL || rel->serverid != baserel->serverid || rel->fdw_private != NULL ||
			!bms_equal(rel->top_parent_relids, baserel->top_parent_relids) ||
			rte->inh || rte->tablesample != NULL || IS_DUMMY_REL(rel) ||
			relation_excluded_by_constraints(root, rel, rte))
			continue;
		/* This makes no request, and keeps later calls from testing it again. */
		if (is_probably_pruned(root, rel))
		{
			(void) plan_open(root, rel, rte->relid);
			continue;
		}
		check_permissions(root, i);
		sibling = palloc(sizeof *sibling);
		*sibling = (Sibling) {root, rel, rte->relid};
		siblings = lappend(siblings, sibling);
	}
	lookahead_run(siblings, rehearse_sibling, open_sibling, outage_max_wait_ms(),
				  &plan->relation->store->counters);
}

void
lakeGetForeignRelSize(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	bool		was_open = baserel->fdw_private != NULL;
	LakePlan   *plan = plan_open(root, baserel, relid);
	LakeErrorContext errctx;

	lake_context_push(&errctx, "planning a scan of", plan->relation->name);
	not_null_prepare_quals(baserel);
	if (IS_OTHER_REL(baserel) && guc_selects_version())
		restrict_to_bounds(root, baserel, relid);
	whole_row_set_type(root, baserel, relid);
	classify_quals(root, baserel, plan);
	plan->attnums = system_columns_check_scan(root, baserel, plan->relation->name,
											  wanted_attnums(baserel, plan->local),
											  is_target(root, baserel));
	member_columns_find(root, baserel);
	cost_estimate_size(root, baserel, plan);
	lake_context_pop(&errctx);
	if (plan->need == NEED_POSSIBLE && !was_open && !plan->is_unavailable && is_remote(plan) &&
		plan->relation->store->counters.requests > 0)
		open_siblings(root, baserel, plan);
}

Path *
plan_partial_path(PlannerInfo *root, RelOptInfo *baserel, int workers)
{
	double		rows;
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	if (!baserel->consider_parallel || baserel->lateral_relids != NULL)
		return NULL;
	cost_parallel_scan(root, baserel, baserel->fdw_private, workers, &rows, &startup, &total);
	path = compat_foreignscan_path(root, baserel, rows, startup, total, NULL);
	path->path.parallel_aware = true;
	path->path.parallel_workers = workers;
	return replica_scan.complete_path(root, &path->path);
}

/* Adds a partial path if the scan is large enough to use workers. */
static void
add_parallel_path(PlannerInfo *root, RelOptInfo *baserel)
{
	int			workers = cost_parallel_workers(baserel, baserel->fdw_private);
	Path	   *path = workers == 0 || first_rows_are_cheap(root, baserel, workers) ? NULL :
		plan_partial_path(root, baserel, workers);

	if (path != NULL)
		add_partial_path(baserel, path);
}

void
lakeGetForeignPaths(PlannerInfo *root, RelOptInfo *baserel, Oid relid)
{
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	cost_scan(root, baserel, baserel->fdw_private, &startup, &total);
	path = compat_foreignscan_path(root, baserel, baserel->rows, startup, total,
								   baserel->lateral_relids);
	plan_set_parallel_safety(path, baserel->fdw_private);
	add_path(baserel, replica_scan.complete_path(root, &path->path));
	add_parallel_path(root, baserel);
	param_paths_add(root, baserel);
	composite_keys_estimate(root, baserel);
	key_overlap_estimate(root, baserel);
}

/* Is this count(*), min or max, with no FILTER or partial aggregation? */
static bool
is_pushable_aggregate(const RelOptInfo *rel, const Aggref *aggregate)
{
	const LakePlan *plan = rel->fdw_private;
	MinMaxCall	call;

	if (aggregate->aggfilter != NULL || aggregate->agglevelsup != 0 ||
		aggregate->aggsplit != AGGSPLIT_SIMPLE)
		return false;
	if (aggregate->aggstar)
		return aggregate->aggfnoid == F_COUNT_;
	return min_max_match(aggregate, &call) &&
		column_operand_sort_field(plan->relation, rel->relid, (Node *) call.argument,
								  aggregate->inputcollid) != NULL;
}

/*
 * Returns the scan's target list if the grouped relation needs nothing but
 * pushable aggregates, and NIL otherwise.
 */
static List *
aggregate_tlist(const RelOptInfo *rel, const PathTarget *target)
{
	List	   *tlist = NIL;
	List	   *parts = pull_var_clause((Node *) target->exprs,
										PVC_INCLUDE_AGGREGATES |
										PVC_RECURSE_WINDOWFUNCS |
										PVC_INCLUDE_PLACEHOLDERS);

	foreach_ptr(Node, part, parts)
	{
		if (!IsA(part, Aggref) || !is_pushable_aggregate(rel, (Aggref *) part))
			return NIL;
	}
	tlist = add_to_flat_tlist(tlist, parts);
	return tlist;
}

/*
 * Adds a path that computes count(*), min and max of a whole table in the scan.
 * The executor decides for each file whether metadata has the answer.
 */
static void
add_aggregate_path(PlannerInfo *root, RelOptInfo *input_rel,
				   RelOptInfo *output_rel)
{
	LakePlan   *plan = input_rel->fdw_private;
	const Query *query = root->parse;
	List	   *tlist;
	Cost		startup;
	Cost		total;
	ForeignPath *path;

	if (!query->hasAggs || query->groupClause != NIL ||
		query->groupingSets != NIL || query->havingQual != NULL || plan->replica != NULL ||
		input_rel->reloptkind != RELOPT_BASEREL ||
		input_rel->baserestrictinfo != NIL ||
		input_rel->lateral_relids != NULL ||
		bms_membership(root->all_baserels) != BMS_SINGLETON)
		return;
	tlist = aggregate_tlist(input_rel, output_rel->reltarget);
	if (tlist == NIL)
		return;
	cost_aggregates(plan, tlist, &startup, &total);
	path = compat_foreign_upper_path(root, output_rel, startup, total, list_make1(tlist));
	plan_set_parallel_safety(path, plan);
	add_path(output_rel, &path->path);
}

void
lakeGetForeignUpperPaths(PlannerInfo *root, UpperRelationKind stage,
						 RelOptInfo *input_rel, RelOptInfo *output_rel,
						 void *extra)
{
	if (stage == UPPERREL_GROUP_AGG && input_rel->fdw_private != NULL)
		add_aggregate_path(root, input_rel, output_rel);
}

/*
 * Returns the attributes to fetch as an integer list, starting with ctid if
 * it is needed.  A whole-row reference expands to all columns.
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
		const LakeColumn *column = &plan->relation->columns[i];
		AttrNumber	attnum = i + 1;

		if ((column->field != NULL || column->missing != NULL) &&
			(whole_row ||
			 bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber,
						   plan->attnums)))
			attnums = lappend_int(attnums, attnum);
	}
	return attnums;
}

/*
 * Returns the attributes in target list order if the scan can return that row
 * type directly, avoiding a projection; otherwise returns NIL.  The target
 * list must consist of each fetched column exactly once.  EvalPlanQual
 * substitutes whole rows for scan tuples, so this query level must not lock
 * or update rows.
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
		root->rowMarks != NIL || pushed != NIL || plan->members != NIL)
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
 * Builds the ForeignScan node.  Pushed-down quals appear twice: in fdw_exprs,
 * after any selector, for building the predicate, and in fdw_recheck_quals
 * for EvalPlanQual.
 */
static ForeignScan *
make_scan(const LakePlan *plan, List *tlist, List *local, Index relid,
		  List *pushed, List *attnums, List *scan_tlist, List *target,
		  Plan *outer_plan)
{
	List	   *exprs = pushed;
	List	   *function = NIL;
	List	   *items;

	if (plan->selector != NULL)
	{
		exprs = lcons(copyObject(plan->selector), list_copy(pushed));
		function = list_make1_oid(plan->selector_function);
	}
	items = plan_private(attnums, function, target, NIL);
	if (plan->need != NEED_CERTAIN)
		lfirst(list_nth_cell(items, LAKE_PRIVATE_NEED)) = list_make1_int(plan->need);
	lfirst(list_nth_cell(items, LAKE_PRIVATE_REPLICA)) = plan->replica_private;
	return make_foreignscan(tlist, local, relid, exprs, items, scan_tlist,
							copyObject(pushed), outer_plan);
}

/*
 * Builds LAKE_PRIVATE_TARGET.  With a join, a local qual or a gating qual,
 * the pushed-down quals do not fully describe which rows are modified.
 */
static List *
modify_target_info(const PlannerInfo *root, const RelOptInfo *rel, const List *local)
{
	bool		fully_pushed = local == NIL &&
		bms_membership(root->all_baserels) == BMS_SINGLETON &&
		!root->hasPseudoConstantQuals;

	if (!is_target(root, rel))
		return NIL;
	return list_make3_int(root->parse->commandType, fully_pushed,
						  volatility_of_subqueries(root) != VOLATILITY_NONE);
}

/*
 * Builds LAKE_PRIVATE_BARRIER from the security levels of the local quals.  In a
 * subquery, a view's quals have no level of their own, and may be applied further up.
 */
static List *
barrier_info(PlannerInfo *root, Oid relid, const List *levels)
{
	bool		is_pushed = root->parent_root == NULL && !root->hasPseudoConstantQuals;

	if (!must_hide_values(root, relid))
		return NIL;
	foreach_int(level, levels)
		is_pushed &= level >= root->qual_security_level;

	/* A rule joins the table to its view, and gets the user's constants. */
	foreach_ptr(const RangeTblEntry, rte, root->parse->rtable)
		is_pushed &= !rte->security_barrier;
	return list_make1_int(is_pushed);
}

/* Returns the planner state of the table under pushed-down aggregates. */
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
	List	   *widened = NIL;
	List	   *levels = NIL;
	List	   *attnums;
	List	   *unused;
	List	   *omitted;
	ForeignScan *scan;

	if (IS_UPPER_REL(rel))
		return make_scan(counted_plan(root), tlist, NIL, 0, NIL, NIL,
						 linitial(best_path->fdw_private), NIL, outer_plan);
	if (IS_JOIN_REL(rel))
		return changelog_join_plan(root, best_path, tlist, outer_plan);
	foreach_ptr(RestrictInfo, info, scan_clauses)
	{
		if (info->pseudoconstant)
			continue;
		/* A join clause of a parameterized path is in neither list. */
		if (list_member_ptr(plan->pushed, info) ||
			(!list_member_ptr(plan->local, info) &&
			 plan_is_pushable(root, rel, info)))
			pushed = lappend(pushed, info->clause);
		else
		{
			local = lappend(local, info->clause);
			levels = lappend_int(levels, info->security_level);
			if (plan_can_widen(root, rel, info))
				widened = lappend(widened, info->clause);
		}
	}
	attnums = exact_attnums(root, plan, list_concat_copy(pushed, widened), tlist);
	unused = whole_row_unused_columns(root, rel, pushed);
	omitted = whole_row_omitted_columns(root, rel, unused);
	scan = make_scan(plan, tlist, local, rel->relid, pushed,
					 attnums != NIL ? attnums : list_difference_int(attnum_list(plan), omitted),
					 attnums != NIL ? copyObject(tlist) : NIL,
					 modify_target_info(root, rel, local), outer_plan);
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_LEVELS)) = levels;
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_BARRIER)) =
		barrier_info(root, relid, levels);
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_READS_ALL)) =
		root->tuple_fraction <= 0 ? list_make1_int(true) : NIL;
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_UNUSED)) = unused;
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_KEYS)) = key_lookup_columns(plan);
	plan_private_add_widened(scan, widened);
	member_columns_find_keys(root, rel, pushed);
	member_columns_add(plan, scan);
	return scan;
}
