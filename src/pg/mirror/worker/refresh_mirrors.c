/*
 * The procedure lake.refresh_mirrors(), and a worker's pass over the mirrors of one owner.
 *
 * A join of two mirrors in another engine would be wrong if they showed different instants.
 * But in one transaction, a mirror that fails or takes an hour would stop all others.
 *
 * 1. An owner's mirrors in transactional catalogs form a group, which has one transaction.
 *    Its snapshot is taken after all locks, because TRUNCATE and some DDL ignore snapshots.
 * 2. If a member fails, the group starts again without it.  If the commit fails, which has no
 *    obvious culprit, each member is tried alone.
 * 3. A mirror is slow while it needs a long copy, and after a refresh that failed or took long.
 *    It is then left to a second worker, which gives it a transaction of its own.
 * 4. Each failure doubles the time until the next attempt, and extends its time limit.
 * 5. The worker neither writes anything for an idle mirror, nor opens its lake table.
 * 6. A pass serves one owner, and starts no refresh once it has used up its time.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "foreign/fdwapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/executor/modify/inserter.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/maintenance_records.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_status.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/eviction.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/undo/log_move.h"
#include "pg/mirror/worker/history_steps.h"
#include "pg/mirror/worker/queue_vacuum.h"
#include "pg/mirror/worker/refresh_mirrors.h"
#include "pg/pending/open_ahead.h"
#include "pg/stats/progress.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_refresh_mirrors);

/* A refresh that takes longer makes its mirror slow. */
#define SLOW_MS				30000

/* The longest wait after a failure, in refresh intervals */
#define MAX_RETRY_INTERVALS	30

/* A copy gets the time limit of one more step for each such amount, up to three weeks. */
#define BYTES_PER_PATIENCE	(INT64CONST(256) << 20)
#define MAX_PATIENCE		6000

/* The time limit of a batch of tiering, as a multiple of that of an ordinary step */
#define TIERING_PATIENCE	4

#define MAX_MESSAGE_BYTES	2000

/* What a pass knows about one mirror */
typedef struct MirrorJob
{
	const Mirror *mirror;		/* as it was when the pass began; not locked */
	const MirrorStatus *status; /* likewise */
	const char *title;			/* the foreign table's name, for messages */
	bool		is_transactional;	/* does its catalog join our transactions? */
	bool		is_refreshed;	/* has a step done any work for it? */
	const char *rejection;		/* that step's message about rows, or NULL */
	ErrorData  *error;			/* why the pass has given up on it, or NULL */
} MirrorJob;

typedef struct MirrorPass
{
	WorkerVisit *visit;			/* NULL unless this is a worker */
	Oid			owner;
	bool		is_limited;		/* do the time limits apply? */
	int			lock_timeout_ms;	/* the caller's */
	MemoryContext context;		/* outlives the steps */
	List	   *jobs;
	TimestampTz end;			/* no refresh starts after this */
	TimestampTz tiering_end;	/* then each mirror gets only one batch */

	/* arguments and results of steps */
	List	   *group;
	MirrorJob  *current;		/* the member being worked on, or NULL */
	bool		has_more;		/* may tiering have another batch? */
} MirrorPass;

/* Is this a pass of a background worker, as opposed to a call of lake.refresh_mirrors()? */
static bool
is_worker(const MirrorPass *pass)
{
	return pass->visit != NULL;
}

/* Returns the time that lies this far ahead of now. */
static TimestampTz
time_after(int64 milliseconds)
{
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(), milliseconds);
}

/* Must a mirror be refreshed apart from its group (invariant 3)? */
static bool
is_slow(const MirrorStatus *status)
{
	return status->copy_bytes > MIRROR_LONG_COPY_BYTES || status->trouble.failures > 0 ||
		status->trouble.is_slow;
}

/*
 * Does the worker have a reason to refresh a mirror?  Rejected rows stay queued, and are no reason
 * until their retry time.  Correcting such a row adds an entry to the queue.
 */
static bool
has_work(const MirrorStatus *status)
{
	const MirrorTrouble *trouble = &status->trouble;
	bool		has_new_entries = status->queued_rows != trouble->rejected_rows;
	bool		is_retry_due = trouble->retry_at != 0 && trouble->retry_at <= GetCurrentTimestamp();

	return status->state.stale != NIL || trouble->failures > 0 || has_new_entries || is_retry_due;
}

