/*
 * Comparing rows across an ADD COLUMN that has written its default into them.
 *
 * Only Iceberg's format version 3 has initial defaults.  Elsewhere, the command rewrites the rows
 * of all branches.  A merge must read older snapshots as if they had the value too, or else every
 * row would appear to have changed on both sides.
 *
 * That would be wrong if one side has returned to an earlier snapshot since without being filled
 * again, as in another engine's rollback or new branch.  Its rows then really are null, and an
 * UPDATE that fills them would be lost.
 */
#include "postgres.h"

#include "base/text.h"
#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/row_set.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/revert_path.h"

/*
 * Reads the history from head_id back to base_id, or to the start for -1.  The result shows all
 * changes of schema.
 */
static const RevertPath *
read_path(const LakeRelation *relation, int64 head_id, int64 base_id)
{
	HistoryPeriod period = relation_period(relation, base_id, -1);

	period.with_earlier = base_id == -1;
	return revert_path_read(lake_current_arena(), relation->table, relation->store, head_id,
							period);
}

/* Does the schema of a retained snapshot have this field? */
static bool
has_field(const LakeRelation *relation, int64 snapshot_id, int32 field_id)
{
	return lake_schema_find_id(relation_snapshot_schema(relation, snapshot_id), field_id) != NULL;
}

/*
 * Does a snapshot descend from a commit that has filled a field, and that has not been rolled back?
 * That is a commit of the transaction xid, or of refill.c.  The history is read back to base_id.
 */
static bool
descends_from(const LakeRelation *relation, int64 snapshot_id, int64 base_id, int32 field_id,
			  const char *xid)
{
	const RevertPath *path = read_path(relation, snapshot_id, base_id);

	for (int i = path->count - 1; i >= 0; i--)
	{
		const SnapshotInfo *info = &path->commits[i].info;
		int64_t		restored_id;

		if (strings_equal(snapshot_summary_value(info, SUMMARY_XID), xid))
			return true;
		if (snapshot_summary_value(info, SUMMARY_REFILLED) != NULL &&
			has_field(relation, info->id, field_id))
			return true;
		if (snapshot_summary_id(info, SUMMARY_RESTORED_ID, &restored_id))
			i = Min(i, revert_path_find(path, restored_id) + 1);
	}
	return false;
}

/* Returns the parsed PROPERTY_FILL_VALUE of a field, or NULL if the table has none. */
static LakeJson *
find_record(const LakeRelation *relation, int32 field_id)
{
	const char *key = psprintf(PROPERTY_FILL_VALUE, field_id);
	const char *text = table_property(lake_current_arena(), relation->table, key);

	return text == NULL ? NULL : json_parse(lake_current_arena(), text_as_bytes(text), key);
}

/* Returns the record of a field that was filled with one value, or NULL. */
static LakeJson *
find_fill(const LakeRelation *relation, int32 field_id)
{
	LakeJson   *record = find_record(relation, field_id);

	return record == NULL || json_find(record, "value") == NULL ? NULL : record;
}

/*
 * Was the table empty when it got a field?  ADD COLUMN then had no rows to fill, and has left no
 * commit.  We count the rows of the newest ancestor that lacks the field.
 */
static bool
was_empty_before(const LakeRelation *relation, int64 base_id, int32 field_id)
{
	const RevertPath *path = read_path(relation, relation->snapshot->id, base_id);

	for (int i = path->count - 1; i >= 0; i--)
	{
		LakeSelector old = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = path->commits[i].info.id};
		RowSet	   *rows;

		if (i + 1 < path->count && path->commits[i].info.segment != NULL &&
			path->commits[i].info.schema_id == path->commits[i + 1].info.schema_id)
			continue;
		if (has_field(relation, old.snapshot_id, field_id))
			continue;
		rows = row_set_create(row_set_source_create(relation));
		row_set_add_difference(NULL, rows, NULL, relation_resolve(relation, &old).snapshot, NULL);
		return rows->count == 0;
	}
	return true;
}

/*
 * Do the rows of the relation's snapshot have the value with which the transaction xid has filled a
 * field?  Only the history since base_id is examined, or all of it for -1.
 */
static bool
has_been_filled(const LakeRelation *relation, int64 base_id, int32 field_id, const char *xid)
{
	return descends_from(relation, relation->snapshot->id, base_id, field_id, xid) ||
		was_empty_before(relation, base_id, field_id);
}

LakeJson *
fill_value_of(const LakeRelation *relation, const LakeField *field, bool has_history)
{
	LakeJson   *fill = find_fill(relation, field->id);

	if (fill == NULL)
		return field->initial_default;
	if (has_history && relation->snapshot != NULL &&
		!has_been_filled(relation, -1, field->id, json_get_string(fill, "xid")))
		return field->initial_default;
	return json_get(fill, "value");
}

bool
fill_was_written(const LakeRelation *relation, const LakeField *field)
{
	/*
	 * Version 0.8.0 wrote that record only for constants.  Of the other
	 * fields, it names just the newest, in PROPERTY_LAST_FILLED.
	 */
	return find_record(relation, field->id) != NULL ||
		strings_equal(table_property(lake_current_arena(), relation->table, PROPERTY_LAST_FILLED),
					  psprintf("%d", field->id));
}

bool
fill_has_reached(const LakeRelation *relation, int64 snapshot_id, const LakeField *field)
{
	const LakeSelector selector = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};
	LakeJson   *record = find_record(relation, field->id);
	LakeRelation version = *relation;

	version.snapshot = relation_resolve(relation, &selector).snapshot;
	return record == NULL ||
		has_been_filled(&version, -1, field->id, json_get_string(record, "xid"));
}

bool
fill_value_varies(const LakeRelation *relation, const LakeField *field)
{
	return fill_was_written(relation, field) && find_fill(relation, field->id) == NULL;
}

const LakeSchema *
fill_values_apply(const LakeRelation *target, const LakeSchema *schema, int64 base_id,
				  int64 source_id)
{
	LakeArena  *arena = lake_current_arena();
	LakeSchema *copy = NULL;

	for (int i = 0; i < schema->field_count && target->snapshot != NULL; i++)
	{
		int32		id = schema->fields[i].id;
		LakeJson   *fill = find_fill(target, id);
		const char *xid;

		if (fill == NULL || has_field(target, base_id, id))
			continue;
		xid = json_get_string(fill, "xid");
		if (!has_been_filled(target, base_id, id, xid))
			continue;

		/* A source that has the field must have been filled too. */
		if (has_field(target, source_id, id) &&
			!descends_from(target, source_id, base_id, id, xid))
			continue;
		if (copy == NULL)
			copy = lake_schema_copy(arena, schema);
		copy->fields[i].initial_default = json_get(fill, "value");
	}
	return copy != NULL ? copy : schema;
}
