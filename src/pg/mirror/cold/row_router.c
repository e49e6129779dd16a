/*
 * Finding the leaf of a partitioned table that a row belongs to, outside of any statement.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "utils/rel.h"

#include "pg/mirror/cold/row_router.h"

/* The server routes rows only for a ModifyTable node, so make one up. */
static void
begin_routing(RowRouter *router)
{
	MemoryContext caller = MemoryContextSwitchTo(router->estate->es_query_cxt);
	ModifyTableState *node = makeNode(ModifyTableState);

	node->ps.state = router->estate;
	node->operation = CMD_INSERT;
	node->mt_nrels = 1;
	node->resultRelInfo = node->rootResultRelInfo = makeNode(ResultRelInfo);
	InitResultRelInfo(node->resultRelInfo, router->table, 0, NULL, 0);
	router->node = node;
	router->routing = ExecSetupPartitionTupleRouting(router->estate, router->table);
	MemoryContextSwitchTo(caller);
}

Oid
row_router_find(RowRouter *router, TupleTableSlot *row)
{
	const ResultRelInfo *leaf;

	if (router->table->rd_rel->relkind != RELKIND_PARTITIONED_TABLE)
		return RelationGetRelid(router->table);
	if (router->routing == NULL)
		begin_routing(router);
	leaf = ExecFindPartition(router->node, router->node->resultRelInfo, router->routing, row,
							 router->estate);
	return RelationGetRelid(leaf->ri_RelationDesc);
}

void
row_router_end(RowRouter *router)
{
	if (router->routing != NULL)
		ExecCleanupTupleRouting(router->node, router->routing);
}
