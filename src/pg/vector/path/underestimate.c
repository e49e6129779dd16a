/*
 * Discarding row-wise paths that are cheap only if a doubtful estimate is right.
 *
 * The planner multiplies selectivities, and often expects one row where there are
 * many thousands.  It then saves a few microseconds with a nested loop or a sort, which
 * can take minutes.  A needless vector node costs little, so it wins a close contest
 * unless the input is certainly small.
 *
 * An index nested loop can avoid reading a large table, and is at worst linear.  It is
 * only charged for the rescans that correlated filters would cause.
 *
 * Estimates and costs stay as they are, so the join order is not distorted.
 */
#include "postgres.h"

#include <math.h>

#include "optimizer/paths.h"
#include "utils/selfuncs.h"

#include "pg/planner/hooks/statistics.h"
#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"
#include "pg/vector/path/underestimate.h"
#include "pg/vector/path/vector_path.h"

/* No plan can go badly wrong with fewer rows than this. */
#define MANY_ROWS 500.0

/* A sort is never quadratic, so it takes this many to go wrong. */
#define MANY_SORTED_ROWS 50000.0

/* What we pay to be safe: a fraction of the cost, and the start of two vector nodes */
#define PREMIUM_FRACTION 0.1
#define PREMIUM_COST 50.0

/*
 * Has the planner estimated this qual from statistics, as an equality or a list of keys?
 * Without ANALYZE we can miss a common value, unless the column is declared to be a key.
 */
static bool
is_trusted(const RelOptInfo *rel, const LakePlan *plan, const RestrictInfo *info)
{
	if (info->norm_selec < 0 || fabs(info->norm_selec - DEFAULT_EQ_SEL) < 1e-6)
		return false;
	if (info->mergeopfamilies == NIL)
		return IsA(info->clause, ScalarArrayOpExpr);
	return plan == NULL || statistics_know_common_values(rel, (Node *) info->clause);
}

/* Returns the rows of a base relation if only its most selective trusted qual counts. */
static double
possible_rows(const RelOptInfo *rel)
{
	const LakePlan *plan = plan_is_lake_rel(rel) ? rel->fdw_private : NULL;
	double		rows = plan != NULL ? Min(plan->planned_rows, rel->tuples) : rel->tuples;
	ListCell   *cell;

	if (rel->subroot != NULL && rel->subroot->parse->hasAggs &&
		rel->subroot->parse->groupClause == NIL)
		return rel->rows;
	if (rel->rtekind == RTE_SUBQUERY || rel->rtekind == RTE_CTE)
		return Max(rows, MANY_ROWS);
	foreach(cell, rel->baserestrictinfo)
	{
		if (is_trusted(rel, plan, lfirst(cell)))
			rows = Min(rows, rel->tuples * lfirst_node(RestrictInfo, cell)->norm_selec);
	}
	return Max(rows, rel->rows);
}

/*
 * Returns the rows of a relation if its largest table is reduced only by its own filter
 * and by that of the most selective other table.  If trusts_filters is set, the tables'
 * own estimates are used, and joins are assumed to be as selective as estimated.
 */
static double
cautious_rows(const PlannerInfo *root, Relids relids, double estimate, bool trusts_filters)
{
	double		largest = -1;
	double		own = 1;		/* the fraction of the largest table that
								 * passes */
	double		other = 1;
	double		product = 1;
	double		rows;

	for (int i = -1; (i = bms_next_member(relids, i)) >= 0;)
	{
		const RelOptInfo *base = root->simple_rel_array[i];
		double		passing;
		double		size;

		if (base == NULL)
			continue;
		passing = Max(trusts_filters ? base->rows : possible_rows(base), 1);
		size = Max(base->tuples, passing);
		product *= passing / size;
		other = Min(other, size > largest ? own : passing / size);
		if (size > largest)
		{
			largest = size;
			own = passing / size;
		}
	}
	rows = largest * own * other;
	if (trusts_filters && product > 0)
		rows = Min(rows, estimate / product * Min(own, other));
	return Max(rows, estimate);
}

static bool
may_be_large(const PlannerInfo *root, const RelOptInfo *rel)
{
	return cautious_rows(root, rel->relids, rel->rows, false) >= MANY_ROWS;
}

/* Does a path deliver batches, or gather the groups of a vector aggregation? */
static bool
works_in_batches(const Path *path)
{
	if (IsA(path, GatherPath) && IS_UPPER_REL(path->parent))
		return IsA(((const GatherPath *) path)->subpath, CustomPath);
	return vector_path_has_batches(path);
}

/* Returns the cheapest path in the list that works in batches, or NULL. */
static const Path *
cheapest_batch_path(const List *paths)
{
	const Path *best = NULL;

	foreach_ptr(const Path, path, paths)
	{
		if (path->param_info == NULL && works_in_batches(path) &&
			compat_disabled_nodes(path) == 0 &&
			(best == NULL || path->total_cost < best->total_cost))
			best = path;
	}
	return best;
}

static Cost
premium(const Path *path)
{
	return path->total_cost * PREMIUM_FRACTION + PREMIUM_COST;
}

/* More rows than expected only help a path that a LIMIT can stop early. */
static bool
can_stop_early(const PlannerInfo *root, const Path *path)
{
	return root->tuple_fraction > 0 && path->startup_cost < path->total_cost / 2;
}

