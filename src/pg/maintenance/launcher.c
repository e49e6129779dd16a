/*
 * The background process that starts a maintenance worker for each database.
 *
 * As in autovacuum, a worker makes one pass over its database and exits, so an
 * idle database has no connection and occupies no worker slot.
 *
 * PostgreSQL cancels an autovacuum worker that blocks a command, but does not do
 * that for extensions.  The launcher therefore watches the lock table while
 * workers run.
 */
#include "postgres.h"

#include <signal.h>

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/lock.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "pg/config/guc.h"
#include "pg/maintenance/launcher.h"
#include "pg/maintenance/worker.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"

/* The interval between worker starts, and between checks of their locks */
#define TICK_MS			200

#define RESTART_SECONDS	10

#define LAUNCHER_NAME	"lakefdw maintenance launcher"

typedef struct RunningWorker
{
	Oid			database;
	BackgroundWorkerHandle *handle;
	pid_t		pid;			/* 0 until it has started */
} RunningWorker;

/* RunningWorkers, and the OIDs of the databases left in this round */
static List *workers = NIL;
static List *databases = NIL;

static BackgroundWorker
describe_process(const char *name, const char *function, int restart_seconds)
{
	BackgroundWorker process = {
		.bgw_flags = BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
		.bgw_start_time = BgWorkerStart_RecoveryFinished,
		.bgw_restart_time = restart_seconds,
		.bgw_library_name = LAKE_LIBRARY_NAME
	};

	strlcpy(process.bgw_name, name, BGW_MAXLEN);
	strlcpy(process.bgw_type, name, BGW_MAXLEN);
	strlcpy(process.bgw_function_name, function, BGW_MAXLEN);
	return process;
}

void
launcher_init(void)
{
	BackgroundWorker launcher = describe_process(LAUNCHER_NAME, "lakefdw_launcher_main", RESTART_SECONDS);

	/* pg_upgrade requires that nothing else writes to either cluster. */
	if (process_shared_preload_libraries_in_progress && !IsBinaryUpgrade)
		RegisterBackgroundWorker(&launcher);
}

bool
launcher_is_running(void)
{
	for (int i = pgstat_fetch_stat_numbackends(); i > 0; i--)
	{
		const PgBackendStatus *process = compat_backend_status(i);
		const char *type = process->st_backendType != B_BG_WORKER ? NULL :
			GetBackgroundWorkerTypeByPid(process->st_procpid);

		if (type != NULL && strcmp(type, LAUNCHER_NAME) == 0)
			return true;
	}
	return false;
}

/* ---- starting workers ---- */

static bool
has_worker(Oid database)
{
	ListCell   *cell;

	foreach(cell, workers)
	{
		if (((RunningWorker *) lfirst(cell))->database == database)
			return true;
	}
	return false;
}

