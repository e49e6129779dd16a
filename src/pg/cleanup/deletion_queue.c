/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 *
 * The transaction that removes the last reference to a file also queues it, so
 * a rollback undoes both.  deletion_run.c deletes the files later.  Only files in the
 * table's recorded directories are queued, and each row names that directory and the
 * table, so it remains valid after the table and its record have been dropped.
 *
 * A query reads the version of a table that its snapshot sees, and a standby or a
 * backup can be further behind still.  None of them may find its files gone.
 *
 * 1. No snapshot may predate the row, according to the horizon that VACUUM uses.
 * 2. lakefdw.deletion_delay must have passed, for backups and for standbys without
 *    feedback.  Redundant metadata files (see redundant_metadata.c) have a shorter
 *    delay, so they wait for standbys explicitly.
 * 3. One idle transaction holds that horizon back, while metadata grows with the
 *    square of the number of commits.  But a snapshot needs only the one metadata file
 *    that was current when it was taken.  So a redundant file is also due if no
 *    transaction can have taken a snapshot while it was current.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/hash.h"
#include "access/htup_details.h"
#include "access/relscan.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "executor/tuptable.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "replication/slot.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/standby.h"
#include "utils/backend_status.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/xid8.h"

#include "io/location.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/config/guc.h"
#include "pg/datum/value_from_datum.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* Zero-based column numbers of lake.deletion_queue. */
enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	QUEUE_TABLE_LOCATION,
	QUEUE_METADATA_DIRECTORY,
	QUEUE_IS_REDUNDANT,
	QUEUE_QUEUED_LSN,
	QUEUE_SIZE,
	QUEUE_WRITTEN_AT,
	QUEUE_TABLE_NAMESPACE,
	QUEUE_TABLE_NAME,
	QUEUE_COLUMNS
};

static const char *const kinds[TABLE_FILE_KINDS] = {
	[TABLE_FILE_DATA] = "data",
	[TABLE_FILE_DELETES] = "deletes",
	[TABLE_FILE_EQUALITY_DELETES] = "deletes",
	[TABLE_FILE_MANIFEST] = "manifest",
	[TABLE_FILE_MANIFEST_LIST] = "manifest list",
	[TABLE_FILE_METADATA] = "metadata",
	[TABLE_FILE_STATISTICS] = "statistics",
	[TABLE_FILE_HISTORY] = "history"
};

/* The written_at of a dropped table's last version.  Only a redundant file needs its real time. */
#define LAST_VERSION_MARK DT_NOEND

struct DeletionQueue
{
	Relation	rel;
	const CleanupTable *table;
	MemoryContext scratch;		/* reset after each file */
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
};

/* Sets a column from UTF-8 text, which may be NULL. */
static void
set_text(DeletionQueue *queue, int column, const char *text)
{
	queue->nulls[column] = text == NULL;
	queue->values[column] = text == NULL ? 0 : CStringGetTextDatum(name_from_lake(text));
}

DeletionQueue *
deletion_queue_begin(CleanupTable *table)
{
	DeletionQueue *queue = palloc0(sizeof *queue);
	const char *server = GetForeignServer(table->server->oid)->servername;

	/*
	 * A row does not store the path_map, so a deletion run could not find
	 * such a table again.
	 */
	if (table->options->location != NULL && table->options->path_map != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot delete files of a table that has both options \"location\" and \"path_map\""),
				errhint("Set the option on the server instead."));
	if (table->version != NULL)
		restored_place_check_write(table->server, table->options, table->version);
	queue->rel = private_table_open("queued_deletions", RowExclusiveLock);
	queue->table = table;
	directories_ensure(table);
	queue->scratch = AllocSetContextCreate(CurrentMemoryContext, "lake deletion queue",
										   ALLOCSET_SMALL_SIZES);
	queue->values[QUEUE_SERVER] = DirectFunctionCall1(namein, CStringGetDatum(server));
	set_text(queue, QUEUE_TABLE_UUID, table->uuid);
	set_text(queue, QUEUE_TABLE_NAMESPACE, table->options->name_space);
	set_text(queue, QUEUE_TABLE_NAME, table->options->table);
	set_text(queue, QUEUE_METADATA_DIRECTORY, cleanup_table_path(table, table->metadata_directory));
	queue->values[QUEUE_QUEUED_BY] = FullTransactionIdGetDatum(GetTopFullTransactionId());
	queue->values[QUEUE_QUEUED_AT] = TimestampTzGetDatum(GetCurrentTimestamp());
	queue->values[QUEUE_QUEUED_LSN] = LSNGetDatum(GetXLogInsertRecPtr());
	queue->nulls[QUEUE_IS_REDUNDANT] = queue->nulls[QUEUE_WRITTEN_AT] = true;
	return queue;
}

