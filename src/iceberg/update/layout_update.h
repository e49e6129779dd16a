/*
 * Building the partition spec and the sort order of a new or altered table.
 */
#ifndef LAKE_LAYOUT_UPDATE_H
#define LAKE_LAYOUT_UPDATE_H

#include "base/json.h"
#include "table/format.h"

#define FIRST_PARTITION_ID	1000

/*
 * Returns the table's default spec with the changes of evolution, as JSON in
 * arena.  table is NULL for a new table.  Names refer to schema.  New partition
 * fields advance *last_id.  Throws INVALID, UNDEFINED for a field to drop that
 * does not exist, and UNSUPPORTED if the spec has an unknown transform.
 */
extern LakeJson *layout_build_spec(LakeArena *arena, const LakeTable *table,
								   const LakeSchema *schema,
								   const TableEvolution *evolution, int32_t *last_id);

/*
 * Returns a sort order as JSON in arena; it is unsorted if sort_by is NULL.
 * Throws INVALID for bad syntax, columns or transforms.
 */
extern LakeJson *layout_build_sort_order(LakeArena *arena, const LakeSchema *schema,
										 const char *sort_by);

/*
 * Returns the field of schema that replaces the field of old with this id, or NULL if
 * that is not replaced.  See TableEvolution.replaces_fields.
 */
extern const LakeField *layout_successor(LakeArena *arena, const LakeSchema *old,
										 const LakeSchema *schema, int32_t id);

/*
 * Returns a copy in arena of a sort order that uses the successors of replaced fields,
 * or NULL if it has none of those.  Throws UNSUPPORTED if one does not fit its transform.
 */
extern LakeJson *layout_follow_sort_order(LakeArena *arena, LakeJson *order, const LakeSchema *old,
										  const LakeSchema *schema);

#endif							/* LAKE_LAYOUT_UPDATE_H */
