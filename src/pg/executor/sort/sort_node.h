/*
 * The executor node for vectorized sorting.
 */
#ifndef LAKE_SORT_NODE_H
#define LAKE_SORT_NODE_H

/* Registers the node, so that parallel workers can find it by name. */
extern void sort_node_init(void);

#endif							/* LAKE_SORT_NODE_H */
