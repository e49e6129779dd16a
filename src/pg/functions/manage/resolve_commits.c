/*
 * lake.resolve_commits(), which determines what became of the external commits
 * of failed transactions, and removes their rows from lake.external_commits.
 *
 * It changes no lake table and deletes no file.  Once its row is gone, the files of a
 * failed commit are ordinary orphan files.
 */
#include "postgres.h"

#include "access/xact.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"
#include "utils/xid8.h"

#include "pg/catalog/registry.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/resolve_commits.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_resolve_commits);

static const char *const outcome_names[] = {
	[OUTCOME_COMMITTED] = "committed",
	[OUTCOME_FAILED] = "failed",
	[OUTCOME_PENDING] = "pending",
	[OUTCOME_UNKNOWN] = "unknown"
};

typedef struct Resolution
{
	const CommitIntent *intent;
	CommitOutcome outcome;
} Resolution;

/* Returns the catalog that a commit was sent to. */
static Catalog *
open_catalog(Oid server_oid, const CommitIntent *intent)
{
	ObjectStore *store = lake_server_store(server_oid, GetUserId());

	return registry_open_entry(server_oid, store, intent->ident,
							   registry_is_path_version(intent->ident, intent->base_location));
}

/* lake_try callback: look for the commit in the table's history. */
static void
find_outcome(void *arg)
{
	Resolution *resolution = arg;
	Oid			server_oid = get_foreign_server_oid(resolution->intent->server, true);
	Catalog    *catalog;
	TableHandle current;

	if (!OidIsValid(server_oid))
		return;
	catalog = open_catalog(server_oid, resolution->intent);
	resolution->outcome = commit_intent_outcome(resolution->intent, catalog, &current);
}

/* Returns a commit's outcome, assuming that requests before cutoff have ended. */
static CommitOutcome
resolve_commit(const CommitIntent *intent, TimestampTz cutoff)
{
	Resolution	resolution = {intent, OUTCOME_UNKNOWN};
	ErrorData  *error = lake_try(find_outcome, &resolution);
	bool		may_arrive = intent->is_remote && intent->started_at > cutoff;

	if (error != NULL)
	{
		ereport(WARNING,
				errcode(error->sqlerrcode),
				errmsg("could not resolve the commit to lake table \"%s.%s\": %s",
					   name_from_lake(intent->ident.name_space),
					   name_from_lake(intent->ident.name), error->message));
		return OUTCOME_PENDING;
	}
	if (resolution.outcome == OUTCOME_UNKNOWN && may_arrive)
		return OUTCOME_PENDING;
	if (resolution.outcome == OUTCOME_PENDING && !may_arrive)
		return OUTCOME_FAILED;
	return resolution.outcome;
}

char *
resolve_and_describe(CommitIntent *intent)
{
	CommitOutcome outcome = resolve_commit(intent, GetCurrentTimestamp() - RESOLVE_MIN_AGE);

	if (outcome == OUTCOME_PENDING || !commit_intent_delete(intent))
		return NULL;
	return psprintf("outcome of transaction %llu for lake table \"%s.%s\": %s",
					(unsigned long long) U64FromFullTransactionId(intent->xid),
					name_from_lake(intent->ident.name_space),
					name_from_lake(intent->ident.name), outcome_names[outcome]);
}

/* Adds a row to the function's result. */
static void
put_outcome(ReturnSetInfo *result, const CommitIntent *intent, CommitOutcome outcome)
{
	Datum		values[] = {
		DirectFunctionCall1(namein, CStringGetDatum(intent->server)),
		inspect_text(psprintf("%s.%s", intent->ident.name_space, intent->ident.name)),
		FullTransactionIdGetDatum(intent->xid),
		Int64GetDatum(intent->snapshot_id),
		CStringGetTextDatum(outcome_names[outcome])
	};
	bool		nulls[] = {false, false, false, intent->snapshot_id == -1, false};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

/* Returns the time that lies the argument min_age in the past. */
static TimestampTz
get_cutoff(FunctionCallInfo fcinfo)
{
	if (PG_ARGISNULL(1))
		ereport(ERROR,
				errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				errmsg("argument \"min_age\" must not be null"));
	return DatumGetTimestampTz(DirectFunctionCall2(timestamptz_mi_interval,
												   TimestampTzGetDatum(GetCurrentTimestamp()),
												   PG_GETARG_DATUM(1)));
}

Datum
lakefdw_resolve_commits(PG_FUNCTION_ARGS)
{
	TimestampTz cutoff = get_cutoff(fcinfo);
	const char *server = NULL;
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext scratch = AllocSetContextCreate(caller, "lake commit resolution",
												  ALLOCSET_DEFAULT_SIZES);

	change_check_writable("lake.resolve_commits()");
	if (!PG_ARGISNULL(0))
		server = get_own_server(NameStr(*PG_GETARG_NAME(0)))->servername;
	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(CommitIntent, intent, commit_intent_list_unresolved())
	{
		CommitOutcome outcome;

		if (!server_is_selected(server, intent->server))
			continue;
		MemoryContextSwitchTo(scratch);
		outcome = resolve_commit(intent, cutoff);
		if (outcome == OUTCOME_PENDING || commit_intent_delete(intent))
			put_outcome((ReturnSetInfo *) fcinfo->resultinfo, intent, outcome);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	commit_intent_prune();
	CommandCounterIncrement();
	return (Datum) 0;
}