/* Is it time to refresh a slow mirror?  The correction of a rejected row need not wait. */
static bool
slow_mirror_is_due(const MirrorStatus *status)
{
	const MirrorTrouble *trouble = &status->trouble;

	if (trouble->retry_at <= GetCurrentTimestamp())
		return true;
	return trouble->failures == 0 && trouble->rejected_rows > 0 && has_work(status);
}

/* ---- steps ---- */

/* lake_try callback: sets is_transactional in the MirrorJob arg. */
static void
examine_catalog(void *arg)
{
	MirrorJob  *job = arg;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "mirror catalog",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	job->is_transactional = !mirror_is_external(job->mirror);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* Reads a status between steps, where the session's isolation level must not matter. */
static const MirrorStatus *
read_status(const Mirror *mirror)
{
	const MirrorStatus *status;

	InvalidateCatalogSnapshot();
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	status = mirror_status_read(mirror->target, GetActiveSnapshot(), false);
	PopActiveSnapshot();
	return status;
}

/*
 * Records which mirror the pass is working on, or none for NULL.  A worker also makes it the
 * visit's culprit, in case the process dies.
 */
static void
set_current(MirrorPass *pass, MirrorJob *job)
{
	pass->current = job;
	if (!is_worker(pass))
		return;
	pass->visit->culprit = job == NULL ? InvalidOid : job->mirror->target;
	if (job != NULL)
		pgstat_report_activity(STATE_RUNNING, psprintf("refresh_mirrors %s", job->title));
}

/* Returns the palloc'd text of an error, cut to MAX_MESSAGE_BYTES. */
static char *
describe_error(const ErrorData *error)
{
	const char *text = error_text(error);

	return pnstrdup(text, pg_mbcliplen(text, strlen(text), MAX_MESSAGE_BYTES));
}

/*
 * Refreshes pass->current, whose locked mirror is passed, and records its rejected rows and whether
 * it was slow.  A worker skips a mirror that has no work.
 */
static void
refresh_member(MirrorPass *pass, const Mirror *mirror, Snapshot snapshot)
{
	const MirrorStatus *status = mirror_status_read(mirror->target, snapshot, false);
	TimestampTz start = GetCurrentTimestamp();
	MirrorJob  *job = pass->current;
	MirrorTrouble trouble = {0};
	RefreshResult result;
	long		elapsed_ms;

	if (is_worker(pass) && !has_work(status))
		return;
	progress_begin("refresh_mirrors", mirror->target);
	progress_phase(status->state.stale != NIL ? "copying rows" : "applying changes");
	if (status->copy_rows > 0)
		progress_total(PROGRESS_ROWS, (int64) status->copy_rows);
	result = refresh_mirror(mirror, snapshot);
	elapsed_ms = TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
	trouble.rejected_rows = result.rejected_rows;
	if (result.rejected_rows > 0)
	{
		trouble.message = psprintf(ngettext("%lld row cannot be stored: %s",
											"%lld rows cannot be stored, the first because: %s",
											result.rejected_rows),
								   (long long) result.rejected_rows,
								   describe_error(result.rejection));
		trouble.retry_at = time_after(SECS_PER_HOUR * INT64CONST(1000));
	}
	trouble.is_slow = elapsed_ms > SLOW_MS || status->copy_bytes > MIRROR_LONG_COPY_BYTES;
	if (trouble.is_slow)
		trouble.retry_at = time_after(2 * elapsed_ms);
	/* After a single copy, the mirror can join the group at once. */
	trouble.is_slow &= status->state.stale == NIL;
	mirror_trouble_write(mirror->target, &trouble);
	job->is_refreshed = true;
	job->rejection = trouble.message == NULL ? NULL :
		MemoryContextStrdup(pass->context, trouble.message);
}

/* Calls refresh_member(), and frees what the commit does not need, since a group can be large. */
static void
refresh_and_free(MirrorPass *pass, const Mirror *mirror, Snapshot snapshot)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "mirror refresh",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);

	refresh_member(pass, mirror, snapshot);
	inserter_release(mirror->target);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/*
 * Replaces the step's lock_timeout with the caller's, except in a worker.  A user's call must not
 * fail just because the worker is busy with the mirror.
 */
static void
restore_lock_timeout(const MirrorPass *pass)
{
	if (!is_worker(pass))
		(void) set_config_option("lock_timeout", psprintf("%d", pass->lock_timeout_ms), PGC_USERSET,
								 PGC_S_SESSION, GUC_ACTION_LOCAL, true, 0, false);
}

