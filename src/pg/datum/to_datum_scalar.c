/*
 * Conversion of scalar column vectors to Datums.
 *
 * Each pair of types has a specialized loop, listed in converter_kinds[].
 * The pass-by-reference Datums of a batch share one allocation.  Those types
 * also have a function that builds a single Datum, which converter.c uses to
 * convert each dictionary entry only once.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "common/fe_memutils.h"
#include "common/int.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/uuid.h"

#include "base/bits.h"
#include "base/decimal.h"
#include "base/long_copy.h"
#include "base/text.h"
#include "pg/config/guc.h"
#include "pg/datum/numeric_build.h"
#include "pg/datum/to_datum_scalar.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"
#include "types/type.h"
#include "types/vector.h"

typedef struct ConverterKind
{
	LakeTypeKind kind;
	Oid			oid;
	VectorLayout layout;
	/* For by-reference types, this is not called on dictionary vectors. */
	ConvertRows convert;
	MakeDatum	make;			/* by-reference types only */
} ConverterKind;

/* ---- by-value types ---- */

static inline Datum
int2_datum(int64 value)
{
	if (unlikely(value < PG_INT16_MIN || value > PG_INT16_MAX))
		lake_throw(LAKE_ERROR_OUT_OF_RANGE,
				   "value %lld is out of range for type smallint",
				   (long long) value);
	return Int16GetDatum((int16) value);
}

static inline Datum
int4_datum(int64 value)
{
	if (unlikely(value < PG_INT32_MIN || value > PG_INT32_MAX))
		lake_throw(LAKE_ERROR_OUT_OF_RANGE,
				   "value %lld is out of range for type integer",
				   (long long) value);
	return Int32GetDatum((int32) value);
}

static inline Datum
unsigned_as_int8_datum(LakeInt128 value)
{
	if (unlikely(value > PG_INT64_MAX))
		lake_throw_hint(LAKE_ERROR_OUT_OF_RANGE, "Declare the column as numeric(20,0).",
						"value %llu is out of range for type bigint", (unsigned long long) value);
	return Int64GetDatum((int64) value);
}

/*
 * Does a stored value stand for an infinity?  A later one would be out of
 * order, and is rejected.
 */
static inline bool
is_infinite(const LakeType *type, int64 value, int64 units_per_day)
{
	if (likely(value > MINUS_INFINITY_DAY * units_per_day &&
			   value < INFINITY_DAY * units_per_day) ||
		!type->has_infinity)
		return false;
	if (value > INFINITY_DAY * units_per_day)
		lake_throw_hint(LAKE_ERROR_DATETIME,
						"Remove the table property lakefdw.infinity to read it. For plain Parquet files, increase sample_files to cover them all, and leave out those that lakefdw exported.",
						"date or timestamp is later than 70000-01-01, which stands for infinity");
	return value >= MINUS_INFINITY_DAY * units_per_day;
}

/* Converts days since 1970 to a date, checking the range. */
static inline Datum
date_datum(const LakeType *type, int64 days)
{
	int64		date = days - DAYS_1970_TO_2000;

	if (is_infinite(type, days, 1))
		return DateADTGetDatum(days < 0 ? DATEVAL_NOBEGIN : DATEVAL_NOEND);
	if (unlikely(!IS_VALID_DATE(date)))
		lake_throw(LAKE_ERROR_DATETIME,
				   "date %lld days from 1970-01-01 is out of range",
				   (long long) days);
	return DateADTGetDatum((DateADT) date);
}

static inline Datum
time_datum(int64 usecs)
{
	if (unlikely(usecs < 0 || usecs > USECS_PER_DAY))
		lake_throw(LAKE_ERROR_DATETIME,
				   "time of %lld microseconds is out of range",
				   (long long) usecs);
	return TimeADTGetDatum(usecs);
}

static pg_noinline void
throw_timestamp_range(int64 value, const char *unit)
{
	lake_throw(LAKE_ERROR_DATETIME,
			   "timestamp %lld %s from 1970-01-01 is out of range",
			   (long long) value, unit);
}

/* Converts microseconds since 1970 to a timestamp, checking the range. */
static inline Datum
timestamp_datum(const LakeType *type, int64 usecs)
{
	int64		timestamp;

	if (is_infinite(type, usecs, USECS_PER_DAY))
		return TimestampGetDatum(usecs < 0 ? DT_NOBEGIN : DT_NOEND);
	if (unlikely(pg_sub_s64_overflow(usecs, USECS_1970_TO_2000, &timestamp) ||
				 !IS_VALID_TIMESTAMP(timestamp)))
		throw_timestamp_range(usecs, "microseconds");
	return TimestampGetDatum(timestamp);
}

