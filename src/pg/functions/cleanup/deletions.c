/*
 * lake.process_deletions(), which deletes queued files.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_foreign_table.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "pg/cleanup/deletion_run.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_process_deletions);

/* Returns the server argument; NULL means all servers that the user owns. */
static const char *
get_server_name(FunctionCallInfo fcinfo)
{
	return PG_ARGISNULL(0) ? NULL :
		get_own_server(NameStr(*PG_GETARG_NAME(0)))->servername;
}

/*
 * A foreign table that this transaction has dropped or altered no longer protects the
 * directories that it read.  A rollback would bring it back without its files.
 */
static void
check_foreign_tables_unchanged(void)
{
	SysScanDesc scan = system_scan_all(ForeignTableRelationId, SnapshotAny);
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(tuple->t_data)) &&
			!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data)))
			ereport(ERROR,
					errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
					errmsg("cannot delete files in a transaction that has dropped a foreign table or changed its options"),
					errhint("Call the function in a separate transaction."));
	}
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

	change_check_writable("lake.process_deletions()");
	server = get_server_name(fcinfo);
	if (max_files < 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"max_files\" must not be negative"));
	if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
		check_foreign_tables_unchanged();
	counts = deletion_queue_process(server, max_files, 0, DELETE_ALL_DUE);
	values[0] = Int64GetDatum(counts.deleted);
	values[1] = Int64GetDatum(counts.kept);
	return inspect_row(fcinfo, values, nulls);
}
