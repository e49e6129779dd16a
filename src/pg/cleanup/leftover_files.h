/*
 * Finding the files that remain in the directory of a purged table.
 */
#ifndef LAKE_LEFTOVER_FILES_H
#define LAKE_LEFTOVER_FILES_H

#include "pg/cleanup/deletion_queue.h"

/*
 * Queues the files that lakefdw has written below a purged table's directory, and that are not in
 * the queue yet.  last is the row of the table's last version.  Does nothing unless the database
 * records that the directory is the table's alone.  Raises the errors of the store.
 */
extern void leftover_files_queue(const CleanupTable *table, const QueuedFile *last);

#endif							/* LAKE_LEFTOVER_FILES_H */
