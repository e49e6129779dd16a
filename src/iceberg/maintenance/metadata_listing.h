/*
 * Finding metadata files without the help of a catalog.
 */
#ifndef LAKE_METADATA_LISTING_H
#define LAKE_METADATA_LISTING_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * Returns the metadata files in a directory, oldest first, allocated in arena.
 * Hidden and empty files are skipped, and a missing directory is empty.  Normally
 * only the start of each file is read.  Throws DENIED, IO and CORRUPT.
 */
extern MetadataFile *iceberg_list_metadata_files(LakeArena *arena,
												 ObjectStore *store,
												 const char *directory,
												 size_t *count);

/*
 * Classifies the result of iceberg_list_metadata_files.  Sets is_logged for head
 * and the files in its metadata log (specification: "Table Metadata Fields"), and
 * is_ancestor for those and all earlier versions.  Earlier logs are read only if a
 * version number occurs twice; files older than every log that was read are
 * assumed to be ancestors.  Throws DENIED, IO and CORRUPT.
 */
extern void iceberg_mark_history(LakeArena *arena, ObjectStore *store,
								 const LakeTable *head, MetadataFile *files,
								 size_t count);

#endif							/* LAKE_METADATA_LISTING_H */
