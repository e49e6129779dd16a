/*
 * The background process that starts a maintenance worker for each database.
 *
 * As in autovacuum, a worker makes one pass over its database and exits, so an
 * idle database has no connection and occupies no worker slot.  The WorkerTask has
 * workers of its own, so that it never waits for a compaction.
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
#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "storage/lock.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "pg/config/guc.h"
#include "pg/maintenance/launcher.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/maintenance/worker_schedule.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"

/* The interval between worker starts, and between checks of their locks */
#define TICK_MS			200

#define RESTART_SECONDS	10

#define LAUNCHER_NAME	"lakefdw maintenance launcher"

/* lakefdw.maintenance_max_workers applies to each kind. */
typedef enum WorkerKind
{
	WORKER_MAINTENANCE,
	WORKER_TASK,
	WORKER_SLOW_TASK
} WorkerKind;

typedef struct RunningWorker
{
	WorkerKind	kind;
	Oid			database;
	Oid			owner;			/* InvalidOid unless it serves only one */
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
launcher_init(const WorkerTask *task)
{
	BackgroundWorker launcher = describe_process(LAUNCHER_NAME, "lakefdw_launcher_main",
												 RESTART_SECONDS);

	worker_task = task;

	/* pg_upgrade requires that nothing else writes to either cluster. */
	if (process_shared_preload_libraries_in_progress && !IsBinaryUpgrade)
		RegisterBackgroundWorker(&launcher);
}

static bool
launcher_is_running(void)
{
	for (int i = pgstat_fetch_stat_numbackends(); i > 0; i--)
	{
		const PgBackendStatus *process = &pgstat_get_local_beentry_by_index(i)->backendStatus;
		const char *type = process->st_backendType != B_BG_WORKER ? NULL :
			GetBackgroundWorkerTypeByPid(process->st_procpid);

		if (type != NULL && strcmp(type, LAUNCHER_NAME) == 0)
			return true;
	}
	return false;
}

const char *
launcher_find_obstacle(void)
{
	if (RecoveryInProgress())
		return "no worker runs on a standby";
	if (!launcher_is_running())
		return "no worker runs, because lakefdw is not in shared_preload_libraries or max_worker_processes is too low";
	if (lake_maintenance_max_workers == 0)
		return "no worker runs, because lakefdw.maintenance_max_workers is 0";
	return NULL;
}

/* ---- starting workers ---- */

/* Counts the workers of a kind in a database, or in all if that is InvalidOid. */
static int
count_workers(WorkerKind kind, Oid database)
{
	int			count = 0;

	foreach_ptr(const RunningWorker, worker, workers)
	{
		count += worker->kind == kind && (!OidIsValid(database) || worker->database == database);
	}
	return count;
}

/* Calls a function, in TopMemoryContext, for each database. */
static void
for_each_database(void (*function) (Form_pg_database database))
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
		MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

		function((Form_pg_database) GETSTRUCT(tuple));
		MemoryContextSwitchTo(caller);
	}
	table_endscan(scan);
	table_close(rel, AccessShareLock);
	CommitTransactionCommand();
	MemoryContextSwitchTo(TopMemoryContext);
}

/* A connection limit of -2 marks a partly dropped database. */
static bool
accepts_workers(Form_pg_database database)
{
	return database->datallowconn && !database->datistemplate && database->datconnlimit >= -1;
}

static void
add_to_round(Form_pg_database database)
{
	if (accepts_workers(database) && count_workers(WORKER_MAINTENANCE, database->oid) == 0)
		databases = lappend_oid(databases, database->oid);
}

static void
request_visit(Form_pg_database database)
{
	if (accepts_workers(database))
		worker_schedule_add((WorkerVisit) {database->oid, .due_at = GetCurrentTimestamp()}, true);
}

/* Starts a worker.  Returns false if no slot is free. */
static bool
start_worker(BackgroundWorker *process, WorkerKind kind, Oid database, Oid owner)
{
	static bool has_warned = false;
	BackgroundWorkerHandle *handle;
	RunningWorker *worker;

	process->bgw_main_arg = ObjectIdGetDatum(database);
	if (!RegisterDynamicBackgroundWorker(process, &handle))
	{
		if (!has_warned)
			ereport(WARNING,
					errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
					errmsg("could not start a %s", process->bgw_name),
					errhint("You might need to increase max_worker_processes."));
		has_warned = true;
		return false;
	}
	has_warned = false;
	worker = palloc(sizeof *worker);
	*worker = (RunningWorker) {kind, database, owner, handle};
	workers = lappend(workers, worker);
	return true;
}

/* Starts a worker for the next database of the round, if possible. */
static void
start_maintenance(void)
{
	BackgroundWorker process = describe_process("lakefdw maintenance worker",
												"lakefdw_worker_main", BGW_NEVER_RESTART);

	if (count_workers(WORKER_MAINTENANCE, InvalidOid) < lake_maintenance_max_workers &&
		start_worker(&process, WORKER_MAINTENANCE, linitial_oid(databases), InvalidOid))
		databases = list_delete_first(databases);
}

