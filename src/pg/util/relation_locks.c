/*
 * Locking several relations that other sessions lock in no particular order.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"

#include "pg/util/compat.h"
#include "pg/util/relation_locks.h"

/*
 * Exclusively locks the relations without waiting, and returns InvalidOid.  If one is in use,
 * releases those that it has locked, and returns that one.
 */
static Oid
try_lock_relations(const List *relids)
{
	foreach_oid(relid, relids)
	{
		if (ConditionalLockRelationOid(relid, AccessExclusiveLock))
			continue;
		for (int i = 0; i < foreach_current_index(relid); i++)
			UnlockRelationOid(list_nth_oid(relids, i), AccessExclusiveLock);
		return relid;
	}
	return InvalidOid;
}

void
lock_relations_together(const List *relids)
{
	Oid			busy = try_lock_relations(relids);

	while (OidIsValid(busy))
	{
		Oid			awaited = busy;

		CHECK_FOR_INTERRUPTS();
		LockRelationOid(awaited, AccessExclusiveLock);
		busy = try_lock_relations(relids);
		if (OidIsValid(busy))
			UnlockRelationOid(awaited, AccessExclusiveLock);
	}
}
