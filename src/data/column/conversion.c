/*
 * Conversion of Parquet values to the types of the table schema.
 *
 * A rule table lists the Parquet types that each table type can be read from,
 * with the function that converts or validates an array of values.  To avoid
 * a branch per row, these functions also process NULL slots, and consult the
 * null flags only after a value has failed to convert.
 *
 * Iceberg spec, "Schema Evolution", "Parquet".
 */
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bits.h"
#include "base/decimal.h"
#include "base/float_text.h"
#include "data/column/conversion.h"
#include "data/column/interval_text.h"
#include "types/vector.h"

#define MICROS_PER_DAY	INT64_C(86400000000)
#define NANOS_PER_DAY	INT64_C(86400000000000)
#define JULIAN_EPOCH	2440588 /* Julian day of 1970-01-01 */
#define INT96_SIZE		12
#define UINT64_DIGITS	20
#define MAX_DIGITS		24		/* of an integer, with its sign and a NUL */

/* ---- conversion functions ---- */

/*
 * Defines a ConvertFunction from ONE(conversion, in, &out), which converts one
 * value and returns a ConversionFailure.  If any value fails, a second pass
 * finds the first failure that is not in a NULL slot.
 */
#define CONVERT_FUNCTION(name, InType, OutType, ONE) \
static uint32_t \
name(Conversion *conversion, const void *in, const uint8_t *nulls, \
	 uint32_t count, void *out) \
{ \
	const InType *src = in; \
	OutType    *dst = out; \
	unsigned	failures = 0; \
\
	for (uint32_t i = 0; i < count; i++) \
		failures |= ONE(conversion, src[i], &dst[i]); \
	if (failures == 0) \
		return count; \
	for (uint32_t i = 0; i < count; i++) \
	{ \
		if (nulls != NULL && nulls[i]) \
			continue; \
		conversion->failure = ONE(conversion, src[i], &dst[i]); \
		if (conversion->failure != CONVERSION_OK) \
			return i; \
	} \
	return count; \
}

/* Defines a ConvertFunction that validates values but writes no output. */
#define CHECK_FUNCTION(name, InType, ONE) \
static uint32_t \
name(Conversion *conversion, const void *in, const uint8_t *nulls, \
	 uint32_t count, void *out) \
{ \
	const InType *src = in; \
	unsigned	failures = 0; \
\
	(void) out; \
	for (uint32_t i = 0; i < count; i++) \
		failures |= ONE(conversion, src[i]); \
	if (failures == 0) \
		return count; \
	for (uint32_t i = 0; i < count; i++) \
	{ \
		if (nulls != NULL && nulls[i]) \
			continue; \
		conversion->failure = ONE(conversion, src[i]); \
		if (conversion->failure != CONVERSION_OK) \
			return i; \
	} \
	return count; \
}

/* A conversion by a C cast, which cannot fail. */
#define CAST_VALUE(conversion, in, out) \
	(*(out) = (typeof(*(out))) (in), (ConversionFailure) CONVERSION_OK)

static inline ConversionFailure
exact_double(const Conversion *conversion, int64_t in, double *out)
{
	(void) conversion;
	*out = (double) in;
	return *out < 0x1p63 && (int64_t) *out == in ? CONVERSION_OK : CONVERSION_OUT_OF_RANGE;
}

static inline ConversionFailure
narrow_decimal(const Conversion *conversion, LakeInt128 in, int64_t *out)
{
	(void) conversion;
	*out = (int64_t) in;
	return *out == in ? CONVERSION_OK : CONVERSION_OUT_OF_RANGE;
}

/* Formats integers of conversion->factor bytes. */
static uint32_t
convert_integer_string(Conversion *conversion, const void *in, const uint8_t *nulls, uint32_t count,
					   void *out)
{
	LakeBytes  *strings = out;
	char	   *text = (char *) (strings + count);

	(void) nulls;
	for (uint32_t i = 0; i < count; i++, text += MAX_DIGITS)
	{
		long long	number = conversion->factor == 4 ? ((const int32_t *) in)[i] :
		((const int64_t *) in)[i];

		strings[i] = (LakeBytes) {(const uint8_t *) text,
								  (size_t) snprintf(text, MAX_DIGITS, "%lld", number)};
	}
	return count;
}

