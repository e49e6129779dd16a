/*
 * Choosing the order of joins with many tables.
 */
#ifndef LAKE_JOIN_ORDER_H
#define LAKE_JOIN_ORDER_H

#include "nodes/pathnodes.h"

/*
 * Implements join_search_hook: returns the relation that joins the "count" RelOptInfos in
 * "inputs".  Without lake tables, this does what the planner would do by itself.
 */
extern RelOptInfo *join_order_search(PlannerInfo *root, int count, List *inputs);

/*
 * Turns off the server's eager aggregation for a query level that can run in batches.  It would
 * aggregate and join row by row, and the greedy search does not complete its relations.
 * Called from set_rel_pathlist_hook.
 */
extern void join_order_prepare(PlannerInfo *root);

#endif							/* LAKE_JOIN_ORDER_H */
