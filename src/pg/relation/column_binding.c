/*
 * Column binding: which field of a lake table a PostgreSQL column stands for.
 *
 * A field id follows renames in the lake, but a table that is dropped and
 * recreated assigns the same ids to other columns.  So ids are used only with
 * the table UUID that they were recorded for, and names are used otherwise.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/name_match.h"
#include "base/text.h"
#include "compute/hive_partition.h"
#include "data/column/stored_type.h"
#include "pg/config/option.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/text_format.h"
#include "pg/datum/adapters/duration.h"
#include "pg/datum/typemap.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/dataset.h"
#include "table/history.h"
#include "table/name_mapping.h"
#include "types/field_match.h"

#define ESCAPE_PREFIX "lakefdw"

/* What the error for a column without a field needs */
typedef struct MissingColumn
{
	ColumnScope scope;
	ColumnKey	key;

	/* If some files may have renamed the field: its new name, and such a file */
	const char *new_name;
	const char *location;
} MissingColumn;

static const LakeType string_type = {.kind = LAKE_STRING};
static const LakeType int_type = {.kind = LAKE_INT};
static const LakeType long_type = {.kind = LAKE_LONG};

/* Metadata columns, which are available in every table. */
static const LakeField reserved_fields[] = {
	{.id = LAKE_FIELD_FILE, .name = "_file", .type = &string_type},
	{.id = LAKE_FIELD_POS, .name = "_pos", .type = &long_type},
	{.id = LAKE_FIELD_SPEC_ID, .name = "_spec_id", .type = &int_type},
	{.id = LAKE_FIELD_ROW_ID, .name = "_row_id", .type = &long_type},
	{.id = LAKE_FIELD_SEQUENCE, .name = "_last_updated_sequence_number",
	.type = &long_type},
};

/*
 * Finds a field by name, ignoring case.  If several fields match, returns NULL
 * if missing_ok, and raises an error otherwise.
 */
static const LakeField *
find_folded(const LakeSchema *schema, const char *name,
			const char *relation_name, bool missing_ok)
{
	NameMatch	match = fields_match_name(schema->fields, schema->field_count, name, true);

	if (match.kind == NAME_AMBIGUOUS && !missing_ok)
		ereport(ERROR,
				errcode(ERRCODE_AMBIGUOUS_COLUMN),
				errmsg("column \"%s\" of foreign table \"%s\" matches both lake columns \"%s\" and \"%s\"",
					   name_from_lake(name), relation_name,
					   name_from_lake(schema->fields[match.index].name),
					   name_from_lake(schema->fields[match.rival].name)),
				errhint("Set the column_name option of the column."));
	return match.kind == NAME_MISSING || match.kind == NAME_AMBIGUOUS ?
		NULL : &schema->fields[match.index];
}

static const LakeField *
find_by_id(const LakeSchema *schema, int32 id)
{
	int			index = binding_field_index(schema, id);

	return index < 0 ? NULL : &schema->fields[index];
}

int
binding_field_index(const LakeSchema *schema, int32 id)
{
	lake_check_interrupts();
	for (int i = 0; i < schema->field_count; i++)
	{
		if (schema->fields[i].id == id)
			return i;
	}
	return -1;
}

/* Returns the metadata column with this name, or NULL. */
static const LakeField *
find_reserved(const char *name)
{
	for (size_t i = 0; i < lengthof(reserved_fields); i++)
	{
		if (strcmp(reserved_fields[i].name, name) == 0)
			return &reserved_fields[i];
	}
	return NULL;
}

/* Is this the name of a metadata column, here or in other engines? */
static bool
is_reserved_name(const char *name)
{
	return find_reserved(name) != NULL || strcmp(name, "_deleted") == 0 ||
		strcmp(name, "_partition") == 0;
}

const char *
binding_escape_name(const char *name)
{
	return is_reserved_name(name) ? psprintf(ESCAPE_PREFIX "%s", name) : name;
}

