/*
 * Conversion of the operands of pushed-down comparisons to lake values.
 */
#ifndef LAKE_VALUE_FROM_DATUM_H
#define LAKE_VALUE_FROM_DATUM_H

#include "datatype/timestamp.h"

#include "types/type.h"
#include "types/value.h"

/* Position of a Datum relative to the values of a lake type */
typedef enum ValueFit
{
	VALUE_EXACT,				/* *value equals the Datum */
	VALUE_BELOW,				/* less than every value of the lake type */
	VALUE_ABOVE,				/* greater than every value; not used for
								 * floats, whose greatest value is NaN */
	VALUE_BETWEEN,				/* between two adjacent values; *value is the
								 * lower of the two */
	VALUE_UNKNOWN				/* unsupported types; do not push down */
} ValueFit;

/*
 * Does value_from_datum() support this pair of types?  The planner uses this
 * before the values are known.
 */
extern bool value_is_comparable(const LakeType *type, Oid type_oid);

/*
 * Converts a non-null Datum of a base type to the lake type.  *value is
 * valid only for VALUE_EXACT and VALUE_BETWEEN.  Bytes are copied into arena.
 */
extern ValueFit value_from_datum(LakeArena *arena, const LakeType *type,
								 Oid type_oid, Datum datum, LakeValue *value);

/* Converts to milliseconds since 1970, as used by Iceberg and the stores. */
static inline int64
timestamp_to_unix_ms(TimestampTz time)
{
	return time / 1000 + (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) *
		SECS_PER_DAY * INT64CONST(1000);
}

#endif							/* LAKE_VALUE_FROM_DATUM_H */
