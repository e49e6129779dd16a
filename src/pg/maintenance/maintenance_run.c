/*
 * Maintaining one table, or the deletion queue of one server.
 *
 * Maintenance runs unattended on tables that other roles control.  It must not lend
 * them its privileges, and a table that fails every time must not be retried at the
 * expense of the others.
 *
 * 1. Every step runs as the target's owner.  No relation lock is held between
 *    steps, so each one checks that the table still exists and has that owner.
 * 2. Each failure doubles the time until the next run.  The schedule of a failed run is
 *    stored before any work begins, so this also holds if the process is killed.
 * 3. A step that times out ends the run, and the next run waits ten times as long as
 *    this one has taken.  It gets more time, in case the table is merely slow.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "miscadmin.h"
#include "postmaster/autovacuum.h"
#include "storage/lmgr.h"
#include "utils/backend_status.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/config/guc.h"
#include "pg/datum/value_from_datum.h"
#include "pg/functions/cleanup/remove_orphans.h"
#include "pg/functions/manage/resolve_commits.h"
#include "pg/maintenance/client_lease.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/maintenance_run.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/committed_version.h"
#include "pg/stats/progress.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/lock_wait.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/transaction/writer_lock.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"

#define MAX_INTERVAL_MS		(SECS_PER_HOUR * INT64CONST(1000))

/* The longest polling interval, and the longest postponement, in naptimes */
#define MAX_POLL_NAPS		20
#define MAX_POSTPONED_NAPS	4

/* After this time, the worker leaves further partitions to its next run. */
#define ACTION_LIMIT_MS		60000

/* The largest factor by which earlier failures extend the time limits */
#define MAX_PATIENCE		4

/* The pause after a timeout, as a multiple of the duration of the run */
#define STALL_PAUSE_FACTOR	10

/* Before copying this much, check that a commit is possible at present. */
#define LARGE_TASK_BYTES	(INT64CONST(64) << 20)

/* The number of queued files to delete in one transaction */
#define DELETION_BATCH		50000

/* The worker skips a naptime for each such period spent checking queued files. */
#define CHECK_MS_PER_NAP	100

typedef struct MaintenanceRun
{
	MaintenanceTarget *target;
	MaintenanceMode mode;
	MemoryContext context;		/* outlives the steps */
	bool		is_due;			/* should the actions be planned? */
	bool		is_unchanged;	/* is there no need to store the schedule? */
	bool		has_begun;		/* has begin_work() been called? */
	bool		is_postponed;
	MaintenanceResult result;
	TimestampTz not_before;		/* the earliest time for a retry, or 0 */
	bool		is_locked;		/* do we hold "lock" for the session? */
	LOCKTAG		lock;

	/* arguments and results of steps */
	const MaintenanceAction *action;
	List	   *tasks;
	const MaintenanceTask *task;
	int64		processed;
	bool		has_more;		/* must some orphans wait until they are
								 * older? */
	DeletionCounts deletions;
	List	   *outcomes;		/* descriptions of resolved commits */
} MaintenanceRun;

/* Has a user asked for this very table, and so is waiting for it? */
static bool
is_named(MaintenanceMode mode)
{
	return mode == MAINTAIN_NAMED || mode == MAINTAIN_VACUUM;
}

/* ---- the schedule and the log ---- */

static TimestampTz
time_after(int64 milliseconds)
{
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(),
									   Min(Max(milliseconds, 0), MAX_INTERVAL_MS));
}

static int64
naps(int count)
{
	return (int64) count * lake_maintenance_naptime_ms;
}

/* Schedules a retry, at an interval that doubles up to a limit. */
static void
back_off(MaintenanceTarget *target, int64 limit_ms)
{
	int			exponent = Min(Max(target->failures, 0), 20);

	target->poll_at = time_after(Min(naps((1 << exponent) - 1), limit_ms));
	target->review_at = target->poll_at;
	target->failures = exponent + 1;
}

/*
 * Stores the schedule of a failed run, which remains in effect if this process
 * is killed.  The next run then looks for the files that this one has left.
 */
static void
begin_work(MaintenanceRun *run)
{
	MaintenanceTarget failed = *run->target;

	if (run->has_begun)
		return;
	back_off(&failed, MAX_INTERVAL_MS);
	failed.cleanup_at = GetCurrentTimestamp();
	maintenance_save_schedule(&failed);
	run->has_begun = true;
}

