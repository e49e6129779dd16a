/*
 * Reusable jsonb objects with a fixed set of keys.
 */
#ifndef LAKE_JSON_OBJECT_H
#define LAKE_JSON_OBJECT_H

#include "utils/jsonb.h"

/*
 * The caller fills in the values through members[] for each row.  The pairs
 * are already sorted, as JsonbValueToJsonb() requires.
 */
typedef struct JsonObject
{
	JsonbValue	value;
	JsonbValue **members;		/* values in the order of the names */
} JsonObject;

/*
 * Initializes an object with count null members, in the current memory
 * context.  The names are in UTF-8 and must outlive the object.  If names[i]
 * is a duplicate, numbers[i] is appended to it.
 */
extern void json_object_init(JsonObject *object, const char *const *names,
							 const int32 *numbers, int count);

/* Returns the object's current contents as a palloc'd jsonb Datum. */
extern Datum json_object_datum(JsonObject *object);

#endif							/* LAKE_JSON_OBJECT_H */
