/*
 * Conversion of the operands of pushed-down comparisons to lake values.
 *
 * An operand can have a wider type than the column, as when an int4 column is
 * compared with an int8, so it might not be representable in the lake type.
 * In that case we report where it falls relative to the representable values.
 * As in PostgreSQL, infinity and NaN sort above all finite numbers.
 */
#include "postgres.h"

#include <float.h>
#include <math.h>

#include "catalog/pg_type.h"
#include "common/int.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/lsyscache.h"
#include "utils/numeric.h"
#include "utils/timestamp.h"
#include "utils/uuid.h"

#include "base/bits.h"
#include "base/decimal.h"
#include "base/text.h"
#include "pg/datum/numeric_build.h"
#include "pg/datum/value_from_datum.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"

typedef ValueFit (*FromDatum) (LakeArena *arena, const LakeType *type,
							   Datum datum, LakeValue *value);

static ValueFit
from_bool(LakeArena *arena, const LakeType *type, Datum datum,
		  LakeValue *value)
{
	value->i = DatumGetBool(datum);
	return VALUE_EXACT;
}

/* ---- integers ---- */

/*
 * Range-check number as an int or long.  fit is VALUE_EXACT, or VALUE_BETWEEN
 * if number is the floor of the operand.
 */
static ValueFit
fit_integer(const LakeType *type, LakeInt128 number, ValueFit fit,
			LakeValue *value)
{
	bool		is_int = type->kind == LAKE_INT;
	int64		least = is_int ? PG_INT32_MIN : PG_INT64_MIN;
	int64		greatest = is_int ? PG_INT32_MAX : PG_INT64_MAX;

	if (number < least)
		return VALUE_BELOW;
	if (number > greatest || (number == greatest && fit == VALUE_BETWEEN))
		return VALUE_ABOVE;
	value->i = (int64) number;
	return fit;
}

static ValueFit
integer_from_int2(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return fit_integer(type, DatumGetInt16(datum), VALUE_EXACT, value);
}

static ValueFit
integer_from_int4(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return fit_integer(type, DatumGetInt32(datum), VALUE_EXACT, value);
}

static ValueFit
integer_from_int8(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return fit_integer(type, DatumGetInt64(datum), VALUE_EXACT, value);
}

static ValueFit
integer_from_numeric(LakeArena *arena, const LakeType *type, Datum datum,
					 LakeValue *value)
{
	LakeInt128	number = 0;
	ValueFit	fit = numeric_to_scaled(DatumGetNumeric(datum), 0, &number);

	if (fit == VALUE_BELOW || fit == VALUE_ABOVE)
		return fit;
	return fit_integer(type, number, fit, value);
}

/*
 * PostgreSQL compares an integer with a float8 as float8.  That is exact for
 * int, but not for long, so only int is supported.
 */
static ValueFit
integer_from_float8(LakeArena *arena, const LakeType *type, Datum datum,
					LakeValue *value)
{
	double		number = DatumGetFloat8(datum);
	double		lower = floor(number);

	if (isnan(number) || number > PG_INT32_MAX)
		return VALUE_ABOVE;
	if (number < PG_INT32_MIN)
		return VALUE_BELOW;
	return fit_integer(type, (int64) lower,
					   lower == number ? VALUE_EXACT : VALUE_BETWEEN, value);
}

/* ---- floats ---- */

static ValueFit
double_from_float4(LakeArena *arena, const LakeType *type, Datum datum,
				   LakeValue *value)
{
	value->d = DatumGetFloat4(datum);
	return VALUE_EXACT;
}

static ValueFit
double_from_float8(LakeArena *arena, const LakeType *type, Datum datum,
				   LakeValue *value)
{
	value->d = DatumGetFloat8(datum);
	return VALUE_EXACT;
}

