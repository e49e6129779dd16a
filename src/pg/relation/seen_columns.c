/*
 * The record of the lake columns that a foreign table shows, and of those that it leaves out.
 *
 * Synchronization adds columns to tables that other roles can read.  So it must tell a new field
 * from one that the owner has hidden or never declared.
 *
 * Invariants:
 *
 * 1. A recorded field counts as shown only while the foreign table has a column for it.  So a
 *    column is hidden by any command that removes it.
 * 2. A field that is left out is recognized by its id, and by every name that it was seen with.
 *    Those names are kept when the field, or the whole lake table, is dropped.
 * 3. If such a field has vanished, any unknown field may be the same one, since some engines rename
 *    a column by replacing the schema.  Without a complete record, that holds for all of them.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heaptoast.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/bytes_map.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/seen_columns.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

#define RECORD_VERSION 1

/* The id of a name that no field had when the record was made */
#define NO_FIELD (-1)

/* The columns of lake_private.seen_columns */
enum
{
	RECORD_RELID,
	RECORD_RELATION,			/* set only in dumps */
	RECORD_FIELDS,
	RECORD_COLUMNS
};

typedef struct SeenField
{
	int32		id;
	const char *name;
	bool		is_shown;
} SeenField;

/* ---- sets of names and ids ---- */

static LakeBytes
name_key(const char *name)
{
	return text_as_bytes(psprintf("n%s", text_to_lower(lake_current_arena(), name)));
}

static LakeBytes
id_key(int32 id)
{
	return text_as_bytes(psprintf("i%d", id));
}

static BytesMap *
new_map(void)
{
	BytesMap   *map = palloc(sizeof *map);

	bytes_map_init(map, lake_current_arena());
	return map;
}

/* Returns false, and keeps the old value, if the key is present. */
static bool
map_add(BytesMap *map, LakeBytes key, const void *value)
{
	CHECK_FOR_INTERRUPTS();
	if (bytes_map_find(map, key) != NULL)
		return false;
	bytes_map_add(map, key, unconstify(void *, value));
	return true;
}

static void
add_field(SeenColumns *seen, int32 id, const char *name, bool is_shown)
{
	SeenField	field = {.id = id, .name = name, .is_shown = is_shown};

	seen->fields = lappend_copy(seen->fields, field);
}

/* ---- the stored form ---- */

const char *
seen_columns_format(const SeenColumns *seen)
{
	LakeJson   *root = json_new_object(lake_current_arena());
	LakeJson   *fields;

	json_add_int(root, "version", RECORD_VERSION);
	json_add_bool(root, "complete", seen->is_complete);
	json_add_bool(root, "late", seen->is_late);
	if (seen->uuid != NULL)
		json_add_string(root, "uuid", seen->uuid);
	fields = json_add_array(root, "fields");
	foreach_ptr(const SeenField, field, seen->fields)
	{
		LakeJson   *item = json_push_object(fields);

		json_add_int(item, "id", field->id);
		json_add_string(item, "name", field->name);
		json_add_bool(item, "shown", field->is_shown);
	}
	return json_to_cstring(lake_current_arena(), root);
}

SeenColumns *
seen_columns_parse(const char *json)
{
	LakeJson   *root = json_parse(lake_current_arena(), text_as_bytes(json), "record of columns");
	SeenColumns *seen = palloc0(sizeof *seen);
	LakeJson   *fields;
	size_t		count;

	if (json_get_int32(root, "version") != RECORD_VERSION)
		elog(ERROR, "record of columns has an unknown version");
	seen->is_complete = json_get_bool(root, "complete");
	seen->is_late = json_get_bool(root, "late");
	seen->uuid = json_find_string(root, "uuid");
	fields = json_get(root, "fields");
	count = json_array_count(fields, "fields");
	for (size_t i = 0; i < count; i++)
	{
		LakeJson   *item = json_array_at(fields, i);

		add_field(seen, json_get_int32(item, "id"), json_get_string(item, "name"),
				  json_get_bool(item, "shown"));
	}
	return seen;
}

/* Returns copies of a table's rows, of which there is at most one. */
static List *
find_rows(Relation rel, Oid relid)
{
	List	   *rows = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	row;

	ScanKeyInit(&key, RECORD_RELID + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	scan = systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true, SnapshotSelf, 1,
							  &key);
	while ((row = systable_getnext(scan)) != NULL)
		rows = lappend(rows, toast_flatten_tuple(row, RelationGetDescr(rel)));
	systable_endscan(scan);
	PopActiveSnapshot();
	return rows;
}

