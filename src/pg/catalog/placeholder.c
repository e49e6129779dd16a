/*
 * The empty tables that a schema-only dump leaves in the hosted catalog.
 *
 * A dump creates its foreign tables first, and nothing tells whether the catalog's rows will
 * follow.  Creating real tables would make a full restore write to the warehouse and fail on
 * duplicate keys.  Treating every missing table as empty would hide that it has been dropped.
 *
 * Invariants:
 *
 * 1. A placeholder has the metadata of an empty table with a UUID and a directory of its
 * own.  It has no file, and no row in iceberg_tables.  Only a restore creates one.
 *
 * 2. A row in iceberg_tables takes precedence.  The first commit replaces the placeholder by
 * such a row.  Dropping the table deletes it.
 *
 * 3. The data of a dump includes a row of lake.catalog_identity, which voids the placeholders
 * that this database has created.  Those of the dumped database arrive as data, and are valid.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/text.h"
#include "io/http/digest.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/placeholder.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

#define PLACEHOLDERS "table_placeholders"

/* Its columns.  The first three are indexed. */
enum
{
	PLACEHOLDER_CATALOG,
	PLACEHOLDER_NAMESPACE,
	PLACEHOLDER_NAME,
	PLACEHOLDER_RELID,
	PLACEHOLDER_LOCATION,
	PLACEHOLDER_METADATA,
	PLACEHOLDER_COLUMNS
};

const char *
placeholder_uuid(const char *original)
{
	LakeArena  *arena = lake_current_arena();
	const char *hex = digest_to_hex(arena, digest_sha256(arena, text_as_bytes(original)));

	return psprintf("%.8s-%.4s-%.4s-%.4s-%.12s", hex, hex + 8, hex + 12, hex + 16, hex + 20);
}

/* The tables of another schema cannot be read yet while a dump creates the foreign tables. */
bool
placeholder_is_supported(const LakeServerOptions *server)
{
	return strcmp(server->catalog_schema, "lake") == 0;
}

bool
placeholder_is_possible(const LakeServerOptions *server, const LakeTableOptions *options)
{
	return options_path(options) == NULL && strcmp(server->catalog, DEFAULT_CATALOG) == 0 &&
		placeholder_is_supported(server);
}

static void
set_key(Datum *values, const LakeServerOptions *server, TableIdent ident)
{
	values[PLACEHOLDER_CATALOG] = CStringGetTextDatum(name_from_lake(server->catalog_name));
	values[PLACEHOLDER_NAMESPACE] = CStringGetTextDatum(name_from_lake(ident.name_space));
	values[PLACEHOLDER_NAME] = CStringGetTextDatum(name_from_lake(ident.name));
}

/* Reads a row.  Returns false if it is void. */
static bool
read_row(Relation rel, HeapTuple tuple, Placeholder *row)
{
	Datum		values[PLACEHOLDER_COLUMNS];
	bool		nulls[PLACEHOLDER_COLUMNS];

	heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
	row->relid = DatumGetObjectId(values[PLACEHOLDER_RELID]);
	row->location = name_to_lake(TextDatumGetCString(values[PLACEHOLDER_LOCATION]));
	row->metadata = name_to_lake(TextDatumGetCString(values[PLACEHOLDER_METADATA]));
	row->tid = tuple->t_self;
	return !OidIsValid(row->relid) || !catalog_identity_has_dump();
}

bool
placeholder_find(const LakeServerOptions *server, TableIdent ident, Snapshot snapshot,
				 Placeholder *found)
{
	Datum		values[PLACEHOLDER_COLUMNS];
	ScanKeyData keys[PLACEHOLDER_RELID];
	Relation	rel;
	SysScanDesc scan;
	HeapTuple	tuple;

	if (!placeholder_is_supported(server))
		return false;
	rel = private_table_open(PLACEHOLDERS, AccessShareLock);
	set_key(values, server, ident);
	for (int i = 0; i < lengthof(keys); i++)
		ScanKeyInit(&keys[i], i + 1, BTEqualStrategyNumber, F_TEXTEQ, values[i]);
	scan = systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true, snapshot,
							  lengthof(keys), keys);
	do
		tuple = systable_getnext(scan);
	while (tuple != NULL && !read_row(rel, tuple, found));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return tuple != NULL;
}

bool
placeholder_lock(const LakeServerOptions *server, TableIdent ident, Placeholder *found)
{
	Relation	rel;
	const char *name = psprintf("%s.%s", ident.name_space, ident.name);

	if (!placeholder_find(server, ident, NULL, found))
		return false;
	rel = private_table_open(PLACEHOLDERS, RowExclusiveLock);
	LockDatabaseObject(RelationGetRelid(rel),
					   hash_bytes((const unsigned char *) name, strlen(name)), 0, ExclusiveLock);
	table_close(rel, NoLock);
	return placeholder_find(server, ident, NULL, found);
}

void
placeholder_delete(Placeholder *placeholder)
{
	Relation	rel = private_table_open(PLACEHOLDERS, RowExclusiveLock);

	/* TOAST needs a snapshot, which a commit does not have. */
	PushActiveSnapshot(GetCatalogSnapshot(RelationGetRelid(rel)));
	extension_table_delete(rel, &placeholder->tid);
	PopActiveSnapshot();
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
placeholder_insert(const LakeServerOptions *server, TableIdent ident,
				   const Placeholder *placeholder)
{
	Relation	rel = private_table_open(PLACEHOLDERS, RowExclusiveLock);
	Datum		values[PLACEHOLDER_COLUMNS];
	bool		nulls[PLACEHOLDER_COLUMNS] = {false};
	HostedHeap	heap;

	/* Any role can pose as a restore, but a real one restores grants last. */
	if (!superuser())
	{
		hosted_heap_open(&heap, server);
		hosted_heap_check_privilege(&heap, server, ACL_INSERT);
		hosted_heap_close(&heap);
	}
	set_key(values, server, ident);
	values[PLACEHOLDER_RELID] = ObjectIdGetDatum(placeholder->relid);
	values[PLACEHOLDER_LOCATION] = CStringGetTextDatum(name_from_lake(placeholder->location));
	values[PLACEHOLDER_METADATA] = CStringGetTextDatum(name_from_lake(placeholder->metadata));
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
placeholder_delete_void(void)
{
	Relation	rel = private_table_open(PLACEHOLDERS, RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	tuple;
	Placeholder row;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		if (!read_row(rel, tuple, &row))
			placeholder_delete(&row);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
}