/* Converts nanoseconds since 1970, subject to lakefdw.truncate_nanoseconds. */
static inline Datum
timestamp_ns_datum(const LakeType *type, int64 nanos)
{
	int64		usecs = bits_floor_div(nanos, 1000);

	if (unlikely(usecs * 1000 != nanos && !lake_truncate_nanoseconds))
		lake_throw_hint(LAKE_ERROR_DATETIME,
						"Set lakefdw.truncate_nanoseconds to read it rounded down.",
						"timestamp %lld nanoseconds from 1970-01-01 is not a whole number of microseconds",
						(long long) nanos);
	return timestamp_datum(type, usecs);
}

static inline Datum
date_as_timestamp_datum(const LakeType *type, int64 days)
{
	int64		usecs;

	if (unlikely(pg_mul_s64_overflow(days, USECS_PER_DAY, &usecs)))
		throw_timestamp_range(days, "days");
	return timestamp_datum(type, usecs);
}

/*
 * Define the ConvertRows function of a pass-by-value type.  source is the C
 * type of the vector's values, and datum is an expression that converts
 * "value".
 */
#define BY_VALUE_ROWS(name, source, datum) \
static void \
name(ColumnConverter *converter, const LakeVector *vector, \
	 const uint32 *selection, uint32 count, MemoryContext context, \
	 Datum *values, const bool *nulls) \
{ \
	const uint32 *codes = vector->codes; \
	const source *in = vector->dict != NULL ? \
		vector->dict->values : vector->values; \
\
	for (uint32 i = 0; i < count; i++) \
	{ \
		source		value; \
\
		values[i] = 0; \
		if (nulls[i]) \
			continue; \
		value = in[codes != NULL ? codes[selection[i]] : selection[i]]; \
		values[i] = (datum); \
	} \
}

BY_VALUE_ROWS(bool_rows, uint8, BoolGetDatum(value != 0))
BY_VALUE_ROWS(int_as_int2_rows, int32, int2_datum(value))
BY_VALUE_ROWS(int_rows, int32, Int32GetDatum(value))
BY_VALUE_ROWS(int_as_int8_rows, int32, Int64GetDatum(value))
BY_VALUE_ROWS(int_as_float8_rows, int32, Float8GetDatum(value))
BY_VALUE_ROWS(long_as_int2_rows, int64, int2_datum(value))
BY_VALUE_ROWS(long_as_int4_rows, int64, int4_datum(value))
BY_VALUE_ROWS(long_rows, int64, Int64GetDatum(value))
BY_VALUE_ROWS(unsigned_as_int8_rows, LakeInt128, unsigned_as_int8_datum(value))
BY_VALUE_ROWS(float_rows, float, Float4GetDatum(value))
BY_VALUE_ROWS(float_as_float8_rows, float, Float8GetDatum(value))
BY_VALUE_ROWS(double_rows, double, Float8GetDatum(value))
BY_VALUE_ROWS(date_rows, int32, date_datum(converter->type, value))
BY_VALUE_ROWS(date_as_timestamp_rows, int32, date_as_timestamp_datum(converter->type, value))
BY_VALUE_ROWS(time_rows, int64, time_datum(value))
BY_VALUE_ROWS(timestamp_rows, int64, timestamp_datum(converter->type, value))
BY_VALUE_ROWS(timestamp_ns_rows, int64, timestamp_ns_datum(converter->type, value))

/* ---- by-reference types ---- */

static pg_noinline void
throw_decimal_digits(const LakeType *type)
{
	lake_throw(LAKE_ERROR_CORRUPT, "decimal value has more than %d digits",
			   type->precision);
}

static inline void
build_decimal64(const ColumnConverter *converter, void *dst, int64 value)
{
	const LakeType *type = converter->type;

	if (unlikely(value >= converter->decimal_limit ||
				 value <= -converter->decimal_limit))
		throw_decimal_digits(type);
	numeric_build64(dst, value, type->scale);
}

static inline void
build_decimal128(const ColumnConverter *converter, void *dst,
				 LakeInt128 value)
{
	const LakeType *type = converter->type;

	if (unlikely(!decimal_fits(value, type->precision)))
		throw_decimal_digits(type);
	numeric_build128(dst, value, type->scale);
}

static inline void
build_int(const ColumnConverter *converter, void *dst, int64 value)
{
	numeric_build64(dst, value, 0);
}

