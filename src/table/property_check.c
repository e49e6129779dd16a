/*
 * Checks of table properties that apply to every table format.
 */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/name_match.h"
#include "base/text.h"
#include "table/property_check.h"
#include "table/stored_keys.h"

bool
property_is_reserved(const char *key)
{
	static const char *const prefixes[] = {
		"commit.", "compatibility.", "encryption.", "engine.hive.", "gc.",
		"history.", "identifier-fields.", "read.", "schema.name-mapping.", "write."
	};

	for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++)
	{
		if (strncasecmp(key, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return stored_key_is_settable(key);
}

void
property_check_word(const char *key, const char *value, const char *a, const char *b)
{
	if (strcasecmp(value, a) != 0 && strcasecmp(value, b) != 0)
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is \"%s\", not %s or %s", key, value,
				   a, b);
}

void
property_check_integer(const char *key, const char *value, int64_t min, int64_t max)
{
	int64_t		number;

	if (!text_to_int64(value, &number) ||
		isspace((unsigned char) *value))
		lake_throw(LAKE_ERROR_INVALID, "table property \"%s\" is \"%s\", not an integer",
				   key, value);
	if (number < min || number > max)
		lake_throw(LAKE_ERROR_INVALID,
				   "table property \"%s\" is \"%s\", not between %lld and %lld",
				   key, value, (long long) min, (long long) max);
}

static void
check_own_value(const StoredKey *entry, const char *value)
{
	if (entry->type == STORED_BOOLEAN)
		property_check_word(entry->name, value, "true", "false");
	else if (entry->type == STORED_COUNT)
		property_check_integer(entry->name, value, 1, INT32_MAX);
	else if (entry->type == STORED_MILLISECONDS)
		property_check_integer(entry->name, value, 0, INT64_MAX);
}

static void
check_unknown(LakeArena *arena, NameCorrector correct_name, const LakeTable *table,
			  KeyValue request)
{
	bool		is_ours = stored_key_is_ours(text_to_lower(arena, request.key));
	NearestName nearest = {request.key, is_ours ? SIZE_MAX : PROPERTY_MAX_EDITS, NULL};
	const char *stored;

	for (const StoredKey *entry = stored_keys; entry->name != NULL; entry++)
	{
		if (entry->access == ACCESS_SET)
			nearest_name_consider(&nearest, entry->name);
	}
	if (nearest.best == NULL && correct_name != NULL)
		nearest.best = correct_name(request.key);
	if (nearest.best == NULL && !is_ours)
		return;

	/* This fails if any property is malformed, so it comes last. */
	stored = table == NULL ? NULL : table_property(arena, table, request.key);
	if (stored != NULL && (request.value == NULL || strcmp(stored, request.value) == 0))
		return;
	lake_throw_hint(LAKE_ERROR_INVALID,
					nearest.best == NULL ? "Use another prefix for properties of your own." :
					lake_printf(arena, "Perhaps you meant the property \"%s\".", nearest.best),
					"unrecognized table property \"%s\"", request.key);
}

/* Even the present value of a record is refused, since it could be outdated by the commit. */
void
property_check_request(LakeArena *arena, NameCorrector correct_name, const LakeTable *table,
					   KeyValue request)
{
	const StoredKey *entry = stored_key_find(PLACE_PROPERTY, request.key);

	if (entry == NULL)
		check_unknown(arena, correct_name, table, request);
	else if (request.value == NULL && entry->access != ACCESS_NONE)
		return;
	else if (entry->access == ACCESS_SET)
		check_own_value(entry, request.value);
	else
		lake_throw(LAKE_ERROR_INVALID, request.value != NULL ?
				   "cannot set table property \"%s\", which lakefdw maintains" :
				   "cannot remove table property \"%s\", which lakefdw maintains", request.key);
}
