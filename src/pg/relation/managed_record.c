/*
 * The record of which lake table each managed foreign table belongs to.
 *
 * Any role can read the options of a managed table and copy them, so they count only while they
 * agree with lake_private.managed_tables.  A command that escapes our checks thus loses access.
 *
 * The rows are not dumped.  A restore adopts each table that has the option "managed", if the
 * restoring role has the privileges of the server's owner.  That is why other roles cannot
 * store the option for an existing lake table, although it would give them nothing here.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "commands/extension.h"
#include "foreign/fdwapi.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/text.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/registry.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

enum
{
	MANAGED_RELID,
	MANAGED_IS_BY_PATH,
	MANAGED_NAMESPACE,
	MANAGED_NAME,
	MANAGED_UUID,
	MANAGED_COLUMNS
};

static void
form_values(Datum *values, Oid relid, const LakeTableOptions *options)
{
	values[MANAGED_RELID] = ObjectIdGetDatum(relid);
	values[MANAGED_IS_BY_PATH] = BoolGetDatum(options->location != NULL);
	values[MANAGED_NAMESPACE] = CStringGetTextDatum(name_from_lake(options->name_space));
	values[MANAGED_NAME] = CStringGetTextDatum(name_from_lake(options->table));
	values[MANAGED_UUID] = CStringGetTextDatum(options->table_uuid == NULL ? "" :
											   name_from_lake(options->table_uuid));
}

/* Returns a copy of the row, or NULL.  SnapshotSelf is current, and takes no predicate locks. */
static HeapTuple
find_row(Relation rel, Oid relid)
{
	Oid			index = get_relname_relid("managed_tables_pkey", RelationGetNamespace(rel));
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&key, MANAGED_RELID + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, index, true, SnapshotSelf, 1, &key);
	row = heap_copytuple(systable_getnext(scan));
	systable_endscan(scan);
	return row;
}

bool
managed_is_recorded(const LakeTableOptions *options)
{
	Datum		claimed[MANAGED_COLUMNS];
	Datum		values[MANAGED_COLUMNS];
	bool		nulls[MANAGED_COLUMNS];
	Relation	rel;
	HeapTuple	row;

	if (!options->is_managed || options->metadata_location != NULL || options->path_map != NULL)
		return false;
	extension_check_version();
	rel = private_table_open("managed_tables", AccessShareLock);
	row = find_row(rel, options->relid);
	if (row != NULL)
		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	table_close(rel, AccessShareLock);
	if (row == NULL)
		return false;
	form_values(claimed, options->relid, options);
	for (int i = MANAGED_NAMESPACE; i < MANAGED_COLUMNS; i++)
	{
		if (strcmp(TextDatumGetCString(values[i]), TextDatumGetCString(claimed[i])) != 0)
			return false;
	}
	return DatumGetBool(values[MANAGED_IS_BY_PATH]) == DatumGetBool(claimed[MANAGED_IS_BY_PATH]);
}

bool
managed_is_bound(const LakeTableOptions *options)
{
	return options->table_uuid != NULL && managed_is_recorded(options);
}

bool
managed_is_replaced(const LakeTableOptions *options, const LakeTable *table)
{
	if (!options->is_managed || options->table_uuid == NULL ||
		strings_equal(options->table_uuid, table->uuid))
		return false;

	/* The update records the random UUIDs that 0.8.0 gave to placeholders. */
	if (creating_extension && CurrentExtensionObject == get_extension_oid("lakefdw", false))
		return false;
	return !strings_equal(placeholder_uuid(options->table_uuid), table->uuid);
}

