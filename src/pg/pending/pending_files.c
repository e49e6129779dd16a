/*
 * Assigning row numbers to data files, and validating deleted rows against
 * other versions of the table.
 *
 * A file receives a range of row numbers when an UPDATE or DELETE scans it,
 * or when the transaction spills it.
 */
#include "postgres.h"

#include "port/pg_bitutils.h"
#include "common/hashfn.h"
#include "miscadmin.h"

#include "base/roaring/bitmap.h"
#include "base/sort.h"
#include "base/text.h"
#include "compute/partition_key.h"
#include "compute/transform.h"
#include "data/read/task_reader.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_files.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/duplicate_files.h"
#include "types/batch.h"
#include "types/type.h"

/*
 * Deleting a whole file allocates one bit per row.  A row count above this limit is
 * therefore compared with the file first.
 */
#define MAX_TRUSTED_ROWS	(INT64CONST(1) << 28)

/* ---- row numbers ---- */

/* Puts the low 15 bits in the offset, plus one because offset 0 is invalid. */
void
row_number_to_tid(RowNumber number, ItemPointer tid)
{
	Assert(number <= PENDING_MAX_ROW);
	ItemPointerSet(tid, (BlockNumber) (number >> 15),
				   (OffsetNumber) ((number & 0x7FFF) + 1));
}

RowNumber
row_number_from_tid(const ItemPointerData *tid)
{
	return ((RowNumber) ItemPointerGetBlockNumberNoCheck(tid) << 15) |
		(RowNumber) (ItemPointerGetOffsetNumberNoCheck(tid) - 1);
}

/* ---- registration ---- */

/*
 * The log's copy of a delete file, and the longest list of delete files so far that
 * ends with it.  The list fills its array from the back.
 */
typedef struct SharedDelete
{
	DeleteFile	file;
	const DeleteFile **end;
	int			count;
	int			capacity;
} SharedDelete;

static bool
is_same_delete(const DeleteFile *a, const DeleteFile *b)
{
	return a->content_offset == b->content_offset && a->sequence_number == b->sequence_number &&
		strcmp(a->path, b->path) == 0;
}

static void
copy_delete(LakeArena *arena, const DeleteFile *from, DeleteFile *copy)
{
	size_t		size = from->equality_count * sizeof(int32);

	*copy = *from;
	copy->path = lake_strdup(arena, from->path);
	if (from->inline_blob != NULL)
		copy->inline_blob = (const uint8 *) lake_strndup(arena, (const char *) from->inline_blob,
														 from->content_size);
	if (size > 0)
		copy->equality_ids = memcpy(lake_alloc_raw(arena, size), from->equality_ids, size);
}

/* Returns the log's copy of a delete file.  Only a deletion vector is never shared. */
static SharedDelete *
intern_delete(PendingTable *table, const DeleteFile *from)
{
	LakeArena  *arena = lake_arena_of(table->context);
	SharedDelete *known;
	SharedDelete *copy;

	if (table->registry.delete_files.arena == NULL)
		bytes_map_init(&table->registry.delete_files, arena);
	known = bytes_map_find(&table->registry.delete_files, text_as_bytes(from->path));
	if (known != NULL && is_same_delete(&known->file, from))
		return known;
	copy = lake_alloc(arena, sizeof *copy);
	copy_delete(arena, from, &copy->file);
	if (known == NULL && from->kind != DELETE_VECTOR)
		bytes_map_add(&table->registry.delete_files, text_as_bytes(copy->file.path), copy);
	return copy;
}

/*
 * Returns the log's copy of a task's delete files.  After streaming upserts, each data
 * file has all newer equality delete files, so separate lists would take quadratic
 * memory.  Each list is then a suffix of the longest one, and shares its array.
 */
