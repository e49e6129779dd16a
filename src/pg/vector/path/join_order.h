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

#endif							/* LAKE_JOIN_ORDER_H */
