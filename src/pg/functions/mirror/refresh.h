/*
 * Applying a mirror's queue to its lake table.
 */
#ifndef LAKE_REFRESH_H
#define LAKE_REFRESH_H

#include "utils/snapshot.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"

typedef struct RefreshResult
{
	int64		deleted_rows;
	int64		inserted_rows;
	int64		rejected_rows;	/* they remain queued */
	ErrorData  *rejection;		/* the error for the first of those, or NULL */
} RefreshResult;

/*
 * Takes the locks of a refresh, which exclude other refreshes and DDL but not writers.  Returns
 * the mirror, or NULL if it has been dropped.  Raises the errors of mirror_check().
 */
extern Mirror *refresh_lock(const char *name);

/*
 * Makes the lake table equal to the source under a snapshot, as part of the current transaction
 * and as the mirror's owner.  The snapshot must have been taken after refresh_lock().  The caller
 * must be connected to SPI.  The result is in the current memory context.
 */
extern RefreshResult refresh_mirror(const Mirror *mirror, Snapshot snapshot);

/*
 * Likewise, for a caller that goes on to remove a span of rows from the source of a tiered mirror.
 * These are written even if they have no key.  Later commands see a complete lake snapshot.
 */
extern RefreshResult refresh_before_eviction(const Mirror *mirror, Snapshot snapshot,
											 TimeSpan released);

/* Does the lake table have the rows that the state describes, and no later refresh? */
extern bool refresh_is_in_lake(const Mirror *mirror, const MirrorState *state);

#endif							/* LAKE_REFRESH_H */
