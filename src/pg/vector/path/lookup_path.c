/*
 * Paths that take the rows of a correlated subquery from its prefetched results.
 *
 * This is the last moment at which the subquery's text is available, and the first at which its
 * outer references are final and have parameters.  The path costs as much as the ordinary one,
 * which it runs unless a prefetch node is added later; see prefetch_insert.c.
 */
#include "postgres.h"

#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/paramassign.h"
#include "rewrite/rewriteManip.h"

#include "pg/util/compat.h"
#include "pg/vector/path/lookup_path.h"
#include "pg/vector/path/subplan_cache.h"
#include "pg/vector/path/vector_path.h"
#include "pg/vector/plan/prefetch_plan.h"
#include "pg/vector/rewrite/decorrelate.h"
#include "pg/vector/rewrite/sublink.h"

/* PlanCustomPath callback.  custom_private has the plan's items, of which the key is the first. */
static Plan *
create_lookup_plan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *tlist,
				   List *clauses, List *plans)
{
	CustomScan *scan = vector_path_create_plan(root, path, tlist, plans,
											   path->path.pathtarget->exprs,
											   list_copy(path->custom_private));

	scan->custom_exprs = copyObject(linitial(path->custom_private));
	return &scan->scan.plan;
}

static const CustomPathMethods lookup_methods = {LOOKUP_NAME, create_lookup_plan};

/*
 * Returns the Param that the planner has made of a subquery's outer reference, or NULL if the
 * subquery's plan may use none.  If constant folding has removed the reference, a Param that exists
 * can be one that a later subquery has requested.
 */
static Param *
find_parameter(const RelOptInfo *rel, Node *reference)
{
	const PlannerInfo *owner = rel->subroot;
	int			levels = node_levels_up(reference);
	const List *items;

	for (int i = 0; i < levels; i++)
		owner = owner->parent_root;
	reference = copyObject(reference);
	IncrementVarSublevelsUp(reference, -levels, 0);
	items = levels == 1 ? rel->subplan_params : owner->plan_params;
	foreach_ptr(const PlannerParamItem, item, items)
	{
		if (equal(item->item, reference) &&
			bms_is_member(item->paramId, rel->subroot->outer_params))
			return subplan_cache_parameter(item);
	}
	return NULL;
}

/* Returns a copy of the subquery without the columns that the planner has found unused. */
static Query *
copy_used_columns(const RelOptInfo *rel, const Query *subquery)
{
	Query	   *copy = copyObjectImpl(subquery);

	foreach_ptr(TargetEntry, entry, copy->targetList)
	{
		Expr	   *planned = list_nth_node(TargetEntry, rel->subroot->processed_tlist,
											foreach_current_index(entry))->expr;

		if (IsA(planned, Const) && entry->ressortgroupref == 0)
			entry->expr = copyObject(planned);
	}
	return copy;
}

static Path *
create_lookup_path(PlannerInfo *subroot, Path *input, List *private, bool has_one_row)
{
	CustomPath *path = makeNode(CustomPath);

	/*
	 * The prefetched rows need not have an order that the ordinary plan only
	 * happens to have.
	 */
	path->path = *input;
	path->path.type = T_CustomPath;
	path->path.pathtype = T_CustomScan;
	path->path.pathkeys = NIL;
	path->custom_paths = list_make1(subplan_cache_path(subroot, input, linitial(private),
													   has_one_row));
	path->custom_private = private;
	path->methods = &lookup_methods;
	return &path->path;
}

/*
 * The planner pushes conditions into its own copy of a subquery, and removes them from the
 * relation.  Their security level remains.
 */
static bool
may_have_pushed_quals(const RelOptInfo *rel, const Query *subquery)
{
	return subquery->limitCount == NULL && subquery->limitOffset == NULL &&
		rel->baserestrict_min_security != UINT_MAX;
}

void
lookup_path_add(PlannerInfo *root, RelOptInfo *rel, const RangeTblEntry *rte)
{
	Query	   *subquery = rte->subquery;
	List	   *references;
	List	   *key = NIL;
	Integer    *results;
	List	   *private;

	if (rel->subroot == NULL || IS_DUMMY_REL(rel) || !vector_path_is_enabled(root) ||
		root->query_level > MAX_SUBQUERY_DEPTH || may_have_pushed_quals(rel, subquery) ||
		!query_is_correlated(subquery) || !rewrite_reads_lake((Node *) subquery))
		return;
	subquery = copy_used_columns(rel, subquery);
	references = decorrelate_find_references(subquery);
	if (references == NIL || !decorrelate_is_possible(&(QueryLevel) {subquery}))
		return;
	foreach_ptr(Node, reference, references)
	{
		key = lappend(key, find_parameter(rel, reference));
		if (llast(key) == NULL)
			return;
	}
	results = makeInteger(assign_special_exec_param(root));
	private = list_make4(key, results, results, decorrelate_subquery(subquery, references));
	foreach_ptr(SubqueryScanPath, path, rel->pathlist)
	{
		if (!IsA(path, SubqueryScanPath) || path->subpath->parallel_safe)
			continue;
		path->subpath = create_lookup_path(rel->subroot, path->subpath, private,
										   query_constant_limit(subquery) == 1);
		path->path.pathkeys = NIL;
	}
}
