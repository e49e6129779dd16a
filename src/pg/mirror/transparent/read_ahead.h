/*
 * Reading the input of an INSERT in batches, so that a callback sees its rows before it does.
 */
#ifndef LAKE_READ_AHEAD_H
#define LAKE_READ_AHEAD_H

#include "nodes/parsenodes.h"

#include "pg/mirror/tiering/write_statement.h"

/*
 * Is called with the HeapTuples of a batch, which begin with the columns of the target, and an
 * empty slot for them.  What it allocates lasts until the statement has used the batch.
 */
typedef void (*BatchCallback) (const List *rows, TupleTableSlot *slot, void *arg);

/* Is this the main INSERT of a statement, none of whose functions could notice reading ahead? */
extern bool read_ahead_is_safe(Query *query);

/* Makes such a statement read ahead from its next row on.  It must fire no BEFORE trigger. */
extern void read_ahead_begin(WriteStatement *statement, BatchCallback callback, void *arg);

#endif							/* LAKE_READ_AHEAD_H */
