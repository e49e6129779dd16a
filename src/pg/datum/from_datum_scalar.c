/*
 * Appending scalar Datums to vectors; the inverse of to_datum_scalar.c.
 *
 * A value that the lake type cannot represent exactly raises an error, even
 * where a PostgreSQL cast would round or truncate it.  This code runs for
 * every value written, so each pair of types has a specialized WriteDatum
 * function, listed in writer_kinds[].
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "common/int.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/datetime.h"
#include "utils/timestamp.h"
#include "utils/uuid.h"

#include "base/decimal.h"
#include "pg/datum/from_datum_scalar.h"
#include "pg/datum/numeric_build.h"
#include "pg/datum/value_from_datum.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"

/* Like PG_DETOAST_DATUM_PACKED, but without a call in the usual case. */
static inline struct varlena *
detoast_packed(Datum datum)
{
	struct varlena *value = (struct varlena *) DatumGetPointer(datum);

	if (unlikely(VARATT_IS_COMPRESSED(value) || VARATT_IS_EXTERNAL(value)))
		return pg_detoast_datum_packed(value);
	return value;
}

/* ---- errors ---- */

/* Formats a lake type for a message. */
static const char *
type_text(const LakeType *type)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	return name_from_lake(lake_type_text(arena, type));
}

/* Reports that a number, given as text, does not fit the lake type. */
[[noreturn]] static void
writer_throw_range(const char *name, const LakeType *type, const char *value)
{
	ereport(ERROR,
			errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
			errmsg("value %s in column \"%s\" cannot be represented in lake type %s",
				   value, name, type_text(type)));
}

static pg_noinline void
throw_datetime(const DatumWriter *writer, const char *value)
{
	ereport(ERROR,
			errcode(ERRCODE_DATETIME_FIELD_OVERFLOW),
			errmsg("value %s in column \"%s\" cannot be represented in lake type %s",
				   value, writer->name, type_text(writer->type)));
}

static pg_noinline void
throw_timestamp(const DatumWriter *writer, Timestamp value)
{
	Datum		text = DirectFunctionCall1(timestamp_out,
										   TimestampGetDatum(value));

	throw_datetime(writer, DatumGetCString(text));
}

/* ---- numbers ---- */

static void
write_bool(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_bool(out, DatumGetBool(datum));
}

static void
write_int_from_int2(const DatumWriter *writer, Datum datum,
					VectorBuilder *out)
{
	vector_append_i32(out, DatumGetInt16(datum));
}

static inline void
write_int(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_i32(out, DatumGetInt32(datum));
}

static void
write_long_from_int2(const DatumWriter *writer, Datum datum,
					 VectorBuilder *out)
{
	vector_append_i64(out, DatumGetInt16(datum));
}

static void
write_long_from_int4(const DatumWriter *writer, Datum datum,
					 VectorBuilder *out)
{
	vector_append_i64(out, DatumGetInt32(datum));
}

static inline void
write_long(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_i64(out, DatumGetInt64(datum));
}

/* Appends an integer as an int or long. */
static void
writer_put_integer(const char *name, const LakeType *type, int64 value,
				   VectorBuilder *out)
{
	if (type->kind == LAKE_LONG)
		vector_append_i64(out, value);
	else if (value >= PG_INT32_MIN && value <= PG_INT32_MAX)
		vector_append_i32(out, (int32) value);
	else
		writer_throw_range(name, type, psprintf(INT64_FORMAT, value));
}

static void
write_int_from_int8(const DatumWriter *writer, Datum datum,
					VectorBuilder *out)
{
	writer_put_integer(writer->name, writer->type, DatumGetInt64(datum), out);
}

/* Accepts only whole numbers in the range of int32. */
static void
write_int_from_float8(const DatumWriter *writer, Datum datum,
					  VectorBuilder *out)
{
	double		value = DatumGetFloat8(datum);

	if (!(value >= PG_INT32_MIN && value <= PG_INT32_MAX) ||
		value != floor(value))
		writer_throw_range(writer->name, writer->type,
						   DatumGetCString(DirectFunctionCall1(float8out,
															   datum)));
	vector_append_i32(out, (int32) value);
}

/* NaN is valid in both types; its payload need not be preserved. */
void
writer_put_float(const char *name, const LakeType *type, double value,
				 VectorBuilder *out)
{
	if (type->kind == LAKE_DOUBLE)
		vector_append_f64(out, value);
	else if ((float) value == value || isnan(value))
		vector_append_f32(out, (float) value);
	else
		writer_throw_range(name, type,
						   DatumGetCString(DirectFunctionCall1(float8out,
															   Float8GetDatum(value))));
}