bool
deletion_queue_add(DeletionQueue *queue, TableFileKind kind, const char *location, int64 size)
{
	MemoryContext caller = MemoryContextSwitchTo(queue->scratch);
	const char *path = cleanup_table_path(queue->table, location);
	const char *directory = cleanup_table_find(queue->table, path);

	CHECK_FOR_INTERRUPTS();
	Assert(queue->nulls[QUEUE_IS_REDUNDANT] || kind == TABLE_FILE_METADATA);
	if (directory != NULL)
	{
		set_text(queue, QUEUE_PATH,
				 lake_store_path(queue->table->catalog->store, lake_current_arena(), location));
		set_text(queue, QUEUE_KIND, kinds[kind]);
		set_text(queue, QUEUE_TABLE_LOCATION, directory);
		queue->values[QUEUE_SIZE] = Int64GetDatum(size);
		queue->nulls[QUEUE_SIZE] = size < 0;
		extension_table_insert(queue->rel, heap_form_tuple(RelationGetDescr(queue->rel),
														   queue->values, queue->nulls), 0);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(queue->scratch);
	return directory != NULL;
}

bool
deletion_queue_add_purged(DeletionQueue *queue, const char *location, int64 size, bool is_last)
{
	bool		is_added;

	/*
	 * Set is_redundant to false instead of NULL, so that
	 * deletion_queue_versions() finds the row through the index.
	 */
	queue->values[QUEUE_IS_REDUNDANT] = BoolGetDatum(false);
	queue->nulls[QUEUE_IS_REDUNDANT] = false;
	queue->values[QUEUE_WRITTEN_AT] = TimestampTzGetDatum(LAST_VERSION_MARK);
	queue->nulls[QUEUE_WRITTEN_AT] = !is_last;
	is_added = deletion_queue_add(queue, TABLE_FILE_METADATA, location, size);
	queue->nulls[QUEUE_IS_REDUNDANT] = queue->nulls[QUEUE_WRITTEN_AT] = true;
	return is_added;
}

void
deletion_queue_add_beside(const QueuedFile *other, const char *path, int64 size)
{
	Relation	rel = private_table_open("queued_deletions", RowExclusiveLock);
	int			columns[] = {
		QUEUE_PATH + 1, QUEUE_KIND + 1, QUEUE_SIZE + 1, QUEUE_QUEUED_BY + 1, QUEUE_QUEUED_AT + 1,
		QUEUE_WRITTEN_AT + 1
	};
	Datum		values[] = {
		CStringGetTextDatum(name_from_lake(path)), CStringGetTextDatum(kinds[TABLE_FILE_DATA]),
		Int64GetDatum(size), FullTransactionIdGetDatum(GetTopFullTransactionId()),
		TimestampTzGetDatum(GetCurrentTimestamp()), 0
	};
	bool		nulls[] = {false, false, false, false, false, true};

	extension_table_insert(rel, heap_modify_tuple_by_cols(other->tuple, RelationGetDescr(rel),
														  lengthof(columns), columns, values,
														  nulls), 0);
	table_close(rel, NoLock);
}

void
deletion_queue_add_metadata(DeletionQueue *queue, const MetadataLogEntry *version, int64 size,
							bool is_redundant)
{
	TimestampTz now = DatumGetTimestampTz(queue->values[QUEUE_QUEUED_AT]);
	int64		age_ms = timestamp_to_unix_ms(now) - Max(version->timestamp_ms, 0);

	queue->values[QUEUE_IS_REDUNDANT] = BoolGetDatum(is_redundant);
	queue->nulls[QUEUE_IS_REDUNDANT] = false;

	/*
	 * Round the time of writing down.  Leave it unknown if it is in the
	 * future, since it then comes from another engine's clock.
	 */
	queue->values[QUEUE_WRITTEN_AT] = TimestampTzGetDatum(now - (Max(age_ms, 0) + 1) * 1000);
	queue->nulls[QUEUE_WRITTEN_AT] = age_ms < 0;
	(void) deletion_queue_add(queue, TABLE_FILE_METADATA, version->file, size);
	queue->nulls[QUEUE_IS_REDUNDANT] = queue->nulls[QUEUE_WRITTEN_AT] = true;
}

void
deletion_queue_postpone(Relation rel, const QueuedFile *file)
{
	extension_table_insert(rel, heap_modify_tuple_by_cols(file->tuple, RelationGetDescr(rel), 1,
														  (int[]) {QUEUE_IS_REDUNDANT + 1},
														  (Datum[]) {0}, (bool[]) {true}), 0);
}

TimestampTz
deletion_queue_time(const DeletionQueue *queue)
{
	return DatumGetTimestampTz(queue->values[QUEUE_QUEUED_AT]);
}

void
deletion_queue_end(DeletionQueue *queue)
{
	table_close(queue->rel, NoLock);
	MemoryContextDelete(queue->scratch);
}

/* ---- reading ---- */

/* Returns a text column in UTF-8, or "" if it is NULL. */
static const char *
get_text(const Datum *values, const bool *nulls, int column)
{
	return nulls[column] ? "" : name_to_lake(TextDatumGetCString(values[column]));
}

/*
 * Returns the kind of file with this name.  An unknown kind counts as data, which gets the
 * strictest checks.
 */
static TableFileKind
find_kind(const char *name)
{
	for (int kind = 0; kind < TABLE_FILE_KINDS; kind++)
	{
		if (strcmp(name, kinds[kind]) == 0)
			return kind;
	}
	return TABLE_FILE_DATA;
}

QueuedFile *
deletion_queue_decode(Relation rel, HeapTuple tuple)
{
	QueuedFile *file = palloc(sizeof *file);
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];

	heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
	file->tuple = tuple;
	file->server = NameStr(*DatumGetName(values[QUEUE_SERVER]));
	file->uuid = get_text(values, nulls, QUEUE_TABLE_UUID);
	file->ident.name_space = get_text(values, nulls, QUEUE_TABLE_NAMESPACE);
	file->ident.name = get_text(values, nulls, QUEUE_TABLE_NAME);
	file->path = get_text(values, nulls, QUEUE_PATH);
	file->kind = find_kind(get_text(values, nulls, QUEUE_KIND));
	file->directory = get_text(values, nulls, QUEUE_TABLE_LOCATION);
	file->metadata_directory = get_text(values, nulls, QUEUE_METADATA_DIRECTORY);
	file->is_by_path = registry_is_path_log(file->ident, file->metadata_directory);
	file->is_in_log = file->is_by_path &&
		strstr(file->path, psprintf("/%s/", location_name(file->metadata_directory))) != NULL;
	file->size = nulls[QUEUE_SIZE] ? 0 : DatumGetInt64(values[QUEUE_SIZE]);
	file->queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	file->written_at = nulls[QUEUE_WRITTEN_AT] ? DT_NOBEGIN :
		DatumGetTimestampTz(values[QUEUE_WRITTEN_AT]);
	file->is_last_version = file->written_at == LAST_VERSION_MARK;
	file->is_redundant = !nulls[QUEUE_IS_REDUNDANT] && DatumGetBool(values[QUEUE_IS_REDUNDANT]) &&
		!nulls[QUEUE_QUEUED_LSN];
	file->lsn = file->is_redundant ? DatumGetLSN(values[QUEUE_QUEUED_LSN]) : InvalidXLogRecPtr;
	return file;
}