/* Is a path in the query's order, or near enough for an incremental sort under a LIMIT? */
static bool
is_presorted(const PlannerInfo *root, const Path *path)
{
	int			keys;

	return pathkeys_count_contained_in(root->query_pathkeys, path->pathkeys, &keys) ||
		(keys > 0 && root->limit_tuples > 0);
}

/* Returns the cost of a window, if a run-time filter from the other side might save most of it. */
static Cost
unfiltered_cost(const Path *side, const Path *other)
{
	const PlannerInfo *subroot = side->parent->subroot;

	return subroot != NULL && subroot->parse->hasWindowFuncs && side->param_info == NULL &&
		side->rows > other->rows * MANY_ROWS ? side->total_cost : 0;
}

/* Returns what we would pay, beyond its cost, to avoid a join path. */
static Cost
join_risk(const PlannerInfo *root, const JoinPath *join)
{
	const RelOptInfo *outer = join->outerjoinpath->parent;
	const Path *inner = join->innerjoinpath;
	Cost		risk = 0;

	if (can_stop_early(root, &join->path) &&
		(root->query_pathkeys != NIL || !root->parse->hasAggs) && is_presorted(root, &join->path))
		return 0;
	if (may_be_large(root, outer) ||
		(inner->param_info == NULL && may_be_large(root, inner->parent)))
		risk = premium(&join->path);
	if (inner->param_info != NULL)
		risk += (cautious_rows(root, outer->relids, outer->rows, true) - outer->rows) *
			(inner->pathtype == T_Memoize ? 0 : inner->total_cost);
	return risk + unfiltered_cost(inner, join->outerjoinpath) +
		unfiltered_cost(join->outerjoinpath, inner);
}

static List *
prune_joins(const PlannerInfo *root, List *paths, const Path *safe)
{
	ListCell   *cell;

	foreach(cell, paths)
	{
		const Path *path = lfirst(cell);
		Cost		risk;

		if (path->param_info != NULL ||
			!(IsA(path, NestPath) || IsA(path, MergePath) || IsA(path, HashPath)))
			continue;
		risk = join_risk(root, (const JoinPath *) path);
		if (risk > 0 && path->total_cost + risk > safe->total_cost)
			paths = foreach_delete_current(paths, cell);
	}
	return paths;
}

void
underestimate_prune_joins(PlannerInfo *root, RelOptInfo *joinrel)
{
	const Path *serial;
	const Path *partial;

	if (!vector_path_is_enabled(root) || !vector_rel_is_eligible(joinrel) ||
		(serial = cheapest_batch_path(joinrel->pathlist)) == NULL)
		return;
	joinrel->pathlist = prune_joins(root, joinrel->pathlist, serial);
	partial = cheapest_batch_path(joinrel->partial_pathlist);
	joinrel->partial_pathlist = prune_joins(root, joinrel->partial_pathlist,
											partial != NULL ? partial : serial);
}

void
underestimate_drop_partial_joins(RelOptInfo *joinrel, const RelOptInfo *side)
{
	ListCell   *cell;

	foreach(cell, joinrel->partial_pathlist)
	{
		const JoinPath *path = lfirst(cell);

		if (IsA(path, HashPath) &&
			(path->outerjoinpath->parent == side || path->innerjoinpath->parent == side))
			joinrel->partial_pathlist = foreach_delete_current(joinrel->partial_pathlist, cell);
	}
}

void
underestimate_prune_groupings(PlannerInfo *root, const RelOptInfo *input, RelOptInfo *output)
{
	const Path *safe;
	ListCell   *cell;

	if (!vector_path_is_enabled(root) || (safe = cheapest_batch_path(output->pathlist)) == NULL ||
		!may_be_large(root, input))
		return;
	foreach(cell, output->pathlist)
	{
		const Path *path = lfirst(cell);

		if ((path->pathtype == T_Agg || path->pathtype == T_Group || path->pathtype == T_Unique) &&
			!can_stop_early(root, path) && path->total_cost + premium(path) > safe->total_cost)
			output->pathlist = foreach_delete_current(output->pathlist, cell);
	}
}

/* Returns the node that puts the rows of a path in order. */
static const Path *
find_ordering(const Path *path)
{
	for (;;)
	{
		if (IsA(path, ProjectionPath))
			path = ((const ProjectionPath *) path)->subpath;
		else if (IsA(path, GatherMergePath))
			path = ((const GatherMergePath *) path)->subpath;
		else if (IsA(path, WindowAggPath))
			path = ((const WindowAggPath *) path)->subpath;
		else
			return path;
	}
}

void
underestimate_prune_sorts(PlannerInfo *root, RelOptInfo *output)
{
	const Path *safe;
	ListCell   *cell;

	/* Under a LIMIT, PostgreSQL's Sort keeps only the best rows. */
	if (!vector_path_is_enabled(root) || !plan_reads_lake ||
		(root->tuple_fraction > 0 && !root->parse->hasWindowFuncs) ||
		(safe = cheapest_batch_path(output->pathlist)) == NULL ||
		cautious_rows(root, root->all_baserels, 0, false) < MANY_SORTED_ROWS)
		return;
	foreach(cell, output->pathlist)
	{
		const Path *path = lfirst(cell);
		const Path *sort = find_ordering(path);

		if (path != safe && IsA(sort, SortPath) && sort->rows < MANY_ROWS &&
			path->total_cost + premium(path) > safe->total_cost)
			output->pathlist = foreach_delete_current(output->pathlist, cell);
	}
}
