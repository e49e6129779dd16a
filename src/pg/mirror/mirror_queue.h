/*
 * Adding changes of a mirror's source to its queue, and removing them.
 */
#ifndef LAKE_MIRROR_QUEUE_H
#define LAKE_MIRROR_QUEUE_H

#include "executor/tuptable.h"
#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"

/*
 * Queues a row of any table that has the queue's columns.  Raises 55000 if it lacks one, or
 * has one with another type.
 */
extern void mirror_queue_add(const Mirror *mirror, TupleTableSlot *row);

/* Returns the number of entries that the snapshot sees, but stops counting at limit. */
extern int64 mirror_queue_count(const Mirror *mirror, Snapshot snapshot, int64 limit);

/* Deletes the entries that the snapshot sees.  The caller must exclude other refreshes. */
extern void mirror_queue_clear(const Mirror *mirror, Snapshot snapshot);

/* Has this transaction changed rows of the locked source whose triggers have not fired yet? */
extern bool mirror_queue_lags(const Mirror *mirror);

#endif							/* LAKE_MIRROR_QUEUE_H */
