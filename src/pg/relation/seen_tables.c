/*
 * The record of the lake tables that each schema maps, leaves out, or used to map.
 *
 * lake.sync_namespace() imports only tables that are new to a schema, because default privileges
 * would let other roles read any others.  A table is recognized by its UUID after a rename, and by
 * its name after a replacement.  A row outlives its foreign table, so no command that removes one
 * from the schema needs to be followed.  The exception is a managed table, which gets a row only
 * when it leaves its lake table behind.
 *
 * The rows identify servers and schemas by name, so that they can be dumped.  Event triggers keep
 * those names current.  The row with an empty table name stands for the namespace itself.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/text.h"
#include "pg/relation/seen_columns.h"
#include "pg/relation/seen_tables.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/grant_limit.h"
#include "pg/util/runtime_pg.h"

#define SEEN_TABLES "seen_tables"

/* The columns of lake_private.seen_tables */
enum
{
	SEEN_SERVER,
	SEEN_SCHEMA,
	SEEN_NAMESPACE,
	SEEN_NAME,
	SEEN_STATE,
	SEEN_UUID,
	SEEN_GRANTS,
	SEEN_FIELDS,
	SEEN_COLUMNS
};

SeenPlace
seen_place_of(Oid relid, const LakeTableOptions *options)
{
	SeenPlace	place = {
		.server = GetForeignServer(GetForeignServerIdByRelId(relid))->servername,
		.schema = get_namespace_name(get_rel_namespace(relid)),
		.ident = options_ident(options)
	};

	return place;
}

bool
seen_idents_equal(TableIdent a, TableIdent b)
{
	return strings_equal(a.name_space, b.name_space) && strings_equal(a.name, b.name);
}

/* ---- reading ---- */

/* Returns a UUID as it is stored. */
static const char *
stored_uuid(const char *uuid)
{
	return uuid == NULL ? NULL : name_from_lake(text_to_lower(lake_current_arena(), uuid));
}

static SeenTable
read_row(Relation rel, HeapTuple row)
{
	SeenTable	table = {.tid = row->t_self};
	Datum		values[SEEN_COLUMNS];
	bool		nulls[SEEN_COLUMNS];

	heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	table.place.server = NameStr(*DatumGetName(values[SEEN_SERVER]));
	table.place.schema = TextDatumGetCString(values[SEEN_SCHEMA]);
	table.place.ident.name_space = name_to_lake(TextDatumGetCString(values[SEEN_NAMESPACE]));
	table.place.ident.name = name_to_lake(TextDatumGetCString(values[SEEN_NAME]));
	table.state = (SeenState) DatumGetInt16(values[SEEN_STATE]);
	if (!nulls[SEEN_UUID])
		table.uuid = name_to_lake(TextDatumGetCString(values[SEEN_UUID]));
	if (!nulls[SEEN_GRANTS])
		table.grants = TextDatumGetCString(values[SEEN_GRANTS]);
	if (!nulls[SEEN_FIELDS])
		table.columns = TextDatumGetCString(values[SEEN_FIELDS]);
	return table;
}

/* Returns the SeenTables with a value in an index, of one server unless that is NULL. */
static List *
find_tables(const char *server, const char *index, const char *value)
{
	Relation	rel = private_table_open(SEEN_TABLES, AccessShareLock);
	List	   *tables = NIL;

	foreach_ptr(HeapTupleData, row, extension_table_find(rel, index, value))
	{
		SeenTable	table = read_row(rel, row);

		if (server == NULL || strcmp(table.place.server, server) == 0)
			tables = lappend_copy(tables, table);
	}
	table_close(rel, AccessShareLock);
	return tables;
}

List *
seen_tables_at(SeenPlace place)
{
	const char *name = name_from_lake(place.ident.name);
	List	   *tables = NIL;

	foreach_ptr(SeenTable, table, find_tables(place.server, "seen_tables_name", name))
	{
		if (strcmp(table->place.schema, place.schema) == 0 &&
			seen_idents_equal(table->place.ident, place.ident))
			tables = lappend(tables, table);
	}
	return tables;
}

