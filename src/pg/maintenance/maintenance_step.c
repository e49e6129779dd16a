/*
 * Running one step of maintenance as a separate transaction.
 *
 * Lake tables are written during pre-commit, so the step's role and settings stay
 * in effect until the transaction has ended.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/config/guc.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/stats/progress.h"
#include "pg/util/identity.h"
#include "pg/util/try.h"

/* Settings that a step must not inherit from the session */
static const char *const fixed_settings[][2] = {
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

void
maintenance_step_interrupt(void)
{
	if (!is_interruptible || is_interrupted)
		return;
	is_interrupted = true;
	QueryCancelPending = true;
	InterruptPending = true;
	SetLatch(MyLatch);
}

/* Transaction callback.  SPI_commit() starts the next transaction at once. */
static void
restore_user(XactEvent event, void *arg)
{
	if (!OidIsValid(caller.user) ||
		(event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT))
		return;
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
restrict_transaction(Oid role)
{
	static bool has_callback = false;

	if (!has_callback)
		RegisterXactCallback(restore_user, NULL);
	has_callback = true;
	for (int i = 0; i < lengthof(fixed_settings); i++)
		set_local(fixed_settings[i][0], fixed_settings[i][1]);
	set_local("lock_timeout", psprintf("%d", lake_maintenance_lock_timeout_ms));
	caller = identity_switch(role);
}

/* lake_try_all callback: calls the step's function with a snapshot. */
static void
call_function(void *arg)
{
	const Step *step = arg;

	MemoryContextSwitchTo(CurTransactionContext);
	PushActiveSnapshot(GetTransactionSnapshot());
	is_interruptible = true;
	step->function(step->arg);
	is_interruptible = false;
	CHECK_FOR_INTERRUPTS();
	PopActiveSnapshot();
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
maintenance_step(Oid role, void (*function) (void *arg), void *arg)
{
	Step		step = {function, arg};
	ErrorData  *error;

	restrict_transaction(role);
	is_interrupted = false;
	error = lake_try_all(call_function, &step);
	is_interruptible = false;
	progress_throttle(0);
	if (error != NULL && is_interrupted)
	{
		QueryCancelPending = false;
		error->sqlerrcode = ERRCODE_LOCK_NOT_AVAILABLE;
		error->message = pstrdup("canceled because another session was waiting for a lock");
	}
	if (error == NULL)
		error = try_commit();
	else
		SPI_rollback();
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	return error;
}

void
maintenance_internal_step(void (*function) (void *arg), void *arg)
{
	ErrorData  *error = maintenance_step(BOOTSTRAP_SUPERUSERID, function, arg);

	if (error != NULL)
		ReThrowError(error);
}
