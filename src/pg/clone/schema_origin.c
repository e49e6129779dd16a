/*
 * The record of what each cloned schema is based on.
 *
 * A tool such as dbt replaces the tables of a cloned schema.  Their holds then end, but a merge
 * must still know whether the source has changed.  The rows identify schemas by name, so that they
 * can be dumped, and an event trigger keeps the names current.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/clone/schema_origin.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/relation/seen_tables.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_follow_schema);

/* Zero-based column numbers of lake_private.schema_origins */
enum
{
	ORIGIN_SCHEMA,
	ORIGIN_SOURCE,
	ORIGIN_TABLE,
	ORIGIN_UUID,
	ORIGIN_SNAPSHOT_ID,
	ORIGIN_COLUMNS
};

static const char *const indexes[] = {
	[ORIGIN_SCHEMA] = "schema_origins_clone",
	[ORIGIN_SOURCE] = "schema_origins_source"
};

/* Replaces a schema's name in all rows, or deletes them if "to" is NULL. */
static void
rename_schema(const char *from, const char *to)
{
	Relation	rel = private_table_open("schema_origins", RowExclusiveLock);

	for (int column = ORIGIN_SCHEMA; column <= ORIGIN_SOURCE; column++)
	{
		foreach_ptr(HeapTupleData, row, extension_table_find(rel, indexes[column], from))
		{
			extension_table_delete(rel, &row->t_self);
			if (to == NULL)
				continue;
			extension_table_insert(rel,
								   heap_modify_tuple_by_cols(row, RelationGetDescr(rel), 1,
															 (int[]) {column + 1},
															 (Datum[]) {CStringGetTextDatum(to)},
															 (bool[]) {false}), 0);
		}
		CommandCounterIncrement();
	}
	table_close(rel, NoLock);
}

/*
 * Deletes any rows that an earlier schema of the same name has left, and adds one with an empty
 * table name, which stands for the schema itself.
 */
SchemaOrigin *
origin_create(Oid schema, Oid source)
{
	SchemaOrigin *origin = palloc(sizeof *origin);

	*origin = (SchemaOrigin) {schema, source};
	rename_schema(get_namespace_name(schema), NULL);
	origin_store(origin, &(TableOrigin) {"", "", -1});
	return origin;
}

SchemaOrigin *
origin_read(Oid schema)
{
	const char *name = ddl_schema_name(schema);
	Relation	rel = private_table_open("schema_origins", AccessShareLock);
	SchemaOrigin *origin = palloc0(sizeof *origin);

	origin->schema = schema;
	foreach_ptr(HeapTupleData, row, extension_table_find(rel, indexes[ORIGIN_SCHEMA], name))
	{
		TableOrigin table = {.tid = row->t_self};
		Datum		values[ORIGIN_COLUMNS];
		bool		nulls[ORIGIN_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		origin->source = get_namespace_oid(TextDatumGetCString(values[ORIGIN_SOURCE]), true);
		table.name = TextDatumGetCString(values[ORIGIN_TABLE]);
		table.uuid = name_to_lake(TextDatumGetCString(values[ORIGIN_UUID]));
		table.snapshot_id = DatumGetInt64(values[ORIGIN_SNAPSHOT_ID]);
		origin->tables = lappend_copy(origin->tables, table);
	}
	table_close(rel, AccessShareLock);
	return OidIsValid(origin->source) && origin->source != schema ? origin : NULL;
}

const TableOrigin *
origin_find(const SchemaOrigin *origin, const char *name)
{
	foreach_ptr(const TableOrigin, table, origin->tables)
	{
		if (strcmp(table->name, name) == 0)
			return table;
	}
	return NULL;
}

void
origin_store(const SchemaOrigin *origin, const TableOrigin *table)
{
	Relation	rel = private_table_open("schema_origins", RowExclusiveLock);
	const TableOrigin *old = origin_find(origin, table->name);
	bool		nulls[ORIGIN_COLUMNS] = {false};
	Datum		values[ORIGIN_COLUMNS] = {
		[ORIGIN_SCHEMA] = CStringGetTextDatum(ddl_schema_name(origin->schema)),
		[ORIGIN_SOURCE] = CStringGetTextDatum(ddl_schema_name(origin->source)),
		[ORIGIN_TABLE] = CStringGetTextDatum(table->name),
		[ORIGIN_UUID] = CStringGetTextDatum(name_from_lake(table->uuid)),
		[ORIGIN_SNAPSHOT_ID] = Int64GetDatum(table->snapshot_id)
	};

	if (old != NULL)
		extension_table_delete(rel, unconstify(ItemPointerData *, &old->tid));
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

Oid
schema_owner(Oid schema)
{
	return ((Form_pg_namespace) GETSTRUCT(system_cached_row(NAMESPACEOID, schema)))->nspowner;
}

/* Calls rename_schema(), and does the same for the other records that name schemas. */
static void
follow_schema(const char *from, const char *to)
{
	rename_schema(from, to);
	seen_tables_rename_schema(from, to);
}

/*
 * Deletes the rows of the schemas that the current command has dropped.  Their names are read with
 * the command ID from before the drop.
 */
static void
forget_dropped_schemas(void)
{
	CommandId	start = GetActiveSnapshot()->curcid;

	PushCopiedSnapshot(GetLatestSnapshot());
	GetActiveSnapshot()->curcid = start;
	foreach_ptr(const ObjectAddress, object, ddl_event_objects(EVENT_DROPPED))
	{
		HeapTuple	row;

		if (object->classId != NamespaceRelationId)
			continue;
		row = system_row(NamespaceRelationId, NamespaceOidIndexId, object->objectId,
						 GetActiveSnapshot());
		if (row != NULL)
			follow_schema(NameStr(((Form_pg_namespace) GETSTRUCT(row))->nspname), NULL);
	}
	PopActiveSnapshot();
}

/* Updates the records after a schema has been renamed or dropped.  This is an event trigger. */
Datum
lakefdw_follow_schema(PG_FUNCTION_ARGS)
{
	const EventTriggerData *trigger = ddl_event_data(fcinfo);
	const RenameStmt *rename = (const RenameStmt *) trigger->parsetree;

	if (IsBinaryUpgrade || !extension_is_supported())
		PG_RETURN_NULL();
	if (strcmp(trigger->event, "sql_drop") == 0)
		forget_dropped_schemas();
	else if (IsA(rename, RenameStmt))
		follow_schema(rename->subname, rename->newname);
	PG_RETURN_NULL();
}
