/*
 * Paths for vectorized hash joins.
 *
 * PostgreSQL's join search stays in charge.  For each pair of inputs in a statement
 * that reads a lake table, we add a path that competes with the others by
 * cost.  Unlike PostgreSQL before 18, we can build the hash table on either side
 * of a semi or anti join.
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/restrictinfo.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"

#include "pg/planner/cost.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/vector/path/join_path.h"
#include "pg/vector/path/search_conditions.h"
#include "pg/vector/path/underestimate.h"
#include "pg/vector/path/vector_path.h"

/* In multiples of cpu_operator_cost */
#define BUILD_ROW_COST		1.2
#define BUILD_COLUMN_COST	0.5
#define PAIR_COST			0.4
#define SEARCH_STEP_COST	0.2 /* per level of a binary search, or arm of an
								 * OR */
#define SORT_STEP_COST		1.0

/* Testing a row against a run-time filter, relative to looking it up */
#define FILTER_COST_FRACTION 0.25

/* See has_few_probes(). */
#define MAX_PROBES_PER_BUILD_ROW 32

/* Factor for the cost of building on a join, whose size is uncertain */
#define JOIN_BUILD_RISK		3.0

/* A join of two relations, with the roles of the sides chosen */
typedef struct JoinChoice
{
	PlannerInfo *root;
	RelOptInfo *joinrel;
	JoinPathExtraData *extra;
	VectorJoinType type;
	RelOptInfo *probe;
	RelOptInfo *build;
	List	   *hash_clauses;	/* RestrictInfos, like the following */
	List	   *join_quals;
	List	   *other_quals;	/* applied after an outer join */
	List	   *search_conditions;	/* see vector_plan.h */
} JoinChoice;

/* Indexes of the items in CustomPath.custom_private */
typedef enum JoinPathPrivate
{
	JOIN_PATH_TYPE,
	JOIN_PATH_HASH_CLAUSES,
	JOIN_PATH_JOIN_QUALS,
	JOIN_PATH_OTHER_QUALS,
	JOIN_PATH_OUTPUT,			/* the join's target, before any projection */
	JOIN_PATH_SEARCH_CONDITIONS,
	JOIN_PATH_HAS_FEW_PROBES
} JoinPathPrivate;

/* ---- columns ---- */

/*
 * Returns the member of columns that is the same Var or placeholder, or NULL.
 * From PostgreSQL 16 on, they differ if an outer join can null one of them.
 */
static Node *
find_column(const List *columns, const Node *node)
{
	foreach_ptr(Node, column, columns)
	{
		if (IsA(node, Var) && IsA(column, Var) &&
			((const Var *) node)->varno == ((Var *) column)->varno &&
			((const Var *) node)->varattno == ((Var *) column)->varattno)
			return column;
		if (IsA(node, PlaceHolderVar) && IsA(column, PlaceHolderVar) &&
			((const PlaceHolderVar *) node)->phid == ((PlaceHolderVar *) column)->phid)
			return column;
	}
	return NULL;
}

/*
 * Do the inputs supply each of the columns?  They lack a placeholder that must be
 * evaluated at this join.
 */
static bool
has_columns(const JoinChoice *join, const List *columns)
{
	ListCell   *cell;

	foreach(cell, columns)
	{
		if (find_column(join->probe->reltarget->exprs, lfirst(cell)) == NULL &&
			find_column(join->build->reltarget->exprs, lfirst(cell)) == NULL)
			return false;
	}
	return true;
}

/* Tree mutator that replaces each column with its counterpart in the list arg. */
static Node *
replace_columns(Node *node, void *arg)
{
	Node	   *column;

	if (node == NULL)
		return NULL;
	if (!IsA(node, Var) && !IsA(node, PlaceHolderVar))
		return expression_tree_mutator(node, replace_columns, arg);
	column = find_column(arg, node);
	return copyObject(column != NULL ? column : node);
}

/* ---- the plan ---- */

