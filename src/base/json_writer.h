/*
 * Building and serializing JSON values.
 *
 * A value belongs to an arena or to a container from the moment it is created,
 * so an error cannot leak it.  Keys and strings must be valid UTF-8 and are
 * copied. Objects keep their members in insertion order.  All functions can
 * throw NO_MEMORY.
 */
#ifndef LAKE_JSON_WRITER_H
#define LAKE_JSON_WRITER_H

#include "base/bytes.h"
#include "base/json.h"

/* Creates an empty object that is valid until arena is reset or destroyed. */
extern LakeJson *json_new_object(LakeArena *arena);

/* Creates an empty array owned by arena. */
extern LakeJson *json_new_array(LakeArena *arena);

/* Creates a string value owned by arena. */
extern LakeJson *json_new_string(LakeArena *arena, const char *text);

/* Creates an integer value owned by arena. */
extern LakeJson *json_new_int(LakeArena *arena, int64_t number);

/*
 * Adds or replaces a member.  value is NULL for JSON null.  It is shared rather
 * than copied, and the object keeps it alive even after its own arena is gone.
 */
extern void json_add(LakeJson *object, const char *key, LakeJson *value);

/* Adds or replaces a string member. */
extern void json_add_string(LakeJson *object, const char *key, const char *text);

/* Adds or replaces an integer member. */
extern void json_add_int(LakeJson *object, const char *key, int64_t number);

/* Adds or replaces a boolean member. */
extern void json_add_bool(LakeJson *object, const char *key, bool flag);

/* Adds or replaces string members, given as count pairs of key and value. */
extern void json_add_strings(LakeJson *object, const KeyValue *pairs,
							 int count);

/* Sets a member to an empty object and returns it; it belongs to object. */
extern LakeJson *json_add_object(LakeJson *object, const char *key);

/* Sets a member to an empty array and returns it; it belongs to object. */
extern LakeJson *json_add_array(LakeJson *object, const char *key);

/*
 * Appends an element to an array.  Ownership is as for the json_add functions.
 */
extern void json_push(LakeJson *array, LakeJson *value);

/* Appends a string to an array. */
extern void json_push_string(LakeJson *array, const char *text);

/* Appends an integer to an array. */
extern void json_push_int(LakeJson *array, int64_t number);

/* Appends an empty object and returns it; it belongs to array. */
extern LakeJson *json_push_object(LakeJson *array);

/* Appends the compact text of value to out, without a terminating NUL. */
extern void json_write(LakeBuffer *out, LakeJson *value);

/* Returns the compact text of value as a C string in arena. */
extern char *json_to_cstring(LakeArena *arena, LakeJson *value);

#endif							/* LAKE_JSON_WRITER_H */