/* PostgreSQL compares as float8, so find the float at or below the value. */
static ValueFit
float_from_float8(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	double		number = DatumGetFloat8(datum);
	float		nearest;

	if (isnan(number) || isinf(number))
	{
		value->d = number;
		return VALUE_EXACT;
	}
	if (number > FLT_MAX || number < -FLT_MAX)
	{
		value->d = number > 0 ? FLT_MAX : -INFINITY;
		return VALUE_BETWEEN;
	}
	nearest = (float) number;
	if (nearest == number)
	{
		value->d = nearest;
		return VALUE_EXACT;
	}
	value->d = nearest < number ? nearest : nextafterf(nearest, -INFINITY);
	return VALUE_BETWEEN;
}

/* ---- decimals ---- */

/* Like fit_integer(), for an integer multiplied to the decimal's scale. */
static ValueFit
fit_decimal(const LakeType *type, LakeInt128 scaled, ValueFit fit,
			LakeValue *value)
{
	LakeInt128	limit = decimal_power10(type->precision);

	if (scaled <= -limit)
		return VALUE_BELOW;
	if (scaled >= limit || (scaled == limit - 1 && fit == VALUE_BETWEEN))
		return VALUE_ABOVE;
	value->decimal = scaled;
	return fit;
}

/* Converts an integer to the decimal's scale, avoiding overflow. */
static ValueFit
decimal_from_integer(const LakeType *type, int64 number, LakeValue *value)
{
	LakeInt128	limit = decimal_power10(DECIMAL_MAX_PRECISION - type->scale);

	if (number >= limit)
		return VALUE_ABOVE;
	if (number <= -limit)
		return VALUE_BELOW;
	return fit_decimal(type, number * decimal_power10(type->scale),
					   VALUE_EXACT, value);
}

static ValueFit
decimal_from_int2(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return decimal_from_integer(type, DatumGetInt16(datum), value);
}

static ValueFit
decimal_from_int4(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return decimal_from_integer(type, DatumGetInt32(datum), value);
}

static ValueFit
decimal_from_int8(LakeArena *arena, const LakeType *type, Datum datum,
				  LakeValue *value)
{
	return decimal_from_integer(type, DatumGetInt64(datum), value);
}

static ValueFit
decimal_from_numeric(LakeArena *arena, const LakeType *type, Datum datum,
					 LakeValue *value)
{
	LakeInt128	scaled = 0;
	ValueFit	fit = numeric_to_scaled(DatumGetNumeric(datum), type->scale,
										&scaled);

	if (fit == VALUE_BELOW || fit == VALUE_ABOVE)
		return fit;
	return fit_decimal(type, scaled, fit, value);
}

/* ---- dates and times ---- */

static ValueFit
date_from_date(LakeArena *arena, const LakeType *type, Datum datum,
			   LakeValue *value)
{
	DateADT		date = DatumGetDateADT(datum);

	if (DATE_IS_NOBEGIN(date))
		return VALUE_BELOW;
	if (DATE_IS_NOEND(date))
		return VALUE_ABOVE;
	value->i = (int64) date + DAYS_1970_TO_2000;
	return VALUE_EXACT;
}

/* PostgreSQL compares a date with a timestamp as midnight of that date. */
static ValueFit
date_from_timestamp(LakeArena *arena, const LakeType *type, Datum datum,
					LakeValue *value)
{
	Timestamp	timestamp = DatumGetTimestamp(datum);
	int64		day;

	if (TIMESTAMP_IS_NOBEGIN(timestamp))
		return VALUE_BELOW;
	if (TIMESTAMP_IS_NOEND(timestamp))
		return VALUE_ABOVE;
	day = bits_floor_div(timestamp, USECS_PER_DAY);
	value->i = day + DAYS_1970_TO_2000;
	return day * USECS_PER_DAY == timestamp ? VALUE_EXACT : VALUE_BETWEEN;
}

static ValueFit
time_from_time(LakeArena *arena, const LakeType *type, Datum datum,
			   LakeValue *value)
{
	value->i = DatumGetTimeADT(datum);
	return VALUE_EXACT;
}

/* For both timestamp and timestamptz, only the epoch has to be changed. */
static ValueFit
timestamp_from_timestamp(LakeArena *arena, const LakeType *type, Datum datum,
						 LakeValue *value)
{
	Timestamp	timestamp = DatumGetTimestamp(datum);

	if (TIMESTAMP_IS_NOBEGIN(timestamp))
		return VALUE_BELOW;
	if (TIMESTAMP_IS_NOEND(timestamp))
		return VALUE_ABOVE;
	if (pg_add_s64_overflow(timestamp, USECS_1970_TO_2000, &value->i))
		return VALUE_ABOVE;
	return VALUE_EXACT;
}