static List *
plan_quals(PlannerInfo *root, const CustomPath *path, JoinPathPrivate item, List *columns)
{
	List	   *infos = vector_path_order_quals(root, list_nth(path->custom_private, item));

	return (List *) replace_columns((Node *) extract_actual_clauses(infos, false), columns);
}

/* Returns the hash clauses, with the probe side on the left. */
static List *
plan_hash_clauses(const CustomPath *path, List *columns)
{
	Relids		probe = ((Path *) linitial(path->custom_paths))->parent->relids;
	List	   *clauses = NIL;

	foreach_ptr(const RestrictInfo, info,
				(List *) list_nth(path->custom_private, JOIN_PATH_HASH_CLAUSES))
	{
		OpExpr	   *clause = (OpExpr *) replace_columns((Node *) info->clause, columns);

		if (!bms_is_subset(info->left_relids, probe))
			CommuteOpExpr(clause);
		clauses = lappend(clauses, clause);
	}
	return clauses;
}

/* PlanCustomPath callback */
static Plan *
create_join_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				 List *plans)
{
	const List *output = list_nth(path->custom_private, JOIN_PATH_OUTPUT);
	List	   *columns = NIL;
	Node	   *search = list_nth(path->custom_private, JOIN_PATH_SEARCH_CONDITIONS);
	CustomScan *scan;
	ListCell   *cell;

	foreach(cell, list_concat_copy(((Path *) linitial(path->custom_paths))->pathtarget->exprs,
								   ((Path *) lsecond(path->custom_paths))->pathtarget->exprs))
	{
		Node	   *column = find_column(output, lfirst(cell));

		columns = lappend(columns, column != NULL ? column : lfirst(cell));
	}
	scan = vector_path_create_plan(root, path, tlist, plans, columns,
								   list_make2(list_nth(path->custom_private, JOIN_PATH_TYPE),
											  list_nth(path->custom_private,
													   JOIN_PATH_HAS_FEW_PROBES)));
	scan->custom_exprs = list_make2(plan_quals(root, path, JOIN_PATH_OTHER_QUALS, columns),
									list_make3(plan_hash_clauses(path, columns),
											   plan_quals(root, path, JOIN_PATH_JOIN_QUALS,
														  columns),
											   replace_columns(search, columns)));
	return &scan->scan.plan;
}

static const CustomPathMethods join_methods = {VECTOR_JOIN_NAME, create_join_plan};

/* ---- costs ---- */

static bool
returns_every_pair(VectorJoinType type)
{
	return type <= VECTOR_JOIN_FULL;
}

static bool
searches_range(const JoinChoice *join)
{
	return join->search_conditions != NIL && IsA(linitial(join->search_conditions), OpExpr);
}

/* Estimates the pairs that a serial join without hash clauses looks at. */
static double
count_candidates(const JoinChoice *join)
{
	SpecialJoinInfo inner = *join->extra->sjinfo;
	double		pairs = join->probe->rows * join->build->rows;
	double		fraction = 0;

	if (join->search_conditions == NIL)
		return pairs;
	if (join->type == VECTOR_JOIN_SEMI || join->type == VECTOR_JOIN_ANTI)
		return join->probe->rows;

	/*
	 * PostgreSQL expects a range to have a ninth of all pairs.  Usually each
	 * row is in a few ranges, and that guess would hide all other costs.
	 */
	if (searches_range(join))
		return list_length(join->search_conditions) > 1 ?
			Max(join->probe->rows, join->build->rows) : pairs * DEFAULT_INEQ_SEL;
	inner.jointype = JOIN_INNER;
	foreach_ptr(Node, arm, join->search_conditions)
		fraction += clauselist_selectivity(join->root,
										   IsA(arm, List) ? (List *) arm : list_make1(arm), 0,
										   JOIN_INNER, &inner);
	return pairs * Min(fraction, 1);
}

