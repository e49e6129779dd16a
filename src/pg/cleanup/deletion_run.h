/*
 * Processing of the deletion queue.
 */
#ifndef LAKE_DELETION_RUN_H
#define LAKE_DELETION_RUN_H

typedef struct DeletionCounts
{
	int64		deleted;
	int64		kept;			/* still in the queue */
} DeletionCounts;

/*
 * Deletes up to max_files queued files that no snapshot of this database can
 * still need.  server names a foreign server, for which the caller must check
 * privileges; NULL selects all whose owner's privileges the current user has.
 * A file that cannot be deleted remains queued, with a warning.  Raises the
 * errors of catalog_identity_check().
 */
extern DeletionCounts deletion_queue_process(const char *server,
											 int64 max_files);

#endif							/* LAKE_DELETION_RUN_H */
