/*
 * Telling a table's own metadata files from failed commits and forks.
 */
#ifndef LAKE_FORKS_H
#define LAKE_FORKS_H

#include "pg/cleanup/recorded_directories.h"
#include "table/cleanup.h"

/*
 * Sets is_logged and is_ancestor in the table's count metadata files, and returns a
 * file outside the history that builds on another one, or NULL.  Files up to
 * claimed_ms (Unix time) are not returned.  head must have been loaded after the
 * files were listed.  Raises the store's errors.
 */
extern const MetadataFile *forks_find(const CleanupTable *table, const LakeTable *head,
									  MetadataFile *files, size_t count, int64 claimed_ms);

/*
 * Opens a metadata file, in the current memory context.  Returns NULL if it is
 * incomplete, corrupt or gone.
 */
extern const LakeTable *metadata_open_if_valid(ObjectStore *store, const char *location);

#endif							/* LAKE_FORKS_H */