static void
write_float(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_f32(out, DatumGetFloat4(datum));
}

static void
write_float_from_float8(const DatumWriter *writer, Datum datum,
						VectorBuilder *out)
{
	writer_put_float(writer->name, writer->type, DatumGetFloat8(datum), out);
}

static void
write_double(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_f64(out, DatumGetFloat8(datum));
}

static pg_noinline void
throw_numeric(const char *name, const LakeType *type, Numeric numeric)
{
	Datum		text = DirectFunctionCall1(numeric_out,
										   NumericGetDatum(numeric));

	writer_throw_range(name, type, DatumGetCString(text));
}

void
writer_put_numeric(const char *name, const LakeType *type, Numeric numeric,
				   VectorBuilder *out)
{
	LakeInt128	value = 0;
	bool		is_decimal = type->kind == LAKE_DECIMAL;

	if (numeric_to_scaled(numeric, is_decimal ? type->scale : 0,
						  &value) != VALUE_EXACT)
		throw_numeric(name, type, numeric);
	if (is_decimal)
	{
		if (!decimal_fits(value, type->precision))
			throw_numeric(name, type, numeric);
		if (type->precision <= 18)
			vector_append_i64(out, (int64) value);
		else
			vector_append_i128(out, value);
		return;
	}
	if (value < PG_INT64_MIN || value > PG_INT64_MAX)
		throw_numeric(name, type, numeric);
	writer_put_integer(name, type, (int64) value, out);
}

static pg_noinline void
write_numeric(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	writer_put_numeric(writer->name, writer->type, DatumGetNumeric(datum),
					   out);
}

/* Fast path for decimals with a precision of at most 18. */
static inline void
write_short_decimal(const DatumWriter *writer, Datum datum,
					VectorBuilder *out)
{
	struct varlena *value = detoast_packed(datum);
	int64		scaled;

	if (likely(numeric_to_scaled64(value, writer->type->scale, &scaled)) &&
		likely(scaled < writer->limit && scaled > -writer->limit))
		vector_append_i64(out, scaled);
	else
		write_numeric(writer, datum, out);
}

/* ---- dates and times ---- */

/* Returns the day that stands for an infinity.  Rejects any other date or timestamp. */
static pg_noinline int64
infinite_day(const DatumWriter *writer, PGFunction output, Datum datum)
{
	const char *text = DatumGetCString(DirectFunctionCall1(output, datum));

	if (!writer->type->has_infinity || (strcmp(text, EARLY) != 0 && strcmp(text, LATE) != 0))
		throw_datetime(writer, text);
	return strcmp(text, EARLY) == 0 ? MINUS_INFINITY_DAY : INFINITY_DAY;
}

static inline void
write_date(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	DateADT		date = DatumGetDateADT(datum);
	int64		days = (int64) date + DAYS_1970_TO_2000;

	if (unlikely(DATE_NOT_FINITE(date) || (days >= INFINITY_DAY && writer->type->has_infinity)))
		days = infinite_day(writer, date_out, datum);
	vector_append_i32(out, (int32) days);
}

/* Accepts only timestamps that fall on midnight. */
static void
write_date_from_timestamp(const DatumWriter *writer, Datum datum,
						  VectorBuilder *out)
{
	Timestamp	timestamp = DatumGetTimestamp(datum);

	if (!TIMESTAMP_NOT_FINITE(timestamp) && timestamp % USECS_PER_DAY != 0)
		throw_timestamp(writer, timestamp);
	write_date(writer, DirectFunctionCall1(timestamp_date, datum), out);
}

/* PostgreSQL allows 24:00:00, but Iceberg does not. */
static void
write_time(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	TimeADT		time = DatumGetTimeADT(datum);

	if (unlikely(time >= USECS_PER_DAY))
		throw_datetime(writer, "24:00:00");
	vector_append_i64(out, time);
}

/* Converts to microseconds since 1970. */
static inline int64
unix_usecs(const DatumWriter *writer, Timestamp timestamp)
{
	int64		usecs = 0;

	if (unlikely(TIMESTAMP_NOT_FINITE(timestamp) ||
				 pg_add_s64_overflow(timestamp, USECS_1970_TO_2000, &usecs) ||
				 (usecs >= INFINITY_DAY * USECS_PER_DAY && writer->type->has_infinity)))
		usecs = infinite_day(writer, timestamp_out, TimestampGetDatum(timestamp)) * USECS_PER_DAY;
	return usecs;
}