/*
 * Initializes a scan key for the first column of the index on table_uuid, and returns the OID of
 * that index.
 */
static Oid
set_uuid_key(Relation rel, ScanKey key, const char *table_uuid)
{
	ScanKeyInit(key, QUEUE_TABLE_UUID + 1, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(table_uuid)));
	return get_relname_relid("deletion_queue_metadata", RelationGetNamespace(rel));
}

/* Like systable_getnext(), which does not accept a hash index. */
static HeapTuple
next_row(SysScanDesc scan)
{
	if (scan->iscan == NULL)
		return systable_getnext(scan);
	if (!index_getnext_slot(scan->iscan, ForwardScanDirection, scan->slot))
		return NULL;
	return ExecFetchSlotHeapTuple(scan->slot, false, NULL);
}

/*
 * Calls visit for the rows that the named index has for count keys.  A hash index can also return
 * other rows.
 */
static void
visit_rows(const char *index, ScanKey keys, int count, QueueVisitor visit, void *arg)
{
	Relation	rel = private_table_open("queued_deletions", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, get_relname_relid(index, RelationGetNamespace(rel)),
										  true, NULL, count, keys);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake queue row",
												  ALLOCSET_SMALL_SIZES);
	HeapTuple	row;

	while ((row = next_row(scan)) != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);
		const QueuedFile *file = deletion_queue_decode(rel, row);

		MemoryContextSwitchTo(caller);
		CHECK_FOR_INTERRUPTS();
		visit(arg, file);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	systable_endscan(scan);
	table_close(rel, NoLock);
}

