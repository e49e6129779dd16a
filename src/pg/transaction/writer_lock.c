/*
 * The writer lock, which keeps lake.maintain() from committing while that could
 * make a transaction of this database fail.
 *
 * Most transactions need no protection, because their deletes follow the rows
 * that a compaction moves (pending_moves.c).  That does not work for a chain of
 * commits or in the middle of a statement, and in SERIALIZABLE any commit is a
 * conflict.  Such transactions share an advisory lock, which maintenance takes
 * exclusively in order to commit.
 *
 * SERIALIZABLE fixes the snapshot before we know the tables, so three more rules
 * apply:
 *
 * BEGIN locks the tables that the session has recently used at that level.
 * Maintenance waits for all read-write SERIALIZABLE transactions.
 * It rolls back if it finds that another one has begun to wait for it.
 *
 * That leaves a transaction that takes its snapshot just before maintenance
 * commits, and then writes a table that BEGIN has not locked.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "catalog/pg_foreign_table.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/pending/pending_table.h"
#include "pg/transaction/lock_wait.h"
#include "pg/transaction/writer_lock.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

#define MAX_RECENT_TABLES	16
#define RECENT_MS			60000

/* The length of the first wait for the exclusive lock */
#define FIRST_WAIT_MS		50

typedef struct RecentTable
{
	LOCKTAG		tag;
	TimestampTz used_at;
} RecentTable;

/* The tables that this session has last used in SERIALIZABLE */
static RecentTable recent_tables[MAX_RECENT_TABLES];

/*
 * SERIALIZABLE transactions hold RowShareLock on this tag.  Many have
 * nothing to do with the lake, so it is a relation lock, which has a fast path.
 */
static LOCKTAG
serializable_tag(void)
{
	LOCKTAG		tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, ForeignTableRelationId);
	return tag;
}

/* ---- transactions ---- */

/* Takes a lock that, like a snapshot, survives ROLLBACK TO. */
static bool
lock_for_transaction(LOCKTAG tag, LOCKMODE mode, bool nowait)
{
	ResourceOwner owner = CurrentResourceOwner;
	LockAcquireResult result;

	CurrentResourceOwner = TopTransactionResourceOwner;
	result = LockAcquire(&tag, mode, false, nowait);
	CurrentResourceOwner = owner;
	return result != LOCKACQUIRE_NOT_AVAIL;
}

/* Adds a table to recent_tables, in place of the least recently used one. */
static void
remember_table(LOCKTAG tag)
{
	RecentTable *slot = &recent_tables[0];

	for (int i = 0; i < MAX_RECENT_TABLES; i++)
	{
		bool		is_same = memcmp(&recent_tables[i].tag, &tag, sizeof tag) == 0;

		if (is_same || recent_tables[i].used_at < slot->used_at)
			slot = &recent_tables[i];
		if (is_same)
			break;
	}
	slot->tag = tag;
	slot->used_at = GetCurrentStatementStartTimestamp();
}

bool
writer_lock_share(const char *key)
{
	LOCKTAG		tag = lock_tag(key, LAKE_LOCK_WRITER);

	if (IsolationIsSerializable())
		remember_table(tag);
	if (lock_for_transaction(tag, ShareLock, true))
		return false;
	if (IsolationIsSerializable())
		(void) lock_for_transaction(lock_tag(key, LAKE_LOCK_LATE_WRITER), ShareLock, false);
	(void) lock_for_transaction(tag, ShareLock, false);
	return true;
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
	ListCell   *cell;

	if (IsInParallelMode() || RecoveryInProgress())
		return;
	/* A query nested in an UPDATE or DELETE might rebase its log. */
	dlist_foreach(iter, &pending_tables)
	{
		const PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (table->active_deletes > 0 && !IsolationUsesXactSnapshot())
			(void) writer_lock_share(table->key);
	}
	if (!IsolationIsSerializable())
		return;
	if (!XactReadOnly)
		(void) lock_for_transaction(serializable_tag(), RowShareLock, true);
	foreach(cell, plan->rtable)
	{
		const RangeTblEntry *rte = lfirst(cell);

		if (rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_FOREIGN_TABLE &&
			is_lake_foreign_table(rte->relid))
			share_by_relid(rte->relid);
	}
}

void
writer_lock_start_transaction(void)
{
	if (!IsolationIsSerializable() || FirstSnapshotSet || XactReadOnly ||
		!IsTransactionState() || !IsTransactionBlock())
		return;
	for (int i = 0; i < MAX_RECENT_TABLES; i++)
	{
		if (!TimestampDifferenceExceeds(recent_tables[i].used_at,
										GetCurrentStatementStartTimestamp(), RECENT_MS))
			(void) lock_for_transaction(recent_tables[i].tag, ShareLock, false);
	}
}

/* ---- maintenance ---- */

typedef struct TimedWait
{
	void		(*wait) (const LakeRelation *relation);
	const LakeRelation *relation;
	int			timeout_ms;
} TimedWait;

static void
wait_for_serializable(const LakeRelation *relation)
{
	WaitForLockers(serializable_tag(), ExclusiveLock, false);
}

static void
wait_for_writers(const LakeRelation *relation)
{
	LOCKTAG		tag = lock_tag(relation->key, LAKE_LOCK_WRITER);

	(void) LockAcquire(&tag, ExclusiveLock, false, false);
}

/* lake_try_all callback for wait_at_most(). */
static void
run_wait(void *arg)
{
	const TimedWait *timed = arg;
	int			level = NewGUCNestLevel();

	(void) set_config_option("lock_timeout", psprintf("%d", timed->timeout_ms), PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	timed->wait(timed->relation);
	AtEOXact_GUC(true, level);
}

/* Calls a function that waits for locks.  Returns false after a timeout. */
static bool
wait_at_most(int timeout_ms, void (*wait) (const LakeRelation *),
			 const LakeRelation *relation)
{
	TimedWait	timed = {wait, relation, timeout_ms};
	ErrorData  *error = lake_try_all(run_wait, &timed);

	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	return error == NULL;
}

static pg_noinline void
throw_serializable(void)
{
	ereport(ERROR,
			errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("an open SERIALIZABLE transaction might write to the table"));
}

/*
 * New writers queue behind our request, so a stream of short transactions cannot
 * starve us.  We withdraw it at growing intervals to let them pass a long one.
 */
void
writer_lock_exclude(const LakeRelation *relation)
{
	int			remaining = lake_maintenance_lock_timeout_ms;

	/* An external catalog's version is chosen only when the table is read. */
	if (relation->catalog->ops->transactional &&
		!wait_at_most(remaining, wait_for_serializable, relation))
		throw_serializable();
	for (int64 interval = FIRST_WAIT_MS; remaining > 0; interval *= 2)
	{
		interval = Min(interval, remaining);
		if (wait_at_most(interval, wait_for_writers, relation))
			return;
		remaining -= interval;
	}
	ereport(ERROR,
			errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("an open transaction depends on the current version of the table"));
}

void
writer_lock_check_waiters(const LakeRelation *relation)
{
	if (!lock_for_transaction(lock_tag(relation->key, LAKE_LOCK_LATE_WRITER),
							  ExclusiveLock, true))
		throw_serializable();
}
