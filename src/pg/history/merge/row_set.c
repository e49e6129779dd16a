/*
 * Sets of rows, stored as a bitmap of positions for each file.
 *
 * A file without deletes is represented without reading it.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "io/location.h"
#include "pg/history/merge/row_set.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"
#include "table/duplicate_files.h"

RowSetSource *
row_set_source_create(const LakeRelation *relation)
{
	RowSetSource *source = palloc0(sizeof *source);

	source->arena = lake_current_arena();
	source->relation = relation;
	source->reader = scan_reader_create(lake_current_arena(), relation, NULL, 0, NULL);
	source->difference = scan_difference_create(lake_current_arena(), relation);
	return source;
}

RowSet *
row_set_create(const RowSetSource *source)
{
	RowSet	   *set = palloc0(sizeof *set);

	set->arena = lake_current_arena();
	set->source = source;
	set->end = &set->files;
	bytes_map_init(&set->by_path, set->arena);
	return set;
}

LakeBytes
row_set_key(const ScanTask *task)
{
	return text_as_bytes(location_comparable(lake_current_arena(), task->path));
}

bool
row_set_has_file(const RowSet *set, const ScanTask *task)
{
	const FileRows *file = bytes_map_find(&set->by_path, row_set_key(task));

	return file != NULL && file->count > 0;
}

bool
row_set_has_row(const RowSet *set, const FileRows *rows, uint64 position)
{
	const FileRows *file = bytes_map_find(&set->by_path, rows->key);

	return file != NULL && file->count > 0 &&
		(file->positions == NULL || bitmap_contains(file->positions, position));
}

bool
row_set_has_ids(const RowSet *set)
{
	for (const FileRows *file = set->files; file != NULL; file = file->next)
	{
		if (file->task->first_row_id < 0)
			return false;
	}
	return true;
}

/*
 * Begins to read a task, and checks its number of rows.  Unless the caller has declared the task
 * for prefetching, it is declared here, together with "other", another version of its file or NULL.
 */
static void
begin_task(TaskReader *reader, const ScanTask *task, const ScanTask *other)
{
	if (task_reader_peek(reader) != task)
		task_reader_declare(reader, task, other);
	task_reader_advance(reader, task);
	task_reader_check_count(reader);
}

/* Begins to read those rows of a file that belong to a set. */
static void
begin_file(TaskReader *reader, const FileRows *rows)
{
	begin_task(reader, rows->task, NULL);
	if (rows->positions != NULL)
		task_reader_select(reader, rows->positions);
}

/* Creates a task reader for a RowReader's fields, or for their counterparts in the source. */
static TaskReader *
create_reader(const RowReader *reader, const RowSetSource *source)
{
	const LakeField **fields = lake_alloc_array(reader->arena, reader->count + 1, sizeof *fields);

	for (int i = 0; i < reader->count; i++)
	{
		int			index = source->target_schema == NULL ? -1 :
			binding_field_index(source->target_schema, reader->fields[i]->id);

		fields[i] = index < 0 ? reader->fields[i] : &source->counterparts[index];
	}
	if (reader->is_exact)
		return scan_rewriter_create(reader->arena, source->relation, fields, reader->count);
	return scan_reader_create(reader->arena, source->relation, fields, reader->count, NULL);
}

TaskReader *
row_reader_begin(RowReader *reader, const FileRows *rows)
{
	if (reader->source != rows->source)
		reader->task_reader = create_reader(reader, rows->source);
	reader->source = rows->source;
	if (task_reader_peek(reader->task_reader) != rows->task)
	{
		for (const FileRows *at = rows; at != NULL && at->source == rows->source; at = at->next)
		{
			if (at->count > 0)
				task_reader_declare(reader->task_reader, at->task, NULL);
		}
	}
	begin_file(reader->task_reader, rows);
	return reader->task_reader;
}

/*
 * Returns a set's entry for the file of a task, creating it if necessary, so that the caller can
 * add rows.  key is the task's row_set_key().
 */
static FileRows *
enter_file(RowSet *set, const RowSetSource *source, const ScanTask *task, LakeBytes key)
{
	FileRows   *file = bytes_map_find(&set->by_path, key);

	if (file == NULL)
	{
		file = *set->end = lake_alloc(set->arena, sizeof *file);
		set->end = &file->next;
		file->key = text_as_bytes(lake_strndup(set->arena, (const char *) key.data, key.len));
		bytes_map_add(&set->by_path, file->key, file);
	}
	if (file->count == 0)
	{
		file->task = task;
		file->source = source;
		file->positions = bitmap_create(set->arena);
	}

	/*
	 * Rows from different versions of a file must all be live in the entry's
	 * task, so we use a copy of the task that has no deletes.
	 */
	if (file->task != task && file->task->delete_count > 0)
	{
		ScanTask   *undeleted = lake_alloc(set->source->arena, sizeof *undeleted);

		*undeleted = *file->task;
		undeleted->delete_count = 0;
		file->task = undeleted;
	}
	return file;
}

