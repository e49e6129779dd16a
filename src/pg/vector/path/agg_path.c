/*
 * Paths for vectorized aggregation and DISTINCT.
 *
 * We add a path wherever the statement reads a lake table.  There are two parallel plans.
 * With GROUP BY, the processes exchange their input, and each computes a share of the groups.
 * That suits any number of groups, because they aggregate it first as far as it shrinks; see
 * agg_local.c.  Otherwise each process computes partial aggregates, and a second node combines
 * them.  DISTINCT aggregates can take those two steps even with GROUP BY, if the processes first
 * divide their values.  So does a query whose LIMIT accepts any groups, since an exchange would
 * read all of its input.
 */
#include "postgres.h"

#include <math.h>

#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/tlist.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"
#include "utils/typcache.h"

#include "kernel/accumulate.h"
#include "kernel/partition_writer.h"
#include "pg/util/compat.h"
#include "pg/vector/path/agg_path.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/plan/partial_agg.h"

/* In multiples of cpu_operator_cost */
#define KERNEL_ROW_COST		0.25
#define ONE_GROUP_ROW_COST	0.08	/* a kernel whose state stays in registers */
#define FUNCTION_ROW_COST	0.8 /* calling a transition function */
#define DISTINCT_ROW_COST	1.2
#define GROUP_COST			2.0

#define MIN_ROWS_PER_COMPUTED_KEY 10

/* With fewer groups, one process might get most of the rows that are exchanged. */
#define MIN_SHARED_GROUPS	1000

/* Each DISTINCT aggregate needs several partitions of an exchange. */
#define MAX_SHARED_DISTINCTS 8

/* For a larger LIMIT, it does not pay to compare the groups before they are sorted. */
#define MAX_BOUND			100000

/* An aggregation, apart from its input path */
typedef struct Grouping
{
	PlannerInfo *root;
	RelOptInfo *rel;			/* the result */
	PathTarget *target;
	List	   *having;
	List	   *clauses;		/* the SortGroupClause of each key */
	List	   *keys;			/* their expressions */
	bool		is_grouped;
	List	   *aggregates;
	bool		is_partial;		/* does it return partial states? */
	bool		combines;		/* does the input have their partial states? */
	int			exchanges;		/* copies of each row that the processes
								 * exchange */
	double		local_groups;	/* if set, they exchange at most so many each */
	double		groups;			/* expected; 0 to estimate that from the input */

	/* See VECTOR_PRIVATE_BOUND. */
	int			bound;
	List	   *bound_clauses;
	List	   *bound_keys;
} Grouping;

/* Indexes of the items in CustomPath.custom_private */
typedef enum AggPathPrivate
{
	AGG_PATH_PLAN_PRIVATE,		/* from VECTOR_PRIVATE_MODE on */
	AGG_PATH_AGGREGATES,
	AGG_PATH_HAVING,
	AGG_PATH_BOUND_KEYS,
	AGG_PATH_COMPUTED_KEYS		/* see computed_keys() */
} AggPathPrivate;

/* Returns the arguments and the filter of an aggregate, as two lists. */
static List *
aggregate_exprs(const Aggref *aggregate, bool combines)
{
	if (combines)
		return list_make2(list_make1(vector_agg_partial(aggregate)), NIL);
	return list_make2(get_tlist_exprs(aggregate->args, true),
					  aggregate->aggfilter != NULL ? list_make1(aggregate->aggfilter) : NIL);
}

/* PlanCustomPath callback */
static Plan *
create_agg_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				List *plans)
{
	const List *aggregates = list_nth(path->custom_private, AGG_PATH_AGGREGATES);
	List	   *columns = get_tlist_exprs(((Plan *) linitial(plans))->targetlist, true);
	List	   *exprs = NIL;
	CustomScan *scan;
	bool		combines;
	ListCell   *cell;

	/* Expressions that do not find a key among the columns compute it. */
	foreach(cell, columns)
	{
		Node	   *column = lfirst(cell);

		if (list_member(list_nth(path->custom_private, AGG_PATH_COMPUTED_KEYS), column))
			lfirst(cell) = makeNullConst(exprType(column), exprTypmod(column),
										 exprCollation(column));
	}
	scan = vector_path_create_plan(root, path, tlist, plans, list_concat(columns, aggregates),
								   list_copy(list_nth(path->custom_private,
													  AGG_PATH_PLAN_PRIVATE)));
	combines = boolVal(list_nth(scan->custom_private, VECTOR_PRIVATE_COMBINES));
	foreach(cell, aggregates)
		exprs = lappend(exprs, copyObject(aggregate_exprs(lfirst(cell), combines)));
	scan->custom_exprs =
		list_make3(vector_path_order_quals(root, list_nth(path->custom_private, AGG_PATH_HAVING)),
				   exprs, copyObject(list_nth(path->custom_private, AGG_PATH_BOUND_KEYS)));
	return &scan->scan.plan;
}

