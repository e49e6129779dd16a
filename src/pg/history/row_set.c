/*
 * Sets of rows, stored as a bitmap of positions for each file.
 *
 * A file without deletes is represented without reading it.  To compare rows by
 * value, we sort their digests.  Unlike the pairing in changelog_match.c, this
 * shows all rows that cannot be told apart.
 */
#include "postgres.h"

#include "lib/bloomfilter.h"
#include "miscadmin.h"
#include "utils/memutils.h"

#include "base/bytes.h"
#include "base/roaring/bitmap_build.h"
#include "base/text.h"
#include "compute/row_digest.h"
#include "data/sort/record_sorter.h"
#include "io/location.h"
#include "pg/history/row_set.h"
#include "pg/relation/relation_reader.h"
#include "pg/util/runtime_pg.h"

const RowSetSource *
row_set_source_create(const LakeRelation *relation)
{
	RowSetSource  *source = palloc(sizeof *source);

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
row_set_has_ids(const RowSet *set)
{
	for (const FileRows *file = set->files; file != NULL; file = file->next)
	{
		if (file->task->first_row_id < 0)
			return false;
	}
	return true;
}

void
row_set_begin_file(TaskReader *reader, const FileRows *rows)
{
	task_reader_begin(reader, rows->task);
	task_reader_check_count(reader);
	if (rows->positions != NULL)
		task_reader_select(reader, rows->positions);
}

/* Returns the entry for adding rows of a task, whose row_set_key() is key. */
static FileRows *
enter_file(RowSet *set, const ScanTask *task, LakeBytes key)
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
		file->positions = bitmap_create(set->arena);
	}

	/* Rows from different versions of a file must all be live in its task. */
	if (file->task != task && file->task->delete_count > 0)
	{
		ScanTask   *undeleted = lake_alloc(set->source->arena, sizeof *undeleted);

		*undeleted = *file->task;
		undeleted->delete_count = 0;
		file->task = undeleted;
	}
	return file;
}

static void
set_count(RowSet *set, FileRows *file, int64 count)
{
	set->count += count - file->count;
	file->count = count;
}

static void
add_row(RowSet *set, FileRows *file, uint64 position)
{
	if (file->positions == NULL || bitmap_contains(file->positions, position))
		return;
	bitmap_add(file->positions, position);
	set_count(set, file, file->count + 1);
}

/* positions is NULL for the whole file. */
static void
add_rows(RowSet *set, const ScanTask *task, LakeBytes key, const LakeBitmap *positions)
{
	FileRows   *file = enter_file(set, task, key);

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
	add_rows(set, task, row_set_key(task), positions);
}

void
row_set_add(RowSet *set, const RowSet *other)
{
	for (const FileRows *file = other->files; file != NULL; file = file->next)
	{
		CHECK_FOR_INTERRUPTS();
		if (file->count > 0)
			add_rows(set, file->task, file->key, file->positions);
	}
}

RowSet *
row_set_copy(const RowSet *set)
{
	RowSet	   *copy = row_set_create(set->source);

	row_set_add(copy, set);
	return copy;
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
	task_reader_begin(source->reader, task);
	task_reader_check_count(source->reader);
	if (other != NULL)
		task_difference_apply(source->difference, source->reader, task, other);
	return collect_positions(source->reader);
}

void
row_set_add_changed(RowSet *set, const ChangedFile *file)
{
	bool		is_whole = file->other == NULL && file->task->delete_count == 0 &&
		file->task->record_count > 0;

	row_set_add_positions(set, file->task,
						  is_whole ? NULL : read_positions(set->source, file->task, file->other));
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
	for (int i = 0; i < plan->file_count; i++)
	{
		const ChangedFile *file = &plan->files[i];
		RowSet	   *set = file->is_added ? added : removed;

		CHECK_FOR_INTERRUPTS();
		if (set != NULL && filter == NULL)
			row_set_add_changed(set, file);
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
		row_set_begin_file(set->source->reader, &(FileRows) {task, rows->positions});
		positions = collect_positions(set->source->reader);
	}
	add_rows(set, task, rows->key, positions);
}

