/*
 * Giving the lake table of a mirror the columns of its foreign table.
 *
 * Any number of commands can have changed the source since the last refresh, and none of them
 * could be refused.  So this compares definitions, and finds a way around whatever ALTER FOREIGN
 * TABLE would reject.
 *
 * 1. A column keeps its field if that has, or can be promoted to, the column's lake type.
 *
 * 2. The lake table stops being partitioned or sorted by a field that goes away, unless its
 * replacement accepts the same transform.
 *
 * 3. Fields are dropped and renamed in one step, and replaced and added in a second, because
 * TableEvolution.replaces_fields finds a replacement by its name.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/datum/to_datum.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/ddl/table/ddl_schema.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/relation/column_binding.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "table/write_default.h"

typedef struct Column
{
	AttrNumber	attnum;
	const ColumnDefinition *definition;
	LakeField	wanted;			/* what a new field would be */
	int32		id;				/* of its field, or LAKE_NEW_FIELD */
	int32		replaced_id;	/* of the field that it has given up, or 0 */
	const LakeField *field;		/* in the schema that was built last */
} Column;

/* Opens the lake table with all changes that this transaction has made so far. */
static LakeRelation *
open_head(Oid relid)
{
	LakeRelation *relation;

	ddl_push_snapshot();
	relation = history_open(relid, InvalidOid);
	PopActiveSnapshot();
	return relation;
}

/* Adds a change of the lake table's definition to the transaction. */
static void
add_step(Oid relid, TableEvolution evolution)
{
	ddl_push_snapshot();
	definition_change_add(history_open(relid, InvalidOid), &evolution);
	PopActiveSnapshot();
}

/*
 * Does a partition field of any spec have this name, and a source other than the field id?
 * Iceberg's Java library would take a column of that name for the partition field.
 */
static bool
is_partition_name(const LakeTable *table, const char *name, int32 id)
{
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
		{
			const PartitionField *field = &table->specs[i].fields[j];

			if (field->source_id != id && strcmp(field->name, name) == 0)
				return true;
		}
	}
	return false;
}

/*
 * Returns the name for a column's field.  If is_partition_name() forbids the column's own name,
 * appends underscores until neither a partition field nor a column has the result.
 */
static const char *
choose_name(const LakeTable *table, const List *columns, const Column *column, int32 id)
{
	const char *name = column->wanted.name;
	bool		is_taken = is_partition_name(table, name, id);
	ListCell   *cell;

	while (is_taken)
	{
		name = psprintf("%s_", name);
		is_taken = is_partition_name(table, name, id);
		foreach(cell, columns)
			is_taken |= strcmp(((Column *) lfirst(cell))->wanted.name, name) == 0;
	}
	return name;
}

/*
 * Returns the schema for a step of invariant 3, and points each Column.field into it.  The first
 * step only drops and renames fields.  The final step also adds, promotes and replaces them, and
 * sets Column.replaced_id.
 */
static LakeSchema *
build_schema(const LakeRelation *relation, const List *columns, bool is_final)
{
	const LakeTable *table = relation->table;
	LakeSchema *schema = palloc0(sizeof *schema);

	schema->fields = palloc_array(LakeField, list_length(columns));
	foreach_ptr(Column, column, columns)
	{
		const LakeField *old = lake_schema_find_id(table->schema, column->id);
		LakeField  *field = &schema->fields[schema->field_count];
		int32		name_owner = column->id;

		if (old == NULL && !is_final)
			continue;
		if (old == NULL)
			*field = column->wanted;
		else if (is_final)
			*field = *binding_extend_field(old, column->wanted.type, LAKE_NEW_FIELD);
		else
			*field = *old;
		if (old != NULL && is_final && !ddl_promote_field(field, column->wanted.type))
		{
			*field = column->wanted;
			column->replaced_id = old->id;
			if (catalog_has(relation->catalog, CATALOG_WRITES_METADATA) ||
				strcmp(old->name, field->name) != 0)
				name_owner = LAKE_NEW_FIELD;
		}
		field->name = choose_name(table, columns, column, name_owner);
		column->field = field;
		schema->field_count++;
	}
	return schema;
}

/*
 * Can a transform of the field id still be applied under a new schema, either to that field or to
 * its replacement?
 */
static bool
keeps_source(const LakeTable *table, const LakeSchema *schema, int32 id,
			 const LakeTransform *transform)
{
	const char *path = lake_schema_path(lake_current_arena(), table->schema, id);
	const LakeField *successor = path == NULL ? NULL : lake_schema_find_path(schema, path);

	if (transform->kind == TRANSFORM_VOID || lake_schema_find_id(schema, id) != NULL)
		return true;
	if (successor == NULL || successor->id != LAKE_NEW_FIELD ||
		lake_type_is_nested(successor->type))
		return false;
	return transform_result_type(lake_current_arena(), transform, successor->type) != NULL;
}

