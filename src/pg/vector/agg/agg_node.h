/*
 * The executor node for vectorized hash aggregation and DISTINCT.
 */
#ifndef LAKE_AGG_NODE_H
#define LAKE_AGG_NODE_H

/* Registers the node's methods, at library load. */
extern void agg_node_init(void);

#endif							/* LAKE_AGG_NODE_H */
