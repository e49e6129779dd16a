/*
 * Objects of the same members row after row.
 */
#ifndef LAKE_JSON_OBJECT_H
#define LAKE_JSON_OBJECT_H

#include "utils/jsonb.h"

/*
 * An object whose members' names are known and whose values are filled in for
 * each row: JsonbValueToJsonb takes it as it is, since its pairs are sorted.
 */
typedef struct JsonObject
{
	JsonbValue	value;
	JsonbValue **members;		/* values in the order of the names */
} JsonObject;

/* names are UTF-8; equal ones are told apart by the numbers; values are null */
extern void json_object_init(JsonObject *object, const char *const *names,
							 const int32 *numbers, int count);

/* json of the object in the current memory context */
extern Datum json_object_datum(JsonObject *object);

#endif							/* LAKE_JSON_OBJECT_H */
