/*
 * Comparing a rewritten group with the present state of its input files.
 *
 * Comparing states, rather than examining the commits in between, also covers
 * rollbacks and works after those commits have expired.
 *
 * Rewriting a large group takes longer than the interval between the commits of
 * a busy writer, so starting over after each delete might never finish.  If the
 * rewrite kept the order of rows, we instead compute where the newly deleted
 * rows went and delete them there, without reading any data file.
 */
#include <string.h>

#include "base/key_set.h"
#include "base/roaring/bitmap_build.h"
#include "data/rewrite/rewrite_validate.h"

#define POSITION_BATCH 1024

typedef struct GroupCheck
{
	const Rewriter *rewriter;
	const RewrittenGroup *group;
	LakeArena  *scratch;		/* reset for each input */
	LakeBitmap *deleted;		/* newly deleted rows, numbered as copied */
} GroupCheck;

static LakeBytes
delete_key(LakeBuffer *key, const DeleteFile *file)
{
	key->len = 0;
	buffer_append(key, &file->sequence_number, sizeof file->sequence_number);
	buffer_append(key, &file->content_offset, sizeof file->content_offset);
	buffer_append_text(key, file->path);
	return (LakeBytes) {key->data, key->len};
}

static bool
is_same_delete(const DeleteFile *a, const DeleteFile *b)
{
	return a->sequence_number == b->sequence_number &&
		a->content_offset == b->content_offset && strcmp(a->path, b->path) == 0;
}

const bool *
rewrite_match_deletes(LakeArena *arena, const ScanTask *task, const ScanTask *other)
{
	bool	   *found = lake_alloc_array(arena, (size_t) task->delete_count, sizeof *found);
	int			same = 0;
	KeySet	   *keys;
	LakeBuffer	key;

	/* Usually one list is a prefix of the other. */
	while (same < task->delete_count && same < other->delete_count &&
		   is_same_delete(task->deletes[same], other->deletes[same]))
		found[same++] = true;
	if (same == task->delete_count || same == other->delete_count)
		return found;
	keys = key_set_create(arena);
	buffer_init(&key, arena);
	for (int i = same; i < other->delete_count; i++)
		(void) key_set_add(keys, delete_key(&key, other->deletes[i]));
	for (int i = same; i < task->delete_count; i++)
		found[i] = key_set_find(keys, delete_key(&key, task->deletes[i])) != KEY_SET_NONE;
	return found;
}

/* The delete files that one task has and another lacks */
typedef struct ExtraDeletes
{
	bool		has_positions;
	bool		has_equality;
	int64_t		oldest_equality;	/* lowest sequence number */
} ExtraDeletes;

static ExtraDeletes
extra_deletes(LakeArena *arena, const ScanTask *task, const ScanTask *other)
{
	const bool *found = rewrite_match_deletes(arena, task, other);
	ExtraDeletes extra = {.oldest_equality = INT64_MAX};

	for (int i = 0; i < task->delete_count; i++)
	{
		const DeleteFile *file = task->deletes[i];

		if (found[i])
			continue;
		if (file->kind != DELETE_EQUALITY)
			extra.has_positions = true;
		else
		{
			extra.has_equality = true;
			if (file->sequence_number < extra.oldest_equality)
				extra.oldest_equality = file->sequence_number;
		}
	}
	return extra;
}

static bool
contains(const LakeBitmap *bitmap, uint64_t position)
{
	return bitmap != NULL && bitmap_contains(bitmap, position);
}

/*
 * Notes the copied rows among an input's deleted positions.  Returns false if a
 * row that was not copied has been restored.
 */
static bool
map_positions(GroupCheck *check, const GroupInput *input, const LakeBitmap *now)
{
	uint64_t	positions[POSITION_BATCH];
	uint64_t	still_deleted = 0;
	uint64_t	gaps = 0;		/* skipped rows before position "counted" */
	uint64_t	counted = 0;
	size_t		count;

	for (uint64_t next = 0; (count = bitmap_list(now, next, positions, POSITION_BATCH)) > 0;
		 next = positions[count - 1] + 1)
	{
		lake_check_interrupts();
		for (size_t i = 0; i < count; i++)
		{
			still_deleted += contains(input->deleted, positions[i]);
			if (contains(input->skipped, positions[i]))
				continue;
			if (input->skipped != NULL)
				gaps += bitmap_count_range(input->skipped, counted, positions[i]);
			counted = positions[i];
			if (positions[i] - gaps < input->row_count)
				bitmap_add(check->deleted, input->first_row + positions[i] - gaps);
		}
	}
	return input->deleted == NULL || still_deleted == bitmap_cardinality(input->deleted);
}

