/*
 * Access to lake.deletion_queue, which lists files awaiting deletion.
 *
 * The transaction that removes the last reference to a file also queues it, so
 * a rollback undoes both.  deletion_run.c deletes the files later.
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
#include "common/string.h"
#include "foreign/foreign.h"
#include "mb/pg_wchar.h"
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

#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/format.h"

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
	const char *table_uuid;		/* NULL if the table has none */
	const TableDirectories *directories;
	MemoryContext scratch;		/* reset after each file */
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
};

/* Sets a directory column, to NULL if it is outside the allowed paths. */
static void
set_directory(DeletionQueue *queue, int column, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	ObjectStore *store = queue->store;

	queue->nulls[column] =
		!lake_store_allows(store, arena,
						   lake_store_canonical(store, arena, location));
	if (!queue->nulls[column])
		queue->values[column] =
			CStringGetTextDatum(name_from_lake(lake_store_new_path(store, arena,
																   location)));
}

DeletionQueue *
deletion_queue_begin(Oid server_oid, ObjectStore *store, const LakeTable *table)
{
	DeletionQueue *queue = palloc0(sizeof *queue);
	const char *server = GetForeignServer(server_oid)->servername;

	queue->rel = extension_table_open("deletion_queue", RowExclusiveLock);
	queue->store = store;
	queue->table_uuid = table->uuid;
	queue->directories =
		table_directories(lake_arena_of(CurrentMemoryContext), table);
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
	queue->nulls[QUEUE_IS_REDUNDANT] = true;
	set_directory(queue, QUEUE_TABLE_LOCATION, table->location);
	set_directory(queue, QUEUE_METADATA_DIRECTORY, queue->directories->metadata);
	return queue;
}

/* Is the file in one of the table's directories? */
static bool
is_own_file(const DeletionQueue *queue, const char *location)
{
	return directories_contain(lake_current_arena(), queue->store,
							   queue->directories, location);
}

/* Inserts the queue row for one file. */
static void
add_file(DeletionQueue *queue, TableFileKind kind, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	HeapTuple	tuple;

	queue->values[QUEUE_PATH] =
		CStringGetTextDatum(name_from_lake(lake_store_path(queue->store, arena,
														   location)));
	queue->values[QUEUE_KIND] = CStringGetTextDatum(kinds[kind]);
	tuple = heap_form_tuple(RelationGetDescr(queue->rel), queue->values,
							queue->nulls);
	extension_table_insert(queue->rel, tuple, 0);
}

bool
deletion_queue_add(DeletionQueue *queue, TableFileKind kind,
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

/* Did the current transaction queue this row for this table? */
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
deletion_queue_cancel(DeletionQueue *queue)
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
			extension_table_delete(queue->rel, &tuple->t_self);
		MemoryContextReset(queue->scratch);
	}
	MemoryContextSwitchTo(caller);
	systable_endscan(scan);
}

void
deletion_queue_end(DeletionQueue *queue)
{
	table_close(queue->rel, NoLock);
	MemoryContextDelete(queue->scratch);
}

/* lake_try callback: fails if the string cannot be converted to UTF-8. */
static void
convert_text(void *arg)
{
	(void) name_to_lake(arg);
}

bool
deletion_queue_is_convertible(Datum value)
{
	char	   *string = TextDatumGetCString(value);
	bool		result = GetDatabaseEncoding() == PG_UTF8 ||
		pg_is_ascii(string) || lake_try(convert_text, string) == NULL;

	pfree(string);
	return result;
}

/* Visits the rows that match the keys of an index, or all rows. */
static void
visit_rows(Relation rel, Oid index, int key_count, ScanKey keys,
		   void (*visit) (void *arg, const char *path), void *arg)
{
	SysScanDesc scan = systable_beginscan(rel, index, OidIsValid(index), NULL, key_count, keys);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		path = heap_getattr(tuple, QUEUE_PATH + 1,
										RelationGetDescr(rel), &is_null);
		char	   *copy = TextDatumGetCString(path);

		CHECK_FOR_INTERRUPTS();
		if (deletion_queue_is_convertible(path))
			visit(arg, name_to_lake(copy));
		pfree(copy);
	}
	systable_endscan(scan);
}

