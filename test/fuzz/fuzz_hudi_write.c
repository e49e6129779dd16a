/*
 * Fuzzer for the files that only the Hudi writer reads: locks, plans and the metadata table.
 *
 * The input becomes one part of a small table, to which a row is then committed.  If that
 * succeeds, the table must have the row.
 *
 * Input: a byte that selects the table version and the part, then its contents.
 */
#include <stdlib.h>

#include "runtime_std.h"

#include "catalogs/hudi_catalog.h"
#include "data/write/data_writer.h"
#include "hudi/write/hudi_lock.h"
#include "hudi_fixture.h"
#include "io/uncommitted_files.h"

#define MAX_NAMES 16
#define PROPERTIES \
	"hoodie.table.recordkey.fields=id\nhoodie.table.partition.fields=id\n" \
	"hoodie.table.keygenerator.type=SIMPLE\nhoodie.table.timeline.timezone=UTC\n" \
	"hoodie.table.metadata.partitions=files,column_stats,partition_stats\n"

typedef enum Part
{
	PART_LOCK,
	PART_PLAN,					/* all kinds have the same parser */
	PART_INDEX_DEFINITION,
	PART_INDEX_PLAN,
	PART_NAMES,
	PART_PROPERTIES,
	PART_COUNT
} Part;

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const WrittenFile *const *
stage_row(MemoryStore *memory, int *count)
{
	TableHandle handle = hudi_pin(memory);
	const LakeTable *table = hudi_format.open(memory->arena, &memory->store, &handle);
	const DataWriterOptions options = {
		.store = &memory->store, .write = hudi_format.write_options(memory->arena, table),
		.file_prefix = "staged", .file_number = &(int) {0}, .memory_limit = 1 << 20
	};
	const LakeVector meta = {
		.layout = VECTOR_BYTES, .count = 1, .values = &(LakeBytes) {(const uint8_t *) "", 0}
	};
	const LakeVector id = {.layout = VECTOR_I32, .count = 1, .values = &(int32_t) {1}};
	const LakeVector ts = {.layout = VECTOR_I64, .count = 1, .values = &(int64_t) {7}};
	DataWriter *writer = data_writer_create(memory->arena, &options);

	data_writer_write(writer, (const LakeVector *[]) {&meta, &meta, &meta, &meta, &meta, &id, &ts},
					  NULL, 1);
	return data_writer_finish(writer, count);
}

static void
put_part(MemoryStore *memory, int version, Part part, LakeBytes contents)
{
	LakeArena  *arena = memory->arena;
	char	   *text = lake_strndup(arena, (const char *) contents.data, contents.len);
	const char *names[] = {
		[PART_PLAN] = version < 8 ? "2.rollback.requested" : "timeline/2.rollback.requested",
		[PART_INDEX_DEFINITION] = ".index_defs/index.json",
		[PART_INDEX_PLAN] = "metadata/.hoodie/2.compaction.requested"
	};

	if (part == PART_LOCK)
		(void) hudi_lock_parse(contents);
	else if (part < PART_NAMES)
		memory_store_put(memory, lake_printf(arena, "/lake/t/.hoodie/%s", names[part]), contents);
	else if (part == PART_NAMES)
	{
		text = strtok(text, "\n");
		for (int i = 0; text != NULL && i < MAX_NAMES; i++, text = strtok(NULL, "\n"))
			hudi_put(memory, lake_printf(arena, ".hoodie/metadata/%s", text), "");
	}
	else
	{
		LakeBytes	old = memory->contents[0];

		hudi_put(memory, ".hoodie/hoodie.properties",
				 lake_printf(arena, "%.*s%s", (int) old.len, (const char *) old.data, text));
	}
}

static void
run(LakeArena *arena, void *arg)
{
	const LakeBytes *input = arg;
	int			version = (int[]) {6, 8, 9}[input->data[0] / PART_COUNT % 3];
	Part		part = input->data[0] % PART_COUNT;
	MemoryStore *memory = hudi_create(arena, version, PROPERTIES);
	Catalog    *catalog = hudi_catalog_create(arena, &memory->store, "/lake/t",
											  &(HudiOptions) {.lock_provider = HUDI_LOCK_NONE});
	ChangeSet	changes = {.base_snapshot_id = -1};
	const CommitOptions options = {
		.store = &memory->store, .changes = &changes, .memory = 1 << 20,
		.writer_options = catalog->writer_options
	};
	TableCommit commit = {0};

	memory->store.uncommitted = uncommitted_create(arena);
	hudi_put(memory, ".hoodie/metadata/files/files-0000-0_0-0-0_1.hfile", "");
	hudi_put(memory, ".hoodie/metadata/column_stats/.col-stats-0000-0_1.log.1_0-0-0", "");
	hudi_put(memory, ".hoodie/metadata/partition_stats/.partition-stats-0000-0_1.log.1_0-0-0", "");
	changes.added = stage_row(memory, &changes.added_count);
	put_part(memory, version, part, (LakeBytes) {input->data + 1, input->len - 1});

	(void) catalog->ops->refresh(catalog, arena, &commit.base);
	commit.base_table = hudi_format.open(arena, &memory->store, &commit.base);
	commit.updates = hudi_format.commit_build(hudi_format.commit_create(arena, &options),
											  commit.base_table).updates;
	if (catalog->ops->commit(catalog, arena, &commit) != CATALOG_OK ||
		(part != PART_PROPERTIES && strcmp(hudi_scan(memory, hudi_pin(memory), 0), "7") != 0))
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	input = {data, size};
	LakeCaughtError error;

	/* A table without changed parts must accept the row, or nothing would be tested. */
	if (size > 0 && !lake_run_guarded(run, &input, &error) &&
		(error.code == LAKE_ERROR_INTERNAL || data[0] % PART_COUNT == PART_LOCK))
		abort();
	return 0;
}