/* Formats floating-point numbers of conversion->factor bytes. */
static uint32_t
convert_float_string(Conversion *conversion, const void *in, const uint8_t *nulls, uint32_t count,
					 void *out)
{
	bool		is_single = conversion->factor == 4;
	LakeBytes  *strings = out;
	char	   *text = (char *) (strings + count);

	(void) nulls;
	for (uint32_t i = 0; i < count; i++, text += FLOAT_TEXT_SIZE)
	{
		double		number = is_single ? (double) ((const float *) in)[i] :
			((const double *) in)[i];

		strings[i] = (LakeBytes) {(const uint8_t *) text,
								  float_text_format(number, is_single, text)};
	}
	return count;
}

/* Turns the float 0.1 into the double 0.1, rather than 0.10000000149011612. */
static inline ConversionFailure
reparse_float(const Conversion *conversion, float in, double *out)
{
	char		text[FLOAT_TEXT_SIZE];

	(void) conversion;
	float_text_format((double) in, true, text);
	*out = strtod(text, NULL);
	return CONVERSION_OK;
}

/* Adds conversion->factor digits to the scale of a decimal. */
static inline ConversionFailure
rescale_wide(const Conversion *conversion, LakeInt128 in, LakeInt128 *out)
{
	int			digits = (int) conversion->factor;
	bool		fits = decimal_fits(in, DECIMAL_MAX_PRECISION - digits);

	*out = fits ? in * decimal_power10(digits) : 0;
	return fits ? CONVERSION_OK : CONVERSION_OUT_OF_RANGE;
}

static inline ConversionFailure
rescale_narrow(const Conversion *conversion, LakeInt128 in, int64_t *out)
{
	LakeInt128	wide;
	ConversionFailure failure = rescale_wide(conversion, in, &wide);

	return failure | narrow_decimal(conversion, wide, out);
}

static inline ConversionFailure
scale_int(const Conversion *conversion, int32_t in, int64_t *out)
{
	return ckd_mul(out, in, conversion->factor) ?
		CONVERSION_OUT_OF_RANGE : CONVERSION_OK;
}

static inline ConversionFailure
scale_long(const Conversion *conversion, int64_t in, int64_t *out)
{
	return ckd_mul(out, in, conversion->factor) ?
		CONVERSION_OUT_OF_RANGE : CONVERSION_OK;
}

/* Converts nanoseconds to microseconds, rounding down if that is allowed. */
static inline ConversionFailure
floor_long(const Conversion *conversion, int64_t in, int64_t *out)
{
	*out = bits_floor_div(in, 1000);
	return conversion->truncate || in % 1000 == 0 ? CONVERSION_OK : CONVERSION_LOSES_NANOSECONDS;
}

/*
 * Splits an INT96 timestamp into days since 1970 and nanoseconds.  It stores
 * the nanoseconds of the day, then the Julian day, both little-endian.  Some
 * writers store nanoseconds that are negative or exceed a day, so we accept
 * those.
 */
static inline ConversionFailure
read_int96(LakeBytes in, int64_t *days, int64_t *nanos)
{
	*days = *nanos = 0;
	if (in.len != INT96_SIZE)
		return CONVERSION_WRONG_LENGTH;
	*nanos = (int64_t) bits_load_u64le(in.data);
	*days = (int64_t) (int32_t) bits_load_u32le(in.data + 8) - JULIAN_EPOCH;
	return CONVERSION_OK;
}

static inline ConversionFailure
int96_micros(const Conversion *conversion, LakeBytes in, int64_t *out)
{
	int64_t		days;
	int64_t		nanos;

	*out = 0;
	if (read_int96(in, &days, &nanos) != CONVERSION_OK)
		return CONVERSION_WRONG_LENGTH;
	if (ckd_mul(out, days, MICROS_PER_DAY) ||
		ckd_add(out, *out, bits_floor_div(nanos, 1000)))
		return CONVERSION_OUT_OF_RANGE;
	return conversion->truncate || nanos % 1000 == 0 ? CONVERSION_OK :
		CONVERSION_LOSES_NANOSECONDS;
}

