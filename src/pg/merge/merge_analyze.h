/*
 * Parse analysis of a MERGE whose target is or contains a lake table.
 */
#ifndef LAKE_MERGE_ANALYZE_H
#define LAKE_MERGE_ANALYZE_H

#include "nodes/params.h"
#include "nodes/parsenodes.h"

/*
 * Locks the target and returns the rewritten query, in the current memory
 * context.  source is the statement's text.  Raises 0A000 unless the target is a
 * lake table, a local table, or an updatable view of one of these.
 */
extern Query *merge_analyze(MergeStmt *statement, const char *source, ParamListInfo params);

#endif							/* LAKE_MERGE_ANALYZE_H */
