/*
 * Building the new row versions for UPDATE.
 *
 * The executor supplies only a row number and the values of the assigned
 * columns.  Complete rows are assembled later, in file and position order.
 * The other columns are copied from the source without conversion to Datums,
 * which preserves them exactly even if the foreign table does not declare
 * them.  So are struct fields that an assigned column's composite type omits.
 *
 * Queued updates form a batch, which is flushed when the statement ends, when
 * a nested command uses the table, or when memory runs short.  In each case
 * its rows count as inserted by the command that updated them.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "base/roaring/bitmap_int.h"
#include "base/sort.h"
#include "data/column/vector_merge.h"
#include "data/read/task_reader.h"
#include "data/write/value_limits.h"
#include "pg/config/guc.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/typemap.h"
#include "pg/executor/modify/row_writer.h"
#include "pg/executor/modify/update_rows.h"
#include "pg/pending/pending_files.h"
#include "pg/pending/pending_log.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/vector.h"

/* A queued update */
typedef struct QueuedRow
{
	RowNumber	number;
	uint64		value;			/* row index in the batch's values */
} QueuedRow;

/* The columns that an UPDATE assigns */
typedef struct AssignedColumns
{
	LakeSchema	schema;			/* only the assigned fields */
	int		   *sources;		/* per table field: index in schema, or -1 */
} AssignedColumns;

/*
 * A batch of queued updates.  If a nested subtransaction flushes it and then
 * rolls back, it is flushed again.
 */
typedef struct UpdateBatch
{
	PendingTable *table;
	MemoryContext context;		/* holds values, rows and changed */
	SubTransactionId subtransaction;	/* where the rows were updated */
	bool		is_closed;		/* no more rows can be added */
	bool		is_done;		/* flushed permanently; context is deleted */
	AssignedColumns *columns;
	RowBuffer  *values;
	uint64		count;
	uint64		capacity;
	Size		values_size;	/* memory of values that has been accounted
								 * for */
	QueuedRow  *rows;
	bool	   *changed;		/* by row and assigned field; NULL means all */
} UpdateBatch;

/* An unassigned column that a BEFORE trigger might change */
typedef struct WatchedColumn
{
	int			attribute;		/* index in slots */
	int			field;			/* assigned field index, or -1 if read-only */
	bool		by_value;
	int16		length;
	const char *name;
} WatchedColumn;

struct RowUpdater
{
	PendingTable *table;
	const LakeSchema *schema;	/* schema of complete rows */
	AssignedColumns *columns;
	RowWriter  *writer;
	int			watched_count;	/* 0 if there is no trigger */
	WatchedColumn *watched;
	UpdateBatch *batch;			/* current batch, or NULL */
};

/* ---- flushing a batch ---- */

/* Working state for flushing a batch */
typedef struct FlushState
{
	UpdateBatch *batch;
	const LakeSchema *schema;
	LakeArena  *arena;
	TaskReader *reader;
	const LakeVector **old_values;	/* by field; NULL if it is overwritten */
	/* Vectors for the rows [first_value, end_value) of batch->values */
	uint64		first_value;
	uint64		end_value;
	const LakeVector *const *new_values;
	RowBuffer  *scratch;		/* new versions of buffered rows */
	bool		is_committed;	/* is the current source a committed file? */
	PlannedTasks planned;
} FlushState;

COMPARE_BY_NUMBER(compare_rows, QueuedRow, number);

/* Ensures that run->new_values covers the given row of batch->values. */
static void
load_values(FlushState *run, uint64 value)
{
	if (value >= run->first_value && value < run->end_value)
		return;
	run->first_value = value;
	run->end_value = value + row_buffer_batch(run->batch->values, value,
											  &run->new_values);
}

/* Does the row have a new value for the assigned field numbered source? */
static bool
has_new_value(const UpdateBatch *batch, const QueuedRow *row, int source)
{
	return source >= 0 &&
		(batch->changed == NULL ||
		 batch->changed[row->value * batch->columns->schema.field_count +
						source]);
}

/* Does any row of the batch keep some of its old value of this field? */
static bool
needs_old_value(const FlushState *run, int field)
{
	const AssignedColumns *columns = run->batch->columns;
	int			source = columns->sources[field];

	return source < 0 || run->batch->changed != NULL ||
		columns->schema.fields[source].type != run->schema->fields[field].type;
}