static inline ConversionFailure
int96_nanos(const Conversion *conversion, LakeBytes in, int64_t *out)
{
	int64_t		days;
	int64_t		nanos;

	(void) conversion;
	*out = 0;
	if (read_int96(in, &days, &nanos) != CONVERSION_OK)
		return CONVERSION_WRONG_LENGTH;
	return ckd_mul(out, days, NANOS_PER_DAY) ||
		ckd_add(out, *out, nanos) ? CONVERSION_OUT_OF_RANGE : CONVERSION_OK;
}

static inline ConversionFailure
check_unsigned(const Conversion *conversion, int32_t in)
{
	(void) conversion;
	return in < 0 ? CONVERSION_OUT_OF_RANGE : CONVERSION_OK;
}

static inline ConversionFailure
check_unsigned_long(const Conversion *conversion, int64_t in)
{
	(void) conversion;
	return in < 0 ? CONVERSION_OUT_OF_RANGE : CONVERSION_OK;
}

static inline ConversionFailure
check_length(const Conversion *conversion, LakeBytes in)
{
	return in.len == (size_t) conversion->factor ? CONVERSION_OK : CONVERSION_WRONG_LENGTH;
}

CONVERT_FUNCTION(convert_int_long, int32_t, int64_t, CAST_VALUE)
CONVERT_FUNCTION(convert_unsigned_long, uint32_t, int64_t, CAST_VALUE)
CONVERT_FUNCTION(convert_float_double, float, double, CAST_VALUE)
CONVERT_FUNCTION(convert_float_reparsed, float, double, reparse_float)
CONVERT_FUNCTION(convert_int_decimal, int32_t, LakeInt128, CAST_VALUE)
CONVERT_FUNCTION(convert_long_decimal, int64_t, LakeInt128, CAST_VALUE)
CONVERT_FUNCTION(convert_uint32_decimal, uint32_t, LakeInt128, CAST_VALUE)
CONVERT_FUNCTION(convert_uint64_decimal, uint64_t, LakeInt128, CAST_VALUE)
CONVERT_FUNCTION(convert_decimal_long, LakeInt128, int64_t, narrow_decimal)
CONVERT_FUNCTION(convert_int_double, int32_t, double, CAST_VALUE)
CONVERT_FUNCTION(convert_int_float, int32_t, float, CAST_VALUE)
CONVERT_FUNCTION(convert_long_float, int64_t, float, CAST_VALUE)
CONVERT_FUNCTION(convert_long_double, int64_t, double, CAST_VALUE)
CONVERT_FUNCTION(convert_exact_double, int64_t, double, exact_double)
CONVERT_FUNCTION(rescale_32_64, int32_t, int64_t, rescale_narrow)
CONVERT_FUNCTION(rescale_32_128, int32_t, LakeInt128, rescale_wide)
CONVERT_FUNCTION(rescale_64_64, int64_t, int64_t, rescale_narrow)
CONVERT_FUNCTION(rescale_64_128, int64_t, LakeInt128, rescale_wide)
CONVERT_FUNCTION(rescale_128_64, LakeInt128, int64_t, rescale_narrow)
CONVERT_FUNCTION(rescale_128_128, LakeInt128, LakeInt128, rescale_wide)
CONVERT_FUNCTION(convert_scale_int, int32_t, int64_t, scale_int)
CONVERT_FUNCTION(convert_scale_long, int64_t, int64_t, scale_long)
CONVERT_FUNCTION(convert_floor_long, int64_t, int64_t, floor_long)
CONVERT_FUNCTION(convert_int96_micros, LakeBytes, int64_t, int96_micros)
CONVERT_FUNCTION(convert_int96_nanos, LakeBytes, int64_t, int96_nanos)
CHECK_FUNCTION(convert_unsigned_int, int32_t, check_unsigned)
CHECK_FUNCTION(convert_unsigned_64, int64_t, check_unsigned_long)
CHECK_FUNCTION(convert_length, LakeBytes, check_length)

/* ---- choosing a conversion ---- */