static MaintenanceEntry
begin_entry(const MaintenanceRun *run, const char *action, const char *unit)
{
	MaintenanceEntry entry = {
		run->target, action, unit, run->mode == MAINTAIN_AUTOMATIC, GetCurrentTimestamp()
	};

	if (entry.is_automatic)
		pgstat_report_activity(STATE_RUNNING, psprintf("%s %s", action, run->target->name));
	return entry;
}

/* Logs an action unless it had nothing to do, and reports its outcome. */
static void
end_entry(MaintenanceRun *run, const MaintenanceEntry *entry)
{
	const ErrorData *error = entry->error;

	if (entry->processed > 0 && !entry->is_automatic)
		ereport(NOTICE,
				errmsg("%s of %s processed " INT64_FORMAT " %s%s", entry->action, run->target->name,
					   entry->processed, entry->unit, entry->processed == 1 ? "" : "s"));
	if (error != NULL && maintenance_is_postponed(error))
	{
		run->is_postponed = true;
		ereport(entry->is_automatic ? DEBUG1 : NOTICE,
				errmsg("postponed %s of %s: %s", entry->action, run->target->name,
					   error->message));
	}
	else if (error != NULL)
	{
		run->result.failure = error->sqlerrcode;
		ereport(WARNING,
				errcode(error->sqlerrcode),
				errmsg("%s of %s failed: %s", entry->action, run->target->name,
					   error->message),
				error->detail != NULL ? errdetail_internal("%s", error->detail) : 0,
				error->hint != NULL ? errhint("%s", error->hint) : 0);
	}
	if (error == NULL && entry->processed == 0)
		return;
	maintenance_log(entry);
	run->result.has_reported = true;
}

/* Runs a step and adds its outcome to the entry.  Returns true on success. */
static bool
run_step(MaintenanceRun *run, MaintenanceEntry *entry, void (*step) (void *run))
{
	int			patience = Min(Max(run->target->failures, 0) + 1, MAX_PATIENCE);
	StepObject	object = {run->target->owner, run->target->relid, run->target->server};
	const ErrorData *error;

	run->processed = 0;
	progress_throttle(entry->is_automatic && autovacuum_vac_cost_delay != 0);
	error = maintenance_step(object, is_named(run->mode) ? 0 : patience, step, run);
	if (error == NULL)
	{
		entry->processed += run->processed;
		return true;
	}
	entry->error = error;
	run->result.has_stalled |= error->sqlerrcode == ERRCODE_CONNECTION_FAILURE ||
		maintenance_step_timed_out();
	return false;
}

/* ---- steps ---- */

/* Locks the foreign table.  Returns false if it is no longer ours to maintain. */
static bool
lock_target(const MaintenanceTarget *target)
{
	LakeTableOptions options;

	if (!ConditionalLockRelationOid(target->relid, AccessShareLock))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("the foreign table is locked"));
	if (!is_lake_foreign_table(target->relid))
		return false;
	options_get_table(target->relid, &options);
	return relation_owner(target->relid) == GetUserId() && maintenance_is_possible(&options);
}

/* Does the mode cover the table?  Any step may find that it has been replaced. */
static bool
is_covered(const MaintenanceRun *run, const LakeTable *table)
{
	if (run->mode != MAINTAIN_NAMED)
		return maintenance_is_enabled(table);
	format_require(table->format, format_has_cleanup(table->format), "lake.maintain()");
	return true;
}

static int64
hash_version(const char *location)
{
	return (int64) hash_bytes_extended((const unsigned char *) location, strlen(location), 0);
}

/*
 * Decides whether the table may need work, and when to look again.  The longer
 * a table has been idle, the longer it is left alone.  An unchanged table in a
 * hosted catalog costs one index lookup, and nothing is written.
 */
