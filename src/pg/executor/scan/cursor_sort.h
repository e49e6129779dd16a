/*
 * Returning the first rows of a sorted cursor without sorting all of them.
 */
#ifndef LAKE_CURSOR_SORT_H
#define LAKE_CURSOR_SORT_H

#include "nodes/plannodes.h"

/* Registers the node. */
extern void cursor_sort_init(void);

/*
 * Adds the node above each large Sort of lake tables that delays the first row of a cursor.  The
 * statement must not call volatile functions.
 */
extern void cursor_sort_plan(PlannedStmt *statement);

/* Is a plan such a node? */
extern bool is_cursor_sort(const Plan *plan);

#endif							/* LAKE_CURSOR_SORT_H */
