/*
 * Altering a foreign table to follow the schema of its lake table.
 *
 * Results are allocated in the current memory context.
 */
#ifndef LAKE_SYNC_TABLE_H
#define LAKE_SYNC_TABLE_H

#include "nodes/pg_list.h"
#include "storage/lockdefs.h"

#include "types/type.h"

/* A result row of lake.sync_table() */
typedef struct ColumnAction
{
	const char *action;
	const char *column;			/* NULL if it concerns the whole table */
	const char *detail;			/* may be NULL */
} ColumnAction;

/* What sync_columns() would change */
typedef enum SyncNeed
{
	SYNC_NOTHING,
	SYNC_RECORD,				/* only the record of the columns */
	SYNC_ALTER
} SyncNeed;

/* Locks a relation.  Raises an error unless it is a lake table that the user owns. */
extern void sync_lock_table(Oid relid, LOCKMODE mode);

/* Adds, changes and drops the columns of a table as needed, and returns the ColumnActions. */
extern List *sync_columns(Oid relid);

/*
 * Finds out what sync_columns() would change.  If nothing, sets *skipped to what it would return.
 * Sets *uuid to that of the lake table, to "" if it has none, or to NULL
 * for a mirror.  This takes only AccessShareLock, and releases it.
 */
extern SyncNeed sync_columns_needed(Oid relid, List **skipped, const char **uuid);

/*
 * Like sync_columns(), but does nothing unless only the record needs a change.  Its lock blocks no
 * reader or writer.
 */
extern List *sync_record_columns(Oid relid);

/*
 * Like sync_columns(), but also retypes the columns with types of the user's
 * choice if their lake types have been replaced since the schema "previous".
 * Raises an error instead of skipping a change.
 */
extern void sync_all_columns(Oid relid, const LakeSchema *previous);

#endif							/* LAKE_SYNC_TABLE_H */