static const CustomPathMethods agg_methods = {VECTOR_AGG_NAME, create_agg_plan};

/* ---- what is supported ---- */

static bool
can_hash(List *clauses, List *tlist)
{
	foreach_ptr(const Node, key, get_sortgrouplist_exprs(clauses, tlist))
	{
		if (!vector_path_can_hash(exprType(key), exprCollation(key)))
			return false;
	}
	return grouping_is_hashable(clauses);
}

/*
 * The state of a built-in aggregate without a kernel is small, unless it is internal,
 * as in array_agg or string_agg.  Those would defeat the memory limit, unless their rows
 * are collected.
 */
static bool
is_supported_aggregate(const Node *node)
{
	const Aggref *aggregate = (const Aggref *) node;

	if (!IsA(node, Aggref) ||
		!can_hash(aggregate->aggfnoid == F_MODE ? aggregate->aggorder : aggregate->aggdistinct,
				  aggregate->args))
		return false;
	if (vector_collect_kind(aggregate) != COLLECT_NONE)
		return true;
	if (aggregate->aggfnoid >= FirstGenbkiObjectId ||
		aggregate->aggkind != AGGKIND_NORMAL || aggregate->aggorder != NIL)
		return false;
	if (vector_aggregate_kind(aggregate->aggfnoid) != AGGREGATE_OTHER)
		return aggregate->aggdistinct == NIL || list_length(aggregate->args) == 1;
	return aggregate->aggdistinct == NIL && aggregate->aggtranstype != XMLOID &&
		aggregate->aggtranstype != INTERNALOID;
}

/* Sets grouping->aggregates.  Returns false if one is not supported. */
static bool
find_aggregates(Grouping *grouping)
{
	List	   *exprs = list_make2(grouping->target->exprs, grouping->having);
	ListCell   *cell;

	grouping->aggregates = NIL;
	foreach(cell, pull_var_clause((Node *) exprs, PVC_INCLUDE_AGGREGATES | PVC_RECURSE_WINDOWFUNCS |
								  PVC_INCLUDE_PLACEHOLDERS))
	{
		Node	   *node = lfirst(cell);

		if (IsA(node, Var) || IsA(node, PlaceHolderVar))
			continue;
		if (!is_supported_aggregate(node) || !vector_path_is_stable(grouping->root, node))
			return false;
		grouping->aggregates = list_append_unique(grouping->aggregates, node);
	}
	return true;
}

/* Returns the index of a clause's expression in a target, or -1. */
static int
find_column(const PathTarget *target, const SortGroupClause *clause)
{
	for (int i = 0; i < list_length(target->exprs); i++)
	{
		if (get_pathtarget_sortgroupref(target, i) == clause->tleSortGroupRef)
			return i;
	}
	return -1;
}

/* Is a column a key whose equal values are identical, unlike 1.0 and 1.00? */
static bool
is_exact_key(const Grouping *grouping, const Var *column)
{
	ListCell   *cell;

	foreach(cell, grouping->keys)
	{
		const SortGroupClause *clause = list_nth(grouping->clauses, foreach_current_index(cell));

		if (!equal(lfirst(cell), column) ||
			clause->eqop != lookup_type_cache(column->vartype, TYPECACHE_EQ_OPR)->eq_opr)
			continue;
		switch (column->vartype)
		{
			case INT2OID:
			case INT4OID:
			case INT8OID:
			case DATEOID:
			case TIMESTAMPOID:
			case TIMESTAMPTZOID:
				return true;
			case TEXTOID:
			case VARCHAROID:
				return OidIsValid(column->varcollid) &&
					get_collation_isdeterministic(column->varcollid);
		}
	}
	return false;
}

/* Is a key computed from other keys, so that it cannot divide their groups? */
static bool
is_dependent_key(const Grouping *grouping, Node *key)
{
	ListCell   *cell;

	if (IsA(key, Var) || contain_subplans(key) || expression_returns_set(key))
		return false;
	foreach(cell, pull_var_clause(key, PVC_INCLUDE_AGGREGATES | PVC_INCLUDE_WINDOWFUNCS |
								  PVC_INCLUDE_PLACEHOLDERS))
	{
		if (!IsA(lfirst(cell), Var) || !is_exact_key(grouping, lfirst(cell)))
			return false;
	}
	return true;
}

