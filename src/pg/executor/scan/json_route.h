/*
 * Finding a field in JSON text, without building a jsonb value.
 */
#ifndef LAKE_JSON_ROUTE_H
#define LAKE_JSON_ROUTE_H

#include "nodes/pg_list.h"

#include "base/bytes.h"

#define JSON_ROUTE_MAX_DEPTH 64

/* Special values of JsonStep.index */
#define NO_INDEX			(-1)
#define UNKNOWN_INDEX		(-2)

typedef struct JsonStep
{
	LakeBytes	key;			/* data is NULL if it selects no member */
	int			index;			/* of the element that it selects */
} JsonStep;

typedef struct JsonRoute
{
	bool		is_jsonb;
	int			count;
	JsonStep	steps[JSON_ROUTE_MAX_DEPTH];
} JsonRoute;

/* Appends a step, whose key may be NULL and is not copied.  Returns false if there are too many. */
extern bool json_route_add(JsonRoute *route, const char *key, int index);

/* Returns the palloc'd route of jsonb's -> and ->> on C strings, or NULL if too many. */
extern const JsonRoute *json_route_for_keys(const List *keys);

/*
 * Searches valid UTF-8, without checking for interrupts.  Returns false to decline the document.
 * *field points into the document or the current memory context.
 */
extern bool json_route_find(const JsonRoute *route, LakeBytes document, LakeBytes *field,
							bool *is_null);

#endif							/* LAKE_JSON_ROUTE_H */
