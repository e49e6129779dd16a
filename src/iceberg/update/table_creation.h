/*
 * Validating a table definition and turning it into updates.
 */
#ifndef LAKE_TABLE_CREATION_H
#define LAKE_TABLE_CREATION_H

#include "table/changes.h"
#include "table/format.h"

/*
 * Returns the updates that create a table, in arena, and assigns the field
 * ids of creation->schema in place. Throws INVALID for an invalid definition,
 * and LIMIT if the schema is too large or too deeply nested.
 */
extern const TableUpdates *iceberg_create(LakeArena *arena,
										  const TableCreation *creation);

/* Adds the properties of a new table, and the defaults for its format version. */
extern void creation_add_properties(TableUpdates *updates, const TableCreation *creation);

#endif							/* LAKE_TABLE_CREATION_H */