const char *
binding_unescape_name(const char *name)
{
	size_t		length = strlen(ESCAPE_PREFIX);

	return strncmp(name, ESCAPE_PREFIX, length) == 0 && is_reserved_name(name + length) ?
		name + length : name;
}

/* Returns the UTF-8 name to look for in the lake table. */
static const char *
lake_name(const ColumnKey *key)
{
	return key->column_name != NULL ? key->column_name :
		name_to_lake(key->attribute);
}

/* Is the column matched by field id rather than by name? */
static bool
uses_id(const ColumnScope *scope, const ColumnKey *key)
{
	return key->field_id >= 0 && scope->ids != FIELD_IDS_STALE &&
		!scope->table->format->binds_by_name;
}

/* Does the schema come from a sample of plain files? */
static bool
is_inferred(const LakeTable *table)
{
	return table->name_mapping != NULL && table->name_mapping->is_inferred;
}

bool
binding_is_unsampled(const ColumnScope *scope, const ColumnKey *key)
{
	if (scope->table == NULL || !is_inferred(scope->table))
		return false;

	/* The reader would not recognize a field by a truncated or replaced name. */
	if (key->column_name == NULL &&
		(strlen(key->attribute) >= NAMEDATALEN - MAX_MULTIBYTE_CHAR_LEN ||
		 strcmp(column_names_original(key->attribute), key->attribute) != 0))
		return false;
	for (int i = 0; i < scope->read->field_count; i++)
	{
		if (column_names_are_similar(lake_name(key), scope->read->fields[i].name))
			return false;
	}
	return true;
}

/* Adds the hint for a column without a field.  similar is the name of another field, or NULL. */
static int
errhint_no_field(const ColumnScope *scope, const char *similar)
{
	if (similar != NULL)
		return errhint("Perhaps you meant the lake column \"%s\".", name_from_lake(similar));
	if (is_inferred(scope->table))
		return errhint("Set the column_name option of the column.");
	return errhint("Use lake.sync_table() with drop_columns => true to update the foreign table.");
}

/* Reports a column without a field, suggesting a similar name if any. */
static pg_noinline void
throw_no_field(const ColumnScope *scope, const ColumnKey *key)
{
	NearestName match = {lake_name(key), NAME_MAX_EDITS};

	if (uses_id(scope, key))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("column \"%s\" of foreign table \"%s\" refers to field id %d, which does not exist in the lake table",
					   key->attribute, scope->relation_name, key->field_id),
				errhint("The lake column may have been dropped.  Use lake.sync_table() with drop_columns => true to update the foreign table."));
	for (int i = 0; i < scope->declared->field_count; i++)
		nearest_name_consider(&match, scope->declared->fields[i].name);
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("the lake table of foreign table \"%s\" has no column \"%s\"",
				   scope->relation_name, name_from_lake(match.wanted)),
			scope->ids != FIELD_IDS_STALE || scope->table->format->binds_by_name ? 0 :
			errdetail("The lake table was replaced, so columns are matched by name."),
			errhint_no_field(scope, match.best));
}

/*
 * Looks for an exact or escaped match, then for a metadata column.  A lower-case name
 * that does not come from the column_name option also matches in any case.  So does
 * any other name if the schema is inferred, because the first file decides the spelling.
 */
static const LakeField *
find_by_name(const ColumnScope *scope, const LakeSchema *schema,
			 const ColumnKey *key, bool missing_ok)
{
	const char *name = lake_name(key);
	const LakeField *field = lake_schema_find_name(schema, name);

	if (field == NULL && key->column_name == NULL)
		field = lake_schema_find_name(schema, binding_escape_name(name));
	if (field == NULL)
		field = find_reserved(name);
	if (field == NULL &&
		(is_inferred(scope->table) || (key->column_name == NULL && name_is_lower_case(name))))
		field = find_folded(schema, name, scope->relation_name, missing_ok);
	return field;
}