static ValueFit
timestamp_from_date(LakeArena *arena, const LakeType *type, Datum datum,
					LakeValue *value)
{
	ValueFit	fit = date_from_date(arena, type, datum, value);

	if (fit != VALUE_EXACT)
		return fit;
	if (pg_mul_s64_overflow(value->i, USECS_PER_DAY, &value->i))
		return DatumGetDateADT(datum) < 0 ? VALUE_BELOW : VALUE_ABOVE;
	return VALUE_EXACT;
}

/* ---- bytes ---- */

static void
copy_bytes(LakeArena *arena, const void *data, size_t len, LakeValue *value)
{
	value->bytes.data = (const uint8 *) lake_strndup(arena, data, len);
	value->bytes.len = len;
}

/* Copies a string in the server encoding as UTF-8. */
static ValueFit
copy_string(LakeArena *arena, const char *string, size_t len, LakeValue *value)
{
	const char *utf8 = pg_server_to_any(string, (int) len, PG_UTF8);

	copy_bytes(arena, utf8, utf8 == string ? len : strlen(utf8), value);
	return VALUE_EXACT;
}

static ValueFit
string_from_text(LakeArena *arena, const LakeType *type, Datum datum,
				 LakeValue *value)
{
	text	   *string = DatumGetTextPP(datum);

	return copy_string(arena, VARDATA_ANY(string), VARSIZE_ANY_EXHDR(string), value);
}

/* Leaves out the padding, as we do when we store a char(n). */
static ValueFit
string_from_bpchar(LakeArena *arena, const LakeType *type, Datum datum, LakeValue *value)
{
	BpChar	   *string = DatumGetBpCharPP(datum);

	return copy_string(arena, VARDATA_ANY(string),
					   bpchartruelen(VARDATA_ANY(string), VARSIZE_ANY_EXHDR(string)), value);
}

static ValueFit
string_from_name(LakeArena *arena, const LakeType *type, Datum datum, LakeValue *value)
{
	const char *name = NameStr(*DatumGetName(datum));

	return copy_string(arena, name, strlen(name), value);
}

static ValueFit
string_from_enum(LakeArena *arena, const LakeType *type, Datum datum, LakeValue *value)
{
	char	   *label = DatumGetCString(DirectFunctionCall1(enum_out, datum));

	(void) copy_string(arena, label, strlen(label), value);
	pfree(label);
	return VALUE_EXACT;
}

static ValueFit
uuid_from_uuid(LakeArena *arena, const LakeType *type, Datum datum,
			   LakeValue *value)
{
	copy_bytes(arena, DatumGetUUIDP(datum)->data, UUID_LEN, value);
	return VALUE_EXACT;
}

static ValueFit
bytes_from_bytea(LakeArena *arena, const LakeType *type, Datum datum,
				 LakeValue *value)
{
	bytea	   *bytes = DatumGetByteaPP(datum);

	copy_bytes(arena, VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes), value);
	return VALUE_EXACT;
}

/* Bounds and partition values of strings are truncated by characters, so these must be valid. */
static ValueFit
string_from_bytea(LakeArena *arena, const LakeType *type, Datum datum, LakeValue *value)
{
	(void) bytes_from_bytea(arena, type, datum, value);
	return text_is_valid(value->bytes) ? VALUE_EXACT : VALUE_UNKNOWN;
}

/*
 * The supported pairs of types.  These are deliberately omitted: long or decimal with float8 (the
 * comparison rounds), date or timestamp with timestamptz (it depends on TimeZone), and nanosecond
 * timestamps (PostgreSQL sees truncated values).  Conditions on those become ranges instead.
 */
