/*
 * Deciding when a row of the deletion queue is due.
 */
#ifndef LAKE_DELETION_HORIZON_H
#define LAKE_DELETION_HORIZON_H

#include "access/htup.h"
#include "access/xlogdefs.h"
#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

typedef struct DeletionHorizon
{
	TransactionId xid;			/* every snapshot sees earlier transactions */
	TimestampTz cutoff;			/* latest queued_at of a due row */

	/* Redundant metadata files are also due if they meet both of these. */
	TimestampTz redundant_cutoff;
	XLogRecPtr	replayed;		/* by all standbys */
	List	   *readers;		/* see deletion_horizon.c; NIL until needed */
	MemoryContext context;		/* for that list */
} DeletionHorizon;

/* Returns the current horizon.  queue is lake.deletion_queue. */
extern DeletionHorizon deletion_horizon(Relation queue);

/* Has the file of a queue row waited long enough? */
extern bool deletion_is_due(DeletionHorizon *horizon, Relation queue,
							HeapTuple row);

#endif							/* LAKE_DELETION_HORIZON_H */