/* Looks up a column's field in one schema; returns NULL if it is absent. */
static const LakeField *
find_field(const ColumnScope *scope, const LakeSchema *schema,
		   const ColumnKey *key, bool missing_ok)
{
	if (format_is_text(scope->table->format))
		return lake_schema_find_name(schema, name_to_lake(key->attribute));
	return uses_id(scope, key) ? find_by_id(schema, key->field_id) :
		find_by_name(scope, schema, key, missing_ok);
}

/*
 * Finds the field in the declared schema, then in the schema being read.  Time
 * travel also searches all other schemas, newest first, because a column may
 * have been added after the version being read and dropped again since.
 */
static const LakeField *
search_field(const ColumnScope *scope, const ColumnKey *key, bool missing_ok)
{
	const LakeField *field = find_field(scope, scope->declared, key, missing_ok);

	if (field == NULL && scope->read != scope->declared)
		field = find_field(scope, scope->read, key, missing_ok);
	if (!scope->in_history)
		return field;
	for (int i = scope->table->schema_count - 1; field == NULL && i >= 0; i--)
		field = find_field(scope, scope->table->schemas[i], key, missing_ok);
	return field;
}

Oid
binding_composite_relid(Oid type_oid)
{
	Oid			element;

	while (OidIsValid(element = get_base_element_type(type_oid)))
		type_oid = element;
	return get_typ_typrelid(getBaseType(type_oid));
}

/* Does the lake type have a field for every attribute, at any depth? */
static bool
has_all_attributes(const LakeType *type, Oid type_oid)
{
	Oid			relid = binding_composite_relid(type_oid);
	TupleDesc	desc;

	if (!OidIsValid(relid))
		return true;
	while (type->kind == LAKE_LIST)
		type = type->fields[0].type;
	desc = lookup_rowtype_tupdesc_copy(get_rel_type_id(relid), -1);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const LakeField *member;

		if (attribute->attisdropped)
			continue;
		member = binding_find_member(type, NameStr(attribute->attname));
		if (member == NULL || !has_all_attributes(member->type, attribute->atttypid))
			return false;
	}
	return true;
}

/* Copies a field, requiring at each depth only what the schema does. */
static LakeField *
field_in_schema(const LakeField *field, const LakeSchema *schema)
{
	LakeField  *copy = palloc(sizeof *copy);
	LakeType   *type = palloc(sizeof *type);
	const LakeField *own = lake_schema_find_id(schema, field->id);

	*copy = *field;
	copy->required = own != NULL && own->required;
	if (own == NULL)
		return copy;
	*type = *field->type;
	type->fields = palloc_array(LakeField, type->field_count);
	for (int i = 0; i < type->field_count; i++)
		type->fields[i] = *field_in_schema(&field->type->fields[i], schema);
	copy->type = type;
	return copy;
}

/* typemap_lake_type() would repeat its notice about numeric in every query. */
static const LakeType *
declared_type(Form_pg_attribute attribute)
{
	return attribute->atttypid == NUMERICOID && attribute->atttypmod < 0 ? &string_type :
		typemap_lake_type(lake_current_arena(), attribute->atttypid, attribute->atttypmod, 0,
						  NameStr(attribute->attname));
}

/* Returns a copy of an untyped field that has the type of its column. */
static const LakeField *
with_declared_type(const LakeField *field, Form_pg_attribute attribute)
{
	List	   *options = GetForeignColumnOptions(attribute->attrelid, attribute->attnum);
	LakeField  *copy = palloc(sizeof *copy);

	*copy = *field;
	copy->type = declared_type(attribute);
	if (copy->type->kind == LAKE_LONG &&
		strings_equal(options_find(options, "inferred_type"), "bigint"))
		copy->type = &hive_inferred_long;
	if (copy->type->kind == LAKE_DOUBLE &&
		strings_equal(options_find(options, "inferred_type"), "double precision"))
		copy->type = &hive_inferred_double;
	return lake_type_is_nested(copy->type) ? field : copy;
}

