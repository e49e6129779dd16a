/*
 * Naming and writing metadata files, for catalogs that do not do it
 * themselves.
 */
#ifndef LAKE_METADATA_FILE_H
#define LAKE_METADATA_FILE_H

#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

/*
 * Applies updates to base (NULL for a new table) and writes the result to the
 * table's metadata directory as NNNNN-<uuid>.metadata.json.  Returns the
 * location in arena.  The file is uncommitted; the caller must sync or
 * discard it.  Iceberg spec, "Metastore Tables".
 */
extern const char *metadata_file_write(LakeArena *arena, ObjectStore *store,
									   const TableFormat *format, const LakeTable *base,
									   const TableUpdates *updates);

/*
 * Like metadata_file_write, but next to base's file and under a name that
 * readers do not discover.  The commit gives the file its versioned name.
 * Iceberg spec, "File System Tables".
 */
extern const char *metadata_file_write_hidden(LakeArena *arena, ObjectStore *store,
											  const TableFormat *format, const LakeTable *base,
											  const TableUpdates *updates);

#endif							/* LAKE_METADATA_FILE_H */