/*
 * Step that locks all mirrors of pass->group, and then refreshes them under one snapshot (invariant
 * 1).  arg is the MirrorPass.  Skips a mirror that has been dropped or has got another owner.
 */
static void
refresh_group(void *arg)
{
	MirrorPass *pass = arg;
	bool		is_late = GetCurrentTimestamp() > pass->end;
	List	   *mirrors = NIL;	/* for each member; NULL if it is skipped */
	List	   *targets = NIL;
	List	   *scanned = NIL;
	Snapshot	snapshot;
	ListCell   *cell;

	restore_lock_timeout(pass);
	foreach(cell, pass->group)
	{
		Mirror	   *mirror;

		set_current(pass, lfirst(cell));
		pass->current->is_refreshed = false;
		if (is_late)
			ereport(ERROR,
					errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
					errmsg("the mirrors of role \"%s\" have exceeded their time limit",
						   GetUserNameFromId(pass->owner, false)));
		mirror = refresh_lock(pass->current->mirror->target);
		mirrors = lappend(mirrors, mirror != NULL && mirror->owner == GetUserId() ? mirror : NULL);
		if (!is_worker(pass) || has_work(pass->current->status))
			targets = lappend_oid(targets, pass->current->mirror->target);
		if (pass->current->mirror->has_key)
			scanned = lappend_oid(scanned, pass->current->mirror->target);
	}
	lake_relations_open_ahead(targets, scanned);
	snapshot = RegisterSnapshot(GetTransactionSnapshot());
	foreach(cell, mirrors)
	{
		set_current(pass, list_nth(pass->group, foreach_current_index(cell)));
		if (lfirst(cell) != NULL)
			refresh_and_free(pass, lfirst(cell), snapshot);
	}
	UnregisterSnapshot(snapshot);
	progress_phase("committing");

	/* No single member is to blame if the commit fails (invariant 2). */
	if (list_length(pass->group) > 1)
		set_current(pass, NULL);
}

/* Step that vacuums the queue of the MirrorJob arg, unless it is locked. */
static void
vacuum_queue(void *arg)
{
	const MirrorJob *job = arg;
	const Mirror *mirror;

	if (!ConditionalLockRelationOid(job->mirror->queue, ShareUpdateExclusiveLock))
		return;
	mirror = mirror_get(job->mirror->target);
	if (mirror != NULL && mirror->queue == job->mirror->queue && mirror->owner == GetUserId())
		queue_vacuum(mirror->queue);
}

/*
 * Step that does one batch of tiering for pass->current, and sets has_more.  arg is the MirrorPass.
 */
static void
evict_batch(void *arg)
{
	MirrorPass *pass = arg;
	const Mirror *mirror = pass->current->mirror;

	restore_lock_timeout(pass);
	LockRelationOid(mirror->target, AccessShareLock);
	if (relation_owner(mirror->target) == GetUserId())
		pass->has_more = eviction_step(mirror->target, is_worker(pass));
}

/* Step that verifies the keys of pass->current, if that is due.  arg is the MirrorPass. */
static void
verify_keys(void *arg)
{
	MirrorPass *pass = arg;
	Oid			target = pass->current->mirror->target;

	restore_lock_timeout(pass);
	LockRelationOid(target, AccessShareLock);
	if (relation_owner(target) == GetUserId())
		cold_constraints_record_violation(target, !is_worker(pass));
}

/* ---- passes ---- */

/*
 * Calls function(arg) in a transaction of its own, as the pass's owner, and returns its error or
 * NULL.  patience is the time limit, as a multiple of that of an ordinary step.
 */
static ErrorData *
run_step(const MirrorPass *pass, const MirrorJob *job, int64 patience,
		 void (*function) (void *arg), void *arg)
{
	return maintenance_step((StepObject) {pass->owner, job->mirror->target},
							pass->is_limited ? (int) Min(patience, MAX_PATIENCE) : 0,
							function, arg);
}

/* Stores the trouble of a mirror, and commits. */
static void
commit_trouble(const MirrorJob *job, const MirrorTrouble *trouble)
{
	mirror_trouble_write(job->mirror->target, trouble);
	maintenance_commit();
}

/*
 * Stores job->error as the mirror's message, unless it already has one.  An error of tiering does
 * not count as a failure, so it does not delay refreshes.  The next refresh, at retry_at or
 * earlier, clears it.
 */
