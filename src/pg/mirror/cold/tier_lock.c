/*
 * The locks that order the moves of a transparent table's rows.
 *
 * A statement that reached a row which has been evicted since its snapshot would fail with 40001.
 * Locking the rows that it needs would prevent that, but two statements that each held such a lock
 * on a row would deadlock when they went on to change it.  So the locks cover the whole table:
 *
 * 1. An eviction chooses rows that are already below the boundary and in the summary of keys.  It
 * then waits for the statements that are running, since their snapshots may not show that.
 *
 * 2. Any later statement finds such a row among the old ones if it needs it.  It then keeps
 * evictions out until it ends.  Statements on recent rows therefore never wait for an eviction,
 * unless they could not start again by the time they know their rows (run_checks.c).
 *
 * 3. A recall and a change of the lake's rows exclude each other until they commit.  Otherwise the
 * source could get a version of a row that the lake no longer has.
 */
#include "postgres.h"

#include "catalog/pg_foreign_table.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "utils/timestamp.h"

#include "pg/mirror/cold/tier_lock.h"

/* The sub-IDs of the locks on the foreign table.  Refreshes use 0. */
enum
{
	LOCK_STATEMENTS = 1,
	LOCK_OLD_ROWS,
	LOCK_RECALLS,
	LOCK_FIRST_TIME				/* and all above it */
};

/* How long an eviction waits for running statements, and how often it looks */
#define STATEMENT_WAIT_MS	1000
#define POLL_INTERVAL_US	1000

static LOCKTAG
lock_tag(Oid target, uint16 sub_id)
{
	LOCKTAG		tag;

	SET_LOCKTAG_OBJECT(tag, MyDatabaseId, ForeignTableRelationId, target, sub_id);
	return tag;
}

static bool
acquire(Oid target, uint16 sub_id, LOCKMODE mode, bool may_wait)
{
	LOCKTAG		tag = lock_tag(target, sub_id);

	return LockAcquire(&tag, mode, false, !may_wait) != LOCKACQUIRE_NOT_AVAIL;
}

static void
release(Oid target, uint16 sub_id, LOCKMODE mode)
{
	LOCKTAG		tag = lock_tag(target, sub_id);

	(void) LockRelease(&tag, mode, false);
}

void
tier_lock_statement(Oid target)
{
	(void) acquire(target, LOCK_STATEMENTS, AccessShareLock, true);
}

void
tier_unlock_statement(Oid target)
{
	release(target, LOCK_STATEMENTS, AccessShareLock);
}

void
tier_lock_old_rows(Oid target)
{
	(void) acquire(target, LOCK_OLD_ROWS, ShareLock, true);
}

void
tier_unlock_old_rows(Oid target)
{
	release(target, LOCK_OLD_ROWS, ShareLock);
}

/*
 * Removes the transactions that are not running a statement now from an array, and returns how many
 * remain.
 */
static int
keep_running(const LOCKTAG *tag, VirtualTransactionId *transactions, int count)
{
	int			holder_count;
	VirtualTransactionId *holders = GetLockConflicts(tag, AccessExclusiveLock, &holder_count);
	int			kept = 0;

	for (int i = 0; i < count; i++)
	{
		bool		is_running = false;

		for (int j = 0; j < holder_count && !is_running; j++)
			is_running = VirtualTransactionIdEquals(transactions[i], holders[j]);
		if (is_running)
			transactions[kept++] = transactions[i];
	}
	pfree(holders);
	return kept;
}

/*
 * Waits until each statement that is running now has ended.  This polls, because a request for the
 * lock would make new statements wait behind it.
 */
static void
wait_for_statements(Oid target)
{
	LOCKTAG		tag = lock_tag(target, LOCK_STATEMENTS);
	TimestampTz start = GetCurrentTimestamp();
	int			count;
	VirtualTransactionId *running = GetLockConflicts(&tag, AccessExclusiveLock, &count);

	while (count > 0)
	{
		if (TimestampDifferenceExceeds(start, GetCurrentTimestamp(), STATEMENT_WAIT_MS))
			ereport(ERROR,
					errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("could not evict rows because a statement may still need them"));
		pg_usleep(POLL_INTERVAL_US);
		CHECK_FOR_INTERRUPTS();
		count = keep_running(&tag, running, count);
	}
}

void
tier_lock_eviction(Oid target)
{
	wait_for_statements(target);
	(void) acquire(target, LOCK_OLD_ROWS, ExclusiveLock, true);
}

bool
tier_lock_recall(Oid target, bool may_wait)
{
	return acquire(target, LOCK_RECALLS, RowExclusiveLock, may_wait);
}

void
tier_lock_cold_change(Oid target)
{
	(void) acquire(target, LOCK_RECALLS, ShareLock, true);
}

static uint16
time_sub_id(Timestamp time)
{
	uint32		hash = hash_bytes((const unsigned char *) &time, sizeof time);

	return LOCK_FIRST_TIME + hash % (PG_UINT16_MAX - LOCK_FIRST_TIME);
}

void
tier_lock_time(Oid target, Timestamp time)
{
	(void) acquire(target, time_sub_id(time), ExclusiveLock, true);
}

void
tier_unlock_time(Oid target, Timestamp time)
{
	release(target, time_sub_id(time), ExclusiveLock);
}
