/*
 * Tests for Hudi archives that Spark does not readily write, and for their cache.
 */
#include "unit.h"

#include "base/cache.h"
#include "base/text.h"
#include "hudi/hudi_replay.h"
#include "hudi_log_fixture.h"

#define FIELD(name, type) "{\"name\":\"" name "\",\"type\":" type "}"
#define RECORD(name, fields) "{\"type\":\"record\",\"name\":\"" name "\",\"fields\":[" fields "]}"
#define MAP_OF_ARRAYS(type) "{\"type\":\"map\",\"values\":{\"type\":\"array\",\"items\":" type "}}"
#define STRING "\"string\""
#define WRITE \
	RECORD("w", \
		   FIELD("path", STRING) "," FIELD("prevCommit", STRING) "," FIELD("numWrites", "\"long\""))
#define COMMIT RECORD("c", FIELD("partitionToWriteStats", MAP_OF_ARRAYS(WRITE)) "," \
					  FIELD("partitionToReplaceFileIds", MAP_OF_ARRAYS(STRING)))
#define ENTRY RECORD("e", FIELD("commitTime", STRING) "," FIELD("ignored", STRING) "," \
					 FIELD("actionType", STRING) "," FIELD("actionState", STRING) "," \
					 FIELD("hoodieCommitMetadata", COMMIT))

static void
append_string(LakeBuffer *out, const char *text)
{
	append_long(out, (long) strlen(text));
	buffer_append_text(out, text);
}

/* Encodes a map from a partition to the text, or to nothing, without ending it. */
static void
begin_map(LakeBuffer *out, const char *partition, const char *text)
{
	if (text == NULL)
		return;
	append_long(out, 1);
	append_string(out, partition);
	append_long(out, 1);
	append_string(out, text);
}

/* Writes an archive file with a commit that wrote a file, replaced a [partition:]group, or both. */
static void
put_archived(MemoryStore *memory, int number, const char *instant, const char *path,
			 const char *previous, const char *replaced)
{
	const char *colon = replaced == NULL ? NULL : strchr(replaced, ':');
	LakeBuffer	record;
	LakeBuffer	content;
	LakeBuffer	log;

	buffer_init(&record, memory->arena);
	append_string(&record, instant);
	append_string(&record, "text");
	append_string(&record, replaced == NULL ? "commit" : "replacecommit");
	append_string(&record, "COMPLETED");
	begin_map(&record, "", path);
	if (path != NULL)
	{
		append_string(&record, previous);
		append_long(&record, 1);
	}
	buffer_append(&record, "\0", path == NULL ? 1 : 2);
	if (colon == NULL)
		begin_map(&record, "", replaced);
	else
		begin_map(&record, lake_strndup(memory->arena, replaced, (size_t) (colon - replaced)),
				  colon + 1);
	buffer_append(&record, "\0", replaced == NULL ? 1 : 2);

	buffer_init(&content, memory->arena);
	append_big_endian(&content, 3, 4);
	append_big_endian(&content, 1, 4);
	append_big_endian(&content, record.len, 4);
	buffer_append(&content, record.data, record.len);
	buffer_init(&log, memory->arena);
	append_encoded_block(&log, HUDI_BLOCK_AVRO, "", ENTRY, 99, "", content);
	memory_store_put(memory,
					 lake_printf(memory->arena,
								 "/lake/t/.hoodie/archived/.commits_.archive.%d_1-0-1", number),
					 (LakeBytes) {log.data, log.len});
}

/* Commits before 90 are archived. */
static MemoryStore *
create_table(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 6, "");

	memory->store.cache = cache_create(arena);
	hudi_put(memory, ".hoodie/90.commit", "");
	return memory;
}

static int
count_slices(MemoryStore *memory)
{
	TableHandle handle = hudi_pin(memory);
	const LakeTable *table = hudi_format.open(memory->arena, &memory->store, &handle);

	return table_plan(memory->arena, table, &memory->store, table->current_snapshot,
					  NULL)->task_count;
}

static int
count_opened(MemoryStore *memory)
{
	int			before = memory->opened;

	(void) count_slices(memory);
	return memory->opened - before;
}

static void
only_new_files_are_read(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);
	int			others = count_opened(memory);

	hudi_put(memory, "f_0_20.parquet", "x");
	put_archived(memory, 1, "10", "f_0_10.parquet", "null", NULL);
	put_archived(memory, 2, "20", "f_0_20.parquet", "10", NULL);
	CHECK(count_opened(memory) == others + 2);
	CHECK(count_opened(memory) == others);
	put_archived(memory, 3, "30", ".f_20.log.1_0", "20", NULL);
	hudi_put(memory, ".f_20.log.1_0", "x");
	CHECK(count_opened(memory) == others + 1);

	/* The earlier files still count, until they are deleted or overwritten. */
	memory_store_delete(memory, "/lake/t/f_0_20.parquet");
	CHECK_THROWS(LAKE_ERROR_MISSING, "f_0_20.parquet", count_slices(memory));
	memory_store_delete(memory, "/lake/t/.hoodie/archived/.commits_.archive.1_1-0-1");
	put_archived(memory, 2, "20", NULL, NULL, NULL);
	CHECK(count_slices(memory) == 1);
}