static inline void
write_timestamp(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	vector_append_i64(out, unix_usecs(writer, DatumGetTimestamp(datum)));
}

static void
write_timestamp_ns(const DatumWriter *writer, Datum datum,
				   VectorBuilder *out)
{
	Timestamp	timestamp = DatumGetTimestamp(datum);
	int64		nanos;

	if (unlikely(pg_mul_s64_overflow(unix_usecs(writer, timestamp), 1000,
									 &nanos)))
		throw_timestamp(writer, timestamp);
	vector_append_i64(out, nanos);
}

/* ---- bytes ---- */

void
writer_put_text(const char *data, int len, VectorBuilder *out)
{
	const char *utf8 = pg_server_to_any(data, len, PG_UTF8);
	LakeBytes	bytes = {(const uint8 *) utf8, len};

	if (utf8 != data)
		bytes.len = strlen(utf8);
	vector_append_bytes(out, bytes);
}

static void
write_text(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	text	   *value = DatumGetTextPP(datum);

	writer_put_text(VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value), out);
}

/* Fast path for text that needs no encoding conversion. */
static inline void
write_utf8(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	text	   *value = detoast_packed(datum);
	LakeBytes	bytes = {
		(const uint8 *) VARDATA_ANY(value),
		VARSIZE_ANY_EXHDR(value)
	};

	vector_append_bytes(out, bytes);
}

/* An Iceberg string must be valid UTF-8, but may contain NUL. */
static void
write_string_from_bytea(const DatumWriter *writer, Datum datum,
						VectorBuilder *out)
{
	bytea	   *value = DatumGetByteaPP(datum);
	const char *data = VARDATA_ANY(value);
	int			size = VARSIZE_ANY_EXHDR(value);

	for (int i = 0; i < size;)
	{
		int			length = (int) strnlen(data + i, size - i);

		(void) pg_verify_mbstr(PG_UTF8, data + i, length, false);
		i += length + 1;
	}
	write_utf8(writer, PointerGetDatum(value), out);
}

/* Strips trailing spaces, as the cast from char(n) to text does. */
static void
write_bpchar(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	BpChar	   *value = DatumGetBpCharPP(datum);
	char	   *data = VARDATA_ANY(value);

	writer_put_text(data, bpchartruelen(data, VARSIZE_ANY_EXHDR(value)), out);
}

static void
write_uuid(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	LakeBytes	bytes = {DatumGetUUIDP(datum)->data, UUID_LEN};

	vector_append_bytes(out, bytes);
}

void
writer_put_bytes(const char *name, const LakeType *type, LakeBytes bytes,
				 VectorBuilder *out)
{
	if (type->kind == LAKE_FIXED && bytes.len != (size_t) type->length)
		ereport(ERROR,
				errcode(bytes.len > (size_t) type->length ?
						ERRCODE_STRING_DATA_RIGHT_TRUNCATION :
						ERRCODE_STRING_DATA_LENGTH_MISMATCH),
				errmsg("value of %zu bytes in column \"%s\" has the wrong length for lake type %s",
					   bytes.len, name, type_text(type)));
	vector_append_bytes(out, bytes);
}

static void
write_bytes(const DatumWriter *writer, Datum datum, VectorBuilder *out)
{
	bytea	   *value = DatumGetByteaPP(datum);
	LakeBytes	bytes = {
		(const uint8 *) VARDATA_ANY(value),
		VARSIZE_ANY_EXHDR(value)
	};

	writer_put_bytes(writer->name, writer->type, bytes, out);
}

/* ---- whole rows ---- */

/* The most common writers are inlined, since an indirect call costs more than they do. */
__attribute__((flatten))
void
datum_writer_put_row(const ColumnWriter *columns, int count, const Datum *values,
					 const bool *nulls, VectorBuilder *builders)
{
	for (const ColumnWriter *column = columns; column < columns + count; column++)
	{
		const DatumWriter *writer = column->writer;
		VectorBuilder *out = &builders[column->field];
		Datum		datum = values[column->attribute];

		if (unlikely(nulls[column->attribute]))
			datum_writer_put(writer, datum, true, out);
		else if (writer->write == write_utf8)
			write_utf8(writer, datum, out);
		else if (writer->write == write_long)
			write_long(writer, datum, out);
		else if (writer->write == write_short_decimal)
			write_short_decimal(writer, datum, out);
		else if (writer->write == write_int)
			write_int(writer, datum, out);
		else if (writer->write == write_date)
			write_date(writer, datum, out);
		else if (writer->write == write_timestamp)
			write_timestamp(writer, datum, out);
		else
			writer->write(writer, datum, out);
	}
}