/* Sets the number of rows in one file of a set, and adjusts the set's total. */
static void
set_count(RowSet *set, FileRows *file, int64 count)
{
	set->count += count - file->count;
	file->count = count;
}

void
row_set_add_row(RowSet *set, const FileRows *rows, uint64 position)
{
	FileRows   *file = set->recent;

	if (file == NULL || file->task != rows->task || file->count == 0)
		file = set->recent = enter_file(set, rows->source, rows->task, rows->key);
	if (file->positions == NULL || bitmap_contains(file->positions, position))
		return;
	bitmap_add(file->positions, position);
	set_count(set, file, file->count + 1);
}

/* Adds some positions of a file to a set, or the whole file if positions is NULL. */
static void
add_rows(RowSet *set, const RowSetSource *source, const ScanTask *task, LakeBytes key,
		 const LakeBitmap *positions)
{
	FileRows   *file = enter_file(set, source, task, key);

	if (positions == NULL)
		file->positions = NULL;
	else if (file->positions != NULL)
		bitmap_union(file->positions, positions);
	set_count(set, file, file->positions == NULL ? task->record_count :
			  bitmap_cardinality(file->positions));
}

void
row_set_add_positions(RowSet *set, const ScanTask *task, const LakeBitmap *positions)
{
	add_rows(set, set->source, task, row_set_key(task), positions);
}

void
row_set_add(RowSet *set, const RowSet *other)
{
	for (const FileRows *file = other->files; file != NULL; file = file->next)
	{
		CHECK_FOR_INTERRUPTS();
		if (file->count > 0)
			add_rows(set, file->source, file->task, file->key, file->positions);
	}
}

RowSet *
row_set_copy(const RowSet *set)
{
	RowSet	   *copy = row_set_create(set->source);

	row_set_add(copy, set);
	return copy;
}

RowSet *
row_set_union(const RowSet *set, const RowSet *other)
{
	RowSet	   *both = row_set_copy(set);

	row_set_add(both, other);
	return both;
}

/* Returns the positions of the rows that are left in a reader's task. */
static LakeBitmap *
collect_positions(TaskReader *reader)
{
	LakeBitmap *positions = bitmap_create(lake_current_arena());
	LakeBatch	batch;

	while (task_reader_next(reader, &batch))
	{
		CHECK_FOR_INTERRUPTS();
		for (uint32 i = 0; i < batch.selected_count; i++)
			bitmap_add(positions, batch.first_position + batch.selection[i]);
	}
	return positions;
}

/* Returns the positions that are live in task, and not in other unless that is NULL. */
static LakeBitmap *
read_positions(const RowSetSource *source, const ScanTask *task, const ScanTask *other)
{
	begin_task(source->reader, task, other);
	if (other != NULL)
		task_difference_apply(source->difference, source->reader, task, other);
	return collect_positions(source->reader);
}

/* Has a commit added or removed all rows of a file?  Their positions then need not be read. */
static bool
is_whole(const ChangedFile *file)
{
	return file->other == NULL && file->task->delete_count == 0 && file->task->record_count > 0;
}

void
row_set_declare_changes(const RowSetSource *source, const ChangePlan *plan)
{
	for (int i = 0; i < plan->file_count; i++)
	{
		if (!is_whole(&plan->files[i]))
			task_reader_declare(source->reader, plan->files[i].task, plan->files[i].other);
	}
}

void
row_set_add_changed(RowSet *set, const ChangedFile *file)
{
	row_set_add_changed_in(set, file, set->source);
}

void
row_set_add_changed_in(RowSet *set, const ChangedFile *file, const RowSetSource *source)
{
	row_set_add_positions(set, file->task,
						  is_whole(file) ? NULL : read_positions(source, file->task, file->other));
}

void
row_set_add_difference(RowSet *removed, RowSet *added, const LakeSnapshot *before,
					   const LakeSnapshot *after, const Predicate *filter)
{
	RowSetSource source = *(removed != NULL ? removed : added)->source;
	const LakeRelation *relation = source.relation;
	const ChangePlan *plan = table_plan_changes(source.arena, relation->table, relation->store,
												before, after, filter);
	LakeArena  *scratch = lake_arena_create(source.arena, "lake filtered rows");

	if (filter != NULL)
		source.reader = scan_reader_create(scratch, relation, NULL, 0, filter);

	/* Prefetch the files that the second loop will read. */
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];
		const RowSet *set = file->is_added ? added : removed;
		bool		needs_positions = filter != NULL || !is_whole(file);

		if (set != NULL && needs_positions)
			task_reader_declare(source.reader, file->task, file->other);
	}
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];
		RowSet	   *set = file->is_added ? added : removed;

		CHECK_FOR_INTERRUPTS();
		if (set != NULL && filter == NULL)
			row_set_add_changed_in(set, file, &source);
		else if (set != NULL)
			row_set_add_positions(set, file->task,
								  read_positions(&source, file->task, file->other));
	}
	lake_arena_destroy(scratch);
}

