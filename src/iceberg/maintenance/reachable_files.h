/*
 * Every file that a table's metadata leads to, for whoever removes the table.
 */
#ifndef LAKE_REACHABLE_FILES_H
#define LAKE_REACHABLE_FILES_H

#include "io/store.h"
#include "table/format.h"

typedef enum IcebergFileKind
{
	ICEBERG_DATA_FILE,
	ICEBERG_DELETE_FILE,		/* vectors, too */
	ICEBERG_MANIFEST,
	ICEBERG_MANIFEST_LIST,
	ICEBERG_METADATA_FILE,
	ICEBERG_STATISTICS_FILE
} IcebergFileKind;

typedef void (*IcebergFileVisitor) (void *arg, IcebergFileKind kind,
									const char *location);

/*
 * Calls visitor once for every file that any snapshot of the table, its log of
 * metadata files and its statistics lead to; without contents not for data and
 * delete files.  Returns how many lists and manifests are gone: what they alone
 * led to is not visited.
 */
extern size_t iceberg_visit_files(LakeArena *arena, ObjectStore *store,
								  const LakeTable *table, bool with_contents,
								  IcebergFileVisitor visitor, void *arg);

/* the same without files that manifests only mention as deleted */
extern size_t iceberg_visit_live_files(LakeArena *arena, ObjectStore *store,
									   const LakeTable *table,
									   bool with_contents,
									   IcebergFileVisitor visitor, void *arg);

#endif							/* LAKE_REACHABLE_FILES_H */
