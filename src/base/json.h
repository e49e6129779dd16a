/*
 * JSON parsing, and type-checked access to the result.
 *
 * The parser builds json-c's values, with limits on depth and size.  The scanner
 * in json_scan.h locates object members and array elements in unparsed text,
 * so that callers can parse only those they need: table metadata with 10,000
 * snapshots takes 75 ms to parse but 4 ms to scan.  Within a value that it
 * skips, the scanner checks only that strings are terminated and brackets
 * match.
 */
#ifndef LAKE_JSON_H
#define LAKE_JSON_H

#include "runtime/runtime.h"

#define JSON_MAX_SIZE	(64 * 1024 * 1024)

/*
 * A parsed value, valid until the arena passed to json_parse() is reset or
 * destroyed.  A NULL pointer represents JSON null.  In the functions below,
 * "what" names the text or value in error messages.
 */
typedef struct json_object LakeJson;

/*
 * Parses a complete JSON text.  arena owns the result, which does not reference
 * text.  Throws CORRUPT for invalid JSON, and LIMIT beyond JSON_MAX_SIZE.
 */
extern LakeJson *json_parse(LakeArena *arena, LakeBytes text,
							const char *what);

/*
 * Returns the member named key, or NULL if it is absent or null.
 *
 * All json_find and json_get functions throw CORRUPT if object is not a JSON
 * object.  The typed variants also throw CORRUPT, naming the key, if the
 * member has the wrong type or is out of range.  When they return false,
 * *result is unchanged.  Returned pointers belong to object.
 */
extern LakeJson *json_find(LakeJson *object, const char *key);

/* Does the object have a member named key, even one that is null? */
extern bool json_has(LakeJson *object, const char *key);

/* Returns a required member.  Throws CORRUPT if it is absent or null. */
extern LakeJson *json_get(LakeJson *object, const char *key);

/* Fetches a 64-bit integer member.  Returns false if it is absent or null. */
extern bool json_find_int64(LakeJson *object, const char *key,
							int64_t *result);

/* Returns a 64-bit integer member.  Throws CORRUPT if it is absent or null. */
extern int64_t json_get_int64(LakeJson *object, const char *key);

/* Fetches a 32-bit integer member.  Returns false if it is absent or null. */
extern bool json_find_int32(LakeJson *object, const char *key,
							int32_t *result);

/* Returns a 32-bit integer member.  Throws CORRUPT if it is absent or null. */
extern int32_t json_get_int32(LakeJson *object, const char *key);

/* Returns a boolean member.  Throws CORRUPT if it is absent or null. */
extern bool json_get_bool(LakeJson *object, const char *key);

/*
 * Returns a string member as a C string, or NULL if it is absent or null.
 * Throws CORRUPT if it contains a NUL.
 */
extern const char *json_find_string(LakeJson *object, const char *key);

/*
 * Returns a string member as a C string.  Throws CORRUPT if it is absent, is
 * null or contains a NUL.
 */
extern const char *json_get_string(LakeJson *object, const char *key);

/* Returns the length of an array.  Throws CORRUPT for any other type. */
extern size_t json_array_count(LakeJson *array, const char *what);

/*
 * Returns the element at a zero-based index; it belongs to array.  The caller
 * must first check the type and length with json_array_count().
 */
extern LakeJson *json_array_at(LakeJson *array, size_t index);

typedef enum JsonKind
{
	JSON_NULL,
	JSON_BOOL,
	JSON_INT,
	JSON_DOUBLE,
	JSON_STRING,
	JSON_ARRAY,
	JSON_OBJECT
} JsonKind;

/* Returns the type of a value, which is JSON_NULL for a NULL pointer. */
extern JsonKind json_kind(LakeJson *value);

/*
 * Returns the value of an integer.  Throws CORRUPT for any other type or a
 * value above INT64_MAX.  json-c silently clamps values below INT64_MIN, so
 * those are not detected.
 */
extern int64_t json_int64(LakeJson *value, const char *what);

/* Returns any number as a double.  Throws CORRUPT for any other type. */
extern double json_double(LakeJson *value, const char *what);

/* Returns the value of a boolean.  Throws CORRUPT for any other type. */
extern bool json_bool(LakeJson *value, const char *what);

/*
 * Returns the decoded bytes of a string, which belong to value and can include
 * NULs.  Throws CORRUPT for any other type.
 */
extern LakeBytes json_string(LakeJson *value, const char *what);

/*
 * Serializes value as compact JSON, preserving the original text of
 * floating-point numbers.  The result belongs to value and is valid until
 * value is serialized again.
 */
extern const char *json_text(LakeJson *value);

/*
 * This alias is available only in the core, because PostgreSQL has its own
 * json_array_length().
 */
#ifndef POSTGRES_H
#define json_array_length	json_array_count
#endif

#endif							/* LAKE_JSON_H */
