/*
 * Direct access to the heap of a transparent table, for a row that was read from its lake table.
 */
#ifndef LAKE_HOT_TABLE_H
#define LAKE_HOT_TABLE_H

#include "executor/tuptable.h"
#include "nodes/lockoptions.h"

#include "pg/mirror/boundary.h"

typedef struct HotTable HotTable;

/* What the heap knows of a row that a snapshot sees in the lake table */
typedef enum RowPlace
{
	ROW_IS_COLD,
	ROW_IS_HOT,					/* or this transaction has deleted it */
	ROW_IS_BUSY,				/* an open transaction has recalled it */
	ROW_HAS_MOVED				/* another has done that, or evicted it */
} RowPlace;

/*
 * Prepares to examine rows under an MVCC snapshot, which must stay registered.  The result is in
 * the current memory context.
 */
extern HotTable *hot_table_open(const Mirror *mirror, Snapshot snapshot);
extern void hot_table_close(HotTable *table);

/* Returns a slot with the source's columns, which the caller fills. */
extern TupleTableSlot *hot_table_slot(const HotTable *table);

/*
 * Makes the row in that slot the current one.  Locks its partition for writing, and raises 55000 if
 * there is none.
 */
extern void hot_table_route(HotTable *table);

/* Likewise for a given leaf, but returns false if the row does not belong there. */
extern bool hot_table_route_to(HotTable *table, Oid leaf);

/* Returns the time of the current row. */
extern Timestamp hot_table_time(const HotTable *table);

/* Finds the current row.  Sets *holder to the transaction for ROW_IS_BUSY. */
extern RowPlace hot_table_find(HotTable *table, TransactionId *holder);

/*
 * Has this transaction recalled the current row, so that the heap's index enforces its key?  A
 * deferrable index does not, since a recall skips its check.
 */
extern bool hot_table_was_recalled(HotTable *table);

/*
 * Raises 23505 if a live row of the heap has the current row's key in a unique index.  InvalidOid
 * stands for the index of the mirror's key.
 */
extern void hot_table_check_index(HotTable *table, Oid index);

/*
 * Inserts the current row, without triggers, and so that logical decoding does not see it.  Raises
 * 23505 if it collides with another row.
 */
extern void hot_table_insert(HotTable *table, CommandId command);

/*
 * Makes the latest version of the current row visible to a command, if another transaction has
 * recalled it since the snapshot.  Locks it under a policy, and passes over one that is deleted or
 * skipped.  Returns false if that is not how the row has moved.
 */
extern bool hot_table_renew(HotTable *table, CommandId command, LockWaitPolicy policy);

#endif							/* LAKE_HOT_TABLE_H */
