/*
 * Finds the Sort nodes that consume the rows of lake scans.
 */
#ifndef LAKE_SORT_LINK_H
#define LAKE_SORT_LINK_H

#include "executor/execdesc.h"

#include "pg/executor/scan/scan_top_n.h"

/* Links order->sort to other kinds of nodes, in the query's memory context.  order is temporary. */
typedef void (*SortLinker) (const ScanTopN *order);

/*
 * Sets LakeScan.top_n in the scans of a query that has been started.  Also calls link_others for
 * each Sort whose first key has the default order of its type, or the reverse.
 */
extern void sort_link_scans(QueryDesc *query, SortLinker link_others);

/*
 * Links the scans that supply an output column of node, if the nodes in between pass on every row.
 * Each gets a copy of order.
 */
extern void sort_link_column(PlanState *node, AttrNumber column, const ScanTopN *order);

#endif							/* LAKE_SORT_LINK_H */
