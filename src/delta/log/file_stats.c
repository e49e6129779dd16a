/*
 * The statistics of Delta data files, in a compact form.
 *
 * Parsing their JSON in every query would take longer than all other planning,
 * and the text is several times larger.  The packed form is a sequence of items:
 * a varint with the column and the kind of statistic, a varint with the null count
 * or the length of the bound, and the bound.
 */
#include <float.h>
#include <math.h>
#include <stdckdint.h>

#include "base/json_scan.h"
#include "base/json_token.h"
#include "delta/log/file_stats.h"
#include "parquet/read/legacy_calendar.h"

typedef enum StatisticKind
{
	STATISTIC_NULLS,
	STATISTIC_LOWER,
	STATISTIC_UPPER,
	STATISTIC_KINDS
} StatisticKind;

/* Doubles represent all integers below this exactly. */
#define EXACT_DOUBLES INT64_C(1000000000000000)

/* Until 1972, the offsets of some time zones had seconds, which Spark omits. */
#define FIRST_WHOLE_OFFSET INT64_C(94694400000000)

/*
 * A long string is cut off, and may be followed by a character that is meant to
 * be higher than any other, but is not always.  Drop the last character, and
 * round up.
 */
static bool
widen_string(const DeltaDefinition *definition, LakeArena *scratch, const LakeType *type,
			 LakeValue *value)
{
	LakeValue	cut = *value;
	int			characters = 0;

	if (cut.bytes.len < (size_t) definition->prefix_length)
		return true;
	for (size_t i = 0; i < cut.bytes.len; i++)
		characters += (cut.bytes.data[i] & 0xC0) != 0x80;
	return characters > 1 && lake_value_truncate_bound(scratch, type, &cut, characters - 1, true,
													   value);
}

/* Makes a bound safe against the rounding that writers apply.  Returns false to omit it. */
static bool
widen_bound(const DeltaDefinition *definition, LakeArena *scratch, int column, bool is_upper,
			LakeValue *value)
{
	const LakeType *type = definition->schema->logical.fields[column].type;
	LakeInt128	error;

	switch (type->kind)
	{
		case LAKE_STRING:
			return !is_upper || widen_string(definition, scratch, type, value);
		case LAKE_DATE:
			/* Older values may be in another calendar than their statistics. */
			return value->i >= LEGACY_FIRST_SAFE_DAY;
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
			/* These are truncated or rounded to milliseconds. */
			error = type->kind == LAKE_TIMESTAMPTZ && value->i < FIRST_WHOLE_OFFSET ? 60000000 :
				999;
			return value->i >= LEGACY_FIRST_SAFE_MICROSECOND &&
				!ckd_add(&value->i, value->i, is_upper ? error : -error);
		case LAKE_DECIMAL:
			/* Some writers convert them to doubles. */
			error = (value->decimal < 0 ? -value->decimal : value->decimal) / EXACT_DOUBLES;
			value->decimal += is_upper ? error : -error;
			return true;
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			/* The digits may be those of a float. */
			if (definition->schema->was_widened[column])
				value->d += (is_upper ? 1 :
							 -1) * (fabs(value->d) * (double) FLT_EPSILON + (double) FLT_MIN);
			return isfinite(value->d);
		case LAKE_BOOLEAN:
		case LAKE_INT:
		case LAKE_LONG:
			return true;
		default:
			return false;
	}
}

bool
stats_parse_bound(LakeArena *scratch, const LakeType *type, LakeBytes token, LakeValue *value)
{
	if (type->kind == LAKE_LONG)
		return json_scan_int64(token, &value->i);
	if (token_is_string(token))
		token = token_string(scratch, token, "bound");
	else if (type->kind == LAKE_STRING)
		return false;
	return value_form(type) != VALUE_NONE && delta_parse_value(scratch, type, token, value) &&
		!value->is_null;
}