#define L(logical)		(UINT32_C(1) << PARQUET_LOGICAL_##logical)
/* An unrecognized annotation leaves the physical value, but not its unit. */
#define PLAIN			(L(NONE) | L(UNRECOGNIZED))
#define ANY_DETAIL		-1
/* Rule details for INTEGER; TIME and TIMESTAMP use a ParquetUnit instead. */
#define DETAIL_FITS		0		/* signed, or unsigned with fewer bits */
#define DETAIL_UNSIGNED 1		/* unsigned, using all bits */

typedef struct ConversionRule
{
	LakeTypeKind kind;
	ParquetPhysical physical;
	uint32_t	logical;		/* bitmask of logical types, built with L() */
	int			detail;
	ConvertFunction convert;
	int64_t		factor;
} ConversionRule;

static const ConversionRule rules[] =
{
	{LAKE_BOOLEAN, PARQUET_BOOLEAN, PLAIN, ANY_DETAIL, NULL, 0},
	{LAKE_INT, PARQUET_INT32, PLAIN | L(INTEGER), DETAIL_FITS, NULL, 0},
	{LAKE_INT, PARQUET_INT32, L(INTEGER), DETAIL_UNSIGNED,
	convert_unsigned_int, 0},
	{LAKE_LONG, PARQUET_INT64, PLAIN | L(INTEGER), DETAIL_FITS, NULL, 0},
	{LAKE_LONG, PARQUET_INT64, L(INTEGER), DETAIL_UNSIGNED,
	convert_unsigned_64, 0},
	{LAKE_LONG, PARQUET_INT32, PLAIN | L(INTEGER), DETAIL_FITS,
	convert_int_long, 0},
	{LAKE_LONG, PARQUET_INT32, L(INTEGER), DETAIL_UNSIGNED,
	convert_unsigned_long, 0},
	{LAKE_FLOAT, PARQUET_FLOAT, PLAIN, ANY_DETAIL, NULL, 0},
	{LAKE_FLOAT, PARQUET_FIXED_LEN_BYTE_ARRAY, L(FLOAT16), ANY_DETAIL,
	NULL, 0},
	{LAKE_DOUBLE, PARQUET_DOUBLE, PLAIN, ANY_DETAIL, NULL, 0},
	{LAKE_DOUBLE, PARQUET_FLOAT, PLAIN, ANY_DETAIL,
	convert_float_double, 0},
	{LAKE_DOUBLE, PARQUET_FIXED_LEN_BYTE_ARRAY, L(FLOAT16), ANY_DETAIL,
	convert_float_double, 0},
	{LAKE_DATE, PARQUET_INT32, L(NONE) | L(DATE), ANY_DETAIL, NULL, 0},
	{LAKE_TIME, PARQUET_INT64, L(NONE), ANY_DETAIL, NULL, 0},
	{LAKE_TIME, PARQUET_INT64, L(TIME), PARQUET_MICROS, NULL, 0},
	{LAKE_TIME, PARQUET_INT64, L(TIME), PARQUET_NANOS, convert_floor_long, 0},
	{LAKE_TIME, PARQUET_INT32, L(TIME), PARQUET_MILLIS,
	convert_scale_int, 1000},
	{LAKE_TIMESTAMP, PARQUET_INT64, L(NONE), ANY_DETAIL, NULL, 0},
	{LAKE_TIMESTAMP, PARQUET_INT64, L(TIMESTAMP), PARQUET_MICROS, NULL, 0},
	{LAKE_TIMESTAMP, PARQUET_INT64, L(TIMESTAMP), PARQUET_MILLIS,
	convert_scale_long, 1000},
	{LAKE_TIMESTAMP, PARQUET_INT64, L(TIMESTAMP), PARQUET_NANOS,
	convert_floor_long, 0},
	{LAKE_TIMESTAMP, PARQUET_INT96, L(NONE) | L(TIMESTAMP), ANY_DETAIL,
	convert_int96_micros, 0},
	{LAKE_TIMESTAMP, PARQUET_INT32, L(DATE), ANY_DETAIL,
	convert_scale_int, MICROS_PER_DAY},
	{LAKE_TIMESTAMP_NS, PARQUET_INT64, L(NONE), ANY_DETAIL, NULL, 0},
	{LAKE_TIMESTAMP_NS, PARQUET_INT64, L(TIMESTAMP), PARQUET_NANOS, NULL, 0},
	{LAKE_TIMESTAMP_NS, PARQUET_INT64, L(TIMESTAMP), PARQUET_MICROS,
	convert_scale_long, 1000},
	{LAKE_TIMESTAMP_NS, PARQUET_INT64, L(TIMESTAMP), PARQUET_MILLIS,
	convert_scale_long, 1000000},
	{LAKE_TIMESTAMP_NS, PARQUET_INT96, L(NONE) | L(TIMESTAMP), ANY_DETAIL,
	convert_int96_nanos, 0},
	{LAKE_TIMESTAMP_NS, PARQUET_INT32, L(DATE), ANY_DETAIL,
	convert_scale_int, NANOS_PER_DAY},
	{LAKE_STRING, PARQUET_BYTE_ARRAY,
	PLAIN | L(STRING) | L(ENUM) | L(JSON), ANY_DETAIL, NULL, 0},
	{LAKE_UUID, PARQUET_FIXED_LEN_BYTE_ARRAY, L(NONE) | L(UUID), ANY_DETAIL,
	convert_length, 16},
	{LAKE_UUID, PARQUET_BYTE_ARRAY, L(NONE), ANY_DETAIL, convert_length, 16},
	{LAKE_FIXED, PARQUET_FIXED_LEN_BYTE_ARRAY, PLAIN | L(UUID), ANY_DETAIL,
	convert_length, 0},
	{LAKE_FIXED, PARQUET_BYTE_ARRAY, L(NONE), ANY_DETAIL, convert_length, 0},
	{LAKE_BINARY, PARQUET_BYTE_ARRAY,
		PLAIN | L(BSON) | L(STRING) | L(ENUM) | L(JSON) | L(GEOMETRY) |
	L(GEOGRAPHY), ANY_DETAIL, NULL, 0},
	{LAKE_BINARY, PARQUET_FIXED_LEN_BYTE_ARRAY, PLAIN, ANY_DETAIL, NULL, 0},
	{LAKE_GEOMETRY, PARQUET_BYTE_ARRAY,
	L(NONE) | L(GEOMETRY) | L(GEOGRAPHY), ANY_DETAIL, NULL, 0},
	{LAKE_GEOGRAPHY, PARQUET_BYTE_ARRAY,
	L(NONE) | L(GEOMETRY) | L(GEOGRAPHY), ANY_DETAIL, NULL, 0},
};

