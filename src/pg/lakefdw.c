/*
 * Entry points of the extension: library initialization, and the handler and
 * validator of the foreign-data wrapper.
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "fmgr.h"

#include "pg/catalog/disk_cache.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/past_places.h"
#include "pg/clone/merge_table.h"
#include "pg/config/guc.h"
#include "pg/config/option.h"
#include "pg/ddl/analyze.h"
#include "pg/ddl/import_schema.h"
#include "pg/executor/modify/direct_modify.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/scan/cursor_sort.h"
#include "pg/executor/scan/explain.h"
#include "pg/executor/scan/parallel.h"
#include "pg/executor/scan/scan.h"
#include "pg/functions/rest_hooks.h"
#include "pg/history/conflicts.h"
#include "pg/hooks.h"
#include "pg/maintenance/launcher.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/scan/queue_scan.h"
#include "pg/mirror/transparent/recheck_node.h"
#include "pg/mirror/worker/mirror_worker.h"
#include "pg/pending/relation_reuse.h"
#include "pg/planner/hooks/vector_hooks.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/time_travel.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/external_commit.h"
#include "pg/transaction/xact.h"

PG_MODULE_MAGIC;

/* Defines the configuration parameters and installs hooks and callbacks. */
extern PGDLLEXPORT void _PG_init(void);

PG_FUNCTION_INFO_V1(lakefdw_handler);
PG_FUNCTION_INFO_V1(lakefdw_validator);
PG_FUNCTION_INFO_V1(lakefdw_rest_request);

/*
 * Records what the transaction's DDL has replaced, and its changes of ordinary tables.  This is the
 * argument of xact_init().
 */
static void
record_transaction(int64 time_ms)
{
	before_drop_record_replaced(time_ms);
	past_places_record(time_ms);
	transaction_log_finish(time_ms);
}

void
_PG_init(void)
{
	external_commit_init();
	injection_points_init();
	metadata_cache_init();
	disk_cache_init();
	guc_define();
	pending_check_init();
	xact_init(record_transaction);
	transaction_log_init();
	time_travel_init();
	vector_hooks.init();
	cursor_sort_init();
	queue_scan_init();
	recheck_node_init();
	relation_reuse_init();
	launcher_init(&mirror_worker_task);
	conflicts_with_source = merge_find_conflicts;
	hooks_install();
}

/*
 * GetForeignRowMarkType callback.  Rows are never refetched, so the plan
 * keeps a copy of the whole row for EvalPlanQual.  See transaction/lock.c for
 * the treatment of locking clauses on a lake table.
 */
static RowMarkType
lakeGetForeignRowMarkType(RangeTblEntry *rte, LockClauseStrength strength)
{
	return ROW_MARK_COPY;
}

/*
 * Returns the FDW callbacks.
 *
 * Batch insertion is deliberately omitted.  The executor would copy every row
 * of a batch, and we buffer inserted rows by column anyway.
 */
Datum
lakefdw_handler(PG_FUNCTION_ARGS)
{
	FdwRoutine *routine = makeNode(FdwRoutine);

	routine->GetForeignRelSize = lakeGetForeignRelSize;
	routine->GetForeignPaths = lakeGetForeignPaths;
	routine->GetForeignPlan = lakeGetForeignPlan;
	routine->GetForeignUpperPaths = lakeGetForeignUpperPaths;

	routine->BeginForeignScan = lakeBeginForeignScan;
	routine->IterateForeignScan = lakeIterateForeignScan;
	routine->RecheckForeignScan = lakeRecheckForeignScan;
	routine->ReScanForeignScan = lakeReScanForeignScan;
	routine->EndForeignScan = lakeEndForeignScan;

	routine->IsForeignScanParallelSafe = lakeIsForeignScanParallelSafe;
	routine->EstimateDSMForeignScan = lakeEstimateDSMForeignScan;
	routine->InitializeDSMForeignScan = lakeInitializeDSMForeignScan;
	routine->ReInitializeDSMForeignScan = lakeReInitializeDSMForeignScan;
	routine->InitializeWorkerForeignScan = lakeInitializeWorkerForeignScan;
	routine->ShutdownForeignScan = lakeShutdownForeignScan;

	routine->IsForeignRelUpdatable = lakeIsForeignRelUpdatable;
	routine->AddForeignUpdateTargets = lakeAddForeignUpdateTargets;
	routine->PlanForeignModify = lakePlanForeignModify;
	routine->BeginForeignModify = lakeBeginForeignModify;
	routine->ExecForeignInsert = lakeExecForeignInsert;
	routine->ExecForeignUpdate = lakeExecForeignUpdate;
	routine->ExecForeignDelete = lakeExecForeignDelete;
	routine->EndForeignModify = lakeEndForeignModify;
	routine->BeginForeignInsert = lakeBeginForeignInsert;
	routine->EndForeignInsert = lakeEndForeignInsert;
	routine->ExecForeignTruncate = lakeExecForeignTruncate;

	routine->PlanDirectModify = lakePlanDirectModify;
	routine->BeginDirectModify = lakeBeginDirectModify;
	routine->IterateDirectModify = lakeIterateDirectModify;
	routine->EndDirectModify = lakeEndDirectModify;
	routine->ExplainDirectModify = lakeExplainForeignScan;

	routine->GetForeignRowMarkType = lakeGetForeignRowMarkType;
	routine->ExplainForeignScan = lakeExplainForeignScan;
	routine->ExplainForeignModify = lakeExplainForeignModify;
	routine->AnalyzeForeignTable = lakeAnalyzeForeignTable;
	routine->ImportForeignSchema = lakeImportForeignSchema;

	PG_RETURN_POINTER(routine);
}

/*
 * Error context callback that keeps a rejected statement out of the server log.
 * It may contain secrets, even if it is not about a user mapping.
 */
static void
hide_statement(void *arg)
{
	errhidestmt(true);
	errhidecontext(true);
}

/* Validates the options of an object that uses this foreign-data wrapper. */
Datum
lakefdw_validator(PG_FUNCTION_ARGS)
{
	List	   *options = untransformRelOptions(PG_GETARG_DATUM(0));
	Oid			catalog = PG_GETARG_OID(1);
	ErrorContextCallback callback = {error_context_stack, hide_statement};

	error_context_stack = &callback;
	options_validate(options, catalog);
	if (catalog == ForeignServerRelationId)
		registry_validate_server(options);
	if (catalog == ForeignTableRelationId)
		registry_validate_table(options);
	error_context_stack = callback.previous;
	PG_RETURN_VOID();
}

/* lake.rest_request(), which exists even in a build without the REST service */
Datum
lakefdw_rest_request(PG_FUNCTION_ARGS)
{
	return rest_hooks.request(fcinfo);
}
