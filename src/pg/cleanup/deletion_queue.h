/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 */
#ifndef LAKE_DELETION_QUEUE_H
#define LAKE_DELETION_QUEUE_H

#include "access/genam.h"

#include "pg/cleanup/recorded_directories.h"
#include "table/cleanup.h"

/* Zero-based column numbers of lake.deletion_queue. */
enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	QUEUE_TABLE_LOCATION,
	QUEUE_METADATA_DIRECTORY,
	QUEUE_IS_REDUNDANT,
	QUEUE_QUEUED_LSN,
	QUEUE_SIZE,
	QUEUE_WRITTEN_AT,
	QUEUE_COLUMNS
};

typedef struct DeletionQueue DeletionQueue;

/*
 * Prepares to queue files that the table will not need once the current
 * (sub)transaction commits.  Records its directories if necessary.  The
 * result is in the current memory context.  Can be called during pre-commit.
 *
 * The caller must check privileges.  File ownership is checked when the queue
 * is processed.
 */
extern DeletionQueue *deletion_queue_begin(CleanupTable *table);

/*
 * Queues a file of size bytes (negative if unknown).  Returns false without doing
 * so if it is outside the table's recorded directories.
 */
extern bool deletion_queue_add(DeletionQueue *queue, TableFileKind kind,
							   const char *location, int64 size);

/*
 * Queues a superseded metadata file like deletion_queue_add(), and records
 * whether it is redundant (see redundant_metadata.c).
 */
extern void deletion_queue_add_metadata(DeletionQueue *queue, const MetadataLogEntry *version,
										int64 size, bool is_redundant);

/*
 * Is the file among the table's last "limit" metadata files that were queued as
 * not redundant?
 */
extern bool deletion_queue_retains(DeletionQueue *queue, const char *location,
								   size_t limit);

/* Closes the queue.  Its lock is held until the end of the transaction. */
extern void deletion_queue_end(DeletionQueue *queue);

/* Removes the rows that the current transaction has queued for the table. */
extern void deletion_queue_cancel(DeletionQueue *queue);

/*
 * Calls visit for each row of the table with this UUID, or of all tables if it is
 * NULL.  The row and its UTF-8 path are valid only during the call.
 */
typedef void (*QueueVisitor) (void *arg, const char *path, Relation rel, HeapTuple row);
extern void deletion_queue_visit(const char *table_uuid, QueueVisitor visit, void *arg);

/*
 * Returns copies of up to limit rows of a table that have this value of is_redundant,
 * in the order of queued_at or its reverse.  Takes no predicate locks.
 */
extern List *deletion_queue_metadata_rows(Relation rel, const char *table_uuid, bool is_redundant,
										  ScanDirection direction, size_t limit);

/* Returns a row's path in UTF-8, in the current memory context. */
extern const char *deletion_queue_path(Relation rel, HeapTuple row);

#endif							/* LAKE_DELETION_QUEUE_H */
