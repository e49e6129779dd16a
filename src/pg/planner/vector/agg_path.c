/*
 * Paths for vectorized aggregation and DISTINCT.
 *
 * We add a path wherever the input delivers batches.  In a parallel plan, the
 * vector node computes partial aggregates, which PostgreSQL's own Finalize
 * Aggregate node combines.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/planner.h"
#include "optimizer/tlist.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"

#include "kernel/accumulate.h"
#include "pg/planner/vector/agg_path.h"
#include "pg/planner/vector/vector_path.h"
#include "pg/util/compat.h"

/* In multiples of cpu_operator_cost */
#define KERNEL_ROW_COST		0.25
#define FUNCTION_ROW_COST	0.8 /* calling a transition function */
#define DISTINCT_ROW_COST	1.2
#define GROUP_COST			2.0

#define MIN_ROWS_PER_COMPUTED_KEY 10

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
} Grouping;

/* Indexes of the items in CustomPath.custom_private */
typedef enum AggPathPrivate
{
	AGG_PATH_PLAN_PRIVATE,		/* from VECTOR_PRIVATE_MODE on */
	AGG_PATH_AGGREGATES,
	AGG_PATH_HAVING
} AggPathPrivate;

/* Returns the arguments and the filter of an aggregate, as two lists. */
static List *
aggregate_exprs(const Aggref *aggregate)
{
	return list_make2(get_tlist_exprs(aggregate->args, false),
					  aggregate->aggfilter != NULL ? list_make1(aggregate->aggfilter) : NIL);
}

/* PlanCustomPath callback */
static Plan *
create_agg_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist, List *clauses,
				List *plans)
{
	const List *aggregates = list_nth(path->custom_private, AGG_PATH_AGGREGATES);
	const Plan *input = linitial(plans);
	List	   *exprs = NIL;
	CustomScan *scan;
	ListCell   *cell;

	scan = vector_path_create_plan(root, path, tlist, plans,
								   list_concat(get_tlist_exprs(input->targetlist, true),
											   aggregates),
								   list_copy(list_nth(path->custom_private,
													  AGG_PATH_PLAN_PRIVATE)));
	foreach(cell, aggregates)
		exprs = lappend(exprs, copyObject(aggregate_exprs(lfirst(cell))));
	scan->custom_exprs =
		list_make2(vector_path_order_quals(root, list_nth(path->custom_private, AGG_PATH_HAVING)),
				   exprs);
	return &scan->scan.plan;
}

static const CustomPathMethods agg_methods = {VECTOR_AGG_NAME, create_agg_plan};

/* ---- what is supported ---- */

/*
 * The state of a built-in aggregate is small, unless it is internal and does not
 * lead to a number, as in array_agg or string_agg.  Those depend on the order of
 * their input, and would defeat the memory limit.
 */
static bool
is_supported_aggregate(const Node *node)
{
	const Aggref *aggregate = (const Aggref *) node;

	if (!IsA(node, Aggref) || aggregate->aggfnoid >= FirstGenbkiObjectId ||
		aggregate->aggkind != AGGKIND_NORMAL || aggregate->aggorder != NIL)
		return false;
	if (vector_aggregate_kind(aggregate->aggfnoid) != AGGREGATE_OTHER)
		return grouping_is_hashable(aggregate->aggdistinct);
	return aggregate->aggdistinct == NIL && aggregate->aggtranstype != XMLOID &&
		(aggregate->aggtranstype != INTERNALOID ||
		 get_func_rettype(aggregate->aggfnoid) == NUMERICOID);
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

/* Returns the members of custom_private, or NIL if the input lacks a key. */
static List *
plan_private_for(const Grouping *grouping, const PathTarget *input)
{
	List	   *columns = NIL;
	List	   *operators = NIL;
	ListCell   *cell;

	foreach(cell, grouping->clauses)
	{
		const SortGroupClause *clause = lfirst(cell);
		int			column = 0;

		while (column < list_length(input->exprs) &&
			   get_pathtarget_sortgroupref(input, column) != clause->tleSortGroupRef)
			column++;
		if (column == list_length(input->exprs))
			return NIL;
		columns = lappend_int(columns, column);
		operators = lappend_oid(operators, clause->eqop);
	}
	return list_make3(makeInteger(grouping->is_grouped), columns, operators);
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
		if (!IsA(strip_implicit_coercions(lfirst(cell)), Var))
			limit = rows / MIN_ROWS_PER_COMPUTED_KEY;
	}
	return clamp_row_est(Min(estimate_num_groups(grouping->root, grouping->keys, rows, NULL, NULL),
							 limit));
}