/*
 * Returns the dependent keys that are computed for each group that is returned, instead
 * of being stored.  That pays if a bound discards most groups.
 */
static List *
computed_keys(const Grouping *grouping)
{
	List	   *keys = NIL;
	ListCell   *cell;

	foreach(cell, grouping->keys)
	{
		if (grouping->bound > 0 && is_dependent_key(grouping, lfirst(cell)))
			keys = lappend(keys, lfirst(cell));
	}
	return keys;
}

/* Returns the members of custom_private, or NIL if the input lacks a key. */
static List *
plan_private_for(const Grouping *grouping, const PathTarget *input)
{
	List	   *columns = NIL;
	List	   *operators = NIL;

	foreach_ptr(const SortGroupClause, clause, grouping->clauses)
	{
		int			column = find_column(input, clause);

		if (column < 0)
			return NIL;
		if (is_dependent_key(grouping, list_nth(grouping->keys, foreach_current_index(clause))))
			continue;
		columns = lappend_int(columns, column);
		operators = lappend_oid(operators, clause->eqop);
	}
	return lappend(list_make5(makeInteger(grouping->is_grouped), columns, operators,
							  makeBoolean(grouping->combines), makeInteger(grouping->bound)),
				   grouping->bound_clauses);
}

/* Returns the value of a LIMIT or OFFSET, or -1 if it is not a small constant. */
static int
limit_value(const Node *node)
{
	const Const *value = (const Const *) node;

	if (node == NULL || !IsA(node, Const) || value->constisnull ||
		(uint64) DatumGetInt64(value->constvalue) > MAX_BOUND)
		return -1;
	return DatumGetInt64(value->constvalue);
}

/* Sets the bound, if nothing but a sort is between the groups and a LIMIT. */
static void
find_bound(Grouping *grouping)
{
	const Query *query = grouping->root->parse;
	int			count = limit_value(query->limitCount);
	int			offset = query->limitOffset == NULL ? 0 : limit_value(query->limitOffset);
	List	   *keys = NIL;
	Node	   *exprs;
	ListCell   *cell;

	if (count <= 0 || offset < 0 || query->limitOption == LIMIT_OPTION_WITH_TIES ||
		query->hasTargetSRFs || !grouping->is_grouped ||
		(query->sortClause == NIL && grouping->having != NIL))
		return;
	foreach(cell, query->sortClause)
	{
		int			column = find_column(grouping->target, lfirst(cell));

		if (column < 0)
			return;
		keys = lappend(keys, list_nth(grouping->target->exprs, column));
	}
	exprs = (Node *) list_make2(keys, grouping->having);
	if (contain_subplans(exprs) || contain_volatile_functions(exprs) ||
		contain_volatile_functions((Node *) grouping->target->exprs))
		return;
	grouping->bound = count + offset;
	grouping->bound_clauses = query->sortClause;
	grouping->bound_keys = keys;
}

/* ---- paths ---- */

/*
 * The planner assumes that an expression has as many values as its columns.  But
 * grouping by one, such as date_trunc(), is meant to merge rows, and expecting a
 * group per row would favor sorting all of them.
 */
static double
count_groups(const Grouping *grouping, double rows)
{
	double		limit = rows;
	ListCell   *cell;

	if (grouping->keys == NIL)
		return 1;
	foreach(cell, grouping->keys)
	{
		if (!IsA(strip_implicit_coercions(lfirst(cell)), Var) &&
			!is_dependent_key(grouping, lfirst(cell)))
			limit = rows / MIN_ROWS_PER_COMPUTED_KEY;
	}
	return clamp_row_est(Min(estimate_num_groups(grouping->root, grouping->keys, rows, NULL, NULL),
							 limit));
}

/* Returns the cost of adding a row to an aggregate's state, in multiples of cpu_operator_cost. */
static double
transition_factor(const Grouping *grouping, const Aggref *aggregate)
{
	if (aggregate->aggdistinct != NIL || vector_collect_kind(aggregate) != COLLECT_NONE)
		return DISTINCT_ROW_COST;
	if (vector_aggregate_kind(aggregate->aggfnoid) == AGGREGATE_OTHER)
		return FUNCTION_ROW_COST;
	return grouping->keys == NIL ? ONE_GROUP_ROW_COST : KERNEL_ROW_COST;
}

