/*
 * Recording which lake tables and columns DDL commands have mapped or left out.
 *
 * seen_tables.c and seen_columns.c explain the records.  A restore makes none, because it must not
 * read the lake.  They arrive with the dump's data, and are treated as unknown until then.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "base/text.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/csv_json/text_format.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/ddl_seen.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/seen_check.h"
#include "pg/relation/seen_columns.h"
#include "pg/relation/seen_tables.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* ---- foreign tables ---- */

SeenColumns *
ddl_seen_columns(const TableChange *change, const TableDefinition *definition)
{
	List	   *keys = NIL;

	for (int i = 0; i < change->column_count; i++)
	{
		if (definition->columns[i].is_stored)
			keys = lappend(keys, &definition->columns[i].key);
	}
	return seen_columns_read(change->relid, keys);
}

Bitmapset *
ddl_bound_fields(const TableChange *change)
{
	Bitmapset  *bound = NULL;

	for (int i = 0; i < change->column_count; i++)
	{
		const LakeField *field = change->after.columns[i].field;
		int			index = field == NULL ? -1 :
			binding_field_index(change->after.scope.declared, field->id);

		if (index >= 0)
			bound = bms_add_member(bound, index);
	}
	return bound;
}

/* Has ddl_bind() found a schema of its own?  That of CSV files just repeats the columns. */
static bool
has_schema(const TableChange *change)
{
	const LakeTable *table = change->after.scope.table;

	return change->after.error == NULL && table != NULL && !format_is_text(table->format);
}

static SeenColumns *
advance(const TableChange *change, const SeenColumns *seen)
{
	return seen_columns_advance(seen, change->after.scope.table, change->after.scope.declared,
								ddl_bound_fields(change));
}

/*
 * Records that the schema maps a lake table.  A fixed version does not stand for the table.  A
 * managed one usually goes with its foreign table, and managed_table.c records it if it does not.
 */
static void
record_table(Oid relid, const char *uuid)
{
	SeenTable	seen = {.state = SEEN_MAPPED, .uuid = uuid == NULL ? "" : uuid};
	LakeTableOptions options;

	options_get_table(relid, &options);
	if (managed_is_recorded(&options) || options.metadata_location != NULL ||
		options.selector.kind != LAKE_SELECT_CURRENT ||
		get_rel_persistence(relid) == RELPERSISTENCE_TEMP)
		return;
	seen.place = seen_place_of(relid, &options);
	seen_tables_store(&seen);
}

/* Likewise after ddl_bind().  No catalog lists plain files, or a path that has no table. */
static void
record_mapping(const TableChange *change)
{
	const LakeTable *table = change->after.scope.table;

	if (ddl_get_option(change->after.options, "format") == NULL ||
		(table != NULL && table->format->commit_build != NULL))
		record_table(change->relid, table == NULL ? NULL : table->uuid);
}

void
ddl_seen_created(const TableChange *change, bool imports_columns)
{
	const SeenColumns first = {.is_complete = imports_columns};

	/*
	 * A table that was dropped without an event trigger can have had this
	 * OID.
	 */
	if (session_restores_dump())
	{
		seen_columns_store(change->relid, NULL);
		return;
	}
	seen_columns_store(change->relid, has_schema(change) ? advance(change, &first) : &first);
	record_mapping(change);
}

/* Has the command itself chosen the lake table? */
static bool
chooses_table(const TableChange *change)
{
	const LakeTableOptions *before = &change->before.parsed;
	const LakeTableOptions *after = &change->after.parsed;

	return !seen_idents_equal(options_ident(before), options_ident(after)) ||
		!strings_equal(before->table_uuid, after->table_uuid);
}

/* Synchronization has made this check before it issues any command. */
void
ddl_seen_check(const TableChange *change)
{
	List	   *keys = NIL;

	/* The first update script alters tables before the records exist. */
	if (!extension_is_supported())
		return;
	if (!has_schema(change) || ddl_is_following_lake() || chooses_table(change))
		return;
	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (before->is_stored && after->is_stored &&
			!ddl_sets_option(before->options, after->options, "column_name") &&
			!ddl_sets_option(before->options, after->options, "field_id"))
			keys = lappend(keys, &before->key);
	}
	seen_check_altered(change->relid, &change->after.parsed, change->after.scope.table,
					   ddl_seen_columns(change, &change->before), keys);
}

void
ddl_seen_altered(const TableChange *change)
{
	/* The first update script alters tables before the records exist. */
	if (!has_schema(change) || !extension_is_supported())
		return;
	seen_columns_store(change->relid, advance(change, ddl_seen_columns(change, &change->before)));
	record_mapping(change);
}

void
ddl_seen_dropped(void)
{
	/* Our own update script may not have created the table yet. */
	if (creating_extension || !extension_is_supported())
		return;
	foreach_ptr(const ObjectAddress, object, ddl_event_objects(EVENT_DROPPED))
	{
		if (object->classId == RelationRelationId && object->objectSubId == 0)
			seen_columns_store(object->objectId, NULL);
	}
}

/* ---- IMPORT FOREIGN SCHEMA ---- */

void
ddl_seen_imported(const List *relids)
{
	foreach_oid(relid, relids)
	{
		const char *uuid;

		if (!is_lake_foreign_table(relid))
			continue;
		uuid = options_find(GetForeignTable(relid)->options, "table_uuid");
		seen_columns_store(relid, seen_columns_of_import(uuid, seen_columns_keys(relid)));
		record_table(relid, uuid);
	}
}
