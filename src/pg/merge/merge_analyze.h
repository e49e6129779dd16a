/*
 * Parse analysis of a MERGE whose target is a lake table.
 */
#ifndef LAKE_MERGE_ANALYZE_H
#define LAKE_MERGE_ANALYZE_H

#include "nodes/params.h"
#include "nodes/parsenodes.h"

/* The target's index in the range table */
#define MERGE_TARGET_VARNO 1

/*
 * Locks the target and returns the rewritten query, in the current memory
 * context.  source is the statement's text.  Raises 0A000 for RETURNING, and for
 * a target that is not a single lake table without rules.
 */
extern Query *merge_analyze(MergeStmt *statement, const char *source, ParamListInfo params);

#endif							/* LAKE_MERGE_ANALYZE_H */
