/*
 * Filling the newer columns of rows that return to a branch.
 *
 * ADD COLUMN writes a default or a generated value into the rows that exist at that time.  The
 * files of an earlier snapshot never get it, and would read as null after a rollback.  So a second
 * commit of the same transaction rewrites them, as if the column had been added after the rollback.
 */
#include "postgres.h"

#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/sort.h"
#include "pg/history/common/refill.h"
#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/key_merge.h"
#include "pg/history/merge/row_groups.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_log.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/revert_path.h"

/* Does the foreign table show a field as a generated column? */
static bool
is_generated(const LakeRelation *relation, const LakeField *field)
{
	AttrNumber	attnum = get_attnum(relation->relid, name_from_lake(field->name));

	return attnum > 0 && get_attgenerated(relation->relid, attnum) != '\0';
}

/* Is a snapshot neither an ancestor nor a descendant of main's head? */
static bool
is_on_other_line(const LakeRelation *relation, int64 snapshot_id)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	const LakeSnapshot *head = table->current_snapshot;

	return head == NULL ||
		(!table_is_ancestor(arena, table, relation->store, snapshot_id, head->id) &&
		 !table_is_ancestor(arena, table, relation->store, head->id, snapshot_id));
}

Bitmapset *
refill_find_fields(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSchema *schema = relation->table->schema;
	const LakeSchema *old = relation_snapshot_schema(relation, snapshot_id);
	Bitmapset  *field_ids = NULL;

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];
		bool		is_lacking;

		if (field->initial_default != NULL || field->id < 0)
			continue;

		/*
		 * A branch that was created at an earlier snapshot commits with the
		 * current schema, although it keeps the earlier files.
		 */
		if (lake_schema_find_id(old, field->id) == NULL)
			is_lacking = fill_was_written(relation, field) || is_generated(relation, field);
		else
			is_lacking = fill_was_written(relation, field) &&
				is_on_other_line(relation, snapshot_id) &&
				!fill_has_reached(relation, snapshot_id, field);
		if (is_lacking)
			field_ids = bms_add_member(field_ids, field->id);
	}
	return field_ids;
}

bool
refill_runs_code(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSchema *schema = relation->table->schema;
	const Bitmapset *field_ids = refill_find_fields(relation, snapshot_id);

	for (int i = 0; field_ids != NULL && i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		if (is_generated(relation, field) ||
			(field->id >= 0 && bms_is_member(field->id, field_ids) &&
			 fill_value_varies(relation, field)))
			return true;
	}
	return false;
}

/* Opens the head of a branch with its columns, including the changes of this transaction. */
static LakeRelation *
open_branch(Oid relid, const char *branch)
{
	const LakeSelector main_branch = {.kind = LAKE_SELECT_CURRENT};
	const LakeSelector other = {.kind = LAKE_SELECT_REF, .ref = branch};
	const LakeRelation *head = history_open_in_query(relid, InvalidOid);
	const TableHandle handle = lake_relation_handle(head);
	const LakeOpen how = {
		.handle = &handle,
		.selector = strcmp(branch, "main") == 0 ? &main_branch : &other,
		.uncommitted = head->store->uncommitted
	};
	LakeRelation *relation = lake_relation_open(relid, &how);

	relation->committed = head->committed;
	return relation;
}

/* Returns a copy of the current schema, in which the fields have their constants as defaults. */
static const LakeSchema *
with_fill_values(const LakeRelation *relation, const LakeSchema *schema, const Bitmapset *field_ids)
{
	LakeSchema *copy = lake_schema_copy(lake_current_arena(), schema);

	for (int i = 0; i < copy->field_count; i++)
	{
		LakeField  *field = &copy->fields[i];

		if (field->id >= 0 && bms_is_member(field->id, field_ids))
			field->initial_default = fill_value_of(relation, field, false);
	}
	return copy;
}

/* Makes a change replace the rows of each file that lacks one of the fields. */
static void
choose_rows(RowChange *change, const LakeSchema *schema, const Bitmapset *field_ids)
{
	LakeField  *optional = fields_copy_as_optional(schema->fields, schema->field_count);
	const LakeField **fields = palloc_array(const LakeField *, schema->field_count);
	RowReader	input = {lake_current_arena(), fields, 0, true};
	RowSet	   *all = row_set_create(change->source);

	for (int i = 0; i < schema->field_count; i++)
	{
		if (optional[i].id >= 0 && bms_is_member(optional[i].id, field_ids))
			fields[input.count++] = &optional[i];
	}
	row_set_add_difference(NULL, all, NULL, change->relation->snapshot, NULL);
	for (const FileRows *rows = all->files; rows != NULL && input.count > 0; rows = rows->next)
	{
		const TaskReader *reader;
		bool		is_lacking = false;

		if (rows->count == 0)
			continue;
		reader = row_reader_begin(&input, rows);
		for (int i = 0; i < input.count; i++)
			is_lacking |= task_reader_lacks_column(reader, i);
		if (!is_lacking)
			continue;

		/* Readers reject a null in a required field even in a deleted row. */
		row_set_add_positions(change->removals, rows->task, NULL);
		row_set_add_positions(change->additions, rows->task, rows->positions);
	}
}

