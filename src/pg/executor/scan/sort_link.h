/*
 * Finds the Sort nodes that consume the rows of lake scans.
 */
#ifndef LAKE_SORT_LINK_H
#define LAKE_SORT_LINK_H

#include "executor/execdesc.h"

/* Sets LakeScan.top_n in the scans of a query that has been started. */
extern void sort_link_scans(QueryDesc *query);

#endif							/* LAKE_SORT_LINK_H */