List *
seen_tables_in_schema(const char *server, const char *schema)
{
	return find_tables(server, "seen_tables_schema", schema);
}

List *
seen_tables_with_uuid(const char *server, const char *uuid)
{
	if (uuid == NULL || uuid[0] == '\0')
		return NIL;
	return find_tables(server, "seen_tables_uuid", stored_uuid(uuid));
}

bool
seen_namespace_is_known(SeenPlace place)
{
	place.ident.name = "";
	return seen_tables_at(place) != NIL;
}

/* ---- writing ---- */

/* Leaves a row that a concurrent transaction is replacing to that one, instead of waiting. */
static void
delete_row(SeenTable *table)
{
	Relation	rel = private_table_open(SEEN_TABLES, RowExclusiveLock);

	(void) extension_table_try_delete(rel, &table->tid);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

static void
insert_row(const SeenTable *table)
{
	Relation	rel = private_table_open(SEEN_TABLES, RowExclusiveLock);
	const char *texts[SEEN_COLUMNS] = {
		[SEEN_SCHEMA] = table->place.schema,
		[SEEN_NAMESPACE] = name_from_lake(table->place.ident.name_space),
		[SEEN_NAME] = name_from_lake(table->place.ident.name),
		[SEEN_UUID] = stored_uuid(table->uuid),
		[SEEN_GRANTS] = table->grants,
		[SEEN_FIELDS] = table->columns
	};
	Datum		values[SEEN_COLUMNS] = {
		[SEEN_SERVER] = DirectFunctionCall1(namein, CStringGetDatum(table->place.server)),
		[SEEN_STATE] = Int16GetDatum((int16) table->state)
	};
	bool		nulls[SEEN_COLUMNS];

	for (int i = 0; i < SEEN_COLUMNS; i++)
	{
		nulls[i] = texts[i] == NULL && i != SEEN_SERVER && i != SEEN_STATE;
		if (texts[i] != NULL)
			values[i] = CStringGetTextDatum(texts[i]);
	}
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
seen_tables_store(const SeenTable *table)
{
	bool		is_former = table->state == SEEN_FORMER;
	bool		is_stored = false;

	foreach_ptr(SeenTable, old, seen_tables_at(table->place))
	{
		bool		is_same = strings_equal(stored_uuid(old->uuid), stored_uuid(table->uuid));
		bool		is_outdated;

		if (old->state == SEEN_FORMER)
			is_outdated = is_former ? !is_same : is_same && table->state == SEEN_MAPPED;
		else
			is_outdated = !is_former && (!is_same || old->state != table->state);
		if (is_outdated)
			delete_row(old);
		else if (!is_former && old->state != SEEN_FORMER)
			is_stored = true;
	}
	if (!is_stored)
		insert_row(table);
}

void
seen_tables_forget(SeenPlace place)
{
	foreach_ptr(SeenTable, old, seen_tables_at(place))
	{
		if (old->state != SEEN_FORMER)
			delete_row(old);
	}
}

SeenTable *
seen_tables_describe(Oid relid, SeenPlace place, const char *uuid)
{
	SeenTable  *table = palloc0(sizeof *table);

	table->place = place;
	table->state = SEEN_FORMER;
	table->uuid = uuid == NULL ? "" : uuid;
	table->grants = grant_limit_describe(relid);
	table->columns = seen_columns_format(seen_columns_read(relid, seen_columns_keys(relid)));
	return table;
}

void
seen_namespace_store(SeenPlace place)
{
	place.ident.name = "";
	seen_tables_store(&(SeenTable) {.place = place, .state = SEEN_MAPPED, .uuid = ""});
}

void
seen_tables_rename_schema(const char *from, const char *to)
{
	foreach_ptr(SeenTable, table, seen_tables_in_schema(NULL, from))
	{
		delete_row(table);
		table->place.schema = to;
		if (to != NULL)
			insert_row(table);
	}
}
