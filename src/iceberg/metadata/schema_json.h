/*
 * Conversion of types and schemas to and from JSON (Iceberg spec, Appendix C).
 */
#ifndef LAKE_SCHEMA_JSON_H
#define LAKE_SCHEMA_JSON_H

#include "base/json.h"
#include "types/type.h"

/*
 * Returns a schema as JSON in arena, including its ID, identifier fields, docs
 * and defaults.  Iceberg spec, Appendix C.
 */
extern LakeJson *lake_schema_to_json(LakeArena *arena, const LakeSchema *schema);

/* Returns the text of lake_schema_to_json() in arena, without keeping the tree. */
extern const char *lake_schema_to_text(LakeArena *arena, const LakeSchema *schema);

/*
 * Parses a schema, including schema-id (0 if absent) and identifier-field-ids,
 * into arena; only default values borrow from json. Throws CORRUPT for
 * malformed input or duplicate field IDs or names, UNSUPPORTED for an
 * unrecognized type name, and LIMIT beyond the limits in type.h.
 */
extern LakeSchema *lake_schema_parse(LakeArena *arena, LakeJson *json);

#endif							/* LAKE_SCHEMA_JSON_H */
