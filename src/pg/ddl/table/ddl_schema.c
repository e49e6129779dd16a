/*
 * Deriving the lake schema that results from a DDL command.
 *
 * Only what the command changed is carried over, so fields that the foreign
 * table does not declare are left alone.  A change that another engine has
 * already made in the lake needs no work.  Attributes of composite types follow
 * the same rules as columns.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/from_datum.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_cast.h"
#include "pg/ddl/table/ddl_schema.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* The fields of the table or of one struct, while they are being changed. */
typedef struct StructEdit
{
	const TableChange *table;
	TableChange *change;		/* the table, or a composite type within it */
	const char *path;			/* of the struct, or NULL for the table */
	bool		with_defaults;
	bool		allows_spatial;
	int			count;
	LakeField  *fields;
} StructEdit;

static const LakeType *follow_composite(const TableChange *table, const LakeType *type,
										Oid type_oid, const char *path);

static const char *
column_path(const StructEdit *edit, int index)
{
	const char *name = edit->change->after.columns[index].key.attribute;

	return edit->path == NULL ? name : psprintf("%s.%s", edit->path, name);
}

/* Copies a type so that its direct children can be changed. */
static LakeType *
copy_type(const LakeType *type)
{
	LakeType   *copy = palloc(sizeof *copy);

	*copy = *type;
	copy->fields = palloc_array(LakeField, type->field_count);
	for (int i = 0; i < type->field_count; i++)
		copy->fields[i] = type->fields[i];
	return copy;
}

bool
ddl_promote_field(LakeField *field, const LakeType *wanted)
{
	const LakeType *old = field->type;
	LakeType   *type;

	if (lake_type_widens(old, wanted))
	{
		field->initial_default = column_widen_default(field->initial_default, old, wanted);
		field->write_default = column_widen_default(field->write_default, old, wanted);
		field->type = wanted;
		return true;
	}
	if (!lake_type_is_nested(old))
		return lake_primitive_equal(old, wanted);
	if (old->kind != wanted->kind || old->field_count != wanted->field_count)
		return false;
	field->type = type = copy_type(old);
	for (int i = 0; i < type->field_count; i++)
	{
		if (strcmp(type->fields[i].name, wanted->fields[i].name) != 0 ||
			!ddl_promote_field(&type->fields[i], wanted->fields[i].type))
			return false;
	}
	return true;
}

/*
 * Makes a field a new one of the same name, for the values of a conversion.  Older files
 * then have no values for it, instead of values that have another type or meaning.
 */
static void
replace_field(const StructEdit *edit, int index, LakeField *field, const LakeField *wanted)
{
	const ColumnDefinition *before = &edit->change->before.columns[index];
	const ColumnDefinition *after = &edit->change->after.columns[index];

	if (row_writer_declared_type(field->type, before->type_oid) != field->type)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
					   after->key.attribute, edit->table->name),
				errdetail("The lake column has fields that its type does not declare, which would be lost."),
				errhint("Add the fields to the composite type first."));
	field->id = LAKE_NEW_FIELD;
	if (field->type->kind != LAKE_VARIANT || getBaseType(after->type_oid) != JSONBOID ||
		ddl_get_option(after->options, "lake_type") != NULL)
		field->type = wanted->type;
	field->initial_default = NULL;

	/* A variant cannot have a default. */
	field->write_default = field->type == wanted->type ? wanted->write_default : NULL;
}

/*
 * Returns the field that a column would get if it were new.  Only a table's own columns get the
 * lake types of extension_type.h.
 */
static LakeField
new_field(const StructEdit *edit, int index, bool keeps_strings)
{
	Oid			relid = edit->change->relid;
	LakeField	field = column_lake_field(relid, index + 1, column_path(edit, index),
										  edit->with_defaults);

	if (edit->path == NULL && !keeps_strings)
		column_use_extension_type(&field, relid, index + 1, edit->allows_spatial);
	return field;
}

/*
 * Returns the field that a retyped column needs.  Without USING, a string stays one if it can, and
 * so does a geometry that was declared as bytea.  Other engines may depend on their types.
 */
static LakeField
retyped_field(const StructEdit *edit, int index, const LakeField *field)
{
	const ColumnDefinition *before = &edit->change->before.columns[index];
	const ColumnDefinition *after = &edit->change->after.columns[index];
	bool		is_plain = after->using_clause == NULL;
	LakeField	wanted = new_field(edit, index, is_plain && field->type->kind == LAKE_STRING);

	if (is_plain && getBaseType(before->type_oid) == BYTEAOID &&
		extension_type_is_spatial(field->type, getBaseType(after->type_oid)))
		wanted.type = field->type;
	return wanted;
}