/* Lists the databases that accept connections and have no worker. */
static void
begin_round(void)
{
	Relation	rel;
	TableScanDesc scan;
	HeapTuple	tuple;

	StartTransactionCommand();
	(void) GetTransactionSnapshot();
	rel = table_open(DatabaseRelationId, AccessShareLock);
	scan = table_beginscan_catalog(rel, 0, NULL);
	while ((tuple = heap_getnext(scan, ForwardScanDirection)) != NULL)
	{
		Form_pg_database form = (Form_pg_database) GETSTRUCT(tuple);
		MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

		/* A connection limit of -2 marks a partly dropped database. */
		if (form->datallowconn && !form->datistemplate && form->datconnlimit >= -1 &&
			!has_worker(form->oid))
			databases = lappend_oid(databases, form->oid);
		MemoryContextSwitchTo(caller);
	}
	table_endscan(scan);
	table_close(rel, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(TopMemoryContext);
}

/* Starts a worker for the next database, if a slot is free. */
static void
start_worker(void)
{
	static bool has_warned = false;
	BackgroundWorker process = describe_process("lakefdw maintenance worker",
												"lakefdw_worker_main", BGW_NEVER_RESTART);
	BackgroundWorkerHandle *handle;
	RunningWorker *worker;

	process.bgw_main_arg = ObjectIdGetDatum(linitial_oid(databases));
	if (!RegisterDynamicBackgroundWorker(&process, &handle))
	{
		if (!has_warned)
			ereport(WARNING,
					errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
					errmsg("could not start a lakefdw maintenance worker"),
					errhint("You might need to increase max_worker_processes."));
		has_warned = true;
		return;
	}
	has_warned = false;
	worker = palloc0(sizeof *worker);
	worker->database = linitial_oid(databases);
	worker->handle = handle;
	workers = lappend(workers, worker);
	databases = list_delete_first(databases);
}

/* Updates the workers' process IDs, and forgets those that have exited. */
static void
poll_workers(void)
{
	ListCell   *cell;

	foreach(cell, workers)
	{
		RunningWorker *worker = lfirst(cell);

		if (GetBackgroundWorkerPid(worker->handle, &worker->pid) != BGWH_STOPPED)
			continue;
		workers = foreach_delete_current(workers, cell);
		pfree(worker->handle);
		pfree(worker);
	}
}

/* Exit callback: a restarted launcher would not know about these workers. */
static void
stop_workers(int code, Datum arg)
{
	ListCell   *cell;

	foreach(cell, workers)
		TerminateBackgroundWorker(((RunningWorker *) lfirst(cell))->handle);
}

/* ---- making workers yield ---- */

/* Is the lock that of a command that drops, renames, moves or copies the database? */
static bool
needs_idle_database(const LockInstanceData *lock, Oid database)
{
	return lock->locktag.locktag_type == LOCKTAG_OBJECT &&
		lock->locktag.locktag_field2 == DatabaseRelationId &&
		lock->locktag.locktag_field3 == database &&
		(lock->holdMask & (LOCKBIT_ON(ShareLock) | LOCKBIT_ON(AccessExclusiveLock))) != 0;
}

/* Is the request waiting for a relation or other object that pid has locked? */
static bool
is_blocked_by(const LockData *locks, const LockInstanceData *request, pid_t pid)
{
	const		LOCKTAG *tag = &request->locktag;
	LOCKMASK	conflicts;

	if (request->waitLockMode == NoLock || request->pid == pid ||
		(tag->locktag_type != LOCKTAG_RELATION && tag->locktag_type != LOCKTAG_OBJECT))
		return false;
	conflicts = GetLockTagsMethodTable(tag)->conflictTab[request->waitLockMode];
	for (int i = 0; i < locks->nelements; i++)
	{
		const LockInstanceData *held = &locks->locks[i];

		if (held->pid == pid && (held->holdMask & conflicts) != 0 &&
			memcmp(&held->locktag, tag, sizeof *tag) == 0)
			return true;
	}
	return false;
}

/* Interrupts the workers that are blocking another session. */
static void
check_locks(void)
{
	LockData   *locks = GetLockStatusData();
	ListCell   *cell;

	foreach(cell, workers)
	{
		const RunningWorker *worker = lfirst(cell);

		for (int i = 0; worker->pid != 0 && i < locks->nelements; i++)
		{
			if (needs_idle_database(&locks->locks[i], worker->database))
				TerminateBackgroundWorker(worker->handle);
			else if (is_blocked_by(locks, &locks->locks[i], worker->pid))
				(void) kill(worker->pid, WORKER_YIELD_SIGNAL);
		}
	}
	pfree(locks->locks);
	pfree(locks);
}

void
lakefdw_launcher_main(Datum arg)
{
	TimestampTz round_start = GetCurrentTimestamp();

	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(NULL, NULL, 0);
	before_shmem_exit(stop_workers, 0);
	for (;;)
	{
		TimestampTz now = GetCurrentTimestamp();
		long		timeout;

		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
		poll_workers();
		if (workers != NIL)
			check_locks();
		timeout = lake_maintenance_naptime_ms - TimestampDifferenceMilliseconds(round_start, now);
		if (databases == NIL && timeout <= 0)
		{
			round_start = now;
			if (lake_maintenance_max_workers > 0)
				begin_round();
		}
		if (databases != NIL && list_length(workers) < lake_maintenance_max_workers)
			start_worker();
		if (workers != NIL || databases != NIL || timeout <= 0)
			timeout = TICK_MS;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 timeout, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
}
