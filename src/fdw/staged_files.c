/*
 * Files whose rows have numbers in this transaction: committed ones that some
 * command has changed, and our own.
 */
#include "fdw/staged_int.h"

#include "common/hashfn.h"

#include "table/duplicate_files.h"

/* numbers that a file takes whose manifest does not say how many rows it has */
#define UNKNOWN_ROWS	(UINT64CONST(1) << 36)

/* ---- row numbers ---- */

/* 32 bits are the block's; an offset of 0 is no valid ctid */
void
row_number_to_tid(RowNumber number, ItemPointer tid)
{
	Assert(number <= STAGED_MAX_ROW);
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

static DeleteFile *
copy_delete(LakeArena *arena, const DeleteFile *from)
{
	DeleteFile *copy = lake_alloc(arena, sizeof *copy);

	*copy = *from;
	copy->path = lake_strdup(arena, from->path);
	if (from->equality_count > 0)
	{
		int32	   *ids = lake_alloc_array(arena, from->equality_count,
										   sizeof *ids);

		memcpy(ids, from->equality_ids,
			   from->equality_count * sizeof *ids);
		copy->equality_ids = ids;
	}
	return copy;
}

/* values of a tuple own nothing; their bytes are copied */
static const LakeValue *
copy_tuple(LakeArena *arena, const LakePartitionSpec *spec,
		   const LakeValue *values)
{
	LakeValue  *copy = lake_alloc_array(arena, spec->field_count + 1,
										sizeof *copy);

	for (int i = 0; i < spec->field_count; i++)
	{
		const LakeType *type = spec->fields[i].result_type;

		copy[i] = values[i];
		if (!values[i].is_null && (type == NULL ||
								   type->kind == LAKE_STRING ||
								   type->kind == LAKE_UUID ||
								   type->kind == LAKE_FIXED ||
								   type->kind == LAKE_BINARY))
		{
			copy[i].bytes.data = (const uint8_t *)
				lake_strndup(arena, (const char *) values[i].bytes.data,
							 values[i].bytes.len);
		}
	}
	return copy;
}

static void
copy_task(LakeArena *arena, const ScanTask *from, ScanTask *task)
{
	const DeleteFile **deletes = lake_alloc_array(arena,
												  from->delete_count + 1,
												  sizeof *deletes);

	*task = *from;
	task->path = lake_strdup(arena, from->path);
	task->partition = copy_tuple(arena, from->spec, from->partition);
	for (int i = 0; i < from->delete_count; i++)
		deletes[i] = copy_delete(arena, from->deletes[i]);
	task->deletes = deletes;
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

static RegisteredFile *
register_file(StagedTable *table, const ScanTask *task)
{
	RegisteredFile *file;
	PathEntry  *entry;
	bool		found;
	uint64		count = task->record_count < 0 ? UNKNOWN_ROWS :
		task->record_count;

	if (table->by_path == NULL)
	{
		HASHCTL		control = {
			.keysize = sizeof(const char *),
			.entrysize = sizeof(PathEntry),
			.hash = hash_path,
			.match = match_path,
			.hcxt = table->context
		};

		table->by_path = hash_create("lake files", 64, &control,
									 HASH_ELEM | HASH_FUNCTION |
									 HASH_COMPARE | HASH_CONTEXT);
	}
	entry = hash_search(table->by_path, &task->path, HASH_FIND, NULL);
	if (entry != NULL)
		return entry->file;
	if (count >= STAGED_FIRST_ROW - table->next_first)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("foreign table \"%s\" has more rows than a transaction can change",
						table->relation->name)));
	STAGED_GROW(table, table->registered, table->registered_count,
				table->registered_room);
	file = MemoryContextAllocZero(table->context, sizeof *file);
	copy_task(lake_arena_of(table->context), task, &file->file.task);
	file->file.first = table->next_first;
	file->file.row_count = count;
	entry = hash_search(table->by_path, &file->file.task.path, HASH_ENTER,
						&found);
	entry->file = file;
	table->next_first += count;
	table->registered[table->registered_count++] = file;
	return file;
}

RowNumber
staged_register_task(StagedTable *table, const ScanTask *task)
{
	return register_file(table, task)->file.first;
}

void
staged_note_duplicates(StagedTable *table, const ScanPlan *plan)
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
staged_add_file(StagedTable *table, const WrittenFile *written)
{
	ScanTask	task = {
		.path = written->path,
		.record_count = written->record_count,
		.size = written->size,
		.spec = written->spec,
		.partition = written->partition,
		.sequence_number = PG_INT64_MAX,
		.first_row_id = -1
	};
	RegisteredFile *file;

	STAGED_GROW(table, table->files, table->extent.files, table->file_room);
	file = register_file(table, &task);
	file->file.written = written;
	table->files[table->extent.files++] = file;
}