/* Decimal rules depend only on the layout, and on whether the scale grows. */
static const struct
{
	VectorLayout from;
	VectorLayout to;
	ConvertFunction convert;
	ConvertFunction rescale;
}			decimal_rules[] =

{
	{VECTOR_I32, VECTOR_I64, convert_int_long, rescale_32_64},
	{VECTOR_I32, VECTOR_I128, convert_int_decimal, rescale_32_128},
	{VECTOR_I64, VECTOR_I64, NULL, rescale_64_64},
	{VECTOR_I64, VECTOR_I128, convert_long_decimal, rescale_64_128},
	{VECTOR_I128, VECTOR_I64, convert_decimal_long, rescale_128_64},
	{VECTOR_I128, VECTOR_I128, NULL, rescale_128_128},
};

static const char *const physical_names[] = {
	[PARQUET_BOOLEAN] = "BOOLEAN",
	[PARQUET_INT32] = "INT32",
	[PARQUET_INT64] = "INT64",
	[PARQUET_INT96] = "INT96",
	[PARQUET_FLOAT] = "FLOAT",
	[PARQUET_DOUBLE] = "DOUBLE",
	[PARQUET_BYTE_ARRAY] = "BYTE_ARRAY",
	[PARQUET_FIXED_LEN_BYTE_ARRAY] = "FIXED_LEN_BYTE_ARRAY",
};

