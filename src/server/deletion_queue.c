/*
 * Files that no version of a table needs any more, until they may go.
 *
 * Whatever makes files superfluous queues them in its own transaction: if that
 * rolls back, nothing has happened.  Once it has committed, readers with older
 * snapshots still need the files.  The server knows the oldest snapshot that
 * counts, replication slots and standbys with feedback included, since VACUUM
 * must know it; a row of the queue that VACUUM could remove, had it been deleted
 * when it was added, is of a file that nobody here can look for (decisions 6.7).
 *
 * A row goes after its file and in a transaction: whoever is killed in between
 * leaves a row of a file that is gone, which is as good as removed.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/indexing.h"
#include "catalog/pg_collation.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/xid8.h"

#include "iceberg/iceberg.h"
#include "server/server_int.h"

/* files that are named when they cannot be removed; the others are counted */
#define MAX_WARNINGS	10

/* columns of lake.deletion_queue */
enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	QUEUE_COLUMNS
};

static const char *const kinds[DELETION_KINDS] = {
	[DELETION_DATA] = "data",
	[DELETION_DELETES] = "deletes",
	[DELETION_MANIFEST] = "manifest",
	[DELETION_MANIFEST_LIST] = "manifest list",
	[DELETION_METADATA] = "metadata",
	[DELETION_STATISTICS] = "statistics"
};

/* ---- adding ---- */

struct DeletionQueue
{
	Relation	rel;
	CatalogIndexState indexes;
	LakeStore  *store;
	const TableDirectories *directories;
	MemoryContext scratch;		/* of one file */
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
};

DeletionQueue *
deletion_queue_begin(Oid server_oid, LakeStore *store, const LakeTable *table)
{
	DeletionQueue *queue = palloc0(sizeof *queue);
	const char *server = GetForeignServer(server_oid)->servername;

	queue->rel = own_table_open("deletion_queue", RowExclusiveLock);
	queue->indexes = CatalogOpenIndexes(queue->rel);
	queue->store = store;
	queue->directories =
		iceberg_directories(lake_arena_of(CurrentMemoryContext), table);
	queue->scratch = AllocSetContextCreate(CurrentMemoryContext,
										   "lake deletion queue",
										   ALLOCSET_SMALL_SIZES);
	queue->values[QUEUE_SERVER] =
		DirectFunctionCall1(namein, CStringGetDatum(server));
	queue->nulls[QUEUE_TABLE_UUID] = table->uuid == NULL;
	if (table->uuid != NULL)
		queue->values[QUEUE_TABLE_UUID] =
			CStringGetTextDatum(name_from_lake(table->uuid));
	queue->values[QUEUE_QUEUED_BY] =
		FullTransactionIdGetDatum(GetTopFullTransactionId());
	queue->values[QUEUE_QUEUED_AT] =
		TimestampTzGetDatum(GetCurrentTimestamp());
	return queue;
}

static bool
is_own_file(const DeletionQueue *queue, const char *location)
{
	return iceberg_directories_have(queue->directories,
									location_comparable(lake_arena_of(CurrentMemoryContext),
														location));
}

static void
add_file(DeletionQueue *queue, DeletionKind kind, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	HeapTuple	tuple;

	queue->values[QUEUE_PATH] =
		CStringGetTextDatum(name_from_lake(lake_store_path(queue->store, arena,
														   location)));
	queue->values[QUEUE_KIND] = CStringGetTextDatum(kinds[kind]);
	tuple = heap_form_tuple(RelationGetDescr(queue->rel), queue->values,
							queue->nulls);
	CatalogTupleInsertWithInfo(queue->rel, tuple, queue->indexes);
}

bool
deletion_queue_add(DeletionQueue *queue, DeletionKind kind,
				   const char *location)
{
	MemoryContext caller = MemoryContextSwitchTo(queue->scratch);
	bool		is_own = is_own_file(queue, location);

	CHECK_FOR_INTERRUPTS();
	if (is_own)
		add_file(queue, kind, location);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(queue->scratch);
	return is_own;
}

static bool
is_own_row(const DeletionQueue *queue, HeapTuple tuple)
{
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];

	heap_deform_tuple(tuple, RelationGetDescr(queue->rel), values, nulls);
	if (!FullTransactionIdEquals(DatumGetFullTransactionId(values[QUEUE_QUEUED_BY]),
								 DatumGetFullTransactionId(queue->values[QUEUE_QUEUED_BY])) ||
		strcmp(NameStr(*DatumGetName(values[QUEUE_SERVER])),
			   NameStr(*DatumGetName(queue->values[QUEUE_SERVER]))) != 0 ||
		nulls[QUEUE_TABLE_UUID] != queue->nulls[QUEUE_TABLE_UUID])
		return false;
	return nulls[QUEUE_TABLE_UUID] ||
		strcmp(TextDatumGetCString(values[QUEUE_TABLE_UUID]),
			   TextDatumGetCString(queue->values[QUEUE_TABLE_UUID])) == 0;
}

