/*
 * Dates and timestamps that Spark wrote in its legacy calendar.
 *
 * Iceberg defines its types in the proleptic Gregorian calendar, and its readers
 * ignore what a footer says.  In all other tables, a value means what its writer
 * meant, so their types have LakeType.has_file_calendar.
 */
#ifndef LAKE_LEGACY_CALENDAR_H
#define LAKE_LEGACY_CALENDAR_H

#include "parquet/format/parquet.h"
#include "types/type.h"

/*
 * 1582-10-15 and 1900-01-03.  Conversion changes no value from here on, and moves
 * none here.  Statistics and bloom filters say nothing about earlier values.
 */
#define LEGACY_FIRST_SAFE_DAY (-141427)
#define LEGACY_FIRST_SAFE_MICROSECOND INT64_C(-2208816000000000)

typedef struct LegacyCalendar LegacyCalendar;

/*
 * Returns the calendar, in arena, in which the primitive column "source" of file
 * must be read as type, or NULL if that is Parquet's own.  file is borrowed, and may
 * be NULL.
 */
extern LegacyCalendar *legacy_calendar_find(LakeArena *arena, const ParquetFile *file,
											const ParquetField *source, const LakeType *type);

/*
 * Converts count values in place to the proleptic Gregorian calendar.  They have the
 * layout of the type; nulls may be NULL.  Returns count, or the index of the first
 * timestamp that depends on time zone rules that we do not know.
 */
extern uint32_t legacy_calendar_rebase(LegacyCalendar *calendar, void *values,
									   const uint8_t *nulls, uint32_t count);

/* Is a converted value at or above the LEGACY_FIRST_SAFE constant of its type? */
extern bool legacy_calendar_is_safe(const LegacyCalendar *calendar, int64_t value);

/* Returns the name of the writer's time zone, for messages. */
extern const char *legacy_calendar_zone(const LegacyCalendar *calendar);

#endif							/* LAKE_LEGACY_CALENDAR_H */