/* Appends a new value, merged with the old value's undeclared fields. */
static void
append_new_value(const FlushState *run, VectorBuilder *builder, int field,
				 const QueuedRow *row, uint32 position)
{
	const AssignedColumns *columns = run->batch->columns;
	const LakeField *column = &run->schema->fields[field];
	int			source = columns->sources[field];
	VectorCell	old = {column->type, run->old_values[field], position};
	VectorCell	assigned = {
		columns->schema.fields[source].type, run->new_values[source],
		(uint32) (row->value - run->first_value)
	};
	const LakeField *hidden;
	MergeResult result = vector_append_merged(builder, old, assigned, &hidden);

	if (result == MERGE_AMBIGUOUS)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot update lake column \"%s\" without losing field \"%s\"",
					   name_from_lake(column->name),
					   name_from_lake(hidden->name)),
				errdetail("Undeclared fields cannot be kept in a list or map that changes."),
				errhint("Add the field to the composite type, or declare the column as jsonb."));
	if (result == MERGE_REQUIRED)
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("null value in required field \"%s\" of lake column \"%s\"",
					   name_from_lake(hidden->name),
					   name_from_lake(column->name)),
				errhint("Add the field to the composite type."));
}

/*
 * Appends a complete new row. position is the old row's index in the reader's
 * batch.  The row lineage sequence number is set to NULL, so that it is
 * inherited from the commit.
 */
static void
append_row(FlushState *run, RowBuffer *out, const QueuedRow *row, uint32 position)
{
	UpdateBatch *batch = run->batch;
	VectorBuilder *builders = row_buffer_columns(out);

	load_values(run, row->value);
	for (int i = 0; i < run->schema->field_count; i++)
	{
		VectorBuilder *builder = &builders[i];
		int			source = batch->columns->sources[i];

		if (run->old_values[i] == NULL)
			vector_append_copy(builder, run->new_values[source],
							   (uint32) (row->value - run->first_value));
		else if (has_new_value(batch, row, source))
			append_new_value(run, builder, i, row, position);
		else if (run->schema->fields[i].id == LAKE_FIELD_SEQUENCE)
			vector_append_null(builder);
		else if (run->schema->fields[i].id == LAKE_FIELD_ORIGIN && run->is_committed)
			vector_append_i64(builder, (int64) row->number);
		else
			vector_append_copy(builder, run->old_values[i], position);
	}
	row_buffer_end_row(out);
}

/*
 * Moves rows from the scratch buffer to the table's pending rows.  They
 * cannot be written there directly while that buffer is also the source,
 * because growing it would move the vectors being read.
 */
static void
move_rows(FlushState *run)
{
	PendingTable *table = run->batch->table;
	uint64		row = 0;
	const LakeVector *const *columns;
	uint32		count;

	while ((count = row_buffer_batch(run->scratch, row, &columns)) > 0)
	{
		for (uint32 i = 0; i < count; i++)
		{
			RowBuffer  *rows = pending_rows(table);

			row_buffer_cancel_row(rows);
			for (int j = 0; j < run->schema->field_count; j++)
				vector_append_copy(row_buffer_column(rows, j), columns[j], i);
			row_buffer_end_row(rows);
			pending_rows_added(table, 1);
		}
		row += count;
	}
	row_buffer_truncate(run->scratch, 0);
}

/*
 * Writes the new versions of count rows from the source on which the reader
 * has been started. first is the row number of the source's position 0.
 */
static void
rewrite_rows(FlushState *run, const QueuedRow *rows, uint64 count,
			 RowNumber first, bool in_memory)
{
	PendingTable *table = run->batch->table;
	LakeBitmap *positions = bitmap_create(run->arena);
	LakeBatch	batch;
	uint64		done = 0;

	for (uint64 i = 0; i < count; i++)
		bitmap_add(positions, rows[i].number - first);
	task_reader_select(run->reader, positions);
	while (task_reader_next(run->reader, &batch))
	{
		for (int i = 0; i < run->schema->field_count; i++)
			run->old_values[i] = needs_old_value(run, i) ?
				task_reader_column(run->reader, i) : NULL;
		for (uint32 i = 0; i < batch.selected_count; i++)
		{
			uint32		position = batch.selection[i];
			RowBuffer  *out = in_memory ? run->scratch : pending_rows(table);

			if (done >= count || rows[done].number !=
				first + (uint64) batch.first_position + position)
				elog(ERROR, "unexpected position of row to be updated");
			row_buffer_cancel_row(out);
			append_row(run, out, &rows[done++], position);
			if (!in_memory)
				pending_rows_added(table, 1);
		}
		if (in_memory)
			move_rows(run);
	}
	if (done < count)
		elog(ERROR, "could not find %llu rows to be updated",
			 (unsigned long long) (count - done));
}

