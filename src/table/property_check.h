/*
 * Checks of table properties that apply to every table format.
 */
#ifndef LAKE_PROPERTY_CHECK_H
#define LAKE_PROPERTY_CHECK_H

#include "table/format.h"

/* A name is taken for a misspelling if it is within this many edits of a known one. */
#define PROPERTY_MAX_EDITS 2

/* See PropertyOps.correct_name. */
typedef const char *(*NameCorrector) (const char *key);

/*
 * Checks a user's request to set a property, or to remove it if the value is NULL.  Throws INVALID
 * for a misspelled name, and for a change that the registry of our own keys does not allow.
 * table is NULL if it is being created.  An unknown property that it already has can be given the
 * same value, or removed.  Allocates in arena.
 */
extern void property_check_request(LakeArena *arena, NameCorrector correct_name,
								   const LakeTable *table, KeyValue request);

/*
 * Would a user expect this table property to configure the engine, as Iceberg's do?
 * A format must reject such a property unless it implements it.
 */
extern bool property_is_reserved(const char *key);

/* Throws INVALID unless the value of a property is a or b, in any case. */
extern void property_check_word(const char *key, const char *value, const char *a, const char *b);

/* Throws INVALID unless the value of a property is an integer from min to max. */
extern void property_check_integer(const char *key, const char *value, int64_t min, int64_t max);

#endif							/* LAKE_PROPERTY_CHECK_H */
