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
 * commit->new_table.
 */
extern void metadata_file_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit);

/*
 * Like metadata_file_write, but next to base's file and under a name that
 * readers do not discover.  The commit gives the file its versioned name.
 * Iceberg spec, "File System Tables".
 */
extern const char *metadata_file_write_hidden(LakeArena *arena, ObjectStore *store,
											  const TableFormat *format, const LakeTable *base,
											  const TableUpdates *updates);

/*
 * Determines whether a commit that has tried to publish the metadata file at
 * location is part of the table, whose current metadata file is "current".  The
 * attempt must be over, so that it cannot take effect later.  arena is used for
 * temporary memory.  Throws UNKNOWN_OUTCOME if the table no longer tells, and the
 * store's errors.
 */
extern bool metadata_file_is_committed(LakeArena *arena, ObjectStore *store,
									   const TableFormat *format, const TableCommit *commit,
									   const char *location, const char *current);

/* Like metadata_file_is_committed(), for a current version that is already open. */
extern bool metadata_file_is_ancestor(LakeArena *arena, ObjectStore *store,
									  const TableCommit *commit,
									  const char *location, const LakeTable *head);

/*
 * Commits by creating a version's file, as uncommitted_commit() does.  previous is the
 * file of the version before it, or NULL for a new table.  Returns false if another
 * writer has created it.  Throws UNKNOWN_OUTCOME if that may have been us, and the
 * store's errors.
 */
extern bool metadata_file_publish(LakeArena *arena, ObjectStore *store, const char *previous,
								  const char *location, LakeBytes contents);

#endif							/* LAKE_METADATA_FILE_H */
