/*
 * The executor node for vectorized hash joins.
 */
#ifndef LAKE_JOIN_NODE_H
#define LAKE_JOIN_NODE_H

#include "pg/vector/node/vector_node.h"

/* Registers the node's methods, at library load. */
extern void join_node_init(void);

/*
 * Returns the plan of a join's probe side, if it supplies a zero-based column of the scan tuple
 * and omitting one of its rows affects only the results for that row.  Otherwise, and for any
 * other kind of node, returns NULL.
 */
extern PlanState *join_node_probe_plan(const VectorNode *node, int column);

#endif							/* LAKE_JOIN_NODE_H */
