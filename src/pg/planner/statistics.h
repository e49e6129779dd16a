/*
 * Column statistics for lake tables that have not been analyzed.
 */
#ifndef LAKE_STATISTICS_H
#define LAKE_STATISTICS_H

#include "utils/selfuncs.h"

/*
 * Fills in vardata and returns true, or returns false if there are no such
 * statistics.  The arguments are those of get_relation_stats_hook.
 */
extern bool lake_relation_stats(PlannerInfo *root, RangeTblEntry *rte, AttrNumber attnum,
								VariableStatData *vardata);

#endif							/* LAKE_STATISTICS_H */