void
deletion_queue_visit(const char *table_uuid, QueueVisitor visit, void *arg)
{
	ScanKeyData key;

	if (table_uuid != NULL)
		ScanKeyInit(&key, QUEUE_TABLE_UUID + 1, BTEqualStrategyNumber, F_TEXTEQ,
					CStringGetTextDatum(name_from_lake(table_uuid)));
	visit_rows("deletion_queue_metadata", &key, table_uuid != NULL ? 1 : 0, visit, arg);
}

void
deletion_queue_visit_path(const char *path, QueueVisitor visit, void *arg)
{
	ScanKeyData key;

	ScanKeyInit(&key, QUEUE_PATH + 1, HTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(path)));
	visit_rows("deletion_queue_path", &key, 1, visit, arg);
}

/* Only a redundant file can be due before the cutoff; see deletion_is_due(). */
void
deletion_queue_visit_ripe(const DeletionHorizon *horizon, QueueVisitor visit, void *arg)
{
	static const char index[] = "deletion_queue_time";
	ScanKeyData keys[2];

	/* A scan changes its keys, so each gets new ones. */
	ScanKeyEntryInitialize(&keys[0], SK_ISNULL | SK_SEARCHNULL, QUEUE_IS_REDUNDANT + 1,
						   InvalidStrategy, InvalidOid, InvalidOid, InvalidOid, 0);
	ScanKeyInit(&keys[1], QUEUE_QUEUED_AT + 1, BTLessEqualStrategyNumber, F_TIMESTAMPTZ_LE,
				TimestampTzGetDatum(horizon->cutoff));
	visit_rows(index, keys, 2, visit, arg);
	for (int is_redundant = 0; is_redundant <= 1; is_redundant++)
	{
		ScanKeyInit(&keys[0], QUEUE_IS_REDUNDANT + 1, BTEqualStrategyNumber, F_BOOLEQ,
					BoolGetDatum(is_redundant));
		ScanKeyInit(&keys[1], QUEUE_QUEUED_AT + 1, BTLessEqualStrategyNumber, F_TIMESTAMPTZ_LE,
					TimestampTzGetDatum(is_redundant ? DT_NOEND : horizon->cutoff));
		visit_rows(index, keys, 2, visit, arg);
	}
}

