/*
 * Column statistics for lake tables that have not been analyzed.
 */
#ifndef LAKE_STATISTICS_H
#define LAKE_STATISTICS_H

/* Installs the get_relation_stats_hook that supplies the statistics. */
extern void statistics_init(void);

#endif							/* LAKE_STATISTICS_H */
