/*
 * Planning and executing calls of lake.files() and its relatives in FROM.
 */
#ifndef LAKE_FILES_SCAN_H
#define LAKE_FILES_SCAN_H

#include "nodes/pathnodes.h"

/*
 * The number of declared arguments.  The planner may append an int4, with one bit for
 * each result column that the query uses.
 */
#define FILES_ARGUMENT_COUNT 4

/* If rel is such a call, replaces its function scan with one that does not store the rows. */
extern void files_scan_add_path(RelOptInfo *rel, const RangeTblEntry *rte);

#endif							/* LAKE_FILES_SCAN_H */