static void
check_table(void *arg)
{
	static const LakeOpen how = {.without_columns = true};
	MaintenanceRun *run = arg;
	MaintenanceTarget *target = run->target;
	TimestampTz now = GetCurrentTimestamp();
	LakeRelation *relation;
	bool		is_local;
	int64		idle_ms = MAX_INTERVAL_MS;

	run->is_unchanged = !lock_target(target);
	if (run->is_unchanged)
		return;
	relation = lake_relation_create(target->relid, &how);
	is_local = catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION);
	run->is_due = run->mode != MAINTAIN_AUTOMATIC || now >= target->review_at ||
		hash_version(committed_version_load(relation, NULL).location) != target->version;
	if (!run->is_due)
	{
		run->is_unchanged = is_local;
		target->poll_at = Min(target->review_at, time_after(naps(MAX_POLL_NAPS)));
		return;
	}
	run->lock = lock_tag(relation->key, LAKE_LOCK_MAINTENANCE);
	run->is_locked = LockAcquire(&run->lock, ExclusiveLock, true,
								 run->mode == MAINTAIN_AUTOMATIC) != LOCKACQUIRE_NOT_AVAIL;
	run->is_due = run->is_locked;
	run->is_unchanged = !run->is_locked;
	if (!run->is_locked)
		return;
	relation = lake_relation_open(target->relid, &how);
	recorded_settings_update(relation);
	run->is_due = is_covered(run, relation->table);
	if (relation->snapshot != NULL)
		idle_ms = timestamp_to_unix_ms(now) - Max(relation->snapshot->timestamp_ms, 0);
	target->version = hash_version(relation->table->metadata_location);
	target->review_at = run->is_due ? time_after(idle_ms / 2) : DT_NOEND;
	target->poll_at = run->is_due ? now : time_after(naps(MAX_POLL_NAPS));
	if (run->is_due)
		catalog_identity_check();
}

/* Opens the table for a step, or returns NULL if the step no longer applies. */
static const LakeRelation *
open_target(const MaintenanceRun *run)
{
	const LakeRelation *relation;

	if (!lock_target(run->target))
		return NULL;
	relation = lake_relation_open_latest(run->target->relid);
	return is_covered(run, relation->table) ? relation : NULL;
}

/* Could run->action make a REST client fail?  If so, arranges to try again. */
static bool
yields_to_client(MaintenanceRun *run, const LakeRelation *relation)
{
	if (is_named(run->mode) || !run->action->adds_snapshot ||
		!client_lease_defers(relation))
		return false;
	run->target->review_at = Min(run->target->review_at, time_after(naps(MAX_POLL_NAPS)));
	return true;
}

/* Sets run->tasks to those of run->action. */
static void
plan_action(void *arg)
{
	MaintenanceRun *run = arg;
	const LakeRelation *relation = open_target(run);
	List	   *tasks = relation == NULL ? NIL :
		run->action->plan(relation, run->mode == MAINTAIN_AUTOMATIC);
	bool		is_large = false;

	if (tasks != NIL)
		maintenance_check_execute(run->action->name);
	if (tasks != NIL && yields_to_client(run, relation))
		return;
	foreach_ptr(const MaintenanceTask, task, tasks)
	{
		MemoryContext caller = MemoryContextSwitchTo(run->context);
		MaintenanceTask copy = *task;

		copy.partitions = NIL;
		foreach_ptr(const LakeBytes, key, task->partitions)
		{
			LakeBytes	own = {memcpy(palloc(key->len), key->data, key->len), key->len};

			copy.partitions = lappend_copy(copy.partitions, own);
		}
		run->tasks = lappend_copy(run->tasks, copy);
		is_large |= task->bytes >= LARGE_TASK_BYTES;
		MemoryContextSwitchTo(caller);
	}
	if (is_large)
		writer_lock_exclude(relation);
}

/* Performs run->task.  Writers are kept out only for the commit that follows. */
static void
run_task(void *arg)
{
	MaintenanceRun *run = arg;
	const LakeRelation *relation = open_target(run);

	if (relation == NULL)
		return;
	run->processed = run->action->run(relation, run->task);
	if (!run->action->commits)
		return;
	progress_begin(run->action->name, relation->relid);
	progress_phase("waiting for writers");
	injection_point("maintenance-prepared");
	writer_lock_exclude(relation);
	if (yields_to_client(run, relation))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("a REST client depends on the current version of the table"));
	injection_point("maintenance-locked");
	progress_phase("committing");
}

static void
queue_orphans(void *arg)
{
	MaintenanceRun *run = arg;

	if (open_target(run) == NULL)
		return;
	maintenance_check_execute("remove_orphan_files");
	run->processed = remove_own_orphans(run->target->relid, &run->has_more);
}