__attribute__((flatten))
void
datum_writer_put_column(const DatumWriter *writer, const Datum *values, const bool *nulls,
						uint32 count, VectorBuilder *out)
{
#define PUT_ALL(function) \
	for (uint32 i = 0; i < count; i++) \
	{ \
		if (nulls != NULL && nulls[i]) \
			datum_writer_put(writer, 0, true, out); \
		else \
			function(writer, values[i], out); \
	}

	if (writer->write == write_utf8)
		PUT_ALL(write_utf8)
	else if (writer->write == write_long)
		PUT_ALL(write_long)
	else if (writer->write == write_int)
		PUT_ALL(write_int)
	else if (writer->write == write_float)
		PUT_ALL(write_float)
	else
		PUT_ALL(writer->write)
}

bool
datum_writer_copies_numbers(const DatumWriter *writer)
{
	return writer->write == write_int || writer->write == write_long ||
		writer->write == write_float || writer->write == write_double;
}

/* ---- choosing a writer ---- */

static const struct
{
	LakeTypeKind kind;
	Oid			oid;
	WriteDatum	write;
}			writer_kinds[] = {
	{LAKE_BOOLEAN, BOOLOID, write_bool},
	{LAKE_INT, INT2OID, write_int_from_int2},
	{LAKE_INT, INT4OID, write_int},
	{LAKE_INT, INT8OID, write_int_from_int8},
	{LAKE_INT, FLOAT8OID, write_int_from_float8},
	{LAKE_INT, NUMERICOID, write_numeric},
	{LAKE_LONG, INT2OID, write_long_from_int2},
	{LAKE_LONG, INT4OID, write_long_from_int4},
	{LAKE_LONG, INT8OID, write_long},
	{LAKE_LONG, NUMERICOID, write_numeric},
	{LAKE_FLOAT, FLOAT4OID, write_float},
	{LAKE_FLOAT, FLOAT8OID, write_float_from_float8},
	{LAKE_DOUBLE, FLOAT8OID, write_double},
	{LAKE_DECIMAL, NUMERICOID, write_numeric},
	{LAKE_DATE, DATEOID, write_date},
	{LAKE_DATE, TIMESTAMPOID, write_date_from_timestamp},
	{LAKE_TIME, TIMEOID, write_time},
	{LAKE_TIMESTAMP, TIMESTAMPOID, write_timestamp},
	{LAKE_TIMESTAMPTZ, TIMESTAMPTZOID, write_timestamp},
	{LAKE_TIMESTAMP_NS, TIMESTAMPOID, write_timestamp_ns},
	{LAKE_TIMESTAMPTZ_NS, TIMESTAMPTZOID, write_timestamp_ns},
	{LAKE_STRING, TEXTOID, write_text},
	{LAKE_STRING, VARCHAROID, write_text},
	{LAKE_STRING, BPCHAROID, write_bpchar},
	{LAKE_STRING, BYTEAOID, write_string_from_bytea},
	{LAKE_UUID, UUIDOID, write_uuid},
	{LAKE_FIXED, BYTEAOID, write_bytes},
	{LAKE_BINARY, BYTEAOID, write_bytes},
};

void
datum_writer_init_scalar(DatumWriter *writer, Oid base)
{
	const LakeType *type = writer->type;

	for (size_t i = 0; i < lengthof(writer_kinds); i++)
	{
		if (writer_kinds[i].kind == type->kind &&
			writer_kinds[i].oid == base)
			writer->write = writer_kinds[i].write;
	}
	if (writer->write == NULL)
		elog(ERROR, "no writer from type %u to lake type %d", base, type->kind);
	if (writer->write == write_text && GetDatabaseEncoding() == PG_UTF8)
		writer->write = write_utf8;
	if (type->kind == LAKE_DECIMAL && type->precision <= 18)
	{
		writer->limit = (int64) decimal_power10(type->precision);
		writer->write = write_short_decimal;
	}
}
