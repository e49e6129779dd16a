/*
 * lake.process_deletions(), which deletes queued files, and
 * lake.claim_catalog(), which allows a copied or restored database to do so.  Also
 * the function with which the update script records the directories of existing tables.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_foreign_table.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/placeholder.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_run.h"
#include "pg/commands/ddl_directories.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_process_deletions);
PG_FUNCTION_INFO_V1(lakefdw_claim_catalog);
PG_FUNCTION_INFO_V1(lakefdw_record_directories);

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
	Relation	rel = table_open(ForeignTableRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, SnapshotAny, 0, NULL);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(tuple->t_data)) &&
			!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data)))
			ereport(ERROR,
					errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
					errmsg("cannot delete files in a transaction that has dropped a foreign table or changed its options"),
					errhint("Call the function in a separate transaction."));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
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
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"max_files\" must not be negative"));
	if (TransactionIdIsValid(GetTopTransactionIdIfAny()))
		check_foreign_tables_unchanged();
	counts = deletion_queue_process(server, max_files, 0);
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
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to claim the catalog"),
				errdetail("Only superusers can claim the catalog."));
	if (!creating_extension)
		placeholder_delete_void();
	catalog_identity_claim();
	PG_RETURN_VOID();
}

typedef struct QueueUpdate
{
	Relation	rel;
	int64		dropped;
} QueueUpdate;

/*
 * QueueVisitor: deletes a row outside its server's recorded directories.  Version 0.5.0
 * believed any location in a metadata file.  DELETE would be published, and could stall
 * a subscriber.
 */
static void
drop_unapproved_row(void *arg, const QueuedFile *file)
{
	QueueUpdate *queue = arg;
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(CurrentMemoryContext,
																	   "lake update",
																	   ALLOCSET_SMALL_SIZES));
	bool		is_approved = false;
	ListCell   *cell;

	foreach(cell, directory_rows_overlapping(location_parent(lake_current_arena(), file->path)))
	{
		const DirectoryRow *row = lfirst(cell);

		is_approved |= row->is_visible && directory_is_owned(row) &&
			strcmp(row->server, file->server) == 0 &&
			strcmp(row->directory, file->directory) == 0 &&
			path_is_below(file->path, row->directory);
	}
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	if (!is_approved || file->metadata_directory[0] == '\0')
	{
		extension_table_delete(queue->rel, &file->tuple->t_self);
		queue->dropped++;
	}
}

typedef struct MappingUpdate
{
	Oid			relid;
	bool		is_reachable;	/* has the server responded so far? */
} MappingUpdate;

/* lake_try callback */
static void
record_mapping(void *arg)
{
	MappingUpdate *update = arg;
	const ErrorData *error = directories_record_mapping(update->relid, NULL, update->is_reachable);

	if (error != NULL && error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
		update->is_reachable = false;
}

/* A table that cannot be read now is recorded by its first commit or cleanup. */
Datum
lakefdw_record_directories(PG_FUNCTION_ARGS)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake update",
											   ALLOCSET_DEFAULT_SIZES);
	QueueUpdate queue = {extension_table_open("deletion_queue", RowExclusiveLock)};
	ListCell   *server;
	ListCell   *cell;

	foreach(server, lake_servers_list())
	{
		MappingUpdate update = {.is_reachable = true};

		directories_record_entries(lfirst_oid(server));
		foreach(cell, foreign_tables_list(lfirst_oid(server)))
		{
			MemoryContext caller = MemoryContextSwitchTo(work);

			update.relid = lfirst_oid(cell);
			(void) lake_try_briefly(record_mapping, &update, RECORDING_WAIT_MS);
			MemoryContextSwitchTo(caller);
			MemoryContextReset(work);
		}
	}
	deletion_queue_visit(NULL, drop_unapproved_row, &queue);
	table_close(queue.rel, NoLock);
	if (queue.dropped > 0)
		ereport(WARNING,
				errmsg_plural("%lld file is no longer queued for deletion",
							  "%lld files are no longer queued for deletion",
							  queue.dropped, (long long) queue.dropped),
				errdetail("Only files in the directory of a mapped, readable table stay in the queue."),
				errhint("Use lake.remove_orphan_files(), or delete the directories of purged tables."));
	PG_RETURN_VOID();
}
