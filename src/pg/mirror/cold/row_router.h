/*
 * Finding the leaf of a partitioned table that a row belongs to, outside of any statement.
 */
#ifndef LAKE_ROW_ROUTER_H
#define LAKE_ROW_ROUTER_H

#include "executor/execPartition.h"

/* It starts with only its first two members, and allocates in the executor's memory. */
typedef struct RowRouter
{
	EState	   *estate;
	Relation	table;
	ModifyTableState *node;		/* NULL until a row is routed */
	PartitionTupleRouting *routing;
} RowRouter;

/*
 * Returns the OID of the leaf for a row of the table, which is the table's own unless that is
 * partitioned.  Locks the leaf for writing.  Raises 23514 if there is none.
 */
extern Oid	row_router_find(RowRouter *router, TupleTableSlot *row);

/* Closes what the router has opened. */
extern void row_router_end(RowRouter *router);

#endif							/* LAKE_ROW_ROUTER_H */
