/*
 * Which queries may be rewritten.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "nodes/nodeFuncs.h"

#include "pg/planner/rewrite/rewrite_scope.h"
#include "pg/util/lake_objects.h"

static bool
is_lake_entry(const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_RELATION)
		return false;
	if (rte->relkind == RELKIND_PARTITIONED_TABLE)
		return has_lake_partition(rte->relid);
	return rte->relkind == RELKIND_FOREIGN_TABLE && is_lake_foreign_table(rte->relid);
}

static bool
find_lake_table(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return is_lake_entry((RangeTblEntry *) node);
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_lake_table, arg,
								 QTW_EXAMINE_RTES_BEFORE | QTW_IGNORE_JOINALIASES);
	return expression_tree_walker(node, find_lake_table, arg);
}

bool
rewrite_reads_lake(Node *node)
{
	return find_lake_table(node, NULL);
}