static void
record_tiering_error(const MirrorJob *job)
{
	const MirrorStatus *status = read_status(job->mirror);
	MirrorTrouble trouble;

	if (status == NULL || status->trouble.message != NULL)
		return;
	trouble = status->trouble;
	trouble.message = describe_error(job->error);
	if (trouble.retry_at == 0)
		trouble.retry_at = time_after(MAX_RETRY_INTERVALS * (int64) lake_mirror_interval_ms);
	commit_trouble(job, &trouble);
}

/* Records that an attempt has failed, and when to try again. */
static void
record_failure(const MirrorJob *job, const char *message, int64 min_wait_ms)
{
	int			failures = Min(job->status->trouble.failures, 20);
	int64		wait_ms = Min((1 << failures) - 1, MAX_RETRY_INTERVALS) *
		(int64) lake_mirror_interval_ms;
	MirrorTrouble trouble = {
		.failures = failures + 1, .retry_at = time_after(Max(wait_ms, min_wait_ms)),
		.message = message
	};

	commit_trouble(job, &trouble);
}

/* Reports a mirror's problem at a level.  The worker does so only when it appears or changes. */
static void
report(const MirrorPass *pass, const MirrorJob *job, int level, const char *message)
{
	const char *previous = job->status->trouble.message;

	if (!is_worker(pass) || previous == NULL || strcmp(previous, message) != 0)
		ereport(level, errmsg("could not fully refresh mirror \"%s\": %s", job->title, message));
}

/*
 * Refreshes a list of MirrorJobs in one transaction, and returns its error or NULL.  After an
 * error, pass->current is the culprit, or NULL if that is unknown.
 */
static ErrorData *
try_group(MirrorPass *pass, List *group)
{
	pass->group = group;
	foreach_ptr(const MirrorJob, job, group)
	{
		int64		size_factor = 1 + job->status->copy_bytes / BYTES_PER_PATIENCE;
		int64		patience = size_factor * (1 + job->status->trouble.failures);

		/* Invariant 1 */
		Assert(job->is_transactional || list_length(group) == 1);

		/* Any member that the owner still has can stand for the group. */
		if (relation_owner(job->mirror->target) == pass->owner)
			return run_step(pass, job, patience, refresh_group, pass);
	}
	return NULL;
}

/* Refreshes as many of the mirrors as possible in one transaction, and records the failures. */
static void
run_group(MirrorPass *pass, List *group)
{
	bool		may_repeat = list_length(group) > 1;

	while (group != NIL)
	{
		TimestampTz start = GetCurrentTimestamp();
		ErrorData  *error = try_group(pass, group);
		MirrorJob  *culprit = pass->current;
		ListCell   *cell;

		set_current(pass, NULL);
		if (error == NULL)
			return;

		/*
		 * Repeat the whole group once after a lock conflict.  Most are brief,
		 * and say nothing about the current member.  Otherwise, try each
		 * member alone if the culprit is unknown, or go on without it.
		 */
		if (may_repeat && maintenance_is_postponed(error))
			may_repeat = false;
		else if (culprit == NULL)
		{
			foreach(cell, group)
				run_group(pass, list_make1(lfirst(cell)));
			return;
		}
		else
		{
			int64		min_wait_ms = 0;

			if (maintenance_step_timed_out())
				min_wait_ms = 2 * TimestampDifferenceMilliseconds(start, GetCurrentTimestamp());
			culprit->error = error;
			record_failure(culprit, describe_error(error), min_wait_ms);
			group = list_delete_ptr(group, culprit);
		}
	}
}

/* Runs batches of tiering until none is left or the time is up. */
static void
run_tiering(MirrorPass *pass, MirrorJob *job)
{
	if (job->error != NULL || job->mirror->tiering_column == NULL)
		return;
	set_current(pass, job);
	do
	{
		pass->has_more = false;
		job->error = run_step(pass, job, TIERING_PATIENCE, evict_batch, pass);
	} while (job->error == NULL && pass->has_more && GetCurrentTimestamp() < pass->tiering_end);
	if (job->error == NULL && job->mirror->is_transparent)
		job->error = run_step(pass, job, MAX_PATIENCE, verify_keys, pass);
	set_current(pass, NULL);
	if (job->error != NULL)
		record_tiering_error(job);
}

/* Reports the rejected rows of a mirror and vacuums its queue, unless it was idle or has failed. */
static void
finish_job(MirrorPass *pass, MirrorJob *job)
{
	if (job->error != NULL || !job->is_refreshed)
		return;
	if (job->rejection != NULL)
		report(pass, job, is_worker(pass) ? WARNING : NOTICE, job->rejection);
	(void) run_step(pass, job, 1, vacuum_queue, job);
}

