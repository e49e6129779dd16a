/*
 * Locking several relations that other sessions lock in no particular order.
 */
#ifndef LAKE_RELATION_LOCKS_H
#define LAKE_RELATION_LOCKS_H

#include "nodes/pg_list.h"
#include "storage/lockdefs.h"

/*
 * Locks a list of relation OIDs in ACCESS EXCLUSIVE mode, until the end of the transaction.  It
 * never waits for one while it holds another, so these locks cannot cause a deadlock among
 * themselves.  That does not cover locks which the transaction held before.  Checks no privileges.
 *
 * This waits for as long as any of the relations is in use, so overlapping readers can delay it.
 * lock_timeout limits the waits together, although one that has begun can take its full time.
 */
extern void lock_relations_together(const List *relids);

/*
 * Likewise locks a relation in a mode, and exclusively the object that has its OID in another
 * catalog.  The holder of either lock can therefore take the other, or upgrade its own, without a
 * deadlock with this call.
 */
extern void lock_relation_and_object(Oid relid, LOCKMODE mode, Oid class_id);

/*
 * Tries to lock a relation for a number of milliseconds, and returns whether it has succeeded.  It
 * does not join the lock's queue, so no other session can fail in a deadlock with this call.
 */
extern bool lock_relation_within(Oid relid, LOCKMODE mode, int milliseconds);

#endif							/* LAKE_RELATION_LOCKS_H */