/* The worker gives a client time to ask for the outcome of its own commit. */
static void
resolve_commits(void *arg)
{
	MaintenanceRun *run = arg;
	const ForeignServer *server = GetForeignServerExtended(run->target->server, FSV_MISSING_OK);
	TimestampTz cutoff = run->mode == MAINTAIN_AUTOMATIC ?
		GetCurrentTimestamp() - RESOLVE_MIN_AGE : DT_NOEND;

	if (server == NULL || server->owner != GetUserId())
		return;
	foreach_ptr(CommitIntent, intent, commit_intent_list_unresolved())
	{
		const char *outcome;
		MemoryContext caller;

		if (strcmp(intent->server, server->servername) != 0 || intent->started_at > cutoff)
			continue;
		maintenance_check_execute("resolve_commits");
		catalog_identity_check();
		PushActiveSnapshot(GetTransactionSnapshot());
		outcome = resolve_and_describe(intent);
		PopActiveSnapshot();
		if (outcome == NULL)
			continue;
		ereport(LOG, errmsg("%s", outcome));
		caller = MemoryContextSwitchTo(run->context);
		run->outcomes = lappend(run->outcomes, pstrdup(outcome));
		MemoryContextSwitchTo(caller);
	}
}

/* The interval between runs uses up to an hour of the slack, and remote tables get the rest. */
static void
delete_files(void *arg)
{
	MaintenanceRun *run = arg;
	const ForeignServer *server = GetForeignServerExtended(run->target->server, FSV_MISSING_OK);
	int64		slack_ms = run->mode != MAINTAIN_AUTOMATIC || run->deletions.has_more ? 0 :
		Max(deletion_slack_ms() - MAX_INTERVAL_MS, 0);

	if (server == NULL || server->owner != GetUserId())
		return;
	maintenance_check_execute("process_deletions");
	PushActiveSnapshot(GetTransactionSnapshot());
	run->deletions = deletion_queue_process(server->servername, DELETION_BATCH,
											ACTION_LIMIT_MS, slack_ms);
	PopActiveSnapshot();
	run->processed = run->deletions.deleted;
	if (run->deletions.problem != NULL)
		run->deletions.problem = MemoryContextStrdup(run->context, run->deletions.problem);
}

/* ---- runs ---- */

static bool
is_out_of_time(const MaintenanceEntry *entry)
{
	return entry->is_automatic && entry->processed > 0 &&
		TimestampDifferenceExceeds(entry->started_at, GetCurrentTimestamp(), ACTION_LIMIT_MS);
}

/*
 * Can the error concern one partition's files, so that others are worth trying?  An object store
 * refuses to read those that are in an archive tier.
 */
static bool
is_damage(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_DATA_CORRUPTED ||
		error->sqlerrcode == ERRCODE_UNDEFINED_FILE ||
		error->sqlerrcode == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION;
}

/* Retries the partitions of run->task singly, so that a bad one does not block the others. */
static void
split_task(MaintenanceRun *run)
{
	foreach_ptr(LakeBytes, key, run->task->partitions)
	{
		MaintenanceTask single = {list_make1(key)};

		run->tasks = lappend_copy(run->tasks, single);
	}
}

/* Plans run->action, and commits each of its tasks. */
static void
run_action(MaintenanceRun *run)
{
	MaintenanceEntry entry = begin_entry(run, run->action->name, run->action->unit);
	bool		proceed;

	run->tasks = NIL;
	proceed = run_step(run, &entry, plan_action);
	for (int i = 0; proceed && i < list_length(run->tasks) && !is_out_of_time(&entry); i++)
	{
		begin_work(run);
		run->task = list_nth(run->tasks, i);
		if (run_step(run, &entry, run_task))
			continue;
		if (list_length(run->task->partitions) > 1 && !maintenance_is_postponed(entry.error))
			split_task(run);
		else
			proceed = is_damage(entry.error);

		/*
		 * A rollback deletes a limited number of files, and can fail to do
		 * so.
		 */
		if (!maintenance_is_postponed(entry.error) || run->task->bytes >= LARGE_TASK_BYTES)
			run->target->cleanup_at = GetCurrentTimestamp();
	}
	end_entry(run, &entry);
}

static void
run_table(MaintenanceRun *run)
{
	MaintenanceTarget *target = run->target;
	MaintenanceEntry entry = begin_entry(run, "check", NULL);

	(void) run_step(run, &entry, check_table);
	end_entry(run, &entry);
	if (entry.error != NULL || !run->is_due)
		return;
	if (target->cleanup_at <= GetCurrentTimestamp())
	{
		entry = begin_entry(run, "remove_orphan_files", "file");
		if (!run_step(run, &entry, queue_orphans))
			target->cleanup_at = time_after(naps(MAX_POLL_NAPS));
		else
			target->cleanup_at = run->has_more ? GetCurrentTimestamp() + USECS_PER_DAY : DT_NOEND;
		end_entry(run, &entry);
	}
	for (run->action = maintenance_actions; run->action->name != NULL; run->action++)
	{
		if (!run->result.has_stalled && (!run->is_postponed || !run->action->commits))
			run_action(run);
	}
}

