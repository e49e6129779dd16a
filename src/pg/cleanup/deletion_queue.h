/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 */
#ifndef LAKE_DELETION_QUEUE_H
#define LAKE_DELETION_QUEUE_H

#include "access/genam.h"

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/* Zero-based column numbers of lake.deletion_queue. */
enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	/* NULL in rows from before version 0.5.0 */
	QUEUE_TABLE_LOCATION,
	QUEUE_METADATA_DIRECTORY,
	QUEUE_IS_REDUNDANT,
	QUEUE_QUEUED_LSN,
	QUEUE_COLUMNS
};

/*
 * Can a text value of the queue be converted to UTF-8?  That may not hold for
 * a row that was inserted by hand or restored with the wrong encoding.
 */
extern bool deletion_queue_is_convertible(Datum value);

typedef struct DeletionQueue DeletionQueue;

/*
 * Prepares to queue files that the table will not need once the current
 * (sub)transaction commits.  store must allow writing to the table.  The
 * result is in the current memory context.  Can be called during pre-commit.
 *
 * The caller must check privileges.  File ownership is checked when the queue
 * is processed.
 */
extern DeletionQueue *deletion_queue_begin(Oid server_oid, ObjectStore *store,
										   const LakeTable *table);

/*
 * Queues a file.  Returns false without doing so if it is outside the table's
 * directories (see table_directories), since other tables may share it.
 * Raises the errors of lake_store_resolve().
 */
extern bool deletion_queue_add(DeletionQueue *queue, TableFileKind kind,
							   const char *location);

/*
 * Queues a superseded metadata file like deletion_queue_add(), and records
 * whether it is redundant (see redundant_metadata.c).
 */
extern void deletion_queue_add_metadata(DeletionQueue *queue, const char *location,
										bool is_redundant);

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
 * Calls visit with the UTF-8 path of each queued file, skipping paths that
 * cannot be converted.  The path is valid only during the call.
 */
extern void deletion_queue_visit(void (*visit) (void *arg, const char *path),
								 void *arg);

/* Likewise, but may skip the files of tables with another UUID, unless it is NULL. */
extern void deletion_queue_visit_table(const char *table_uuid,
									   void (*visit) (void *arg, const char *path), void *arg);

/* Is the file queued for any table of any server? */
extern bool deletion_queue_has(ObjectStore *store, const char *location);

/* Updates the rows of a foreign server after ALTER SERVER ... RENAME. */
extern void deletion_queue_rename_server(const char *from, const char *to);

/*
 * Starts a scan of a table's rows with this value of is_redundant, by queued_at,
 * for systable_getnext_ordered().  It takes no predicate locks.
 */
extern SysScanDesc deletion_queue_scan_metadata(Relation rel, const char *table_uuid,
												bool is_redundant);

/* Ends a scan from deletion_queue_scan_metadata(). */
extern void deletion_queue_end_scan(SysScanDesc scan);

/* Returns a row's path in UTF-8, in the current memory context. */
extern const char *deletion_queue_path(Relation rel, HeapTuple row);

#endif							/* LAKE_DELETION_QUEUE_H */