/*
 * Widens an inferred field to the type of its column.  Otherwise a query would fail whenever the
 * files with the widest type are not in the sample.
 */
static const LakeField *
widen_inferred(const LakeField *field, Form_pg_attribute attribute)
{
	static const LakeType double_type = {
		.kind = LAKE_DOUBLE, .is_mixed = true, .reads_narrower = true
	};
	Oid			oid = attribute->atttypid;
	LakeField  *copy = palloc(sizeof *copy);

	field = duration_field(field, field->type, oid);
	*copy = *field;
	if (field->type->duration_unit != 0)
		return field;
	if (oid == FLOAT8OID)
		copy->type = &double_type;
	else if (oid == INT8OID || oid == TEXTOID || oid == BYTEAOID ||
			 (oid == NUMERICOID && typemap_decimal_scale(attribute->atttypmod) >= 0))
		copy->type = declared_type(attribute);

	/* Unlike other decimals, an unsigned type also accepts integers. */
	return stored_type_fits(field->type, copy->type) && !field->type->is_unsigned ? copy : field;
}

/* Does a promotion give other values than a cast?  See LakeType.reads_float_text. */
static bool
promotion_reparses(const LakeType *old, const LakeType *new)
{
	if (old->kind == LAKE_LIST && new->kind == LAKE_LIST)
		return promotion_reparses(old->fields[0].type, new->fields[0].type);
	return old->kind == LAKE_FLOAT && new->kind == LAKE_DOUBLE && new->reads_float_text;
}

/* Is the new type, or that of its elements, a wider form of the old one? */
static bool
is_widened(const LakeType *old, const LakeType *new)
{
	if (old->kind == LAKE_LIST && new->kind == LAKE_LIST)
		return is_widened(old->fields[0].type, new->fields[0].type);
	return lake_type_widens(old, new);
}

bool
binding_misreads(const LakeTable *table, const LakeType *stored, const LakeType *type)
{
	const HistoryOps *history = table->format->history;

	if (history == NULL || history->type_widens == NULL || stored->kind == LAKE_UNKNOWN)
		return false;
	if (stored->kind != type->kind || stored->kind == LAKE_DECIMAL)
		return !history->type_widens(stored, type);
	for (int i = 0; i < stored->field_count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		for (int j = 0; j < type->field_count; j++)
		{
			if (stored->fields[i].id == type->fields[j].id &&
				binding_misreads(table, stored->fields[i].type, type->fields[j].type))
				return true;
		}
	}
	return false;
}

/*
 * Returns the definition of the field to read the version's files with.  That
 * is the version's own, unless the column's type fits only a later promotion
 * (date to timestamp, for example), or fits one that converts values in its own
 * way.  A field that the version lacks is made optional, because its files have
 * no values for it.
 */
static const LakeField *
field_to_read(const ColumnScope *scope, const LakeField *field,
			  Form_pg_attribute attribute)
{
	const LakeField *version_field = find_by_id(scope->read, field->id);
	const LakeField *current;

	if (field->is_untyped)
		return with_declared_type(field, attribute);
	if (version_field == field && is_inferred(scope->table))
		return widen_inferred(field, attribute);
	if (version_field == field || find_reserved(field->name) == field)
		return field;

	/* A version from before a change of type has its values in another field. */
	if (version_field == NULL &&
		(current = table_replaced_field(lake_current_arena(), scope->table, scope->read,
										field->id)) != NULL)
		return current;

	/* Like columns, attributes have their declared names in every version. */
	if (version_field == NULL ||
		(OidIsValid(binding_composite_relid(attribute->atttypid)) &&
		 has_all_attributes(field->type, attribute->atttypid) &&
		 !binding_misreads(scope->table, version_field->type, field->type)))
		return field_in_schema(field, scope->read);
	current = find_by_id(scope->table->schema, field->id);

	/*
	 * Net changes back to this version include values that only the wider
	 * type holds.
	 */
	if (current != NULL && scope->any_version && is_widened(version_field->type, current->type) &&
		typemap_is_readable(current->type, attribute->atttypid, attribute->atttypmod))
		return field_in_schema(current, scope->read);
	if (current != NULL && promotion_reparses(version_field->type, current->type) &&
		typemap_is_readable(current->type, attribute->atttypid, attribute->atttypmod))
		return current;
	if (typemap_is_readable(version_field->type, attribute->atttypid,
							attribute->atttypmod))
		return version_field;
	return current == NULL || binding_misreads(scope->table, version_field->type, current->type) ?
		version_field : current;
}

