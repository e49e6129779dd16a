/*
 * Numbering and validating the schema of a new or altered table.
 */
#ifndef LAKE_SCHEMA_UPDATE_H
#define LAKE_SCHEMA_UPDATE_H

#include "table/changes.h"
#include "types/type.h"

/* Throws INVALID unless we can write tables of this format version. */
extern void schema_check_format_version(int format_version);

/*
 * Numbers the LAKE_NEW_FIELDs of a schema in place, advancing *last_id, and
 * validates the result.  Allocates in arena.  Throws INVALID for an invalid
 * schema, and LIMIT if it is too large or too deeply nested.
 */
extern void schema_prepare(LakeArena *arena, LakeSchema *schema,
						   int format_version, int32_t *last_id);

#endif							/* LAKE_SCHEMA_UPDATE_H */