static const char *const logical_names[] = {
	[PARQUET_LOGICAL_NONE] = "",
	[PARQUET_LOGICAL_STRING] = " (STRING)",
	[PARQUET_LOGICAL_ENUM] = " (ENUM)",
	[PARQUET_LOGICAL_JSON] = " (JSON)",
	[PARQUET_LOGICAL_BSON] = " (BSON)",
	[PARQUET_LOGICAL_UUID] = " (UUID)",
	[PARQUET_LOGICAL_DATE] = " (DATE)",
	[PARQUET_LOGICAL_TIME] = " (TIME)",
	[PARQUET_LOGICAL_TIMESTAMP] = " (TIMESTAMP)",
	[PARQUET_LOGICAL_INTEGER] = " (INTEGER)",
	[PARQUET_LOGICAL_DECIMAL] = " (DECIMAL)",
	[PARQUET_LOGICAL_FLOAT16] = " (FLOAT16)",
	[PARQUET_LOGICAL_INTERVAL] = " (INTERVAL)",
	[PARQUET_LOGICAL_UNKNOWN] = " (UNKNOWN)",
	[PARQUET_LOGICAL_UNRECOGNIZED] = " (with an unrecognized annotation)",
	[PARQUET_LOGICAL_GEOMETRY] = " (GEOMETRY)",
	[PARQUET_LOGICAL_GEOGRAPHY] = " (GEOGRAPHY)",
	[PARQUET_LOGICAL_LIST] = " (LIST)",
	[PARQUET_LOGICAL_MAP] = " (MAP)",
	[PARQUET_LOGICAL_VARIANT] = " (VARIANT)",
};

/* Returns a dotted field path such as "address.city", for messages. */
static const char *
source_path(LakeArena *arena, const ParquetField *field)
{
	const char *path = field->name;

	for (field = field->parent; field != NULL; field = field->parent)
		path = lake_printf(arena, "%s.%s", field->name, path);
	return path;
}

/* Returns the value to match against ConversionRule.detail. */
static int
rule_detail(const ParquetField *source)
{
	switch (source->logical)
	{
		case PARQUET_LOGICAL_TIME:
		case PARQUET_LOGICAL_TIMESTAMP:
			return (int) source->unit;
		case PARQUET_LOGICAL_INTEGER:
			return !source->is_signed &&
				source->bits == (source->physical == PARQUET_INT32 ? 32 : 64) ?
				DETAIL_UNSIGNED : DETAIL_FITS;
		default:
			return DETAIL_FITS;
	}
}

/*
 * Maps timestamptz kinds to timestamp kinds.  Files often have the wrong UTC
 * annotation, so only the table schema decides whether there is a time zone.
 */
static LakeTypeKind
kind_without_zone(const LakeType *type)
{
	if (type->kind == LAKE_TIMESTAMPTZ)
		return LAKE_TIMESTAMP;
	if (type->kind == LAKE_TIMESTAMPTZ_NS)
		return LAKE_TIMESTAMP_NS;
	return type->kind;
}

/* May an integer column be read as this type of another kind? */
static bool
is_narrower_integer(const ParquetField *source, const LakeType *type)
{
	return type->reads_narrower &&
		(source->physical == PARQUET_INT32 || source->physical == PARQUET_INT64) &&
		(source->logical == PARQUET_LOGICAL_NONE || source->logical == PARQUET_LOGICAL_INTEGER) &&
		rule_detail(source) == DETAIL_FITS;
}

static bool
find_integer_rule(Conversion *conversion, const ParquetField *source, const LakeType *type)
{
	bool		is_long = source->physical == PARQUET_INT64;

	if (type->kind == LAKE_DOUBLE && type->is_mixed && is_long)
		conversion->convert = convert_exact_double;
	else if (type->kind == LAKE_DOUBLE)
		conversion->convert = is_long ? convert_long_double : convert_int_double;
	else if (type->kind == LAKE_FLOAT)
		conversion->convert = is_long ? convert_long_float : convert_int_float;
	else if (type->kind == LAKE_STRING)
	{
		conversion->convert = convert_integer_string;
		conversion->factor = is_long ? 8 : 4;
		conversion->text_size = MAX_DIGITS;
	}
	else
		return false;
	return true;
}

