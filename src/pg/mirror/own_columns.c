/*
 * The ways in which a mirror's columns can differ from those of its source.
 *
 * An untiered mirror can omit columns.  A tiered one cannot, but keeps those that the source has
 * dropped (follow_columns.c).  Either can store a column as a string or a variant, with the option
 * lake_type.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/own_columns.h"
#include "pg/mirror/refresh.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Raises 55000 for a change of a mirror.  detail can be NULL. */
[[noreturn]] static void
reject(const TableChange *change, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change the columns, constraints or parents of mirror \"%s\"",
				   change->name),
			detail != NULL ?
			errdetail_internal("%s", detail) : errhint("Change its source instead."));
}

/* Is a column part of the mirror's key, or its tiering column? */
static bool
is_identifying(const Mirror *mirror, const char *name)
{
	return (mirror->has_key && get_attnum(mirror->queue, name) > 0) ||
		strings_equal(mirror->tiering_column, name);
}

/*
 * Raises an error if a mirror's lake table cannot store a column as a variant, by trying that
 * change of its schema.  Each later refresh would otherwise fail.
 */
static void
check_variant(const Mirror *mirror, const char *name)
{
	static const LakeType variant = {.kind = LAKE_VARIANT};
	const LakeTable *table;
	LakeSchema	schema = {0};

	ddl_push_snapshot();
	table = history_open(mirror->target, InvalidOid)->table;
	PopActiveSnapshot();
	schema.fields = palloc0_array(LakeField, table->schema->field_count + 1);
	name = name_to_lake(name);
	for (int i = 0; i < table->schema->field_count; i++)
	{
		if (strcmp(table->schema->fields[i].name, name) != 0)
			schema.fields[schema.field_count++] = table->schema->fields[i];
	}
	schema.fields[schema.field_count++] =
		(LakeField) {.id = LAKE_NEW_FIELD, .name = name, .type = &variant};
	(void) table->format->evolve(lake_current_arena(), table,
								 &(TableEvolution) {.schema = &schema, .replaces_fields = true});
}

/* Does the source have a column that the foreign table has just got, with the same definition? */
static bool
matches_source(const Mirror *mirror, const ColumnDefinition *column)
{
	const char *name = column->key.attribute;

	return get_attnum(mirror->source, name) > 0 &&
		column->type_oid == mirror_column_type(mirror->source, name) &&
		equal(mirror_define_column(mirror->source, name),
			  mirror_define_column(mirror->target, name));
}

/* Checks the column at this index, and returns whether the command has changed it. */
static bool
check_column(const Mirror *mirror, const TableChange *change, int index)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];
	const char *old_name = before->key.attribute;
	const char *name = after->key.attribute;
	const char *lake_type = ddl_get_option(after->options, "lake_type");
	bool		is_plain;
	bool		keeps_other_options;
	bool		is_allowed;

	if (name == NULL && old_name != NULL && get_attnum(mirror->source, old_name) > 0)
	{
		if (mirror->tiering_column != NULL)
			reject(change,
				   psprintf("Column \"%s\" cannot be omitted, because cold rows would lose its values.",
							old_name));
		if (is_identifying(mirror, old_name))
			reject(change, psprintf("Column \"%s\" cannot be omitted, because it is in the key.",
									old_name));
	}
	if (name == NULL)
		return old_name != NULL;
	is_plain = !after->not_null && after->default_value == NULL && after->generation == NULL &&
		after->is_stored;
	keeps_other_options = equal(ddl_with_option(before->options, "lake_type", NULL),
								ddl_with_option(after->options, "lake_type", NULL));
	if (!is_plain || !keeps_other_options)
		reject(change, NULL);

	/* An old column must stay as it is, and a new one must match the source. */
	if (old_name != NULL)
		is_allowed = strcmp(old_name, name) == 0 && !ddl_retypes_column(change, index) &&
			before->collation == after->collation;
	else
		is_allowed = matches_source(mirror, after);
	if (!is_allowed)
		reject(change, NULL);
	if (strings_equal(ddl_get_option(before->options, "lake_type"), lake_type))
		return old_name == NULL;
	if (is_identifying(mirror, name) || cold_rows_exist(mirror))
		reject(change,
			   psprintf("Column \"%s\" must keep its lake type, because it is in the key or has cold values.",
						name));
	if (!column_allows_lake_type(after->type_oid, lake_type))
		reject(change, psprintf("Column \"%s\" cannot be stored as that type.", name));
	if (strings_equal(lake_type, "variant"))
		check_variant(mirror, name);
	return true;
}

bool
own_columns_alter(const TableChange *change, bool adds_constraints)
{
	Mirror	   *mirror = mirror_get(change->relid);
	bool		is_changed = false;

	for (int i = 0; i < change->column_count; i++)
		is_changed |= check_column(mirror, change, i);
	if (adds_constraints || has_superclass(change->relid) ||
		(is_changed && !equal(change->before.options, change->after.options)))
		reject(change, NULL);
	if (!is_changed)
		return false;
	mirror_check_not_nested();
	mirror = mirror_of_target(change->relid);
	mirror_state_mark_stale(mirror->target,
							mirror_has_cold_rows(mirror) ? MIRROR_NO_ROWS : MIRROR_ALL_ROWS, true);

	/* The triggers must learn which columns they may log. */
	CacheInvalidateRelcacheByRelid(mirror->source);
	transaction_log_obstacle(mirror->source, OBSTACLE_MIRROR_COLUMNS);
	if (!mirror->has_key && mirror->tiering_column == NULL)
	{
		(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
		mirror_create_queue(mirror, NIL, false);
	}
	return true;
}