/* Runs a step for the history of a mirror, and records its error like one of tiering. */
static void
run_history_step(MirrorPass *pass, MirrorJob *job, void (*function) (void *arg), HistoryStep *step)
{
	set_current(pass, job);
	job->error = run_step(pass, job, 1 + history_backlog_bytes() / BYTES_PER_PATIENCE, function,
						  step);
	set_current(pass, NULL);
	if (job->error != NULL)
		record_tiering_error(job);
}

/*
 * Lets the histories of some mirrors begin again where they must, and moves the entries of their
 * logs to the lake.  Each log has a transaction of its own, so that it cannot stop the refreshes.
 */
static void
run_histories(MirrorPass *pass, const List *jobs)
{
	List	   *logs = NIL;

	foreach_ptr(MirrorJob, job, jobs)
	{
		HistoryStep step = {job->mirror->target, .is_automatic = is_worker(pass)};

		step.lock_timeout_ms = pass->lock_timeout_ms;
		if (job->error != NULL || !history_step_is_possible(step.target))
			continue;
		if (history_step_must_restart(step.target))
			run_history_step(pass, job, history_step_restart, &step);
		step.log = history_step_log(step.target);
		if (job->error != NULL || !OidIsValid(step.log) || list_member_oid(logs, step.log))
			continue;
		logs = lappend_oid(logs, step.log);
		if (!log_move_is_due(step.log, step.is_automatic))
			continue;
		run_history_step(pass, job, history_step_move, &step);
		(void) run_step(pass, job, 1, history_step_vacuum, NULL);
	}
}

/*
 * Refreshes the transactional mirrors as a group, if any of them has work, and each other mirror
 * alone.  Then runs the histories and the tiering of all.
 */
static void
run_jobs(MirrorPass *pass, const List *jobs)
{
	List	   *group = NIL;
	bool		is_due = !is_worker(pass);
	ListCell   *cell;

	foreach_ptr(MirrorJob, job, jobs)
	{
		if (job->is_transactional)
			group = lappend(group, job);
		is_due |= job->is_transactional && has_work(job->status);
	}
	if (is_due)
		run_group(pass, group);
	foreach_ptr(MirrorJob, job, jobs)
	{
		if (!job->is_transactional && (!is_worker(pass) || has_work(job->status)))
			run_group(pass, list_make1(job));
		finish_job(pass, job);
	}
	run_histories(pass, jobs);
	foreach(cell, jobs)
	{
		run_tiering(pass, lfirst(cell));
		if (GetCurrentTimestamp() > pass->end)
			break;
	}
}

/* Returns all Mirrors that have a source, without locking or examining their tables. */
static List *
list_mirrors(void)
{
	List	   *mirrors = NIL;
	ListCell   *cell;

	foreach(cell, mirror_targets(INT_MAX))
	{
		Mirror	   *mirror = mirror_get(lfirst_oid(cell));

		if (mirror != NULL && mirror_has_target(mirror) && mirror->phase != MIRROR_DETACHED)
			mirrors = lappend(mirrors, mirror);
	}
	return mirrors;
}

List *
refresh_list_owners(void)
{
	List	   *owners = NIL;
	ListCell   *cell;

	foreach(cell, list_mirrors())
		owners = lappend_oid(owners, ((const Mirror *) lfirst(cell))->owner);
	list_sort(owners, list_oid_cmp);
	list_deduplicate_oid(owners);
	return owners;
}

/* Makes jobs of those Mirrors that belong to the pass's owner, and sets its time limits. */
static void
begin_pass(MirrorPass *pass, const List *mirrors)
{
	int64		copy_bytes = 0;

	foreach_ptr(const Mirror, mirror, mirrors)
	{
		const MirrorStatus *status = mirror->owner == pass->owner ? read_status(mirror) : NULL;
		const char *title = status == NULL ? NULL : get_rel_name(mirror->target);
		MirrorJob  *job;

		if (title == NULL)
			continue;
		job = palloc(sizeof *job);
		*job = (MirrorJob) {.mirror = &status->mirror, .status = status, .title = title};
		/* If this fails, so does the refresh. */
		(void) lake_try(examine_catalog, job);
		pass->jobs = lappend(pass->jobs, job);
		copy_bytes += status->copy_bytes;
	}
	maintenance_commit();
	pass->context = CurrentMemoryContext;
	pass->lock_timeout_ms = LockTimeout;
	if (pass->is_limited)
		pass->end = time_after((1 + copy_bytes / BYTES_PER_PATIENCE) * maintenance_step_limit());
	else
		pass->end = DT_NOEND;
	if (is_worker(pass))
		pass->tiering_end = time_after(Min(lake_mirror_interval_ms, maintenance_step_limit()));
	else
		pass->tiering_end = pass->end;
}

