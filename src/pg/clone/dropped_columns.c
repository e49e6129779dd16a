/*
 * Refuses a merge that would discard what a clone has written to a column that its source lacks.
 *
 * The source may have copied the column to another one before dropping it, which the clone's values
 * would not reach.  Values that the clone has merely kept are no loss.
 */
#include "postgres.h"

#include "pg/clone/dropped_columns.h"
#include "pg/history/merge/row_groups.h"
#include "pg/relation/primary_key.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Returns the palloc'd fields of the clone's primary key, with room for one more. */
static RowKey
key_fields(const LakeRelation *clone)
{
	const PrimaryKey *primary = primary_key_of(clone);
	RowKey		key = {.count = primary == NULL ? 0 : primary->key.count};

	key.fields = palloc_array(const LakeField *, key.count + 1);
	for (int i = 0; i < key.count; i++)
		key.fields[i] = primary->key.fields[i];
	return key;
}

/*
 * Has the clone given a row a value in a field that it lacked in the base?  With a key, setting it
 * to null counts too.  Without one, that looks like deleting a row and adding another.
 */
static bool
has_changed_field(const RowMerge *merge, const LakeField *field)
{
	LakeArena  *arena = lake_current_arena();
	const LakeSelector selector = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = merge->base_id};
	const LakeSnapshot *base = merge->base_id == -1 ? NULL :
		relation_resolve(merge->source, &selector).snapshot;
	const RowSetSource *source = row_set_source_create(merge->clone);
	const Predicate *has_value = NULL;
	RowKey		key = key_fields(merge->clone);
	RowSet	   *lost = row_set_create(source);
	RowSet	   *gained = row_set_create(source);

	if (field->type->field_count == 0 && field->type->kind != LAKE_VARIANT)
		has_value = predicate_leaf(arena, PREDICATE_NOT_NULL, field, NULL, 0);
	row_set_add_difference(lost, gained, base, merge->clone->snapshot, has_value);
	key.fields[key.count] = field;
	row_set_cancel(gained, lost, key.fields, key.count + 1, NULL);
	if (gained->count > 0 || lost->count == 0 || key.count == 0 || has_value == NULL)
		return gained->count > 0;
	row_set_add_difference(NULL, gained, base, merge->clone->snapshot,
						   predicate_leaf(arena, PREDICATE_IS_NULL, field, NULL, 0));
	return row_set_semijoin(key, gained, lost)->count > 0;
}

void
merge_check_dropped_columns(const TableMerge *merge)
{
	const RowMerge *rows = &merge->rows;

	if (rows->is_forced || rows->cloned_schema == NULL)
		return;
	foreach_ptr(const DefinedColumn, column, merge->clone->columns)
	{
		const LakeField *field = column->field;
		bool		is_dropped = field != NULL &&
			lake_schema_find_id(rows->cloned_schema, field->id) != NULL &&
			lake_schema_find_id(rows->source->table->schema, field->id) == NULL;
		bool		is_computed = column->attribute.attgenerated != '\0' ||
			column->sequences != NIL;

		if (is_dropped && !is_computed && has_changed_field(rows, field))
			merge_refuse(rows->clone,
						 psprintf("The clone has written values to column \"%s\", "
								  "which the source has dropped.",
								  column->name),
						 "Pass force => true to discard those values, and merge the rest.");
	}
}
