/*
 * Column statistics for CTEs and subqueries that read a lake table.
 */
#ifndef LAKE_DERIVED_STATS_H
#define LAKE_DERIVED_STATS_H

#include "utils/selfuncs.h"

/* Implements get_relation_stats_hook.  Returns false if PostgreSQL should proceed. */
extern bool derived_column_stats(PlannerInfo *root, const RangeTblEntry *rte, AttrNumber attnum,
								 VariableStatData *vardata);

#endif							/* LAKE_DERIVED_STATS_H */