int64
deletion_queue_count(const char *server)
{
	Relation	rel = private_table_open("queued_deletions", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	NameData	last = {0};
	bool		is_selected = false;
	int64		count = 0;
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Name		name = DatumGetName(heap_getattr(row, QUEUE_SERVER + 1, RelationGetDescr(rel),
													 &is_null));

		if (strcmp(NameStr(*name), NameStr(last)) != 0)
		{
			last = *name;
			is_selected = server_is_selected(server, NameStr(last));
		}
		count += is_selected;
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return count;
}

List *
deletion_queue_versions(const char *table_uuid, bool is_redundant, size_t limit)
{
	Relation	rel = private_table_open("queued_deletions", AccessShareLock);
	ScanDirection direction = is_redundant ? ForwardScanDirection : BackwardScanDirection;
	ScanKeyData keys[2];
	Relation	index = index_open(set_uuid_key(rel, &keys[0], table_uuid), AccessShareLock);
	List	   *rows = NIL;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&keys[1], QUEUE_IS_REDUNDANT + 1, BTEqualStrategyNumber, F_BOOLEQ,
				BoolGetDatum(is_redundant));
	scan = systable_beginscan_ordered(rel, index, SnapshotSelf, lengthof(keys), keys);
	while (limit-- > 0 && (row = systable_getnext_ordered(scan, direction)) != NULL)
		rows = lappend(rows, deletion_queue_decode(rel, heap_copytuple(row)));
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(rel, NoLock);
	return rows;
}

/* ---- the horizon ---- */

#define NO_STANDBY	PG_UINT64_MAX

/* Returns the replay position of the slowest connected physical standby, or NO_STANDBY. */
static XLogRecPtr
connected_position(void)
{
	XLogRecPtr	oldest = NO_STANDBY;

	for (int i = 0; i < max_wal_senders; i++)
	{
		WalSnd	   *sender = &WalSndCtl->walsnds[i];
		const		PGPROC *process;
		XLogRecPtr	applied;
		pid_t		pid;

		SpinLockAcquire(&sender->mutex);
		pid = sender->pid;
		applied = sender->apply;
		SpinLockRelease(&sender->mutex);

		/* Backup tools apply nothing, and logical senders have a database. */
		process = XLogRecPtrIsInvalid(applied) ? NULL : BackendPidGetProc(pid);
		if (process != NULL && !OidIsValid(process->databaseId))
			oldest = Min(oldest, applied);
	}
	return oldest;
}

/*
 * Returns the WAL position of the slowest physical standby, or NO_STANDBY.  A standby that is
 * offline counts if it has a replication slot.
 */
static XLogRecPtr
standby_position(void)
{
	XLogRecPtr	oldest = connected_position();

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use || !SlotIsPhysical(slot))
			continue;
		SpinLockAcquire(&slot->mutex);
		if (compat_slot_is_inactive(slot) && !XLogRecPtrIsInvalid(slot->data.restart_lsn))
			oldest = Min(oldest, slot->data.restart_lsn);
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	return oldest;
}

int64
deletion_slack_ms(void)
{
	return lake_deletion_delay_s * INT64CONST(1000) / 10;
}

DeletionHorizon
deletion_horizon(void)
{
	Relation	queue = private_table_open("queued_deletions", AccessShareLock);
	TimestampTz now = GetCurrentTimestamp();
	DeletionHorizon horizon = {
		.xid = GetOldestNonRemovableTransactionId(queue),
		.cutoff = now - lake_deletion_delay_s * USECS_PER_SEC,
		.redundant_cutoff = now - lake_metadata_deletion_delay_s * USECS_PER_SEC,
		.replayed = standby_position()
	};

	table_close(queue, NoLock);

	if (horizon.replayed == NO_STANDBY)
		return horizon;

	/* Give a standby's queries as much time as they would have after VACUUM. */
	if (max_standby_streaming_delay < 0)
		horizon.redundant_cutoff = horizon.cutoff;
	else
		horizon.redundant_cutoff = Min(horizon.redundant_cutoff,
									   now - max_standby_streaming_delay * INT64CONST(1000));
	return horizon;
}

/*
 * Can the process have taken a snapshot while the file was the current version?  That period began
 * at written_at and ended before queued_at: the file was queued when it left the metadata log, so
 * its successor had committed by then.
 */
