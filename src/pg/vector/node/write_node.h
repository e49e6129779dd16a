/*
 * The LakeWrite node, which inserts the rows of its input into a lake table.
 */
#ifndef LAKE_WRITE_NODE_H
#define LAKE_WRITE_NODE_H

/* Registers the node. */
extern void write_node_init(void);

#endif							/* LAKE_WRITE_NODE_H */
