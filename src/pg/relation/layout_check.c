/*
 * Keeps columns that are stored in text form out of partition and sort keys.
 *
 * The lake would compare their strings, which puts 1.0 and 1.00 in different
 * partitions, and sorts 10 before 9.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/config/option.h"
#include "pg/datum/typemap.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/layout_check.h"
#include "pg/util/runtime_pg.h"

/* Checks a column or attribute, whose field is NULL if it is not bound. */
static void
check_field(const LakeField *field, Oid type_oid, const char *path, List *key_ids, const char *use)
{
	Oid			base = getBaseType(type_oid);
	TupleDesc	desc;

	if (field == NULL)
		return;
	if (list_member_int(key_ids, field->id) && typemap_uses_text_form(field->type, base) &&
		!type_is_enum(base))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use column \"%s\" of type %s as a %s",
					   path, format_type_be(type_oid), use),
				errdetail("Its values are stored as strings, which do not compare as the type does."),
				errhint("Use a column of another type, such as text or numeric(p,s)."));
	if (!type_is_rowtype(base))
		return;
	desc = lookup_rowtype_tupdesc_copy(base, -1);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const char *name = NameStr(attribute->attname);

		if (!attribute->attisdropped)
			check_field(binding_find_member(field->type, name), attribute->atttypid,
						psprintf("%s.%s", path, name), key_ids, use);
	}
}

/* Binds the columns to the table, which need not exist yet, and checks each. */
static void
check_columns(Oid relid, const LakeTable *table, List *key_ids, const char *use)
{
	TupleDesc	desc = lookup_rowtype_tupdesc_copy(get_rel_type_id(relid), -1);
	ColumnScope scope = {.table = table, .declared = table->schema, .read = table->schema};
	LakeTableOptions options;

	options_get_table(relid, &options);
	scope.ids = binding_id_state(table, options.table_uuid);
	for (int i = 0; i < desc->natts && key_ids != NIL; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		ColumnKey	key = {.attribute = NameStr(attribute->attname)};

		if (attribute->attisdropped)
			continue;
		options_get_column(relid, attribute->attnum, &key.column_name, &key.field_id);
		check_field(binding_find_field(&scope, &key, true), attribute->atttypid,
					key.attribute, key_ids, use);
	}
}

void
layout_check_partitioning(Oid relid, const LakeTable *table)
{
	const LakePartitionSpec *spec = table->format->write_options(lake_current_arena(), table)->spec;
	List	   *ids = NIL;

	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].transform.kind != TRANSFORM_VOID)
			ids = lappend_int(ids, spec->fields[i].source_id);
	}
	check_columns(relid, table, ids, "partition key");
}

void
layout_check_sort_keys(Oid relid, const LakeTable *table, const LakeSortOrder *order)
{
	List	   *ids = NIL;

	for (int i = 0; order != NULL && i < order->field_count; i++)
		ids = lappend_int(ids, order->fields[i].source_id);
	check_columns(relid, table, ids, "sort key");
}

void
layout_check_sort_order(Oid relid, const LakeTable *table)
{
	layout_check_sort_keys(relid, table,
						   table->format->write_options(lake_current_arena(), table)->sort_order);
}
