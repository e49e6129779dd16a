/*
 * Binding a foreign table's columns before and after a DDL command, and
 * recording the result in its options.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/config/option.h"
#include "pg/csv_json/text_format.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/column_binding.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/format.h"
#include "types/type.h"

typedef struct ScopeRequest
{
	const TableChange *change;
	TableDefinition *definition;
} ScopeRequest;

/* lake_try callback: opens the lake table and sets the definition's scope. */
static void
open_scope(void *arg)
{
	const ScopeRequest *request = arg;
	const TableChange *change = request->change;
	TableDefinition *definition = request->definition;
	Relation	rel = table_open(change->relid, NoLock);
	const LakeTable *table;
	LakeVersion version;

	/* This command may have created the catalog entry. */
	ddl_push_snapshot();
	table = lake_table_open(GetForeignServerIdByRelId(change->relid),
							&definition->parsed, rel->rd_rel->relowner, &version);
	PopActiveSnapshot();
	table_close(rel, NoLock);
	definition->scope = (ColumnScope)
	{
		.table = table,
			.relation_name = change->name,
			.ids = binding_id_state(table, definition->parsed.table_uuid),
			.declared = version.schema,
			.read = version.schema,
			.in_history = !version.is_branch
	};
}

/*
 * Opens the lake table for a definition.  Errors are saved instead of thrown,
 * because the command may be repairing an unusable table.
 */
static void
try_open_scope(const TableChange *change, TableDefinition *definition)
{
	ScopeRequest request = {change, definition};

	options_parse_table(definition->options, &definition->parsed);
	definition->parsed.relid = change->relid;
	definition->error = lake_try(open_scope, &request);
}

/* Sets the column's field, if the lake table is open and has one. */
static void
bind_column(const ColumnScope *scope, ColumnDefinition *column)
{
	if (column->is_stored && scope->table != NULL)
		column->field = binding_find_field(scope, &column->key, true);
}

/* Binds a column after the command, taking its old binding into account. */
static void
rebind_column(const TableChange *change, const ColumnDefinition *before,
			  ColumnDefinition *after)
{
	ColumnScope scope = change->after.scope;

	if (ddl_sets_option(before->options, after->options, "field_id"))
	{
		/*
		 * A new id refers to the present table, unless a UUID comes with it.
		 */
		if (change->before.options != NIL || scope.ids != FIELD_IDS_STALE)
			scope.ids = FIELD_IDS_VALID;
	}
	else if (ddl_sets_option(before->options, after->options, "column_name"))
		after->key.field_id = -1;
	else if (before->is_stored && after->key.column_name == NULL &&
			 strcmp(before->key.attribute, after->key.attribute) != 0)
	{
		/*
		 * A renamed column keeps its field, even if the lake is unreachable.
		 */
		if (before->field != NULL)
			after->key.column_name = before->field->name;
		else if (scope.table == NULL || format_is_text(scope.table->format) ||
				 binding_is_unsampled(&scope, &before->key))
			after->key.column_name = name_to_lake(before->key.attribute);
	}
	bind_column(&scope, after);
}

/* Returns a field of the files, not of their directories, that has no column, or NULL. */
static const LakeField *
find_unused_field(const TableChange *change)
{
	const LakeSchema *schema = change->after.scope.read;

	for (int j = 0; j < schema->field_count; j++)
	{
		const LakeField *field = &schema->fields[j];
		bool		is_used = field->is_untyped;

		for (int i = 0; i < change->column_count; i++)
			is_used |= change->after.columns[i].field == field;
		if (!is_used)
			return field;
	}
	return NULL;
}

/* A misspelled column of a new table on Parquet files would otherwise be null silently. */
static void
check_unsampled_columns(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *column = &change->after.columns[i];
		const LakeField *unused;

		if (column->is_stored && column->field == NULL &&
			binding_is_unsampled(&change->after.scope, &column->key) &&
			(unused = find_unused_field(change)) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_COLUMN),
					errmsg("column \"%s\" is not in the sampled files, while field \"%s\" has no column",
						   column->key.attribute, name_from_lake(unused->name)),
					errhint("If only some files have the column, increase the table option sample_files.  Otherwise rename or omit it, or add a column for the field."));
	}
}

