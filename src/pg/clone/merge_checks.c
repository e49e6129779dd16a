/*
 * The reasons to refuse the merge of a table, other than its rows.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/cleanup/holds.h"
#include "pg/clone/clone_table.h"
#include "pg/clone/merge_checks.h"
#include "pg/definition/compare.h"
#include "pg/functions/arguments.h"
#include "pg/history/merge/fill_values.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/*
 * Requires both tables to have the same owner, because a merge gives each side the rows of the
 * other, and gives the source the clone's code.  If only their names pair the tables, the owner of
 * the cloned schema has chosen the destination, and so must own the table or the source schema.
 */
void
merge_check_owners(const TableMerge *merge)
{
	const MergeTarget *target = &merge->target;
	const SchemaOrigin *origin = target->origin;
	Oid			owner = merge->clone->owner;

	if (OidIsValid(target->relid) && relation_owner(target->relid) != owner)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot merge table \"%s\" into %s, which has another owner",
					   merge->rows.clone->name, ddl_quoted_name(target->relid)),
				errhint("Copy the rows yourself.  Or, if you trust the table's definition, change its owner to \"%s\".",
						GetUserNameFromId(relation_owner(target->relid), false)));
	if (OidIsValid(target->relid))
		clone_check_source(target->relid);
	if (target->kind != TARGET_CLONED && !has_privs_of_role(schema_owner(origin->schema), owner) &&
		!compat_owns_namespace(origin->source, schema_owner(origin->schema)))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot merge table \"%s\" into schema \"%s\"", merge->rows.clone->name,
					   get_namespace_name(origin->source)),
				errdetail("The cloned schema belongs to a role that owns neither the table nor that schema."),
				errhint("If that is the intended destination, change the owner of the cloned schema."));
}

/*
 * Refuses dependencies on the clone's sequences and on objects in a cloned schema.  Otherwise,
 * dropping the clone or its schema with CASCADE would drop parts of the source.
 */
void
merge_check_dependencies(const TableMerge *merge, const Definition *copied)
{
	Oid			schema = get_rel_namespace(copied->relid);
	bool		is_cloned_schema = origin_read(schema) != NULL;
	List	   *sequences = getOwnedSequences(copied->relid);

	foreach_ptr(const ObjectAddress, object, definition_dependencies(copied))
	{
		if (object->classId == RelationRelationId && list_member_oid(sequences, object->objectId))
			merge_refuse(merge->rows.clone, "A new column uses a sequence of the clone.",
						 "Add the column to the source first.");
		if (is_cloned_schema && is_objectclass_supported(object->classId) &&
			get_object_namespace(object) == schema)
			merge_refuse(merge->rows.clone,
						 psprintf("It depends on %s, which is in the cloned schema.",
								  getObjectDescription(object, false)),
						 "Move that object to the source schema first.");
	}
}

/*
 * Refuses the merge if a column that only the clone has cannot be added to the source, because the
 * source's own rows would need a computed value in it.
 */
static void
check_added_column(const TableMerge *merge, const DefinedColumn *column)
{
	const RowMerge *rows = &merge->rows;
	const char *problem = NULL;
	const char *hint = "Add it to the source first.";

	if (column->attribute.attgenerated || column->sequences != NIL)
		problem = "is generated";
	else if (merge->target.kind == TARGET_CLONED && column->expression != NULL &&
			 fill_value_varies(rows->clone, column->field) &&
			 merge_rows_changed(rows->source, rows->base_id))
	{
		problem = "has a default that cannot be repeated for the rows that the source has gained";
		hint = "Drop its default and NOT NULL in the clone, and fill those rows after the merge.";
	}
	if (problem != NULL)
		merge_refuse(rows->clone, psprintf("The new column \"%s\" %s.", column->name, problem),
					 hint);
}

