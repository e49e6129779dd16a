/*
 * Keeping the table properties that depend on columns in step with the schema.
 */
#ifndef LAKE_COLUMN_PROPERTIES_H
#define LAKE_COLUMN_PROPERTIES_H

#include "table/format.h"

/*
 * Adds the property updates for replacing head's schema: per-column settings
 * follow a rename and are removed with their column, the name mapping gains
 * the new names, and a first variant column enables SHRED_VARIANTS unless it
 * is set.  scratch is for temporary data.
 */
extern void column_properties_update(TableUpdates *updates, LakeArena *scratch,
									 const LakeTable *head, const LakeSchema *schema);

/*
 * Variants are shredded only if this property says so.  Some readers rely on it, and fail on a
 * shredded file of a table that lacks it.
 */
#define SHRED_VARIANTS	"write.parquet.shred-variants"

/* Does a schema have a top-level variant?  Nested ones are never shredded. */
extern bool schema_has_variant_column(const LakeSchema *schema);

#define NAME_MAPPING	"schema.name-mapping.default"

/* Returns the table's NAME_MAPPING, created or extended to cover schema, in arena. */
extern const char *column_name_mapping(LakeArena *arena, const LakeTable *table,
									   const LakeSchema *schema);

#endif							/* LAKE_COLUMN_PROPERTIES_H */
