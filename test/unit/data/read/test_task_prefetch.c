/*
 * Tests for how a scan task batches its requests to an object store.
 */
#include "compute/predicate.h"
#include "data/read/deletes.h"
#include "data/read/split_queue.h"
#include "data/read/task_reader.h"
#include "memory_store.h"
#include "parquet_build.h"
#include "unit.h"

#define GROUPS		2
#define COLUMNS		3
#define PAGE_ROWS	1000
#define PAGES		270			/* too large to fetch whole for a few rows */
#define GROUP_ROWS	(PAGES * PAGE_ROWS)

/* Each value is its row's position plus its column's index. */
static LakeBytes
build_file(LakeArena *arena)
{
	static const BuildElement elements[] = {
		GROUP("root", 0, COLUMNS),
		FIELD("a", PARQUET_INT64, 0, .field_id = 1),
		FIELD("b", PARQUET_INT64, 0, .field_id = 2),
		FIELD("c", PARQUET_INT64, 0, .field_id = 3)
	};
	BuildChunk	chunks[GROUPS * COLUMNS] = {{0}};
	int64_t		group_rows[GROUPS] = {GROUP_ROWS, GROUP_ROWS};
	BuildFile	file = {.elements = elements, .element_count = COLUMNS + 1,
		.chunks = chunks, .leaf_count = COLUMNS, .group_rows = group_rows,
	.group_count = GROUPS, .rows = GROUPS * GROUP_ROWS};
	LakeBuffer	out;

	build_begin(&out, arena);
	for (int i = 0; i < GROUPS * COLUMNS; i++)
	{
		int64_t		next = i / COLUMNS * GROUP_ROWS + i % COLUMNS;
		int64_t		values[PAGE_ROWS];

		chunks[i].physical = PARQUET_INT64;
		chunks[i].values = GROUP_ROWS;
		chunks[i].offset = (int64_t) out.len;
		for (int page = 0; page < PAGES; page++)
		{
			for (int k = 0; k < PAGE_ROWS; k++)
				values[k] = next++;
			build_page(&out, PAGE_DATA, PAGE_ROWS, PARQUET_ENCODING_PLAIN,
					   (LakeBytes) {(const uint8_t *) values, sizeof values});
		}
		chunks[i].size = (int64_t) out.len - chunks[i].offset;
	}
	build_finish(&out, &file);
	return (LakeBytes) {out.data, out.len};
}

/* Return the number of correct values in the reader's current task. */
static int64_t
count_correct(TaskReader *reader)
{
	LakeBatch	batch;
	int64_t		correct = 0;

	while (task_reader_next(reader, &batch))
	{
		for (int i = 0; i < COLUMNS; i++)
		{
			const LakeVector *vector = task_reader_column(reader, i);

			for (uint32_t k = 0; k < batch.selected_count; k++)
				correct += *(const int64_t *) vector_value(vector, batch.selection[k]) ==
					batch.first_position + batch.selection[k] + i;
		}
	}
	return correct;
}

/* In each file, check the row at a position, or all rows if that is -1. */
static const MemoryStore *
scan(LakeArena *arena, int files, int64_t position)
{
	static const LakeType type = {.kind = LAKE_LONG};
	MemoryStore *memory = memory_store_create(arena);
	LakeArena  *work = lake_arena_create(arena, "scan");
	LakeBytes	file = build_file(arena);
	LakeField	fields[COLUMNS];
	const LakeField *columns[] = {&fields[0], &fields[1], &fields[2]};
	LakeSchema	schema = {.field_count = COLUMNS, .fields = fields};
	TaskReaderOptions options = {.store = &memory->store, .schema = &schema,
	.column_count = COLUMNS, .columns = columns};
	LakeValue	value = {.i = position};
	TaskReader *reader;
	TaskRange	range;

	for (int i = 0; i < COLUMNS; i++)
		fields[i] = (LakeField) {.id = i + 1, .name = "column", .type = &type};
	if (position >= 0)
		options.predicate =
			predicate_normalize(arena,
								predicate_leaf(arena, PREDICATE_EQ, fields, &value, 1));
	path_rules_allow(arena, &memory->rules, "mem://b");
	options.deletes = delete_cache_create(work, &options);
	options.queue = split_queue_create(work, &options);
	reader = task_reader_create(work, &options);
	for (int done = 0, pushed = 0; done < files; done++)
	{
		while (pushed < files && split_queue_has_room(options.queue, INT64_MAX))
		{
			ScanTask   *task = lake_alloc(arena, sizeof *task);

			task->path = lake_printf(arena, "mem://b/%d", pushed++);
			task->size = (int64_t) file.len;
			memory_store_put(memory, task->path, file);
			split_queue_push(options.queue, (TaskRange) {task, 0, INT64_MAX}, true);
		}
		CHECK(split_queue_pop(options.queue, &range));
		task_reader_begin(reader, range.task);
		CHECK_INT(count_correct(reader), COLUMNS * (position >= 0 ? 1 : GROUPS * GROUP_ROWS));
		CHECK(lake_arena_size(work) < (size_t) 80 << 20);
	}
	CHECK(!split_queue_pop(options.queue, &range));
	CHECK(lake_arena_size(work) < (size_t) 1 << 20);
	return memory;
}

static void
full_scan_reads_the_footer_and_each_chunk_once(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, 1, -1);

	/* The first pages come separately, since the scan might have ended there. */
	CHECK_INT(memory->store.counters.requests, 1 + COLUMNS + GROUPS * COLUMNS);
	CHECK_INT(memory->round_trips, 2 + GROUPS);
}

static void
requests_overlap_across_files(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, 16, -1);

	CHECK_INT(memory->batched_reads, COLUMNS + 16 * (1 + GROUPS * COLUMNS));
	CHECK_INT(memory->single_reads, 0);
	CHECK(memory->round_trips <= 9);
}

static void
other_columns_are_fetched_only_after_a_match(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, 4, GROUP_ROWS + 5);

	CHECK_INT(memory->batched_reads, 4 * (1 + GROUPS + COLUMNS - 1));
	CHECK_INT(memory->single_reads, 0);
}

static void
large_chunks_are_not_fetched_whole_after_a_skip(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, 1, GROUP_ROWS / 4);

	CHECK(memory->store.counters.bytes_read < memory->contents[0].len * 55 / 100);
	CHECK_INT(memory->round_trips, 1 + GROUPS + 1);
}

static const UnitTest tests[] = {
	UNIT(full_scan_reads_the_footer_and_each_chunk_once),
	UNIT(requests_overlap_across_files),
	UNIT(other_columns_are_fetched_only_after_a_match),
	UNIT(large_chunks_are_not_fetched_whole_after_a_skip),
};

UNIT_MAIN(tests)
