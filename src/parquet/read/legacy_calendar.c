/*
 * Converting dates and timestamps from Spark's legacy calendar.
 *
 * Spark 2, and later versions on request, count days in the hybrid Julian and
 * Gregorian calendar.  Read as they are, dates before 1582-10-15 would be up to ten
 * days off.  Timestamps before 1900 also use the offset that the writer's time zone
 * has today, instead of the local mean time that it had then.
 *
 * 1. A value keeps its year, month, day and time of day in the writer's zone.  A leap
 *	  day that only the Julian calendar has becomes March 1.
 * 2. The offsets are those that Spark uses, because the host's time zone database
 *	  may be of another year.  For other zones, and before year 1, Spark takes them
 *	  from its JVM.  We refuse such a timestamp unless that is known to be the same.
 * 3. The conversion does not preserve the order of timestamps, so neither bounds nor
 *	  bloom filters may be used for values that are not "safe".
 *
 * Spark's documentation, "Parquet Files", describes this under
 * datetimeRebaseModeInRead.  Its classes RebaseDateTime and DataSourceUtils define it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bits.h"
#include "parquet/format/file_metadata.h"
#include "parquet/read/footer.h"
#include "parquet/read/legacy_calendar.h"
#include "parquet/read/legacy_zones.h"

#define SECONDS_PER_DAY INT64_C(86400)
#define MICROS_PER_SECOND INT64_C(1000000)
#define SECOND_OF_1900 INT64_C(-2208988800)
#define JULIAN_MARCH_OF_YEAR_0 (-719470)	/* in days since 1970 */
#define JULIAN_YEAR_1 (-719164)
#define DAYS_PER_JULIAN_CENTURY 36525

struct LegacyCalendar
{
	bool		is_date;		/* are values days, rather than microseconds? */
	const char *zone;

	/* The zone's entry in legacy_zones, which the first old timestamp loads */
	int			period_count;
	bool		is_revised;
	int64_t		offset;
	int64_t		corrections[LEGACY_MAX_PERIODS];
	int64_t		ends[LEGACY_MAX_PERIODS];
};

/*
 * Spark changed calendars in 3.0, and for INT96 in 3.1.  Its early versions
 * record only a schema.
 */
static bool
is_legacy_file(const ParquetFile *file, bool is_int96)
{
	const char *version = parquet_file_property(file, "org.apache.spark.version");

	if (parquet_file_property(file, is_int96 ? "org.apache.spark.legacyINT96" :
							  "org.apache.spark.legacyDateTime") != NULL)
		return true;
	if (version == NULL)
		return parquet_file_property(file, "org.apache.spark.sql.parquet.row.metadata") != NULL;
	return strncmp(version, "1.", 2) == 0 || strncmp(version, "2.", 2) == 0 ||
		(is_int96 && strncmp(version, "3.0.", 4) == 0);
}

LegacyCalendar *
legacy_calendar_find(LakeArena *arena, const ParquetFile *file, const ParquetField *source,
					 const LakeType *type)
{
	bool		is_int96 = source->physical == PARQUET_INT96;
	bool		is_instant = type->kind == LAKE_TIMESTAMPTZ ||
		(type->kind == LAKE_TIMESTAMP && (is_int96 || source->utc));
	bool		is_day = type->kind == LAKE_DATE ||
		(type->kind == LAKE_TIMESTAMP && source->logical == PARQUET_LOGICAL_DATE);
	LegacyCalendar *calendar;

	if (file == NULL || !type->has_file_calendar || !(is_instant || is_day) ||
		!is_legacy_file(file, is_int96))
		return NULL;
	calendar = lake_alloc(arena, sizeof *calendar);
	calendar->is_date = type->kind == LAKE_DATE;
	if (is_instant)
		calendar->zone = parquet_file_property(file, "org.apache.spark.timeZone");

	/*
	 * Older files record no zone, and Spark then uses that of its machine.
	 * Our result must not depend on the session, because compaction stores
	 * it.
	 */
	if (calendar->zone == NULL)
		calendar->zone = "UTC";
	return calendar;
}

/* Returns the days to add to a day of the hybrid calendar, to keep its date. */
static int64_t
day_correction(int64_t day)
{
	int64_t		century = bits_floor_div(day - JULIAN_MARCH_OF_YEAR_0, DAYS_PER_JULIAN_CENTURY);

	/*
	 * The calendars agree in the third century, and drift 3 days in 400
	 * years.
	 */
	return day >= LEGACY_FIRST_SAFE_DAY ? 0 : 2 - century + bits_floor_div(century, 4);
}

/* Returns false if the zone is unknown. */
static bool
load_zone(LegacyCalendar *calendar)
{
	char		name[64];
	char	   *text;

	if (snprintf(name, sizeof name, "|%s|", calendar->zone) >= (int) sizeof name ||
		strchr(calendar->zone, '=') != NULL || (text = strstr(legacy_zones, name)) == NULL)
		return false;
	text = strchr(text, '=') + 1;
	calendar->is_revised = *text == '?';
	calendar->offset = strtoll(text + calendar->is_revised, &text, 10);
	for (int i = 0; i < LEGACY_MAX_PERIODS && *text == ' '; i++)
	{
		calendar->corrections[i] = strtoll(text, &text, 10);
		calendar->ends[i] = *text == ' ' ? strtoll(text, &text, 10) : SECOND_OF_1900;
		calendar->period_count++;
	}
	return true;
}

/*
 * Converts a timestamp before 1900, or returns false.  The earliest ones move forward,
 * so none overflows.
 */
static bool
rebase_timestamp(const LegacyCalendar *calendar, int64_t *micros)
{
	int64_t		second = bits_floor_div(*micros, MICROS_PER_SECOND);
	int64_t		day = bits_floor_div(second + calendar->offset, SECONDS_PER_DAY);
	int64_t		correction = day_correction(day) * SECONDS_PER_DAY;

	if (day < JULIAN_YEAR_1 && calendar->is_revised)
		return false;
	for (int i = 0; i < calendar->period_count; i++)
	{
		if (second < calendar->ends[i])
		{
			correction += calendar->corrections[i];
			break;
		}
	}
	*micros += correction * MICROS_PER_SECOND;
	return true;
}

uint32_t
legacy_calendar_rebase(LegacyCalendar *calendar, void *values, const uint8_t *nulls, uint32_t count)
{
	int32_t    *days = values;
	int64_t    *micros = values;

	if (calendar->is_date)
	{
		for (uint32_t i = 0; i < count; i++)
		{
			if (days[i] < LEGACY_FIRST_SAFE_DAY)
				days[i] += (int32_t) day_correction(days[i]);
		}
		return count;
	}
	for (uint32_t i = 0; i < count; i++)
	{
		if (micros[i] >= SECOND_OF_1900 * MICROS_PER_SECOND || (nulls != NULL && nulls[i]))
			continue;
		if ((calendar->period_count == 0 && !load_zone(calendar)) ||
			!rebase_timestamp(calendar, &micros[i]))
			return i;
	}
	return count;
}

bool
legacy_calendar_is_safe(const LegacyCalendar *calendar, int64_t value)
{
	return value >= (calendar->is_date ? LEGACY_FIRST_SAFE_DAY : LEGACY_FIRST_SAFE_MICROSECOND);
}

const char *
legacy_calendar_zone(const LegacyCalendar *calendar)
{
	return calendar->zone;
}