/*
 * Drops the partition fields and the sort order that cannot be kept under a new schema (invariant
 * 2).
 */
static void
release_sources(const LakeRelation *relation, const LakeSchema *schema)
{
	const LakeTable *table = relation->table;
	const WriteOptions *layout = table->format->write_options(lake_current_arena(), table);
	const LakeSortOrder *order = layout->sort_order;
	bool		keeps_order = true;

	for (int i = 0; i < layout->spec->field_count; i++)
	{
		const PartitionField *field = &layout->spec->fields[i];

		if (!keeps_source(table, schema, field->source_id, &field->transform))
			add_step(relation->relid, (TableEvolution) {.drop_partition = field->name});
	}
	for (int i = 0; order != NULL && i < order->field_count; i++)
		keeps_order &= keeps_source(table, schema, order->fields[i].source_id,
									&order->fields[i].transform);
	if (!keeps_order)
		add_step(relation->relid, (TableEvolution) {.sort_by = ""});
}

/*
 * Takes the first or the final step of invariant 3.  Skips a step that changes nothing, or that
 * would leave the lake table without fields.
 */
static void
change_schema(Oid relid, const List *columns, bool is_final)
{
	const LakeRelation *relation = open_head(relid);
	TableEvolution evolution = {
		.schema = build_schema(relation, columns, is_final),
		.replaces_fields = is_final,
		.may_edit_specs = !catalog_has(relation->catalog, CATALOG_WRITES_METADATA)
	};

	if (evolution.schema->field_count == 0 ||
		lake_schema_equal(evolution.schema, relation->table->schema))
		return;
	release_sources(relation, evolution.schema);
	add_step(relid, evolution);
}

/*
 * Stores a column's binding to its field in the column's options.  Appends to *properties the
 * KeyValues that record its type, and the field that it has replaced.
 */
static void
record_column(const TableChange *change, const Column *column, List **properties)
{
	const ColumnDefinition *definition = column->definition;
	const LakeField *field = column->field;
	const char *old = recorded_type_find(change->after.scope.table, field->id);
	KeyValue	type = {
		recorded_type_key(field->id),
		recorded_type_value(field->type, definition->type_oid, definition->typmod)
	};
	KeyValue	replaces = {
		psprintf(PROPERTY_REPLACES, field->id), psprintf("%d", column->replaced_id)
	};
	List	   *options = ddl_with_option(ddl_with_option(definition->options,
														  "missing_value", NULL),
										  "column_name", name_from_lake(field->name));

	ddl_store_column_options(change->relid, column->attnum,
							 ddl_with_option(options, "field_id", psprintf("%d", field->id)));
	if (!strings_equal(old, type.value))
		*properties = lappend_copy(*properties, type);
	if (column->replaced_id != 0)
		*properties = lappend_copy(*properties, replaces);
}

/* Stores the bindings of all columns, and sets the table properties that describe them. */
static void
record_columns(const TableChange *change, const List *columns)
{
	List	   *properties = NIL;
	KeyValue   *pairs = palloc_array(KeyValue, 2 * list_length(columns) + 1);
	KeyValue	infinity = {PROPERTY_INFINITY, "true"};
	ListCell   *cell;

	foreach(cell, columns)
		record_column(change, lfirst(cell), &properties);

	/*
	 * Add the property if it is missing, as in an attached table or one from
	 * an early version.
	 */
	if (table_property(lake_current_arena(), change->after.scope.table, infinity.key) == NULL)
		properties = lappend(properties, &infinity);

	/*
	 * Bind the foreign table to this lake table.  After a schema-only
	 * restore, its field ids were those of another.
	 */
	if (change->after.scope.ids != FIELD_IDS_VALID)
		ddl_store_table_options(change->relid, ddl_with_option(change->after.options, "table_uuid",
															   change->after.scope.table->uuid));
	if (properties == NIL)
		return;
	foreach(cell, properties)
		pairs[foreach_current_index(cell)] = *(KeyValue *) lfirst(cell);
	ddl_push_snapshot();
	property_change_add(history_open(change->relid, InvalidOid), list_length(properties), pairs);
	PopActiveSnapshot();
}

/* ---- columns that a copy of the database has added; see cold_columns.c ---- */

typedef struct MissingValues
{
	Oid			relid;
	List	   *targets;		/* for ddl_backfill() */
} MissingValues;

/* If a column has the option missing_value, appends that value to missing->targets. */
static void
add_missing_value(MissingValues *missing, const Column *column)
{
	const ColumnDefinition *definition = column->definition;
	const char *json = options_find(definition->options, "missing_value");
	char	   *name = pstrdup(definition->key.attribute);
	LakeField	field = column->wanted;
	Const	   *value = makeNullConst(definition->type_oid, definition->typmod,
									  definition->collation);
	ColumnConverter *converter;

	if (json == NULL)
		return;
	field.initial_default = json_parse(lake_current_arena(),
									   (LakeBytes) {(const uint8 *) json, strlen(json)}, name);
	converter = column_converter_create(CurrentMemoryContext, field.type, value->consttype,
										value->consttypmod, name);
	(void) column_converter_convert(converter,
									initial_default_vector(lake_current_arena(), &field, 1),
									&(uint32) {0}, 1, MaxAllocSize, CurrentMemoryContext,
									&value->constvalue, &value->constisnull);
	missing->targets = lappend(missing->targets,
							   makeTargetEntry((Expr *) value, column->attnum, name, false));
}

