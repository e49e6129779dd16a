/*
 * Caching the results of correlated subqueries by their parameters.
 *
 * This serves the subqueries that are not rewritten as joins, including all those of the
 * statement that loads the library.  PostgreSQL uses Memoize only in nested loops, but the
 * node needs nothing from its parent.  It stays within hash memory, and empties itself when
 * any other parameter changes.
 */
#include "postgres.h"

#include "nodes/nodeFuncs.h"
#include "optimizer/cost.h"
#include "optimizer/pathnode.h"
#include "utils/typcache.h"

#include "pg/config/guc.h"
#include "pg/pushdown/query_level.h"
#include "pg/vector/path/subplan_cache.h"
#include "pg/vector/path/vector_path.h"

/* Subqueries in FROM are planned later, when their parent has its array of relations. */
static bool
is_correlated_sublink(const PlannerInfo *root)
{
	return root->parent_root != NULL && root->parent_root->simple_rel_array == NULL &&
		root->parent_root->plan_params != NIL;
}

/* make_subplan() asks for one row only for EXISTS, which never fetches a second. */
static bool
is_exists(const PlannerInfo *root)
{
	return root->tuple_fraction == 1.0 && root->parse->limitCount == NULL &&
		root->parse->limitOffset == NULL;
}

static bool
statement_reads_lake(const PlannerInfo *root)
{
	while (root->parent_root != NULL)
		root = root->parent_root;
	return rewrite_reads_lake((Node *) root->parse);
}

void
subplan_cache_add(PlannerInfo *root, RelOptInfo *final)
{
	List	   *keys = NIL;
	List	   *operators = NIL;
	ListCell   *cell;

	/*
	 * An index scan for min or max is an InitPlan, whose new result would
	 * empty the cache.
	 */
	if (!lake_enable_vectorized || !enable_memoize || !is_correlated_sublink(root) ||
		root->minmax_aggs != NIL || !statement_reads_lake(root) ||
		query_has_side_effects(root->parse) || !vector_path_subplans_are_stable(root))
		return;
	foreach(cell, root->parent_root->plan_params)
	{
		const PlannerParamItem *item = lfirst(cell);
		Param	   *key = makeNode(Param);
		const TypeCacheEntry *type = lookup_type_cache(exprType(item->item),
													   TYPECACHE_HASH_PROC | TYPECACHE_EQ_OPR);

		if (!OidIsValid(type->hash_proc) || !OidIsValid(type->eq_opr))
			return;
		key->paramkind = PARAM_EXEC;
		key->paramid = item->paramId;
		key->paramtype = exprType(item->item);
		key->paramtypmod = exprTypmod(item->item);
		key->paramcollid = exprCollation(item->item);
		key->location = -1;
		keys = lappend(keys, key);
		operators = lappend_oid(operators, type->eq_opr);
	}

	/*
	 * Keys are compared by their bytes, because the subquery can tell 1.0
	 * from 1.00.  The final relation borrows its paths from other relations.
	 */
	foreach(cell, final->pathlist)
	{
		Path	   *path = lfirst(cell);

		lfirst(cell) = create_memoize_path(root, path->parent, path, keys, operators,
										   is_exists(root), true, 1);
	}
}
