/*
 * An inventory of the catalog entries that are stored in this database.  File
 * cleanup uses it to find every table that may still need a file.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "nodes/value.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/local_entries.h"
#include "pg/config/option.h"
#include "pg/util/try.h"
#include "table/catalog.h"

typedef struct SchemaScan
{
	LakeServerOptions server;
	HostedHeap	heap;
	List	   *entries;		/* the result */
} SchemaScan;

/*
 * Return the tables that the snapshot sees, skipping views and damaged rows.
 */
static List *
read_entries(const SchemaScan *schema, Snapshot snapshot)
{
	const HostedHeap *heap = &schema->heap;
	SysScanDesc scan = systable_beginscan(heap->rel, InvalidOid, false,
										  snapshot, 0, NULL);
	List	   *entries = NIL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		CatalogEntry row;
		LocalEntry *entry;

		hosted_heap_entry(heap, tuple, &row);
		if (row.location == NULL || strcmp(row.type, "TABLE") != 0)
			continue;
		entry = palloc0(sizeof *entry);
		entry->server = schema->server;
		entry->server.catalog_name = hosted_heap_text(heap, tuple,
													  HOSTED_CATALOG_NAME);
		entry->options.name_space = row.ident.name_space;
		entry->options.table = row.ident.name;
		entry->location = row.location;
		entry->is_visible = IsMVCCSnapshot(snapshot);
		entries = lappend(entries, entry);
	}
	systable_endscan(scan);
	return entries;
}

static int
compare_entries(const void *a, const void *b)
{
	const LocalEntry *left = lfirst((const ListCell *) a);
	const LocalEntry *right = lfirst((const ListCell *) b);
	int			order = strcmp(left->server.catalog_name, right->server.catalog_name);

	if (order == 0)
		order = strcmp(left->options.name_space, right->options.name_space);
	return order != 0 ? order : strcmp(left->options.table, right->options.table);
}

/*
 * An entry whose deletion may still roll back, or that older snapshots can
 * see, still needs its files.  Those are the rows that VACUUM would keep.
 */
static List *
read_invisible_entries(const SchemaScan *schema, List *visible)
{
	List	   *entries = NIL;
	SnapshotData snapshot = {0};
	ListCell   *cell;

	if (visible != NIL)
		qsort(list_head(visible), list_length(visible), sizeof(ListCell),
			  compare_entries);
	InitNonVacuumableSnapshot(snapshot, GlobalVisTestFor(schema->heap.rel));
	foreach(cell, read_entries(schema, &snapshot))
	{
		if (visible == NIL ||
			bsearch(cell, list_head(visible), list_length(visible),
					sizeof(ListCell), compare_entries) == NULL)
			entries = lappend(entries, lfirst(cell));
	}
	return entries;
}

/* lake_try() callback: collect the entries of one schema. */
static void
scan_schema(void *arg)
{
	SchemaScan *schema = arg;
	List	   *visible;

	hosted_heap_open(&schema->heap, &schema->server);
	PushActiveSnapshot(GetLatestSnapshot());
	visible = read_entries(schema, GetActiveSnapshot());
	schema->entries = list_concat(visible, read_invisible_entries(schema, visible));
	PopActiveSnapshot();
	hosted_heap_close(&schema->heap);
}

/* lake_try() callback: collect all row versions that a snapshot may see. */
static void
scan_versions(void *arg)
{
	SchemaScan *schema = arg;

	hosted_heap_open(&schema->heap, &schema->server);
	schema->entries = read_invisible_entries(schema, NIL);
	hosted_heap_close(&schema->heap);
}

/* Call scan for the extension's schema and the named ones. */
static List *
scan_schemas(List *names, void (*scan) (void *arg))
{
	List	   *schemas = list_make1(makeString("lake"));
	List	   *entries = NIL;
	ListCell   *cell;

	foreach(cell, names)
		schemas = list_append_unique(schemas, makeString(lfirst(cell)));
	foreach(cell, schemas)
	{
		SchemaScan	schema = {
			.server.owner = BOOTSTRAP_SUPERUSERID,
			.server.catalog = "hosted",
			.server.catalog_schema = strVal(lfirst(cell))
		};
		ErrorData  *error = lake_try(scan, &schema);

		/* Class 42 means that the schema holds no catalog. */
		if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) !=
			ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION)
			ReThrowError(error);
		entries = list_concat(entries, schema.entries);
	}
	return entries;
}

List *
local_entries_list(List *servers)
{
	List	   *names = NIL;
	ListCell   *cell;

	foreach(cell, servers)
		names = lappend(names, pstrdup(((LakeServerOptions *) lfirst(cell))->catalog_schema));
	return scan_schemas(names, scan_schema);
}

List *
local_entries_locations(List *schemas)
{
	List	   *locations = NIL;
	ListCell   *cell;

	foreach(cell, scan_schemas(schemas, scan_versions))
		locations = lappend(locations, (void *) ((LocalEntry *) lfirst(cell))->location);
	return locations;
}
