/*
 * The record of the managed tables that lake.undrop_table() can bring back.
 *
 * Results are in the current memory context.  The caller must check privileges.
 */
#ifndef LAKE_DROPPED_TABLES_H
#define LAKE_DROPPED_TABLES_H

#include "datatype/timestamp.h"
#include "nodes/parsenodes.h"
#include "storage/itemptr.h"

/* A row of lake_private.dropped_tables */
typedef struct DroppedTable
{
	const char *schema;
	const char *name;
	Oid			owner;
	const char *uuid;			/* UTF-8 */
	const char *metadata_location;	/* UTF-8 */
	Datum		options;		/* as in pg_foreign_table */
	Datum		script;			/* see definition/saved.h */
	TimestampTz dropped_at;		/* queued_at of its files */

	/* The rest is set by dropped_table_find(). */
	ItemPointerData tid;
	int64		files;			/* that are still queued */
	const char *server;
	List	   *directories;	/* the recorded ones that contain those files */
} DroppedTable;

/* Records a table whose files purge_files() has just queued. */
extern void dropped_table_record(DroppedTable *table);

/*
 * Returns the current user's most recently dropped table of this name whose files are all still
 * queued, or NULL.  If dropped_at is not NULL, it must match too.  Otherwise raises 42P08 if the
 * candidates have different owners.
 */
extern DroppedTable *dropped_table_find(const char *schema, const char *name,
										const TimestampTz *dropped_at);

/*
 * Returns the DroppedTables of all owners whose files are all still queued, oldest first.  A NULL
 * schema or name matches any.
 */
extern List *dropped_tables_list(const char *schema, const char *name);

/*
 * Returns the owner in the record of the table with this UUID, even if its files are no longer all
 * queued.  The result is InvalidOid if there is no such record, or more than one.
 */
extern Oid	dropped_table_owner(const char *uuid);

/* Deletes the records of the table with this UUID, so that it cannot be undropped. */
extern void dropped_table_forget(const char *uuid);

/*
 * Deletes the record, and takes the table's files out of the queue.  The caller must have called
 * dropped_table_lock().  Raises 55006 if another transaction is first.
 */
extern void dropped_table_take(DroppedTable *table);

/* Deletes the records of tables that have lost files, or were recovered in another way. */
extern void dropped_tables_prune(void);

/* Raises 42704 if the table's owner has been dropped too. */
extern void dropped_table_check_owner(const DroppedTable *table);

/* Applies a successful REASSIGN OWNED to the dropped tables.  Raises 55006 if one is in use. */
extern void dropped_tables_reassign(const ReassignOwnedStmt *statement);

/* Keeps a table's files until the transaction ends.  Returns false if it is too late. */
extern bool dropped_table_lock(const DroppedTable *table);

#endif							/* LAKE_DROPPED_TABLES_H */
