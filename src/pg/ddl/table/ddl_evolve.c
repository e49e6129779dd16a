/*
 * Applying a DDL command to the lake table of a foreign table.
 *
 * A command adds several steps to the transaction's chain of commits: the new
 * definition, in which added fields are optional; the values of new and retyped
 * columns; and, once the rows have been checked, a schema in which NOT NULL columns
 * are required.  All steps read the same version of the table.
 */
#include "postgres.h"

#include "access/xact.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/create_table.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/ddl/table/ddl_evolve.h"
#include "pg/ddl/table/ddl_key.h"
#include "pg/ddl/table/ddl_schema.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/pending/conflict_error.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/transaction/rewrite_files.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

bool
ddl_is_evolution_option(const char *name)
{
	return strcmp(name, "partition_by") == 0 || strcmp(name, "sort_by") == 0 ||
		strcmp(name, "format_version") == 0;
}

bool
ddl_should_evolve(const TableChange *change)
{
	const TableDefinition *before = &change->before;
	const TableDefinition *after = &change->after;

	return after->parsed.shares_schema && !ddl_is_following_lake() &&
		registry_is_writable(&after->parsed) && !after->scope.in_history &&
		before->scope.table != NULL && after->scope.table != NULL &&
		strcmp(before->scope.table->location, after->scope.table->location) == 0;
}

/*
 * Pins the table's version for all later copies of the active snapshot.  In an
 * outdated schema, a change could seem to have been made already, so raise
 * 40001 for one now rather than relying on the check at commit.
 */
static void
pin_version(Oid relid)
{
	const LakeRelation *seen = lock_open_head(relid, InvalidOid);
	const LakeTable *latest;
	TableHandle handle;

	if (!IsolationUsesXactSnapshot() || !entry_latest(seen, &handle))
		return;
	if (pending_is_pinned(seen))
		seen = pending_base(pending_find(seen));
	latest = metadata_cache_open(seen->store, &handle, CurrentMemoryContext);
	if (!lake_schema_equal(seen->table->schema, latest->schema))
		conflict_throw(seen, NULL, latest, SERVER_CONFLICT_COLUMNS,
					   "The table's schema has changed.");
}

/*
 * Opens the table for one step, and checks that it has the schema to which the
 * columns were bound.  The caller must pop the snapshot that this pushes.
 */
static LakeRelation *
begin_step(const TableChange *change)
{
	const LakeTable *bound = change->after.scope.table;
	LakeRelation *relation;

	ddl_push_snapshot();
	relation = history_open(change->relid, InvalidOid);
	if (!lake_schema_equal(relation->table->schema, bound->schema) ||
		binding_id_state(relation->table, bound->uuid) == FIELD_IDS_STALE)
		conflict_throw(relation, NULL, bound, SERVER_CONFLICT_COLUMNS,
					   "The table's schema has changed.");
	return relation;
}

/* Returns an option that the command has set, in UTF-8, or NULL. */
static const char *
new_option(const TableChange *change, const char *name)
{
	if (!ddl_sets_option(change->before.options, change->after.options, name))
		return NULL;
	return name_to_lake(ddl_get_option(change->after.options, name));
}

/* Moves the one-time options into evolution.  Returns true if any is set. */
static bool
take_options(TableChange *change, TableEvolution *evolution)
{
	const char *version = new_option(change, "format_version");

	evolution->format_version = version != NULL ? pg_strtoint32(version) : 0;
	evolution->partition_by = new_option(change, "partition_by");
	evolution->sort_by = new_option(change, "sort_by");
	if (version == NULL && evolution->partition_by == NULL && evolution->sort_by == NULL)
		return false;
	change->after.options = without_creation_options(change->after.options);
	ddl_store_table_options(change->relid, change->after.options);
	return true;
}

/*
 * A cascade can leave a field behind, whose values must not return in a
 * managed table's new column.
 */
static void
report_existing_field(const TableChange *change, const LakeField *field, bool is_generated)
{
	LakeTableOptions options;
	bool		is_managed;

	options_get_table(change->relid, &options);
	is_managed = managed_is_recorded(&options) && !replica_table.is_replica(change->relid);
	ereport(is_generated || is_managed ? ERROR : NOTICE,
			errcode(ERRCODE_DUPLICATE_COLUMN),
			errmsg("column \"%s\" already exists in the lake table of foreign table \"%s\"",
				   name_from_lake(field->name), change->name),
			is_managed ?
			errhint("Call lake.sync_table() to show it, and then use or drop it.") : 0);
}