/* Has the field with the column's id ever had the column's name? */
static bool
name_confirms_id(const ColumnScope *scope, const ColumnKey *key)
{
	for (int i = scope->table->schema_count - 1; i >= 0; i--)
	{
		const LakeField *field = find_by_name(scope, scope->table->schemas[i],
											  key, true);

		if (field != NULL && field->id == key->field_id)
			return true;
	}
	return false;
}

FieldIdState
binding_id_state(const LakeTable *table, const char *table_uuid)
{
	if (table->format->binds_by_name)
		return FIELD_IDS_STALE;
	if (table_uuid == NULL)
		return FIELD_IDS_UNVERIFIED;
	return table->uuid != NULL && text_equal_ignore_case(table->uuid, table_uuid) ?
		FIELD_IDS_VALID : FIELD_IDS_STALE;
}

const LakeField *
binding_find_field(const ColumnScope *scope, const ColumnKey *key,
				   bool missing_ok)
{
	const LakeField *field = search_field(scope, key, missing_ok);

	if (field == NULL && !missing_ok)
		throw_no_field(scope, key);
	if (field == NULL || key->field_id < 0 ||
		scope->ids != FIELD_IDS_UNVERIFIED || name_confirms_id(scope, key))
		return field;
	if (!missing_ok)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the lake table of foreign table \"%s\" may have been replaced",
					   scope->relation_name),
				errdetail("Field id %d of column \"%s\" belongs to a lake column with another name, and no table UUID is recorded.",
						  key->field_id, key->attribute),
				errhint("Set the column_name or field_id option of the column, or import the table again."));
	return NULL;
}

const LakeField *
binding_find_member(const LakeType *type, const char *attribute)
{
	int			index = struct_field_index(type, attribute);

	return index < 0 ? NULL : &type->fields[index];
}

void
binding_report_duplicate(const char *relation_name, const char *first,
						 const char *second, const LakeField *field)
{
	ereport(ERROR,
			errcode(ERRCODE_AMBIGUOUS_COLUMN),
			errmsg("columns \"%s\" and \"%s\" of foreign table \"%s\" both refer to lake column \"%s\"",
				   first, second, relation_name, name_from_lake(field->name)));
}

/*
 * A range of history, as lake.changes() reads it, can include files from before
 * a column became required.  A Delta table lists only its current schema, so no
 * column can be assumed to be in all files of a range.
 */
static const LakeField *
field_in_history(const ColumnScope *scope, const LakeField *field)
{
	for (int i = 0; field->required && i < scope->table->schema_count; i++)
	{
		if (scope->any_version || !lake_schema_guarantees(scope->table->schemas[i], field))
		{
			LakeField  *optional = palloc(sizeof *optional);

			*optional = *field;
			optional->required = false;
			return optional;
		}
	}
	return field;
}

/*
 * Table definitions are always read as of now, so a snapshot can see a column
 * without the version of the lake table that added it.
 */
static bool
is_altered_concurrently(Oid relid, AttrNumber attnum, bool since_first_snapshot)
{
	HeapTuple	tuple = SearchSysCacheCopyAttNum(relid, attnum);
	TransactionId xmin = HeapTupleHeaderGetXmin(tuple->t_data);

	return ActiveSnapshotSet() && !TransactionIdIsCurrentTransactionId(xmin) &&
		XidInMVCCSnapshot(xmin,
						  since_first_snapshot ? GetTransactionSnapshot() : GetActiveSnapshot());
}

