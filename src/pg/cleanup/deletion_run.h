/*
 * Processing the deletion queue.
 */
#ifndef LAKE_DELETION_RUN_H
#define LAKE_DELETION_RUN_H

typedef struct DeletionCounts
{
	int64		deleted;
	int64		kept;			/* still in the queue */
} DeletionCounts;

/*
 * Removes queued files that no snapshot of this database can need any more, at
 * most max_files of them: of a server (NULL: of all) if the current user has the
 * privileges of its owner.  What cannot be removed stays, with a warning.
 * Throws as catalog_identity_check.
 */
extern DeletionCounts deletion_queue_process(const char *server,
											 int64 max_files);

#endif							/* LAKE_DELETION_RUN_H */