/*
 * Decides how existing rows get the value of a column.  Sets the field's
 * initial-default if possible, or else returns the expression to write, if any.
 */
static Node *
plan_values(const TableChange *change, int index, LakeField *field,
			const Node *statement, bool with_defaults)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	Node	   *expression;

	if (after->generation != NULL && !equal(before->generation, after->generation) &&
		(before->is_stored || field->id == LAKE_NEW_FIELD))
		return ddl_backfill_expression(change, index, statement);
	if (field->id != LAKE_NEW_FIELD || before->is_stored)
	{
		if (!before->is_stored && (after->generation != NULL || after->key.field_id < 0))
			report_existing_field(change, field, after->generation != NULL);
		return NULL;
	}
	expression = ddl_backfill_expression(change, index, statement);
	if (expression != NULL && with_defaults && !contain_volatile_functions(expression))
		field->initial_default = column_evaluate_default(expression, field->type);
	if (field->initial_default == NULL)
		return expression;
	field->required = after->not_null;
	return NULL;
}

/* Stores the table's comment in the property that Spark and Trino use. */
static void
set_comment(const TableChange *change)
{
	const char *comment = change->after.comment;
	const KeyValue pair[] = {{"comment", comment == NULL ? NULL : name_to_lake(comment)}};

	property_change_add(begin_step(change), 1, pair);
	PopActiveSnapshot();
}

/* Updates the recorded types of the columns that are new or may have changed. */
static void
record_types(const TableChange *change)
{
	KeyValue   *pairs = palloc_array(KeyValue, change->column_count);
	int			count = 0;

	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *column = &change->after.columns[i];
		const char *old;
		const char *new;

		if (column->field == NULL)
			continue;
		new = recorded_type_value(column->field->type, column->type_oid, column->typmod);
		if (change->before.columns[i].is_stored && !ddl_retypes_column(change, i) &&
			(new == NULL || !OidIsValid(binding_composite_relid(column->type_oid))))
			continue;
		old = recorded_type_find(change->after.scope.table, column->field->id);
		if (old == new || (old != NULL && new != NULL && strcmp(old, new) == 0))
			continue;
		pairs[count].key = recorded_type_key(column->field->id);
		pairs[count++].value = new;
	}
	if (count == 0)
		return;
	property_change_add(begin_step(change), count, pairs);
	PopActiveSnapshot();
}

/* Returns the value of PROPERTY_FILL_VALUE for a new column. */
static const char *
fill_value(const ColumnDefinition *column, Node *expression)
{
	LakeJson   *value = column->generation != NULL || contain_volatile_functions(expression) ?
		NULL : column_evaluate_fill(expression, column->field->type);

	return psprintf("{%s\"xid\": \"" UINT64_FORMAT "\"}",
					value == NULL ? "" : psprintf("\"value\": %s, ", json_text(value)),
					U64FromFullTransactionId(GetTopFullTransactionId()));
}

/* Sets the table properties that describe the new fields that get values. */
static void
record_filled_fields(const TableChange *change, List *targets)
{
	KeyValue   *pairs = palloc0_array(KeyValue, change->column_count + 1);
	int			count = 1;

	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];
		const TargetEntry *fill = before->is_stored ? NULL : get_tle_by_resno(targets, i + 1);
		const char *value = fill == NULL ? NULL : fill_value(after, (Node *) fill->expr);

		if (value != NULL)
			pairs[count++] = (KeyValue) {psprintf(PROPERTY_FILL_VALUE, after->field->id), value};
		else if (after->conversion != NULL && after->field->id != before->field->id)
		{
			pairs[count].key = psprintf(PROPERTY_REPLACES, after->field->id);
			pairs[count++].value = psprintf("%d", before->field->id);
		}
		if (after->conversion != NULL || fill != NULL)
			pairs[0] = (KeyValue) {PROPERTY_LAST_FILLED, psprintf("%d", after->field->id)};
	}
	if (pairs[0].key == NULL)
		return;
	property_change_add(begin_step(change), count, pairs);
	PopActiveSnapshot();
}

