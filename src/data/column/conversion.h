/*
 * Conversion of Parquet values to the types of the table schema.
 */
#ifndef LAKE_CONVERSION_H
#define LAKE_CONVERSION_H

#include "parquet/format/parquet.h"
#include "parquet/read/legacy_calendar.h"
#include "types/type.h"

/* Reasons why a value cannot be converted; usable as a bit mask. */
typedef enum ConversionFailure
{
	CONVERSION_OK = 0,
	CONVERSION_OUT_OF_RANGE = 1,	/* out of range for the requested type */
	CONVERSION_LOSES_NANOSECONDS = 2,	/* would lose sub-microsecond digits */
	CONVERSION_WRONG_LENGTH = 4,	/* bytes of the wrong length */
	CONVERSION_UNKNOWN_ZONE = 8 /* see legacy_calendar_rebase() */
} ConversionFailure;

typedef struct Conversion Conversion;

/* The largest text_size of a conversion that can fail */
#define CONVERSION_MAX_TEXT 48

/*
 * Convert count values from in to out; the output for NULL rows is undefined.
 * Returns count on success. Otherwise sets conversion->failure and returns the
 * index of the first value that cannot be converted.
 */
typedef uint32_t (*ConvertFunction) (Conversion *conversion, const void *in,
									 const uint8_t *nulls, uint32_t count,
									 void *out);

struct Conversion
{
	ConvertFunction convert;	/* NULL if no conversion is needed */
	bool		checks_only;	/* convert writes nothing */
	size_t		text_size;		/* bytes per value that out needs after the
								 * values, if convert formats them */
	bool		truncate;		/* set by caller: round nanoseconds down */
	int64_t		factor;			/* unit ratio, added digits or required length */
	ConversionFailure failure;

	/* for conversion_set_calendar() */
	LegacyCalendar *calendar;	/* NULL for Parquet's own */
	ConvertFunction to_type;	/* the original convert */
};

/*
 * Returns source, or *copy if the table's type overrides the unit that the file declares.
 *
 * Before version 1.1, Hudi wrote timestamp-millis values with the label of microseconds,
 * and local-timestamp-millis values without a label.  Its reader repairs both from the
 * table's schema, since a column's unit cannot legitimately become coarser.
 */
extern const ParquetField *conversion_relabel(const ParquetField *source, const LakeType *type,
											  ParquetField *copy);

/*
 * Chooses the conversion from the primitive column declared to type, setting
 * every member except truncate. Throws CORRUPT if the types are incompatible.
 */
extern void conversion_find(Conversion *conversion, LakeArena *arena,
							const ParquetField *declared, const LakeType *type);

/*
 * Makes a conversion to type also convert from calendar, which is borrowed.  Call this
 * at most once.
 */
extern void conversion_set_calendar(Conversion *conversion, const LakeType *type,
									LegacyCalendar *calendar);

/* Throws the error that corresponds to conversion->failure. */
[[noreturn]] extern void conversion_throw(const Conversion *conversion,
										  LakeArena *arena,
										  const ParquetField *source,
										  const LakeType *type);

#endif							/* LAKE_CONVERSION_H */