/*
 * Writes the MissingValues arg to the lake's rows.  Opening the table afterwards gives that change
 * a lake snapshot of its own.  It would otherwise be rolled back with a refresh that writes no row.
 */
static void
write_missing_values(void *arg)
{
	const MissingValues *missing = arg;

	ddl_backfill(missing->relid, missing->targets);
	(void) open_head(missing->relid);
}

/* ---- all steps ---- */

/*
 * Returns the wanted type, but with as many dimensions as the stored type if that is a list of
 * lists and the wanted list has only one dimension.  pg_dump declares every array with one
 * dimension, but cold values need those of their field.
 */
static const LakeType *
with_dimensions(const LakeType *wanted, const LakeType *stored)
{
	bool		wants_flat_list = wanted->kind == LAKE_LIST &&
		wanted->fields[0].type->kind != LAKE_LIST;
	bool		stores_nested_list = stored->kind == LAKE_LIST &&
		stored->fields[0].type->kind == LAKE_LIST;
	LakeType   *list;

	if (!wants_flat_list || !stores_nested_list)
		return wanted;
	list = memcpy(palloc(sizeof *list), wanted, sizeof *list);
	list->fields = memcpy(palloc(sizeof(LakeField)), wanted->fields, sizeof(LakeField));
	list->fields[0].type = with_dimensions(wanted, stored->fields[0].type);
	return list;
}

/*
 * Lets a column have a lake type of extension_type.h, unless its field is a string that holds cold
 * rows or the text of some type.  Replacing that field would lose its values.
 */
static void
use_extension_type(const TableChange *change, Column *column, bool has_cold_rows)
{
	const LakeTable *table = change->after.scope.table;
	const LakeField *old = lake_schema_find_id(table->schema, column->id);

	if (old == NULL || old->type->kind != LAKE_STRING ||
		(!has_cold_rows && recorded_type_find(table, old->id) == NULL))
		column_use_extension_type(&column->wanted, change->relid, column->attnum,
								  format_has_spatial_types(table->format, table->format_version));
}

bool
mirror_evolve(const Mirror *mirror)
{
	TableChange *change = ddl_read_change(mirror->target, GetCurrentCommandId(false));
	int			nest_level = NewGUCNestLevel();
	List	   *columns = NIL;
	MissingValues missing = {mirror->target};
	bool		has_cold_rows = mirror_has_cold_rows(mirror);
	bool		has_lost_values = false;

	Assert(mirror_excludes_refreshes(mirror->target));

	/*
	 * Suppress notices and warnings about the columns.  They are meant for
	 * those who write to the table, and every refresh would repeat them.
	 */
	setting_override("client_min_messages", "error");
	ddl_bind(change);
	if (change->after.error != NULL)
		ReThrowError(change->after.error);
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *definition = &change->after.columns[i];
		Column		column = {.attnum = i + 1, .definition = definition, .id = LAKE_NEW_FIELD};

		if (!definition->is_stored)
			continue;
		column.wanted = column_lake_field(mirror->target, i + 1, definition->key.attribute, false);
		column.wanted.name = column_lake_name(definition->key.attribute);
		if (definition->key.field_id >= 0 && definition->field != NULL)
			column.id = definition->field->id;
		else if (definition->key.field_id >= 0)
			binding_check_unaltered(&change->after.scope, mirror->target, column.attnum);
		use_extension_type(change, &column, has_cold_rows);
		if (has_cold_rows && column.id != LAKE_NEW_FIELD)
			column.wanted.type = with_dimensions(column.wanted.type, definition->field->type);
		columns = lappend_copy(columns, column);
		if (has_cold_rows)
			add_missing_value(&missing, &column);
	}
	change_schema(mirror->target, columns, false);
	change_schema(mirror->target, columns, true);
	record_columns(change, columns);
	foreach_ptr(const Column, column, columns)
	{
		bool		was_bound = column->definition->key.field_id >= 0;

		has_lost_values |= was_bound && column->field->id != column->id;
	}
	if (has_lost_values && has_cold_rows)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot give the cold rows of mirror \"%s\" the new type of a column",
					   get_rel_name(mirror->target)),
				errhint("Change the column back to its previous type."));
	if (missing.targets != NIL)
		cold_rows_change(mirror, write_missing_values, &missing);
	AtEOXact_GUC(true, nest_level);
	return has_lost_values;
}
