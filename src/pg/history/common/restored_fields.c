/*
 * Commits that were made while a field was dropped, which a rollback has restored since.
 *
 * Such a commit says nothing about the field.  But the files that it replaced still have values,
 * and those that it wrote have none, so a plain comparison would see a change to null in every row
 * that it updated or compacted.  A field that is merely newer than a commit is null on both sides.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/history/common/restored_fields.h"
#include "pg/history/common/run_commits.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/revert_path.h"

/*
 * Can a table have commits from a time when one of its present fields was dropped?  Not if its
 * history is linear, because a rollback then always restores the schema together with the rows.
 */
static bool
may_restore_fields(const LakeTable *table)
{
	return table->schema_count > 1 && table->format->history->refs != history_linear_refs;
}

/* Returns the schema of a commit, or NULL if it is unknown. */
static const LakeSchema *
schema_of(const LakeTable *table, const SnapshotInfo *info)
{
	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < table->schema_count; i++)
	{
		if (table->schemas[i]->id == info->schema_id)
			return table->schemas[i];
	}
	return NULL;
}

/* Does a schema, which may be NULL, have this field? */
static bool
has_field(const LakeSchema *schema, const LakeField *field)
{
	return schema != NULL && lake_schema_find_id(schema, field->id) != NULL;
}

bool
field_was_dropped(const LakeRelation *relation, int64 snapshot_id, const LakeField *field)
{
	const LakeTable *table = relation->table;
	const LakeSchema *schema;
	const RevertPath *path;
	HistoryPeriod period;

	if (!may_restore_fields(table))
		return false;
	schema = relation_snapshot_schema(relation, snapshot_id);
	if (has_field(schema, field))
		return false;
	for (int i = 0; i < table->schema_count; i++)
	{
		if (table->schemas[i]->id < schema->id && has_field(table->schemas[i], field))
			return true;
	}

	/*
	 * No older schema has the field, but dropping the newest field can reuse
	 * the schema from before its addition.  So search the ancestors too.
	 */
	period = relation_period(relation, snapshot_id, snapshot_id);
	period.with_earlier = true;
	path = revert_path_read(lake_current_arena(), table, relation->store, snapshot_id, period);
	for (int i = 0; i < path->count; i++)
	{
		if (has_field(schema_of(table, &path->commits[i].info), field))
			return true;
	}
	return false;
}

UnseenFields
unseen_fields_find(const LakeRelation *relation, const LineageStep *runs, size_t count)
{
	const LakeTable *table = relation->table;
	List	   *commits = may_restore_fields(table) ? run_commits_list(relation, runs, count) : NIL;
	UnseenFields unseen = {0};

	for (int i = 0; i < table->schema->field_count; i++)
	{
		const LakeField *field = &table->schema->fields[i];
		const SnapshotInfo *lacking = NULL;
		bool		is_written = false;

		foreach_ptr(const SnapshotInfo, info, commits)
		{
			const LakeSchema *schema = schema_of(table, info);

			/*
			 * A compaction writes no values of its own, but it turns the
			 * missing values of earlier commits into nulls.
			 */
			if (has_field(schema, field))
				is_written |= lacking != NULL || !snapshot_has_operation(info, "replace");
			else if (schema != NULL)
				lacking = info;
		}
		if (lacking == NULL || !field_was_dropped(relation, lacking->id, field))
			continue;
		unseen.indexes = bms_add_member(unseen.indexes, i);
		if (is_written)
			unseen.written = field;
	}
	return unseen;
}

void
unseen_fields_check(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSchema *schema = relation->table->schema;
	StringInfo	names = makeStringInfo();

	for (int i = 0; i < schema->field_count; i++)
	{
		if (field_was_dropped(relation, snapshot_id, &schema->fields[i]))
			appendStringInfo(names, "%s\"%s\"", names->len > 0 ? ", " : "",
							 name_from_lake(schema->fields[i].name));
	}
	if (names->len > 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot return foreign table \"%s\" to a time when columns were dropped",
					   relation->name),
				errdetail("The rows that were written or compacted then have no values in %s.",
						  names->data),
				errhint("To keep the values, apply the commits of that time with lake.cherrypick_snapshot().  To drop those columns again, pass definition => true to lake.set_current_snapshot()."));
}
