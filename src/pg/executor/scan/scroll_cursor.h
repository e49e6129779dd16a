/*
 * Fetching backward from a cursor that was declared with neither SCROLL nor NO SCROLL.
 */
#ifndef LAKE_SCROLL_CURSOR_H
#define LAKE_SCROLL_CURSOR_H

#include "executor/execdesc.h"

/* Makes such a cursor's plan scrollable if it would be so with heap tables. */
extern void scroll_cursor_plan(PlannedStmt *statement, bool is_volatile);

/* To be called after ExecutorStart(), and before a backward ExecutorRun(), of any query. */
extern void scroll_cursor_start(QueryDesc *query);
extern void scroll_cursor_reverse(QueryDesc *query);

#endif							/* LAKE_SCROLL_CURSOR_H */
