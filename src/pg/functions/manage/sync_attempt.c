/*
 * Running one step of lake.sync_namespace() beside other transactions.
 *
 * The locks on a changed table last until COMMIT, and block its readers.  So a busy table is left
 * for the next call:
 *
 * 1. A call waits for at most one table, for a limited time, and before it has locked any other.
 * 2. It changes no further table once it has held its locks for that long, and another transaction
 *    is waiting for one of them.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/functions/arguments.h"
#include "pg/functions/manage/sync_attempt.h"
#include "pg/functions/manage/sync_table.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The limit of both rules */
#define MAX_STALL_MS 500

/* The longest wait for anything else that a command locks, such as a type */
#define OTHER_LOCK_TIMEOUT "50ms"

#define BUSY_REASON "another transaction is using the table"

typedef struct SyncRow
{
	const char *texts[4];
} SyncRow;

void
sync_attempt_report(SyncAttempt *attempt, const char *table, const char *action,
					const char *column, const char *detail)
{
	SyncRow		row = {{table, action, column, detail}};

	attempt->rows = lappend_copy(attempt->rows, row);
}

void
sync_attempt_give_up(void)
{
	ereport(ERROR, errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg(BUSY_REASON));
}

/* Applies rule 2. */
static bool
stalls_others(const NamespaceSync *sync)
{
	bool		has_waiters = false;

	if (sync->locked == NIL ||
		!TimestampDifferenceExceeds(sync->locked_at, GetCurrentTimestamp(), MAX_STALL_MS))
		return false;
	foreach_oid(relid, sync->locked)
	{
		LOCKTAG		tag;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
		has_waiters |= LockHasWaiters(&tag, AccessExclusiveLock, false);
	}
	return has_waiters;
}

/* Applies rule 1.  Without any wait, a table that is read all the time would never be changed. */
static void
lock_relation(SyncAttempt *attempt, Oid relid)
{
	NamespaceSync *sync = attempt->sync;

	if (ConditionalLockRelationOid(relid, AccessExclusiveLock))
		return;
	if (sync->has_waited || sync->locked != NIL || attempt->locked != NIL)
		sync_attempt_give_up();
	sync->has_waited = true;
	setting_override("lock_timeout", CppAsString2(MAX_STALL_MS));
	LockRelationOid(relid, AccessExclusiveLock);
	setting_override("lock_timeout", OTHER_LOCK_TIMEOUT);
}

void
sync_attempt_lock(SyncAttempt *attempt, Oid relid)
{
	privilege_check_owner(relid);
	foreach_oid(member, list_concat_unique_oid(list_make1_oid(relid),
											   with_descendants(list_make1_oid(relid))))
	{
		lock_relation(attempt, member);
		attempt->locked = lappend_oid(attempt->locked, member);
	}
	sync_lock_table(relid, AccessExclusiveLock);
}

/* lake_try callback */
static void
run_step(void *arg)
{
	SyncAttempt *attempt = arg;
	int			nest_level = NewGUCNestLevel();

	if (stalls_others(attempt->sync))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("other transactions are waiting for the tables that this call has changed"));
	setting_override("lock_timeout", OTHER_LOCK_TIMEOUT);
	attempt->run(attempt);

	/* The timeout can expire just as a lock is granted. */
	CHECK_FOR_INTERRUPTS();
	AtEOXact_GUC(true, nest_level);
}

/* Replaces the rows of a failed step, unless its error must end the call. */
static const char *
report_error(SyncAttempt *attempt, ErrorData *error)
{
	const char *text;

	attempt->is_busy = error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;

	/*
	 * A superuser alters a table as its owner, whose credentials may be the
	 * only bad ones.
	 */
	if ((error_concerns_session(error) && !attempt->is_busy) ||
		(error_concerns_server(error) && !attempt->is_altering))
		ReThrowError(error);
	text = attempt->is_busy ? BUSY_REASON : error_text(error);
	attempt->rows = NIL;
	attempt->locked = NIL;
	if (!attempt->is_quiet)
		sync_attempt_report(attempt, attempt->name, "skip", NULL, text);
	return text;
}

bool
sync_attempt_run(SyncAttempt *attempt)
{
	NamespaceSync *sync = attempt->sync;
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake sync",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	ErrorData  *error = lake_try_all(run_step, attempt);

	if (error != NULL)
		attempt->error = MemoryContextStrdup(caller, report_error(attempt, error));
	foreach_ptr(SyncRow, row, attempt->rows)
		result_add_texts(sync->fcinfo, row->texts);
	MemoryContextSwitchTo(GetMemoryChunkContext(sync));
	if (sync->locked == NIL)
		sync->locked_at = GetCurrentTimestamp();
	sync->locked = list_concat(sync->locked, attempt->locked);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
	CHECK_FOR_INTERRUPTS();
	return error == NULL;
}
