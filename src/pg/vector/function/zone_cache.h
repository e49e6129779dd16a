/*
 * Conversion between UTC and local time, with a cache of the zones' offsets.
 */
#ifndef LAKE_ZONE_CACHE_H
#define LAKE_ZONE_CACHE_H

#include "datatype/timestamp.h"
#include "pgtime.h"

#include "base/bytes_map.h"

/* Time is divided into periods of 2^40 microseconds, or almost 13 days. */
#define ZONE_PERIOD_BITS	40
#define ZONE_CACHE_PERIODS	2048

/* A zone's offsets during a period, and for two days on either side */
typedef struct ZonePeriod
{
	const		pg_tz *zone;
	int32		number;
	bool		is_regular;		/* is there at most one transition? */
	int32		before;			/* seconds east of UTC */
	int32		after;
	TimestampTz transition;
} ZonePeriod;

typedef struct ZoneCache
{
	BytesMap	names;
	ZonePeriod	periods[ZONE_CACHE_PERIODS];
} ZoneCache;

/* Creates a cache in the current memory context. */
extern ZoneCache *zone_cache_create(void);

/* Returns the zone that AT TIME ZONE means by a name, or NULL if it is unknown or unusual. */
extern const pg_tz *zone_cache_find(ZoneCache *cache, LakeBytes name);

/* Fills in an entry of the cache. */
extern void zone_period_load(ZonePeriod *period, const pg_tz * zone, int32 number);

static inline const ZonePeriod *
zone_cache_period(ZoneCache *cache, const pg_tz * zone, int64 time)
{
	int32		number = time >> ZONE_PERIOD_BITS;
	uint64		first = (uint64) (uintptr_t) zone * UINT64CONST(0x9e3779b97f4a7c15) >> 40;
	ZonePeriod *period = &cache->periods[(first + number) % ZONE_CACHE_PERIODS];

	if (unlikely(period->zone != zone || period->number != number))
		zone_period_load(period, zone, number);
	return period;
}

/* Converts a finite *time from UTC.  Returns false if the zone is irregular then. */
static inline bool
zone_to_local(ZoneCache *cache, const pg_tz * zone, int64 *time)
{
	const ZonePeriod *period = zone_cache_period(cache, zone, *time);

	*time += (*time < period->transition ? period->before : period->after) * USECS_PER_SEC;
	return period->is_regular;
}

/* The inverse.  It also returns false for a local time that is skipped or repeated. */
static inline bool
zone_to_utc(ZoneCache *cache, const pg_tz * zone, int64 *time)
{
	const ZonePeriod *period = zone_cache_period(cache, zone, *time);
	int64		before = *time - period->before * USECS_PER_SEC;
	int64		after = *time - period->after * USECS_PER_SEC;

	*time = before < period->transition ? before : after;
	return period->is_regular && (before < period->transition) == (after < period->transition);
}

#endif							/* LAKE_ZONE_CACHE_H */