static const DeleteFile *const *
intern_deletes(PendingTable *table, const ScanTask *task)
{
	const DeleteFile *const *end = task->deletes + task->delete_count;
	SharedDelete *last = intern_delete(table, end[-1]);
	int			common = 0;
	bool		is_suffix;
	bool		is_extension;

	while (common < Min(last->count, task->delete_count) &&
		   is_same_delete(last->end[-1 - common], end[-1 - common]))
		common++;
	/* Begin a new array if the lists differ, or if this one does not fit. */
	is_suffix = common == task->delete_count;
	is_extension = common == last->count;
	if (!is_suffix && (!is_extension || task->delete_count > last->capacity))
	{
		int			capacity = Max(task->delete_count, is_extension ? 2 * common : 0);
		const DeleteFile **array = lake_alloc_array(lake_arena_of(table->context), capacity,
													sizeof *array);

		last->end = array + capacity;
		last->capacity = capacity;
		last->count = 0;
	}
	for (; last->count < task->delete_count; last->count++)
		last->end[-1 - last->count] = last->count == 0 ? &last->file :
			&intern_delete(table, end[-1 - last->count])->file;
	return last->end - task->delete_count;
}

/*
 * Returns a palloc'd copy of a type, which may be NULL.  A shallow copy suffices, since partition
 * fields have primitive types.
 */
static const LakeType *
copy_type(const LakeType *type)
{
	return type == NULL ? NULL : memcpy(palloc(sizeof *type), type, sizeof *type);
}

/*
 * Returns the log's copy of a partition spec.  Registered tasks outlive the
 * metadata that they were planned from.
 */
static const LakePartitionSpec *
intern_spec(PendingTable *table, const LakePartitionSpec *from)
{
	MemoryContext caller;
	LakePartitionSpec *spec;
	ListCell   *cell;

	foreach(cell, table->registry.specs)
	{
		spec = lfirst(cell);
		if (partition_specs_equal(spec, from))
			return spec;
	}
	caller = MemoryContextSwitchTo(table->context);
	spec = palloc(sizeof *spec);
	*spec = *from;
	spec->fields = palloc(from->field_count * sizeof *spec->fields);
	for (int i = 0; i < from->field_count; i++)
	{
		PartitionField *field = &spec->fields[i];

		*field = from->fields[i];
		field->name = pstrdup(field->name);
		if (field->transform.text != NULL)
			field->transform.text = pstrdup(field->transform.text);
		field->source_type = copy_type(field->source_type);
		field->result_type = copy_type(field->result_type);
	}
	table->registry.specs = lappend(table->registry.specs, spec);
	MemoryContextSwitchTo(caller);
	return spec;
}

FilePartition
pending_copy_partition(PendingTable *table, const ScanTask *task)
{
	FilePartition copy = {intern_spec(table, task->spec)};

	copy.values = partition_values_copy(lake_arena_of(table->context), task->spec, task->partition);
	return copy;
}

/* Makes a deep copy of a task in the log's memory context. */
static ScanTask
copy_task(PendingTable *table, const ScanTask *from)
{
	LakeArena  *arena = lake_arena_of(table->context);
	FilePartition partition = pending_copy_partition(table, from);
	ScanTask	task = *from;

	task.path = lake_strdup(arena, from->path);
	task.spec = partition.spec;
	task.partition = partition.values;
	task.deletes = from->delete_count == 0 ? NULL : intern_deletes(table, from);
	task.name_mapping = NULL;	/* changes apply to the current snapshot */
	task.merger = NULL;
	return task;
}

/*
 * Do two tasks of one data file, from two versions of the table, have the same delete files,
 * sequence number and row ids?
 */
static bool
is_same_task(const ScanTask *a, const ScanTask *b)
{
	if (a->delete_count != b->delete_count ||
		a->sequence_number != b->sequence_number ||
		a->first_row_id != b->first_row_id)
		return false;
	for (int i = 0; i < a->delete_count; i++)
	{
		if (!is_same_delete(a->deletes[i], b->deletes[i]))
			return false;
	}
	return true;
}

typedef struct PathEntry
{
	const char *path;
	RegisteredFile *file;
} PathEntry;

static uint32
hash_path(const void *key, Size size)
{
	const char *path = *(const char *const *) key;

	return DatumGetUInt32(hash_any((const unsigned char *) path,
								   strlen(path)));
}