static bool
is_reader(const DeletionHorizon *horizon, const LocalPgBackendStatus *process,
		  const QueuedFile *file, TransactionId queued_by)
{
	const PgBackendStatus *status = &process->backendStatus;
	TransactionId xmin = TransactionIdIsValid(process->backend_xmin) ? process->backend_xmin :
		process->backend_xid;
	bool		is_idle = status->st_state == STATE_IDLEINTRANSACTION;
	bool		is_active = status->st_state == STATE_RUNNING;
	bool		is_in_other_database = OidIsValid(status->st_databaseid) &&
		status->st_databaseid != MyDatabaseId;
	bool		may_have_imported;

	/* The process has no snapshot, or all of them see the queue's row. */
	if (!TransactionIdIsValid(xmin) || TransactionIdFollows(xmin, queued_by))
		return false;
	if (status->st_backendType == B_AUTOVAC_WORKER || is_in_other_database)
		return false;

	/* Without track_activities, and for standbys, any time is possible. */
	if (status->st_xact_start_timestamp == 0 || (!is_idle && !is_active))
		return true;

	/* The process has run no statement since the file was written. */
	if (is_idle && status->st_state_start_timestamp < file->written_at)
		return false;

	/*
	 * A snapshot can be imported from an earlier transaction.  So the start
	 * of a transaction counts only if its xmin is explained by a transaction
	 * that is still running.
	 */
	may_have_imported = TransactionIdPrecedes(xmin, horizon->running);
	return may_have_imported || status->st_xact_start_timestamp <= file->queued_at;
}

/* Can a transaction or a replication slot still see the version in this file? */
static bool
has_reader(DeletionHorizon *horizon, const QueuedFile *file, TransactionId queued_by)
{
	if (!TransactionIdIsValid(horizon->running))
	{
		horizon->running = GetLatestSnapshot()->xmin;
		ProcArrayGetReplicationSlotXmin(&horizon->slot_xmin, NULL);
		pgstat_clear_backend_activity_snapshot();
	}
	for (int i = pgstat_fetch_stat_numbackends(); i > 0; i--)
	{
		if (is_reader(horizon, pgstat_get_local_beentry_by_index(i), file, queued_by))
			return true;
	}
	return TransactionIdIsCurrentTransactionId(queued_by) ||
		(TransactionIdIsValid(horizon->slot_xmin) &&
		 TransactionIdPrecedesOrEquals(horizon->slot_xmin, queued_by));
}

/*
 * Applies the three rules at the top of this file.
 *
 * After a restore from a dump, the columns queued_by and queued_lsn are those of another cluster.
 * So we use the row's xmin, and ignore a WAL position that is in the future.
 */
bool
deletion_is_due(DeletionHorizon *horizon, const QueuedFile *file)
{
	TransactionId xmin = HeapTupleHeaderGetXmin(file->tuple->t_data);
	bool		is_seen_by_all = TransactionIdPrecedes(xmin, horizon->xid);
	bool		awaits_standby;

	if (is_seen_by_all && file->queued_at <= horizon->cutoff)
		return true;
	if (!file->is_redundant || file->queued_at > horizon->redundant_cutoff)
		return false;
	awaits_standby = file->lsn > horizon->replayed && file->lsn <= GetXLogInsertRecPtr();
	if (awaits_standby)
		return false;
	return is_seen_by_all || !has_reader(horizon, file, xmin);
}

/* ---- recovering a dropped table ---- */

/* What the queue shows about a dropped table that is being registered or mapped again */
typedef struct Recovery
{
	const CleanupTable *table;
	const char *server;
	TimestampTz dropped_at;		/* when table->version was queued, or 0 */
	TimestampTz purged_at;		/* likewise for the last version; 0 if due */
	bool		is_original;	/* do its directories have queued files? */
} Recovery;

/*
 * QueueVisitor: fills in a Recovery, and raises 55000 if its version cannot be taken out of the
 * queue.  Once the delay has passed, some files may have been deleted already.  A table that is its
 * own catalog can be mapped regardless, so it keeps whatever is left.
 */
