/*
 * The first metadata file of a table.
 */
#ifndef LAKE_TABLE_CREATION_H
#define LAKE_TABLE_CREATION_H

#include "io/store.h"
#include "table/format.h"

/* TableFormat.create */
extern const char *iceberg_create(LakeArena *arena, ObjectStore *store,
								  const TableCreation *creation);

#endif							/* LAKE_TABLE_CREATION_H */
