/*
 * Statistics of columns before the first ANALYZE, out of the bounds that
 * manifests have of each file.
 */
#ifndef LAKE_STATISTICS_H
#define LAKE_STATISTICS_H

/* chains a get_relation_stats_hook */
extern void statistics_init(void);

#endif							/* LAKE_STATISTICS_H */
