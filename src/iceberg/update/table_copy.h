/*
 * Deriving the metadata of a new table from that of another one.
 */
#ifndef LAKE_TABLE_COPY_H
#define LAKE_TABLE_COPY_H

#include "table/format.h"

/* Implements TableFormat.copy.  Iceberg spec, "Table Metadata Fields". */
extern const TableUpdates *iceberg_copy(LakeArena *arena, const LakeTable *table,
										ObjectStore *store,
										const LakeVersion *version, const char *location);

/* Was the table created with the files of another one? */
extern bool iceberg_is_clone(const LakeTable *table);

#endif							/* LAKE_TABLE_COPY_H */
