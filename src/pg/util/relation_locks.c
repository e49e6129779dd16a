/*
 * Locking several relations that other sessions lock in no particular order.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/inval.h"
#include "utils/timestamp.h"

#include "pg/util/compat.h"
#include "pg/util/relation_locks.h"

#define RETRY_MICROSECONDS 5000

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

/*
 * Raises 55P03 if lock_timeout has passed since a series of waits began.  The server applies it
 * only to each wait, and all of them can be short.
 */
static void
check_lock_timeout(TimestampTz start)
{
	if (LockTimeout > 0 && TimestampDifferenceExceeds(start, GetCurrentTimestamp(), LockTimeout))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("canceling statement due to lock timeout"));
}

void
lock_relations_together(const List *relids)
{
	TimestampTz start = GetCurrentTimestamp();
	Oid			busy = try_lock_relations(relids);

	while (OidIsValid(busy))
	{
		Oid			awaited = busy;

		CHECK_FOR_INTERRUPTS();
		check_lock_timeout(start);
		LockRelationOid(awaited, AccessExclusiveLock);
		busy = try_lock_relations(relids);
		if (OidIsValid(busy))
			UnlockRelationOid(awaited, AccessExclusiveLock);
	}
}

void
lock_relation_and_object(Oid relid, LOCKMODE mode, Oid class_id)
{
	TimestampTz start = GetCurrentTimestamp();
	LOCKTAG		object;

	SET_LOCKTAG_OBJECT(object, MyDatabaseId, class_id, relid, 0);
	for (;;)
	{
		LockRelationOid(relid, mode);
		if (LockAcquire(&object, ExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
			break;
		UnlockRelationOid(relid, mode);
		LockDatabaseObject(class_id, relid, 0, ExclusiveLock);
		if (ConditionalLockRelationOid(relid, mode))
			break;
		UnlockDatabaseObject(class_id, relid, 0, ExclusiveLock);
		CHECK_FOR_INTERRUPTS();
		check_lock_timeout(start);
	}
	AcceptInvalidationMessages();
}

bool
lock_relation_within(Oid relid, LOCKMODE mode, int milliseconds)
{
	TimestampTz start = GetCurrentTimestamp();

	while (!ConditionalLockRelationOid(relid, mode))
	{
		if (TimestampDifferenceExceeds(start, GetCurrentTimestamp(), milliseconds))
			return false;
		pg_usleep(RETRY_MICROSECONDS);
		CHECK_FOR_INTERRUPTS();
	}
	return true;
}
