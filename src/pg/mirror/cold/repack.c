/*
 * Noticing that a table is being copied by a tool that would miss the moves of its rows.
 *
 * Such a tool follows the table by a trigger or by logical decoding, and a move shows in neither.
 * The copy would lose the update of a recalled row, and keep an evicted one.
 *
 * A tool that begins later sees the move in its first snapshot: CREATE TRIGGER waits for our lock,
 * and a new replication slot for our transaction ID.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "replication/slot.h"
#include "storage/lock.h"
#include "storage/lwlock.h"
#include "utils/rel.h"
#include "utils/reltrigger.h"

#include "pg/mirror/cold/repack.h"
#include "pg/util/compat_heap.h"

static bool
has_trigger(Relation rel, const char *name)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		if (strcmp(rel->trigdesc->triggers[i].tgname, name) == 0)
			return true;
	}
	return false;
}

/* Does this database have a replication slot with an output plugin? */
static bool
has_slot(const char *plugin)
{
	int			count = compat_replication_slot_count();
	bool		is_found = false;

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < count && !is_found; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use)
			continue;
		SpinLockAcquire(&slot->mutex);
		is_found = slot->data.database == MyDatabaseId &&
			strcmp(NameStr(slot->data.plugin), plugin) == 0;
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	return is_found;
}

/* Does another session have the lock that REPACK (CONCURRENTLY) holds throughout? */
static bool
is_being_maintained(Relation rel)
{
	LOCKTAG		tag;
	int			count;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, RelationGetRelid(rel));
	pfree(GetLockConflicts(&tag, ShareUpdateExclusiveLock, &count));
	return count > 0;
}

/* pg_squeeze holds no lock that would tell its table, so it counts for all of its database. */
const char *
repack_in_progress(Relation rel)
{
	(void) GetTopTransactionId();
	if (has_trigger(rel, "repack_trigger"))
		return "pg_repack";
	if (has_slot("pg_squeeze"))
		return "pg_squeeze";
	return has_slot("pgrepack") && is_being_maintained(rel) ? "REPACK" : NULL;
}

void
repack_check_eviction(Relation rel)
{
	const char *tool = repack_in_progress(rel);

	if (tool != NULL)
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("cannot evict rows of table \"%s\" while %s is copying it",
					   RelationGetRelationName(rel), tool));
}
