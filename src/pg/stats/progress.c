/*
 * Progress reporting for long operations.
 *
 * Reports are stored in the backend's progress parameters, which exist without
 * shared_preload_libraries.  The pg_stat_progress views select backends by
 * command type, so they ignore ours.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/latch.h"
#include "utils/backend_progress.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/wait_event.h"

#include "pg/stats/progress.h"

/* "LAKE" in ASCII, far from the values that PostgreSQL uses */
#define LAKE_COMMAND ((ProgressCommandType) 0x4C414B45)

StaticAssertDecl(sizeof(Progress) <= PGSTAT_NUM_PROGRESS_PARAM * sizeof(int64),
				 "a report must fit in the progress parameters");

static Progress current;
static Oid	current_relid;

/* A throttled session works for at least this long between sleeps. */
#define MIN_WORK_MS		20
#define MAX_SLEEP_MS	5000

static bool is_throttled = false;
static TimestampTz awake_since;

/*
 * Publishes the whole report, because the abort of any subtransaction clears
 * it.  The report of an enclosing command, such as COPY, takes precedence.
 */
static void
publish(void)
{
	int			indexes[PGSTAT_NUM_PROGRESS_PARAM];
	int64		values[PGSTAT_NUM_PROGRESS_PARAM] = {0};

	if (current.started_at == 0)
		return;
	if (MyBEEntry->st_progress_command == PROGRESS_COMMAND_INVALID)
		pgstat_progress_start_command(LAKE_COMMAND, current_relid);
	if (MyBEEntry->st_progress_command != LAKE_COMMAND)
		return;
	for (int i = 0; i < PGSTAT_NUM_PROGRESS_PARAM; i++)
		indexes[i] = i;
	memcpy(values, &current, sizeof current);
	pgstat_progress_update_multi_param(PGSTAT_NUM_PROGRESS_PARAM, indexes, values);
}

/* Memory context callback: no report outlives its transaction. */
static void
end_with_transaction(void *is_registered)
{
	*(bool *) is_registered = false;
	progress_end();
}

void
progress_begin(const char *operation, Oid relid)
{
	static bool is_registered = false;
	static MemoryContextCallback callback = {end_with_transaction, &is_registered};

	if (!is_registered)
		MemoryContextRegisterResetCallback(TopTransactionContext, &callback);
	is_registered = true;
	progress_end();
	strlcpy(current.operation, operation, sizeof current.operation);
	current.started_at = GetCurrentTimestamp();
	for (int i = 0; i < PROGRESS_UNITS; i++)
		current.total[i] = -1;
	current_relid = relid;
	progress_phase("initializing");
}

void
progress_table(Oid relid)
{
	current_relid = relid;
	if (current.started_at != 0 && MyBEEntry->st_progress_command == LAKE_COMMAND)
		pgstat_progress_start_command(LAKE_COMMAND, relid);
	publish();
}

void
progress_phase(const char *phase)
{
	/*
	 * A long operation that has no snapshot must not hold back VACUUM with
	 * this one.
	 */
	InvalidateCatalogSnapshotConditionally();
	strlcpy(current.phase, phase, sizeof current.phase);
	publish();
}

void
progress_total(ProgressUnit unit, int64 total)
{
	current.total[unit] = total;
	publish();
}

void
progress_throttle(bool on)
{
	is_throttled = on;
	awake_since = GetCurrentTimestamp();
}

/* Sleeps for as long as the work since the last sleep has taken. */
static void
throttle(void)
{
	long		worked = TimestampDifferenceMilliseconds(awake_since, GetCurrentTimestamp());

	if (worked < MIN_WORK_MS)
		return;
	ResetLatch(MyLatch);
	CHECK_FOR_INTERRUPTS();
	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
					 Min(worked, MAX_SLEEP_MS),
					 WAIT_EVENT_VACUUM_DELAY);
	awake_since = GetCurrentTimestamp();
}

void
progress_advance(ProgressUnit unit, int64 amount)
{
	current.done[unit] += amount;
	publish();
	if (is_throttled)
		throttle();
	CHECK_FOR_INTERRUPTS();
}

void
progress_end(void)
{
	memset(&current, 0, sizeof current);
	if (MyBEEntry != NULL && MyBEEntry->st_progress_command == LAKE_COMMAND)
		pgstat_progress_end_command();
}

bool
progress_read(const PgBackendStatus *backend, Progress *result)
{
	memcpy(result, backend->st_progress_param, sizeof *result);
	return backend->st_progress_command == LAKE_COMMAND && result->started_at != 0;
}