/* Returns the stored form of a table's record, or NULL. */
static const char *
find_record(Oid relid)
{
	Relation	rel = private_table_open("seen_columns", AccessShareLock);
	List	   *rows = find_rows(rel, relid);
	const char *json = NULL;
	bool		is_null;

	if (rows != NIL)
		json = TextDatumGetCString(heap_getattr(linitial(rows), RECORD_FIELDS + 1,
												RelationGetDescr(rel), &is_null));
	table_close(rel, AccessShareLock);
	return json;
}

bool
seen_columns_is_stored(Oid relid, const SeenColumns *seen)
{
	return strings_equal(find_record(relid), seen_columns_format(seen));
}

void
seen_columns_store(Oid relid, const SeenColumns *seen)
{
	Relation	rel;

	if (seen == NULL ? find_record(relid) == NULL : seen_columns_is_stored(relid, seen))
		return;
	rel = private_table_open("seen_columns", RowExclusiveLock);
	foreach_ptr(HeapTupleData, row, find_rows(rel, relid))
		extension_table_delete(rel, &row->t_self);
	if (seen != NULL)
	{
		Datum		values[RECORD_COLUMNS] = {
			[RECORD_RELID] = ObjectIdGetDatum(relid),
			[RECORD_FIELDS] = CStringGetTextDatum(seen_columns_format(seen))
		};
		bool		nulls[RECORD_COLUMNS] = {[RECORD_RELATION] = true};

		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

/* ---- reading a record ---- */

List *
seen_columns_keys(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *keys = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), i);
		ColumnKey	key = {.attribute = pstrdup(NameStr(attribute->attname))};

		if (attribute->attisdropped || compat_is_virtual_generated(attribute))
			continue;
		options_get_column(relid, attribute->attnum, &key.column_name, &key.field_id);
		keys = lappend_copy(keys, key);
	}
	table_close(rel, NoLock);
	return keys;
}

static const char *
lake_name_of(const ColumnKey *key)
{
	return key->column_name != NULL ? key->column_name :
		binding_escape_name(name_to_lake(key->attribute));
}

SeenColumns *
seen_columns_of_import(const char *uuid, const List *keys)
{
	SeenColumns *seen = palloc(sizeof *seen);

	*seen = (SeenColumns) {.is_complete = true, .uuid = uuid};
	foreach_ptr(const ColumnKey, key, keys)
		add_field(seen, key->field_id, lake_name_of(key), true);
	return seen;
}

SeenColumns *
seen_columns_read(Oid relid, const List *keys)
{
	const char *json = find_record(relid);
	SeenColumns *seen = json == NULL ? palloc0(sizeof *seen) : seen_columns_parse(json);
	BytesMap   *declared = new_map();

	seen->is_late |= json == NULL;
	foreach_ptr(const ColumnKey, key, keys)
	{
		if (!seen->is_complete)
			add_field(seen, NO_FIELD, lake_name_of(key), true);
		(void) map_add(declared, name_key(lake_name_of(key)), key);
		if (key->field_id >= 0)
			(void) map_add(declared, id_key(key->field_id), key);
	}
	foreach_ptr(SeenField, field, seen->fields)
	{
		if (bytes_map_find(declared, id_key(field->id)) == NULL &&
			bytes_map_find(declared, name_key(field->name)) == NULL)
			field->is_shown = false;
	}
	return seen;
}

/* ---- comparing it with a schema ---- */

static bool
has_same_ids(const SeenColumns *seen, const LakeTable *table)
{
	return !table->format->binds_by_name && strings_equal(seen->uuid, table->uuid);
}

