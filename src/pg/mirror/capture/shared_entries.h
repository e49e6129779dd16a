/*
 * Entries of a queue that stand for several updates of a row.
 */
#ifndef LAKE_SHARED_ENTRIES_H
#define LAKE_SHARED_ENTRIES_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/*
 * Like mirror_queue_insert(), but adds nothing if this session has queued the key in a shared entry
 * that is still there.  The row must have been updated already, without a change of its key.
 */
extern void shared_entries_add(Relation queue, const AttrNumber *attnums, TupleTableSlot *row);

#endif							/* LAKE_SHARED_ENTRIES_H */
