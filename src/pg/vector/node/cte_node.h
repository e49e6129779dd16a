/*
 * The executor node that reads a materialized CTE in batches.
 */
#ifndef LAKE_CTE_NODE_H
#define LAKE_CTE_NODE_H

/* Registers the node's methods, at library load. */
extern void cte_node_init(void);

#endif							/* LAKE_CTE_NODE_H */
