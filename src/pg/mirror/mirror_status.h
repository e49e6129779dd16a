/*
 * How far a mirror is behind, and how its last refresh went.
 */
#ifndef LAKE_MIRROR_STATUS_H
#define LAKE_MIRROR_STATUS_H

#include "pg/mirror/mirror.h"
#include "pg/mirror/mirror_state.h"

/* A copy of more bytes than this is long enough to delay other work. */
#define MIRROR_LONG_COPY_BYTES (INT64CONST(64) << 20)

/* A row of lake_private.mirror_trouble.  A mirror without one has zeros. */
typedef struct MirrorTrouble
{
	int32		failures;		/* consecutive refreshes that did not complete */
	bool		is_slow;		/* did the last one take long? */
	int64		rejected_rows;	/* the entries that it has left in the queue */
	TimestampTz retry_at;		/* the worker does not repeat it until then */
	const char *message;		/* can contain values; NULL if there is none */
} MirrorTrouble;

typedef struct MirrorStatus
{
	Mirror		mirror;			/* not checked or locked */
	MirrorState state;
	MirrorTrouble trouble;
	int64		queued_rows;	/* -1 if the queue is locked */
	TimestampTz oldest_entry;	/* DT_NOEND if there is none */
	int64		copy_bytes;		/* the source's size if rows are stale, else 0 */
	double		copy_rows;		/* likewise, but an estimate */
} MirrorStatus;

/*
 * Returns the status of a mirror under a snapshot, in the current memory context, or
 * NULL if it has been dropped.  Unless counts_all is set, counting the queue stops after the
 * rejected rows and one more.  Waits for no lock on the mirror's tables, and keeps none.
 */
extern MirrorStatus *mirror_status_read(Oid target, Snapshot snapshot, bool counts_all);

/* Replaces the trouble of a mirror.  Writes nothing if there was none and is none. */
extern void mirror_trouble_write(Oid target, const MirrorTrouble *trouble);

#endif							/* LAKE_MIRROR_STATUS_H */
