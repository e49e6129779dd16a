/*
 * A session's cache of values that come from single rows of ordinary tables.
 */
#ifndef LAKE_KNOWN_ROW_H
#define LAKE_KNOWN_ROW_H

#include "access/htup.h"
#include "utils/snapshot.h"

typedef enum KnownRowKind
{
	KNOWN_TIERING,				/* in lake_private.mirror_state */
	KNOWN_CATALOG_ENTRY,
	KNOWN_COLD_VERSION,
	KNOWN_KEY_RANGE
} KnownRowKind;

/* Identifies a row of which no snapshot sees two versions */
typedef struct KnownRowKey
{
	KnownRowKind kind;
	Oid			target;			/* the mirror */
	int64		signature;		/* of a key, or 0 */
} KnownRowKey;

/*
 * Returns the value that was stored for a key, if a snapshot sees the row that it came from, or
 * else NULL.  The snapshot is an MVCC one, or SnapshotSelf.  The result lasts until the next access
 * to a table or a catalog.
 */
extern const void *known_row_get(KnownRowKey key, Snapshot snapshot);

/*
 * Stores a value together with the row that it came from.  Does nothing unless known_row_get() was
 * called for the key before the search for the row began.
 */
extern void known_row_put(KnownRowKey key, HeapTuple row, const void *value, Size size);

#endif							/* LAKE_KNOWN_ROW_H */
