/*
 * Running one step of maintenance as a separate transaction.
 *
 * One worker serves all tables of a database, and any role may control a table's
 * endpoints and timeouts.  A step that waited as long as those say would stop the
 * maintenance of all other tables, and its snapshot would keep VACUUM from removing
 * dead rows anywhere in the database.
 *
 * 1. A step has no snapshot unless it takes one.  The files that it reads are protected
 *    by lakefdw.deletion_delay, and superseded metadata files by the maintenance lock.
 * 2. A request fails if nothing is received for SILENCE_LIMIT_MS, and the step is canceled
 *    after STEP_LIMIT_MS.  Both grow with the caller's patience.
 * 3. Lake tables are written during pre-commit, so the step's role, settings and limits
 *    stay in effect until the transaction has ended.
 * 4. ANALYZE runs the owner's functions, which can raise or catch a cancel.  In the worker,
 *    a cancel therefore ends only its step, and ignoring the limit ends the process.
 * 5. A transaction serves one owner, and leaves no settings or temporary objects behind.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "executor/spi.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/lmgr.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timeout.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/stats/progress.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/external_commit.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define SILENCE_LIMIT_MS	10000
#define STEP_LIMIT_MS		(5 * SECS_PER_MINUTE * 1000)

/* Settings that a step must not inherit from the session */
static const KeyValue fixed_settings[] = {
	{"transaction_isolation", "read committed"},
	{"lakefdw.as_of", ""},
	{"lakefdw.branch", ""},
	{"lakefdw.wap_id", ""},
	{"lakefdw.write_lock", "off"},
	{"lakefdw.truncate_nanoseconds", "off"},
};

typedef struct Step
{
	void		(*function) (void *arg);
	void	   *arg;
} Step;

/* The identity to restore; its user is InvalidOid between steps */
static SavedIdentity caller;

static volatile sig_atomic_t is_interruptible = false;
static volatile sig_atomic_t is_interrupted = false;
static volatile sig_atomic_t is_timed_out = false;

static void
cancel_step(void)
{
	QueryCancelPending = true;
	InterruptPending = true;
	SetLatch(MyLatch);
}

void
maintenance_step_interrupt(void)
{
	if (!is_interruptible || is_interrupted || external_commit_has_begun())
		return;
	is_interrupted = true;
	cancel_step();
}

/* Makes maintenance_step_interrupt() do nothing, and withdraws a cancel that it has left. */
static void
end_interruptions(void)
{
	is_interruptible = false;
	if (is_interrupted)
		QueryCancelPending = false;
}

static void
handle_timeout(void)
{
	if (is_timed_out && MyBackendType == B_BG_WORKER)
		ProcDiePending = true;
	is_timed_out = true;
	cancel_step();
}

int
maintenance_step_limit(void)
{
	return injection_point_is("maintenance-short-limit") ? 1000 : STEP_LIMIT_MS;
}

/* Starts the time limits, or ends them if patience is 0. */
static void
set_limits(int patience)
{
	static TimeoutId timeout = USER_TIMEOUT;
	static bool is_registered = false;
	int			limit_ms = patience * maintenance_step_limit();

	if (!is_registered)
		timeout = RegisterTimeout(USER_TIMEOUT, handle_timeout);
	is_registered = true;
	lake_silence_limit_ms = patience * SILENCE_LIMIT_MS;
	if (patience == 0)
		disable_timeout(timeout, false);
	else
		enable_timeout_every(timeout, TimestampTzPlusMilliseconds(GetCurrentTimestamp(), limit_ms),
							 limit_ms);
}

/* Transaction callback.  SPI_commit() starts the next transaction at once. */
static void
restore_user(XactEvent event, void *arg)
{
	if (!OidIsValid(caller.user) ||
		(event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT))
		return;

	/* A cancel that came too late must not make a commit look like a failure. */
	end_interruptions();
	identity_restore(&caller);
	caller.user = InvalidOid;
}

static void
set_local(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_LOCAL,
							 true, 0, false);
}

/* Sets the role and the settings for the rest of the transaction. */
static void
restrict_transaction(StepObject object)
{
	static bool has_callback = false;

	if (!has_callback)
		RegisterXactCallback(restore_user, NULL);
	has_callback = true;
	for (int i = 0; i < lengthof(fixed_settings); i++)
		set_local(fixed_settings[i].key, fixed_settings[i].value);
	set_local("lock_timeout", psprintf("%d", lake_maintenance_lock_timeout_ms));
	caller = identity_begin_work(object.owner);
}

static Oid
current_owner(StepObject object)
{
	const ForeignServer *server;

	if (OidIsValid(object.relid))
		return relation_owner(object.relid);
	server = GetForeignServerExtended(object.server, FSV_MISSING_OK);
	return server == NULL ? InvalidOid : server->owner;
}

/* lake_try_all callback: calls the step's function. */
static void
call_function(void *arg)
{
	const Step *step = arg;
	CommandId	start = GetCurrentCommandId(false);

	MemoryContextSwitchTo(CurTransactionContext);
	is_interruptible = true;
	step->function(step->arg);
	CHECK_FOR_INTERRUPTS();
	identity_check_temporary_objects(start);
}

/* Commits, and returns the error if the transaction was rolled back instead. */
static ErrorData *
try_commit(void)
{
	MemoryContext context = CurrentMemoryContext;
	ErrorData  *volatile error = NULL;

	PG_TRY();
	{
		SPI_commit();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	return error;
}

ErrorData *
maintenance_step(StepObject object, int patience, void (*function) (void *arg), void *arg)
{
	Step		step = {function, arg};
	ErrorData  *error;

	is_interrupted = is_timed_out = false;
	if (current_owner(object) != object.owner)
		return NULL;
	restrict_transaction(object);
	LockSharedObject(AuthIdRelationId, object.owner, STEP_OWNER_SUBID, AccessShareLock);
	set_limits(patience);
	error = lake_try_all(call_function, &step);
	if (error != NULL)
		end_interruptions();
	progress_throttle(false);

	/* The commit remains interruptible, because it uploads the files. */
	if (error == NULL)
		error = try_commit();
	else
		SPI_rollback();
	if (error != NULL && is_interrupted)
	{
		error->sqlerrcode = ERRCODE_LOCK_NOT_AVAILABLE;
		error->message = pstrdup("canceled because another session was waiting for a lock");
	}
	set_limits(0);
	if (is_timed_out)
		QueryCancelPending = false;
	if (error == NULL || error->sqlerrcode != ERRCODE_QUERY_CANCELED)
		return error;
	if (is_timed_out)
		error->message = pstrdup("canceled because it exceeded its time limit");
	else if (MyBackendType != B_BG_WORKER)
		ReThrowError(error);
	return error;
}

bool
maintenance_step_timed_out(void)
{
	return is_timed_out;
}

void
maintenance_begin(void)
{
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	SPI_commit();
}

void
maintenance_commit(void)
{
	SPI_commit();
}

void
maintenance_end(void)
{
	SPI_finish();
}