/* Returns the number of steps in which a join without hash clauses searches for a row. */
static double
search_steps(const JoinChoice *join)
{
	if (join->hash_clauses != NIL)
		return 0;
	return searches_range(join) ? log2(join->build->rows + 1) :
		3 * list_length(join->search_conditions);
}

/* Estimates the pairs with equal keys that a serial join looks at. */
static double
count_pairs(const JoinChoice *join)
{
	if (join->hash_clauses == NIL)
		return count_candidates(join);
	if (join->type == VECTOR_JOIN_SEMI || join->type == VECTOR_JOIN_ANTI)
		return join->probe->rows;
	if (!returns_every_pair(join->type))
		return join->build->rows;
	if (join->join_quals == NIL && join->other_quals == NIL)
		return join->joinrel->rows;
	return join->probe->rows * join->build->rows *
		clauselist_selectivity(join->root, join->hash_clauses, 0, join->extra->sjinfo->jointype,
							   join->extra->sjinfo);
}

static Cost
key_cost(const JoinChoice *join)
{
	List	   *keys = NIL;
	ListCell   *cell;

	foreach(cell, join->hash_clauses)
		keys = lappend(keys, get_leftop(lfirst_node(RestrictInfo, cell)->clause));
	return vector_path_key_cost(keys);
}

static double
table_bytes(const JoinChoice *join, const Path *build)
{
	return join->build->rows * vector_path_row_size(build);
}

static Cost
lookup_cost(const JoinChoice *join, const Path *build)
{
	return key_cost(join) + search_steps(join) * SEARCH_STEP_COST * cpu_operator_cost +
		vector_path_miss_cost(table_bytes(join, build));
}

/* A join can be much larger than estimated, which is cheaper on the probe side. */
static Cost
build_cost(const JoinChoice *join, const Path *build)
{
	double		per_row = BUILD_ROW_COST +
		BUILD_COLUMN_COST * list_length(build->pathtarget->exprs) +
		SORT_STEP_COST * search_steps(join);

	return join->build->rows * (IS_JOIN_REL(join->build) ? JOIN_BUILD_RISK : 1) *
		(lookup_cost(join, build) + per_row * cpu_operator_cost);
}

/* Estimates the probe rows that pass the run-time filter, if there can be one. */
static double
count_lookups(const JoinChoice *join, const Path *probe, double pairs)
{
	if (join->type == VECTOR_JOIN_LEFT || join->type == VECTOR_JOIN_FULL ||
		join->type == VECTOR_JOIN_ANTI || join->hash_clauses == NIL ||
		!vector_path_has_batches(probe))
		return probe->rows;
	return Min(probe->rows, pairs + probe->rows * FILTER_COST_FRACTION);
}

/* Only one process may have a build row if its matches matter. */
static bool
tracks_build_rows(const JoinChoice *join)
{
	return join->type == VECTOR_JOIN_RIGHT || join->type == VECTOR_JOIN_FULL ||
		join->type == VECTOR_JOIN_RIGHT_SEMI || join->type == VECTOR_JOIN_RIGHT_ANTI;
}

/*
 * Will the run-time filter leave each process fewer probe rows than there are build rows?  It then
 * costs less to exchange those than to build the whole table in every process.  An exchange reads
 * all of its input first, so this is not done in a query that may stop early.
 *
 * The estimate of the filter can be far off.  So the unfiltered probe rows, which would then all
 * pass through temporary files, must not be too many either.  A join can have any size.
 */
static bool
has_few_probes(const JoinChoice *join, const Path *probe, double pairs)
{
	const Query *query = join->root->parse;
	bool		may_stop_early = join->root->tuple_fraction > 0 && !query->hasAggs &&
		query->groupClause == NIL && query->sortClause == NIL;

	if (may_stop_early || IS_JOIN_REL(join->probe))
		return false;
	return join->probe->rows <= join->build->rows * MAX_PROBES_PER_BUILD_ROW &&
		count_lookups(join, probe, pairs) < probe->rows && pairs < join->build->rows;
}

