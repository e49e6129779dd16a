/*
 * Passing the file groups of a compaction, and their results, between processes of one server.
 */
#include "base/bytes_map.h"
#include "base/roaring/bitmap_format.h"
#include "base/roaring/bitmap_parse.h"
#include "base/text.h"
#include "data/rewrite/rewrite_share.h"
#include "data/write/written_file.h"
#include "io/uncommitted_files.h"
#include "runtime/array.h"

const RewritePlan *
rewrite_plan_divide(LakeArena *arena, const RewritePlan *plan, const RewriteOptions *options,
					int count)
{
	int64_t		files = plan->bytes / count / options->target_bytes;
	int64_t		limit = (files > 0 ? files : 1) * options->target_bytes;
	RewritePlan *result = lake_alloc(arena, sizeof *result);
	LAKE_ARRAY(FileGroup) groups;

	/* Sorted parts would overlap. */
	if (options->sort_order != NULL)
		return plan;
	lake_array_init(&groups, arena);
	for (int i = 0; i < plan->group_count; i++)
	{
		for (FileGroup rest = plan->groups[i]; rest.task_count > 0;)
		{
			FileGroup	part = {rest.partition, 0, rest.tasks, 0, 0};

			/* What remains must be worth a file of its own. */
			while (part.task_count < rest.task_count &&
				   (part.bytes < options->min_bytes ||
					rest.bytes - part.bytes < options->min_bytes || part.task_count == 0 ||
					part.tasks[part.task_count]->size <= limit - part.bytes))
				part.bytes += part.tasks[part.task_count++]->size;
			part.file_count = part.task_count;
			lake_array_append(&groups, part);
			rest.tasks += part.task_count;
			rest.task_count -= part.task_count;
			rest.bytes -= part.bytes;
		}
	}
	*result = *plan;
	result->groups = groups.items;
	result->group_count = (int) groups.count;
	return result;
}

static void
pack_bytes(LakeBuffer *out, LakeBytes bytes)
{
	buffer_append_varint(out, bytes.len);
	buffer_append(out, bytes.data, bytes.len);
}

static LakeBytes
unpack_bytes(ByteCursor *in)
{
	uint64_t	len = cursor_varint(in);

	return (LakeBytes) {cursor_take(in, len), len};
}

void
rewrite_groups_pack(LakeBuffer *out, const FileGroup *groups, int count)
{
	for (const FileGroup *group = groups; group < groups + count; group++)
	{
		buffer_append_varint(out, (uint64_t) group->bytes);
		buffer_append_varint(out, (uint64_t) group->task_count);
		for (int i = 0; i < group->task_count; i++)
			pack_bytes(out, text_as_bytes(group->tasks[i]->path));
	}
}

FileGroup *
rewrite_groups_unpack(LakeArena *arena, ByteCursor *in, const ScanPlan *live, int count)
{
	FileGroup  *groups = lake_alloc_array(arena, (size_t) count, sizeof *groups);
	BytesMap	by_path;

	bytes_map_init(&by_path, arena);
	for (const ScanTask *task = live->tasks; task < live->tasks + live->task_count; task++)
	{
		if (bytes_map_find(&by_path, text_as_bytes(task->path)) == NULL)
			bytes_map_add(&by_path, text_as_bytes(task->path), (void *) (uintptr_t) task);
	}
	for (FileGroup *group = groups; group < groups + count; group++)
	{
		const ScanTask **tasks;

		group->bytes = (int64_t) cursor_varint(in);
		group->file_count = group->task_count = (int) cursor_varint(in);
		group->tasks = tasks = lake_alloc_array(arena, (size_t) group->task_count, sizeof *tasks);
		for (int i = 0; i < group->task_count; i++)
		{
			if ((tasks[i] = bytes_map_find(&by_path, unpack_bytes(in))) == NULL)
				lake_throw(LAKE_ERROR_CORRUPT,
						   "processes of a compaction have planned different files");
		}
	}
	return groups;
}

static void
pack_bitmap(LakeBuffer *out, const LakeBitmap *bitmap)
{
	LakeBuffer	bytes;

	buffer_init(&bytes, out->arena);
	if (bitmap != NULL)
		bitmap_format64(bitmap, &bytes);
	pack_bytes(out, (LakeBytes) {bytes.data, bytes.len});
	lake_free(out->arena, bytes.data);
}

static const LakeBitmap *
unpack_bitmap(LakeArena *arena, ByteCursor *in)
{
	LakeBytes	bytes = unpack_bytes(in);

	return bytes.len == 0 ? NULL : bitmap_parse64(arena, bytes);
}

void
rewrite_result_pack(LakeBuffer *out, const RewrittenGroup *result)
{
	buffer_append(out, result, sizeof *result);
	for (int i = 0; i < result->output_count; i++)
		written_file_pack(out, result->outputs[i]);
	for (const GroupInput *input = result->inputs;
		 input < result->inputs + result->input_count; input++)
	{
		buffer_append(out, input, sizeof *input);
		pack_bitmap(out, input->deleted);
		pack_bitmap(out, input->skipped);
	}
}

RewrittenGroup *
rewrite_result_adopt(const Rewriter *rewriter, ByteCursor *in, const FileGroup *group)
{
	LakeArena  *arena = rewriter->arena;
	RewrittenGroup *result = memcpy(lake_alloc(arena, sizeof *result),
									cursor_take(in, sizeof *result), sizeof *result);
	const WrittenFile **outputs = lake_alloc_array(arena, (size_t) result->output_count,
												   sizeof *outputs);
	GroupInput *inputs = lake_alloc_array(arena, (size_t) result->input_count, sizeof *inputs);

	for (int i = 0; i < result->output_count; i++)
	{
		outputs[i] = written_file_unpack(arena, in, rewriter->writer.write->spec);
		uncommitted_adopt(rewriter->writer.store, outputs[i]->path);
	}
	for (int i = 0; i < result->input_count; i++)
	{
		memcpy(&inputs[i], cursor_take(in, sizeof *inputs), sizeof *inputs);
		inputs[i].task = group->tasks[i];
		inputs[i].deleted = unpack_bitmap(arena, in);
		inputs[i].skipped = unpack_bitmap(arena, in);
	}
	result->outputs = outputs;
	result->inputs = inputs;
	return result;
}
