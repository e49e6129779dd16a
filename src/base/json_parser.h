/*
 * Parsing JSON text into json-c values.  Callers use json_parse() of json.h.
 */
#ifndef LAKE_JSON_PARSER_H
#define LAKE_JSON_PARSER_H

#include "runtime/runtime.h"

struct json_object;

/*
 * Parses a complete text into *result, which the caller must release, even after an error.
 * Throws CORRUPT, naming what, for invalid JSON.  scratch is for temporary memory.
 */
extern void json_parser_run(LakeArena *scratch, LakeBytes text, const char *what,
							struct json_object **result);

#endif							/* LAKE_JSON_PARSER_H */