/* Returns the cost of looking up probe rows, and of testing the pairs that they find. */
static Cost
probe_cost(const JoinChoice *join, const Path *build, double lookups, double pairs, Size memory)
{
	List	   *quals = list_concat_copy(join->join_quals, join->other_quals);
	Cost		per_lookup = lookup_cost(join, build);
	Cost		cost = lookups * per_lookup + pairs * PAIR_COST * cpu_operator_cost +
		vector_path_expr_cost(join->root, quals, pairs);

	/*
	 * Without keys to partition by, each part of the table needs all probe
	 * rows.
	 */
	if (join->hash_clauses == NIL)
		cost += floor(table_bytes(join, build) / memory) * lookups *
			(per_lookup + cpu_operator_cost);
	return cost;
}

/*
 * Creates a path.  If the build side is partial, the processes exchange its rows.  Each
 * then builds the whole table, or else they exchange the probe side too and divide the join.
 *
 * A cost is discounted once for each vector node above it.  That alone would favor the join
 * orders that have their most expensive step at the bottom.  So each input also gets the
 * discount of the other input's joins, and the join's own work gets both, which nearly
 * evens it out.
 */
static Path *
create_join_path(const JoinChoice *join, Path *probe, Path *build)
{
	Size		memory = vector_spill_threshold(get_hash_memory_limit());
	bool		spills = table_bytes(join, build) > memory;
	bool		is_divided = build->parallel_workers > 0 && join->hash_clauses != NIL &&
		(spills || tracks_build_rows(join));
	double		share = probe->parallel_workers > 0 ?
		Min(probe->rows / Max(join->probe->rows, 1), 1) : 1;
	double		pairs = count_pairs(join) * share;
	double		lookups = count_lookups(join, probe, pairs);
	double		probe_discount = vector_rel_discount(join->root, join->probe);
	double		build_discount = vector_rel_discount(join->root, join->build);
	double		own_discount = probe_discount * build_discount;
	Cost		startup = vector_path_input_cost(build) * probe_discount +
		build_cost(join, build) * (is_divided ? share : 1) * own_discount;
	Cost		total = startup + vector_path_input_cost(probe) * build_discount +
		probe_cost(join, build, lookups, pairs, memory) * own_discount;
	CustomPath *path;

	startup = Min(startup + probe->startup_cost, total);
	if (spills || is_divided)
	{
		total += vector_path_spill_cost(probe, lookups) * own_discount;
		if (!is_divided)
			total += vector_path_spill_cost(build, join->build->rows) * own_discount;
		startup = total;
	}
	path = vector_path_create(join->joinrel, join->joinrel->reltarget, &join_methods,
							  list_make2(probe, build), clamp_row_est(join->joinrel->rows * share),
							  startup, total);
	path->custom_private = list_make5(makeInteger(join->type), join->hash_clauses, join->join_quals,
									  join->other_quals,
									  list_copy(join->joinrel->reltarget->exprs));
	path->custom_private = lappend(path->custom_private, join->search_conditions);
	path->custom_private = lappend(path->custom_private,
								   makeBoolean(has_few_probes(join, probe, pairs)));
	return &path->path;
}

/* ---- parallel paths ---- */

/*
 * Returns a partial path of a relation, or NULL.  A small lake table has none of
 * its own.  But unless its version follows from the snapshot, only a parallel
 * scan lets the workers read the leader's version.  It also gets one if "workers" is
 * positive, for a join whose other side has that many.
 */
static Path *
partial_path(PlannerInfo *root, RelOptInfo *rel, int workers)
{
	if (rel->partial_pathlist != NIL)
		return linitial(rel->partial_pathlist);
	if (IS_SIMPLE_REL(rel) && plan_is_lake_rel(rel) && rel->fdw_private != NULL &&
		(workers > 0 || !rel->cheapest_total_path->parallel_safe))
		return plan_partial_path(root, rel, Max(workers, 1));
	return NULL;
}