static int
match_path(const void *a, const void *b, Size size)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/* Returns the number of rows in a task's file, opening the file if necessary. */
static uint64
count_file_rows(const PendingTable *table, const ScanTask *task)
{
	ScanTask	whole = *task;
	LakeArena  *arena;
	LakeBatch	batch;
	uint64		count = 0;

	if (task->record_count >= 0 && task->record_count <= MAX_TRUSTED_ROWS)
		return task->record_count;
	arena = lake_arena_create(lake_current_arena(), "lake row count");
	if (task->merger != NULL)
		count = task->merger->count_rows(task->merger, arena, table->relation->store);
	else
	{
		TaskReader *reader = scan_reader_create(arena, table->relation, NULL, 0, NULL);

		whole.delete_count = 0;
		task_reader_begin(reader, &whole);
		task_reader_check_count(reader);
		while (task_reader_next(reader, &batch))
			count += batch.row_count;
	}
	lake_arena_destroy(arena);
	return count;
}

/* Finds or creates the entry for a task's file, and updates its task. */
static RegisteredFile *
register_file(PendingTable *table, const ScanTask *task)
{
	RegisteredFile *file;
	PathEntry  *entry;
	bool		found;
	uint64		count;

	if (table->registry.by_path == NULL)
	{
		HASHCTL		control = {
			.keysize = sizeof(const char *),
			.entrysize = sizeof(PathEntry),
			.hash = hash_path,
			.match = match_path,
			.hcxt = table->context
		};

		table->registry.by_path = hash_create("lake files", 64, &control,
											  HASH_ELEM | HASH_FUNCTION |
											  HASH_COMPARE | HASH_CONTEXT);
	}
	entry = hash_search(table->registry.by_path, &task->path, HASH_FIND, NULL);
	if (entry != NULL)
	{
		/*
		 * Update the task, because a rewrite or a new deletion vector must
		 * honor the current deletes.
		 */
		if (!is_same_task(&entry->file->file.task, task))
			entry->file->file.task = copy_task(table, task);
		return entry->file;
	}
	count = count_file_rows(table, task);
	if (count >= PENDING_FIRST_ROW - table->registry.next_first)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("foreign table \"%s\" has more rows than a transaction can change",
					   table->relation->name));
	PENDING_GROW(table, table->registry.files, table->registry.count,
				 table->registry.capacity);
	file = MemoryContextAllocZero(table->context, sizeof *file);
	file->file.task = copy_task(table, task);
	file->file.first = table->registry.next_first;
	file->file.row_count = count;
	file->file.needs_plan = task->merger != NULL ||
		(task->name_mapping != NULL && table->relation->table->format->binds_by_name);
	entry = hash_search(table->registry.by_path, &file->file.task.path, HASH_ENTER,
						&found);
	entry->file = file;
	/* Even an empty file is identified by its first row number. */
	table->registry.next_first += Max(count, 1);
	table->registry.files[table->registry.count++] = file;
	return file;
}

RowNumber
pending_register_task(PendingTable *table, const ScanTask *task)
{
	return register_file(table, task)->file.first;
}

void
pending_note_duplicates(PendingTable *table, const ScanPlan *plan)
{
	const bool *is_duplicate =
		duplicate_files_find(lake_arena_of(CurrentMemoryContext), plan);

	for (int i = 0; i < plan->task_count; i++)
	{
		if (is_duplicate[i])
			register_file(table, &plan->tasks[i])->is_duplicate = true;
	}
}

void
pending_add_file(PendingTable *table, const WrittenFile *written, const NameMapping *with_origins)
{
	ScanTask	task = {
		.path = written->path,
		.record_count = written->record_count,
		.size = written->size,
		.spec = written->spec,
		.partition = written->partition,
		.sequence_number = UNCOMMITTED_SEQUENCE,
		.first_row_id = -1
	};
	RegisteredFile *file;

	PENDING_GROW(table, table->log.files, table->extent.files, table->log.file_capacity);
	file = register_file(table, &task);
	file->file.written = written;
	file->file.task.name_mapping = with_origins;
	table->log.files[table->extent.files++] = file;
}

