/*
 * Choosing the order of joins with many tables.
 *
 * From geqo_threshold tables on, PostgreSQL plans several hundred random orders, which can
 * take far longer than running the query in batches.  We first try greedy operator ordering
 * (Fegaras, "A New Heuristic for Optimizing Large Queries", 1998), which repeatedly makes the
 * join with the fewest rows.  GEQO runs only if it could save more than it costs.
 */
#include "postgres.h"

#include "optimizer/geqo.h"
#include "optimizer/joininfo.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"

#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/vector/path/join_order.h"
#include "pg/vector/path/vector_path.h"

/* GEQO takes about 7 ms for each table; a multiple of cpu_operator_cost */
#define GEQO_TABLE_COST 1e6

/* A possible next join */
typedef struct Candidate
{
	RelOptInfo *left;
	RelOptInfo *right;
	RelOptInfo *joinrel;
} Candidate;

/* Adds the legal joins of rel with each of the others. */
static List *
add_candidates(PlannerInfo *root, List *candidates, RelOptInfo *rel, const List *others,
			   bool allows_products)
{
	foreach_ptr(RelOptInfo, other, others)
	{
		RelOptInfo *joinrel;
		Candidate  *candidate;

		if (!allows_products && !have_relevant_joinclause(root, rel, other) &&
			!have_join_order_restriction(root, rel, other))
			continue;
		joinrel = make_join_rel(root, other, rel);
		if (joinrel == NULL || joinrel->pathlist == NIL)
			continue;
		set_cheapest(joinrel);
		candidate = palloc(sizeof *candidate);
		*candidate = (Candidate) {other, rel, joinrel};
		candidates = lappend(candidates, candidate);
	}
	return candidates;
}

static List *
all_candidates(PlannerInfo *root, const List *rels, bool allows_products)
{
	List	   *candidates = NIL;

	for (int i = 1; i < list_length(rels); i++)
		candidates = add_candidates(root, candidates, list_nth(rels, i - 1),
									list_copy_tail(rels, i), allows_products);
	return candidates;
}

/* Returns the smallest join, and removes all candidates that need one of its inputs. */
static const Candidate *
take_best(List **candidates)
{
	const Candidate *best = linitial(*candidates);
	List	   *rest = NIL;

	foreach_ptr(const Candidate, candidate, *candidates)
	{
		const RelOptInfo *rel = candidate->joinrel;

		if (rel->rows != best->joinrel->rows ? rel->rows < best->joinrel->rows :
			rel->cheapest_total_path->total_cost < best->joinrel->cheapest_total_path->total_cost)
			best = candidate;
	}
	foreach_ptr(Candidate, candidate, *candidates)
	{
		if (!bms_overlap(candidate->joinrel->relids, best->joinrel->relids))
			rest = lappend(rest, candidate);
	}
	*candidates = rest;
	return best;
}

/* Returns the join of all inputs, or NULL if outer joins or LATERAL lead to a dead end. */
static RelOptInfo *
search_greedily(PlannerInfo *root, const List *inputs)
{
	List	   *rels = list_copy(inputs);
	List	   *candidates = all_candidates(root, rels, false);

	while (candidates != NIL || (candidates = all_candidates(root, rels, true)) != NIL)
	{
		const Candidate *best = take_best(&candidates);

		rels = list_delete_ptr(list_delete_ptr(rels, best->left), best->right);

		/* As in standard_join_search(), the last join is gathered later. */
		generate_partitionwise_join_paths(root, best->joinrel);
		if (rels != NIL)
			generate_useful_gather_paths(root, best->joinrel, false);
		set_cheapest(best->joinrel);
		if (rels == NIL)
			return best->joinrel;
		candidates = add_candidates(root, candidates, best->joinrel, rels, false);
		rels = lappend(rels, best->joinrel);
	}
	return NULL;
}

/* Returns the part of a join's cost that another order might avoid. */
static Cost
avoidable_cost(const RelOptInfo *joinrel, const List *inputs)
{
	Cost		cost = vector_path_input_cost(vector_path_input(joinrel));

	foreach_ptr(const RelOptInfo, input, inputs)
	{
		Cost		least = input->cheapest_total_path->total_cost;

		foreach_ptr(const Path, path, input->pathlist)
			least = Min(least, vector_path_input_cost(path));
		cost -= least;
	}
	return cost;
}

/* Replaces the known join relations.  find_join_rel() rebuilds its hash table on demand. */
static List *
swap_join_rels(PlannerInfo *root, List *rels)
{
	List	   *old = root->join_rel_list;

	root->join_rel_list = rels;
	root->join_rel_hash = NULL;
	return old;
}

void
join_order_prepare(PlannerInfo *root)
{
	if (plan_reads_lake && vector_path_is_enabled(root))
		compat_disable_eager_aggregation(root);
}

RelOptInfo *
join_order_search(PlannerInfo *root, int count, List *inputs)
{
	List	   *join_rels;
	RelOptInfo *greedy;
	RelOptInfo *genetic;

	if (!enable_geqo || count < geqo_threshold)
		return standard_join_search(root, count, inputs);
	if (!plan_reads_lake || !vector_path_is_enabled(root))
		return geqo(root, count, inputs);
	join_rels = list_copy(root->join_rel_list);
	greedy = search_greedily(root, inputs);
	if (greedy != NULL && compat_disabled_nodes(greedy->cheapest_total_path) == 0 &&
		avoidable_cost(greedy, inputs) < count * GEQO_TABLE_COST * cpu_operator_cost)
		return greedy;

	/* GEQO must not add its short-lived paths to our relations. */
	join_rels = swap_join_rels(root, join_rels);
	genetic = geqo(root, count, inputs);
	if (greedy == NULL ||
		compare_path_costs(genetic->cheapest_total_path, greedy->cheapest_total_path,
						   TOTAL_COST) <= 0)
		return genetic;
	swap_join_rels(root, join_rels);
	return greedy;
}
