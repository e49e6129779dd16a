/*
 * Undoing the row changes of a range of commits.
 *
 * row_origin.c finds the rows that the range wrote and removed.  This file resolves
 * conflicts with later commits, and changes the log.
 *
 * The rows that the range removed are always copied to new files, because both
 * alternatives can lose data.  If a data file were added back, an engine that
 * expires snapshots incrementally would delete it with the snapshot that removed
 * it (Iceberg spec, "Manifest Entry Fields").  If a delete file were dropped, a
 * concurrent compaction that has applied it would not see a conflict.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "data/read/task_reader.h"
#include "data/write/value_limits.h"
#include "pg/history/revert_rows.h"
#include "pg/history/row_origin.h"
#include "pg/pending/pending_deletes.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/spill.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"

typedef struct Revert
{
	LakeArena  *arena;
	const LakeRelation *relation;	/* the current version */
	SnapshotFiles current;		/* of that version */
	const RowSetSource *source;
	RowColumns	columns;
	bool		keeps_ids;		/* restore _row_id? */
	RowSet	   *removals;		/* rows of the current version */
	RowSet	   *restorations;	/* rows of older versions */
} Revert;

/* ---- conflicts ---- */

/*
 * Removes rows that later commits added and that equal one of the lost rows, and
 * takes those out of "lost".  Rows that equal some other row of "end", the result of
 * the range, are accounted for first, so that its copy is not mistaken for a match.
 */
static int64
match_lost_rows(Revert *revert, const RowOrigins *origins, const LakeSnapshot *end, RowSet *lost)
{
	const LakeRelation *relation = revert->relation;
	const ChangePlan *later = table_plan_changes(revert->arena, relation->table, relation->store,
												 end, relation->snapshot, NULL);
	RowSet	   *others = row_set_create(revert->source);
	RowSet	   *added = row_set_create(revert->source);
	RowSet	   *found = row_set_create(revert->source);
	RowGroups  *groups;
	int64		counts[3];

	for (int i = 0; i < later->file_count; i++)
		row_set_add_changed(later->files[i].is_added ? added : others, &later->files[i]);
	row_set_move(others, origins->written, NULL);
	row_set_move(added, revert->removals, NULL);
	groups = row_groups_begin((RowSet *[]) {lost, others, added}, 3, 1, revert->columns.fields, revert->columns.count);
	while (row_groups_next(groups, counts))
	{
		int64		matches = Min(counts[0], counts[2] - counts[1]);

		row_groups_take(groups, 0, matches, found, NULL);
		row_groups_take(groups, 2, matches, revert->removals, NULL);
	}
	row_set_move(lost, found, NULL);
	return found->count;
}

/*
 * Pairs each old version with a skipped or a removed row that has the same key, and
 * takes the paired rows out of "old" and "skipped".  The old version of a skipped row
 * is also taken out of the rows to restore.
 */
static void
pair_versions(Revert *revert, RowSet *old, RowSet *skipped, const LakeField **key, int key_count)
{
	RowSet	   *paired = row_set_create(revert->source);
	RowSet	   *withheld = row_set_create(revert->source);
	RowGroups  *groups = row_groups_begin((RowSet *[]) {old, skipped, revert->removals}, 3, 1, key, key_count);
	int64		counts[3];

	while (row_groups_next(groups, counts))
	{
		/* A key that several rows share does not tell which is which. */
		if (counts[0] == 0 || (counts[1] > 0) == (counts[2] > 0))
			continue;
		row_groups_take(groups, 0, counts[0], paired, counts[1] > 0 ? withheld : NULL);
		row_groups_take(groups, 1, counts[1], paired, NULL);
	}
	row_set_move(old, paired, NULL);
	row_set_move(skipped, paired, NULL);
	row_set_move(revert->restorations, withheld, NULL);
}

static bool
has_row_ids(const Revert *revert, const RowSet *set)
{
	return revert->columns.has_lineage && row_set_has_ids(set);
}

/*
 * Do the row ids tell which of the old rows the range has updated?  DuckDB 1.5 gives an updated
 * row the id of another.  So we rely only on our own commits and those of Iceberg's Java library,
 * and only if no earlier commit has left two of the rows with the same id.
 */