void
binding_check_unaltered(const ColumnScope *scope, Oid relid, AttrNumber attnum)
{
	/* A newer active snapshot does not move the pin of an external table. */
	if (is_altered_concurrently(relid, attnum, IsolationUsesXactSnapshot()))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access to foreign table \"%s\" due to a concurrent change of column \"%s\"",
					   scope->relation_name, get_attname(relid, attnum, false)),
				errhint("The transaction might succeed if retried."));
}

/*
 * Returns a field that the schema lacks.  A mirror must take such a column from its source.  In
 * plain files it is null, and the reader rejects a file that has a field of this name.
 */
static const LakeField *
absent_field(const LakeTable *table, const ColumnKey *key, Form_pg_attribute attribute)
{
	LakeField  *field = palloc0(sizeof *field);
	const char *value = options_find(GetForeignColumnOptions(attribute->attrelid,
															 attribute->attnum),
									 "missing_value");

	if (value != NULL)
		field->initial_default = json_parse(lake_current_arena(),
											(LakeBytes) {(const uint8 *) value, strlen(value)},
											"missing_value");
	field->id = LAKE_MAX_USER_FIELD_ID - attribute->attnum;

	/* The values of a real field would be taken for ones of this type. */
	for (int i = 0; i < table->schema_count; i++)
	{
		if (lake_schema_find_id(table->schemas[i], field->id) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("the lake table of a mirror cannot use field id %d", field->id));
	}
	field->name = pstrdup(lake_name(key));
	field->type = declared_type(attribute);
	return field;
}

LakeField *
binding_extend_field(const LakeField *field, const LakeType *wanted, int32 id)
{
	const LakeType *old = field->type;
	LakeField  *copy = palloc(sizeof *copy);
	LakeType   *type = palloc(sizeof *type);

	*copy = *field;
	if (old->kind != wanted->kind || old->field_count > wanted->field_count)
		return copy;
	*type = *old;
	type->field_count = wanted->field_count;
	type->fields = palloc_array(LakeField, type->field_count);
	for (int i = 0; i < type->field_count; i++)
	{
		type->fields[i] = wanted->fields[i];
		if (i >= old->field_count)
			type->fields[i].id = id;
		else if (strcmp(old->fields[i].name, wanted->fields[i].name) == 0)
			type->fields[i] = *binding_extend_field(&old->fields[i], wanted->fields[i].type, id);
		else
			return copy;
	}
	copy->type = type;
	return copy;
}

void
binding_require_column(const LakeColumn *column)
{
	LakeErrorContext error_context;

	if (column->missing == NULL)
		return;
	lake_context_push(&error_context, OPENING_RELATION, column->missing->scope.relation_name);
	if (column->missing->new_name != NULL)
		column_names_report_renamed(column->name, column->missing->new_name,
									column->missing->location);
	throw_no_field(&column->missing->scope, &column->missing->key);
	lake_context_pop(&error_context);
}

void
binding_require_all(const LakeRelation *relation)
{
	for (int i = 0; i < relation->column_count; i++)
		binding_require_column(&relation->columns[i]);
}

/*
 * Marks a column as missing and returns true if another engine may have dropped its field.  That
 * must not fail the statements that use only other columns.  A mirror needs them all.
 */
static bool
mark_if_missing(const ColumnScope *scope, const LakeRelation *relation, const ColumnKey *key,
				LakeColumn *column)
{
	MissingColumn *missing;

	if (relation->is_replica || scope->table->format->commit_build == NULL ||
		search_field(scope, key, false) != NULL)
		return false;
	missing = palloc(sizeof *missing);
	*missing = (MissingColumn) {*scope, *key};
	column->missing = missing;
	return true;
}

