/*
 * The executor node for vectorized hash joins.
 */
#ifndef LAKE_JOIN_NODE_H
#define LAKE_JOIN_NODE_H

/* Registers the node's methods, at library load. */
extern void join_node_init(void);

#endif							/* LAKE_JOIN_NODE_H */
