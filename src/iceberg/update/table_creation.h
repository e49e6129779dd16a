/*
 * Validating a table definition and turning it into updates.
 */
#ifndef LAKE_TABLE_CREATION_H
#define LAKE_TABLE_CREATION_H

#include "table/changes.h"
#include "table/format.h"

/* TableFormat.create */
extern const TableUpdates *iceberg_create(LakeArena *arena,
										  const TableCreation *creation);

#endif							/* LAKE_TABLE_CREATION_H */
