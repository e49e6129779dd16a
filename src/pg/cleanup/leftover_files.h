/*
 * Finding the files that remain in the directory of a purged table.
 */
#ifndef LAKE_LEFTOVER_FILES_H
#define LAKE_LEFTOVER_FILES_H

#include "pg/cleanup/deletion_queue.h"

/*
 * Queues the orphans of a purged table that lakefdw has written, and its stray metadata files.
 * version is its last version, and row is the row of that file.  Returns the number of new rows.
 *
 * Does nothing unless the database has created the table in that directory, and the version
 * allows deletion.  The caller must have checked for other owners.  Raises the errors of the store.
 */
extern int64 leftover_files_queue(const CleanupTable *table, const LakeTable *version,
								  const QueuedFile *row);

#endif							/* LAKE_LEFTOVER_FILES_H */
