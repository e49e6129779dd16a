/*
 * Paths for vectorized sorting, ORDER BY and DISTINCT ON.
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_collation.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "optimizer/tlist.h"
#include "utils/lsyscache.h"

#include "compute/top_n.h"
#include "pg/pushdown/evaluation.h"
#include "pg/util/collation_order.h"
#include "pg/util/compat.h"
#include "pg/vector/path/sort_path.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/plan/sort_plan.h"

/* In multiples of cpu_operator_cost, for each row */
#define SORT_ROW_COST		2.0
#define COLUMN_COST			0.3
#define COMPARISON_COST		0.5 /* for each level, if the first key needs that */

/* A group keeps its best keys in a sorted array. */
#define MAX_BOUND 256

/* For a LIMIT up to this, PostgreSQL's bounded sort is faster, and lets scans skip rows. */
#define MAX_HEAP_SORT_ROWS 50000

/* PlanCustomPath callback */
static Plan *
create_vector_sort_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist,
						List *clauses, List *plans)
{
	const Plan *input = linitial(plans);
	CustomScan *scan = vector_path_create_plan(root, path, tlist, plans,
											   get_tlist_exprs(input->targetlist, true),
											   list_copy(path->custom_private));

	scan->custom_exprs = list_make2(NIL, NIL);
	return &scan->scan.plan;
}

static const CustomPathMethods sort_methods = {VECTOR_SORT_NAME, create_vector_sort_plan};
static const CustomPathMethods cutoff_methods = {VECTOR_CUTOFF_NAME, create_vector_sort_plan};

/*
 * A CustomScan finds its input columns by their expressions.  That confuses two calls of
 * a volatile function, and EXPLAIN cannot print the placeholders that a set operation returns.
 */
bool
vector_sort_can_read(PlannerInfo *root, const Path *input)
{
	foreach_ptr(Node, expr, input->pathtarget->exprs)
	{
		if (exprType(expr) == RECORDOID || contain_volatile_functions(expr) ||
			expression_returns_set(expr))
			return false;
	}
	return input->param_info == NULL && root->parse->setOperations == NULL &&
		vector_path_can_read_sets(root);
}

/* Returns the description of a key for the plan, or NIL if the input lacks it. */
static List *
describe_key(const PathKey *pathkey, const Path *input)
{
	EquivalenceClass *class = pathkey->pk_eclass;
	ListCell   *cell;

	foreach(cell, input->pathtarget->exprs)
	{
		const EquivalenceMember *member = find_ec_member_matching_expr(class, lfirst(cell),
																	   input->parent->relids);
		Oid			operator = member == NULL ? InvalidOid :
			compat_pathkey_operator(pathkey, member->em_datatype);

		if (OidIsValid(operator))
			return list_make4_oid(foreach_current_index(cell), operator, class->ec_collation,
								  pathkey->pk_nulls_first);
	}
	return NIL;
}

static Node *
key_expr(const List *key, const Path *input)
{
	return list_nth(input->pathtarget->exprs, list_nth_oid(key, ORDER_KEY_COLUMN));
}

static bool
exceeds_memory(const Path *input)
{
	return input->rows * vector_path_row_size(input) >
		vector_spill_threshold((Size) work_mem * 1024);
}

Path *
vector_sort_path_create(PlannerInfo *root, RelOptInfo *rel, Path *input, List *pathkeys)
{
	List	   *keys = NIL;
	double		factor = SORT_ROW_COST + COLUMN_COST * list_length(input->pathtarget->exprs);
	Cost		cost;
	CustomPath *path;
	ListCell   *cell;

	if (!enable_sort || pathkeys == NIL || !vector_sort_can_read(root, input))
		return NULL;
	foreach(cell, pathkeys)
	{
		keys = lappend(keys, describe_key(lfirst(cell), input));
		if (llast(keys) == NIL)
			return NULL;
	}
	if (!get_typbyval(exprType(key_expr(linitial(keys), input))))
		factor += COMPARISON_COST * log2(Max(input->rows, 2));
	cost = vector_path_input_cost(input) + input->rows * factor * cpu_operator_cost;
	if (exceeds_memory(input))
		cost += vector_path_spill_cost(input, input->rows);
	path = vector_path_create(rel, input->pathtarget, &sort_methods, list_make1(input),
							  input->rows, cost, cost);
	/* The input has computed the target. */
	path->path.total_cost -= input->rows * input->pathtarget->cost.per_tuple;
	path->path.total_cost = Max(path->path.total_cost, path->path.startup_cost);
	path->path.pathkeys = pathkeys;
	path->custom_private = list_make4(keys, makeInteger(0), makeBoolean(false), NIL);
	return &path->path;
}