/* Checks that the rows of all branches can get new values, and tells the format. */
static void
prepare_rewrite(TableChange *change, List *targets, TableEvolution *evolution)
{
	const ColumnDefinition *converted = ddl_first_converted(change);

	evolution->depends_on_rows = true;
	lock_check_snapshot(change->relid);
	if (change->after.parsed.selector.kind != LAKE_SELECT_CURRENT &&
		ddl_other_branches(change) != NIL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot fill column \"%s\" of foreign table \"%s\" in all branches",
					   converted != NULL ? converted->key.attribute :
					   linitial_node(TargetEntry, targets)->resname, change->name),
				errhint("Alter a foreign table that does not have the option \"ref\"."));
	if (converted == NULL)
		return;
	ddl_keep_old_version(change);
	evolution->replaces_fields = true;
	evolution->may_edit_specs = !catalog_has(change->old_version->catalog, CATALOG_WRITES_METADATA);
}

List *
ddl_evolve(TableChange *change, const Node *statement)
{
	const LakeTable *table = change->after.scope.table;
	LakeField **fields = palloc_array(LakeField *, change->column_count);
	TableEvolution evolution = {0};
	bool		has_options = take_options(change, &evolution);
	int			version;
	bool		with_defaults;
	List	   *targets = NIL;

	pin_version(change->relid);
	format_require_writable(table->format);
	format_require(table->format, table->format->evolve != NULL, "schema evolution");
	version = Max(table->format_version, evolution.format_version);
	with_defaults = version >= table->format->field_defaults_since;
	evolution.schema = ddl_derive_schema(change, version, fields);
	for (int i = 0; i < change->column_count; i++)
	{
		Node	   *value = fields[i] == NULL ? NULL :
			plan_values(change, i, fields[i], statement, with_defaults);

		if (value != NULL)
			targets = lappend(targets,
							  makeTargetEntry((Expr *) value, i + 1,
											  pstrdup(change->after.columns[i].key.attribute),
											  false));
	}
	ddl_release_identifiers(change, evolution.schema);
	if (targets != NIL || ddl_first_converted(change) != NULL)
		prepare_rewrite(change, targets, &evolution);
	if (!strings_equal(change->before.comment, change->after.comment))
		set_comment(change);
	if (has_options || evolution.depends_on_rows ||
		!lake_schema_equal(evolution.schema, table->schema))
	{
		definition_change_add(begin_step(change), &evolution);
		PopActiveSnapshot();
		ddl_rebind(change, fields);
	}
	record_types(change);
	record_filled_fields(change, targets);
	return targets;
}

/* ---- NOT NULL ---- */

/*
 * Readers reject a file that lacks values of a required field, even if those
 * rows are deleted.  Rewrite the files for which that cannot be ruled out.
 */
static void
remove_deleted_nulls(const TableChange *change, const LakeField *field)
{
	LakeArena  *arena = lake_current_arena();
	LakeRelation *relation = begin_step(change);
	RewriteOptions options = rewrite_files_defaults(relation, REWRITE_DATA);

	options.min_bytes = 0;
	options.max_bytes = PG_INT64_MAX;
	options.delete_file_threshold = 1;
	options.is_incremental = true;
	options.max_replan_bytes = 0;
	if (value_form(field->type) != VALUE_NONE)
		options.filter = predicate_normalize(arena, predicate_leaf(arena, PREDICATE_IS_NULL,
																   field, NULL, 0));
	if (rewrite_files_plan(relation, &options)->group_count > 0)
		(void) rewrite_files(relation, &options);
	PopActiveSnapshot();
}

void
ddl_require_fields(const TableChange *change)
{
	const LakeTable *table = change->after.scope.table;
	LakeSchema *schema = lake_schema_copy(lake_current_arena(), table->schema);
	TableEvolution evolution = {.depends_on_rows = true};

	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *column = &change->after.columns[i];
		int			index = column->field == NULL ? -1 :
			binding_field_index(schema, column->field->id);

		if (index < 0 || column->field->required || !column->not_null ||
			change->before.columns[i].not_null)
			continue;
		if (ddl_other_branches(change) != NIL)
		{
			ereport(NOTICE,
					errmsg("column \"%s\" of foreign table \"%s\" remains optional in the lake table",
						   column->key.attribute, change->name),
					errdetail("Other branches may contain null values."));
			continue;
		}
		remove_deleted_nulls(change, column->field);
		schema->fields[index].required = true;
		evolution.schema = schema;
	}
	if (ddl_assign_identifiers(change, schema))
		evolution.schema = schema;
	if (evolution.schema == NULL)
		return;
	definition_change_add(begin_step(change), &evolution);
	PopActiveSnapshot();
}
