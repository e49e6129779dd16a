/*
 * Adding changes of a mirror's source to its queue, and removing them.
 */
#ifndef LAKE_MIRROR_QUEUE_H
#define LAKE_MIRROR_QUEUE_H

#include "executor/tuptable.h"
#include "utils/snapshot.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"

/*
 * Queues a row of any table that has the queue's columns.  Raises 55000 if it lacks one, or
 * has one with another type.
 */
extern void mirror_queue_add(const Mirror *mirror, TupleTableSlot *row);

/* The same as a RowCallback, whose argument is the Mirror.  Leaves no memory allocated. */
extern void mirror_queue_receive(TupleTableSlot *row, void *mirror);

/* Passes each entry that the snapshot sees to a callback, in a short-lived memory context. */
extern void mirror_queue_visit(Oid relid, Snapshot snapshot, RowCallback callback, void *arg);

/*
 * Queues the keys of the rows below the boundary in the source or one of its partitions, which
 * is locked exclusively.  Call this before they vanish without firing the row trigger.  Marking
 * them as stale is not enough, because they would remain as cold rows.
 */
extern void mirror_queue_old_rows(const Mirror *mirror, Oid relid);

/* Returns the number of entries that the snapshot sees, but stops counting at limit. */
extern int64 mirror_queue_count(const Mirror *mirror, Snapshot snapshot, int64 limit);

/*
 * Does the snapshot see an entry whose tiering column is within the span?  NULL stands for all
 * snapshots that VACUUM would respect.
 */
extern bool mirror_queue_has_span(const Mirror *mirror, const Boundary *boundary, TimeSpan span,
								  Snapshot snapshot);

/* Deletes the entries that the snapshot sees.  The caller must exclude other refreshes. */
extern void mirror_queue_clear(const Mirror *mirror, Snapshot snapshot);

/* Has this transaction changed rows of the locked source whose triggers have not fired yet? */
extern bool mirror_queue_lags(const Mirror *mirror);

#endif							/* LAKE_MIRROR_QUEUE_H */
