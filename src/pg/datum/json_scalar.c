/*
 * Representation of scalar lake values in jsonb.
 *
 * Numbers lose no precision, and types that JSON lacks become strings.
 * Non-finite floats are "NaN", "Infinity" and "-Infinity".  Dates and times
 * use ISO 8601, without trailing zeros in the fraction and with the suffix
 * +00:00 for timestamptz.  Binary values use bytea's hex format.
 */
#include "postgres.h"

#include <math.h>

#include "common/shortest_dec.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "base/bits.h"
#include "base/sort.h"
#include "base/text.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/numeric_build.h"
#include "pg/datum/to_datum_scalar.h"
#include "pg/util/compat_json.h"
#include "pg/util/runtime_pg.h"
#include "runtime/interrupts.h"

#define HEX_STEP	((Size) 1 << 20)
#define FEW_PAIRS	1024

/* Stores a copy of an ASCII string. */
static void
set_text(JsonbValue *json, const char *text)
{
	json->type = jbvString;
	json->val.string.val = pstrdup(text);
	json->val.string.len = (int) strlen(text);
}

void
json_set_bool(JsonbValue *json, bool value)
{
	json->type = jbvBool;
	json->val.boolean = value;
}

void
json_set_integer(JsonbValue *json, int64 value)
{
	json->type = jbvNumeric;
	json->val.numeric = palloc(NUMERIC_BUILD64_SIZE);
	numeric_build64(json->val.numeric, value, 0);
}

void
json_set_decimal(JsonbValue *json, LakeInt128 value, int scale)
{
	json->type = jbvNumeric;
	json->val.numeric = palloc(NUMERIC_BUILD128_SIZE);
	numeric_build128(json->val.numeric, value, scale);
}

/* Stores a float; text is its shortest representation that round-trips. */
static void
set_float(JsonbValue *json, const char *text, double value)
{
	if (isnan(value))
		set_text(json, "NaN");
	else if (isinf(value))
		set_text(json, value > 0 ? "Infinity" : "-Infinity");
	else
	{
		json->type = jbvNumeric;
		json->val.numeric =
			DatumGetNumeric(DirectFunctionCall3(numeric_in,
												CStringGetDatum(text),
												ObjectIdGetDatum(InvalidOid),
												Int32GetDatum(-1)));
	}
}

void
json_set_float(JsonbValue *json, float value)
{
	char		text[FLOAT_SHORTEST_DECIMAL_LEN];

	float_to_shortest_decimal_buf(value, text);
	set_float(json, text, value);
}

void
json_set_double(JsonbValue *json, double value)
{
	char		text[DOUBLE_SHORTEST_DECIMAL_LEN];

	double_to_shortest_decimal_buf(value, text);
	set_float(json, text, value);
}

void
json_set_string(JsonbValue *json, LakeBytes text)
{
	const char *converted;

	text_check(text);
	if (text.len > JENTRY_OFFLENMASK)
		lake_throw(LAKE_ERROR_LIMIT,
				   "string of %zu bytes is too long for jsonb", text.len);
	json->type = jbvString;
	json->val.string.val = text.len == 0 ? "" : (char *) text.data;
	json->val.string.len = (int) text.len;
	if (text.len == 0 || GetDatabaseEncoding() == PG_UTF8)
		return;
	converted = pg_any_to_server((const char *) text.data, (int) text.len,
								 PG_UTF8);
	if (converted != (const char *) text.data)
	{
		json->val.string.val = (char *) converted;
		json->val.string.len = (int) strlen(converted);
	}
}

void
json_set_bytes(JsonbValue *json, LakeBytes bytes)
{
	char	   *hex;

	if (bytes.len > JENTRY_OFFLENMASK / 2 - 1)
		lake_throw(LAKE_ERROR_LIMIT,
				   "binary value of %zu bytes is too long for jsonb",
				   bytes.len);
	hex = lake_alloc_raw(lake_current_arena(), bytes.len * 2 + 2);
	hex[0] = '\\';
	hex[1] = 'x';
	for (size_t done = 0; done < bytes.len; done += HEX_STEP)
	{
		lake_check_interrupts();
		hex_encode((const char *) bytes.data + done, Min(bytes.len - done, HEX_STEP),
				   hex + 2 + 2 * done);
	}
	json->type = jbvString;
	json->val.string.val = hex;
	json->val.string.len = (int) bytes.len * 2 + 2;
}

void
json_set_uuid(JsonbValue *json, const uint8 uuid[16])
{
	char		text[37];

	text_format_uuid(uuid, text);
	set_text(json, text);
}

/* Formats days since 1970 as YYYY-MM-DD, and returns the end of the text. */
static char *
format_date(char *out, int64 days)
{
	int64_t		year;
	int			month;
	int			day;

	text_civil_from_days(days, &year, &month, &day);
	if (year < 0)
		*out++ = '-';
	out = pg_ultostr_zeropad(out, (uint32) (year < 0 ? -year : year), 4);
	*out++ = '-';
	out = pg_ultostr_zeropad(out, month, 2);
	*out++ = '-';
	return pg_ultostr_zeropad(out, day, 2);
}