/* Returns the SeenField, or NULL, for each field of a schema. */
static const SeenField **
match_fields(const SeenColumns *seen, const LakeTable *table, const LakeSchema *schema)
{
	const SeenField **matches = palloc_array(const SeenField *, schema->field_count + 1);
	BytesMap   *index = new_map();

	/* A name that is both left out and shown counts as left out. */
	foreach_ptr(const SeenField, field, seen->fields)
	{
		if (!field->is_shown)
			(void) map_add(index, name_key(field->name), field);
	}
	foreach_ptr(const SeenField, field, seen->fields)
	{
		(void) map_add(index, name_key(field->name), field);
		if (has_same_ids(seen, table))
			(void) map_add(index, id_key(field->id), field);
	}
	for (int i = 0; i < schema->field_count; i++)
	{
		matches[i] = bytes_map_find(index, id_key(schema->fields[i].id));
		if (matches[i] == NULL)
			matches[i] = bytes_map_find(index, name_key(schema->fields[i].name));
	}
	return matches;
}

/* Is every field that was left out still there, under its id or its name? */
static bool
finds_left_out_fields(const SeenColumns *seen, const LakeTable *table, const LakeSchema *schema)
{
	BytesMap   *present = new_map();

	for (int i = 0; i < schema->field_count; i++)
	{
		(void) map_add(present, name_key(schema->fields[i].name), schema);
		if (has_same_ids(seen, table))
			(void) map_add(present, id_key(schema->fields[i].id), schema);
	}
	foreach_ptr(const SeenField, field, seen->fields)
	{
		if (!field->is_shown && field->id != NO_FIELD &&
			bytes_map_find(present, id_key(field->id)) == NULL &&
			bytes_map_find(present, name_key(field->name)) == NULL)
			return false;
	}
	return true;
}

FieldVerdict *
seen_columns_judge(const SeenColumns *seen, const LakeTable *table, const LakeSchema *schema)
{
	FieldVerdict *verdicts = palloc_array(FieldVerdict, schema->field_count + 1);
	const SeenField **matches = match_fields(seen, table, schema);
	bool		is_certain = seen->is_complete && finds_left_out_fields(seen, table, schema);

	for (int i = 0; i < schema->field_count; i++)
	{
		if (matches[i] != NULL)
			verdicts[i] = matches[i]->is_shown ? FIELD_WAS_SHOWN : FIELD_WAS_LEFT_OUT;
		else
			verdicts[i] = is_certain ? FIELD_IS_NEW : FIELD_MAY_BE_HIDDEN;
	}
	return verdicts;
}

const ColumnKey *
seen_columns_find_exposed(const SeenColumns *seen, const List *keys, const LakeTable *table)
{
	const LakeSchema *schema = table->schema;
	const SeenField **matches = match_fields(seen, table, schema);

	for (int i = 0; has_same_ids(seen, table) && i < schema->field_count; i++)
	{
		if (matches[i] == NULL || matches[i]->is_shown || matches[i]->id != schema->fields[i].id ||
			strcmp(matches[i]->name, schema->fields[i].name) == 0)
			continue;
		foreach_ptr(const ColumnKey, key, keys)
		{
			if (key->field_id < 0 &&
				text_equal_ignore_case(lake_name_of(key), schema->fields[i].name))
				return key;
		}
	}
	return NULL;
}

void
seen_columns_inherit(SeenColumns *seen, const SeenColumns *former)
{
	BytesMap   *names = new_map();

	foreach_ptr(const SeenField, field, seen->fields)
		(void) map_add(names, name_key(field->name), field);
	foreach_ptr(const SeenField, field, former->fields)
	{
		if (!field->is_shown && map_add(names, name_key(field->name), field))
			add_field(seen, NO_FIELD, field->name, false);
	}
}

SeenColumns *
seen_columns_advance(const SeenColumns *seen, const LakeTable *table, const LakeSchema *schema,
					 const Bitmapset *bound)
{
	const FieldVerdict *verdicts = seen_columns_judge(seen, table, schema);
	const SeenField **matches = match_fields(seen, table, schema);
	SeenColumns *next = palloc(sizeof *next);

	*next = (SeenColumns) {.is_complete = true, .is_late = seen->is_late, .uuid = table->uuid};
	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		/*
		 * A column that has lost its field may still have the old name.
		 * Otherwise, invariant 1 applies.
		 */
		if (bms_is_member(i, bound))
			add_field(next, field->id, field->name, true);
		else if (verdicts[i] == FIELD_WAS_SHOWN)
			add_field(next, field->id, matches[i]->name, true);
		else if (verdicts[i] != FIELD_IS_NEW)
			add_field(next, field->id, field->name, false);
	}
	seen_columns_inherit(next, seen);
	return next;
}