void
row_set_add_live(RowSet *set, const FileRows *rows, const ScanTask *task)
{
	const LakeBitmap *positions = rows->positions;

	if (task->delete_count > 0)
	{
		begin_file(set->source->reader, &(FileRows) {task, rows->positions});
		positions = collect_positions(set->source->reader);
	}
	add_rows(set, set->source, task, rows->key, positions);
}

/*
 * Removes the positions in "which" from a file's entry, and returns those that it had.  The caller
 * must update the count.
 */
static LakeBitmap *
split_file(RowSet *set, FileRows *file, const LakeBitmap *which)
{
	const LakeBitmap *all = file->positions != NULL ? file->positions :
		read_positions(file->source, file->task, NULL);
	LakeBitmap *moved = bitmap_create(lake_current_arena());
	uint64_t	chunk[1024];
	size_t		count;
	uint64_t	next = 0;
	uint64_t	wanted;			/* the next of "which", which is often sparse */
	bool		has_wanted = bitmap_list(which, 0, &wanted, 1) > 0;

	file->positions = bitmap_create(set->arena);
	while ((count = bitmap_list(all, next, chunk, lengthof(chunk))) > 0)
	{
		CHECK_FOR_INTERRUPTS();
		for (size_t i = 0; i < count; i++)
		{
			if (has_wanted && wanted < chunk[i])
				has_wanted = bitmap_list(which, chunk[i], &wanted, 1) > 0;
			bitmap_add(has_wanted && wanted == chunk[i] ? moved : file->positions, chunk[i]);
		}
		next = chunk[count - 1] + 1;
	}
	return moved;
}

void
row_set_move(RowSet *set, const RowSet *which, RowSet *target)
{
	Assert(set != which && set != target);

	/* Prefetch the whole files whose positions split_file() must read. */
	for (const FileRows *other = which->files; other != NULL; other = other->next)
	{
		const FileRows *file = bytes_map_find(&set->by_path, other->key);
		bool		has_whole_file = file != NULL && file->count > 0 && file->positions == NULL;
		bool		moves_part = other->count > 0 && other->positions != NULL;

		if (has_whole_file && moves_part)
			task_reader_declare(file->source->reader, file->task, NULL);
	}
	for (const FileRows *other = which->files; other != NULL; other = other->next)
	{
		FileRows   *file = bytes_map_find(&set->by_path, other->key);
		const LakeBitmap *moved;

		CHECK_FOR_INTERRUPTS();
		if (file == NULL || file->count == 0 || other->count == 0)
			continue;
		moved = other->positions == NULL ? file->positions :
			split_file(set, file, other->positions);
		set_count(set, file, other->positions == NULL ? 0 : bitmap_cardinality(file->positions));
		if (target != NULL)
			add_rows(target, file->source, file->task, file->key, moved);
	}
}

void
snapshot_files_load(SnapshotFiles *files, const RowSet *set)
{
	const LakeTable *table = files->relation->table;
	LakeArena  *arena = lake_current_arena();
	bool		is_partitioned = table->spec_count != 1 || table->specs[0].field_count > 0;
	bool		is_lacking = set == NULL;
	LAKE_ARRAY(FilePartition) partitions;
	PlanRequest request = {0};
	const ScanPlan *plan;

	if (files->tasks.arena == NULL)
		bytes_map_init(&files->tasks, arena);
	lake_array_init(&partitions, arena);
	if (set != NULL)
	{
		for (const FileRows *file = set->files; file != NULL; file = file->next)
		{
			FilePartition partition = {file->task->spec, file->task->partition};

			lake_array_append(&partitions, partition);
			is_lacking |= file->count > 0 && bytes_map_find(&files->tasks, file->key) == NULL;
		}
	}
	if (!is_lacking || files->is_complete)
		return;
	if (set != NULL && is_partitioned)
		request = (PlanRequest) {.partitions = partitions.items,
								 .partition_count = partitions.count};
	plan = table->format->plan(arena, table, files->relation->store, files->snapshot, &request);
	files->is_complete = !request.is_narrowed;
	bytes_map_init(&files->tasks, arena);
	for (int i = 0; i < plan->task_count; i++)
	{
		LakeBytes	key = row_set_key(&plan->tasks[i]);

		if (bytes_map_find(&files->tasks, key) != NULL)
			duplicate_file_throw(plan->tasks[i].path);
		bytes_map_add(&files->tasks, key, unconstify(ScanTask *, &plan->tasks[i]));
	}
}

RowSet *
row_set_live(const RowSet *set, SnapshotFiles *head_files)
{
	RowSet	   *live = row_set_create(set->source);

	snapshot_files_load(head_files, set);
	for (const FileRows *file = set->files; file != NULL; file = file->next)
	{
		const ScanTask *current = bytes_map_find(&head_files->tasks, file->key);

		if (file->count > 0 && current != NULL && current->delete_count > 0)
			task_reader_declare(set->source->reader, current, NULL);
	}
	for (const FileRows *file = set->files; file != NULL; file = file->next)
	{
		const ScanTask *current = bytes_map_find(&head_files->tasks, file->key);

		if (file->count > 0 && current != NULL)
			row_set_add_live(live, file, current);
	}
	return live;
}
