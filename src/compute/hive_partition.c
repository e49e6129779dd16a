/*
 * Hive-style partitioning, which stores column values in directory names.
 *
 * There is no specification.  This accepts what Hive, Spark, Arrow and DuckDB
 * write.
 */
#include <errno.h>
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/decimal.h"
#include "base/text.h"
#include "compute/hive_partition.h"

#define NULL_PARTITION "__HIVE_DEFAULT_PARTITION__"

const LakeType hive_inferred_long = {.kind = LAKE_LONG, .is_inferred = true};
const LakeType hive_inferred_double = {.kind = LAKE_DOUBLE, .is_inferred = true};

static char *
decode(LakeArena *arena, const char *start, const char *end)
{
	char	   *text = lake_strndup(arena, start, (size_t) (end - start));

	return strchr(text, '%') == NULL ? text : text_percent_decode(arena, text);
}

bool
hive_next_partition(LakeArena *arena, const char **position, const char **key, LakeValue *text)
{
	for (const char *end; (end = strchr(*position, '/')) != NULL;)
	{
		const char *start = *position;
		const char *equals = memchr(start, '=', (size_t) (end - start));
		const char *value;

		*position = end + 1;
		if (equals == NULL || equals == start)
			continue;
		*key = decode(arena, start, equals);
		value = decode(arena, equals + 1, end);
		text->is_null = strncmp(equals + 1, NULL_PARTITION "/", sizeof NULL_PARTITION) == 0;
		text->bytes = text_as_bytes(value);
		return true;
	}
	return false;
}

static void
encode(LakeBuffer *out, const char *text, bool escapes_first)
{
	for (const char *at = text; *at != '\0'; at++)
	{
		uint8_t		c = (uint8_t) *at;

		if (c <= ' ' || strchr("\"#%'*+/:<=>?[\\]^{|}\x7F", c) != NULL ||
			(at == text && escapes_first))
			buffer_printf(out, "%%%02X", c);
		else
			buffer_append_byte(out, c);
	}
}

char *
hive_directory_name(LakeArena *arena, const char *key, const char *value)
{
	LakeBuffer	name;

	/* Readers ignore names that begin with these characters. */
	buffer_init(&name, arena);
	encode(&name, key, key[0] == '.' || key[0] == '_');
	buffer_append_byte(&name, '=');
	if (value == NULL)
		buffer_append_text(&name, NULL_PARTITION);
	else
		encode(&name, value, strcmp(value, NULL_PARTITION) == 0);
	return buffer_cstring(&name);
}

/* A space may precede the time.  A zone can lack minutes, and defaults to UTC. */
static bool
parse_timestamp(LakeArena *arena, char *text, LakeTypeKind kind, int64_t *value)
{
	int			digits = kind == LAKE_TIMESTAMP || kind == LAKE_TIMESTAMPTZ ? 6 : 9;
	size_t		len = strlen(text);
	char	   *space = strchr(text, ' ');

	if (space != NULL)
		*space = 'T';
	if (text_parse_timestamp(text, len, digits, false, value))
		return true;
	return (kind == LAKE_TIMESTAMPTZ || kind == LAKE_TIMESTAMPTZ_NS) &&
		(text_parse_timestamp(text, len, digits, true, value) ||
		 text_parse_timestamp(lake_printf(arena, "%s:00", text), len + 3, digits, true, value));
}

/* Is text a number as programs print a double, such as 9.5, 2 or 2.0, with at most 15 digits? */
static bool
is_plain_double(const char *text)
{
	const char *first = text + (*text == '-');
	size_t		whole = strspn(first, "0123456789");
	size_t		scale = first[whole] == '.' ? strspn(first + whole + 1, "0123456789") : 0;
	const char *end = first + whole + (scale > 0 ? 1 + scale : 0);

	return *end == '\0' && whole > 0 && whole + scale <= DBL_DIG &&
		(*first != '0' || whole == 1) && (scale <= 1 || end[-1] != '0');
}

/* Parses text that is not empty as any type but a string.  May modify text. */
static bool
parse_scalar(LakeArena *arena, const LakeType *type, char *text, LakeValue *value)
{
	size_t		len = strlen(text);
	char	   *end;
	int32_t		days;
	uint8_t    *uuid;

	errno = 0;
	switch (type->kind)
	{
		case LAKE_BOOLEAN:
			value->i = text_equal_ignore_case(text, "true");
			return value->i || text_equal_ignore_case(text, "false");
		case LAKE_INT:
		case LAKE_LONG:
			value->i = strtoll(text, &end, 10);
			if (type->is_inferred && strcmp(lake_value_text(arena, type, value), text) != 0)
				return false;
			return errno == 0 && *end == '\0' &&
				(type->kind == LAKE_LONG || value->i == (int32_t) value->i);
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
			if (type->is_inferred && !is_plain_double(text))
				return false;
			value->d = type->kind == LAKE_FLOAT ? (double) strtof(text, &end) : strtod(text, &end);
			/* Subnormal numbers are valid, although they set errno. */
			return (errno == 0 || (value->d != 0 && isfinite(value->d))) && *end == '\0';
		case LAKE_DECIMAL:
			return decimal_parse(text, len, type->scale, &value->decimal) &&
				decimal_fits(value->decimal, type->precision);
		case LAKE_DATE:
			if (!text_parse_date(text, len, &days))
				return false;
			value->i = days;
			return true;
		case LAKE_TIME:
			return text_parse_time(text, len, 6, &value->i);
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
			return parse_timestamp(arena, text, type->kind, &value->i);
		case LAKE_UUID:
			uuid = lake_alloc(arena, 16);
			value->bytes = (LakeBytes) {uuid, 16};
			return text_parse_uuid(text, len, uuid);
		default:
			return false;
	}
}

bool
hive_parse_value(LakeArena *arena, const LakeType *type, const LakeValue *text, LakeValue *value)
{
	char	   *copy;

	*value = *text;
	if (text->is_null || type->kind == LAKE_BINARY)
		return true;
	if (type->kind == LAKE_STRING)
		return text_is_valid(text->bytes);
	copy = lake_strndup(arena, (const char *) text->bytes.data, text->bytes.len);
	memset(value, 0, sizeof *value);
	value->is_null = copy[0] == '\0' || text_equal_ignore_case(copy, "null");
	return value->is_null || parse_scalar(arena, type, copy, value);
}

LakeValue
hive_field_value(LakeArena *arena, const LakeField *field, const LakeValue *text,
				 const char *location)
{
	LakeValue	value;

	if (hive_parse_value(arena, field->type, text, &value))
		return value;
	if (field->type->is_inferred)
		lake_throw_hint(LAKE_ERROR_INVALID, "Change the type of the column, for example to text.",
						"partition value for column \"%s\" of file \"%s\" does not fit the inferred type",
						field->name, location);
	lake_throw(LAKE_ERROR_INVALID,
			   "partition value for column \"%s\" of file \"%s\" is not a valid %s",
			   field->name, location, lake_type_text(arena, field->type));
}