static bool
can_pair_by_id(const Revert *revert, const RevertPath *path, RowSet *old)
{
	const RowColumns *columns = &revert->columns;
	RowGroups  *groups;
	int64		count;
	bool		is_unique = true;

	for (int i = path->range.first; i <= path->range.last; i++)
	{
		const SnapshotInfo *info = &path->commits[i].info;

		if (!strings_equal(snapshot_summary_value(info, "engine-name"), SUMMARY_OWN_ENGINE) &&
			snapshot_summary_value(info, "iceberg-version") == NULL)
			return false;
	}
	groups = row_groups_begin(&old, 1, 1, &columns->fields[columns->count], 1);
	while (row_groups_next(groups, &count))
		is_unique &= count <= 1;
	return is_unique;
}

/*
 * Restoring the old version of a skipped row would duplicate its key, or bring back
 * a row that has been erased since.  Finds those versions by row id, and by the
 * identifier fields unless an update may have changed them.  Returns the number of
 * skipped rows that may still have one among the rows to restore.
 */
static int64
withhold_old_versions(Revert *revert, const RevertPath *path, RowSet *skipped, bool may_change_keys)
{
	const RowColumns *columns = &revert->columns;
	const LakeSchema *schema = revert->relation->table->schema;
	const LakeField **key = palloc((columns->count + 1) * sizeof *key);
	RowSet	   *old = row_set_create(revert->source);
	int			key_count = 0;

	row_set_add(old, revert->restorations);

	/*
	 * An update keeps the row id, so no updated row is left after this,
	 * unless another commit of the range has replaced it.
	 */
	if (has_row_ids(revert, old) && has_row_ids(revert, skipped) &&
		can_pair_by_id(revert, path, old))
	{
		pair_versions(revert, old, skipped, &columns->fields[columns->count], 1);
		may_change_keys &= path->range.first < path->range.last;
	}
	for (int i = 0; i < columns->count && !may_change_keys; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < schema->identifier_count && key_count < columns->count; j++)
		{
			if (schema->identifier_ids[j] == columns->fields[i]->id)
				key[key_count++] = columns->fields[i];
		}
	}
	if (key_count > 0 && key_count == schema->identifier_count && skipped->count > 0)
		pair_versions(revert, old, skipped, key, key_count);
	return old->count > 0 ? skipped->count : 0;
}

/* Determines the rows to remove and to restore.  The list of blockers is not set. */
static RevertResult
plan_revert(Revert *revert, const RevertPath *path, const RowOrigins *origins,
	const LakeSnapshot *end,
			RevertConflictAction action)
{
	RevertResult result = {.removed = origins->surviving->count,
		.returned = origins->removed->count};
	RowSet	   *lost = row_set_create(revert->source);

	revert->removals = origins->surviving;
	revert->restorations = origins->removed;

	/* Another engine may have brought the file or its rows back. */
	row_set_move(revert->restorations, row_origins_live(revert->restorations, &revert->current),
		NULL);
	result.returned -= revert->restorations->count;
	for (int i = 0; i < path->count; i++)
	{
		if (origins->lost[i] == NULL || origins->lost[i]->count == 0)
			continue;
		row_set_add(lost, origins->lost[i]);
		result.may_skip_copies |= action == REVERT_SKIP && origins->may_have_copied[i];
	}

	/* The equal rows that a rollback has brought back are older than the range. */
	if (action == REVERT_MATCH && lost->count > 0 && !path->is_undone)
		result.matched = match_lost_rows(revert, origins, end, lost);
	result.skipped = origins->written->count - result.removed - result.matched;
	if (lost->count > 0 && revert->restorations->count > 0)
		result.unpaired = withhold_old_versions(revert, path, lost, origins->may_change_keys);
	result.restored = revert->restorations->count;
	result.is_refused = action == REVERT_ERROR ? result.skipped + result.returned > 0 :
		result.unpaired > 0 || result.may_skip_copies;

	/* A row that was chosen by value may leave another with a restored row's id. */
	revert->keeps_ids = has_row_ids(revert, revert->restorations) && !origins->is_ambiguous &&
		result.matched == 0;
	return result;
}

/* ---- changing the log ---- */

/* Returns a required field that is NULL in one value or its members, if any. */
static const LakeField *
find_null(const LakeField *field, const LakeVector *vector, uint32 row)
{
	const LakeType *type = field->type;
	const LakeField *found = NULL;

	if (vector_is_null(vector, row))
		return field->required ? field : NULL;
	for (int i = 0; lake_type_is_nested(type) && i < type->field_count; i++)
	{
		uint32		first = vector->layout == VECTOR_STRUCT ? row : vector->offsets[row];
		uint32		end = vector->layout == VECTOR_STRUCT ? row + 1 : vector->offsets[row + 1];

		for (uint32 j = first; j < end && found == NULL; j++)
			found = find_null(&type->fields[i], vector->children[i], j);
	}
	return found;
}