static WorkerKind
kind_of(const WorkerVisit *visit)
{
	return visit->is_slow ? WORKER_SLOW_TASK : WORKER_TASK;
}

/*
 * An owner has one worker of each kind in a database.  If one owner occupies all workers of a
 * kind, the others share an additional one, so that they never have to wait for that owner.
 */
static bool
can_start(const WorkerVisit *visit)
{
	int			count = 0;
	Oid			owner = InvalidOid;
	bool		has_one_owner = true;

	foreach_ptr(const RunningWorker, worker, workers)
	{
		if (worker->kind != kind_of(visit))
			continue;
		if (worker->database == visit->database && worker->owner == visit->owner)
			return false;
		if (count++ == 0)
			owner = worker->owner;
		has_one_owner &= worker->owner == owner;
	}
	return count < lake_maintenance_max_workers ||
		(lake_maintenance_max_workers > 0 && has_one_owner && owner != visit->owner);
}

/* Starts the task's workers that are due.  Returns when the next one is. */
static TimestampTz
start_visits(void)
{
	BackgroundWorker process = describe_process(worker_task->name, worker_task->function,
												BGW_NEVER_RESTART);
	WorkerVisit visit;

	/* The next owner's turn begins as soon as a worker has exited. */
	process.bgw_notify_pid = MyProcPid;
	while (OidIsValid((visit = worker_schedule_take(can_start)).database))
	{
		visit.interval_ms = *worker_task->interval_ms;
		memcpy(process.bgw_extra, &visit, sizeof visit);
		if (start_worker(&process, kind_of(&visit), visit.database, visit.owner))
			continue;
		visit.due_at = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), TICK_MS);
		worker_schedule_add(visit, true);
	}
	return visit.due_at;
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
	const LOCKTAG *tag = &request->locktag;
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

/* Returns the owner whose step a process is running, or else its login role, or InvalidOid. */
static Oid
role_of(const LockData *locks, pid_t pid)
{
	const		PGPROC *process = BackendPidGetProc(pid);

	for (int i = 0; i < locks->nelements; i++)
	{
		const LOCKTAG *tag = &locks->locks[i].locktag;

		if (locks->locks[i].pid == pid && tag->locktag_type == LOCKTAG_OBJECT &&
			tag->locktag_field2 == AuthIdRelationId && tag->locktag_field4 == STEP_OWNER_SUBID)
			return tag->locktag_field3;
	}
	return process == NULL ? InvalidOid : process->roleId;
}

/*
 * Interrupts a database's workers that are blocking another session.  Many commands lock before
 * they check privileges, so yielding to every request would let any role stop the workers.  The
 * locks of queries and DML are exempt, since any role could as well take them first.
 */
static void
check_locks(Form_pg_database database)
{
	LockData   *locks = NULL;

	MemoryContextSwitchTo(CurTransactionContext);
	foreach_ptr(const RunningWorker, worker, workers)
	{
		if (worker->database != database->oid || worker->pid == 0)
			continue;
		if (locks == NULL)
			locks = GetLockStatusData();
		for (int i = 0; i < locks->nelements; i++)
		{
			const LockInstanceData *lock = &locks->locks[i];

			if (needs_idle_database(lock, database->oid) &&
				(database->datistemplate ||
				 is_member_of_role(role_of(locks, lock->pid), database->datdba)))
				TerminateBackgroundWorker(worker->handle);
			else if (is_blocked_by(locks, lock, worker->pid) &&
					 (lock->waitLockMode <= RowExclusiveLock ||
					  is_member_of_role(role_of(locks, lock->pid), database->datdba) ||
					  is_member_of_role(role_of(locks, lock->pid), role_of(locks, worker->pid))))
				(void) kill(worker->pid, WORKER_YIELD_SIGNAL);
		}
	}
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
	for_each_database(request_visit);
	for (;;)
	{
		TimestampTz now = GetCurrentTimestamp();
		TimestampTz next_visit;
		long		timeout;

		CHECK_FOR_INTERRUPTS();
		if (ConfigReloadPending)
		{
			int			interval_ms = *worker_task->interval_ms;

			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
			if (*worker_task->interval_ms != interval_ms)
				for_each_database(request_visit);
		}
		poll_workers();
		if (workers != NIL)
			for_each_database(check_locks);
		timeout = lake_maintenance_naptime_ms - TimestampDifferenceMilliseconds(round_start, now);
		if (databases == NIL && timeout <= 0)
		{
			round_start = now;
			if (lake_maintenance_max_workers > 0)
				for_each_database(add_to_round);
		}
		next_visit = start_visits();
		if (databases != NIL)
			start_maintenance();
		if (workers != NIL || databases != NIL || timeout <= 0)
			timeout = TICK_MS;
		if (next_visit < TimestampTzPlusMilliseconds(now, timeout))
			timeout = TimestampDifferenceMilliseconds(now, next_visit);
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 timeout, PG_WAIT_EXTENSION);
		ResetLatch(MyLatch);
	}
}