/* Gives a field the lake type of its retyped column. */
static void
change_type(const StructEdit *edit, int index, LakeField *field)
{
	const char *path = column_path(edit, index);
	const LakeField wanted = retyped_field(edit, index, field);
	LakeField	promoted = *field;
	bool		is_promotable = ddl_promote_field(&promoted, wanted.type) &&
		(edit->table->after.scope.table->format->promotes_types ||
	 strcmp(lake_type_text(lake_current_arena(), field->type),
			lake_type_text(lake_current_arena(), promoted.type)) == 0);

	if (edit->path == NULL)
		ddl_choose_conversion(edit->change, index, is_promotable);
	if (edit->change->after.columns[index].conversion != NULL)
		replace_field(edit, index, field, &wanted);
	else if (is_promotable)
		*field = promoted;
	else
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change the type of column \"%s\" of foreign table \"%s\"",
					   path, edit->table->name),
				errdetail("Lake type %s cannot be widened to %s.",
						  name_from_lake(lake_type_text(lake_current_arena(), field->type)),
						  name_from_lake(lake_type_text(lake_current_arena(), wanted.type))),
				errhint("Change the column to another composite type, with USING."));
}

/* Raises an error if another field has the name of a new or renamed one. */
static void
check_name(const StructEdit *edit, const LakeField *field)
{
	for (int i = 0; i < edit->count; i++)
	{
		if (&edit->fields[i] != field && strcmp(edit->fields[i].name, field->name) == 0)
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_COLUMN),
					errmsg("column \"%s\" already exists in the lake table of foreign table \"%s\"",
						   name_from_lake(field->name), edit->table->name));
	}
}

/* Applies the changes of a column that existed before the command. */
static void
alter_field(const StructEdit *edit, int index, LakeField *field)
{
	const ColumnDefinition *before = &edit->change->before.columns[index];
	const ColumnDefinition *after = &edit->change->after.columns[index];

	if (strcmp(before->key.attribute, after->key.attribute) != 0)
	{
		field->name = edit->path == NULL ? column_lake_name(after->key.attribute) :
			name_to_lake(after->key.attribute);
		check_name(edit, field);
	}
	if (ddl_retypes_column(edit->change, index))
		change_type(edit, index, field);
	else
		field->type = follow_composite(edit->table, field->type, after->type_oid,
									   column_path(edit, index));
	if (edit->path == NULL && before->not_null && !after->not_null)
		field->required = false;
	if (edit->with_defaults && !equal(before->default_value, after->default_value))
		field->write_default = column_write_default(edit->change->relid, index + 1, field->type);
	if (!strings_equal(before->comment, after->comment))
		field->doc = after->comment == NULL ? NULL : name_to_lake(after->comment);
}

static LakeField *
add_field(StructEdit *edit, int index)
{
	LakeField  *field = &edit->fields[edit->count++];

	*field = new_field(edit, index, false);
	field->required = false;
	if (edit->path != NULL)
		field->name = name_to_lake(edit->change->after.columns[index].key.attribute);
	check_name(edit, field);
	return field;
}

static bool
is_bound_to(const ColumnDefinition *column, const LakeField *field)
{
	return column->field != NULL && column->field->id == field->id;
}

/*
 * Has the command dropped the field's column?  Another column keeps the field,
 * unless it is new and merely reuses the name.
 */
static bool
is_dropped(const TableChange *change, const LakeField *field)
{
	bool		result = false;

	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (is_bound_to(after, field) && (before->is_stored || after->key.field_id >= 0))
			return false;
		result |= is_bound_to(before, field) && !after->is_stored;
	}
	return result;
}

/* A column that comes with its own values is ordinary, even if it is named _pos. */
static bool
is_metadata_column(const ColumnDefinition *column)
{
	return column->field != NULL && column->field->id > LAKE_MAX_USER_FIELD_ID &&
		(column->options != NIL || (column->default_value == NULL && column->generation == NULL));
}

