/*
 * Conversion between UTC and local time, with a cache of the zones' offsets.
 */
#include "postgres.h"

#include "parser/scansup.h"
#include "utils/datetime.h"
#include "utils/timestamp.h"

#include "pg/util/compat_time.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/function/zone_cache.h"

/* A column can have any number of invalid names. */
#define MAX_NAMES	2048

#define MARGIN		(2 * USECS_PER_DAY)

ZoneCache *
zone_cache_create(void)
{
	ZoneCache  *cache = palloc0(sizeof *cache);

	bytes_map_init(&cache->names, lake_current_arena());
	return cache;
}

/* As in timestamptz_zone(), an abbreviation takes precedence over a zone's name. */
static const pg_tz *
resolve_name(const char *name)
{
	char	   *lower = downcase_truncate_identifier(name, strlen(name), false);
	int			offset;
	int			type = compat_zone_abbreviation(lower, &offset);
	pg_tz	   *zone = NULL;

	if (type == TZ || type == DTZ)
		zone = pg_tzset_offset(-offset);
	else if (type == UNKNOWN_FIELD)
		zone = pg_tzset(name);
	return zone != NULL && pg_tz_acceptable(zone) ? zone : NULL;
}

const		pg_tz *
zone_cache_find(ZoneCache *cache, LakeBytes name)
{
	const		pg_tz **entry = bytes_map_find(&cache->names, name);

	if (unlikely(entry == NULL))
	{
		char	   *copy;

		if (name.len >= NAMEDATALEN || cache->names.count == MAX_NAMES)
			return NULL;
		copy = lake_strndup(cache->names.arena, (const char *) name.data, name.len);
		entry = lake_alloc(cache->names.arena, sizeof *entry);
		*entry = resolve_name(copy);
		bytes_map_add(&cache->names, (LakeBytes) {(const uint8 *) copy, name.len}, entry);
	}
	return *entry;
}

/* Does the server agree with this offset?  POSIX zones can be days away from UTC. */
static bool
has_offset(const pg_tz * zone, pg_time_t time, long offset)
{
	const struct pg_tm *fields = pg_localtime(&time, zone);

	return fields != NULL && fields->tm_gmtoff == offset && labs(offset) < SECS_PER_DAY;
}

void
zone_period_load(ZonePeriod *period, const pg_tz * zone, int32 number)
{
	int64		length = INT64CONST(1) << ZONE_PERIOD_BITS;
	pg_time_t	start = timestamptz_to_time_t(number * length - MARGIN);
	pg_time_t	end = timestamptz_to_time_t((number + 1) * length + MARGIN);
	pg_time_t	transition;
	long		before = 0;
	long		after = 0;
	int			is_dst;
	int			found = pg_next_dst_boundary(&start, &before, &is_dst, &transition, &after, &is_dst,
											 zone);

	*period = (ZonePeriod) {zone, number, false, before, before, DT_NOEND};
	if (found > 0 && transition <= end)
	{
		pg_time_t	first = transition;

		period->after = after;
		period->transition = time_t_to_timestamptz(first);
		found = pg_next_dst_boundary(&first, &before, &is_dst, &transition, &after, &is_dst, zone);
	}
	period->is_regular = (found == 0 || (found > 0 && transition > end)) &&
		has_offset(zone, start, period->before) && has_offset(zone, end, period->after);
}
