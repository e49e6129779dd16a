/*
 * Locking several relations that other sessions lock in no particular order.
 */
#ifndef LAKE_RELATION_LOCKS_H
#define LAKE_RELATION_LOCKS_H

#include "nodes/pg_list.h"

/*
 * Locks a list of relation OIDs in ACCESS EXCLUSIVE mode, until the end of the transaction.  It
 * never waits for one while it holds another, so these locks cannot cause a deadlock among
 * themselves.  That does not cover locks which the transaction held before.  Checks no privileges.
 *
 * This waits for as long as any of the relations is in use, so overlapping readers can delay it.
 */
extern void lock_relations_together(const List *relids);

#endif							/* LAKE_RELATION_LOCKS_H */