/* Returns the field to read for an attribute, or NULL if it is missing, or raises an error. */
static const LakeField *
bind_column(const ColumnScope *scope, const LakeRelation *relation, Form_pg_attribute attribute,
			LakeColumn *column)
{
	ColumnKey	key = {.attribute = column->name};
	const LakeField *field;

	options_get_column(relation->relid, attribute->attnum, &key.column_name,
					   &key.field_id);
	if (relation->is_replica && key.field_id < 0 && key.column_name == NULL)
		return absent_field(scope->table, &key, attribute);
	field = binding_find_field(scope, &key, true);
	if (field == NULL && relation->is_replica && relation->selector.kind == LAKE_SELECT_CURRENT &&
		is_altered_concurrently(relation->relid, attribute->attnum, false))
		return absent_field(scope->table, &key, attribute);
	if (field == NULL && binding_is_unsampled(scope, &key))
		return absent_field(scope->table, &key, attribute);
	if (field == NULL)
		binding_check_unaltered(scope, relation->relid, attribute->attnum);
	if (field == NULL && relation->is_replica && uses_id(scope, &key) &&
		replica_table.has_own_rows(relation->relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lake table of mirror \"%s\" no longer has column \"%s\"",
					   scope->relation_name, key.attribute),
				errdetail("The column was dropped or converted by another engine, or after the backup that this database was restored from."),
				errhint("Call lake.abandon_mirror(), and read the cold rows through a new foreign table.  With the option as_of, it has the former columns."));
	if (field == NULL && mark_if_missing(scope, relation, &key, column))
		return NULL;
	if (field == NULL)
		field = binding_find_field(scope, &key, false);
	field = field_to_read(scope, field, attribute);

	/* Another role's ADD ATTRIBUTE reaches the lake only at the next refresh. */
	if (relation->is_replica && !has_all_attributes(field->type, attribute->atttypid))
		field = binding_extend_field(field, declared_type(attribute), LAKE_MAX_USER_FIELD_ID);
	return scope->in_history ? field_in_history(scope, field) : field;
}

/* Does a reader need more of a bound field than the schema's own, which can be NULL? */
static bool
needs_definition(const LakeRelation *relation, const LakeField *field, const LakeField *own)
{
	if (field->initial_default != NULL)
		return true;

	/* It checks each plain file against the column's name and type. */
	if (is_inferred(relation->table))
		return !field->is_untyped && field->id <= LAKE_MAX_USER_FIELD_ID;
	return own != NULL && (own->required > field->required || is_widened(own->type, field->type));
}

/*
 * Puts the fields as they are bound into the schema of a fixed version,
 * since a reader looks there for the columns that only a predicate uses.
 */
static void
extend_schema(LakeRelation *relation)
{
	LakeSchema *schema = palloc(sizeof *schema);

	*schema = *relation->schema;
	schema->fields = palloc_array(LakeField, schema->field_count + relation->column_count);
	for (int i = 0; i < schema->field_count; i++)
		schema->fields[i] = relation->schema->fields[i];
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeField *field = relation->columns[i].field;
		int			index;

		if (field == NULL)
			continue;
		index = binding_field_index(schema, field->id);
		if (!needs_definition(relation, field, index < 0 ? NULL : &schema->fields[index]))
			continue;
		if (index < 0)
			index = schema->field_count++;
		schema->fields[index] = *field;
		relation->schema = schema;
	}
}

bool
binding_lacks_fields(const LakeRelation *relation)
{
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeField *field = relation->columns[i].field;

		if (field != NULL && field->id == LAKE_MAX_USER_FIELD_ID - relation->columns[i].attnum)
			return true;
	}
	return false;
}

/* An inferred schema may have combined fields that the table's columns tell apart by case. */
static void
check_spellings(const LakeRelation *relation, const LakeColumn *column)
{
	for (const LakeColumn *other = relation->columns; other < column; other++)
	{
		if (other->field != NULL && other->field->id == column->field->id)
			binding_report_duplicate(relation->name, other->name, column->name, column->field);
	}
}

