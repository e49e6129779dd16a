/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 *
 * The transaction that removes the last reference to a file also queues it, so
 * a rollback undoes both.  deletion_run.c deletes the files later.  Only files in the
 * table's recorded directories are queued, and each row names that directory, so it
 * remains valid after the table and its record have been dropped.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relscan.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_collation.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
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
#include "pg/cleanup/deletion_queue.h"
#include "pg/datum/value_from_datum.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"

static const char *const kinds[TABLE_FILE_KINDS] = {
	[TABLE_FILE_DATA] = "data",
	[TABLE_FILE_DELETES] = "deletes",
	[TABLE_FILE_MANIFEST] = "manifest",
	[TABLE_FILE_MANIFEST_LIST] = "manifest list",
	[TABLE_FILE_METADATA] = "metadata",
	[TABLE_FILE_STATISTICS] = "statistics"
};

struct DeletionQueue
{
	Relation	rel;
	ObjectStore *store;
	const CleanupTable *table;
	MemoryContext scratch;		/* reset after each file */
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
};

DeletionQueue *
deletion_queue_begin(CleanupTable *table)
{
	DeletionQueue *queue = palloc0(sizeof *queue);
	const char *server = GetForeignServer(table->server->oid)->servername;

	queue->rel = extension_table_open("deletion_queue", RowExclusiveLock);
	queue->store = table->catalog->store;
	queue->table = table;
	directories_ensure(table);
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
	queue->values[QUEUE_QUEUED_LSN] = LSNGetDatum(GetXLogInsertRecPtr());
	queue->nulls[QUEUE_IS_REDUNDANT] = queue->nulls[QUEUE_WRITTEN_AT] = true;
	queue->values[QUEUE_METADATA_DIRECTORY] =
		CStringGetTextDatum(name_from_lake(cleanup_table_path(table, table->metadata_directory)));
	return queue;
}

bool
deletion_queue_add(DeletionQueue *queue, TableFileKind kind, const char *location, int64 size)
{
	MemoryContext caller = MemoryContextSwitchTo(queue->scratch);
	const char *path = cleanup_table_path(queue->table, location);
	const char *directory = cleanup_table_find(queue->table, path);

	CHECK_FOR_INTERRUPTS();
	if (directory != NULL)
	{
		path = lake_store_path(queue->store, lake_current_arena(), location);
		queue->values[QUEUE_PATH] = CStringGetTextDatum(name_from_lake(path));
		queue->values[QUEUE_KIND] = CStringGetTextDatum(kinds[kind]);
		queue->values[QUEUE_TABLE_LOCATION] = CStringGetTextDatum(name_from_lake(directory));
		queue->values[QUEUE_SIZE] = Int64GetDatum(size);
		queue->nulls[QUEUE_SIZE] = size < 0;
		extension_table_insert(queue->rel, heap_form_tuple(RelationGetDescr(queue->rel),
														   queue->values, queue->nulls), 0);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(queue->scratch);
	return directory != NULL;
}

/* QueueVisitor: deletes the row if the current transaction has queued it through this server. */
static void
cancel_row(void *arg, const char *path, Relation rel, HeapTuple row)
{
	const DeletionQueue *queue = arg;
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];

	heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	if (FullTransactionIdEquals(DatumGetFullTransactionId(values[QUEUE_QUEUED_BY]), GetTopFullTransactionId()) &&
		DatumGetBool(DirectFunctionCall2Coll(nameeq, C_COLLATION_OID, values[QUEUE_SERVER], queue->values[QUEUE_SERVER])) &&
		nulls[QUEUE_TABLE_UUID] == queue->nulls[QUEUE_TABLE_UUID])
		extension_table_delete(rel, &row->t_self);
}

void
deletion_queue_cancel(DeletionQueue *queue)
{
	CommandCounterIncrement();
	deletion_queue_visit(queue->table->uuid, cancel_row, queue);
}

