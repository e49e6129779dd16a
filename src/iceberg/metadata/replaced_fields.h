/*
 * The fields that have held one column across changes of its type.
 */
#ifndef LAKE_REPLACED_FIELDS_H
#define LAKE_REPLACED_FIELDS_H

#include "iceberg/metadata/iceberg_table.h"

/*
 * Sets LakeField.replaced_ids for the columns of the current schema, in all schemas of a table
 * whose properties have been parsed.  Allocates in arena, and ignores malformed properties.
 */
extern void replaced_fields_mark(LakeArena *arena, IcebergTable *table);

#endif							/* LAKE_REPLACED_FIELDS_H */