/*
 * A removed file counts as deleted rows.  That is right even if another writer
 * copied them elsewhere, but a copy-on-write table should not get delete files.
 */
static bool
map_removed_file(GroupCheck *check, const GroupInput *input)
{
	if (check->rewriter->writer.write->delete_mode == CHANGE_COPY_ON_WRITE ||
		check->rewriter->options->kind != REWRITE_DATA)
		return false;
	for (uint64_t i = 0; i < input->row_count; i++)
		bitmap_add(check->deleted, input->first_row + i);
	return true;
}

static bool
check_input(GroupCheck *check, const GroupInput *input, const ScanTask *task)
{
	int64_t		sequence_number = check->group->sequence_number;
	ExtraDeletes removed;
	ExtraDeletes added;

	if (task == NULL)
		return map_removed_file(check, input);

	/* These change when a file that this transaction added is rebased. */
	if (task->sequence_number != input->task->sequence_number ||
		task->first_row_id != input->task->first_row_id)
		return false;
	removed = extra_deletes(check->scratch, input->task, task);
	added = extra_deletes(check->scratch, task, input->task);

	/* A deletion vector would hide position deletes that it does not include. */
	if (check->rewriter->options->kind == REWRITE_POSITION_DELETES)
		return !removed.has_positions &&
			!(added.has_positions && check->rewriter->writer.write->delete_kind == DELETE_VECTOR);
	if (removed.has_equality ||
		(added.has_equality && (sequence_number < 0 || added.oldest_equality <= sequence_number)))
		return false;
	if (!removed.has_positions && !added.has_positions)
		return true;
	return map_positions(check, input,
						 rewrite_load_positions(check->rewriter, check->scratch, task));
}

/* Distributes the newly deleted rows over the outputs, and writes their deletes. */
static void
delete_from_outputs(const GroupCheck *check, LakeBuffer *added)
{
	uint64_t	positions[POSITION_BATCH];
	uint64_t	first = 0;
	LakeBuffer	deletes;

	buffer_init(&deletes, check->scratch);
	for (int i = 0; i < check->group->output_count; i++)
	{
		const WrittenFile *file = check->group->outputs[i];
		uint64_t	end = first + (uint64_t) file->record_count;
		LakeBitmap *bitmap = bitmap_create(check->scratch);
		FileDeletes entry = {file->path, file->spec, file->partition, bitmap};
		uint64_t	next = first;
		size_t		count;

		while (next < end &&
			   (count = bitmap_list(check->deleted, next, positions, POSITION_BATCH)) > 0)
		{
			lake_check_interrupts();
			for (size_t j = 0; j < count && positions[j] < end; j++)
				bitmap_add(bitmap, positions[j] - first);
			next = positions[count - 1] + 1;
		}
		if (bitmap_cardinality(bitmap) > 0)
			buffer_append(&deletes, &entry, sizeof entry);
		first = end;
	}
	rewrite_write_deletes(check->rewriter, &deletes, -1, added);
}

bool
rewrite_validate(const Rewriter *rewriter, const RewrittenGroup *group,
				 const ScanTask *const *current, LakeBuffer *added)
{
	LakeArena  *arena = lake_arena_create(rewriter->arena, "lake rewrite check");
	GroupCheck	check = {.rewriter = rewriter, .group = group};
	bool		is_valid = true;

	check.deleted = bitmap_create(arena);
	check.scratch = lake_arena_create(arena, "lake rewrite input");
	for (int i = 0; i < group->input_count && is_valid; i++)
	{
		lake_check_interrupts();
		is_valid = check_input(&check, &group->inputs[i], current[i]);
		lake_arena_reset(check.scratch);
	}
	if (is_valid && bitmap_cardinality(check.deleted) > 0)
	{
		/* Outputs whose rows are mostly deleted are not worth committing. */
		is_valid = group->keeps_order &&
			bitmap_cardinality(check.deleted) <= group->row_count / 2;
		if (is_valid)
			delete_from_outputs(&check, added);
	}
	lake_arena_destroy(arena);
	return is_valid;
}
