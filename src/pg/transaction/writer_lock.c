/*
 * The writer lock, which keeps lake.maintain() from committing while that could
 * make a transaction of this database fail.
 *
 * Most transactions need no protection, because their deletes follow the rows that a
 * compaction moves (pending_moves.c).  That does not work for a chain of commits or in
 * the middle of a statement, and in SERIALIZABLE any commit is a conflict.  Background
 * maintenance would give such transactions serialization failures that no user caused.
 *
 * Invariants:
 *
 * 1. A transaction that needs protection shares the lock, and maintenance takes it exclusively
 * to commit.
 *
 * 2. The shared lock is held until the transaction ends, even after ROLLBACK TO.
 *
 * 3. A transaction is protected only from its first use of the table.  If its snapshot
 * is older than that, and maintenance commits in between, it gets a serialization
 * failure.  Preventing that would let unrelated transactions, or a steady stream of
 * writers, postpone maintenance forever.
 *
 * 4. Maintenance waits for at most lakefdw.maintenance_lock_timeout, and then gives up.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "pg/config/guc.h"
#include "pg/pending/pending_table.h"
#include "pg/transaction/lock_wait.h"
#include "pg/transaction/writer_lock.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

/* The length of the first wait for the exclusive lock */
#define FIRST_WAIT_MS		50

/* ---- transactions ---- */

bool
writer_lock_share(const char *key)
{
	LOCKTAG		tag = lock_tag(key, LAKE_LOCK_WRITER);
	ResourceOwner owner = CurrentResourceOwner;
	bool		waits;

	/* Like a snapshot, the lock must survive ROLLBACK TO. */
	CurrentResourceOwner = TopTransactionResourceOwner;
	waits = LockAcquire(&tag, ShareLock, false, true) == LOCKACQUIRE_NOT_AVAIL;
	if (waits)
		(void) LockAcquire(&tag, ShareLock, false, false);
	CurrentResourceOwner = owner;
	return waits;
}

/* Shares the lock of a foreign table's lake table, without leaking memory. */
static void
share_by_relid(Oid relid)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake writer lock",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const char *key = lake_relation_key(relid);

	if (key != NULL)
		(void) writer_lock_share(key);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

void
writer_lock_start_query(const PlannedStmt *plan)
{
	dlist_iter	iter;

	if (IsInParallelMode() || RecoveryInProgress())
		return;
	/* A query nested in an UPDATE or DELETE might rebase its log. */
	if (pending_active_deletes > 0 && !IsolationUsesXactSnapshot())
	{
		dlist_foreach(iter, &pending_tables)
		{
			const PendingTable *table = dlist_container(PendingTable, node, iter.cur);

			if (table->users.active_deletes > 0)
				(void) writer_lock_share(table->key);
		}
	}
	if (!IsolationIsSerializable())
		return;
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		if (rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_FOREIGN_TABLE &&
			is_lake_foreign_table(rte->relid))
			share_by_relid(rte->relid);
	}
}

/* ---- maintenance ---- */

typedef struct TimedWait
{
	LOCKTAG		tag;
	int			timeout_ms;
} TimedWait;

/* lake_try_all callback that takes the lock exclusively. */
static void
wait_for_writers(void *arg)
{
	const TimedWait *wait = arg;
	int			level = NewGUCNestLevel();

	setting_override("lock_timeout", psprintf("%d", wait->timeout_ms));
	(void) LockAcquire(&wait->tag, ExclusiveLock, false, false);
	AtEOXact_GUC(true, level);
}

/*
 * Requests the lock repeatedly, with a growing timeout.  New writers queue behind each request, so
 * a stream of short transactions cannot starve us.  Withdrawing it lets them pass while we wait for
 * a long one.
 */
void
writer_lock_exclude(const LakeRelation *relation)
{
	int			remaining = lake_maintenance_lock_timeout_ms;

	for (int64 interval = FIRST_WAIT_MS; remaining > 0; interval *= 2)
	{
		TimedWait	wait = {lock_tag(relation->key, LAKE_LOCK_WRITER), Min(interval, remaining)};
		ErrorData  *error = lake_try_all(wait_for_writers, &wait);

		if (error == NULL)
			return;
		if (error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
			ReThrowError(error);
		remaining -= wait.timeout_ms;
	}
	ereport(ERROR,
			errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("an open transaction depends on the current version of the table"));
}
