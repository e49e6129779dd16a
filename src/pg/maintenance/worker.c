/*
 * The background process that makes one maintenance pass over a database.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"

#include "pg/config/guc.h"
#include "pg/maintenance/maintain.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/maintenance/worker.h"
#include "pg/util/extension_objects.h"

static void
handle_yield(SIGNAL_ARGS)
{
	int			saved_errno = errno;

	maintenance_step_interrupt();
	errno = saved_errno;
}

void
lakefdw_worker_main(Datum database)
{
	pqsignal(SIGHUP, SignalHandlerForConfigReload);
	pqsignal(SIGTERM, die);
	pqsignal(WORKER_YIELD_SIGNAL, handle_yield);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnectionByOid(DatumGetObjectId(database), InvalidOid, 0);
	if (!lake_auto_maintenance || DefaultXactReadOnly)
		return;

	/* The owner of the database can choose the defaults of these settings. */
	SetConfigOption("search_path", "", PGC_SUSET, PGC_S_OVERRIDE);
	if (GetConfigOption("transaction_timeout", true, false) != NULL)
		SetConfigOption("transaction_timeout", "0", PGC_SUSET, PGC_S_OVERRIDE);

	/* SPI and ANALYZE keep their cross-transaction state in this context. */
	PortalContext = AllocSetContextCreate(TopMemoryContext, "lake maintenance worker",
										  ALLOCSET_DEFAULT_SIZES);
	StartTransactionCommand();
	if (extension_is_current())
		maintain_automatically();
	CommitTransactionCommand();
}