static void
pack_statistics(const DeltaDefinition *definition, LakeArena *scratch, StatisticKind kind,
				LakeBytes object, LakeBuffer *out)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	token;

	json_scan_begin_object(&scan, object);
	while (json_scan_next_member(&scan, &key, &token))
	{
		int			column = definition_find_column(definition,
													token_unescape(scratch, key));
		const LakeType *type = column < 0 ? NULL : definition->schema->logical.fields[column].type;
		LakeValue	value = {0};
		LakeBytes	bound = {0};

		if (type == NULL || value_form(type) == VALUE_NONE)
			continue;
		if (kind == STATISTIC_NULLS ? !json_scan_int64(token, &value.i) || value.i < 0 :
			!stats_parse_bound(scratch, type, token, &value) ||
			!widen_bound(definition, scratch, column, kind == STATISTIC_UPPER, &value))
			continue;
		if (kind != STATISTIC_NULLS)
			bound = lake_value_to_bound(scratch, type, &value);
		buffer_append_varint(out, (uint64_t) column * STATISTIC_KINDS + kind);
		buffer_append_varint(out, kind == STATISTIC_NULLS ? (uint64_t) value.i : bound.len);
		if (bound.len > 0)
			buffer_append(out, bound.data, bound.len);
	}
}

static bool
is_object(LakeBytes json)
{
	return json.len > 0 && json.data[0] == '{';
}

typedef struct StatsParser
{
	const DeltaDefinition *definition;	/* NULL to find only the row count */
	LakeBytes	json;
	LakeBuffer *out;
	int64_t		rows;
} StatsParser;

static void
parse_stats(LakeArena *scratch, void *arg)
{
	static const char *const names[STATISTIC_KINDS] = {"nullCount", "minValues", "maxValues"};
	StatsParser *parser = arg;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	json_scan_begin_object(&scan, parser->json);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (token_is(key, "numRecords"))
			(void) json_scan_int64(value, &parser->rows);
		for (StatisticKind kind = 0; parser->definition != NULL && kind < STATISTIC_KINDS; kind++)
		{
			if (token_is(key, names[kind]) && is_object(value))
				pack_statistics(parser->definition, scratch, kind, value, parser->out);
		}
	}
}

/* Statistics are optional, so malformed ones are ignored, as in Spark. */
int64_t
stats_pack(const DeltaDefinition *definition, LakeBytes json, LakeBuffer *out)
{
	StatsParser parser = {definition, json, out, -1};
	LakeCaughtError error;

	out->len = 0;
	if (!is_object(json))
		return -1;
	if (lake_run_guarded(parse_stats, &parser, &error))
		return parser.rows < 0 ? -1 : parser.rows;
	if (error.code == LAKE_ERROR_NO_MEMORY)
		lake_throw(error.code, "%s", error.message);
	out->len = 0;
	return -1;
}

int64_t
stats_row_count(LakeBytes json)
{
	LakeBuffer	unused;

	return stats_pack(NULL, json, &unused);
}

void
stats_unpack(LakeBytes packed, int first, int count, PackedColumn *columns)
{
	ByteCursor	cursor;

	for (int i = 0; i < count; i++)
		columns[i] = (PackedColumn) {.null_count = -1};
	if (packed.len == 0)
		return;
	cursor_init(&cursor, packed.data, packed.len, "file statistics");
	lake_check_interrupts();
	while (cursor_left(&cursor) > 0)
	{
		uint64_t	tag = cursor_varint(&cursor);
		uint64_t	number = cursor_varint(&cursor);
		uint64_t	kind = tag % STATISTIC_KINDS;
		uint64_t	i = tag / STATISTIC_KINDS - (uint64_t) first;
		LakeBytes	bound = {cursor_take(&cursor, kind == STATISTIC_NULLS ? 0 : number), number};

		if (i >= (uint64_t) count)
			continue;
		if (kind == STATISTIC_NULLS)
			columns[i].null_count = (int64_t) number;
		else if (kind == STATISTIC_LOWER)
			columns[i].lower = bound;
		else
			columns[i].upper = bound;
	}
}
