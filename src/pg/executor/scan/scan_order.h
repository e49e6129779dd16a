/*
 * The order in which a serial scan returns the rows of a table.
 */
#ifndef LAKE_SCAN_ORDER_H
#define LAKE_SCAN_ORDER_H

#include "table/task.h"

/* Returns, in arena, the indexes of a plan's tasks in the table's order. */
extern const int *scan_table_order(LakeArena *arena, const ScanPlan *plan);

/* Returns the plan, or a copy in arena, with its tasks in the table's order. */
extern const ScanPlan *scan_in_table_order(LakeArena *arena, const ScanPlan *plan);

#endif							/* LAKE_SCAN_ORDER_H */