static Cost
aggregates_cost(const Grouping *grouping, double rows)
{
	Cost		cost = 0;
	ListCell   *cell;

	foreach(cell, grouping->aggregates)
	{
		const Aggref *aggregate = lfirst(cell);
		double		factor = aggregate->aggdistinct != NIL ? DISTINCT_ROW_COST :
			vector_aggregate_kind(aggregate->aggfnoid) == AGGREGATE_OTHER ? FUNCTION_ROW_COST :
			KERNEL_ROW_COST;

		cost += rows * factor * cpu_operator_cost +
			vector_path_expr_cost(grouping->root, aggregate_exprs(aggregate), rows);
	}
	return cost;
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

	if (private == NIL || !vector_path_has_batches(input))
		return NULL;
	groups = count_groups(grouping, input->rows);
	bytes = groups * (vector_path_row_size(input) +
					  sizeof(AggregateState) * list_length(grouping->aggregates));
	startup = vector_path_input_cost(input) + aggregates_cost(grouping, input->rows) +
		input->rows * (vector_path_key_cost(grouping->keys) + vector_path_miss_cost(bytes)) +
		groups * GROUP_COST * cpu_operator_cost;
	if (bytes > get_hash_memory_limit())
		startup += vector_path_spill_cost(input,
										  input->rows * (1 - get_hash_memory_limit() / bytes));
	path = vector_path_create(grouping->rel, grouping->target, &agg_methods, list_make1(input),
							  clamp_row_est(groups * clauselist_selectivity(grouping->root,
																			grouping->having,
																			0, JOIN_INNER, NULL)),
							  startup,
							  startup + vector_path_expr_cost(grouping->root, grouping->having,
															  groups));
	path->custom_private = list_make3(private, grouping->aggregates, grouping->having);
	return &path->path;
}

/*
 * The cheapest path for a parent that reads rows, such as a parallel one, need
 * not be the cheapest for us.
 */
static void
add_serial_paths(const Grouping *grouping, const RelOptInfo *input)
{
	ListCell   *cell;

	foreach(cell, input->pathlist)
	{
		Path	   *path = lfirst(cell);

		if (path->param_info == NULL && (path = create_vector_agg_path(grouping, path)) != NULL)
			vector_path_add(grouping->rel, path);
	}
}

/*
 * Adds a path that applies "partial" in each process, and then combines their
 * results with an Agg node.
 */
static void
add_parallel_path(const Grouping *grouping, const Grouping *partial, const RelOptInfo *input,
				  AggSplit split, const AggClauseCosts *costs)
{
	Path	   *path = create_vector_agg_path(partial, linitial(input->partial_pathlist));
	AggStrategy strategy = grouping->clauses != NIL ? AGG_HASHED :
		grouping->is_grouped ? AGG_SORTED : AGG_PLAIN;
	double		rows;

	if (path == NULL || !path->parallel_safe)
		return;
	rows = path->rows * path->parallel_workers;
	path = (Path *) create_gather_path(grouping->root, partial->rel, path, partial->target, NULL,
									   &rows);
	add_path(grouping->rel, (Path *)
			 create_agg_path(grouping->root, grouping->rel, path, grouping->target, strategy, split,
							 grouping->clauses, grouping->having, costs,
							 count_groups(grouping, input->cheapest_total_path->rows)));
}

/* Sets grouping->keys.  Returns false if the node cannot group by them. */
static bool
find_keys(Grouping *grouping, List *tlist)
{
	grouping->keys = get_sortgrouplist_exprs(grouping->clauses, tlist);
	return (grouping->clauses == NIL || enable_hashagg) &&
		grouping_is_hashable(grouping->clauses) &&
		!contain_volatile_functions((Node *) grouping->keys);
}

Path *
vector_agg_path(PlannerInfo *root, RelOptInfo *rel, Path *input, PathTarget *target, List *clauses)
{
	Grouping	grouping = {root, rel, target, NIL, clauses,.is_grouped = clauses != NIL};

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
	Grouping	partial;

	if (root->parse->groupingSets != NIL || !find_keys(&grouping, extra->targetList) ||
		!find_aggregates(&grouping))
		return;
	add_serial_paths(&grouping, input);
	if ((extra->flags & GROUPING_CAN_PARTIAL_AGG) == 0 || !output->consider_parallel ||
		input->partial_pathlist == NIL || !extra->partial_costs_set)
		return;
	partial = grouping;
	partial.rel = fetch_upper_rel(root, UPPERREL_PARTIAL_GROUP_AGG, output->relids);
	partial.target = partial.rel->reltarget;
	partial.having = NIL;
	if (find_aggregates(&partial))
		add_parallel_path(&grouping, &partial, input, AGGSPLIT_FINAL_DESERIAL,
						  &extra->agg_final_costs);
}

static void
add_distinct_paths(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output)
{
	Grouping	grouping = {
		root, output, input->cheapest_total_path->pathtarget, NIL, root->parse->distinctClause,
		.is_grouped = true
	};

	if (root->parse->hasDistinctOn || !find_keys(&grouping, root->parse->targetList))
		return;
	add_serial_paths(&grouping, input);
	if (output->consider_parallel && input->partial_pathlist != NIL)
		add_parallel_path(&grouping, &grouping, input, AGGSPLIT_SIMPLE, NULL);
}

void
vector_agg_add_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
					 RelOptInfo *output,
					 void *extra)
{
	if ((stage != UPPERREL_GROUP_AGG && stage != UPPERREL_DISTINCT) ||
		!vector_path_is_enabled(root) ||
		!vector_rel_has_batches(input) || !vector_path_can_read(input))
		return;
	if (stage == UPPERREL_GROUP_AGG)
		add_aggregation_paths(root, input, output, extra);
	else
		add_distinct_paths(root, input, output);
}
