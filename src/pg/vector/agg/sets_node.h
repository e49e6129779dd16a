/*
 * The executor nodes for grouping sets.
 */
#ifndef LAKE_SETS_NODE_H
#define LAKE_SETS_NODE_H

/* Registers the nodes, so that parallel workers can find them. */
extern void sets_node_init(void);

#endif							/* LAKE_SETS_NODE_H */
