/*
 * Finding the table that a queued file belongs to.
 */
#ifndef LAKE_QUEUED_TABLE_H
#define LAKE_QUEUED_TABLE_H

#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/hosted_entries.h"

/*
 * Describes the table of a file that is not is_by_path, in the current memory context.  Its version
 * is NULL unless its catalog has it.  Loading it also gives store any vended credentials.
 *
 * Raises the errors of the catalog and of the store, and 55006 if the directory is in use by a
 * hosted table that could not be identified.
 */
extern CleanupTable *queued_table_find(const QueuedFile *file, const LakeServerOptions *server,
									   ObjectStore *store, HostedEntries *entries);

#endif							/* LAKE_QUEUED_TABLE_H */