static inline void
build_uuid(const ColumnConverter *converter, void *dst, LakeBytes value)
{
	if (unlikely(value.len != UUID_LEN))
		lake_throw(LAKE_ERROR_CORRUPT, "uuid value has %zu bytes, not %d",
				   value.len, UUID_LEN);
	memcpy(dst, value.data, UUID_LEN);
}

/*
 * Define the ConvertRows and MakeDatum functions of a pass-by-reference type.
 * build writes one value of at most size bytes.
 */
#define FIXED_SIZE_ROWS(name, source, size, build) \
static void \
name##_rows(ColumnConverter *converter, const LakeVector *vector, \
			const uint32 *selection, uint32 count, MemoryContext context, \
			Datum *values, const bool *nulls) \
{ \
	const source *in = vector->values; \
	char	   *out = lake_alloc_raw(lake_arena_of(context), (Size) count * (size)); \
\
	for (uint32 i = 0; i < count; i++) \
	{ \
		values[i] = 0; \
		if (nulls[i]) \
			continue; \
		build(converter, out, in[selection[i]]); \
		values[i] = PointerGetDatum(out); \
		out += (size); \
	} \
} \
\
static Datum \
name##_make(const ColumnConverter *converter, const void *value) \
{ \
	char	   *out = palloc(size); \
\
	build(converter, out, *(const source *) value); \
	return PointerGetDatum(out); \
}

FIXED_SIZE_ROWS(int_as_numeric, int32, NUMERIC_BUILD64_SIZE, build_int)
FIXED_SIZE_ROWS(long_as_numeric, int64, NUMERIC_BUILD64_SIZE, build_int)
FIXED_SIZE_ROWS(decimal64, int64, NUMERIC_BUILD64_SIZE, build_decimal64)
FIXED_SIZE_ROWS(decimal128, LakeInt128, NUMERIC_BUILD128_SIZE, build_decimal128)
FIXED_SIZE_ROWS(uuid, LakeBytes, UUID_LEN, build_uuid)

/* Returns a value's size including the varlena header, checking the limit. */
static inline Size
varlena_size(LakeBytes value)
{
	if (unlikely(value.len > MaxAllocSize - VARHDRSZ))
		lake_throw(LAKE_ERROR_LIMIT,
				   "value of %zu bytes exceeds the maximum field size",
				   value.len);
	return value.len + VARHDRSZ;
}

/* Bytes of a long value that are handled between two checks for interrupts */
#define STEP_BYTES ((size_t) 4 << 20)

static inline void
copy_data(void *varlena, LakeBytes value)
{
	if (likely(value.len > 0 && value.len <= STEP_BYTES))
		memcpy((char *) varlena + VARHDRSZ, value.data, value.len);
	else if (value.len > 0)
		long_copy((char *) varlena + VARHDRSZ, value.data, value.len);
}

static inline void
build_varlena(void *dst, LakeBytes value)
{
	SET_VARSIZE(dst, value.len + VARHDRSZ);
	copy_data(dst, value);
}

/*
 * Sets converter->done to the number of rows that fit the budget, and returns the aligned size of
 * their varlenas.
 */
static Size
fit_rows(ColumnConverter *converter, const LakeBytes *in, const uint32 *selection, uint32 count,
		 const bool *nulls)
{
	Size		total = 0;
	uint32		done = 0;

	for (; done < count && (total < converter->budget || done == 0); done++)
	{
		if (!nulls[done])
			total += INTALIGN(varlena_size(in[selection[done]]));
	}
	converter->done = done;
	return total;
}

/* Copies byte strings to varlenas until the memory budget is exhausted. */
static void
bytes_rows(ColumnConverter *converter, const LakeVector *vector,
		   const uint32 *selection, uint32 count, MemoryContext context,
		   Datum *values, const bool *nulls)
{
	const LakeBytes *in = vector->values;
	Size		total = fit_rows(converter, in, selection, count, nulls);
	char	   *out = lake_alloc_raw(lake_arena_of(context), total);

	count = converter->done;
	for (uint32 i = 0; i < count; i++)
	{
		LakeBytes	value;

		values[i] = 0;
		if (nulls[i])
			continue;
		value = in[selection[i]];
		build_varlena(out, value);
		values[i] = PointerGetDatum(out);
		out += INTALIGN(value.len + VARHDRSZ);
	}
}

static Datum
bytes_make(const ColumnConverter *converter, const void *value)
{
	LakeBytes	bytes = *(const LakeBytes *) value;
	void	   *out = lake_alloc_raw(lake_current_arena(), varlena_size(bytes));

	build_varlena(out, bytes);
	return PointerGetDatum(out);
}

/*
 * Is the text ASCII without NUL?  This tests eight bytes at a time, and lets
 * most strings skip full UTF-8 validation.
 */