/* Builds edit->fields from the old ones.  For bound, see ddl_derive_schema(). */
static void
edit_fields(StructEdit *edit, const LakeField *old, int old_count, LakeField **bound)
{
	const TableChange *change = edit->change;

	edit->fields = palloc_array(LakeField, old_count + change->column_count);
	for (int i = 0; i < old_count; i++)
	{
		if (!is_dropped(change, &old[i]))
			edit->fields[edit->count++] = old[i];
	}
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *after = &change->after.columns[i];
		bool		is_new = !change->before.columns[i].is_stored;

		bound[i] = NULL;
		if (!after->is_stored || is_metadata_column(after))
			continue;
		for (int j = 0; j < edit->count; j++)
		{
			if (is_bound_to(after, &edit->fields[j]))
				bound[i] = &edit->fields[j];
		}
		if (bound[i] != NULL && !is_new)
			alter_field(edit, i, bound[i]);
		else if (bound[i] == NULL && is_new && after->key.field_id < 0)
			bound[i] = add_field(edit, i);
		else if (is_new && edit->path != NULL && ddl_may_reuse_name(change) &&
				 managed_is_recorded(&edit->table->after.parsed))
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_COLUMN),
					errmsg("field \"%s\" already exists in the lake table of foreign table \"%s\"",
						   column_path(edit, i), edit->table->name),
					errdetail("It may hold the values of an attribute that another role has dropped."),
					errhint("Choose another name.  To show those values, set the option schema_changes to 'local' for this command."));
	}
}

/* Binds attributes to the members of a type; a renamed one keeps its member. */
static void
bind_members(TableChange *change, const LakeType *type)
{
	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *before = &change->before.columns[i];
		ColumnDefinition *after = &change->after.columns[i];

		after->key.field_id = -1;
		if (before->is_stored)
			before->field = binding_find_member(type, before->key.attribute);
		if (after->is_stored)
			after->field = before->field != NULL ? before->field :
				binding_find_member(type, after->key.attribute);
	}
}

/* Is the result of an edit still a map with the same key? */
static bool
keeps_map(const StructEdit *edit, const LakeType *map)
{
	const LakeSchema old_key = {.field_count = 1, .fields = map->fields};
	const LakeSchema new_key = {.field_count = 1, .fields = edit->fields};

	return edit->count == 2 && lake_schema_equal(&old_key, &new_key) &&
		edit->fields[1].id == map->fields[1].id &&
		strcmp(edit->fields[1].name, map->fields[1].name) == 0;
}

/* Returns a lake type with the changes of the composite types in type_oid. */
static const LakeType *
follow_composite(const TableChange *table, const LakeType *type, Oid type_oid,
				 const char *path)
{
	Oid			relid = binding_composite_relid(type_oid);
	StructEdit	edit = {.table = table, .path = path};
	TableChange *change;
	LakeType   *copy;

	check_stack_depth();
	if (!OidIsValid(relid) || !lake_type_is_nested(type))
		return type;
	copy = copy_type(type);
	if (type->kind == LAKE_LIST)
	{
		copy->fields[0].type = follow_composite(table, type->fields[0].type, type_oid, path);
		return copy;
	}
	edit.change = change = ddl_read_change(relid, table->start);
	bind_members(change, type);
	edit_fields(&edit, type->fields, type->field_count,
				palloc_array(LakeField *, change->column_count));
	if (type->kind == LAKE_MAP ? !keeps_map(&edit, type) : edit.count == 0 && type->field_count > 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot change the attributes of column \"%s\" of foreign table \"%s\"",
					   path, table->name),
				type->kind == LAKE_MAP ?
				errdetail("Only the value type of a map can change.") :
				errdetail("A struct must have at least one field."));
	copy->fields = edit.fields;
	copy->field_count = edit.count;
	return copy;
}

LakeSchema *
ddl_derive_schema(TableChange *change, int format_version, LakeField **fields)
{
	const LakeSchema *old = change->after.scope.table->schema;
	const TableFormat *format = change->after.scope.table->format;
	StructEdit	edit = {
		.table = change, .change = change,
		.with_defaults = format_version >= format->field_defaults_since,
		.allows_spatial = format_has_spatial_types(format, format_version)
	};
	LakeSchema *schema = palloc(sizeof *schema);

	edit_fields(&edit, old->fields, old->field_count, fields);
	if (edit.count == 0 && old->field_count > 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot drop column \"%s\" of foreign table \"%s\"",
					   name_from_lake(old->fields[0].name), change->name),
				errdetail("A lake table must have at least one column."));
	*schema = *old;
	schema->fields = edit.fields;
	schema->field_count = edit.count;
	return schema;
}
