/*
 * Removing rows from a branch, and adding copies of the rows of other snapshots.
 *
 * The rows are always copied to new files, because both alternatives can lose data.  If a data
 * file were added back, an engine that expires snapshots incrementally would delete it with the
 * snapshot that removed it (Iceberg spec, "Manifest Entry Fields").  If a delete file were
 * dropped, a concurrent compaction that has applied it would not see a conflict.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "data/sort/packed_row.h"
#include "data/write/value_limits.h"
#include "pg/history/merge/row_change.h"
#include "pg/history/merge/row_groups.h"
#include "pg/pending/pending_deletes.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/spill.h"
#include "pg/stats/progress.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* A longer list of keys costs more to test than it saves by pruning. */
#define MAX_FILTER_KEYS 1000

/* Merged rows are written in batches of about this size at most. */
#define MAX_BATCH_BYTES (4 << 20)

/* ---- setup ---- */

LakeField *
fields_copy_as_optional(const LakeField *fields, int count)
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
			type->fields = fields_copy_as_optional(type->fields, type->field_count);
			copies[i].type = type;
		}
	}
	return copies;
}

RowChange *
row_change_create(const LakeRelation *relation, const WriteOptions *write)
{
	RowChange  *change = palloc0(sizeof *change);
	const LakeSchema *schema = pending_make_row_schema(lake_current_arena(), write);

	/* Old files may predate a required field; see check_not_null(). */
	LakeField  *fields = fields_copy_as_optional(schema->fields, schema->field_count);

	change->relation = relation;
	change->current = (SnapshotFiles) {relation, relation->snapshot};
	change->source = change->incoming = row_set_source_create(relation);
	change->columns.count = write->schema->field_count;
	change->columns.has_lineage = write->row_lineage;
	change->columns.fields = palloc_array(const LakeField *, schema->field_count + 1);
	for (int i = 0; i < schema->field_count; i++)
		change->columns.fields[i] = &fields[i];
	change->computed = computed_columns_find(relation, change->columns);
	change->removals = row_set_create(change->source);
	change->additions = row_set_create(change->source);
	return change;
}

RowConflicts
row_change_no_conflicts(const RowChange *change)
{
	RowConflicts conflicts = {
		.base = row_set_create(change->source),
		.current = row_set_create(change->source),
		.incoming = row_set_create(change->source)
	};

	return conflicts;
}

void
row_conflicts_add(RowConflicts *conflicts, const RowConflicts *other)
{
	row_set_add(conflicts->base, other->base);
	row_set_add(conflicts->current, other->current);
	row_set_add(conflicts->incoming, other->incoming);
	Assert(conflicts->next == NULL);
	conflicts->next = other->next;
	conflicts->count += other->count;
}

/* ---- identifying rows ---- */

RowKey
row_change_key(const RowChange *change)
{
	const PrimaryKey *primary = primary_key_of(change->relation);
	const LakeSchema *schema = change->relation->table->schema;
	RowKey		key = {primary != NULL ? primary->key.count : schema->identifier_count};

	key.fields = palloc0_array(const LakeField *, key.count);
	for (int i = 0; i < key.count; i++)
	{
		int32		id = primary != NULL ? primary->key.fields[i]->id : schema->identifier_ids[i];

		CHECK_FOR_INTERRUPTS();
		for (int j = 0; j < change->columns.count; j++)
		{
			if (change->columns.fields[j]->id == id && !bms_is_member(j, change->unseen))
				key.fields[i] = change->columns.fields[j];
		}
		if (key.fields[i] == NULL || value_form(key.fields[i]->type) == VALUE_NONE)
			return (RowKey) {0};
	}
	return key;
}

const LakeField *
row_change_unseen_field(const RowChange *change)
{
	int			index = bms_next_member(bms_difference(change->unseen,
													   change->computed->generated), -1);

	return index < 0 ? NULL : change->columns.fields[index];
}

RowKey
row_change_id_key(const RowChange *change)
{
	const RowColumns *columns = &change->columns;

	return (RowKey) {columns->has_lineage ? 1 : 0, &columns->fields[columns->count]};
}

const Predicate *
row_key_filter(RowKey key, const RowSet *rows)
{
	LakeArena  *arena = lake_current_arena();
	UniqueKeys *list = unique_keys_create(arena, (KeyFields) {key.count, key.fields});
	const LakeVector **columns = palloc(key.count * sizeof *columns);
	LakeValue  *values = palloc(key.count * sizeof *values);
	RowReader	keys = {arena, key.fields, key.count, true};
	LakeBatch	batch;

	Assert(key.count > 0);
	if (rows->count > MAX_FILTER_KEYS || key.fields[0]->id == LAKE_FIELD_ROW_ID)
		return NULL;
	for (const FileRows *file = rows->files; file != NULL; file = file->next)
	{
		TaskReader *reader;

		if (file->count == 0)
			continue;
		reader = row_reader_begin(&keys, file);
		while (task_reader_next(reader, &batch))
		{
			for (int i = 0; i < key.count; i++)
				columns[i] = task_reader_column(reader, i);
			for (uint32 i = 0; i < batch.selected_count; i++)
			{
				if (unique_keys_are_full(list) ||
					!key_from_vectors(list->key, columns, batch.selection[i], values))
					return NULL;
				(void) unique_keys_add(list, values);
			}
		}
	}
	return unique_keys_filter(list, arena);
}

