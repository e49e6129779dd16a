/*
 * Processing of the deletion queue.
 */
#ifndef LAKE_DELETION_RUN_H
#define LAKE_DELETION_RUN_H

#include "datatype/timestamp.h"

#include "pg/relation/relation.h"

typedef struct DeletionCounts
{
	int64		deleted;
	int64		deleted_versions;	/* metadata files among them */
	int64		kept;			/* still in the queue */
	const char *problem;		/* why the first due file was kept, or NULL */
	int64		check_ms;		/* time taken to check the due files */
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

typedef struct DeletionStatus
{
	int64		files;
	int64		bytes;			/* of the files whose size is known */
	TimestampTz oldest;			/* valid if there are files */
	const char *blocked_by;		/* a message, or NULL */
} DeletionStatus;

/*
 * Sums up the table's rows in the deletion queue, and makes the checks that would
 * precede their deletion.  Changes nothing.  Allocates in the current memory context.
 */
extern DeletionStatus deletion_status(const LakeRelation *relation);

/*
 * Writes and flushes an empty WAL record.  This makes all visible commits durable,
 * and keeps a crash from reusing the current transaction's ID, if it has one.
 */
extern void flush_new_wal_record(void);

#endif							/* LAKE_DELETION_RUN_H */