/* Adds a path in which the processes also share the scan of the build side. */
static void
add_shared_path(const JoinChoice *join, Path *probe, Path *build)
{
	Path	   *path = create_join_path(join, probe, build);
	Cost		cost = vector_path_spill_cost(build, join->build->rows) / 2;

	/* The workers start only once. */
	if (vector_path_has_batches(probe) && vector_path_has_batches(build))
		cost -= Min(cost_start_workers(Min(probe->parallel_workers, build->parallel_workers)),
					Min(probe->startup_cost, build->startup_cost));
	path->startup_cost += cost;
	path->total_cost += cost;
	path->parallel_aware = true;
	add_partial_path(join->joinrel, path);
}

static void
add_partial_paths(const JoinChoice *join)
{
	Path	   *probe;
	Path	   *build;
	int			build_workers = join->build->partial_pathlist == NIL ? 0 :
		((Path *) linitial(join->build->partial_pathlist))->parallel_workers;

	if (!join->joinrel->consider_parallel ||
		(tracks_build_rows(join) && join->hash_clauses == NIL) ||
		(probe = partial_path(join->root, join->probe, build_workers)) == NULL)
		return;

	/*
	 * Probing with a small table is no substitute for a row-wise join that
	 * builds on it.
	 */
	if (vector_path_has_batches(probe) && join->probe->partial_pathlist != NIL)
		underestimate_drop_partial_joins(join->joinrel, join->probe);
	build = get_cheapest_parallel_safe_total_inner(join->build->pathlist);
	if (build != NULL && !tracks_build_rows(join) &&
		(vector_path_has_batches(probe) || vector_path_has_batches(build)))
		add_partial_path(join->joinrel, create_join_path(join, probe, build));
	build = enable_parallel_hash ? partial_path(join->root, join->build, tracks_build_rows(join) ?
												probe->parallel_workers : 0) : NULL;
	if (build != NULL && (vector_path_has_batches(probe) || vector_path_has_batches(build)))
		add_shared_path(join, probe, build);
}

/* ---- choosing joins ---- */

static bool
is_integer_type(Oid type)
{
	return type == INT2OID || type == INT4OID || type == INT8OID;
}

/* Both sides of a key must have the same representation. */
static bool
is_hash_clause(const JoinChoice *join, const RestrictInfo *info)
{
	Relids		probe = join->probe->relids;
	Relids		build = join->build->relids;
	Oid			left;
	Oid			right;

	if (!info->can_join || !OidIsValid(info->hashjoinoperator) ||
		!((bms_is_subset(info->left_relids, probe) && bms_is_subset(info->right_relids, build)) ||
		  (bms_is_subset(info->left_relids, build) && bms_is_subset(info->right_relids, probe))))
		return false;
	op_input_types(info->hashjoinoperator, &left, &right);
	return (left == right || (is_integer_type(left) && is_integer_type(right))) &&
		op_strict(info->hashjoinoperator) && OidIsValid(get_commutator(info->hashjoinoperator));
}

/* Divides the join's clauses.  Returns false if the node cannot evaluate them. */
static bool
classify_clauses(JoinChoice *join, bool is_outer_join)
{
	List	   *clauses = NIL;

	foreach_ptr(RestrictInfo, info, join->extra->restrictlist)
	{
		if (info->pseudoconstant)
			return false;
		if (is_outer_join && RINFO_IS_PUSHED_DOWN(info, join->joinrel->relids))
			join->other_quals = lappend(join->other_quals, info);
		else if (is_hash_clause(join, info))
			join->hash_clauses = lappend(join->hash_clauses, info);
		else
			join->join_quals = lappend(join->join_quals, info);
		clauses = lappend(clauses, info->clause);
	}
	return vector_path_is_stable(join->root, (Node *) clauses) &&
		has_columns(join, pull_var_clause((Node *) clauses, PVC_INCLUDE_PLACEHOLDERS)) &&
		has_columns(join, join->joinrel->reltarget->exprs);
}

