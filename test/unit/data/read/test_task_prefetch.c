/*
 * Tests for how a scan task batches its requests to an object store.
 */
#include "compute/predicate.h"
#include "data/read/task_reader.h"
#include "memory_store.h"
#include "parquet_build.h"
#include "unit.h"

#define GROUPS		2
#define COLUMNS		3
#define PAGE_ROWS	1000
#define PAGES		140			/* more than the default read-ahead */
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

/* Read the row at a position, or all rows if it is -1, and check the values. */
static const MemoryStore *
scan(LakeArena *arena, int64_t position)
{
	static const LakeType type = {.kind = LAKE_LONG};
	MemoryStore *memory = memory_store_create(arena);
	LakeBytes	file = build_file(arena);
	LakeField	fields[COLUMNS];
	const LakeField *columns[] = {&fields[0], &fields[1], &fields[2]};
	LakeSchema	schema = {.field_count = COLUMNS, .fields = fields};
	TaskReaderOptions options = {.store = &memory->store, .schema = &schema,
	.column_count = COLUMNS, .columns = columns};
	ScanTask	task = {.path = "mem://b/f", .size = (int64_t) file.len,
	.record_count = -1, .first_row_id = -1};
	LakeValue	value = {.i = position};
	TaskReader *reader;
	LakeBatch	batch;
	int64_t		correct = 0;

	for (int i = 0; i < COLUMNS; i++)
		fields[i] = (LakeField) {.id = i + 1, .name = "column", .type = &type};
	if (position >= 0)
		options.predicate =
			predicate_normalize(arena,
								predicate_leaf(arena, PREDICATE_EQ, fields, &value, 1));
	path_rules_allow(arena, &memory->rules, "mem://b");
	memory_store_put(memory, task.path, file);
	reader = task_reader_create(arena, &options);
	task_reader_begin(reader, &task);

	/* The size is known, so there was no stat. */
	CHECK_INT(memory->store.counters.requests, memory->single_reads);
	memory->single_reads = 0;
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
	CHECK_INT(correct, COLUMNS * (position >= 0 ? 1 : GROUPS * GROUP_ROWS));
	return memory;
}

static void
full_scan_issues_one_batch_per_row_group(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, -1);

	CHECK_INT(memory->batches, GROUPS);
	CHECK_INT(memory->batched_reads, GROUPS * COLUMNS);
	CHECK_INT(memory->single_reads, 0);
}

static void
other_columns_are_fetched_only_after_a_match(LakeArena *arena)
{
	const MemoryStore *memory = scan(arena, GROUP_ROWS + 5);

	CHECK_INT(memory->batches, GROUPS + 1);
	CHECK_INT(memory->batched_reads, GROUPS + COLUMNS - 1);
	CHECK_INT(memory->single_reads, 0);
}

static void
large_chunks_are_not_prefetched_after_a_skip(LakeArena *arena)
{
	CHECK_INT(scan(arena, GROUP_ROWS - 1)->batched_reads, GROUPS);
}

static const UnitTest tests[] = {
	UNIT(full_scan_issues_one_batch_per_row_group),
	UNIT(other_columns_are_fetched_only_after_a_match),
	UNIT(large_chunks_are_not_prefetched_after_a_skip),
};

UNIT_MAIN(tests)
