/*
 * Literals of pushed comparisons as values of a field's lake type.
 */
#ifndef LAKE_VALUE_FROM_DATUM_H
#define LAKE_VALUE_FROM_DATUM_H

#include "datatype/timestamp.h"

#include "types/type.h"
#include "types/value.h"

typedef enum ValueFit
{
	VALUE_EXACT,				/* *value is the Datum */
	VALUE_BELOW,				/* less than every value of the lake type */
	VALUE_ABOVE,				/* greater than every value; nothing is, of
								 * floats, since NaN is the greatest */
	VALUE_BETWEEN,				/* between two adjacent values; *value is the
								 * lower of the two */
	VALUE_UNKNOWN				/* cannot be told: do not push */
} ValueFit;

/*
 * Can a value of the PostgreSQL type always be told (never VALUE_UNKNOWN)?
 * For the planner, which knows no values.
 */
extern bool value_is_comparable(const LakeType *type, Oid type_oid);

/*
 * A literal of a pushed comparison as a value of the field's lake type.
 * Bytes are copied into arena.
 */
extern ValueFit value_from_datum(LakeArena *arena, const LakeType *type,
								 Oid type_oid, Datum datum, LakeValue *value);

/* milliseconds since 1970, as Iceberg and the stores count time */
static inline int64
timestamp_to_unix_ms(TimestampTz time)
{
	return time / 1000 + (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) *
		SECS_PER_DAY * INT64CONST(1000);
}

#endif							/* LAKE_VALUE_FROM_DATUM_H */