/* Returns the equality operators of a sort's first keys, or NIL if one is not hashable. */
static List *
group_operators(const CustomPath *path, int group_count)
{
	List	   *keys = linitial(path->custom_private);
	List	   *operators = NIL;

	for (int i = 0; i < group_count; i++)
	{
		const List *key = list_nth(keys, i);
		Oid			equal = get_equality_op_for_ordering_op(list_nth_oid(key, ORDER_KEY_OPERATOR),
															NULL);
		Oid			type = exprType(key_expr(key, linitial(path->custom_paths)));

		if (!OidIsValid(equal) || !op_hashjoinable(equal, type) ||
			!vector_path_can_hash(type, list_nth_oid(key, ORDER_KEY_COLLATION)))
			return NIL;
		operators = lappend_oid(operators, equal);
	}
	return operators;
}

void
vector_sort_path_set_bound(Path *sort, int group_count, int64 bound, bool is_dense)
{
	CustomPath *path = castNode(CustomPath, sort);
	List	   *keys = linitial(path->custom_private);
	List	   *operators;

	if (bound >= 1 && bound <= MAX_BOUND && group_count < list_length(keys) &&
		list_length(operators = group_operators(path, group_count)) == group_count)
		path->custom_private = list_make4(keys, makeInteger(bound), makeBoolean(is_dense),
										  operators);
}

/* Does a pathkey order text by a locale, in which only the same bytes are equal? */
static bool
is_locale_order(const PathKey *pathkey)
{
	Oid			collation = pathkey->pk_eclass->ec_collation;

	return (pathkey->pk_opfamily == TEXT_BTREE_FAM_OID ||
			pathkey->pk_opfamily == BPCHAR_BTREE_FAM_OID) && OidIsValid(collation) &&
		get_collation_isdeterministic(collation) && !collation_is_bytewise(collation);
}

void
vector_sort_path_only_group(Path *sort, const List *pathkeys)
{
	const List *keys = linitial(castNode(CustomPath, sort)->custom_private);

	for (int i = list_length(sort->pathkeys) - 1; i >= 0; i--)
	{
		const PathKey *pathkey = list_nth(sort->pathkeys, i);

		if (!list_member_ptr(pathkeys, pathkey) || !is_locale_order(pathkey))
			continue;
		lfirst_oid(list_nth_cell(list_nth(keys, i), ORDER_KEY_COLLATION)) = C_COLLATION_OID;
		sort->pathkeys = list_truncate(list_copy(sort->pathkeys), i);
	}
}

Path *
vector_sort_path_create_shared(PlannerInfo *root, RelOptInfo *rel, Path *input, List *pathkeys,
							   int group_count)
{
	CustomPath *path = (CustomPath *) vector_sort_path_create(root, rel, input, pathkeys);

	if (path == NULL || (lfourth(path->custom_private) = group_operators(path, group_count)) == NIL)
		return NULL;
	path->path.parallel_aware = true;
	/* The exchange takes the place of spilling. */
	if (!exceeds_memory(input))
	{
		path->path.startup_cost += vector_path_spill_cost(input, input->rows);
		path->path.total_cost += vector_path_spill_cost(input, input->rows);
	}
	return &path->path;
}

/*
 * A fraction of the rows is wanted by a LIMIT at this level or above, or by a cursor.
 * PostgreSQL's Sort also lets a cursor move backwards without SCROLL.
 */
static void
add_ordered_path(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	PathTarget *target = ((Path *) linitial(output->pathlist))->pathtarget;
	Path	   *path = vector_path_input(input);

	if ((root->tuple_fraction > 0 && root->tuple_fraction <= MAX_HEAP_SORT_ROWS) ||
		pathkeys_contained_in(root->sort_pathkeys, path->pathkeys) ||
		(path = vector_sort_path_create(root, output, path, root->sort_pathkeys)) == NULL)
		return;
	if (!equal(path->pathtarget->exprs, target->exprs))
		path = (Path *) create_projection_path(root, output, path, target);
	vector_path_add_stable(root, output, path);
}

/*
 * A scan can apply the threshold of a top-N sort only to a column.  For a computed number, a bound
 * discards most rows before they are formed, and leaves the rest to PostgreSQL's Sort.
 */