void
deletion_queue_end(DeletionQueue *queue)
{
	table_close(queue->rel, NoLock);
	MemoryContextDelete(queue->scratch);
}

/* Sets the first key of the index, and returns its OID. */
static Oid
set_uuid_key(Relation rel, ScanKey key, const char *table_uuid)
{
	ScanKeyInit(key, QUEUE_TABLE_UUID + 1, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(table_uuid)));
	return get_relname_relid("deletion_queue_metadata", RelationGetNamespace(rel));
}

void
deletion_queue_visit(const char *table_uuid, QueueVisitor visit, void *arg)
{
	Relation	rel = extension_table_open("deletion_queue", AccessShareLock);
	ScanKeyData key;
	Oid			index = table_uuid == NULL ? InvalidOid : set_uuid_key(rel, &key, table_uuid);
	SysScanDesc scan = systable_beginscan(rel, index, OidIsValid(index), NULL, table_uuid != NULL, &key);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake queue row",
												  ALLOCSET_SMALL_SIZES);
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);
		const char *path = deletion_queue_path(rel, row);

		MemoryContextSwitchTo(caller);
		CHECK_FOR_INTERRUPTS();
		visit(arg, path, rel, row);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	systable_endscan(scan);
	table_close(rel, NoLock);
}

/* ---- superseded metadata files ---- */

void
deletion_queue_add_metadata(DeletionQueue *queue, const MetadataLogEntry *version, int64 size,
							bool is_redundant)
{
	int64		age_ms = timestamp_to_unix_ms(DatumGetTimestampTz(queue->values[QUEUE_QUEUED_AT])) -
		Max(version->timestamp_ms, 0);

	queue->values[QUEUE_IS_REDUNDANT] = BoolGetDatum(is_redundant);
	queue->nulls[QUEUE_IS_REDUNDANT] = false;

	/* Round down.  A time in the future comes from another engine's clock. */
	queue->nulls[QUEUE_WRITTEN_AT] = age_ms < 0;
	if (age_ms >= 0)
		queue->values[QUEUE_WRITTEN_AT] =
			TimestampTzGetDatum(DatumGetTimestampTz(queue->values[QUEUE_QUEUED_AT]) - (age_ms + 1) * 1000);
	(void) deletion_queue_add(queue, TABLE_FILE_METADATA, version->file, size);
	queue->nulls[QUEUE_IS_REDUNDANT] = queue->nulls[QUEUE_WRITTEN_AT] = true;
}

List *
deletion_queue_metadata_rows(Relation rel, const char *table_uuid, bool is_redundant,
							 ScanDirection direction, size_t limit)
{
	ScanKeyData keys[2];
	Relation	index = index_open(set_uuid_key(rel, &keys[0], table_uuid), AccessShareLock);
	List	   *rows = NIL;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&keys[1], QUEUE_IS_REDUNDANT + 1, BTEqualStrategyNumber, F_BOOLEQ,
				BoolGetDatum(is_redundant));
	scan = systable_beginscan_ordered(rel, index, SnapshotSelf, lengthof(keys), keys);
	while (limit-- > 0 && (row = systable_getnext_ordered(scan, direction)) != NULL)
		rows = lappend(rows, heap_copytuple(row));
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return rows;
}

const char *
deletion_queue_path(Relation rel, HeapTuple row)
{
	bool		is_null;

	return name_to_lake(TextDatumGetCString(heap_getattr(row, QUEUE_PATH + 1,
														 RelationGetDescr(rel), &is_null)));
}

bool
deletion_queue_retains(DeletionQueue *queue, const char *location, size_t limit)
{
	ListCell   *cell;

	if (queue->table->uuid == NULL)
		return false;
	foreach(cell, deletion_queue_metadata_rows(queue->rel, queue->table->uuid, false,
											   BackwardScanDirection, limit))
	{
		if (strcmp(location_name(deletion_queue_path(queue->rel, lfirst(cell))), location_name(location)) == 0)
			return true;
	}
	return false;
}
