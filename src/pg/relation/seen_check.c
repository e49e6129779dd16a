/*
 * Keeping a rename in the lake from showing what a foreign table's grantees may not read.
 *
 * A foreign table finds its lake table by name, and so follows one that is dropped and created
 * again, as many jobs do.  But if the name passes to a table or column that the schema knows under
 * another one, statements fail until the owner or synchronization has decided what to map.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/text.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/seen_check.h"
#include "pg/relation/seen_columns.h"
#include "pg/relation/seen_tables.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/grant_limit.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/runtime_pg.h"

/* A version of a lake table's schema for which a foreign table has passed check_names() */
typedef struct CheckedTable
{
	Oid			relid;
	uint64		digest;			/* see schema_digest() */
} CheckedTable;

/* Spares most statements the reading of a record.  The index is a remainder of the OID. */
static CheckedTable checked_tables[127];

/* A foreign table for which scan_neighbors() has found nothing */
typedef struct LoneTable
{
	Oid			relid;
	uint64		catalog_changes;
	char		uuid[40];
} LoneTable;

/* Spares the statements on a replaced table that scan.  It is indexed like checked_tables. */
static LoneTable lone_tables[127];

/* Counts the changes to relations and their options.  It is 0 until we have begun to count. */
static uint64 catalog_changes = 0;

/* Relation cache callback */
static void
count_change(Datum arg, Oid relid)
{
	catalog_changes++;
}

/* Returns the other foreign tables of a table's schema and server that are bound to a UUID. */
static List *
scan_neighbors(Oid relid, const char *uuid)
{
	List	   *neighbors = NIL;

	foreach_oid(other, foreign_tables_list(GetForeignServerIdByRelId(relid)))
	{
		const char *own;

		if (other == relid || get_rel_namespace(other) != get_rel_namespace(relid) ||
			!SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(other)))
			continue;
		own = options_find(GetForeignTable(other)->options, "table_uuid");
		if (own != NULL && text_equal_ignore_case(own, uuid))
			neighbors = lappend_oid(neighbors, other);
	}
	return neighbors;
}

/* Like scan_neighbors(), but remembers an empty result. */
static List *
find_neighbors(Oid relid, const char *uuid)
{
	LoneTable  *lone = &lone_tables[relid % lengthof(lone_tables)];
	LoneTable	found = {.relid = relid};
	List	   *neighbors;

	if (catalog_changes == 0)
	{
		relcache_listen(count_change);
		catalog_changes = 1;
	}
	if (lone->relid == relid && lone->catalog_changes == catalog_changes &&
		strcmp(lone->uuid, uuid) == 0)
		return NIL;
	found.catalog_changes = catalog_changes;
	strlcpy(found.uuid, uuid, sizeof found.uuid);
	neighbors = scan_neighbors(relid, uuid);
	if (neighbors == NIL)
		*lone = found;
	return neighbors;
}

bool
seen_as_other_table(Oid relid, const LakeTableOptions *options, const char *uuid)
{
	SeenPlace	place = seen_place_of(relid, options);

	foreach_ptr(const SeenTable, table, seen_tables_with_uuid(place.server, uuid))
	{
		if (strcmp(table->place.schema, place.schema) == 0 &&
			(table->state == SEEN_LEFT_OUT || !seen_idents_equal(table->place.ident, place.ident)))
			return true;
	}
	foreach_oid(other, find_neighbors(relid, uuid))
	{
		LakeTableOptions others;

		options_parse_identity(GetForeignTable(other)->options, &others);
		if (!seen_idents_equal(options_ident(&others), place.ident))
			return true;
	}
	return false;
}

/* Does another foreign table have each of a table's columns, and each of its grants? */
static bool
shows_as_much(Oid other, Oid relid)
{
	foreach_ptr(const ColumnKey, key, seen_columns_keys(relid))
	{
		if (get_attnum(other, key->attribute) == InvalidAttrNumber ||
			(key->column_name != NULL &&
			 strcmp(key->column_name, name_to_lake(key->attribute)) != 0))
			return false;
	}
	return grant_limit_covers(other, relid);
}

/* Checks a foreign table that was bound to another UUID than the one that its name now has. */
static void
check_replacement(Oid relid, const LakeTableOptions *options, const char *uuid)
{
	if (!seen_as_other_table(relid, options, uuid))
		return;
	foreach_oid(other, find_neighbors(relid, uuid))
	{
		if (shows_as_much(other, relid))
			return;
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("another lake table has been renamed to \"%s\"",
				   name_from_lake(options_table_name(options))),
			errdetail("Foreign table \"%s\" would show it to roles that may not read it.",
					  get_rel_name(relid)),
			errhint("Call lake.sync_namespace() to follow the rename.  To map that table instead, set the option table_uuid to %s.",
					quote_literal_cstr(name_from_lake(uuid))));
}

/* Checks a foreign table that is bound only by names.  Returns whether its record is up to date. */
static bool
check_names(Oid relid, const LakeTableOptions *options, const LakeTable *table,
			const SeenColumns *seen, const List *keys)
{
	const ColumnKey *exposed;

	if (seen->uuid != NULL && !text_equal_ignore_case(seen->uuid, table->uuid))
	{
		check_replacement(relid, options, table->uuid);
		return false;
	}
	exposed = seen_columns_find_exposed(seen, keys, table);
	if (exposed != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("a lake column that foreign table \"%s\" leaves out has been renamed to \"%s\"",
					   get_rel_name(relid), exposed->attribute),
				errhint("Set the column's option column_name to the lake column that it should show."));
	return true;
}

/* Checks a foreign table that names a UUID.  Returns true if it needs check_names() instead. */
static bool
check_uuid(Oid relid, const LakeTableOptions *options, const LakeTable *table)
{
	if (table->uuid == NULL || options->metadata_location != NULL)
		return false;
	if (options->table_uuid != NULL && !text_equal_ignore_case(options->table_uuid, table->uuid))
		check_replacement(relid, options, table->uuid);
	return options->table_uuid == NULL;
}

/* Hashes all that check_names() reads of a lake table.  Not every format numbers its schemas. */
static uint64
schema_digest(const LakeTable *table)
{
	uint64		digest = hash_bytes_extended((const unsigned char *) table->uuid,
											 (int) strlen(table->uuid), 0);

	for (int i = 0; i < table->schema->field_count; i++)
	{
		const LakeField *field = &table->schema->fields[i];

		digest = hash_bytes_extended((const unsigned char *) field->name, (int) strlen(field->name),
									 hash_combine64(digest, (uint32) field->id));
	}
	return digest;
}

void
seen_check_table(Oid relid, const LakeTableOptions *options, const LakeTable *table)
{
	CheckedTable *checked = &checked_tables[relid % lengthof(checked_tables)];
	uint64		digest;
	List	   *keys;

	/* The first update script opens tables before the records exist. */
	if (!extension_is_supported() || !check_uuid(relid, options, table))
		return;
	digest = schema_digest(table);
	if (checked->relid == relid && checked->digest == digest)
		return;
	keys = seen_columns_keys(relid);
	if (check_names(relid, options, table, seen_columns_read(relid, keys), keys))
		*checked = (CheckedTable) {.relid = relid, .digest = digest};
}

void
seen_check_altered(Oid relid, const LakeTableOptions *options, const LakeTable *table,
				   const SeenColumns *seen, const List *keys)
{
	if (check_uuid(relid, options, table))
		(void) check_names(relid, options, table, seen, keys);
}
