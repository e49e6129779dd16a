/*
 * JSON parsing with resource limits, and type-checked access to the result.
 *
 * The values are json-c's.  It allocates with malloc, so they are freed by
 * arena cleanup callbacks.
 */
#include "base/json.h"
#include "base/json_parser.h"
#include "base/json_serialize.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

/* Rename json-c's json_bool type, which conflicts with our function. */
#define json_bool json_c_bool
#include <json-c/json.h>
#undef json_bool

/*
 * Arena cleanup callback; the argument is the address of a LakeJson pointer.
 */
static void
put_object(void *object)
{
	LakeJson  **owned = object;

	json_object_put(*owned);
}

/*
 * Estimates, on the high side, the bytes that json-c will allocate for text.
 * It needs about 760 per object, 130 per array, 140 per member with its key,
 * and 80 per value.  Punctuation inside strings is counted too.
 */
static size_t
estimate_memory(LakeBytes text)
{
	static const uint16_t costs[UINT8_MAX + 1] = {
		['{'] = 800,
		['['] = 160,
		[':'] = 150,
		[','] = 80,
	};
	size_t		total = 2 * text.len;

	for (size_t i = 0; i < text.len; i++)
		total += costs[text.data[i]];
	return total;
}

LakeJson *
json_parse(LakeArena *arena, LakeBytes text, const char *what)
{
	LakeArena  *scratch = lake_arena_create(arena, "json parser");
	LakeJson  **result = lake_alloc(arena, sizeof *result);

	if (text.len > JSON_MAX_SIZE)
		lake_throw(LAKE_ERROR_LIMIT,
				   "%s has %zu bytes of JSON, more than the limit of %d",
				   what, text.len, JSON_MAX_SIZE);
	if (text.len == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "%s is not valid JSON: input is empty",
				   what);
	lake_arena_charge(arena, estimate_memory(text));

	/* lake_defer() can throw, so call it before there is a result to leak. */
	lake_defer(arena, put_object, result);
	json_parser_run(scratch, text, what, result);
	lake_arena_destroy(scratch);
	return *result;
}

JsonKind
json_kind(LakeJson *value)
{
	static const JsonKind kinds[] = {
		[json_type_null] = JSON_NULL,
		[json_type_boolean] = JSON_BOOL,
		[json_type_double] = JSON_DOUBLE,
		[json_type_int] = JSON_INT,
		[json_type_object] = JSON_OBJECT,
		[json_type_array] = JSON_ARRAY,
		[json_type_string] = JSON_STRING,
	};

	return kinds[json_object_get_type(value)];
}

static void
require_kind(LakeJson *value, JsonKind kind, const char *what)
{
	static const char *const names[] = {
		[JSON_NULL] = "null",
		[JSON_BOOL] = "a boolean",
		[JSON_INT] = "an integer",
		[JSON_DOUBLE] = "a number",
		[JSON_STRING] = "a string",
		[JSON_ARRAY] = "an array",
		[JSON_OBJECT] = "an object",
	};
	JsonKind	actual = json_kind(value);

	if (actual != kind)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is %s, not %s", what,
				   names[actual], names[kind]);
}

int64_t
json_int64(LakeJson *value, const char *what)
{
	require_kind(value, JSON_INT, what);
	/* json_object_get_int64() would silently clamp values above INT64_MAX. */
	if (json_object_get_uint64(value) > INT64_MAX)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is out of range for a 64-bit integer",
				   what);
	return json_object_get_int64(value);
}

double
json_double(LakeJson *value, const char *what)
{
	if (json_kind(value) != JSON_INT)
		require_kind(value, JSON_DOUBLE, what);
	return json_object_get_double(value);
}

bool
json_bool(LakeJson *value, const char *what)
{
	require_kind(value, JSON_BOOL, what);
	return json_object_get_boolean(value);
}

const char *
json_text(LakeJson *value)
{
	size_t		length;

	return json_serialize(value, true, &length);
}

LakeBytes
json_string(LakeJson *value, const char *what)
{
	LakeBytes	bytes;

	require_kind(value, JSON_STRING, what);
	bytes.data = (const uint8_t *) json_object_get_string(value);
	bytes.len = (size_t) json_object_get_string_len(value);
	return bytes;
}

LakeJson *
json_find(LakeJson *object, const char *key)
{
	if (json_kind(object) != JSON_OBJECT)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "expected a JSON object with member \"%s\"",
				   key);
	return json_object_object_get(object, key);
}

bool
json_has(LakeJson *object, const char *key)
{
	return json_object_object_get_ex(object, key, NULL);
}

LakeJson *
json_get(LakeJson *object, const char *key)
{
	LakeJson   *value = json_find(object, key);

	if (value == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "JSON member \"%s\" is missing",
				   key);
	return value;
}

bool
json_find_int64(LakeJson *object, const char *key, int64_t *result)
{
	LakeJson   *value = json_find(object, key);

	if (value != NULL)
		*result = json_int64(value, key);
	return value != NULL;
}

int64_t
json_get_int64(LakeJson *object, const char *key)
{
	return json_int64(json_get(object, key), key);
}

static int32_t
to_int32(LakeJson *value, const char *key)
{
	int64_t		wide = json_int64(value, key);

	if (wide != (int32_t) wide)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" is out of range for a 32-bit integer: %" PRId64,
				   key, wide);
	return (int32_t) wide;
}

bool
json_find_int32(LakeJson *object, const char *key, int32_t *result)
{
	LakeJson   *value = json_find(object, key);

	if (value != NULL)
		*result = to_int32(value, key);
	return value != NULL;
}

int32_t
json_get_int32(LakeJson *object, const char *key)
{
	return to_int32(json_get(object, key), key);
}

bool
json_get_bool(LakeJson *object, const char *key)
{
	return json_bool(json_get(object, key), key);
}

/* Returns a JSON string as a C string, rejecting embedded NULs. */
static const char *
to_text(LakeJson *value, const char *key)
{
	LakeBytes	text = json_string(value, key);

	if (memchr(text.data, '\0', text.len) != NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "JSON value \"%s\" contains a NUL character",
				   key);
	return (const char *) text.data;
}

const char *
json_find_string(LakeJson *object, const char *key)
{
	LakeJson   *value = json_find(object, key);

	return value == NULL ? NULL : to_text(value, key);
}

const char *
json_get_string(LakeJson *object, const char *key)
{
	return to_text(json_get(object, key), key);
}

size_t
json_array_count(LakeJson *array, const char *what)
{
	require_kind(array, JSON_ARRAY, what);
	return json_object_array_length(array);
}

LakeJson *
json_array_at(LakeJson *array, size_t index)
{
	lake_check_interrupts();
	return json_object_array_get_idx(array, index);
}