static inline bool
text_is_plain(LakeBytes text)
{
	const uint64 ones = UINT64CONST(0x0101010101010101);
	const uint64 highs = UINT64CONST(0x8080808080808080);
	uint64		word;
	uint64		flags = 0;

	if (text.len < sizeof word)
	{
		for (size_t i = 0; i < text.len; i++)
			flags |= (uint8) (text.data[i] - 1) | text.data[i];
		return flags < 0x80;
	}
	for (size_t i = 0; i < text.len - sizeof word; i += sizeof word)
	{
		word = bits_load_u64le(text.data + i);
		flags |= (word - ones) | word;
	}

	/*
	 * The last word overlaps, because a loop over single bytes is hard to
	 * predict.
	 */
	word = bits_load_u64le(text.data + text.len - sizeof word);
	return ((flags | (word - ones) | word) & highs) == 0;
}

/* Validates text in steps that end between two characters. */
static pg_noinline void
validate_text(LakeBytes text)
{
	while (text.len > 0)
	{
		size_t		len = Min(text.len, STEP_BYTES);

		for (int i = 0; i < 3 && len < text.len && (text.data[len] & 0xc0) == 0x80; i++)
			len++;
		if (!text_is_valid((LakeBytes) {text.data, len}))
			lake_throw(LAKE_ERROR_ENCODING,
					   "text value is not valid UTF-8 or contains a NUL");
		text.data += len;
		text.len -= len;
		if (text.len > 0)
			lake_check_interrupts();
	}
}

void
text_check(LakeBytes text)
{
	if (!text_is_plain(text))
		validate_text(text);
}

/*
 * ConvertRows function for strings in a UTF-8 database.  It validates all copies at once, with
 * spaces in place of their headers and padding, because the ends of strings cannot be predicted.
 */
static void
text_rows(ColumnConverter *converter, const LakeVector *vector,
		  const uint32 *selection, uint32 count, MemoryContext context,
		  Datum *values, const bool *nulls)
{
	const LakeBytes *in = vector->values;
	Size		total = fit_rows(converter, in, selection, count, nulls);
	char	   *start = lake_alloc_raw(lake_arena_of(context), total);
	char	   *out = start;

	count = converter->done;
	for (uint32 i = 0; i < count; i++)
	{
		Size		size;

		values[i] = nulls[i] ? 0 : PointerGetDatum(out);
		if (nulls[i])
			continue;
		size = INTALIGN(in[selection[i]].len + VARHDRSZ);
		memset(out + size - ALIGNOF_INT, ' ', ALIGNOF_INT);
		memset(out, ' ', VARHDRSZ);
		copy_data(out, in[selection[i]]);
		out += size;
	}
	validate_text((LakeBytes) {(const uint8 *) start, total});
	for (uint32 i = 0; i < count; i++)
	{
		if (!nulls[i])
			SET_VARSIZE(DatumGetPointer(values[i]), in[selection[i]].len + VARHDRSZ);
	}
}

Datum
text_make(const ColumnConverter *converter, const void *value)
{
	LakeBytes	text = *(const LakeBytes *) value;
	const char *converted;

	text_check(text);
	if (GetDatabaseEncoding() == PG_UTF8)
		return bytes_make(converter, value);
	lake_arena_expect(lake_current_arena(), 2 * varlena_size(text));
	converted = pg_any_to_server((const char *) text.data, (int) text.len,
								 PG_UTF8);
	if (converted == (const char *) text.data)
		return bytes_make(converter, value);
	return PointerGetDatum(cstring_to_text(converted));
}

void
converter_make_rows(ColumnConverter *converter, const LakeVector *vector,
					const uint32 *selection, uint32 count, MemoryContext context,
					Datum *values, const bool *nulls)
{
	MemoryContext caller = MemoryContextSwitchTo(context);

	for (uint32 i = 0; i < count; i++)
	{
		values[i] = nulls[i] ? 0 :
			converter->make(converter, vector_value(vector, selection[i]));
		if (!converter_charge_row(converter, values[i], i))
			break;
	}
	MemoryContextSwitchTo(caller);
}

/* ---- choosing a converter ---- */

