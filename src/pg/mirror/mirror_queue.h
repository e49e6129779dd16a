/*
 * Adding changes of a mirror's source to its queue, and removing them.
 */
#ifndef LAKE_MIRROR_QUEUE_H
#define LAKE_MIRROR_QUEUE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"

/*
 * Returns a palloc'd array with the number that each column of the queue has in desc, or 0 if it
 * has no counterpart.  Returns NULL if the columns do not fit.
 */
extern AttrNumber *mirror_queue_map(Relation queue, TupleDesc desc);

/*
 * Returns a palloc'd entry for a row.  attnums is the result of mirror_queue_map() for the row's
 * descriptor.  capture/shared_entries.c explains is_shared.
 */
extern HeapTuple mirror_queue_form(Relation queue, const AttrNumber *attnums, TupleTableSlot *row,
								   bool is_shared);

/* Adds such an entry to the queue, and sets its t_self. */
extern void mirror_queue_store(Relation queue, HeapTuple entry);

/* Forms and stores an entry that is not shared. */
extern void mirror_queue_insert(Relation queue, const AttrNumber *attnums, TupleTableSlot *row);

/* Is an entry shared? */
extern bool mirror_queue_is_shared(Relation queue, HeapTuple entry);

/*
 * Queues a row of any table that has the queue's columns.  Raises 55000 if it lacks one, or
 * has one with another type.
 */
extern void mirror_queue_add(const Mirror *mirror, TupleTableSlot *row);

/* RowCallback that calls mirror_queue_add(); its argument is the Mirror.  Leaks no memory. */
extern void mirror_queue_receive(TupleTableSlot *row, void *mirror);

/* Returns a virtual slot for the entries of a queue, whose packed columns have their own types. */
extern TupleTableSlot *mirror_queue_slot(Relation queue);

/*
 * Unpacks a stored entry into a slot from mirror_queue_slot(), and returns that slot.  Unpacked
 * values are palloc'd.
 */
extern TupleTableSlot *mirror_queue_unpack(TupleTableSlot *stored, TupleTableSlot *entry);

/* Passes each unpacked entry that the snapshot sees to a callback, in a short-lived context. */
extern void mirror_queue_visit(Oid relid, Snapshot snapshot, RowCallback callback, void *arg);

/*
 * Queues the keys of the rows below the boundary in the source or one of its partitions, which
 * is locked exclusively.  Call this before they vanish without firing the row trigger.  Marking
 * them as stale is not enough, because they would remain as cold rows.
 */
extern void mirror_queue_old_rows(const Mirror *mirror, Oid relid);

/*
 * Passes the keys that mirror_queue_old_rows() would queue to a callback, whose argument is the
 * Mirror.
 */
extern void mirror_visit_old_keys(const Mirror *mirror, Oid relid, RowCallback callback);

/* Refills the new queue of a tiered mirror without a key; see invariant 3 of boundary.c. */
extern void mirror_queue_late_rows(const Mirror *mirror);

/* Returns the number of entries that the snapshot sees, but stops counting at limit. */
extern int64 mirror_queue_count(const Mirror *mirror, Snapshot snapshot, int64 limit);

/*
 * Does the snapshot see an entry whose tiering column is within the span?  NULL stands for all
 * snapshots that VACUUM would respect.
 */
extern bool mirror_queue_has_span(const Mirror *mirror, const Boundary *boundary, TimeSpan span,
								  Snapshot snapshot);

/*
 * Deletes the entries that the snapshot sees.  The caller must exclude other refreshes.  A shared
 * entry is replaced with a new one if its row has changed since the snapshot.  Returns the number
 * of those.
 */
extern int64 mirror_queue_clear(const Mirror *mirror, Snapshot snapshot);

/* Has this transaction changed rows of the locked source whose triggers have not fired yet? */
extern bool mirror_queue_lags(const Mirror *mirror);

/* Is that so for any mirror? */
extern bool mirror_any_queue_lags(void);

#endif							/* LAKE_MIRROR_QUEUE_H */
