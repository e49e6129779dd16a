/*
 * Finding the join keys of a MERGE, and making the source's values available
 * before the target is scanned.
 */
#ifndef LAKE_MERGE_KEYS_H
#define LAKE_MERGE_KEYS_H

#include "nodes/parsenodes.h"
#include "utils/selfuncs.h"

/*
 * Finds the terms "column = value" of the ON condition that every affected target row
 * satisfies, where the source supplies value, and records them in the query.  If there
 * may be any, the query is changed to read its source from a WITH query.
 */
extern void merge_keys_add(Query *query);

/*
 * Returns the keys among the planned MergeActions of a result relation, as TargetEntries
 * for "column = ANY (array)".  The array is the Param of an initplan.
 */
extern List *merge_keys_find(const List *actions);

/* Implements get_relation_stats_hook for the columns of a materialized source. */
extern bool merge_keys_estimate(const RangeTblEntry *rte, VariableStatData *vardata);

#endif							/* LAKE_MERGE_KEYS_H */
