/*
 * Rewrites of queries on lake tables into forms that can run in batches.
 *
 * The planner hook does not see the statement that loads the library, so no plan may
 * depend on a rewrite for anything but its speed.
 */
#include "postgres.h"

#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteManip.h"

#include "pg/config/guc.h"
#include "pg/pushdown/query_level.h"
#include "pg/util/compat.h"
#include "pg/vector/rewrite/isolate.h"
#include "pg/vector/rewrite/query_rewrite.h"
#include "pg/vector/rewrite/set_operation.h"
#include "pg/vector/rewrite/shared_cte.h"
#include "pg/vector/rewrite/sublink.h"
#include "pg/vector/rewrite/subquery_members.h"

/*
 * Tree walker that rewrites CTEs and set operations, from the bottom up.  arg points to the number
 * of enclosing levels that have set operations.
 */
static bool
rewrite_levels(Node *node, void *arg)
{
	Query	   *query = (Query *) node;
	int			depth = *(int *) arg;
	int			below;

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, rewrite_levels, arg);
	below = depth + (query->setOperations != NULL);
	query_tree_walker(query, rewrite_levels, &below, QTW_IGNORE_JOINALIASES);
	rewrite_shared_ctes(query);
	rewrite_set_operations(query, depth);
	return false;
}

/* Tree walker that finds a query level to which some rewrite might apply. */
static bool
find_candidate(Node *node, void *arg)
{
	Query	   *query = (Query *) node;
	const RangeTblEntry *rte = (RangeTblEntry *) node;

	if (node != NULL && IsA(node, RangeTblEntry))
		return rte->rtekind == RTE_SUBQUERY && rte->lateral;
	if (node == NULL || !IsA(node, Query))
		return false;
	return query->hasSubLinks || query->cteList != NIL || set_operations_are_convertible(query) ||
		range_table_walker(query->rtable, find_candidate, arg,
						   QTW_EXAMINE_RTES_BEFORE | QTW_IGNORE_JOINALIASES);
}

/* May the rows of a statement be read before its output has been computed for earlier ones? */
static bool
can_read_ahead(const Query *statement)
{
	Query		input = *statement;

	/* Column defaults are computed above all prefetch nodes. */
	if (statement->commandType == CMD_INSERT && !checkExprHasSubLink((Node *) input.targetList))
		input.targetList = NIL;
	return (statement->commandType == CMD_SELECT || statement->commandType == CMD_INSERT) &&
		!statement->hasModifyingCTE && !query_has_side_effects(&input);
}

bool
query_rewrite(Query *statement, bool may_prefetch)
{
	if (!lake_enable_vectorized)
		return false;
	rewrite_subquery_members(statement);
	if (!find_candidate((Node *) statement, NULL) || !rewrite_reads_lake((Node *) statement))
		return false;
	rewrite_sublinks(statement);
	rewrite_levels((Node *) statement, &(int) {0});
	if (!may_prefetch || !can_read_ahead(statement))
		return false;
	isolate_subqueries(statement);
	return true;
}
