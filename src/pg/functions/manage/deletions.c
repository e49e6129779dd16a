/*
 * lake.process_deletions(), which deletes queued files, and
 * lake.claim_catalog(), which allows a copied or restored database to do so.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/change_table.h"

PG_FUNCTION_INFO_V1(lakefdw_process_deletions);
PG_FUNCTION_INFO_V1(lakefdw_claim_catalog);

/* Return the server argument; NULL means all servers that the user owns. */
static const char *
get_server_name(FunctionCallInfo fcinfo)
{
	return PG_ARGISNULL(0) ? NULL :
		get_own_server(NameStr(*PG_GETARG_NAME(0)))->servername;
}

/* Process the deletion queue; return the numbers of files deleted and kept. */
Datum
lakefdw_process_deletions(PG_FUNCTION_ARGS)
{
	const char *server;
	int64		max_files = PG_ARGISNULL(1) ? PG_INT64_MAX : PG_GETARG_INT32(1);
	DeletionCounts counts;
	Datum		values[2];
	bool		nulls[2] = {false, false};

	change_check_command("lake.process_deletions()");
	server = get_server_name(fcinfo);
	if (max_files < 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("argument \"max_files\" must not be negative")));
	counts = deletion_queue_process(server, max_files);
	values[0] = Int64GetDatum(counts.deleted);
	values[1] = Int64GetDatum(counts.kept);
	return inspect_row(fcinfo, values, nulls);
}

/* Declare that no other database depends on this catalog's files. */
Datum
lakefdw_claim_catalog(PG_FUNCTION_ARGS)
{
	change_check_command("lake.claim_catalog()");
	if (!superuser())
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to claim the catalog"),
				 errdetail("Only superusers can claim the catalog.")));
	catalog_identity_claim();
	PG_RETURN_VOID();
}