/* Resolves the commits that would block cleanup, and logs each outcome. */
static void
run_resolution(MaintenanceRun *run)
{
	MaintenanceEntry entry = begin_entry(run, "resolve_commits", "commit");

	if (!run_step(run, &entry, resolve_commits))
		end_entry(run, &entry);
	for (int i = 0; entry.error == NULL && i < list_length(run->outcomes); i++)
	{
		entry.processed = 1;
		entry.message = list_nth(run->outcomes, i);
		end_entry(run, &entry);
	}
}

/*
 * Returns the time until the worker processes the queue again.  If a file is due, a run
 * reads all manifests of its table, so it should have many files to delete.
 * Files therefore wait a tenth longer than they must, or more if the check is slow.
 * Superseded metadata files take too much space to wait that long.
 */
static int64
deletion_interval(const MaintenanceRun *run)
{
	int64		interval_ms = deletion_slack_ms();

	if (run->deletions.has_more)
		return 0;
	if (run->deletions.deleted_versions > MANY_VERSIONS)
		interval_ms = Min(interval_ms, MAX_INTERVAL_MS) / 10;
	return Max(interval_ms, naps(run->deletions.check_ms / CHECK_MS_PER_NAP));
}

static void
run_server(MaintenanceRun *run)
{
	MaintenanceEntry entry = begin_entry(run, "process_deletions", "file");
	ErrorData	kept = {.sqlerrcode = ERRCODE_OBJECT_IN_USE};
	int64		interval_ms;

	while (run_step(run, &entry, delete_files) && run->deletions.has_more && run->processed > 0 &&
		   !is_out_of_time(&entry))
		;
	if (entry.error == NULL && run->deletions.problem != NULL)
	{
		kept.message = "some files remain in lake.deletion_queue";
		kept.detail = pstrdup(run->deletions.problem);
		entry.error = &kept;
	}
	end_entry(run, &entry);
	interval_ms = deletion_interval(run);
	run->target->poll_at = time_after(interval_ms);
	run->is_unchanged = entry.error == NULL && run->result.failure == 0 &&
		run->target->failures == 0 && interval_ms == 0;

	/* Files that must be kept are no reason to repeat the check sooner. */
	if (entry.error == &kept)
		run->not_before = run->target->poll_at;
}

/* Runs the target's actions and stores its next schedule. */
static void
run_target(MaintenanceRun *run)
{
	MaintenanceTarget *target = run->target;
	TimestampTz start = GetCurrentTimestamp();

	if (OidIsValid(target->relid))
		run_table(run);
	else
	{
		run_resolution(run);
		run_server(run);
	}
	if (run->is_unchanged)
		return;
	if (run->result.has_stalled)
		run->not_before = time_after(STALL_PAUSE_FACTOR *
									 TimestampDifferenceMilliseconds(start, GetCurrentTimestamp()));
	if (run->result.failure != 0 || run->is_postponed)
		back_off(target, run->result.failure != 0 ? MAX_INTERVAL_MS : naps(MAX_POSTPONED_NAPS));
	else
		target->failures = 0;
	target->poll_at = Max(target->poll_at, run->not_before);
	maintenance_save_schedule(target);
}

MaintenanceResult
maintenance_run(MaintenanceTarget *target, MaintenanceMode mode)
{
	MaintenanceRun *run;

	if (mode == MAINTAIN_AUTOMATIC && GetCurrentTimestamp() < target->poll_at)
		return (MaintenanceResult) {0};
	if (TIMESTAMP_IS_NOEND(target->poll_at))
	{
		ereport(is_named(mode) ? WARNING : DEBUG1,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("skipping maintenance of %s because it was restored from a dump",
					   target->name),
				errhint("If the original database is no longer in use, call lake.claim_catalog()."));
		return (MaintenanceResult) {0};
	}
	run = palloc0(sizeof *run);
	run->target = target;
	run->mode = mode;
	run->context = CurrentMemoryContext;
	PG_TRY();
	{
		run_target(run);
	}
	PG_FINALLY();
	{
		if (run->is_locked)
			LockRelease(&run->lock, ExclusiveLock, true);
	}
	PG_END_TRY();
	return run->result;
}