/*
 * Finds current rows that equal the lost ones.  The base's other rows are accounted for first, so
 * that a copy of one of those is not taken for a match.
 */
int64
row_change_match(RowChange *change, const LakeSnapshot *base, const RowSet *wanted, RowSet *lost)
{
	RowSet	   *others = row_set_create(change->source);
	RowSet	   *gained = row_set_create(change->source);
	RowSet	   *found = row_set_create(change->source);
	RowSet	   *sets[] = {lost, others, gained};
	RowGroups  *groups;
	int64		counts[lengthof(sets)];

	if (lost->count == 0)
		return 0;
	row_set_add_difference(others, gained, base, change->relation->snapshot, NULL);
	row_set_move(others, wanted, NULL);
	row_set_move(gained, change->removals, NULL);
	groups = row_groups_begin(sets, lengthof(sets), 1, change->columns.fields,
							  change->columns.count);
	while (row_groups_next(groups, counts))
	{
		int64		unexplained = counts[2] - counts[1];
		int64		matches = Min(counts[0], unexplained);

		row_groups_take(groups, 0, matches, found, NULL);
		row_groups_take(groups, 2, matches, change->removals, NULL);
	}
	row_set_move(lost, found, NULL);
	return found->count;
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
		bool		is_struct = vector->layout == VECTOR_STRUCT;
		uint32		first = is_struct ? row : vector->offsets[row];
		uint32		end = is_struct ? row + 1 : vector->offsets[row + 1];

		for (uint32 j = first; j < end && found == NULL; j++)
			found = find_null(&type->fields[i], vector->children[i], j);
	}
	return found;
}

/*
 * Raises an error if a selected row is null in a required field or member.  The field may have
 * become required since the row was written.
 */
static void
check_not_null(const RowChange *change, const LakeField *field,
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
						   name_from_lake(field->name), change->relation->name),
					errdetail("Field \"%s\" is now required.", name_from_lake(found->name)),
					found != field ? 0 :
					errhint("Drop the NOT NULL constraint, try again, fill the column with "
							"UPDATE, and set NOT NULL again."));
	}
}

/*
 * Returns a copy of a vector of row ids, in which those that this table has not yet assigned are
 * null.  The rows that a clone has inserted need ids of this table, which the commit then assigns.
 * The result borrows "nulls", which has a byte for each row of the batch.
 */
static LakeVector
without_foreign_ids(const RowChange *change, const LakeVector *ids, const LakeBatch *batch,
					uint8 *nulls)
{
	LakeVector	result = *ids;

	memset(nulls, 1, batch->row_count);
	for (uint32 i = 0; i < batch->selected_count; i++)
	{
		uint32		row = batch->selection[i];

		nulls[row] = vector_is_null(ids, row) ||
			*(const int64 *) vector_value(ids, row) >= change->relation->table->next_row_id;
	}
	result.nulls = nulls;
	return result;
}

/*
 * Checks the selected rows of a batch, and writes them with the current schema and partition spec.
 * The columns in "computed" are computed first.  Fields that the format generates, and the lineage
 * columns that are not copied, are written as NULL, so that the commit assigns them.
 */
static void
write_batch(const RowChange *change, PendingTable *table, const LakeVector *const *input,
			const LakeBatch *batch, const Bitmapset *computed)
{
	static LakeBytes zeros[BATCH_MAX_ROWS];
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake copied rows",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	const LakeSchema *schema = pending_row_schema(table);
	const WriteOptions *write = table->write;
	int			count = change->columns.count + change->keeps_ids;
	const LakeVector **columns = palloc_array(const LakeVector *, schema->field_count + 1);
	LakeVector	unassigned = {
		.layout = VECTOR_I64, .count = batch->row_count, .values = zeros,
		.nulls = memset(palloc(BATCH_MAX_ROWS), 1, BATCH_MAX_ROWS)
	};
	LakeVector	ungenerated = unassigned;
	LakeVector	ids;

	ungenerated.layout = VECTOR_BYTES;
	for (int i = 0; i < schema->field_count; i++)
	{
		if (i >= count)
			columns[i] = &unassigned;
		else if (schema->fields[i].is_generated)
			columns[i] = &ungenerated;
		else
			columns[i] = input[i];
	}
	if (!bms_is_empty(computed))
		computed_columns_apply(change->computed, computed, columns, batch);
	if (change->keeps_ids && change->incoming != change->source)
	{
		ids = without_foreign_ids(change, columns[count - 1], batch, palloc0(BATCH_MAX_ROWS));
		columns[count - 1] = &ids;
	}
	MemoryContextSwitchTo(caller);
	for (int i = 0; i < count; i++)
	{
		check_not_null(change, &schema->fields[i], columns[i], batch);
		for (uint32 j = 0; write->has_limits && j < batch->selected_count; j++)
			limits_check_value(&schema->fields[i], columns[i], batch->selection[j]);
		for (uint32 j = 0; write->check_value != NULL && j < batch->selected_count; j++)
			write->check_value(write, &schema->fields[i], columns[i], batch->selection[j]);
	}
	pending_write_vectors(table, columns, batch->selection, batch->selected_count);
	MemoryContextDelete(context);
	progress_advance(PROGRESS_ROWS, batch->selected_count);
}

