/*
 * Parsing and typed lookup of table properties.
 *
 * Property values must be strings.  A malformed one should not make the whole
 * table unreadable, so we record the problem and report it only when the
 * property is used.  We iterate with the JSON scanner because json-c
 * truncates a key at an embedded NUL, which could turn it into another
 * property's key.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "iceberg/metadata/properties.h"

/* Unescapes a JSON string into arena.  raw is the text between its quotes. */
static LakeBytes
copy_string(LakeArena *arena, LakeBytes raw)
{
	LakeBytes	text = token_unescape(arena, raw);

	return bytes_copy(arena, text);
}

static bool
has_nul(LakeBytes text)
{
	return memchr(text.data, '\0', text.len) != NULL;
}

static void
read_value(LakeArena *arena, LakeBytes value, IcebergProperty *property)
{
	LakeBytes	text = {value.data + 1, value.len - 2};

	property->value = NULL;
	property->problem = NULL;
	if (json_scan_is_null(value))
		return;
	if (value.data[0] != '"')
	{
		property->problem = "is not a string";
		return;
	}
	text = copy_string(arena, text);
	property->value = (const char *) text.data;
	if (has_nul(text))
		property->problem = "has a NUL character";
}

static size_t
count_members(LakeBytes object)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	size_t		count = 0;

	json_scan_begin_object(&scan, object);
	while (json_scan_next_member(&scan, &key, &value))
		count++;
	if (count > INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "table has %zu properties, more than %d",
				   count, INT32_MAX);
	return count;
}

void
properties_parse(LakeArena *arena, LakeBytes text, IcebergTable *table)
{
	BytesMap   *by_key = &table->properties_by_key;
	JsonScan	scan;
	LakeBytes	raw_key;
	LakeBytes	value;

	table->properties = lake_alloc_array(arena, count_members(text),
										 sizeof(IcebergProperty));
	bytes_map_init(by_key, arena);
	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &raw_key, &value))
	{
		LakeBytes	key = copy_string(arena, raw_key);
		IcebergProperty *property = bytes_map_find(by_key, key);

		lake_check_interrupts();
		/* If a key is repeated, the last value wins. */
		if (property == NULL)
		{
			property = &table->properties[table->property_count++];
			property->raw_key = raw_key;
			property->key = has_nul(key) ? NULL : (const char *) key.data;
			bytes_map_add(by_key, key, property);
		}
		read_value(arena, value, property);
	}
}

static const char *
get_value(const IcebergProperty *property)
{
	if (property->problem != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "value of table property \"%.*s\" %s",
				   (int) property->raw_key.len,
				   (const char *) property->raw_key.data, property->problem);
	return property->value;
}

static const IcebergProperty *
find_property(const LakeTable *table, const char *key)
{
	const IcebergTable *iceberg = iceberg_table(table);

	return iceberg->property_count == 0 ? NULL :
		bytes_map_find(&iceberg->properties_by_key, text_as_bytes(key));
}

const char *
iceberg_property(const LakeTable *table, const char *key)
{
	const IcebergProperty *property = find_property(table, key);

	return property == NULL ? NULL : get_value(property);
}

const char *
properties_get_if_valid(const LakeTable *table, const char *key)
{
	const IcebergProperty *property = find_property(table, key);

	return property == NULL || property->problem != NULL ? NULL : property->value;
}

bool
properties_have_value(const LakeTable *table, const char *key,
					  const char *value)
{
	const IcebergProperty *property = find_property(table, key);

	if (property != NULL && property->problem != NULL)
		return false;
	if (property == NULL || property->value == NULL)
		return value == NULL;
	return value != NULL && strcmp(property->value, value) == 0;
}

bool
iceberg_property_is_true(const LakeTable *table, const char *key)
{
	const IcebergProperty *property = find_property(table, key);

	return property != NULL && property->problem == NULL &&
		property->value != NULL && strcasecmp(property->value, "true") == 0;
}

int
iceberg_property_count(const LakeTable *table)
{
	return iceberg_table(table)->property_count;
}

void
iceberg_property_at(const LakeTable *table, int index, const char **key,
					const char **value)
{
	const IcebergProperty *property = &iceberg_table(table)->properties[index];

	if (property->key == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "key \"%.*s\" of a table property has a NUL character",
				   (int) property->raw_key.len,
				   (const char *) property->raw_key.data);
	*key = property->key;
	*value = get_value(property);
}

/* ---- typed accessors ---- */

[[noreturn]] static void
throw_property(const char *key, const char *value, const char *expected)
{
	lake_throw_hint(LAKE_ERROR_INVALID,
					"Set the property to another value, or unset it.",
					"table property \"%s\" is \"%s\", not %s", key, value,
					expected);
}

int64_t
iceberg_property_int64(const LakeTable *table, const char *key,
					   int64_t minimum, int64_t if_unset)
{
	const char *text = iceberg_property(table, key);
	int64_t		value;

	if (text == NULL)
		return if_unset;
	if (!text_to_int64(text, &value) || isspace((unsigned char) *text))
		throw_property(key, text, "an integer");
	if (value < minimum)
		throw_property(key, text, minimum == 1 ? "a positive integer" :
					   "an integer in the allowed range");
	return value;
}

bool
iceberg_property_bool(const LakeTable *table, const char *key, bool if_unset)
{
	const char *text = iceberg_property(table, key);

	if (text == NULL)
		return if_unset;
	return strcasecmp(text, "true") == 0;
}

double
iceberg_property_fraction(const LakeTable *table, const char *key, double if_unset)
{
	const char *text = iceberg_property(table, key);
	char	   *end;
	double		value;

	if (text == NULL)
		return if_unset;
	value = strtod(text, &end);
	if (end == text || *end != '\0' || !(value > 0 && value < 1))
		throw_property(key, text, "a number between 0 and 1");
	return value;
}
