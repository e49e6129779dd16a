/*
 * Fuzzer for Delta logs: actions, schemas, statistics, partition values, deletion
 * vector descriptors and checkpoints.
 *
 * A table that opens is planned, listed and summarized.  A checkpoint that we write
 * of it must lead to the same number of files.  That takes far longer than the rest,
 * so it is done only for some input sizes.
 *
 * Input: a Parquet checkpoint if it starts with "PAR1", and otherwise a commit.
 */
#include "delta/delta_format.h"
#include "delta/log/log_listing.h"
#include "delta/write/checkpoint_writer.h"
#include "io/uncommitted_files.h"
#include "table/history.h"

#include "memory_store.h"
#include "runtime_std.h"

#define ALLOC_CEILING ((size_t) 64 << 20)
#define CHECKPOINT_EVERY 32
#define TABLE "/lake/t"
#define VERSION TABLE "/_delta_log/00000000000000000000"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
ignore_file(FileListing *listing, const FileEntry *entry, int32_t spec_id,
			const LakePartitionSpec *type, const LakeValue *partition)
{
	(void) listing, (void) entry, (void) spec_id, (void) type, (void) partition;
}

static const LakeTable *
open_table(LakeArena *arena, ObjectStore *store)
{
	TableHandle handle = {.format = &delta_format};

	return delta_locate(arena, store, TABLE, &handle) ?
		delta_format.open(arena, store, &handle) : NULL;
}

static void
plan_columns(LakeArena *arena, ObjectStore *store, const LakeTable *table)
{
	for (int i = 0; i < table->schema->field_count && i < 16; i++)
	{
		const LakeField *field = &table->schema->fields[i];
		ColumnEstimate estimate;

		if (value_form(field->type) == VALUE_NONE)
			continue;
		delta_format.estimate(arena, table, store, table->current_snapshot, &field, 1, &estimate);
		(void) table_plan(arena, table, store, table->current_snapshot,
						  predicate_leaf(arena, PREDICATE_IS_NULL, field, NULL, 0));
	}
}

static void
put_log(MemoryStore *memory, LakeBytes input)
{
	if (input.len >= 4 && memcmp(input.data, "PAR1", 4) == 0)
		memory_store_put(memory, VERSION ".checkpoint.parquet", input);
	else
		memory_store_put(memory, VERSION ".json", input);
}

static void
run(LakeArena *arena, LakeBytes input)
{
	MemoryStore *memory = memory_store_create(arena);
	ObjectStore *store = &memory->store;
	FileListing listing = {.wants_data = true, .wants_deletes = true, .visit = ignore_file};
	const LakeTable *table;

	put_log(memory, input);
	table = open_table(arena, store);
	plan_columns(arena, store, table);
	do
		table_list_files(arena, table, store, table->current_snapshot, &listing);
	while (listing.position != NULL);
	(void) snapshot_index_build(arena, table_snapshots(arena, table, store));
	(void) delta_format.write_options(arena, table);
	if (input.len % CHECKPOINT_EVERY != 0)
		return;
	store->uncommitted = uncommitted_create(arena);
	checkpoint_write(arena, store, TABLE, 0);
	if (open_table(arena, store)->current_snapshot->total_data_files !=
		table->current_snapshot->total_data_files)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	lake_alloc_ceiling = ALLOC_CEILING;
	if (lake_try_begin(&try))
	{
		run(arena, (LakeBytes) {data, size});
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