void
deletion_queue_visit(void (*visit) (void *arg, const char *path), void *arg)
{
	Relation	rel = extension_table_open("deletion_queue", AccessShareLock);

	visit_rows(rel, InvalidOid, 0, NULL, visit, arg);
	table_close(rel, NoLock);
}

void
deletion_queue_visit_table(const char *table_uuid,
						   void (*visit) (void *arg, const char *path), void *arg)
{
	Relation	rel = extension_table_open("deletion_queue", AccessShareLock);
	Oid			index = get_relname_relid("deletion_queue_metadata", RelationGetNamespace(rel));
	bool		uses_index = table_uuid != NULL && !IgnoreSystemIndexes;

	if (!uses_index)
		visit_rows(rel, InvalidOid, 0, NULL, visit, arg);

	/* The index begins with is_redundant, which is false, true or NULL. */
	for (int i = 0; uses_index && i < 3; i++)
	{
		ScanKeyData keys[2];

		if (i < 2)
			ScanKeyInit(&keys[0], QUEUE_IS_REDUNDANT + 1, BTEqualStrategyNumber, F_BOOLEQ,
						BoolGetDatum(i == 1));
		else
			ScanKeyEntryInitialize(&keys[0], SK_ISNULL | SK_SEARCHNULL, QUEUE_IS_REDUNDANT + 1,
								   InvalidStrategy, InvalidOid, InvalidOid, InvalidOid, 0);
		ScanKeyInit(&keys[1], QUEUE_TABLE_UUID + 1, BTEqualStrategyNumber, F_TEXTEQ,
					CStringGetTextDatum(name_from_lake(table_uuid)));
		visit_rows(rel, index, lengthof(keys), keys, visit, arg);
	}
	table_close(rel, NoLock);
}

bool
deletion_queue_has(ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const char *path = name_from_lake(lake_store_path(store, arena, location));
	Relation	rel = extension_table_open("deletion_queue", AccessShareLock);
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

void
deletion_queue_rename_server(const char *from, const char *to)
{
	Relation	rel = extension_table_open("deletion_queue", RowExclusiveLock);
	int			column = QUEUE_SERVER + 1;
	Datum		name = DirectFunctionCall1(namein, CStringGetDatum(to));
	bool		is_null = false;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, column, BTEqualStrategyNumber, F_NAMEEQ,
				CStringGetDatum(from));
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		HeapTuple	copy = heap_modify_tuple_by_cols(tuple, RelationGetDescr(rel),
													 1, &column, &name, &is_null);

		extension_table_delete(rel, &tuple->t_self);
		extension_table_insert(rel, copy, 0);
		heap_freetuple(copy);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
}

/* ---- superseded metadata files ---- */

void
deletion_queue_add_metadata(DeletionQueue *queue, const char *location,
							bool is_redundant)
{
	queue->values[QUEUE_IS_REDUNDANT] = BoolGetDatum(is_redundant);
	queue->nulls[QUEUE_IS_REDUNDANT] = false;
	(void) deletion_queue_add(queue, TABLE_FILE_METADATA, location);
	queue->nulls[QUEUE_IS_REDUNDANT] = true;
}

SysScanDesc
deletion_queue_scan_metadata(Relation rel, const char *table_uuid, bool is_redundant)
{
	Oid			index = get_relname_relid("deletion_queue_metadata",
										  RelationGetNamespace(rel));
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], QUEUE_IS_REDUNDANT + 1, BTEqualStrategyNumber, F_BOOLEQ,
				BoolGetDatum(is_redundant));
	ScanKeyInit(&keys[1], QUEUE_TABLE_UUID + 1, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(table_uuid)));
	return systable_beginscan_ordered(rel, index_open(index, AccessShareLock),
									  SnapshotSelf, lengthof(keys), keys);
}

void
deletion_queue_end_scan(SysScanDesc scan)
{
	Relation	index = scan->irel;

	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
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
	bool		found = false;
	SysScanDesc scan;
	HeapTuple	row;

	if (queue->table_uuid == NULL)
		return false;
	scan = deletion_queue_scan_metadata(queue->rel, queue->table_uuid, false);
	while (!found && limit-- > 0 &&
		   (row = systable_getnext_ordered(scan, BackwardScanDirection)) != NULL)
		found = strcmp(location_name(deletion_queue_path(queue->rel, row)),
					   location_name(location)) == 0;
	deletion_queue_end_scan(scan);
	return found;
}
