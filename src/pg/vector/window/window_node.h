/*
 * The executor node for vectorized window functions.
 */
#ifndef LAKE_WINDOW_NODE_H
#define LAKE_WINDOW_NODE_H

/* Registers the node, so that parallel workers can find it by name. */
extern void window_node_init(void);

#endif							/* LAKE_WINDOW_NODE_H */