void
managed_check_unique(Oid relid, const LakeTableOptions *options)
{
	Datum		wanted[MANAGED_COLUMNS];
	ScanKeyData keys[3];
	Relation	rel;
	Oid			index;
	SysScanDesc scan;
	HeapTuple	row;

	form_values(wanted, relid, options);
	for (int i = MANAGED_NAMESPACE; i <= MANAGED_UUID; i++)
		ScanKeyInit(&keys[i - MANAGED_NAMESPACE], i + 1, BTEqualStrategyNumber, F_TEXTEQ,
					wanted[i]);
	rel = private_table_open("managed_tables", AccessShareLock);
	index = get_relname_relid("managed_tables_name", RelationGetNamespace(rel));
	scan = systable_beginscan(rel, index, true, SnapshotSelf, lengthof(keys), keys);
	while ((row = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Oid			other = DatumGetObjectId(heap_getattr(row, MANAGED_RELID + 1,
														  RelationGetDescr(rel), &is_null));

		if (get_rel_relkind(other) == RELKIND_FOREIGN_TABLE &&
			GetForeignServerIdByRelId(other) == GetForeignServerIdByRelId(relid))
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_OBJECT),
					errmsg("lake table of \"%s\" already belongs to foreign table \"%s.%s\"",
						   get_rel_name(relid), get_namespace_name(get_rel_namespace(other)),
						   get_rel_name(other)),
					errdetail("Dropping either would drop the rows of both."),
					errhint("Restore the dump into another database, or omit the option \"managed\"."));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
}

List *
managed_find_all(const char *uuid)
{
	Relation	rel = private_table_open("managed_tables", AccessShareLock);
	List	   *found = NIL;

	foreach_ptr(HeapTupleData, row,
				extension_table_find(rel, "managed_tables_uuid", name_from_lake(uuid)))
	{
		bool		is_null;
		Oid			relid = DatumGetObjectId(heap_getattr(row, MANAGED_RELID + 1,
														  RelationGetDescr(rel), &is_null));

		if (get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE)
			found = lappend_oid(found, relid);
	}
	table_close(rel, AccessShareLock);
	return found;
}

Oid
managed_find(Oid server_oid, const char *uuid)
{
	foreach_oid(relid, managed_find_all(uuid))
	{
		if (GetForeignServerIdByRelId(relid) == server_oid)
			return relid;
	}
	return InvalidOid;
}

bool
managed_uuid_is_taken(const LakeServerOptions *server, const LakeTableOptions *entry,
					  const char *uuid)
{
	bool		is_taken = false;

	foreach_oid(relid, uuid == NULL ? NIL : managed_find_all(uuid))
	{
		LakeServerOptions other_server;
		LakeTableOptions other;

		options_get_server(GetForeignServerIdByRelId(relid), &other_server);
		options_get_table(relid, &other);
		if (other.location != NULL || !servers_share_catalog(server, &other_server))
			continue;
		if (entry != NULL && strings_equal(other.name_space, entry->name_space) &&
			strings_equal(other.table, entry->table))
			return false;
		is_taken = true;
	}
	return is_taken;
}

void
managed_check_uuid(Oid relid, const LakeTableOptions *entry, const char *uuid)
{
	LakeServerOptions server;

	options_get_server(GetForeignServerIdByRelId(relid), &server);
	if (managed_uuid_is_taken(&server, entry, uuid))
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_OBJECT),
				errmsg("lake table of \"%s\" has the UUID of another managed table",
					   get_rel_name(relid)),
				errhint("If that table is obsolete, remove it with DROP FOREIGN TABLE.  Otherwise map this one without the option \"managed\", and copy its rows with CREATE TABLE AS."));
}

void
managed_record(Oid relid, const LakeTableOptions *options)
{
	Datum		values[MANAGED_COLUMNS];
	bool		nulls[MANAGED_COLUMNS] = {false};
	Relation	rel;
	HeapTuple	row;

	extension_check_version();
	rel = private_table_open("managed_tables", RowExclusiveLock);
	row = find_row(rel, relid);
	if (row != NULL)
		extension_table_delete(rel, &row->t_self);
	if (options != NULL && options->is_managed)
	{
		form_values(values, relid, options);
		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
