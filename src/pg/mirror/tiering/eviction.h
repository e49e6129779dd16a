/*
 * Removing old rows from the source of a tiered mirror, and from its lake table.
 */
#ifndef LAKE_EVICTION_H
#define LAKE_EVICTION_H

#include "pg/mirror/mirror.h"

typedef struct EvictionForecast
{
	int64		moved;			/* rows that will leave the source */
	int64		deleted;		/* rows that will leave the mirror */
} EvictionForecast;

/*
 * Counts the rows that are due under a policy, which need not be stored.
 * Requires refresh_lock().
 */
extern EvictionForecast eviction_forecast(const Mirror *mirror);

/*
 * Does one batch of tiering for a mirror, and returns true if there may be more to do.
 * Call it after a refresh, as a transaction of its own in READ COMMITTED, without a snapshot.
 * The caller must have checked privileges.  Rows and partitions that are locked are left for a
 * later call.  If is_automatic is set, a search that was slow is not repeated soon.
 */
extern bool eviction_step(Oid target, bool is_automatic);

#endif							/* LAKE_EVICTION_H */