static void
an_absent_group_may_have_been_replaced(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);

	put_archived(memory, 1, "10", "f_0_10.parquet", "null", NULL);
	CHECK(count_slices(memory) == 0);

	/* An older file must not pass for the group's last one. */
	hudi_put(memory, "f_0_5.parquet", "x");
	CHECK_THROWS(LAKE_ERROR_MISSING, "f_0_10.parquet", count_slices(memory));
}

static const char *
slice_name(MemoryStore *memory)
{
	TableHandle handle = hudi_pin(memory);
	const LakeTable *table = hudi_format.open(memory->arena, &memory->store, &handle);
	const ScanPlan *plan = table_plan(memory->arena, table, &memory->store,
									  table->current_snapshot, NULL);

	return plan->tasks[0].path;
}

/* A writer detects conflicts by this name.  The listing also has the logs of pending writes. */
static void
an_archived_commit_changes_the_name_of_its_slice(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);
	const char *before;

	hudi_put(memory, "f_0_10.parquet", "x");
	before = slice_name(memory);
	hudi_put(memory, ".f_10.log.1_0", "x");
	CHECK_STRING(slice_name(memory), before);
	put_archived(memory, 1, "20", ".f_10.log.1_0", "10", NULL);
	CHECK(strcmp(slice_name(memory), before) != 0);
}

static void
a_write_can_follow_the_replacement_of_its_group(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);

	/* A savepoint delayed its archival, or it was concurrent. */
	put_archived(memory, 1, "10", "f_0_10.parquet", "null", NULL);
	put_archived(memory, 2, "30", NULL, NULL, "f");
	put_archived(memory, 3, "35", NULL, NULL, "g");
	put_archived(memory, 4, "20", "g_0_20.parquet", "null", NULL);
	put_archived(memory, 5, "40", "f_0_40.parquet", "10", NULL);
	CHECK(count_slices(memory) == 0);

	/* Or the id was used again. */
	put_archived(memory, 6, "50", NULL, NULL, "f");
	put_archived(memory, 7, "60", "f_0_60.parquet", "null", NULL);
	hudi_put(memory, "f_0_40.parquet", "x");
	CHECK_THROWS(LAKE_ERROR_MISSING, "f_0_60.parquet", count_slices(memory));
	hudi_put(memory, "f_0_60.parquet", "x");
	CHECK(count_slices(memory) == 1);
}

/* Spark 3.5 with Hudi 1.0.2 returns the replaced group's rows until it is cleaned. */
static void
a_replaced_partition_can_have_extra_slashes(LakeArena *arena)
{
	const char *text =
		"{\"partitionToWriteStats\":{},\"partitionToReplaceFileIds\":{\"/p//q/\":[\"f\"]}}";
	MemoryStore *memory = create_table(arena);

	put_archived(memory, 1, "10", "p/q/f_0_10.parquet", "null", NULL);
	hudi_put(memory, ".hoodie/95.replacecommit", text);
	hudi_put(memory, "p/q/.hoodie_partition_metadata", "x");
	hudi_put(memory, "p/q/f_0_10.parquet", "x");
	CHECK(count_slices(memory) == 1);
	memory_store_delete(memory, "/lake/t/.hoodie/95.replacecommit");
	put_archived(memory, 2, "20", NULL, NULL, "/p//q/:f");
	CHECK(count_slices(memory) == 1);
	memory_store_delete(memory, "/lake/t/p/q/f_0_10.parquet");
	CHECK(count_slices(memory) == 0);
}

static void
unscheduling_a_compaction_renames_logs(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);

	put_archived(memory, 1, "10", "f_0_10.parquet", "null", NULL);
	put_archived(memory, 2, "30", ".f_20.log.1_0", "20", NULL);
	hudi_put(memory, "f_0_10.parquet", "x");
	hudi_put(memory, ".f_10.log.1_0", "x");
	CHECK(count_slices(memory) == 1);
}

static void
a_failed_task_does_not_replace_a_lost_file(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);

	put_archived(memory, 1, "10", "f_0_10.parquet", "null", NULL);
	hudi_put(memory, "f_1_10.parquet", "x");
	CHECK_THROWS(LAKE_ERROR_MISSING, "f_0_10.parquet", count_slices(memory));
}

