/*
 * Keeping the table properties that contain column names in step with the schema.
 */
#ifndef LAKE_COLUMN_PROPERTIES_H
#define LAKE_COLUMN_PROPERTIES_H

#include "table/format.h"

/*
 * Adds the property updates for replacing head's schema: per-column settings
 * follow a rename and are removed with their column, and the name mapping
 * gains the new names.  scratch is for temporary data.
 */
extern void column_properties_update(TableUpdates *updates, LakeArena *scratch,
									 const LakeTable *head, const LakeSchema *schema);

#define NAME_MAPPING	"schema.name-mapping.default"

/* Returns the table's NAME_MAPPING, created or extended to cover schema, in arena. */
extern const char *column_name_mapping(LakeArena *arena, const LakeTable *table,
									   const LakeSchema *schema);

#endif							/* LAKE_COLUMN_PROPERTIES_H */
