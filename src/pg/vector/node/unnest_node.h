/*
 * The LakeVectorUnnest node.
 */
#ifndef LAKE_UNNEST_NODE_H
#define LAKE_UNNEST_NODE_H

/* Registers the node with the executor. */
extern void unnest_node_init(void);

#endif							/* LAKE_UNNEST_NODE_H */