static bool
find_float_text_rule(Conversion *conversion, const ParquetField *source, const LakeType *type)
{
	bool		is_single = source->physical == PARQUET_FLOAT;

	if (type->kind == LAKE_DOUBLE && is_single)
		conversion->convert = convert_float_reparsed;
	else if (type->kind == LAKE_STRING && (is_single || source->physical == PARQUET_DOUBLE))
	{
		conversion->convert = convert_float_string;
		conversion->factor = is_single ? 4 : 8;
		conversion->text_size = FLOAT_TEXT_SIZE;
	}
	else
		return false;
	return true;
}

static bool
find_rule(Conversion *conversion, const ParquetField *source,
		  const LakeType *type)
{
	int			detail = rule_detail(source);

	if (type->kind == LAKE_STRING && interval_text_find(conversion, source))
		return true;
	if (is_narrower_integer(source, type) && find_integer_rule(conversion, source, type))
		return true;
	if (type->reads_float_text && find_float_text_rule(conversion, source, type))
		return true;
	for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++)
	{
		if (rules[i].kind != kind_without_zone(type) ||
			rules[i].physical != source->physical ||
			(rules[i].logical & (UINT32_C(1) << source->logical)) == 0 ||
			(rules[i].detail != ANY_DETAIL && rules[i].detail != detail))
			continue;
		/* A date can be promoted to timestamp, but not to timestamptz. */
		if (type->kind != rules[i].kind &&
			source->logical == PARQUET_LOGICAL_DATE)
			return false;
		conversion->convert = rules[i].convert;
		conversion->factor = type->kind == LAKE_FIXED ? type->length :
			rules[i].factor;
		return true;
	}
	return false;
}

static bool
find_decimal_rule(Conversion *conversion, const ParquetField *source,
				  const LakeType *type)
{
	bool		is_decimal = source->logical == PARQUET_LOGICAL_DECIMAL;
	int64_t		digits = type->scale - (int64_t) (is_decimal ? source->scale : 0);

	if (source->logical == PARQUET_LOGICAL_INTEGER && rule_detail(source) == DETAIL_UNSIGNED)
	{
		conversion->convert = source->bits == 32 ? convert_uint32_decimal : convert_uint64_decimal;
		return type->scale == 0 && type->precision >= UINT64_DIGITS;
	}
	if (!is_decimal && !is_narrower_integer(source, type))
		return false;
	if (digits < 0 || digits > (type->reads_narrower ? DECIMAL_MAX_PRECISION : 0))
		return false;
	for (size_t i = 0; i < sizeof decimal_rules / sizeof decimal_rules[0]; i++)
	{
		if (decimal_rules[i].from == source->layout &&
			decimal_rules[i].to == lake_type_layout(type))
		{
			conversion->convert = digits == 0 ? decimal_rules[i].convert : decimal_rules[i].rescale;
			conversion->factor = digits;
			return true;
		}
	}
	return false;
}

[[noreturn]] static void
throw_mismatch(LakeArena *arena, const ParquetField *source,
			   const LakeType *type)
{
	const char *path = source_path(arena, source);
	const char *wanted = lake_type_text(arena, type);
	const char *found = physical_names[source->physical];

	if (source->physical == PARQUET_FIXED_LEN_BYTE_ARRAY)
		found = lake_printf(arena, "%s(%d)", found, (int) source->type_length);
	if (source->logical == PARQUET_LOGICAL_DECIMAL)
		found = lake_printf(arena, "%s DECIMAL(%d,%d)", found,
							(int) source->precision, (int) source->scale);
	else
		found = lake_printf(arena, "%s%s", found,
							logical_names[source->logical]);
	lake_throw(LAKE_ERROR_CORRUPT,
			   "column \"%s\" is %s in the file and cannot be read as %s",
			   path, found, wanted);
}

const ParquetField *
conversion_relabel(const ParquetField *source, const LakeType *type, ParquetField *copy)
{
	if (!type->is_in_millis || source->physical != PARQUET_INT64 ||
		!(source->logical == PARQUET_LOGICAL_NONE ||
		  (source->logical == PARQUET_LOGICAL_TIMESTAMP && source->unit == PARQUET_MICROS &&
		   source->utc && type->kind == LAKE_TIMESTAMPTZ)))
		return source;
	*copy = *source;
	copy->logical = PARQUET_LOGICAL_TIMESTAMP;
	copy->unit = PARQUET_MILLIS;
	return copy;
}

