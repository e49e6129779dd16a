/*
 * Files that no version of a table needs any more, until they may go.
 */
#ifndef LAKE_DELETION_QUEUE_H
#define LAKE_DELETION_QUEUE_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	/* absent before extension version 0.5.0, and NULL in older rows */
	QUEUE_TABLE_LOCATION,
	QUEUE_METADATA_DIRECTORY,
	QUEUE_COLUMNS
};

/*
 * Can a text value of the queue be converted to UTF-8?  That may not hold for a
 * row that was inserted by hand or restored with the wrong encoding.
 */
extern bool deletion_queue_is_convertible(Datum value);

typedef struct DeletionQueue DeletionQueue;

/*
 * Begins to queue files of a table that no version needs once the current
 * (sub)transaction has committed; store is one that may write to the table.  In
 * the current memory context.  No rights are asked for: that is the caller's to
 * do.  Ownership is checked when the queue is processed.  Works in PRE_COMMIT too.
 */
extern DeletionQueue *deletion_queue_begin(Oid server_oid, ObjectStore *store,
										   const LakeTable *table);

/*
 * False, and nothing is queued, for a file outside of the table's own directories
 * (iceberg_directories), since others may have it, too.  Throws as lake_store_resolve does.
 */
extern bool deletion_queue_add(DeletionQueue *queue, TableFileKind kind,
							   const char *location);
extern void deletion_queue_end(DeletionQueue *queue);

/* what this transaction has queued of the table is needed after all */
extern void deletion_queue_take_back(DeletionQueue *queue);

/* calls visit with the path of each queued file */
extern void deletion_queue_visit(void (*visit) (void *arg, const char *path),
								 void *arg);

/* is the file queued, by whatever table of whatever server? */
extern bool deletion_queue_has(ObjectStore *store, const char *location);

/* Makes the rows of a foreign server follow ALTER SERVER ... RENAME. */
extern void deletion_queue_rename_server(const char *from, const char *to);

#endif							/* LAKE_DELETION_QUEUE_H */