/* The log was requested at 20, and a compaction at 30.  Returns the group's files. */
static int
count_files_after_compaction(LakeArena *arena, int64_t completed)
{
	const HudiWrite log = {.path = ".f_20.log.1_0", .previous = 10, .rows = 1};
	const HudiWrite base = {.path = "f_0_30.parquet", .previous = 10};
	HudiReplay *replay = hudi_replay_create(arena, NULL);
	HudiFiles	files = {.arena = arena};
	int			count = 0;

	CHECK(hudi_replay_complete(replay, 20, completed));
	hudi_replay_add(replay, 20, &(HudiCommit) {.write_count = 1, .writes = &log});
	hudi_replay_add(replay, 30, &(HudiCommit) {.write_count = 1, .writes = &base});
	bytes_map_init(&files.by_name, arena);
	hudi_files_add_write(&files, &base, 0);
	hudi_replay_apply(replay, &files,
					  hudi_timeline_create(arena, &(LakeListEntry) {.name = "90_91.commit"}, 1));
	hudi_files_sort(&files);
	for (const HudiFile *file = files.groups[0]->files; file != NULL; file = file->next)
		count++;
	return count;
}

static void
a_log_that_completes_during_compaction_is_kept(LakeArena *arena)
{
	CHECK(count_files_after_compaction(arena, 25) == 1);
	CHECK(count_files_after_compaction(arena, 35) == 2);
}

#define PARTITION \
	RECORD("p", FIELD("deletePathPatterns", "{\"type\":\"array\",\"items\":" STRING "}"))
#define CLEAN RECORD("c", FIELD("partitionMetadata", "{\"type\":\"map\",\"values\":" PARTITION "}"))

/* Writes an Avro file that says that a file of the partition "p//q" was cleaned. */
static void
put_clean(MemoryStore *memory, const char *location, const char *name)
{
	static const char sync[16];
	LakeBuffer	record;
	LakeBuffer	file;

	buffer_init(&record, memory->arena);
	begin_map(&record, "p//q", name);
	buffer_append(&record, "\0", 2);
	buffer_init(&file, memory->arena);
	buffer_append_text(&file, "Obj\1\2");
	append_string(&file, "avro.schema");
	append_string(&file, CLEAN);
	append_long(&file, 0);
	buffer_append(&file, sync, sizeof sync);
	append_long(&file, 1);
	append_long(&file, (long) record.len);
	buffer_append(&file, record.data, record.len);
	buffer_append(&file, sync, sizeof sync);
	memory_store_put(memory, location, (LakeBytes) {file.data, file.len});
}

static void
a_clean_completes_an_overlooked_replacement(LakeArena *arena)
{
	MemoryStore *memory = create_table(arena);

	hudi_put(memory, ".hoodie/91.commit",
			 "{\"partitionToWriteStats\":{\"p//q\":[{\"path\":\"p/q/f_0_91.parquet\"}]}}");
	hudi_put(memory, ".hoodie/92.commit",
			 "{\"partitionToWriteStats\":{\"p//q\":[{\"path\":\"p/q/f_0_92.parquet\"}]}}");
	hudi_put(memory, ".hoodie/93.replacecommit",
			 "{\"partitionToWriteStats\":{},\"partitionToReplaceFileIds\":{\"p//q\":[\"f\"]}}");
	put_clean(memory, "/lake/t/.hoodie/94.clean", "f_0_91.parquet");
	CHECK_THROWS(LAKE_ERROR_MISSING, "f_0_92.parquet", count_slices(memory));
	put_clean(memory, "/lake/t/.hoodie/95.clean", "/lake/t/p/q/f_0_92.parquet");
	CHECK(count_slices(memory) == 0);
}

static void
replaced_groups_are_freed(LakeArena *arena)
{
	LakeArena  *owner = lake_arena_create(arena, "replay");
	HudiReplay *replay = hudi_replay_create(owner, NULL);
	const int	count = 50000;

	for (int i = 1; i <= count; i++)
	{
		HudiWrite	write = {
			.path = lake_printf(arena, "f%d_0_%d.parquet", i, i), .previous = HUDI_NO_INSTANT
		};
		HudiReplacement replaced = {.partition = "", .file_id = lake_printf(arena, "f%d", i - 1)};

		hudi_replay_add(replay, i,
						&(HudiCommit) {.write_count = 1, .writes = &write,
									   .replacement_count = 1, .replacements = &replaced});
	}
	CHECK(lake_arena_size(owner) < (size_t) count * 64);
}

static const UnitTest tests[] = {
	UNIT(only_new_files_are_read),
	UNIT(an_absent_group_may_have_been_replaced),
	UNIT(an_archived_commit_changes_the_name_of_its_slice),
	UNIT(a_write_can_follow_the_replacement_of_its_group),
	UNIT(a_replaced_partition_can_have_extra_slashes),
	UNIT(unscheduling_a_compaction_renames_logs),
	UNIT(a_failed_task_does_not_replace_a_lost_file),
	UNIT(a_log_that_completes_during_compaction_is_kept),
	UNIT(a_clean_completes_an_overlooked_replacement),
	UNIT(replaced_groups_are_freed),
};

UNIT_MAIN(tests)