/*
 * Returns the oldest ancestor of "previous" that has all of some columns, or NULL.  It has the
 * values that ADD COLUMN assigned, without any later change that the rollback is meant to undo.
 */
static const LakeSnapshot *
find_first_values(const RowChange *change, const Bitmapset *columns, const LakeSnapshot *previous)
{
	const LakeRelation *relation = change->relation;
	HistoryPeriod period = relation_period(relation, relation->snapshot->id, -1);
	const RevertPath *path = revert_path_read(lake_current_arena(), relation->table,
											  relation->store, previous->id, period);
	int			first = LOWER_BOUND(int, i, path->count,
									computed_columns_find_newer(change->computed, columns,
																path->commits[i].info.id) != NULL);

	return first == path->count ? NULL :
		table_find_snapshot(lake_current_arena(), relation->table, relation->store,
							path->commits[first].info.id);
}

/*
 * Replaces those of the change's additions whose keys another version has by merged rows, which
 * have its values in the given columns.  That is the merge of an update which sees no other column.
 */
static void
take_values(RowChange *change, const Bitmapset *columns, const LakeSnapshot *version)
{
	RowKey		key = row_change_key(change);
	RowSet	   *files = change->removals;
	RowSet	   *rows = change->additions;
	RowSet	   *later = row_set_create(change->source);
	MergeStep	step = {.base = change->relation->snapshot};
	KeyMerge	merge = {.change = change, .key = key, .action = RESOLVE_SKIP};

	row_set_add_difference(NULL, later, step.base, version, NULL);
	step.new = row_set_semijoin(key, later, rows);
	step.old = row_set_semijoin(key, rows, step.new);
	step.touched = row_set_create(change->source);
	merge.steps = list_make1(&step);
	change->removals = row_set_create(change->source);
	change->additions = row_set_create(change->source);
	change->unseen = bms_difference(bms_add_range(NULL, 0, change->columns.count - 1), columns);
	key_merge(&merge);
	change->unseen = NULL;
	row_set_move(rows, change->removals, NULL);
	change->additions = rows;
	change->removals = files;
}

/* Keeps the values of the newer columns with volatile defaults.  Other tables may refer to them. */
static void
keep_volatile_values(RowChange *change, const Bitmapset *field_ids, const LakeSnapshot *previous)
{
	Bitmapset  *columns = NULL;
	const LakeSnapshot *version;

	for (int i = -1; (i = bms_next_member(change->computed->filled, i)) >= 0;)
	{
		if (bms_is_member(change->columns.fields[i]->id, field_ids))
			columns = bms_add_member(columns, i);
	}
	if (columns == NULL || previous == NULL || row_change_key(change).count == 0)
		return;
	version = find_first_values(change, columns, previous);
	if (version != NULL)
		take_values(change, columns, version);
}

int64
refill_branch(Oid relid, const char *branch, const Bitmapset *field_ids,
			  const LakeSnapshot *previous)
{
	static const KeyValue mark = {SUMMARY_REFILLED, "true"};
	const LakeRelation *relation = open_branch(relid, branch);
	const LakeTable *table = relation->table;
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake refill",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	WriteOptions write = *table->format->write_options(lake_current_arena(), table);
	LakeRelation filled = *relation;
	CommitAttempt attempt = {.snapshot_id = -1};
	RowChange  *change;

	filled.schema = write.schema = with_fill_values(relation, write.schema, field_ids);
	change = row_change_create(&filled, &write);
	change->keeps_ids = write.row_lineage;
	choose_rows(change, table->schema, field_ids);
	if (!row_change_is_empty(change))
	{
		PendingTable *log = pending_begin(relation, PENDING_UPDATE);

		keep_volatile_values(change, field_ids, previous);
		pending_set_intent(log, &(ChangeIntent) {.summary_count = 1, .summary = &mark});
		row_change_apply(change, log, PENDING_UPDATE, true);
		(void) pending_end_log(log, relation, NULL, &attempt);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return attempt.snapshot_id;
}