/* ---- validating deletes against another version ---- */

uint64
pending_count_deleted(const RegisteredFile *file)
{
	uint64		count = 0;

	for (uint64 i = 0; i < file->word_count; i++)
		count += pg_popcount64(file->deleted[i]);
	return count;
}

bool
pending_has_deleted_rows(const RegisteredFile *file)
{
	if (file->file.written != NULL || file->forwards != NULL)
		return false;
	for (uint64 i = 0; i < file->word_count; i++)
	{
		if (file->deleted[i] != 0)
			return true;
	}
	return false;
}

const RegisteredFile *
pending_find_deleted(const PendingTable *table, const char *path)
{
	const PathEntry *entry = table->registry.by_path == NULL ? NULL :
		hash_search(table->registry.by_path, &path, HASH_FIND, NULL);

	return entry != NULL && pending_has_deleted_rows(entry->file) ? entry->file : NULL;
}

/* Do all rows that the log deletes from a file survive the task's delete files? */
static bool
rows_exist(TaskReader *reader, LakeArena *arena, const RegisteredFile *file,
		   const ScanTask *task)
{
	LakeBitmap *positions = pending_bits_to_bitmap(arena, file->deleted,
												   file->word_count);
	uint64		count = 0;
	LakeBatch	batch;

	task_reader_advance(reader, task);
	task_reader_select(reader, positions);
	while (task_reader_next(reader, &batch))
		count += batch.selected_count;
	return count == bitmap_cardinality(positions);
}

COMPARE_BY_STRING(compare_tasks, ScanTask, path);

/* Returns a version's tasks in the partitions from which the log deletes rows, sorted by path. */
static const ScanTask *
list_tasks(LakeArena *arena, const PendingTable *table, const LakeRelation *relation, int *count)
{
	FilePartition *partitions = lake_alloc_array(arena, table->registry.count,
												 sizeof *partitions);
	size_t		partition_count = 0;
	const ScanPlan *plan = NULL;
	ScanTask   *tasks;

	for (int i = 0; i < table->registry.count; i++)
	{
		const ScanTask *task = &table->registry.files[i]->file.task;

		if (pending_has_deleted_rows(table->registry.files[i]))
			partitions[partition_count++] = (FilePartition) {task->spec, task->partition};
	}
	if (relation->snapshot != NULL)
		plan = table_plan_partitions(arena, relation->table, relation->store, relation->snapshot,
									 partitions, partition_count);
	*count = plan == NULL ? 0 : plan->task_count;
	tasks = lake_alloc_array(arena, *count + 1, sizeof *tasks);
	for (int i = 0; i < *count; i++)
		tasks[i] = plan->tasks[i];
	lake_sort(tasks, *count, sizeof *tasks, compare_tasks);
	return tasks;
}

[[noreturn]] static void
throw_removed(const PendingTable *table, const LakeTable *latest, const ScanTask *task)
{
	conflict_throw(table->relation, table, latest, CONFLICT_REMOVED_FILE,
				   psprintf("Data file \"%s\", in which this transaction deletes or updates rows, has been removed by a concurrent commit.",
							task->path));
}

const ScanTask *
pending_readable_task(const PendingTable *table, const PendingFile *file, PlannedTasks *planned)
{
	const ScanTask *task;

	if (!file->needs_plan)
		return &file->task;
	if (planned->tasks == NULL)
		planned->tasks = list_tasks(planned->arena, table, table->relation, &planned->count);
	task = bsearch(&file->task, planned->tasks, planned->count, sizeof *task, compare_tasks);
	if (task == NULL)
		throw_removed(table, table->relation->table, &file->task);
	return task;
}