static const ConverterKind converter_kinds[] = {
	{LAKE_BOOLEAN, BOOLOID, VECTOR_BOOL, bool_rows, NULL},
	{LAKE_INT, INT2OID, VECTOR_I32, int_as_int2_rows, NULL},
	{LAKE_INT, INT4OID, VECTOR_I32, int_rows, NULL},
	{LAKE_INT, INT8OID, VECTOR_I32, int_as_int8_rows, NULL},
	{LAKE_INT, FLOAT8OID, VECTOR_I32, int_as_float8_rows, NULL},
	{LAKE_INT, NUMERICOID, VECTOR_I32, int_as_numeric_rows,
	int_as_numeric_make},
	{LAKE_LONG, INT2OID, VECTOR_I64, long_as_int2_rows, NULL},
	{LAKE_LONG, INT4OID, VECTOR_I64, long_as_int4_rows, NULL},
	{LAKE_LONG, INT8OID, VECTOR_I64, long_rows, NULL},
	{LAKE_LONG, NUMERICOID, VECTOR_I64, long_as_numeric_rows,
	long_as_numeric_make},
	{LAKE_FLOAT, FLOAT4OID, VECTOR_F32, float_rows, NULL},
	{LAKE_FLOAT, FLOAT8OID, VECTOR_F32, float_as_float8_rows, NULL},
	{LAKE_DOUBLE, FLOAT8OID, VECTOR_F64, double_rows, NULL},
	/* Decimals use 64 bits up to precision 18, otherwise 128 bits. */
	{LAKE_DECIMAL, NUMERICOID, VECTOR_I64, decimal64_rows, decimal64_make},
	{LAKE_DECIMAL, NUMERICOID, VECTOR_I128, decimal128_rows, decimal128_make},
	{LAKE_DECIMAL, INT8OID, VECTOR_I128, unsigned_as_int8_rows, NULL},
	{LAKE_DATE, DATEOID, VECTOR_I32, date_rows, NULL},
	{LAKE_DATE, TIMESTAMPOID, VECTOR_I32, date_as_timestamp_rows, NULL},
	{LAKE_TIME, TIMEOID, VECTOR_I64, time_rows, NULL},
	{LAKE_TIMESTAMP, TIMESTAMPOID, VECTOR_I64, timestamp_rows, NULL},
	{LAKE_TIMESTAMPTZ, TIMESTAMPTZOID, VECTOR_I64, timestamp_rows, NULL},
	{LAKE_TIMESTAMP_NS, TIMESTAMPOID, VECTOR_I64, timestamp_ns_rows, NULL},
	{LAKE_TIMESTAMPTZ_NS, TIMESTAMPTZOID, VECTOR_I64, timestamp_ns_rows, NULL},
	{LAKE_STRING, TEXTOID, VECTOR_BYTES, text_rows, text_make},
	{LAKE_STRING, VARCHAROID, VECTOR_BYTES, text_rows, text_make},
	{LAKE_STRING, BPCHAROID, VECTOR_BYTES, text_rows, text_make},
	{LAKE_STRING, BYTEAOID, VECTOR_BYTES, bytes_rows, bytes_make},
	{LAKE_UUID, UUIDOID, VECTOR_BYTES, uuid_rows, uuid_make},
	{LAKE_FIXED, BYTEAOID, VECTOR_BYTES, bytes_rows, bytes_make},
	{LAKE_BINARY, BYTEAOID, VECTOR_BYTES, bytes_rows, bytes_make},
	{LAKE_GEOMETRY, BYTEAOID, VECTOR_BYTES, bytes_rows, bytes_make},
	{LAKE_GEOGRAPHY, BYTEAOID, VECTOR_BYTES, bytes_rows, bytes_make},
};

/* Looks up the converter for a pair of types, which must exist. */
static const ConverterKind *
find_kind(const LakeType *type, Oid oid)
{
	for (size_t i = 0; i < lengthof(converter_kinds); i++)
	{
		const ConverterKind *kind = &converter_kinds[i];

		if (kind->kind != type->kind || kind->oid != oid)
			continue;
		if (type->kind == LAKE_DECIMAL && type->precision > 18 &&
			kind->layout == VECTOR_I64)
			continue;
		return kind;
	}
	elog(ERROR, "no converter from lake type %d to type %u", type->kind, oid);
}

void
converter_init_scalar(ColumnConverter *converter, MemoryContext context, Oid base)
{
	const LakeType *type = converter->type;
	const ConverterKind *kind = find_kind(type, base);

	converter->layout = kind->layout;
	converter->convert = kind->convert;
	converter->make = kind->make;
	if (type->kind == LAKE_STRING && GetDatabaseEncoding() != PG_UTF8)
		converter->convert = converter_make_rows;
	if (kind->layout == VECTOR_I64 && type->kind == LAKE_DECIMAL)
		converter->decimal_limit = (int64) decimal_power10(type->precision);
	if (kind->make != NULL)
		converter->dict_context =
			AllocSetContextCreate(context, "lake dictionary",
								  ALLOCSET_DEFAULT_SIZES);
}