/* Keeps the rows of a file that are not in "which", and returns the others. */
static LakeBitmap *
split_file(RowSet *set, FileRows *file, const LakeBitmap *which)
{
	const LakeBitmap *all = file->positions != NULL ? file->positions :
		read_positions(set->source, file->task, NULL);
	LakeBitmap *moved = bitmap_create(lake_current_arena());
	uint64_t	chunk[1024];
	size_t		count;

	file->positions = bitmap_create(set->arena);
	for (uint64_t next = 0; (count = bitmap_list(all, next, chunk,
		lengthof(chunk))) > 0; next = chunk[count - 1] + 1)
	{
		CHECK_FOR_INTERRUPTS();
		for (size_t i = 0; i < count; i++)
			bitmap_add(bitmap_contains(which, chunk[i]) ? moved : file->positions, chunk[i]);
	}
	return moved;
}

void
row_set_move(RowSet *set, const RowSet *which, RowSet *target)
{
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
			add_rows(target, file->task, file->key, moved);
	}
}

/* ---- groups of equal rows ---- */

/* Consecutive rows of a file */
typedef struct RowRun
{
	int32		file;			/* index into RowGroups.files */
	uint32		count;
	uint64		position;
} RowRun;

typedef struct GroupFile
{
	int			set;
	const FileRows *rows;
} GroupFile;

struct RowGroups
{
	MemoryContext context;
	int			set_count;
	int			file_count;
	GroupFile  *files;			/* in the order of their sets */
	RecordSorter *sorter;		/* maps digests to runs of one row */
	LakeBytes	key;			/* of the first row of the next group */
	LakeBytes	payload;
	bool		has_next;
	LakeBuffer	runs;			/* of the current group */
	RowRun	   *next_run;		/* the first that has not been taken */
};

/* filter, unless it is NULL, keeps most rows that are not needed out of the sort. */
static void
sort_files(RowGroups *groups, TaskReader *reader, int field_count, bloom_filter *filter, int needed)
{
	RowDigester *digester = row_digester_create(lake_current_arena(), field_count);
	const LakeVector **vectors = palloc((field_count + 1) * sizeof *vectors);
	RowDigest  *digests = palloc(BATCH_MAX_ROWS * sizeof *digests);
	LakeBatch	batch;

	for (int file = 0; file < groups->file_count; file++)
	{
		row_set_begin_file(reader, groups->files[file].rows);
		while (task_reader_next(reader, &batch))
		{
			CHECK_FOR_INTERRUPTS();
			for (int i = 0; i < field_count; i++)
				vectors[i] = task_reader_column(reader, i);
			row_digester_apply(digester, vectors, batch.selection, batch.selected_count, digests);
			for (uint32 i = 0; i < batch.selected_count; i++)
			{
				unsigned char *key = (unsigned char *) &digests[i];
				RowRun		run = {file, 1, batch.first_position + batch.selection[i]};

				if (filter != NULL && groups->files[file].set < needed)
					bloom_add_element(filter, key, sizeof digests[i].low);
				else if (filter != NULL && bloom_lacks_element(filter, key, sizeof digests[i].low))
					continue;
				record_sorter_add(groups->sorter, (LakeBytes) {key, sizeof *digests}, (LakeBytes) {(uint8 *) &run, sizeof run});
			}
		}
	}
	groups->has_next = record_sorter_next(groups->sorter, &groups->key, &groups->payload);
}

RowGroups *
row_groups_begin(RowSet *const *sets, int count, int needed, const LakeField **fields,
	int field_count)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake row groups",
		ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowGroups  *groups = palloc0(sizeof *groups);
	size_t		capacity = 1;
	int64		rows[2] = {0, 0};	/* that are not needed, and that are */

	groups->context = context;
	groups->set_count = count;
	for (int i = 0; i < count; i++)
	{
		capacity += sets[i]->by_path.count;
		rows[i < needed] += sets[i]->count;
	}
	groups->files = palloc(capacity * sizeof *groups->files);
	for (int i = 0; i < count && rows[1] > 0; i++)
	{
		for (const FileRows *file = sets[i]->files; file != NULL; file = file->next)
		{
			if (file->count > 0)
				groups->files[groups->file_count++] = (GroupFile) {i, file};
		}
	}
	groups->sorter = record_sorter_create(lake_current_arena(), get_hash_memory_limit());
	buffer_init(&groups->runs, lake_current_arena());
	sort_files(groups, scan_reader_create(lake_current_arena(), sets[0]->source->relation, fields,
		field_count, NULL),
			   field_count, rows[1] > 0 && rows[0] / 2 > rows[1] ?
			   	bloom_create(rows[1], work_mem, 0) : NULL, needed);
	MemoryContextSwitchTo(caller);
	return groups;
}

