/*
 * Processing of the deletion queue.
 */
#ifndef LAKE_DELETION_RUN_H
#define LAKE_DELETION_RUN_H

/* More due metadata files than this show that commits do not delete them. */
#define MANY_VERSIONS 32

/* See deletion_queue_process(). */
#define DELETE_ALL_DUE (-1)

typedef struct DeletionCounts
{
	int64		deleted;
	int64		deleted_versions;	/* metadata files among them */
	int64		kept;			/* still in the queue; without DELETE_ALL_DUE,
								 * only the due ones */
	const char *problem;		/* why the first due file was kept, or NULL */
	int64		check_ms;		/* time taken to check the due files */
	bool		has_more;		/* did a limit leave due files? */
} DeletionCounts;

/*
 * Deletes up to max_files queued files that no snapshot of this database can
 * still need.  server names a foreign server, for which the caller must check
 * privileges; NULL selects all whose owner's privileges the current user has.
 * A file that cannot be deleted remains queued, with a warning.  Raises the
 * errors of catalog_identity_check().  If max_ms is positive, no table is begun
 * after that time, and the first one is random, so that slow ones cannot starve the rest.
 *
 * Unless slack_ms is DELETE_ALL_DUE, a table is passed over until MANY_VERSIONS are due, or a file
 * has waited for lakefdw.deletion_delay; a remote file, for slack_ms longer.
 */
extern DeletionCounts deletion_queue_process(const char *server, int64 max_files, int max_ms,
											 int64 slack_ms);

#endif							/* LAKE_DELETION_RUN_H */