/*
 * Counts the consecutive updates, from index "first", that belong to file, or
 * to the buffered rows if file is NULL.
 */
static uint64
count_same_source(const UpdateBatch *batch, uint64 first,
				  const PendingFile *file)
{
	uint64		end = first + 1;
	RowNumber	stop = file == NULL ? PG_UINT64_MAX :
		file->first + file->row_count;

	while (end < batch->count && batch->rows[end].number < stop)
		end++;
	return end - first;
}

/* Initializes the working state in a new arena, which the caller destroys. */
static void
begin_flush(FlushState *run, UpdateBatch *batch)
{
	PendingTable *table = batch->table;
	const LakeField **fields;
	int			count;

	memset(run, 0, sizeof *run);
	run->batch = batch;
	run->arena = lake_arena_create(lake_arena_of(batch->context),
								   "lake update flush");
	run->planned.arena = run->arena;
	run->schema = row_buffer_schema(pending_rows(table));
	count = run->schema->field_count;
	fields = lake_alloc_array(run->arena, count + 1, sizeof *fields);
	for (int i = 0; i < count; i++)
		fields[i] = &run->schema->fields[i];
	run->old_values = lake_alloc_array(run->arena, count + 1, sizeof *run->old_values);
	run->reader = scan_rewriter_create(run->arena, table->relation, fields,
									   count);
	run->scratch = row_buffer_create(run->arena, run->schema);
}

/* Declares the files that have the batch's sorted rows. */
static void
declare_files(FlushState *run, UpdateBatch *batch)
{
	for (uint64 row = 0; row < batch->count;)
	{
		const PendingFile *file = pending_file_of(batch->table, batch->rows[row].number);

		if (file != NULL)
		{
			ScanTask   *task = lake_alloc(run->arena, sizeof *task);

			/* The scan has applied the delete files of the version it read. */
			*task = *pending_readable_task(batch->table, file, &run->planned);
			task->delete_count = 0;
			task_reader_declare(run->reader, task, NULL);
		}
		row += count_same_source(batch, row, file);
	}
}

/* Writes the new versions of all rows of a batch, one source at a time. */
static void
rewrite_batch(UpdateBatch *batch)
{
	FlushState	run;
	uint64		row = 0;

	begin_flush(&run, batch);
	lake_sort(batch->rows, batch->count, sizeof *batch->rows, compare_rows);
	declare_files(&run, batch);
	while (row < batch->count)
	{
		const PendingFile *file = pending_file_of(batch->table,
												  batch->rows[row].number);
		uint64		count = count_same_source(batch, row, file);

		run.is_committed = file != NULL && file->written == NULL;
		if (file == NULL)
			task_reader_begin_rows(run.reader, pending_rows(batch->table),
								   batch->rows[row].number - PENDING_FIRST_ROW,
								   batch->rows[row + count - 1].number -
								   PENDING_FIRST_ROW + 1);
		else
			task_reader_advance(run.reader, task_reader_peek(run.reader));
		rewrite_rows(&run, batch->rows + row, count,
					 file == NULL ? PENDING_FIRST_ROW : file->first,
					 file == NULL);
		row += count;
	}
	lake_arena_destroy(run.arena);
}

/* pending_defer() callback that flushes a batch. */
static void
flush_batch(void *arg)
{
	UpdateBatch *batch = arg;
	LakeErrorContext errctx;

	if (batch->is_done)
		return;
	batch->is_closed = true;
	lake_context_push(&errctx, "writing updated rows of",
					  batch->table->relation->name);
	rewrite_batch(batch);
	lake_context_pop(&errctx);
	/* Keep the batch if the flush could be rolled back without the UPDATE. */
	if (GetCurrentSubTransactionId() != batch->subtransaction &&
		GetCurrentTransactionNestLevel() > 1)
		return;
	batch->is_done = true;
	MemoryContextDelete(batch->context);
}

/* ---- queuing updates ---- */

