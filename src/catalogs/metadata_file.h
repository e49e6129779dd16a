/*
 * Naming and writing metadata files, for catalogs that do not do it
 * themselves.
 */
#ifndef LAKE_METADATA_FILE_H
#define LAKE_METADATA_FILE_H

#include "io/store.h"
#include "table/catalog.h"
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
 * Implements CatalogOps.prepare with metadata_file_write, and also sets
 * commit->new_table.  In the hosted catalog, the UUID begins with the version's fingerprint.
 */
extern void metadata_file_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit);

/* Can the version that the hosted catalog wrote at location be derived from a later one? */
extern bool metadata_file_can_rebuild(LakeArena *arena, const LakeTable *later,
									  const char *location);

/* If so, returns that file's uncompressed text. */
extern LakeBytes metadata_file_derive(LakeArena *arena, const LakeTable *later,
									  const char *location);

/* If so, writes that file again, atomically and durably.  Throws the store's errors. */
extern void metadata_file_rebuild(LakeArena *arena, ObjectStore *store, const LakeTable *later,
								  const char *location);

/*
 * Like metadata_file_write, but next to base's file and under a name that
 * readers do not discover.  The commit gives the file its versioned name.
 * Iceberg spec, "File System Tables".
 */
extern const char *metadata_file_write_hidden(LakeArena *arena, ObjectStore *store,
											  const TableFormat *format, const LakeTable *base,
											  const TableUpdates *updates);

/*
 * Commits by creating the file at location with a conditional put, and fills in the
 * commit's report.  Returns CATALOG_STALE if another writer has created it.  Throws the
 * store's errors.
 */
extern CommitResult metadata_file_publish(LakeArena *arena, ObjectStore *store,
										  TableCommit *commit, const char *location,
										  LakeBytes contents);

/* Converts the result of a commit without a base to that of CatalogOps.create_table. */
extern bool metadata_file_is_created(const TableCommit *commit, CommitResult result);

#endif							/* LAKE_METADATA_FILE_H */