/* Can the relation be read ahead of a LIMIT without side effects? */
static bool
can_read_ahead(PlannerInfo *root, const RelOptInfo *rel)
{
	for (int i = -1; (i = bms_next_member(rel->relids, i)) >= 0;)
	{
		const RelOptInfo *base = root->simple_rel_array[i];
		const RangeTblEntry *rte = planner_rt_fetch(i, root);

		if (base == NULL)
			continue;
		if (!vector_path_is_stable(root, (Node *) extract_actual_clauses(base->baserestrictinfo,
																		 false)) ||
			(rte->rtekind == RTE_CTE && !vector_path_subplans_are_stable(root)) ||
			(rte->rtekind == RTE_SUBQUERY && rte->subquery != NULL &&
			 (rte->subquery->rowMarks != NIL ||
			  contain_volatile_functions((Node *) rte->subquery))))
			return false;
	}
	return true;
}

/* Sets the search conditions.  Returns false if the join should be left to PostgreSQL. */
static bool
choose_search(JoinChoice *join)
{
	join->search_conditions = search_conditions_find(join->root, join->join_quals,
													 join->probe->relids, join->build->relids);

	/*
	 * Besides keys, one inequality is not worth the memory of an index.  Nor
	 * can an index skip the many build rows that have been matched.
	 */
	if (searches_range(join) && list_length(join->search_conditions) == 1 &&
		(join->hash_clauses != NIL || join->type == VECTOR_JOIN_RIGHT_SEMI ||
		 join->type == VECTOR_JOIN_RIGHT_ANTI))
		join->search_conditions = NIL;
	if (join->hash_clauses != NIL)
		return true;

	/*
	 * PostgreSQL rejects such a full join, and would run a volatile inner
	 * side more than once.
	 */
	return join->type != VECTOR_JOIN_FULL && can_read_ahead(join->root, join->build) &&
		(join->search_conditions != NIL || enable_nestloop);
}

static void
add_paths(JoinChoice join, VectorJoinType type, bool swaps_sides)
{
	if (swaps_sides)
	{
		RelOptInfo *outer = join.probe;

		join.probe = join.build;
		join.build = outer;
	}
	join.type = type;
	if (!can_read_ahead(join.root, join.probe) || !choose_search(&join))
		return;
	vector_path_add(join.joinrel, create_join_path(&join, vector_path_input(join.probe),
												   vector_path_input(join.build)));
	add_partial_paths(&join);
}

/* Inner, left and full joins are offered both ways. */
void
vector_join_add_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer, RelOptInfo *inner,
					  JoinType type, JoinPathExtraData *extra)
{
	JoinChoice	join = {root, joinrel, extra, .probe = outer, .build = inner};

	if (!compat_allows_hash_join(extra) || !vector_path_is_enabled(root) ||
		joinrel->lateral_relids != NULL || outer->cheapest_total_path->param_info != NULL ||
		inner->cheapest_total_path->param_info != NULL ||
		(!vector_rel_is_eligible(outer) && !vector_rel_is_eligible(inner)) ||
		!vector_path_can_read(outer) || !vector_path_can_read(inner) ||
		!classify_clauses(&join, IS_OUTER_JOIN(type)))
		return;
	switch (type)
	{
		case JOIN_INNER:
			add_paths(join, VECTOR_JOIN_INNER, false);
			break;
		case JOIN_LEFT:
			add_paths(join, VECTOR_JOIN_LEFT, false);
			break;
		case JOIN_RIGHT:
			add_paths(join, VECTOR_JOIN_RIGHT, false);
			break;
		case JOIN_FULL:
			add_paths(join, VECTOR_JOIN_FULL, false);
			break;
		case JOIN_SEMI:
			add_paths(join, VECTOR_JOIN_SEMI, false);
			add_paths(join, VECTOR_JOIN_RIGHT_SEMI, true);
			break;
		case JOIN_ANTI:
			add_paths(join, VECTOR_JOIN_ANTI, false);
			add_paths(join, VECTOR_JOIN_RIGHT_ANTI, true);
			break;
		default:
			break;
	}
}
