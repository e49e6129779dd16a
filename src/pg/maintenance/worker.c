/*
 * The background processes that make one pass over the tables or the mirrors of a database.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/maintenance/maintain.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/maintenance/worker.h"
#include "pg/mirror/mirror.h"
#include "pg/mirror/worker/refresh_mirrors.h"
#include "pg/util/extension_objects.h"

/* The visit that a mirror worker is making, with the time at which it began */
static WorkerVisit visit;
static bool has_mirrors = false;

static void
handle_yield(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	maintenance_step_interrupt();
	errno = saved_errno;
}

/* Connects, and starts a transaction.  Returns false if there is nothing to do there. */
static bool
begin_work(Oid database)
{
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	pqsignal(WORKER_YIELD_SIGNAL, handle_yield);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, 0);

	/* The owner of the database can choose the defaults of these settings. */
	SetConfigOption("search_path", "", PGC_SUSET, PGC_S_OVERRIDE);
	if (GetConfigOption("transaction_timeout", true, false) != NULL)
		SetConfigOption("transaction_timeout", "0", PGC_SUSET, PGC_S_OVERRIDE);

	/* SPI and ANALYZE keep their cross-transaction state in this context. */
	PortalContext = AllocSetContextCreate(TopMemoryContext, "lake maintenance worker",
										  ALLOCSET_DEFAULT_SIZES);
	StartTransactionCommand();
	return !DefaultXactReadOnly && extension_is_current();
}

static TimestampTz
next_refresh(TimestampTz start)
{
	TimestampTz now = GetCurrentTimestamp();

	/* Refreshes take at most a third of the time. */
	return Max(TimestampTzPlusMilliseconds(start, lake_mirror_interval_ms), now + 2 * (now - start));
}

void
lakefdw_worker_main(Datum database)
{
	if (begin_work(DatumGetObjectId(database)))
	{
		if (lake_mirror_interval_ms > 0 && mirror_names() != NIL)
			worker_schedule_add((WorkerVisit) {MyDatabaseId, .due_at = next_refresh(GetCurrentTimestamp())},
								false);
		if (lake_auto_maintenance)
			maintain_automatically();
	}
	CommitTransactionCommand();
}

/* Exit callback.  A visit for slow mirrors is repeated only to blame its culprit. */
static void
ask_for_next_visit(int code, Datum arg)
{
	visit.due_at = next_refresh(visit.due_at);
	if (has_mirrors && (!visit.is_slow || OidIsValid(visit.culprit)))
		worker_schedule_add(visit, true);
}

void
lakefdw_mirror_worker_main(Datum database)
{
	memcpy(&visit, MyBgworkerEntry->bgw_extra, sizeof visit);
	has_mirrors = begin_work(DatumGetObjectId(database)) && lake_mirror_interval_ms > 0;
	before_shmem_exit(ask_for_next_visit, 0);
	visit.due_at = GetCurrentTimestamp();
	if (has_mirrors)
		has_mirrors = refresh_automatically(&visit);
	CommitTransactionCommand();
}