void
deletion_queue_take_back(DeletionQueue *queue)
{
	MemoryContext caller;
	SysScanDesc scan;
	HeapTuple	tuple;

	CommandCounterIncrement();
	scan = systable_beginscan(queue->rel, InvalidOid, false, NULL, 0, NULL);
	caller = MemoryContextSwitchTo(queue->scratch);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		if (is_own_row(queue, tuple))
			CatalogTupleDelete(queue->rel, &tuple->t_self);
		MemoryContextReset(queue->scratch);
	}
	MemoryContextSwitchTo(caller);
	systable_endscan(scan);
}

void
deletion_queue_end(DeletionQueue *queue)
{
	CatalogCloseIndexes(queue->indexes);
	table_close(queue->rel, NoLock);
	MemoryContextDelete(queue->scratch);
}

void
deletion_queue_visit(void (*visit) (void *arg, const char *path), void *arg)
{
	Relation	rel = own_table_open("deletion_queue", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0,
										  NULL);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		path = heap_getattr(tuple, QUEUE_PATH + 1,
										RelationGetDescr(rel), &is_null);
		char	   *copy = TextDatumGetCString(path);

		CHECK_FOR_INTERRUPTS();
		visit(arg, name_to_lake(copy));
		pfree(copy);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
}

bool
deletion_queue_has(LakeStore *store, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const char *path = name_from_lake(lake_store_path(store, arena, location));
	Relation	rel = own_table_open("deletion_queue", AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	bool		found;

	ScanKeyInit(&key, QUEUE_PATH + 1, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(path));
	key.sk_collation = C_COLLATION_OID;
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 1, &key);
	found = HeapTupleIsValid(systable_getnext(scan));
	systable_endscan(scan);
	table_close(rel, NoLock);
	return found;
}

/* ---- removing ---- */

/* a server that rows name */
typedef struct QueueServer
{
	NameData	name;
	bool		is_asked_for;	/* and the caller may remove its files */
	LakeStore  *store;			/* NULL: there is no such server */
} QueueServer;

typedef struct QueueRun
{
	Relation	rel;
	const char *server;			/* NULL: all */
	int64		max_files;
	TransactionId horizon;
	TupleTableSlot *locked;
	List	   *servers;		/* of QueueServer */
	MemoryContext context;		/* of the run */
	bool		is_flushed;
	int64		failed;
	DeletionCounts counts;
} QueueRun;

/* a row of the queue */
typedef struct QueueRow
{
	ItemPointer tid;
	QueueServer *server;
	const char *path;
	int64		written_until;	/* ms since 1970: later, it is another file */
} QueueRow;

static QueueServer *
open_server(const QueueRun *run, const char *name)
{
	QueueServer *server = palloc0(sizeof *server);
	ForeignServer *found = GetForeignServerByName(name, true);

	namestrcpy(&server->name, name);
	if (run->server != NULL && strcmp(run->server, name) != 0)
		return server;
	/* files of a server that is gone are a superuser's business */
	server->is_asked_for = found == NULL ? superuser() :
		has_privs_of_role(GetUserId(), found->owner);
	if (server->is_asked_for && found != NULL)
		server->store = lake_writing_store(found->serverid, GetUserId());
	return server;
}

static QueueServer *
find_server(QueueRun *run, const char *name)
{
	QueueServer *server;
	MemoryContext caller;
	ListCell   *cell;

	foreach(cell, run->servers)
	{
		server = lfirst(cell);
		if (strcmp(NameStr(server->name), name) == 0)
			return server;
	}
	caller = MemoryContextSwitchTo(run->context);
	server = open_server(run, name);
	run->servers = lappend(run->servers, server);
	MemoryContextSwitchTo(caller);
	return server;
}

/*
 * Removes the file, if it is there still; NULL, or why that cannot be done.  An
 * error leaves nothing to clean up but memory, so it needs no subtransaction,
 * and the other files must not wait for this one.
 */
static const char *
remove_file(const QueueRow *row)
{
	MemoryContext caller = CurrentMemoryContext;
	const char *volatile problem = NULL;

	if (row->server->store == NULL)
		return psprintf("There is no server \"%s\".",
						NameStr(row->server->name));
	PG_TRY();
	{
		lake_store_remove_old(row->server->store, lake_arena_of(caller),
							  name_to_lake(row->path), row->written_until);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		problem = CopyErrorData()->message;
		FlushErrorState();
	}
	PG_END_TRY();
	return problem;
}