/* list_sort comparator: orders MirrorJobs by their retry times. */
static int
compare_retry_times(const ListCell *a, const ListCell *b)
{
	return timestamp_cmp_internal(((const MirrorJob *) lfirst(a))->status->trouble.retry_at,
								  ((const MirrorJob *) lfirst(b))->status->trouble.retry_at);
}

void
refresh_automatically(WorkerVisit *visit)
{
	MirrorPass	pass = {.visit = visit, .owner = visit->owner, .is_limited = true};
	Oid			culprit = visit->culprit;
	List	   *quick = NIL;
	List	   *slow = NIL;

	visit->culprit = InvalidOid;
	maintenance_begin();
	begin_pass(&pass, list_mirrors());
	foreach_ptr(MirrorJob, job, pass.jobs)
	{
		if (job->mirror->target == culprit)
			record_failure(job, "the worker was terminated", 0);
		else if (!is_slow(job->status))
			quick = lappend(quick, job);
		else if (slow_mirror_is_due(job->status))
			slow = lappend(slow, job);
	}
	list_sort(slow, compare_retry_times);
	if (visit->is_slow)
	{
		for (int i = 0; i < list_length(slow) && GetCurrentTimestamp() < pass.end; i++)
			run_jobs(&pass, list_make1(list_nth(slow, i)));
	}
	else
	{
		WorkerVisit slow_visit = {
			.database = MyDatabaseId, .owner = pass.owner, .is_slow = true, .due_at = time_after(0)
		};

		if (slow != NIL)
			worker_schedule_add(slow_visit, false);
		run_jobs(&pass, quick);
	}
	foreach_ptr(const MirrorJob, job, pass.jobs)
	{
		if (job->error != NULL)
			report(&pass, job, maintenance_is_postponed(job->error) ? LOG : WARNING,
				   describe_error(job->error));
	}
	maintenance_end();
}

/*
 * Refreshes an owner's mirrors for lake.refresh_mirrors().  Stores the first failure in
 * *first_error, and reports later ones as warnings.
 */
static void
refresh_now(Oid owner, const List *mirrors, bool is_limited, ErrorData **first_error)
{
	MirrorPass	pass = {.owner = owner, .is_limited = is_limited};
	List	   *jobs = NIL;

	begin_pass(&pass, mirrors);

	/* A long copy catches up alone, and then joins the group's instant. */
	foreach_ptr(MirrorJob, job, pass.jobs)
	{
		if (job->is_transactional && job->status->copy_bytes > MIRROR_LONG_COPY_BYTES &&
			list_length(pass.jobs) > 1)
			run_group(&pass, list_make1(job));
		if (job->error == NULL)
			jobs = lappend(jobs, job);
	}
	run_jobs(&pass, jobs);
	foreach_ptr(const MirrorJob, job, pass.jobs)
	{
		if (*first_error == NULL)
			*first_error = job->error;
		else if (job->error != NULL)
			report(&pass, job, WARNING, describe_error(job->error));
	}
}

/* Refreshes the caller's mirrors, or one of them.  The first failure is raised at the end. */
Datum
lakefdw_refresh_mirrors(PG_FUNCTION_ARGS)
{
	ErrorData  *error = NULL;

	change_check_writable("lake.refresh_mirrors()");
	if (fcinfo->context == NULL || castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("lake.refresh_mirrors() cannot run inside a transaction block or a function"));
	maintenance_begin();
	if (!PG_ARGISNULL(0))
	{
		Mirror	   *mirror = mirror_of_argument(PG_GETARG_OID(0));

		/* The user may own only one of the tables of a damaged mirror. */
		if (!has_privs_of_role(GetUserId(), mirror->owner))
			mirror_check(mirror);
		refresh_now(mirror->owner, list_make1(mirror), false, &error);
	}
	else
	{
		List	   *mirrors = list_mirrors();

		foreach_oid(owner, refresh_list_owners())
		{
			if (has_privs_of_role(GetUserId(), owner))
				refresh_now(owner, mirrors, owner != GetUserId(), &error);
		}
	}
	if (error != NULL)
		ReThrowError(error);
	maintenance_end();
	PG_RETURN_VOID();
}