/* Likewise for a time of day, given in units of 10^-digits seconds. */
static char *
format_time(char *out, int64 ticks, int digits)
{
	int64		unit = 1;
	uint32		seconds;

	for (int i = 0; i < digits; i++)
		unit *= 10;
	seconds = (uint32) (ticks / unit);
	out = pg_ultostr_zeropad(out, seconds / 3600, 2);
	*out++ = ':';
	out = pg_ultostr_zeropad(out, seconds / 60 % 60, 2);
	*out++ = ':';
	out = pg_ultostr_zeropad(out, seconds % 60, 2);
	if (ticks % unit == 0)
		return out;
	*out++ = '.';
	out = pg_ultostr_zeropad(out, (uint32) (ticks % unit), digits);
	while (out[-1] == '0')
		out--;
	return out;
}

void
json_set_date(JsonbValue *json, int64 days)
{
	char		text[48];

	*format_date(text, days) = '\0';
	set_text(json, text);
}

void
json_set_time(JsonbValue *json, int64 usecs)
{
	char		text[48];

	if (usecs < 0 || usecs > USECS_PER_DAY)
		lake_throw(LAKE_ERROR_DATETIME,
				   "time of %lld microseconds is out of range",
				   (long long) usecs);
	*format_time(text, usecs, 6) = '\0';
	set_text(json, text);
}

void
json_set_timestamp(JsonbValue *json, int64 ticks, int digits, bool zone)
{
	int64		ticks_per_day = digits == 9 ?
		USECS_PER_DAY * 1000 : USECS_PER_DAY;
	int64		day = bits_floor_div(ticks, ticks_per_day);
	char		text[96];
	char	   *end = format_date(text, day);

	*end++ = 'T';
	end = format_time(end, ticks - day * ticks_per_day, digits);
	strlcpy(end, zone ? "+00:00" : "", sizeof text - (end - text));
	set_text(json, text);
}

void
json_set_value(JsonbValue *json, const LakeType *type, const LakeValue *value)
{
	if (value->is_null)
	{
		json->type = jbvNull;
		return;
	}
	switch (type->kind)
	{
		case LAKE_BOOLEAN:
			json_set_bool(json, value->i != 0);
			break;
		case LAKE_INT:
		case LAKE_LONG:
			json_set_integer(json, value->i);
			break;
		case LAKE_FLOAT:
			json_set_float(json, (float) value->d);
			break;
		case LAKE_DOUBLE:
			json_set_double(json, value->d);
			break;
		case LAKE_DECIMAL:
			json_set_decimal(json, value->decimal, type->scale);
			break;
		case LAKE_DATE:
			json_set_date(json, value->i);
			break;
		case LAKE_TIME:
			json_set_time(json, value->i);
			break;
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			json_set_timestamp(json, value->i, 6, type->kind == LAKE_TIMESTAMPTZ);
			break;
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
			json_set_timestamp(json, value->i, 9, type->kind == LAKE_TIMESTAMPTZ_NS);
			break;
		case LAKE_STRING:
			json_set_string(json, value->bytes);
			break;
		case LAKE_UUID:
			json_set_uuid(json, value->bytes.data);
			break;
		case LAKE_FIXED:
		case LAKE_BINARY:
			json_set_bytes(json, value->bytes);
			break;
		case LAKE_UNKNOWN:
		case LAKE_VARIANT:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
		case LAKE_UNSUPPORTED:
		case LAKE_STRUCT:
		case LAKE_LIST:
		case LAKE_MAP:
			elog(ERROR, "lake type %d has no scalar values", type->kind);
	}
}

int
json_compare_pairs(const void *left, const void *right)
{
	const JsonbPair *a = left;
	const JsonbPair *b = right;
	int			order = json_compare_keys(&a->key, &b->key);

	return order != 0 ? order : (a->order < b->order) - (a->order > b->order);
}

JsonbValue *
jsonb_push(JsonbParseState **state, JsonbIteratorToken token, JsonbValue *json)
{
	Size		len = json != NULL && json->type == jbvString ? json->val.string.len : 0;

	lake_arena_expect(lake_current_arena(), 2 * (sizeof(JsonbPair) + len));

	/* A long key may take no memory of its own, but sorting it takes time. */
	if (token == WJB_KEY && len > LAKE_SHORT_VALUE)
		lake_arena_charge(lake_current_arena(), 2 * len);

	/*
	 * PostgreSQL's sort cannot be interrupted, but it is fast for sorted
	 * input.
	 */
	if (token == WJB_END_OBJECT && (*state)->contVal.val.object.nPairs > FEW_PAIRS)
		lake_sort((*state)->contVal.val.object.pairs, (*state)->contVal.val.object.nPairs,
				  sizeof(JsonbPair), json_compare_pairs);
	return compat_push_jsonb(state, token, json);
}