static void
warn(QueueRun *run, const QueueRow *row, const char *problem)
{
	if (run->failed++ >= MAX_WARNINGS)
		return;
	ereport(WARNING,
			(errmsg("file \"%s\" stays in lake.deletion_queue", row->path),
			 errdetail_internal("%s", problem)));
}

/* false: another session is at it, or has been */
static bool
lock_row(QueueRun *run, const QueueRow *row)
{
	ItemPointerData tid = *row->tid;
	TM_FailureData failure;

	return table_tuple_lock(run->rel, &tid, GetActiveSnapshot(), run->locked,
							GetCurrentCommandId(true), LockTupleExclusive,
							LockWaitSkip, 0, &failure) == TM_Ok;
}

/*
 * What made the file superfluous must be on disk before the file goes: a commit
 * without synchronous_commit is seen earlier, and a crash would take it back.
 * Our own lock's record is later than any commit that we see.
 */
static void
flush_once(QueueRun *run)
{
	if (!run->is_flushed)
		XLogFlush(XactLastRecEnd);
	run->is_flushed = true;
}

static void
process_row(QueueRun *run, const QueueRow *row)
{
	const char *problem;

	if (!lock_row(run, row))
		return;
	flush_once(run);
	problem = remove_file(row);
	ExecClearTuple(run->locked);
	if (problem == NULL)
	{
		CatalogTupleDelete(run->rel, row->tid);
		run->counts.deleted++;
		return;
	}
	warn(run, row, problem);
	run->counts.kept++;
}

/*
 * A file catalog's versions have names that come again when a table is made anew;
 * all other names are never given twice.
 */
static int64
get_written_until(const Datum *values)
{
	const char *kind = TextDatumGetCString(values[QUEUE_KIND]);
	TimestampTz queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);

	if (strcmp(kind, kinds[DELETION_METADATA]) != 0)
		return PG_INT64_MAX;
	return queued_at / 1000 + (POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE) *
		SECS_PER_DAY * INT64CONST(1000);
}

/*
 * The row's own transaction decides, not what column queued_by says, which is
 * the same but in a database that was restored from a dump: there it counts the
 * transactions of another cluster.
 */
static void
look_at(QueueRun *run, HeapTuple tuple)
{
	TupleDesc	desc = RelationGetDescr(run->rel);
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	QueueRow	row = {.tid = &tuple->t_self};

	heap_deform_tuple(tuple, desc, values, nulls);
	row.server = find_server(run, NameStr(*DatumGetName(values[QUEUE_SERVER])));
	if (!row.server->is_asked_for)
		return;
	if (run->counts.deleted >= run->max_files ||
		DatumGetTimestampTz(values[QUEUE_QUEUED_AT]) >
		GetCurrentTimestamp() - lake_deletion_delay_s * USECS_PER_SEC ||
		!TransactionIdPrecedes(HeapTupleHeaderGetXmin(tuple->t_data),
							   run->horizon))
	{
		run->counts.kept++;
		return;
	}
	row.path = TextDatumGetCString(values[QUEUE_PATH]);
	row.written_until = get_written_until(values);
	process_row(run, &row);
}

DeletionCounts
deletion_queue_process(const char *server, int64 max_files)
{
	QueueRun	run = {
		.rel = own_table_open("deletion_queue", RowExclusiveLock),
		.server = server,
		.max_files = max_files,
		.context = CurrentMemoryContext
	};
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext,
												  "lake deletion",
												  ALLOCSET_SMALL_SIZES);
	SysScanDesc scan;
	HeapTuple	tuple;

	catalog_identity_check();
	/* the queue is as old to VACUUM as any table of the database */
	run.horizon = GetOldestNonRemovableTransactionId(run.rel);
	run.locked = table_slot_create(run.rel, NULL);
	scan = systable_beginscan(run.rel, InvalidOid, false, NULL, 0, NULL);
	MemoryContextSwitchTo(scratch);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		look_at(&run, tuple);
		MemoryContextReset(scratch);
	}
	MemoryContextSwitchTo(run.context);
	systable_endscan(scan);
	ExecDropSingleTupleTableSlot(run.locked);
	table_close(run.rel, NoLock);
	MemoryContextDelete(scratch);
	if (run.failed > MAX_WARNINGS)
		ereport(WARNING,
				(errmsg_plural("%lld more file stays in lake.deletion_queue",
							   "%lld more files stay in lake.deletion_queue",
							   run.failed - MAX_WARNINGS,
							   (long long) (run.failed - MAX_WARNINGS))));
	return run.counts;
}