List *
pending_validate_deletes(const PendingTable *table, const LakeRelation *relation)
{
	LakeArena  *arena = lake_arena_create(lake_arena_of(CurrentMemoryContext),
										  "lake deleted rows");
	TaskReader *reader = scan_reader_create(arena, relation, NULL, 0, NULL);
	const LakeTable *latest = relation->table;
	const ScanTask *tasks = NULL;
	int			count = 0;
	List	   *suspects = NIL;
	List	   *result = NIL;

	for (int i = 0; i < table->registry.count; i++)
	{
		const RegisteredFile *file = table->registry.files[i];
		const ScanTask *old = &file->file.task;
		ScanTask   *task;

		CHECK_FOR_INTERRUPTS();
		if (!pending_has_deleted_rows(file))
			continue;
		if (tasks == NULL)
			tasks = list_tasks(lake_current_arena(), table, relation, &count);
		task = bsearch(old, tasks, count, sizeof *tasks, compare_tasks);
		if (task == NULL)
			throw_removed(table, latest, old);
		/* The deleted positions would also hide rows of the second entry. */
		if ((task > tasks && compare_tasks(task - 1, old) == 0) ||
			(task + 1 < tasks + count && compare_tasks(task + 1, old) == 0))
			conflict_throw(table->relation, table, latest, CONFLICT_ADDED_ROWS,
						   "A concurrent commit has re-added a data file whose rows this transaction changes.");
		if (task->delete_count > 0 &&
			(table->basis.has_stale_deleter || !is_same_task(old, task)))
		{
			task_reader_declare(reader, task, NULL);
			suspects = lappend(suspects, (void *) file);
		}
		result = lappend(result, task);
	}
	foreach_ptr(const RegisteredFile, file, suspects)
	{
		if (!rows_exist(reader, arena, file, task_reader_peek(reader)))
			conflict_throw(table->relation, table, latest, CONFLICT_DELETED_ROWS,
						   psprintf("A concurrent commit has deleted or updated a row of data file \"%s\", which this transaction also deletes or updates.",
									file->file.task.path));
	}
	lake_arena_destroy(arena);
	return result;
}

void
pending_refresh_tasks(PendingTable *table, List *tasks)
{
	ListCell   *cell;

	foreach(cell, tasks)
		(void) register_file(table, lfirst(cell));
}

void
pending_validate_stale_deletes(PendingTable *table)
{
	if (!table->basis.has_stale_deleter)
		return;
	pending_refresh_tasks(table, pending_validate_deletes(table, table->relation));
	table->basis.has_stale_deleter = table->users.active_deletes > 0;
}

RegisteredFile *
pending_registered_file(const PendingTable *table, RowNumber number)
{
	int			low = LOWER_BOUND(int, i, table->registry.count,
								  table->registry.files[i]->file.first <= number);
	RegisteredFile *file = low == 0 ? NULL : table->registry.files[low - 1];

	/* Even an empty file has one row number. */
	if (file == NULL || number - file->file.first >= Max(file->file.row_count, 1))
		elog(ERROR, "row number " UINT64_FORMAT " does not belong to any file", number);
	return file;
}

const PendingFile *
pending_file_of(const PendingTable *table, RowNumber number)
{
	return number >= PENDING_FIRST_ROW ? NULL : &pending_registered_file(table, number)->file;
}

static int
compare_forwards(const void *key, const void *element)
{
	RowNumber	left = *(const RowNumber *) key;
	RowNumber	right = ((const RowForward *) element)->from;

	return left < right ? -1 : left > right;
}

bool
pending_forward(const PendingTable *table, RowNumber *number)
{
	const RegisteredFile *file = pending_registered_file(table, *number);
	const RowForward *forward = file->forwards == NULL ? NULL :
		bsearch(number, file->forwards, file->forward_count, sizeof *forward, compare_forwards);

	if (forward != NULL)
		*number = forward->to;
	return forward != NULL;
}

bool
pending_set_next(const DeleteSet *set, uint64 *position)
{
	for (uint64 next = *position; next < set->file->file.row_count; next = (next / 64 + 1) * 64)
	{
		uint64		word = set->words[next / 64] >> (next % 64);

		if (word != 0)
		{
			*position = next + pg_rightmost_one_pos64(word);
			return true;
		}
	}
	return false;
}