/* Creates a batch and registers it to be flushed with the pending rows. */
static UpdateBatch *
begin_batch(RowUpdater *updater)
{
	MemoryContext caller = MemoryContextSwitchTo(CurTransactionContext);
	UpdateBatch *batch = palloc0(sizeof *batch);

	batch->table = updater->table;
	batch->subtransaction = GetCurrentSubTransactionId();
	batch->context = AllocSetContextCreate(CurTransactionContext,
										   "lake updates",
										   ALLOCSET_DEFAULT_SIZES);
	lake_arena_exempt(lake_arena_of(batch->context), (Size) lake_write_memory_kb * 1024);
	MemoryContextSwitchTo(batch->context);
	batch->columns = updater->columns;
	batch->values = row_buffer_create(lake_arena_of(batch->context),
									  &batch->columns->schema);
	MemoryContextSwitchTo(caller);
	pending_defer(updater->table, flush_batch, batch);
	return batch;
}

/* Enlarges the per-row arrays of a batch. */
static void
grow(UpdateBatch *batch, bool has_flags)
{
	uint64		capacity = Max(batch->capacity * 2, 64);
	Size		flags = capacity * batch->columns->schema.field_count;

	if (batch->capacity == 0)
	{
		batch->rows = MemoryContextAllocHuge(batch->context,
											 capacity * sizeof *batch->rows);
		if (has_flags)
			batch->changed = MemoryContextAllocHuge(batch->context, flags);
	}
	else
	{
		batch->rows = repalloc_huge(batch->rows, capacity * sizeof *batch->rows);
		if (has_flags)
			batch->changed = repalloc_huge(batch->changed, flags);
	}
	batch->capacity = capacity;
}

/* Does the column differ between the old and the new row? */
static bool
has_changed(const WatchedColumn *column, const TupleTableSlot *slot,
			const TupleTableSlot *old_slot)
{
	int			i = column->attribute;

	if (slot->tts_isnull[i] || old_slot->tts_isnull[i])
		return slot->tts_isnull[i] != old_slot->tts_isnull[i];
	return !datum_image_eq(slot->tts_values[i], old_slot->tts_values[i],
						   column->by_value, column->length);
}

/*
 * Sets changed[] for the fields that the statement assigns or a trigger has
 * modified.  Raises an error if a trigger has modified a read-only column.
 */
static void
mark_changes(const RowUpdater *updater, TupleTableSlot *slot,
			 TupleTableSlot *old_slot, bool *changed)
{
	slot_getallattrs(slot);
	slot_getallattrs(old_slot);
	memset(changed, true, updater->columns->schema.field_count);
	for (int i = 0; i < updater->watched_count; i++)
	{
		const WatchedColumn *column = &updater->watched[i];
		bool		differs = has_changed(column, slot, old_slot);

		if (column->field >= 0)
			changed[column->field] = differs;
		else if (differs)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot write to column \"%s\", which a trigger has changed",
						   column->name));
	}
}

void
row_updater_add(RowUpdater *updater, RowNumber number, TupleTableSlot *slot,
				TupleTableSlot *old_slot)
{
	UpdateBatch *batch = updater->batch;
	Size		growth;

	if (batch == NULL || batch->is_closed)
		batch = updater->batch = begin_batch(updater);
	if (batch->count == batch->capacity)
		grow(batch, updater->watched_count > 0);
	if (updater->watched_count > 0)
		mark_changes(updater, slot, old_slot, batch->changed +
					 batch->count * updater->columns->schema.field_count);
	row_writer_append(updater->writer, batch->values, slot);
	limits_check_last_rows(pending_write_options(updater->table), batch->values, 1);
	batch->rows[batch->count].number = number;
	batch->rows[batch->count].value = batch->count;
	batch->count++;
	growth = row_buffer_size(batch->values) - batch->values_size;
	batch->values_size += growth;
	/* The per-row arrays can be twice as large as their contents. */
	pending_account_deferred(batch->table,
							 growth + 2 * (sizeof(QueuedRow) + updater->watched_count));
}

/* ---- creation ---- */

/* Could a trigger's change to this column be written? */
static bool
can_change(const RowUpdater *updater, const LakeColumn *column)
{
	return column->field->id <= LAKE_MAX_USER_FIELD_ID && !column->field->is_generated &&
		binding_field_index(updater->schema, column->field->id) >= 0 &&
		typemap_is_readable(column->field->type, column->type_oid,
							column->typmod) &&
		row_writer_declared_type(column->field->type, column->type_oid) != NULL;
}