/* Reads change->additions from their files, and writes them to new ones. */
static void
copy_rows(const RowChange *change, PendingTable *table)
{
	int			count = change->columns.count + change->keeps_ids;
	RowReader	input = {lake_current_arena(), change->columns.fields, count, true};
	const LakeVector **columns = palloc_array(const LakeVector *, count + 1);

	for (const FileRows *rows = change->additions->files; rows != NULL; rows = rows->next)
	{
		TaskReader *reader;
		const Bitmapset *missing;
		LakeBatch	batch;

		if (rows->count == 0)
			continue;
		reader = row_reader_begin(&input, rows);
		missing = bms_union(computed_columns_missing(change->computed, reader), change->unseen);
		while (task_reader_next(reader, &batch))
		{
			for (int i = 0; i < count; i++)
				columns[i] = input.fields[i]->is_generated ? NULL : task_reader_column(reader, i);
			write_batch(change, table, columns, &batch, missing);
		}
	}
}

/*
 * Writes change->merged to new files, and frees its sorter.  Each record begins with a pointer to
 * the set of columns that its row lacks.  A batch ends where that changes, since columns are
 * computed for a whole batch.
 */
static void
write_merged_rows(const RowChange *change, PendingTable *table)
{
	const LakeSchema schema = {
		.field_count = change->merged.width,
		.fields = fields_copy_as_optional(pending_row_schema(table)->fields, change->merged.width)
	};
	RowBuffer  *rows = row_buffer_create(lake_current_arena(), &schema);
	uint32	   *selection = palloc_array(uint32, BATCH_MAX_ROWS);
	LakeBytes	order;
	LakeBytes	record;
	bool		has_row = record_sorter_next(change->merged.rows, &order, &record);

	/*
	 * The merge may have given up on row ids, but cannot have begun to keep
	 * them.
	 */
	Assert(change->merged.width >= change->columns.count + change->keeps_ids);
	for (uint32 i = 0; i < BATCH_MAX_ROWS; i++)
		selection[i] = i;
	while (has_row)
	{
		LakeBatch	batch = {.selection = selection};
		const LakeVector *const *columns;
		const Bitmapset *missing;
		size_t		bytes = 0;

		memcpy(&missing, record.data, sizeof(Bitmapset *));
		do
		{
			row_unpack(rows, record.data + sizeof(Bitmapset *));
			bytes += record.len;
			has_row = record_sorter_next(change->merged.rows, &order, &record);
		} while (has_row && memcmp(&missing, record.data, sizeof(Bitmapset *)) == 0 &&
				 row_buffer_count(rows) < BATCH_MAX_ROWS && bytes < MAX_BATCH_BYTES);
		batch.row_count = batch.selected_count = row_buffer_batch(rows, 0, &columns);
		write_batch(change, table, columns, &batch,
					bms_union(missing, change->computed->generated));
		row_buffer_reuse(rows);
	}
	record_sorter_destroy(change->merged.rows);
}

/*
 * Deletes some positions of a file, one at a time.  Unlike pending_delete_positions(), this lets
 * later statements read the log.
 */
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

void
row_change_apply(RowChange *change, PendingTable *table, PendingUse use, bool ends_log)
{
	PendingRead *read;

	Assert(change->columns.has_lineage || !change->keeps_ids);
	snapshot_files_load(&change->current, change->removals);

	/*
	 * If rows are removed, record a read of the whole table, because any
	 * concurrent equality delete might match one of them.
	 */
	read = pending_add_read(table, use, change->removals->count > 0 ? NULL :
							predicate_constant(lake_current_arena(), false));
	read->ignores_inserts = intent_replays_history(&table->extent.intent);
	for (const FileRows *rows = change->removals->files; rows != NULL; rows = rows->next)
	{
		const ScanTask *task = bytes_map_find(&change->current.tasks, rows->key);

		if (rows->count == 0)
			continue;

		/* Only rows of the current version are removed, never a clone's. */
		Assert(task != NULL && rows->source == change->source);
		if (rows->positions == NULL)
			(void) pending_delete_file(table, task);
		else if (ends_log)
			pending_delete_positions(table, task, rows->positions);
		else
			delete_each_row(table, task, rows->positions);
	}
	copy_rows(change, table);
	if (change->merged.count > 0)
		write_merged_rows(change, table);
}
