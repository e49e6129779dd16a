/*
 * Serialization of types and schemas to JSON (Iceberg spec, Appendix C).
 * Spelling and member order follow Iceberg's Java library.
 */
#ifndef LAKE_SCHEMA_JSON_H
#define LAKE_SCHEMA_JSON_H

#include "base/bytes.h"
#include "types/type.h"

/*
 * Append a type to out as JSON, including field IDs, docs and defaults.
 * Iceberg spec, Appendix C.
 */
extern void lake_type_to_json(LakeBuffer *out, const LakeType *type);

/* Append a schema to out as JSON, including its ID and identifier fields. */
extern void lake_schema_to_json(LakeBuffer *out,
								const LakeSchema *schema);

#endif							/* LAKE_SCHEMA_JSON_H */