void
conversion_find(Conversion *conversion, LakeArena *arena,
				const ParquetField *declared, const LakeType *type)
{
	ParquetField copy;
	const ParquetField *source = conversion_relabel(declared, type, &copy);
	bool		found = type->kind == LAKE_DECIMAL ?
		find_decimal_rule(conversion, source, type) :
		find_rule(conversion, source, type);

	if (!found)
		throw_mismatch(arena, source, type);
	if (!type->is_interval && type->duration_unit != 0 &&
		type->duration_unit != source->duration_unit)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Declare the column as interval.  Read any files that have numbers without a unit separately.",
						"the durations in column \"%s\" do not have the same unit in all files",
						source_path(arena, source));
	if (conversion->convert == convert_length &&
		source->physical == PARQUET_FIXED_LEN_BYTE_ARRAY)
	{
		if (source->type_length != conversion->factor)
			throw_mismatch(arena, source, type);
		conversion->convert = NULL;
	}
	conversion->checks_only = conversion->convert == convert_length ||
		conversion->convert == convert_unsigned_int ||
		conversion->convert == convert_unsigned_64;
}

/* Without a conversion to the type, factor is the size of a value. */
static uint32_t
convert_calendar(Conversion *conversion, const void *in, const uint8_t *nulls, uint32_t count,
				 void *out)
{
	uint32_t	done;

	if (conversion->to_type != NULL)
		count = conversion->to_type(conversion, in, nulls, count, out);
	else if (count > 0)
		memcpy(out, in, count * (size_t) conversion->factor);
	done = legacy_calendar_rebase(conversion->calendar, out, nulls, count);
	if (done < count)
		conversion->failure = CONVERSION_UNKNOWN_ZONE;
	return done;
}

void
conversion_set_calendar(Conversion *conversion, const LakeType *type, LegacyCalendar *calendar)
{
	if (conversion->convert == NULL)
		conversion->factor = (int64_t) vector_layout_width(lake_type_layout(type));
	conversion->calendar = calendar;
	conversion->to_type = conversion->convert;
	conversion->convert = convert_calendar;
}

void
conversion_throw(const Conversion *conversion, LakeArena *arena,
				 const ParquetField *source, const LakeType *type)
{
	const char *path = source_path(arena, source);
	LakeTypeKind kind = kind_without_zone(type);
	bool		is_interval = kind == LAKE_STRING &&
		(source->duration_unit != 0 || source->logical == PARQUET_LOGICAL_INTERVAL);
	const char *wanted = is_interval ? "interval" : lake_type_text(arena, type);
	bool		is_time = kind == LAKE_TIME || kind == LAKE_TIMESTAMP ||
		kind == LAKE_TIMESTAMP_NS || is_interval;

	if (conversion->failure == CONVERSION_LOSES_NANOSECONDS)
		lake_throw_hint(LAKE_ERROR_DATETIME,
						"Set lakefdw.truncate_nanoseconds to round them down to microseconds.",
						"column \"%s\" has a value with nanoseconds, which type %s cannot represent",
						path, wanted);
	if (conversion->failure == CONVERSION_UNKNOWN_ZONE)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Rewrite the file with Spark, setting spark.sql.parquet.datetimeRebaseModeInWrite and spark.sql.parquet.int96RebaseModeInWrite to CORRECTED.",
						"column \"%s\" has a timestamp in Spark's legacy calendar that is too old to convert for time zone \"%s\"",
						path, legacy_calendar_zone(conversion->calendar));
	if (conversion->failure == CONVERSION_WRONG_LENGTH)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "column \"%s\" has a value of the wrong length for type %s",
				   path, wanted);
	lake_throw(is_time ? LAKE_ERROR_DATETIME : LAKE_ERROR_OUT_OF_RANGE,
			   "column \"%s\" has a value that is out of range for type %s",
			   path, wanted);
}
