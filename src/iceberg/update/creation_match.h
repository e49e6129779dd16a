/*
 * Comparing an existing table with the settings it was to be created with.
 */
#ifndef LAKE_CREATION_MATCH_H
#define LAKE_CREATION_MATCH_H

#include "io/store.h"
#include "table/format.h"

/*
 * Returns the name of the first member of "creation" that the existing table does
 * not satisfy, or NULL.  The schema and members that are NULL or 0 are ignored.
 * Allocates in arena.  Throws INVALID for a bad partition_by or sort_by.
 */
extern const char *iceberg_creation_mismatch(LakeArena *arena, ObjectStore *store,
											 const LakeTable *table,
											 const TableCreation *creation);

#endif							/* LAKE_CREATION_MATCH_H */
