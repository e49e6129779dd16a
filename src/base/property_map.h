/*
 * Configuration as string keys and values, such as "s3.endpoint".
 *
 * Functions that only read accept NULL as an empty map.  Values can be secrets,
 * so error messages show only keys.
 */
#ifndef LAKE_PROPERTY_MAP_H
#define LAKE_PROPERTY_MAP_H

#include "base/json.h"

/* Adding more entries than this throws LIMIT. */
#define PROPERTIES_MAX_COUNT 4096

typedef struct Properties
{
	LakeArena  *arena;			/* owns the map and its strings */
	int			count;
	int			capacity;
	KeyValue   *items;			/* in insertion order */
} Properties;

/* Creates an empty map in arena. */
extern Properties *properties_create(LakeArena *arena);

/* Makes a deep copy in arena. */
extern Properties *properties_copy(LakeArena *arena, const Properties *source);

/* Copies the entries whose keys start with prefix, and removes that prefix. */
extern Properties *properties_with_prefix(LakeArena *arena,
										  const Properties *source,
										  const char *prefix);

/* Adds or replaces an entry, copying both strings.  A NULL value removes it. */
extern void properties_set(Properties *map, const char *key, const char *value);

/* Copies all entries of overrides into map, replacing those with equal keys. */
extern void properties_overlay(Properties *map, const Properties *overrides);

/*
 * Likewise for the members of a JSON object, which may be NULL.  Null members
 * are ignored, and others that are not strings are stored as JSON text.  Throws
 * CORRUPT if object is not an object or a string contains a NUL.
 */
extern void properties_overlay_json(Properties *map, LakeJson *object);

/* Returns a JSON object of strings, owned by arena. */
extern LakeJson *properties_to_json(LakeArena *arena, const Properties *map);

/* Returns a value, which belongs to the map, or NULL if it is absent. */
extern const char *properties_get(const Properties *map, const char *key);

/* Returns fallback if absent.  Throws INVALID unless "true" or "false". */
extern bool properties_get_bool(const Properties *map, const char *key,
								bool fallback);

/* Returns fallback if absent.  Throws INVALID unless between min and max. */
extern int64_t properties_get_int(const Properties *map, const char *key,
								  int64_t fallback, int64_t min, int64_t max);

#endif							/* LAKE_PROPERTY_MAP_H */