/* Returns the part of a field that an assignment to the column replaces. */
static LakeField
assigned_field(LakeField field, const LakeColumn *column)
{
	field.type = row_writer_declared_type(field.type, column->type_oid);
	if (field.type == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot update column \"%s\"", column->name),
				errdetail("Its type does not declare both the key and the value of a map."));
	return field;
}

/* Builds the schema of the assigned fields and its mapping to the table. */
static AssignedColumns *
choose_columns(const RowUpdater *updater, const LakeRelation *relation,
			   const Bitmapset *attnums)
{
	AssignedColumns *columns = palloc0(sizeof *columns);
	int			count = updater->schema->field_count;

	columns->sources = palloc(sizeof(int) * (count + 1));
	columns->schema.fields = palloc0(sizeof(LakeField) * (count + 1));
	for (int i = 0; i < count; i++)
		columns->sources[i] = -1;
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];
		int			field;

		if (column->field == NULL ||
			!bms_is_member(column->attnum, attnums))
			continue;
		field = binding_field_index(updater->schema, column->field->id);
		/* row_writer_create() reports missing and duplicate fields. */
		if (field < 0 || columns->sources[field] >= 0)
			continue;
		columns->sources[field] = columns->schema.field_count;
		columns->schema.fields[columns->schema.field_count++] =
			assigned_field(updater->schema->fields[field], column);
	}
	return columns;
}

/* Lists the unassigned columns, to be compared after triggers have run. */
static void
watch_columns(RowUpdater *updater, const LakeRelation *relation,
			  const Bitmapset *assigned)
{
	updater->watched = palloc0(sizeof *updater->watched *
							   (relation->column_count + 1));
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];
		WatchedColumn *watched = &updater->watched[updater->watched_count];

		if (column->field == NULL || bms_is_member(column->attnum, assigned))
			continue;
		watched->attribute = i;
		watched->name = column->name;
		watched->field = can_change(updater, column) ?
			updater->columns->sources[binding_field_index(updater->schema,
														  column->field->id)] : -1;
		get_typlenbyval(column->type_oid, &watched->length,
						&watched->by_value);
		updater->watched_count++;
	}
}

/* Is the column the only one for its field, and of a key type that keeps every value? */
static bool
is_lossless(const LakeRelation *relation, const LakeColumn *column)
{
	const LakeField *field = column->field;
	Oid			type = column->type_oid == VARCHAROID ? TEXTOID : column->type_oid;

	if (field == NULL || field->id > LAKE_MAX_USER_FIELD_ID || field->is_generated)
		return false;
	for (const LakeColumn *other = relation->columns;
		 other < relation->columns + relation->column_count; other++)
	{
		if (other != column && other->field != NULL && other->field->id == field->id)
			return false;
	}
	return (field->type->kind == LAKE_INT && type == INT4OID) ||
		(field->type->kind == LAKE_LONG && type == INT8OID) ||
		(field->type->kind == LAKE_UUID && type == UUIDOID) ||
		(field->type->kind == LAKE_STRING && type == TEXTOID && GetDatabaseEncoding() == PG_UTF8);
}

List *
row_updater_scanned_columns(const LakeRelation *relation, const LakeScan *scan)
{
	List	   *attnums = NIL;
	const List *unused;
	ListCell   *cell;

	if (scan == NULL)
		return NIL;
	unused = list_nth(((ForeignScan *) scan->node->ss.ps.plan)->fdw_private, LAKE_PRIVATE_UNUSED);
	foreach(cell, list_difference_int(scan->attnums, unused))
	{
		if (lfirst_int(cell) > 0 && is_lossless(relation, &relation->columns[lfirst_int(cell) - 1]))
			attnums = lappend_int(attnums, lfirst_int(cell));
	}
	return attnums;
}

RowUpdater *
row_updater_create(PendingTable *table, const LakeRelation *relation,
				   const Bitmapset *assigned, bool has_trigger)
{
	RowUpdater *updater = palloc0(sizeof *updater);
	Bitmapset  *attnums = bms_copy(assigned);

	updater->table = table;
	updater->schema = row_buffer_schema(pending_rows(table));
	for (int i = 0; has_trigger && i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if (column->field != NULL && can_change(updater, column))
			attnums = bms_add_member(attnums, column->attnum);
	}
	updater->columns = choose_columns(updater, relation, attnums);
	updater->writer = row_writer_create(CurrentMemoryContext, relation,
										&updater->columns->schema, attnums);
	if (has_trigger)
		watch_columns(updater, relation, assigned);
	return updater;
}
