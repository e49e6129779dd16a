/*
 * Converting a json-c value to text, with a check for lack of memory.
 */
#ifndef LAKE_JSON_SERIALIZE_H
#define LAKE_JSON_SERIALIZE_H

#include "runtime/runtime.h"

struct json_object;

/*
 * Returns compact JSON text, and sets *length.  The result belongs to value, and is valid until
 * that is serialized again.  Throws NO_MEMORY.
 */
extern const char *json_serialize(struct json_object *value, bool escapes_slashes, size_t *length);

#endif							/* LAKE_JSON_SERIALIZE_H */
