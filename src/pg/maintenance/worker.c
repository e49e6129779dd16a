/*
 * The maintenance worker, and what all background workers have in common.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/maintenance/maintain.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/maintenance/worker.h"
#include "pg/maintenance/worker_schedule.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

const WorkerTask *worker_task = NULL;

static void
handle_yield(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	maintenance_step_interrupt();
	errno = saved_errno;
}

/*
 * With ALTER DATABASE SET, a database's owner could choose the settings under which the work
 * of all other roles runs.  So only two such defaults apply: the time zone, which gives the
 * database's timestamps their meaning, and the one that makes it read-only.
 */
static void
connect_with_server_settings(Oid database)
{
	int			count;
	struct config_generic **settings = compat_settings(&count);
	List	   *names = NIL;
	List	   *values = NIL;

	for (int i = 0; i < count; i++)
	{
		const char *name = settings[i]->name;
		const char *value = GetConfigOption(name, false, false);

		if (settings[i]->context != PGC_USERSET || (settings[i]->flags & GUC_NO_RESET_ALL) != 0 ||
			strcmp(name, "TimeZone") == 0 || strcmp(name, "default_transaction_read_only") == 0)
			continue;
		names = lappend(names, pstrdup(name));
		values = lappend(values, pstrdup(value == NULL ? "" : value));
	}
	BackgroundWorkerInitializeConnectionByOid(database, InvalidOid, 0);
	for (int i = 0; i < list_length(names); i++)
	{
		if (compat_setting_source(list_nth(names, i)) == PGC_S_DATABASE)
			SetConfigOption(list_nth(names, i), list_nth(values, i), PGC_SUSET, PGC_S_OVERRIDE);
	}
	SetConfigOption("role", "none", PGC_SUSET, PGC_S_OVERRIDE);
}

void
worker_run(Oid database, void (*work) (void))
{
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	pqsignal(WORKER_YIELD_SIGNAL, handle_yield);
	BackgroundWorkerUnblockSignals();
	connect_with_server_settings(database);
	SetConfigOption("search_path", "", PGC_SUSET, PGC_S_OVERRIDE);
	if (GetConfigOption("transaction_timeout", true, false) != NULL)
		SetConfigOption("transaction_timeout", "0", PGC_SUSET, PGC_S_OVERRIDE);

	/* SPI and ANALYZE keep their cross-transaction state in this context. */
	PortalContext = AllocSetContextCreate(TopMemoryContext, "lake maintenance worker",
										  ALLOCSET_DEFAULT_SIZES);
	StartTransactionCommand();
	if (!DefaultXactReadOnly && extension_is_supported())
		work();
	CommitTransactionCommand();
}

static void
maintain_database(void)
{
	TimestampTz due_at = TimestampTzPlusMilliseconds(GetCurrentTimestamp(),
													 *worker_task->interval_ms);

	if (*worker_task->interval_ms > 0 && worker_task->is_needed())
		worker_schedule_add((WorkerVisit) {MyDatabaseId, .due_at = due_at}, false);
	if (lake_auto_maintenance)
		maintain_automatically();
}

void
lakefdw_worker_main(Datum database)
{
	worker_run(DatumGetObjectId(database), maintain_database);
}