/* A field may have become required since the rows were removed. */
static void
check_not_null(const Revert *revert, const LakeField *field,
			   const LakeVector *column, const LakeBatch *batch)
{
	if (!lake_type_is_nested(field->type) && (!field->required || column->nulls == NULL))
		return;
	for (uint32 i = 0; i < batch->selected_count; i++)
	{
		const LakeField *found = find_null(field, column, batch->selection[i]);

		if (found != NULL)
			ereport(ERROR,
					errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("cannot restore a null value in column \"%s\" of foreign table \"%s\"",
						   name_from_lake(field->name), revert->relation->name),
					errdetail("Field \"%s\" is now required.", name_from_lake(found->name)),
					found != field ? 0 :
					errhint("Drop the NOT NULL constraint, revert, fill the column with UPDATE, and set NOT NULL again."));
	}
}

/*
 * Copies the rows to restore, using the current schema and partition spec.  The
 * generated columns, and the lineage columns that are not copied, are NULL, so that
 * the commit assigns them.
 */
static void
restore_rows(Revert *revert, PendingTable *table)
{
	int			count = revert->columns.count + revert->keeps_ids;
	int			total = pending_row_schema(table)->field_count;
	const WriteOptions *write = table->write;
	TaskReader *reader = scan_rewriter_create(revert->arena, revert->relation,
											  revert->columns.fields, count);
	const LakeVector **columns = palloc((total + 1) * sizeof *columns);
	LakeVector	unassigned = {
		.layout = VECTOR_I64,
		.nulls = memset(palloc(BATCH_MAX_ROWS), 1, BATCH_MAX_ROWS),
		.values = palloc0(BATCH_MAX_ROWS * sizeof(LakeBytes))
	};
	LakeVector	ungenerated = unassigned;

	ungenerated.layout = VECTOR_BYTES;
	for (int i = count; i < total; i++)
		columns[i] = &unassigned;
	for (const FileRows *rows = revert->restorations->files; rows != NULL; rows = rows->next)
	{
		LakeBatch	batch;

		if (rows->count == 0)
			continue;
		row_set_begin_file(reader, rows);
		while (task_reader_next(reader, &batch))
		{
			CHECK_FOR_INTERRUPTS();
			unassigned.count = ungenerated.count = batch.row_count;
			for (int i = 0; i < count; i++)
			{
				const LakeField *field = &pending_row_schema(table)->fields[i];

				columns[i] = field->is_generated ? &ungenerated : task_reader_column(reader, i);
				check_not_null(revert, field, columns[i], &batch);
				for (uint32 j = 0; write->has_limits && j < batch.selected_count; j++)
					limits_check_value(field, columns[i], batch.selection[j]);
				for (uint32 j = 0; write->check_value != NULL && j < batch.selected_count; j++)
					write->check_value(write, field, columns[i], batch.selection[j]);
			}
			pending_write_vectors(table, columns, batch.selection, batch.selected_count);
		}
	}
}

/* Unlike pending_delete_positions(), this lets later statements read the log. */
static void
delete_each_row(PendingTable *table, const ScanTask *task, const LakeBitmap *positions)
{
	RowNumber	first = pending_register_task(table, task);
	uint64_t	chunk[1024];
	uint64_t	next = 0;
	size_t		count;

	while ((count = bitmap_list(positions, next, chunk, lengthof(chunk))) > 0)
	{
		CHECK_FOR_INTERRUPTS();
		for (size_t i = 0; i < count; i++)
			(void) pending_delete_row(table, first + chunk[i]);
		next = chunk[count - 1] + 1;
	}
}

static void
change_rows(Revert *revert, PendingTable *table, bool ends_log)
{
	snapshot_files_load(&revert->current, revert->removals);
	/* Any concurrent equality delete might match a row that we remove. */
	pending_add_read(table, PENDING_DELETE, revert->removals->count > 0 ? NULL :
					 predicate_constant(revert->arena, false));
	for (const FileRows *rows = revert->removals->files; rows != NULL; rows = rows->next)
	{
		const ScanTask *task = bytes_map_find(&revert->current.tasks, rows->key);

		if (rows->count > 0 && rows->positions == NULL)
			(void) pending_delete_file(table, task);
		else if (rows->count > 0 && ends_log)
			pending_delete_positions(table, task, rows->positions);
		else if (rows->count > 0)
			delete_each_row(table, task, rows->positions);
	}
	if (revert->restorations->count > 0)
		restore_rows(revert, table);
}