/* Returns the cost of aggregating this many rows.  Sums that share a state are charged once. */
static Cost
aggregates_cost(const Grouping *grouping, double rows)
{
	List	   *sums = NIL;
	Cost		cost = 0;

	foreach_ptr(const Aggref, aggregate, grouping->aggregates)
	{
		List	   *exprs = aggregate_exprs(aggregate, grouping->combines);
		const List *args = linitial(exprs);
		int64		addend;
		Node	   *column = args == NIL ? NULL :
			vector_sum_split_addend(aggregate, linitial(args), &addend);

		if (column != NULL)
		{
			exprs = list_make2(list_make1(column), lsecond(exprs));
			if (list_member(sums, exprs))
				continue;
			sums = lappend(sums, exprs);
		}
		cost += rows * transition_factor(grouping, aggregate) * cpu_operator_cost +
			vector_path_expr_cost(grouping->root, exprs, rows);
	}
	return cost;
}

/*
 * Returns the cost of exchanging a partial path's rows.  PostgreSQL charges nothing for the
 * memory of DISTINCT aggregates, so neither can our serial path.  Instead, we deduct here
 * the cache misses and the spilling that dividing their values avoids.
 */
static Cost
exchange_cost(const Grouping *grouping, const Path *input)
{
	double		rows = Max(input->parent->rows, input->rows);
	double		written = grouping->local_groups > 0 ? Min(grouping->local_groups, input->rows) :
		input->rows * grouping->exchanges;
	Cost		cost = vector_path_spill_cost(input, written);

	foreach_ptr(const Aggref, aggregate, grouping->aggregates)
	{
		double		bytes = aggregate->aggdistinct == NIL ? 0 : vector_path_row_size(input) *
			estimate_num_groups(grouping->root,
							list_concat(get_tlist_exprs(aggregate->args, false), grouping->keys),
							rows, NULL, NULL);

		cost -= rows * vector_path_miss_cost(bytes);
		if (bytes > get_hash_memory_limit())
			cost -= vector_path_spill_cost(input, rows * (1 - get_hash_memory_limit() / bytes));
	}
	return Max(cost, 0);
}

/* Returns the number of groups that the node returns. */
static double
count_results(const Grouping *grouping, double groups)
{
	groups *= clauselist_selectivity(grouping->root, grouping->having, 0, JOIN_INNER, NULL);
	/* In random order, this many groups are among the best so far. */
	if (grouping->bound > 0 && groups > grouping->bound)
		groups = grouping->bound * (1 + log(groups / grouping->bound));
	return clamp_row_est(groups);
}

/* Returns a path that aggregates input, or NULL if that is not possible. */
static Path *
create_vector_agg_path(const Grouping *grouping, Path *input)
{
	List	   *private = plan_private_for(grouping, input->pathtarget);
	double		groups;
	double		bytes;
	Cost		startup;
	CustomPath *path;

	if (private == NIL || (!grouping->combines && vector_path_is_gather(input)))
		return NULL;
	groups = grouping->groups > 0 ? grouping->groups : count_groups(grouping, input->rows);
	if (grouping->bound > 0 && grouping->bound_clauses == NIL)
		groups = Min(groups, grouping->bound);
	bytes = groups * (vector_path_row_size(input) +
					  sizeof(AggregateState) * list_length(grouping->aggregates));
	startup = vector_path_input_cost(input) + aggregates_cost(grouping, input->rows) +
		input->rows * (vector_path_key_cost(grouping->keys) +
					   (grouping->exchanges > 0 ? 0 : vector_path_miss_cost(bytes))) +
		groups * GROUP_COST * cpu_operator_cost;
	if (grouping->exchanges > 0)
		startup += exchange_cost(grouping, input);
	else if (bytes > get_hash_memory_limit())
		startup += vector_path_spill_cost(input,
										  input->rows * (1 - get_hash_memory_limit() / bytes));
	/* Each partition can have rows of every group. */
	if (grouping->exchanges > 0 && grouping->is_partial)
		groups = Min(groups * (1 << MAX_PARTITION_BITS) / (input->parallel_workers + 1),
					 input->rows);
	path = vector_path_create(grouping->rel, grouping->target, &agg_methods, list_make1(input),
							  count_results(grouping, groups), startup,
							  startup + vector_path_expr_cost(grouping->root, grouping->having,
															  groups));
	path->path.parallel_aware = grouping->exchanges > 0;
	path->custom_private = list_make5(private, grouping->aggregates, grouping->having,
									  grouping->bound_keys, computed_keys(grouping));
	return &path->path;
}