static void
find_purge(void *arg, const QueuedFile *file)
{
	Recovery   *recovery = arg;
	const CleanupTable *table = recovery->table;
	const char *location = table->version->metadata_location;
	bool		is_same_server = strcmp(file->server, recovery->server) == 0;
	bool		is_too_late;

	if (is_same_server)
	{
		recovery->is_original |= cleanup_table_find(table, file->directory) != NULL;
		if (file->is_last_version && file->queued_at > deletion_horizon().cutoff)
			recovery->purged_at = file->queued_at;
	}
	if (strcmp(location_name(file->path), location_name(location)) != 0 ||
		strcmp(file->path, lake_store_path(table->catalog->store, lake_current_arena(),
										   location)) != 0)
		return;
	is_too_late = file->is_redundant ||
		(!file->is_by_path && file->queued_at <= deletion_horizon().cutoff);
	if (is_too_late || !is_same_server)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("metadata file \"%s\" is queued for deletion", name_from_lake(location)),
				errhint("To keep the table, a superuser can delete its rows from lake.deletion_queue."));
	recovery->dropped_at = file->queued_at;
}

void
deletion_queue_remove(const QueuedFile *file)
{
	Relation	queue = private_table_open("queued_deletions", RowExclusiveLock);

	extension_table_delete(queue, &file->tuple->t_self);
	table_close(queue, NoLock);
}

/* QueueVisitor: takes a file out of the queue if it was queued at the time in arg. */
static void
cancel_purge(void *arg, const QueuedFile *file)
{
	if (file->queued_at == *(const TimestampTz *) arg)
		deletion_queue_remove(file);
}

void
deletion_queue_cancel(const char *table_uuid, TimestampTz queued_at)
{
	deletion_queue_visit(table_uuid, cancel_purge, &queued_at);
}

void
deletion_queue_recover(const CleanupTable *table)
{
	Recovery	recovery = {
		.table = table,
		.server = GetForeignServer(table->server->oid)->servername
	};

	deletion_queue_visit(table->version->uuid, find_purge, &recovery);
	if (recovery.dropped_at != 0)
		deletion_queue_cancel(table->version->uuid, recovery.dropped_at);

	/*
	 * Also cancel the purge if it happened at another time.  A version that
	 * had already left the metadata log was queued before the purge.
	 */
	if (recovery.is_original && recovery.purged_at != 0 &&
		recovery.purged_at != recovery.dropped_at)
		deletion_queue_cancel(table->version->uuid, recovery.purged_at);
}

static bool
is_same_location(const char *a, const char *b)
{
	LakeArena  *arena = lake_current_arena();

	return strcmp(location_comparable(arena, a), location_comparable(arena, b)) == 0;
}

/*
 * Returns the row of the metadata file at location if it belongs to the purged table whose last
 * version is given, or else NULL.
 *
 * Every new table has a file numbered 00000.  To keep the creation of tables cheap, such a file is
 * looked for only if it is in the directory of the last version.
 */
static QueuedFile *
find_version(QueuedFile *last, const char *location)
{
	LakeArena  *arena = lake_current_arena();

	if (is_same_location(last->path, location))
		return last;
	if (strncmp(location_name(location), "00000-", strlen("00000-")) == 0 &&
		!is_same_location(location_parent(arena, last->path), location_parent(arena, location)))
		return NULL;
	foreach_ptr(QueuedFile, version,
				list_concat(deletion_queue_versions(last->uuid, false, SIZE_MAX),
							deletion_queue_versions(last->uuid, true, SIZE_MAX)))
	{
		if (is_same_location(version->path, location))
			return version;
	}
	return NULL;
}

QueuedFile *
deletion_queue_find_purged(const char *metadata_location)
{
	Relation	rel = private_table_open("queued_deletions", AccessShareLock);
	Oid			index = get_relname_relid("deletion_queue_written", RelationGetNamespace(rel));
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake purged table",
												  ALLOCSET_DEFAULT_SIZES);
	QueuedFile *found = NULL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&key, QUEUE_WRITTEN_AT + 1, BTEqualStrategyNumber, F_TIMESTAMPTZ_EQ,
				TimestampTzGetDatum(LAST_VERSION_MARK));
	scan = systable_beginscan(rel, index, OidIsValid(index), NULL, 1, &key);
	while (found == NULL && (row = systable_getnext(scan)) != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);

		CHECK_FOR_INTERRUPTS();
		MemoryContextReset(scratch);
		found = find_version(deletion_queue_decode(rel, heap_copytuple(row)), metadata_location);
		MemoryContextSwitchTo(caller);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return found;
}