static void
apply_revert(Revert *revert, PendingTable *table, const RevertPath *path, bool is_inexact)
{
	ChangeIntent intent = {
		.reverted_id = psprintf("%lld", (long long) path->commits[path->range.first].info.id),
		.reverted_through_id = path->range.first == path->range.last ? NULL :
		psprintf("%lld", (long long) path->commits[path->range.last].info.id),
		.is_inexact_revert = is_inexact
	};

	pending_set_intent(table, &intent);
	change_rows(revert, table, true);
}

/* ---- setup ---- */

/* Copies fields, making them and their members optional. */
static LakeField *
copy_as_optional(const LakeField *fields, int count)
{
	LakeField  *copies = palloc(count * sizeof *copies);

	for (int i = 0; i < count; i++)
	{
		copies[i] = fields[i];
		copies[i].required = false;
		if (lake_type_is_nested(fields[i].type))
		{
			LakeType   *type = palloc(sizeof *type);

			*type = *fields[i].type;
			type->fields = copy_as_optional(type->fields, type->field_count);
			copies[i].type = type;
		}
	}
	return copies;
}

static void
begin_revert(Revert *revert, PendingTable *table)
{
	const LakeRelation *relation = table->relation;
	const LakeSchema *schema = pending_row_schema(table);

	/* Old files may predate a required field; see check_not_null(). */
	LakeField  *fields = copy_as_optional(schema->fields, schema->field_count);

	revert->arena = lake_current_arena();
	revert->relation = relation;
	revert->current = (SnapshotFiles) {relation, relation->snapshot};
	revert->source = row_set_source_create(relation);
	revert->columns.count = table->write->schema->field_count;
	revert->columns.has_lineage = table->write->row_lineage;
	revert->columns.fields = palloc((schema->field_count + 1) * sizeof *revert->columns.fields);
	for (int i = 0; i < schema->field_count; i++)
		revert->columns.fields[i] = &fields[i];
}

RevertResult
revert_rows(PendingTable *table, const RevertPath *path, const ChangePlan *first,
	RevertConflictAction action)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake revert",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const LakeSnapshot *end = table_find_snapshot(lake_current_arena(), table->relation->table,
												  table->relation->store,
												  path->commits[path->range.last].info.id);
	Revert		revert = {0};
	SnapshotFiles result_files = {table->relation, end};
	RowOrigins	origins;
	RevertResult result;

	begin_revert(&revert, table);
	origins = row_origins_trace(revert.source, &revert.columns, path, first, &revert.current);
	/* This only checks that the range's result lists none of its files twice. */
	snapshot_files_load(&result_files, origins.written);
	result = plan_revert(&revert, path, &origins, end, action);
	if (!result.is_refused && result.removed + result.matched + result.restored > 0)
		apply_revert(&revert, table, path, result.matched > 0);
	MemoryContextSwitchTo(caller);
	for (int i = 0; i < path->count; i++)
	{
		if (origins.lost[i] != NULL && origins.lost[i]->count > 0)
			result.blockers = lappend_int(result.blockers, i);
	}
	MemoryContextDelete(context);
	return result;
}

void
revert_to_snapshot(PendingTable *table, const LakeSnapshot *target)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake rollback",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const LakeRelation *relation = table->relation;
	const ChangePlan *plan = table_plan_changes(lake_current_arena(), relation->table,
												relation->store, target, relation->snapshot, NULL);
	Revert		revert = {0};
	const LakeField **compared;
	int			count = 0;
	RowSet	   *unchanged[2];

	begin_revert(&revert, table);
	revert.removals = row_set_create(revert.source);
	revert.restorations = row_set_create(revert.source);
	for (int i = 0; i < plan->file_count; i++)
		row_set_add_changed(plan->files[i].is_added ? revert.removals : revert.restorations,
							&plan->files[i]);

	/* Rows that were only copied stay, or incremental readers would see them again. */
	compared = palloc(revert.columns.count * sizeof *compared);
	for (int i = 0; i < revert.columns.count; i++)
	{
		if (!revert.columns.fields[i]->is_generated)
			compared[count++] = revert.columns.fields[i];
	}
	unchanged[0] = row_set_create(revert.source);
	unchanged[1] = row_set_create(revert.source);
	row_set_match(revert.restorations, revert.removals, compared, count, unchanged[0], unchanged[1]);
	row_set_move(revert.restorations, unchanged[0], NULL);
	row_set_move(revert.removals, unchanged[1], NULL);
	if (revert.removals->count + revert.restorations->count > 0)
		change_rows(&revert, table, false);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}