bool
row_groups_next(RowGroups *groups, int64 *counts)
{
	RowRun	   *last = NULL;
	RowDigest	digest;

	if (!groups->has_next)
	{
		record_sorter_destroy(groups->sorter);
		MemoryContextDelete(groups->context);
		return false;
	}
	memset(counts, 0, groups->set_count * sizeof *counts);
	memcpy(&digest, groups->key.data, sizeof digest);
	groups->runs.len = 0;

	/* The sort is stable, so the rows arrive in the order of their sets. */
	do
	{
		RowRun		run;

		CHECK_FOR_INTERRUPTS();
		memcpy(&run, groups->payload.data, sizeof run);
		counts[groups->files[run.file].set]++;
		if (last != NULL && last->file == run.file &&
			last->position + last->count == run.position &&
			last->count < PG_UINT32_MAX)
			last->count++;
		else
		{
			buffer_append(&groups->runs, &run, sizeof run);
			last = (RowRun *) (groups->runs.data + groups->runs.len) - 1;
		}
		groups->has_next = record_sorter_next(groups->sorter, &groups->key, &groups->payload);
	} while (groups->has_next && memcmp(groups->key.data, &digest, sizeof digest) == 0);
	groups->next_run = (RowRun *) groups->runs.data;
	return true;
}

void
row_groups_take(RowGroups *groups, int set, int64 count, RowSet *target, RowSet *also)
{
	for (; count > 0; count--)
	{
		const FileRows *rows;
		RowRun	   *run = groups->next_run;

		CHECK_FOR_INTERRUPTS();
		while (run->count == 0 || groups->files[run->file].set != set)
			run++;
		rows = groups->files[run->file].rows;
		add_row(target, enter_file(target, rows->task, rows->key), run->position);
		if (also != NULL)
			add_row(also, enter_file(also, rows->task, rows->key), run->position);
		run->position++;
		run->count--;
		groups->next_run = run;
	}
}

void
row_set_match(RowSet *wanted, RowSet *set, const LakeField **fields, int field_count, RowSet *found,
	RowSet *target)
{
	RowGroups  *groups;
	int64		counts[2];

	if (wanted->count == 0 || set->count == 0)
		return;
	groups = row_groups_begin((RowSet *[]) {wanted, set}, 2, 1, fields, field_count);
	while (row_groups_next(groups, counts))
	{
		row_groups_take(groups, 0, Min(counts[0], counts[1]), found, NULL);
		row_groups_take(groups, 1, Min(counts[0], counts[1]), target, NULL);
	}
}

void
row_set_cancel(RowSet *set, RowSet *other, const LakeField **fields, int field_count,
			   RowSet *target)
{
	RowSet	   *found = row_set_create(set->source);
	RowSet	   *partners = row_set_create(set->source);

	row_set_match(set, other, fields, field_count, found, partners);
	row_set_move(set, found, NULL);
	row_set_move(other, partners, target);
}

RowSet *
row_set_semijoin(RowSet *set, RowSet *other, const LakeField **fields, int field_count)
{
	RowSet	   *result = row_set_create(set->source);
	int			own = set->count > other->count;	/* the smaller set comes first */
	RowSet	   *sets[2];
	RowGroups  *groups;
	int64		counts[2];

	if (set->count == 0 || other->count == 0)
		return result;
	sets[own] = set;
	sets[!own] = other;
	groups = row_groups_begin(sets, 2, 1, fields, field_count);
	while (row_groups_next(groups, counts))
		row_groups_take(groups, own, counts[!own] > 0 ? counts[own] : 0, result, NULL);
	return result;
}