void
ddl_bind(TableChange *change)
{
	TableDefinition *before = &change->before;
	TableDefinition *after = &change->after;

	try_open_scope(change, after);
	if (equal(before->options, after->options))
	{
		before->parsed = after->parsed;
		before->scope = after->scope;
		before->error = after->error;
	}
	else if (before->options != NIL)
		try_open_scope(change, before);

	/* Editing table_uuid does not change which table the old ids belong to. */
	if (after->error == NULL && before->parsed.table_uuid != NULL)
		after->scope.ids = binding_id_state(after->scope.table,
											before->parsed.table_uuid);
	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *old = &before->columns[i];
		ColumnDefinition *new = &after->columns[i];

		options_parse_column(old->options, &old->key.column_name,
							 &old->key.field_id);
		options_parse_column(new->options, &new->key.column_name,
							 &new->key.field_id);

		/* The schema of text files already reflects the command. */
		if (before->scope.table != NULL && !format_is_text(before->scope.table->format))
			bind_column(&before->scope, old);
		if (new->is_stored)
			rebind_column(change, old, new);
	}
	if (before->options == NIL)
		check_unsampled_columns(change);
}

void
ddl_rebind(TableChange *change, LakeField *const *fields)
{
	TableDefinition *after = &change->after;
	ScopeRequest request = {change, after};
	FieldIdState ids = after->scope.ids;

	open_scope(&request);
	after->scope.ids = ids;
	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *column = &after->columns[i];

		if (fields[i] == NULL)
			continue;
		column->field = lake_schema_find_id(after->scope.declared, fields[i]->id);
		if (column->key.column_name != NULL)
			column->key.column_name = column->field->name;
	}
}

/* Returns the options that record the binding of the column at this index. */
static List *
column_options(const TableChange *change, int index)
{
	const TableDefinition *after = &change->after;
	const ColumnDefinition *column = &after->columns[index];
	const LakeField *field = column->field;
	const char *name = column->key.column_name;
	List	   *options = column->options;

	/*
	 * By name, an older snapshot would find the field that a conversion has
	 * replaced.
	 */
	bool		wants_id = ddl_get_option(options, "field_id") != NULL ||
		column->conversion != NULL ||
		(!change->before.columns[index].is_stored &&
	 (after->parsed.table_uuid != NULL || after->parsed.shares_schema));

	if (wants_id && field != NULL && field->id <= LAKE_MAX_USER_FIELD_ID &&
		!after->scope.table->format->binds_by_name)
	{
		options = ddl_with_option(options, "column_name",
								  name_from_lake(field->name));
		return ddl_with_option(options, "field_id", psprintf("%d", field->id));
	}
	if (column->key.field_id < 0 ||
		(after->error == NULL && after->scope.ids == FIELD_IDS_STALE))
		options = ddl_with_option(options, "field_id", NULL);
	return name == NULL ? options :
		ddl_with_option(options, "column_name", name_from_lake(name));
}

void
ddl_record_binding(const TableChange *change)
{
	const TableDefinition *after = &change->after;
	bool		has_ids = false;
	bool		all_verified = true;
	const char *uuid;

	for (int i = 0; i < change->column_count; i++)
	{
		List	   *options;

		if (!after->columns[i].is_stored)
			continue;
		options = column_options(change, i);
		ddl_update_column_options(change->relid, i + 1, options);
		if (ddl_get_option(options, "field_id") == NULL)
			continue;
		has_ids = true;
		all_verified &= after->columns[i].field != NULL ||
			ddl_sets_option(change->before.columns[i].options, options,
							"field_id");
	}
	CommandCounterIncrement();
	if (after->error != NULL)
		return;

	/* Add a UUID only for verified ids, and not if the command dropped it. */
	if (after->parsed.table_uuid == NULL && !after->parsed.is_managed &&
		(!has_ids || !all_verified || change->before.parsed.table_uuid != NULL))
		return;
	uuid = after->scope.table->uuid;
	ddl_store_table_options(change->relid,
							ddl_with_option(after->options, "table_uuid",
											uuid == NULL ? NULL :
											name_from_lake(uuid)));
}
