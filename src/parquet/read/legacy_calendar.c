/*
 * Recognizing Parquet columns that Spark wrote in its legacy calendar.
 *
 * Spark 2, and later versions on request, store dates and timestamps in the hybrid
 * Julian and Gregorian calendar, with Java's old time zone rules.  These differ from
 * Parquet's for dates before 1582-10-15 and timestamps before 1900.  Spark's
 * documentation, "Parquet Files", describes this under datetimeRebaseModeInRead.
 */
#include <string.h>

#include "parquet/format/file_metadata.h"
#include "parquet/read/legacy_calendar.h"

#define FIRST_SAFE_DAY (-141427)
#define FIRST_SAFE_MICROSECOND INT64_C(-2208988800000000)
#define MICROS_PER_DAY INT64_C(86400000000)

static const char *
find_property(const ParquetFile *file, const char *key)
{
	for (uint32_t i = 0; i < file->property_count; i++)
	{
		if (strcmp(file->properties[i].key, key) == 0)
			return file->properties[i].value;
	}
	return NULL;
}

/* Spark changed calendars in 3.0, and for INT96 in 3.1.  Its early versions record only a schema. */
static bool
is_legacy_file(const ParquetFile *file, bool is_int96)
{
	const char *version = find_property(file, "org.apache.spark.version");

	if (find_property(file, is_int96 ? "org.apache.spark.legacyINT96" :
					  "org.apache.spark.legacyDateTime") != NULL)
		return true;
	if (version == NULL)
		return find_property(file, "org.apache.spark.sql.parquet.row.metadata") != NULL;
	return strncmp(version, "1.", 2) == 0 || strncmp(version, "2.", 2) == 0 ||
		(is_int96 && strncmp(version, "3.0.", 4) == 0);
}

bool
legacy_calendar_applies(const ParquetFile *file, const ParquetField *source, const LakeType *type,
						int64_t *first)
{
	if (file == NULL || !type->has_file_calendar)
		return false;
	if (type->kind == LAKE_DATE)
		*first = FIRST_SAFE_DAY;
	else if (type->kind == LAKE_TIMESTAMP && source->logical == PARQUET_LOGICAL_DATE)
		*first = FIRST_SAFE_DAY * MICROS_PER_DAY;
	else if (type->kind == LAKE_TIMESTAMPTZ ||
			 (type->kind == LAKE_TIMESTAMP && (source->physical == PARQUET_INT96 || source->utc)))
		*first = FIRST_SAFE_MICROSECOND;
	else
		return false;
	return is_legacy_file(file, source->physical == PARQUET_INT96);
}