/* Marks the columns whose new name a field may be, so that only the queries that read them fail. */
static void
mark_renamed(LakeRelation *relation, const ColumnScope *scope, const LakeField *field)
{
	for (int i = 0; i < relation->column_count; i++)
	{
		LakeColumn *column = &relation->columns[i];
		const char *location = column->field == NULL ? NULL :
			dataset_find_renamed((const Dataset *) scope->table, column->field->id, field->id);
		MissingColumn *missing;

		if (location == NULL)
			continue;
		missing = palloc(sizeof *missing);
		*missing = (MissingColumn) {*scope, {0}, name_from_lake(field->name), location};
		column->missing = missing;
	}
}

/* Files that call user_id userId or customer would otherwise give the column nulls. */
static void
check_renamed(LakeRelation *relation, const ColumnScope *scope, const LakeField *field)
{
	const LakeColumn *similar = NULL;

	for (const LakeColumn *column = relation->columns;
		 column < relation->columns + relation->column_count; column++)
	{
		if (column->field == NULL)
			continue;
		if (column->field->id == field->id)
			return;
		if (column_names_look_alike(column->field->name, field->name) &&
			!column_names_are_similar(column->field->name, field->name))
			similar = column;
	}
	if (similar != NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("field \"%s\" has no column, but could be meant for column \"%s\"",
					   name_from_lake(field->name), similar->name),
				errhint("Add a column for the field to foreign table \"%s\".", relation->name));
	mark_renamed(relation, scope, field);
}

void
binding_bind_columns(LakeRelation *relation, const ColumnScope *scope,
					 TupleDesc descriptor)
{
	static const LakeType unknown_type = {.kind = LAKE_UNKNOWN};
	static const LakeField unknown_field = {.name = "", .type = &unknown_type};

	relation->column_count = descriptor->natts;
	relation->columns = palloc0(sizeof(LakeColumn) * descriptor->natts);
	for (int i = 0; i < descriptor->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(descriptor, i);
		LakeColumn *column = &relation->columns[i];

		column->attnum = attribute->attnum;
		if (attribute->attisdropped || compat_is_virtual_generated(attribute))
			continue;
		column->name = pstrdup(NameStr(attribute->attname));
		column->type_oid = attribute->atttypid;
		column->typmod = attribute->atttypmod;
		column->collation = attribute->attcollation;
		column->field = scope == NULL ? &unknown_field :
			bind_column(scope, relation, attribute, column);
		if (scope != NULL && column->field != NULL && is_inferred(scope->table))
			check_spellings(relation, column);
	}
	for (int i = 0; scope != NULL && is_inferred(scope->table) && i < scope->read->field_count; i++)
		check_renamed(relation, scope, &scope->read->fields[i]);
	for (int i = 0; i < relation->column_count; i++)
	{
		if (relation->columns[i].missing != NULL)
			relation->columns[i].field = NULL;
	}
	if (scope != NULL &&
		(relation->branch == NULL || is_inferred(scope->table) || binding_lacks_fields(relation)))
		extend_schema(relation);
}

void
binding_check_var(const Var *var, TupleDesc desc)
{
	Form_pg_attribute attribute;

	if (var->varattno <= 0)
		return;
	if (var->varattno > desc->natts)
		elog(ERROR, "attribute %d does not exist", var->varattno);
	attribute = TupleDescAttr(desc, var->varattno - 1);
	if (attribute->attisdropped)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("attribute %d of type %s has been dropped",
					   var->varattno, format_type_be(desc->tdtypeid)));
	if (attribute->atttypid != var->vartype)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("attribute %d of type %s has wrong type",
					   var->varattno, format_type_be(desc->tdtypeid)),
				errdetail("Table has type %s, but query expects %s.",
						  format_type_be(attribute->atttypid),
						  format_type_be(var->vartype)));
}