/*
 * The cheapest path for a parent that reads rows, such as a parallel one, need
 * not be the cheapest for us.
 */
static void
add_serial_paths(const Grouping *grouping, const RelOptInfo *input)
{
	foreach_ptr(Path, path, input->pathlist)
	{
		if (path->param_info == NULL && (path = create_vector_agg_path(grouping, path)) != NULL)
			vector_path_add_stable(grouping->root, grouping->rel, path);
	}
}

/* Returns the partial path of an aggregation, or NULL if there is none. */
static Path *
create_partial_path(const Grouping *grouping, const RelOptInfo *input)
{
	Path	   *path = create_vector_agg_path(grouping, linitial(input->partial_pathlist));

	return path != NULL && path->parallel_safe ? path : NULL;
}

/* Adds a path that gathers partial states, and combines them. */
static void
add_two_step_path(const Grouping *grouping, const Grouping *partial, const RelOptInfo *input,
				  double processes)
{
	Grouping	final = *grouping;
	Path	   *path = create_partial_path(partial, input);

	if (path == NULL)
		return;
	final.groups = count_groups(grouping, input->cheapest_total_path->rows);
	final.combines = true;
	path = vector_path_gather(grouping->root, path, path->rows * processes);
	if ((path = create_vector_agg_path(&final, path)) != NULL)
		vector_path_add(grouping->rel, path);
}

/* Adds the parallel paths.  "partial" is the first of two steps, or NULL if there is none. */
static void
add_parallel_paths(const Grouping *grouping, const Grouping *partial, const RelOptInfo *input)
{
	const Path *share = linitial(input->partial_pathlist);
	double		processes = Max(input->cheapest_total_path->rows / share->rows, 1);
	double		groups = count_groups(grouping, input->cheapest_total_path->rows);
	bool		wants_any_groups = grouping->bound > 0 && grouping->bound_clauses == NIL;
	bool		can_exchange = grouping->keys != NIL && !wants_any_groups;
	bool		shrinks_to_groups = partial != NULL && partial->exchanges == 0;
	Grouping	step = *grouping;
	double		rows;
	Path	   *path;

	if (partial != NULL && !(can_exchange && shrinks_to_groups))
		add_two_step_path(grouping, partial, input, processes);
	if (!can_exchange || (groups < MIN_SHARED_GROUPS && !shrinks_to_groups))
		return;
	step.groups = groups / processes;
	step.exchanges = 1;
	step.local_groups = shrinks_to_groups ? groups : 0;
	if ((path = create_partial_path(&step, input)) == NULL)
		return;

	/*
	 * Rounding must not add rows, or vector_path_add() could not keep the
	 * path.
	 */
	rows = grouping->bound > 0 ? path->rows * processes : count_results(grouping, groups);
	vector_path_add(grouping->rel, vector_path_gather(grouping->root, path, rows));

	/*
	 * The groups are final, so a window or an outer query can go on in the
	 * same processes.
	 */
	if (groups >= MIN_SHARED_GROUPS && !IS_OTHER_REL(grouping->rel) &&
		grouping->rel->partial_pathlist == NIL)
		add_partial_path(grouping->rel, path);
}

/* Can we combine the partial states of an aggregate? */
static bool
can_combine(const Aggref *aggregate)
{
	Expr	   *arg;

	if (!vector_agg_has_partial_states(aggregate))
		return false;
	if (aggregate->aggdistinct == NIL)
		return true;

	/*
	 * The exchange computes the argument even for the rows that a filter
	 * rejects, so that must not fail.  The executor makes a filter of a CASE.
	 */
	arg = linitial_node(TargetEntry, aggregate->args)->expr;
	if (IsA(arg, CaseExpr))
		return aggregate->aggfilter == NULL &&
			IsA(linitial_node(CaseWhen, ((CaseExpr *) arg)->args)->result, Var);
	return aggregate->aggfilter == NULL || IsA(arg, Var);
}

