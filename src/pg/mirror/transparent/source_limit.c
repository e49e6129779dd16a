/*
 * Reading the first rows of a transparent table, in some order, through the source's index.
 *
 * The mirror has no order, so the planner would sort the rows of both halves.  A Merge Append could
 * use the index, but its cost includes a sort of the whole mirror, although that scan skips nearly
 * all files under a limit.  So the source's half gets a Limit of its own, and the query sorts those
 * rows together with the mirror's.
 */
#include "postgres.h"

#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "parser/parsetree.h"

#include "pg/mirror/transparent/source_limit.h"
#include "pg/mirror/transparent/row_count.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/util/compat.h"

/* Is a LIMIT or OFFSET absent, or the same wherever it is evaluated? */
static bool
is_fixed(Node *count)
{
	return count == NULL || (!contain_volatile_functions(count) && !contain_subplans(count));
}

/* Do the rows of a relation go straight to the query's ORDER BY and LIMIT? */
static bool
is_only_sorted_and_limited(const PlannerInfo *root, const RelOptInfo *rel)
{
	const Query *query = root->parse;

	/* The planner leaves limit_tuples negative if anything combines or multiplies rows. */
	return root->limit_tuples > 0 && root->sort_pathkeys != NIL && query->rowMarks == NIL &&
		query->limitOption == LIMIT_OPTION_COUNT && bms_equal(rel->relids, root->all_baserels) &&
		!root->hasPseudoConstantQuals && is_fixed(query->limitCount) &&
		is_fixed(query->limitOffset);
}

/* Returns a path for the first rows of the source's half, or NULL if no index has their order. */
static Path *
limit_source(PlannerInfo *root, RelOptInfo *source)
{
	double		fraction = root->limit_tuples / Max(source->rows, 1);
	Path	   *ordered = get_cheapest_fractional_path_for_pathkeys(source->pathlist,
																	root->sort_pathkeys, NULL,
																	fraction);

	if (ordered == NULL)
		return NULL;
	return (Path *) create_limit_path(root, source, ordered, NULL, row_count_of(root->parse),
									  LIMIT_OPTION_COUNT, 0, (int64) root->limit_tuples);
}

void
source_limit_add_path(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *halves = NIL;
	double		rows = 0;

	if (!tier_union_is_entry(planner_rt_fetch(rel->relid, root)) ||
		!is_only_sorted_and_limited(root, rel))
		return;
	foreach_node(AppendRelInfo, link, root->append_rel_list)
	{
		RelOptInfo *half = root->simple_rel_array[link->child_relid];
		Path	   *path;

		if (link->parent_relid != rel->relid)
			continue;
		if (half == NULL || IS_DUMMY_REL(half))
			return;

		/* The source's half comes first. */
		path = halves == NIL ? limit_source(root, half) : half->cheapest_total_path;
		if (path == NULL || path->param_info != NULL)
			return;
		halves = lappend(halves, path);
		rows += path->rows;
	}
	add_path(rel, (Path *) compat_append_path(root, rel, halves, NIL, NIL, NULL, 0, false, rows));
}
