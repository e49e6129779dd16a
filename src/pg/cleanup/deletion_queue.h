/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 */
#ifndef LAKE_DELETION_QUEUE_H
#define LAKE_DELETION_QUEUE_H

#include "access/htup.h"
#include "access/xlogdefs.h"
#include "datatype/timestamp.h"
#include "utils/relcache.h"

#include "pg/cleanup/recorded_directories.h"
#include "table/cleanup.h"

/* A row of the queue.  Unknown strings are "", and all but server are UTF-8. */
typedef struct QueuedFile
{
	HeapTuple	tuple;
	const char *server;
	const char *uuid;
	TableIdent	ident;			/* when the file was queued */
	const char *path;
	TableFileKind kind;
	const char *directory;		/* recorded directory that contains it */
	const char *metadata_directory;
	int64		size;			/* in bytes, or 0 */
	TimestampTz queued_at;
	TimestampTz written_at;		/* DT_NOBEGIN if unknown */
	bool		is_by_path;		/* is the table its own catalog? */
	bool		is_in_log;		/* is the file in such a table's log? */
	bool		is_last_version;	/* see deletion_queue_add_purged() */
	bool		is_redundant;	/* see redundant_metadata.c */
	XLogRecPtr	lsn;			/* WAL position when queued, if is_redundant */
} QueuedFile;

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
 * Queues a metadata file of a table that is being purged, like deletion_queue_add().  is_last marks
 * the table's last version, whose tags can still claim the table's files.
 */
extern bool deletion_queue_add_purged(DeletionQueue *queue, const char *location, int64 size,
									  bool is_last);

/* Queues a data file with the table and the directory of another row.  Its delay begins now. */
extern void deletion_queue_add_beside(const QueuedFile *other, const char *path, int64 size);

/* Returns the queued_at of all the files that are added through this queue. */
extern TimestampTz deletion_queue_time(const DeletionQueue *queue);

/* Closes the queue.  Its lock is held until the end of the transaction. */
extern void deletion_queue_end(DeletionQueue *queue);

/* Returns a palloc'd row that borrows the tuple. */
extern QueuedFile *deletion_queue_decode(Relation rel, HeapTuple tuple);

/*
 * Calls visit for each row of the table with this UUID, or of all tables if it is
 * NULL.  The file is valid only during the call.
 */
typedef void (*QueueVisitor) (void *arg, const QueuedFile *file);
extern void deletion_queue_visit(const char *table_uuid, QueueVisitor visit, void *arg);

/* Likewise, for at least the rows with this path. */
extern void deletion_queue_visit_path(const char *path, QueueVisitor visit, void *arg);

/* Returns the number of rows of the selected servers; see server_is_selected(). */
extern int64 deletion_queue_count(const char *server);

/*
 * Returns up to limit of a table's redundant QueuedFiles, oldest first, or of its other
 * superseded metadata files, newest first.  Takes no predicate locks.
 */
extern List *deletion_queue_versions(const char *table_uuid, bool is_redundant, size_t limit);

/* Queues a file again as an ordinary one.  The caller must delete its old row. */
extern void deletion_queue_postpone(Relation rel, const QueuedFile *file);

/* Takes a file that is being visited out of the queue. */
extern void deletion_queue_remove(const QueuedFile *file);

/* Takes those files of a table out of the queue that were added at this time. */
extern void deletion_queue_cancel(const char *table_uuid, TimestampTz queued_at);

/*
 * Takes the files of a dropped table, which must have a version, out of the queue.  Raises
 * 55000 if it is too late, or if another server has queued them.
 */
extern void deletion_queue_recover(const CleanupTable *table);

/*
 * Returns the palloc'd row of a metadata file if its table has been purged, or else NULL.  The
 * location is in UTF-8, and can have any scheme.  Reads only the rows of purged tables' versions.
 */
extern QueuedFile *deletion_queue_find_purged(const char *metadata_location);

/* The limits that decide whether a queued file is due */
typedef struct DeletionHorizon
{
	TransactionId xid;			/* every snapshot sees earlier transactions */
	TimestampTz cutoff;			/* latest queued_at of a due row */

	/* A redundant metadata file can be due earlier; see deletion_is_due(). */
	TimestampTz redundant_cutoff;
	XLogRecPtr	replayed;		/* WAL position that all standbys have */
	TransactionId running;		/* oldest running XID; invalid until needed */
	TransactionId slot_xmin;	/* of replication slots; set with running */
} DeletionHorizon;

/* Calls visit for at least the rows that are due.  Reads none that must wait for the delay. */
extern void deletion_queue_visit_ripe(const DeletionHorizon *horizon, QueueVisitor visit,
									  void *arg);

/* Returns the current horizon. */
extern DeletionHorizon deletion_horizon(void);

/* Returns how much longer than necessary the worker may leave a file in the queue. */
extern int64 deletion_slack_ms(void);

/* Has the file waited long enough to be deleted?  Sets the last fields of horizon if necessary. */
extern bool deletion_is_due(DeletionHorizon *horizon, const QueuedFile *file);

#endif							/* LAKE_DELETION_QUEUE_H */