/* Returns the aggregation that computes partial states, or NULL if we cannot combine them. */
static Grouping *
make_partial(const Grouping *grouping, const Path *share)
{
	const PathTarget *input = share->pathtarget;
	Grouping   *partial = palloc(sizeof *partial);
	RelOptInfo *rel = fetch_upper_rel(grouping->root, UPPERREL_PARTIAL_GROUP_AGG,
									  grouping->rel->relids);
	List	   *returned = pull_var_clause((Node *) list_make2(grouping->target->exprs,
															   grouping->having),
										   PVC_INCLUDE_AGGREGATES | PVC_RECURSE_WINDOWFUNCS |
										   PVC_INCLUDE_PLACEHOLDERS);
	ListCell   *cell;

	rel->consider_parallel = grouping->rel->consider_parallel;
	*partial = (Grouping) {grouping->root, rel, create_empty_pathtarget(), NIL, grouping->clauses,
						   grouping->keys, grouping->is_grouped, .is_partial = true};
	foreach(cell, input->exprs)
	{
		Index		ref = get_pathtarget_sortgroupref(input, foreach_current_index(cell));

		if (get_sortgroupref_clause_noerr(ref, grouping->root->parse->groupClause) != NULL ||
			list_member(returned, lfirst(cell)))
			add_column_to_pathtarget(partial->target, lfirst(cell), ref);
	}
	foreach_ptr(const Aggref, aggregate, grouping->aggregates)
	{
		partial->exchanges += aggregate->aggdistinct != NIL;
		if (!can_combine(aggregate) || partial->exchanges > MAX_SHARED_DISTINCTS)
			return NULL;
		partial->aggregates = lappend(partial->aggregates, vector_agg_partial(aggregate));
		add_column_to_pathtarget(partial->target, llast(partial->aggregates), 0);
	}
	set_pathtarget_cost_width(grouping->root, partial->target);
	return partial;
}

/* Sets grouping->keys.  Returns false if the node cannot group by them. */
static bool
find_keys(Grouping *grouping, List *tlist)
{
	grouping->keys = get_sortgrouplist_exprs(grouping->clauses, tlist);
	return (grouping->clauses == NIL || enable_hashagg) &&
		can_hash(grouping->clauses, tlist) &&
		!contain_volatile_functions((Node *) grouping->keys);
}

Path *
vector_agg_path(PlannerInfo *root, RelOptInfo *rel, Path *input, PathTarget *target, List *clauses,
				bool combines)
{
	Grouping	grouping = {root, rel, target, NIL, clauses, .is_grouped = clauses != NIL};

	grouping.combines = combines;
	if (!find_keys(&grouping, make_tlist_from_pathtarget(input->pathtarget)) ||
		!find_aggregates(&grouping))
		return NULL;
	return create_vector_agg_path(&grouping, input);
}

static void
add_aggregation_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output,
					  const GroupPathExtraData *extra)
{
	Grouping	grouping = {
		root, output, output->reltarget, (List *) extra->havingQual, compat_group_clause(root),
		.is_grouped = root->parse->groupClause != NIL
	};

	if (root->parse->groupingSets != NIL || !find_keys(&grouping, extra->targetList) ||
		!find_aggregates(&grouping))
		return;
	if (root->parse->distinctClause == NIL && !root->parse->hasWindowFuncs)
		find_bound(&grouping);
	add_serial_paths(&grouping, input);
	if (output->consider_parallel && input->partial_pathlist != NIL)
		add_parallel_paths(&grouping, make_partial(&grouping, linitial(input->partial_pathlist)),
						   input);
}

static void
add_distinct_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	Grouping	grouping = {
		root, output, input->cheapest_total_path->pathtarget, NIL, root->parse->distinctClause,
		.is_grouped = true
	};
	Grouping	partial;
	ListCell   *cell;

	if (root->parse->hasDistinctOn || !vector_path_can_read_sets(root) ||
		!find_keys(&grouping, root->parse->targetList))
		return;

	/*
	 * A grouping set can make an expression NULL, so it does not follow from
	 * its columns.
	 */
	foreach(cell, grouping.keys)
	{
		if (root->parse->groupingSets != NIL && is_dependent_key(&grouping, lfirst(cell)))
			return;
	}
	partial = grouping;
	find_bound(&grouping);
	add_serial_paths(&grouping, input);
	if (output->consider_parallel && input->partial_pathlist != NIL)
		add_parallel_paths(&grouping, &partial, input);
}

void
vector_agg_add_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
					 RelOptInfo *output,
					 void *extra)
{
	if ((stage != UPPERREL_GROUP_AGG && stage != UPPERREL_DISTINCT) ||
		!vector_path_is_enabled(root) ||
		!vector_rel_is_eligible(input) || !vector_path_can_read(input))
		return;
	if (stage == UPPERREL_GROUP_AGG)
		add_aggregation_paths(root, input, output, extra);
	else
		add_distinct_paths(root, input, output);
}