static void
add_top_n_path(PlannerInfo *root, RelOptInfo *output, Path *input, bool is_partial)
{
	const Query *query = root->parse;
	PathTarget *target = ((Path *) linitial(output->pathlist))->pathtarget;
	Node	   *key;
	Path	   *path;

	/*
	 * limit_tuples is only an estimate if it comes from a parameter or a
	 * stable function.
	 */
	if (root->limit_tuples < 1 ||
		root->limit_tuples > MAX_BOUND || !IsA(query->limitCount, Const) ||
		(query->limitOffset != NULL && !IsA(query->limitOffset, Const)) ||
		!vector_path_has_batches(input) ||
		(path = vector_sort_path_create(root, output, input, root->sort_pathkeys)) == NULL)
		return;
	key = key_expr(linitial(linitial(((CustomPath *) path)->custom_private)), input);
	if (IsA(key, Var) ||
		(exprType(key) != NUMERICOID && exprType(key) != FLOAT8OID && exprType(key) != FLOAT4OID))
		return;
	vector_sort_path_set_bound(path, 0, root->limit_tuples, false);
	path->rows = Min(root->limit_tuples, input->rows);
	path->startup_cost = path->total_cost = vector_path_input_cost(input) + NODE_START_COST +
		input->rows * COMPARISON_COST * cpu_operator_cost;
	if (is_partial)
		path = vector_path_gather(root, path, path->rows * (input->parallel_workers + 1));
	path = (Path *) create_sort_path(root, output, path, root->sort_pathkeys, root->limit_tuples);
	add_path(output, (Path *) create_projection_path(root, output, path, target));
}

static bool
outputs_documents(const Path *path)
{
	foreach_ptr(Node, expr, path->pathtarget->exprs)
	{
		if (getBaseType(exprType(expr)) == JSONBOID)
			return true;
	}
	return false;
}

/*
 * Nor can a scan apply it to text in a locale, for which PostgreSQL's Sort would call the collation
 * once for each row.  A vector node in between compares most rows without it.  With a computed key,
 * it also keeps the scan from building the documents of the rows that are discarded.
 */
static void
add_cutoff_path(PlannerInfo *root, RelOptInfo *output, Path *input, bool is_partial)
{
	PathTarget *target = ((Path *) linitial(output->pathlist))->pathtarget;
	const PathKey *first = linitial(root->sort_pathkeys);
	Cost		cost = vector_path_input_cost(input) +
		input->rows * COMPARISON_COST * cpu_operator_cost;
	double		rows = Min(root->limit_tuples, input->rows);
	Node	   *key;
	Path	   *path;

	if (rows < 1 || root->limit_tuples > TOP_N_MAX_LIMIT || input->pathtype == T_CustomScan ||
		!vector_path_has_batches(input) || !vector_sort_can_read(root, input) ||
		!vector_path_is_stable(root, (Node *) input->pathtarget->exprs))
		return;

	key = get_sortgroupclause_expr(linitial(root->parse->sortClause), root->processed_tlist);
	if (!(first->pk_opfamily == TEXT_BTREE_FAM_OID && is_locale_order(first)) &&
		(IsA(key, Var) || !outputs_documents(input)))
		return;

	/* The input computes a column only for the rows that we fetch. */
	if (!evaluation_can_skip(input->pathtarget->exprs, (Expr *) key))
		return;
	path = &vector_path_create(output, input->pathtarget, &cutoff_methods, list_make1(input), rows,
							   cost, cost)->path;
	path = (Path *) create_sort_path(root, output, path, root->sort_pathkeys, root->limit_tuples);
	rows *= input->parallel_workers + 1;
	if (is_partial)
		path = (Path *) create_gather_merge_path(root, output, path, path->pathtarget,
												 root->sort_pathkeys, NULL, &rows);
	path = (Path *) create_projection_path(root, output, path, target);
	add_path(output, path);
}

static void
add_distinct_on_path(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	int			count = list_length(root->distinct_pathkeys);
	List	   *pathkeys = list_length(root->sort_pathkeys) > count ? root->sort_pathkeys :
		root->distinct_pathkeys;
	Path	   *path;

	if (count == 0 || !pathkeys_contained_in(root->distinct_pathkeys, pathkeys) ||
		(path = vector_sort_path_create(root, output, vector_path_input(input), pathkeys)) == NULL)
		return;
	vector_sort_path_set_bound(path, count, 1, false);
	path = (Path *) compat_unique_path(root, output, path, count,
									   ((Path *) linitial(output->pathlist))->rows);
	vector_path_add_stable(root, output, path);
}

void
vector_sort_add_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
					  RelOptInfo *output)
{
	if ((stage != UPPERREL_ORDERED &&
		 !(stage == UPPERREL_DISTINCT && root->parse->hasDistinctOn)) ||
		!vector_path_is_enabled(root) || output->pathlist == NIL || !vector_rel_is_eligible(input))
		return;
	if (stage == UPPERREL_DISTINCT)
	{
		add_distinct_on_path(root, input, output);
		return;
	}
	add_ordered_path(root, input, output);
	add_top_n_path(root, output, vector_path_input(input), false);
	if (root->sort_pathkeys != NIL)
		add_cutoff_path(root, output, vector_path_input(input), false);
	if (!output->consider_parallel || input->partial_pathlist == NIL || root->sort_pathkeys == NIL)
		return;
	add_top_n_path(root, output, linitial(input->partial_pathlist), true);
	add_cutoff_path(root, output, linitial(input->partial_pathlist), true);
}
