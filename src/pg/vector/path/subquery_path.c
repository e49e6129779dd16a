/*
 * Paths that pass the batches of a subquery to the query level above it.
 *
 * The planner keeps only the Subquery Scan that is cheapest by rows, and builds an
 * Append from only such members.
 */
#include "postgres.h"

#include "optimizer/pathnode.h"

#include "pg/util/compat.h"
#include "pg/vector/path/subquery_path.h"
#include "pg/vector/path/vector_path.h"

static void
add_scan_path(PlannerInfo *root, RelOptInfo *rel)
{
	RelOptInfo *result = fetch_upper_rel(rel->subroot, UPPERREL_FINAL, NULL);
	Path	   *input = vector_path_input(result);

	if (input != result->cheapest_total_path && vector_path_has_batches(input))
		vector_path_add(rel, compat_subqueryscan_path(root, rel, input));
}

static void
add_append_path(PlannerInfo *root, RelOptInfo *rel)
{
	List	   *members = NIL;
	bool		is_new = false;

	foreach_ptr(const AppendRelInfo, link, root->append_rel_list)
	{
		RelOptInfo *child = root->simple_rel_array[link->child_relid];
		Path	   *path;

		if (link->parent_relid != rel->relid || IS_DUMMY_REL(child))
			continue;
		path = vector_path_input(child);
		if (path->param_info != NULL)
			return;
		is_new |= path != child->cheapest_total_path && vector_path_has_batches(path);
		members = lappend(members, path);
	}
	if (is_new)
		vector_path_add(rel, (Path *) compat_append_path(root, rel, members, NIL, NIL, NULL, 0,
														 false, -1));
}

void
subquery_path_add(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *rte)
{
	if (!vector_path_is_enabled(root) || rel->lateral_relids != NULL || IS_DUMMY_REL(rel) ||
		!vector_rel_is_eligible(rel))
		return;
	if (rte->inh)
		add_append_path(root, rel);
	else
		add_scan_path(root, rel);
}
