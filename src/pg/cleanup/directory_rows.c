/*
 * Access to lake.table_directories.
 *
 * The table has no unique key, so that recording a directory never waits for
 * another transaction.  Duplicate rows do no harm.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relscan.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "io/location.h"
#include "pg/cleanup/directory_rows.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

/* Zero-based column numbers; all but the first are of type text. */
enum
{
	COLUMN_SERVER,
	COLUMN_NAMESPACE,
	COLUMN_TABLE,
	COLUMN_DIRECTORY,
	COLUMN_KIND,
	COLUMN_PATH_MAP,
	COLUMN_ROUTE,
	COLUMNS
};

static const char *const kinds[] = {
	[DIRECTORY_OWNED] = "owned",
	[DIRECTORY_REGISTERED] = "registered",
	[DIRECTORY_BORROWED] = "borrowed",
	[DIRECTORY_READ] = "read"
};

static DirectoryRow *
decode_row(Relation rel, HeapTuple tuple)
{
	DirectoryRow *row = palloc0(sizeof *row);
	Datum		values[COLUMNS];
	bool		nulls[COLUMNS];
	const char *texts[COLUMNS];

	heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
	for (int i = COLUMN_NAMESPACE; i < COLUMNS; i++)
		texts[i] = nulls[i] ? NULL : name_to_lake(TextDatumGetCString(values[i]));
	row->server = pstrdup(NameStr(*DatumGetName(values[COLUMN_SERVER])));
	row->ident = (TableIdent) {texts[COLUMN_NAMESPACE], texts[COLUMN_TABLE]};
	row->directory = texts[COLUMN_DIRECTORY];
	while (row->kind < DIRECTORY_READ && strcmp(kinds[row->kind], texts[COLUMN_KIND]) != 0)
		row->kind++;
	row->path_map = texts[COLUMN_PATH_MAP];
	row->route = texts[COLUMN_ROUTE];
	row->tid = tuple->t_self;
	return row;
}

static void
set_key(ScanKey key, int column, StrategyNumber strategy, RegProcedure function, const char *value)
{
	ScanKeyInit(key, column + 1, strategy, function, CStringGetTextDatum(name_from_lake(value)));
}

/* Appends the matching rows that some snapshot can see to a list. */
static List *
scan_index(List *rows, Relation rel, const char *name, int key_count, ScanKey keys)
{
	Relation	index = index_open(get_relname_relid(name, RelationGetNamespace(rel)), AccessShareLock);
	SnapshotData snapshot = {0};
	SysScanDesc scan;
	HeapTuple	tuple;

	InitNonVacuumableSnapshot(snapshot, GlobalVisTestFor(rel));
	scan = systable_beginscan_ordered(rel, index, &snapshot, key_count, keys);
	while ((tuple = systable_getnext_ordered(scan, ForwardScanDirection)) != NULL)
	{
		DirectoryRow *row = decode_row(rel, tuple);
		SnapshotData dirty;

		CHECK_FOR_INTERRUPTS();
		row->is_visible = table_tuple_satisfies_snapshot(rel, scan->slot, SnapshotSelf);
		InitDirtySnapshot(dirty);
		row->is_deleted = !table_tuple_satisfies_snapshot(rel, scan->slot, &dirty);
		rows = lappend(rows, row);
	}
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	return rows;
}

List *
directory_rows_named(TableIdent ident)
{
	Relation	rel = extension_table_open("table_directories", AccessShareLock);
	ScanKeyData keys[2];
	List	   *rows;
	ListCell   *cell;

	set_key(&keys[0], COLUMN_NAMESPACE, BTEqualStrategyNumber, F_TEXTEQ, ident.name_space);
	set_key(&keys[1], COLUMN_TABLE, BTEqualStrategyNumber, F_TEXTEQ, ident.name);
	rows = scan_index(NIL, rel, "table_directories_name", lengthof(keys), keys);
	table_close(rel, AccessShareLock);
	foreach(cell, rows)
	{
		if (!((DirectoryRow *) lfirst(cell))->is_visible)
			rows = foreach_delete_current(rows, cell);
	}
	return rows;
}

List *
directory_rows_overlapping(const char *path)
{
	Relation	rel = extension_table_open("table_directories", AccessShareLock);
	ScanKeyData keys[2];
	List	   *rows;

	/* "0" is the character after the slash. */
	set_key(&keys[0], COLUMN_DIRECTORY, BTGreaterStrategyNumber, F_TEXT_GT, psprintf("%s/", path));
	set_key(&keys[1], COLUMN_DIRECTORY, BTLessStrategyNumber, F_TEXT_LT, psprintf("%s0", path));
	rows = scan_index(NIL, rel, "table_directories_path", lengthof(keys), keys);
	for (;; path = location_parent(lake_current_arena(), path))
	{
		set_key(&keys[0], COLUMN_DIRECTORY, BTEqualStrategyNumber, F_TEXTEQ, path);
		rows = scan_index(rows, rel, "table_directories_path", 1, keys);
		if (path[0] == '\0')
			break;
	}
	table_close(rel, AccessShareLock);
	return rows;
}

void
directory_row_insert(const DirectoryRow *row)
{
	Relation	rel = extension_table_open("table_directories", RowExclusiveLock);
	Datum		values[COLUMNS] = {DirectFunctionCall1(namein, CStringGetDatum(row->server))};
	bool		nulls[COLUMNS] = {false};
	const char *texts[COLUMNS] = {
		NULL, row->ident.name_space, row->ident.name, row->directory, kinds[row->kind],
		row->path_map, row->route
	};

	for (int i = COLUMN_NAMESPACE; i < COLUMNS; i++)
	{
		nulls[i] = texts[i] == NULL;
		if (!nulls[i])
			values[i] = CStringGetTextDatum(name_from_lake(texts[i]));
	}
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
}

void
directory_row_delete(const DirectoryRow *row)
{
	Relation	rel = extension_table_open("table_directories", RowExclusiveLock);
	ItemPointerData tid = row->tid;

	/* A row is invisible to the command that has inserted it. */
	CommandCounterIncrement();
	(void) extension_table_try_delete(rel, &tid);
	table_close(rel, NoLock);
}