static const struct
{
	LakeTypeKind kind;
	Oid			oid;
	FromDatum	convert;
}			pairs[] = {
	{LAKE_BOOLEAN, BOOLOID, from_bool},
	{LAKE_INT, INT2OID, integer_from_int2},
	{LAKE_INT, INT4OID, integer_from_int4},
	{LAKE_INT, INT8OID, integer_from_int8},
	{LAKE_INT, NUMERICOID, integer_from_numeric},
	{LAKE_INT, FLOAT8OID, integer_from_float8},
	{LAKE_LONG, INT2OID, integer_from_int2},
	{LAKE_LONG, INT4OID, integer_from_int4},
	{LAKE_LONG, INT8OID, integer_from_int8},
	{LAKE_LONG, NUMERICOID, integer_from_numeric},
	{LAKE_FLOAT, FLOAT4OID, double_from_float4},
	{LAKE_FLOAT, FLOAT8OID, float_from_float8},
	{LAKE_DOUBLE, FLOAT4OID, double_from_float4},
	{LAKE_DOUBLE, FLOAT8OID, double_from_float8},
	{LAKE_DECIMAL, INT2OID, decimal_from_int2},
	{LAKE_DECIMAL, INT4OID, decimal_from_int4},
	{LAKE_DECIMAL, INT8OID, decimal_from_int8},
	{LAKE_DECIMAL, NUMERICOID, decimal_from_numeric},
	{LAKE_DATE, DATEOID, date_from_date},
	{LAKE_DATE, TIMESTAMPOID, date_from_timestamp},
	{LAKE_TIME, TIMEOID, time_from_time},
	{LAKE_TIMESTAMP, TIMESTAMPOID, timestamp_from_timestamp},
	{LAKE_TIMESTAMP, DATEOID, timestamp_from_date},
	{LAKE_TIMESTAMPTZ, TIMESTAMPTZOID, timestamp_from_timestamp},
	{LAKE_STRING, TEXTOID, string_from_text},
	{LAKE_STRING, VARCHAROID, string_from_text},
	{LAKE_STRING, BPCHAROID, string_from_bpchar},
	{LAKE_STRING, NAMEOID, string_from_name},
	{LAKE_STRING, BYTEAOID, string_from_bytea},
	{LAKE_UUID, UUIDOID, uuid_from_uuid},
	{LAKE_FIXED, BYTEAOID, bytes_from_bytea},
	{LAKE_BINARY, BYTEAOID, bytes_from_bytea},
};

/* Returns the conversion function for a pair of types, or NULL. */
static FromDatum
find_pair(const LakeType *type, Oid type_oid)
{
	for (size_t i = 0; i < lengthof(pairs); i++)
	{
		if (pairs[i].kind == type->kind && pairs[i].oid == type_oid)
			return pairs[i].convert;
	}
	return type->kind == LAKE_STRING && type_is_enum(type_oid) ? string_from_enum : NULL;
}

bool
value_is_comparable(const LakeType *type, Oid type_oid)
{
	return find_pair(type, type_oid) != NULL;
}

/* Corrects the fit of a date or timestamp for a type that has infinities. */
static ValueFit
fit_infinity(const LakeType *type, bool is_infinite, ValueFit fit, LakeValue *value)
{
	int64		infinity = INFINITY_DAY * UNITS_PER_DAY(type);

	if (is_infinite)
	{
		value->i = fit == VALUE_ABOVE ? infinity : MINUS_INFINITY_DAY * UNITS_PER_DAY(type);
		return VALUE_EXACT;
	}
	if (fit != VALUE_ABOVE && value->i < infinity)
		return fit;
	value->i = infinity - 1;
	return VALUE_BETWEEN;
}

ValueFit
value_from_datum(LakeArena *arena, const LakeType *type, Oid type_oid,
				 Datum datum, LakeValue *value)
{
	FromDatum	convert = find_pair(type, type_oid);
	ValueFit	fit;

	memset(value, 0, sizeof *value);
	if (convert == NULL)
		return VALUE_UNKNOWN;
	fit = convert(arena, type, datum, value);
	return !type->has_infinity ? fit :
		fit_infinity(type, type_oid == DATEOID ? DATE_NOT_FINITE(DatumGetDateADT(datum)) :
					 TIMESTAMP_NOT_FINITE(DatumGetTimestamp(datum)), fit, value);
}