/*
 * Refuses the merge if the clone's rows cannot get a value for a column that only the source has.
 * In particular, without a key, an updated row could not keep the value that the source has
 * computed for it.
 */
static void
check_source_columns(const TableMerge *merge, const Definition *source)
{
	const RowMerge *rows = &merge->rows;
	const PrimaryKey *primary = primary_key_of(rows->source);

	foreach_ptr(const DefinedColumn, column, source->columns)
	{
		const LakeField *field = column->field;
		const char *problem = NULL;

		if (field == NULL || definition_counterpart(merge->clone, column, rows->cloned_schema))
			continue;
		for (int i = 0; primary != NULL && i < primary->key.count; i++)
		{
			if (primary->key.fields[i]->id == field->id)
				problem = psprintf("The source has added the key column \"%s\".",
								   column->name);
		}
		if (table_replaced_field(lake_current_arena(), rows->source->table, rows->cloned_schema,
								 field->id) != NULL)
			problem = psprintf("The source has converted the values of column \"%s\".",
							   column->name);
		else if (column->sequences != NIL && !fill_value_varies(rows->source, field))
			problem = psprintf("The source has attached a sequence to its new column \"%s\".",
							   column->name);
		else if (primary == NULL && fill_value_varies(rows->source, field) &&
				 (column->expression != NULL || column->sequences != NIL))
			problem = psprintf("The source has no primary key, and has computed a value "
							   "for each row in its new column \"%s\".",
							   column->name);
		if (problem != NULL)
			merge_refuse(rows->clone, problem, "Make the changes again in a new clone.");
	}
}

List *
merge_check_definitions(const TableMerge *merge, const Definition *source)
{
	const LakeSchema *base = merge->rows.cloned_schema;
	const char *difference = base == NULL ? definition_compare(merge->clone, source) :
		definition_compare_added(merge->clone, source, base);
	List	   *added = definition_added_columns(merge->clone, source, base);
	const LakeRelation *clone = merge->rows.clone;

	if (source->relation->is_replica)
		merge_refuse(clone, "Its source is a mirror.",
					 "Change the mirrored table instead, and drop the clone.");
	if (difference != NULL)
		merge_refuse(clone, difference,
					 "Only added columns are merged. Make the definitions match, or alter the "
					 "source and clone it again.");
	if (merge->target.kind == TARGET_CLONED)
		merge_rows_check_fields(&merge->rows);
	if (base != NULL && merge_rows_changed(clone, merge->rows.base_id))
		check_source_columns(merge, source);
	foreach_ptr(const DefinedColumn, column, added)
		check_added_column(merge, column);
	if (added != NIL)
		merge_check_dependencies(merge, &(Definition) {clone->relid, .columns = added});
	return added;
}

/*
 * Refuses to merge an unchanged clone of an earlier version.  That is probably an attempt to
 * restore its rows, but the merge would find no changes and discard those rows instead.
 */
void
merge_check_past(const TableMerge *merge)
{
	LakeArena  *arena = lake_current_arena();
	const LakeRelation *source = merge->rows.source;
	const Hold *hold = hold_of(merge->rows.clone->table);
	const char *hint = "Copy what you need from the clone, and drop it.";

	if (hold == NULL || !hold->is_past)
		return;
	if (merge->target.kind == TARGET_CLONED && hold->snapshot_id != -1 &&
		merge_rows_changed(source, hold->snapshot_id))
	{
		bool		is_ancestor = table_is_ancestor(arena, source->table, source->store,
													hold->snapshot_id,
													inspect_current_id(source->table));

		hint = psprintf("To restore that version, run SELECT lake.%s(%s, " INT64_FORMAT ").",
						is_ancestor ? "rollback_to_snapshot" : "set_current_snapshot",
						quote_literal_cstr(ddl_quoted_name(source->relid)), hold->snapshot_id);
	}
	merge_refuse(merge->rows.clone, "It is a clone of an earlier version, and has no changes.",
				 hint);
}
