/*
 * Tests for Hudi timelines and log files that Spark does not readily write.
 */
#include "unit.h"

#include "base/text.h"
#include "format_read_checks.h"
#include "hudi/hudi_partition.h"
#include "hudi/hudi_slice.h"
#include "hudi/write/hudi_lock.h"
#include "hudi_fixture.h"
#include "hudi_log_fixture.h"

static void
only_committed_blocks_count(LakeArena *arena)
{
	LakeBuffer	log;

	buffer_init(&log, arena);
	append_records(&log, HUDI_BLOCK_AVRO, "10", "1:1 2:2");
	append_records(&log, HUDI_BLOCK_AVRO, "20", "1:20");
	append_records(&log, HUDI_BLOCK_AVRO, "20", "2:20");
	log.len -= 5;
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "damaged block", read_log(&log, "", 0));
	append_block(&log, HUDI_BLOCK_COMMAND, "30", 1, "20", "");
	CHECK_STRING(read_log(&log, "", 0), "1 2");
	append_records(&log, HUDI_BLOCK_AVRO, "40", "3:3");
	append_block(&log, HUDI_BLOCK_AVRO, "50", 4, "10,40", "1:50");
	append_records(&log, HUDI_BLOCK_HFILE, "60", "");
	append_records(&log, HUDI_BLOCK_DELETE, "60", "3:0");
	CHECK_STRING(read_log(&log, "", 0), "1 2 3");
	append_records(&log, HUDI_BLOCK_HFILE, "50", "");
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "HFile", read_log(&log, "", 0));
}

/* Commits a log file at instant 50, with the part from offset on as its own. */
static const char *
read_appended(const LakeBuffer *log, size_t offset, size_t end, int records)
{
	MemoryStore *memory = hudi_create(log->arena, 6, KEYED);

	hudi_put(memory, ".hoodie/30.deltacommit", "");
	hudi_put(memory, ".hoodie/50.deltacommit",
			 lake_printf(log->arena,
						 "{\"partitionToWriteStats\":{\"\":[{\"path\":\".f_10.log.1_0\",\"numWrites\":%d,"
						 "\"logOffset\":%zu,\"totalWriteBytes\":%zu,\"fileSizeInBytes\":%zu}]}}",
						 records, offset, end - offset, end));
	memory_store_put(memory, "/lake/t/.f_10.log.1_0", (LakeBytes) {log->data, log->len});
	return hudi_scan(memory, hudi_pin(memory), 0);
}

static void
a_commit_vouches_only_for_the_blocks_that_it_appended(LakeArena *arena)
{
	LakeBuffer	log;
	size_t		start;
	size_t		end;

	buffer_init(&log, arena);
	append_records(&log, HUDI_BLOCK_AVRO, "40", "1:40");
	start = log.len;
	append_records(&log, HUDI_BLOCK_AVRO, "50", "2:50");
	end = log.len;
	append_records(&log, HUDI_BLOCK_AVRO, "60", "3:60");
	CHECK_STRING(read_appended(&log, start, end, 1), "50");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "damaged block", read_appended(&log, start, log.len, 2));
	/* Without records, it is the entry of a failed task. */
	CHECK_STRING(read_appended(&log, 0, log.len, 0), "50");
}

static void
an_archived_log_of_version_8_has_only_committed_blocks(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 8, KEYED);
	LakeBuffer	log;

	buffer_init(&log, arena);
	hudi_put(memory, ".hoodie/timeline/30_31.deltacommit", "");
	append_records(&log, HUDI_BLOCK_AVRO, "10", "1:10");
	append_records(&log, HUDI_BLOCK_AVRO, "90", "2:10");
	memory_store_put(memory, "/lake/t/.f_10.log.1_0", (LakeBytes) {log.data, log.len});
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "damaged block", hudi_scan(memory, hudi_pin(memory), 0));
	/* A log from before an upgrade can have a failed write and its rollback. */
	append_block(&log, HUDI_BLOCK_COMMAND, "91", 1, "90", "");
	memory_store_put(memory, "/lake/t/.f_10.log.1_0", (LakeBytes) {log.data, log.len});
	CHECK_STRING(hudi_scan(memory, hudi_pin(memory), 0), "10");
}

static void
the_merge_mode_decides(LakeArena *arena)
{
	LakeBuffer	log;

	buffer_init(&log, arena);
	append_records(&log, HUDI_BLOCK_AVRO, "10", "1:11 2:12 3:13 4:14 5:15");
	append_records(&log, HUDI_BLOCK_DELETE, "20", "2:11 3:13 4:0 5:20");
	append_records(&log, HUDI_BLOCK_AVRO, "30", "1:-1 4:-4 5:19");
	CHECK_STRING(read_log(&log, "", 0), "11 12 -4");
	CHECK_STRING(read_log(&log, "", 1), "11 12 -4");
	CHECK_STRING(read_log(&log, "hoodie.record.merge.mode=COMMIT_TIME_ORDERING", 0), "-1 -4 19");
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "my.Payload",
				 read_log(&log, "hoodie.compaction.payload.class=my.Payload", 0));
}

/* Returns the files of the current slices. */
static const char *
slice_files(MemoryStore *memory, TableHandle handle)
{
	const HudiTable *table = (const HudiTable *) hudi_format.open(memory->arena,
																  &memory->store, &handle);
	LakeBuffer	out;
	HudiSlice	slice;

	buffer_init(&out, memory->arena);
	for (size_t i = 0; i < table->files.count; i++)
	{
		if (!hudi_slice_find(memory->arena,
							 table, (const HudiSnapshot *) table->base.current_snapshot,
							 table->files.groups[i], &slice))
			continue;
		hudi_slice_check(memory->arena, &slice);
		buffer_printf(&out, "%s;", slice.base == NULL ? "" : slice.base->name);
		for (int j = 0; j < slice.log_count; j++)
			buffer_printf(&out, "%s;", slice.logs[j]->name);
	}
	return buffer_cstring(&out);
}

static void
a_log_that_completes_during_compaction_follows_it(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 8, "");

	hudi_put(memory, ".hoodie/timeline/10_11.deltacommit", "");
	hudi_put(memory, ".hoodie/timeline/20_35.deltacommit", "");
	hudi_put(memory, ".hoodie/timeline/30_40.commit", "");
	hudi_put(memory, ".f_10.log.1_0", "");
	hudi_put(memory, ".f_20.log.1_0", "");
	hudi_put(memory, ".f_20.log.1_0.cdc", "");
	hudi_put(memory, "f_0_30.parquet", "");
	CHECK_STRING(slice_files(memory, hudi_pin(memory)), "f_0_30.parquet;.f_20.log.1_0;");
}

static void
savepoints_and_pending_commits_are_not_archived(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 6, "");

	hudi_put(memory, ".hoodie/10.commit", "");
	hudi_put(memory, ".hoodie/10.savepoint", "");
	hudi_put(memory, ".hoodie/25.inflight", "");
	hudi_put(memory, ".hoodie/30.commit", "");
	hudi_put(memory, "f_0_10.parquet", "");
	hudi_put(memory, "f_0_20.parquet", "");
	hudi_put(memory, "f_0_25.parquet", "");
	hudi_put(memory, "not_a_partition/g_0_10.parquet", "");
	CHECK_STRING(slice_files(memory, hudi_pin(memory)), "f_0_20.parquet;");
}

static void
a_pin_notices_cleaning_and_rollback(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 6, "");
	TableHandle pin;

	hudi_put(memory, ".hoodie/20.commit", "");
	hudi_put(memory, ".hoodie/30.commit", "");
	hudi_put(memory, "f_0_10.parquet", "");
	pin = hudi_pin(memory);
	hudi_put(memory, ".hoodie/40.commit",
			 "{\"partitionToWriteStats\":{\"\":[{\"path\":\"f_0_40.parquet\",\"prevCommit\":\"10\"}]}}");
	hudi_put(memory, "f_0_40.parquet", "");
	memory_store_delete(memory, "/lake/t/.hoodie/20.commit");
	CHECK_STRING(slice_files(memory, pin), "f_0_10.parquet;");
	memory_store_delete(memory, "/lake/t/f_0_10.parquet");
	CHECK_THROWS(LAKE_ERROR_MISSING, "cleaned", slice_files(memory, pin));
	CHECK_STRING(slice_files(memory, hudi_pin(memory)), "f_0_40.parquet;");
	memory_store_delete(memory, "/lake/t/.hoodie/30.commit");
	CHECK_THROWS(LAKE_ERROR_MISSING, "rolled back or archived", slice_files(memory, pin));
}

static void
only_writes_change_the_schema(LakeArena *arena)
{
	static const char *const commits[][2] = {
		{
			"UPSERT", "{'name':'added','type':'int'}"
		}, {"COMPACT", "{'name':'old','type':'int'}"}, {"DELETE_PARTITION", ""}
	};
	MemoryStore *memory = hudi_create(arena, 6, KEYED);
	TableHandle pin;

	for (int i = 0; i < 3; i++)
	{
		LakeBuffer	text;

		buffer_init(&text, arena);
		buffer_printf(&text,
					  "{\"partitionToWriteStats\":{},\"operationType\":\"%s\",\"extraMetadata\":{\"schema\":\"",
					  commits[i][0]);
		for (const char *c = lake_printf(arena, "{'type':'record','name':'r','fields':[%s]}",
										 commits[i][1]);
			 *c; c++)
			buffer_printf(&text, *c == '\'' ? "\\\"%.0s" : "%.1s", c);
		buffer_append_text(&text, "\"}}");
		hudi_put(memory, lake_printf(arena, ".hoodie/%d.commit", i + 1), buffer_cstring(&text));
	}
	pin = hudi_pin(memory);
	CHECK(lake_schema_find_name(hudi_format.open(arena, &memory->store, &pin)->schema,
								"added") != NULL);
}

/* Commits a base file on a day of January 2024, and opens the table. */
static const LakeTable *
commit_file(MemoryStore *memory, int day, const char *file_id, const char *counts)
{
	const char *instant = lake_printf(memory->arena, "202401%02d000000000", day);
	const char *name = lake_printf(memory->arena, "%s_0_%s.parquet", file_id, instant);
	TableHandle pin;

	hudi_put(memory, name, "rows");
	hudi_put(memory, lake_printf(memory->arena, ".hoodie/%s.commit", instant),
			 lake_printf(memory->arena, "{\"partitionToWriteStats\":{\"\":[{\"path\":\"%s\",%s}]}}",
						 name, counts));
	pin = hudi_pin(memory);
	return hudi_format.open(memory->arena, &memory->store, &pin);
}

static void
passes_the_conformance_checks(LakeArena *arena)
{
	MemoryStore *memory = hudi_create(arena, 6, "hoodie.table.timeline.timezone=UTC");
	const LakeTable *first = commit_file(memory, 1, "f", "\"numWrites\":10");
	const LakeTable *second = commit_file(memory, 2, "g", "\"numWrites\":10");

	check_selectors(arena, second, &memory->store, first->current_snapshot->id);
	check_history(arena, second, commit_file(memory, 3, "f", "\"numDeletes\":10"), &memory->store);
}

/* Returns the text of partition fields "a" and "b", with "?" if it is unknown. */
static const char *
partition_text(LakeArena *arena, const char *properties, const char *path)
{
	MemoryStore *memory =
		hudi_create(arena, 6, lake_printf(arena, "hoodie.table.keygenerator.type=COMPLEX\n"
									  "hoodie.table.partition.fields=a,b\nhoodie.table.create.schema=%s\n%s",
									  HUDI_SCHEMA("{\"name\":\"a\",\"type\":\"string\"},"
												  "{\"name\":\"b\",\"type\":\"string\"}"),
									  properties));
	const LakeTable *table = commit_file(memory, 1, "f", "\"numWrites\":1");
	HudiPartition partition = {.arena = arena, .table = (const HudiTable *) table};
	const char *texts[2];

	partition.schema = ((const HudiSnapshot *) table->current_snapshot)->schema;
	hudi_partition_enter(&partition, path);
	for (int i = 0; i < 2; i++)
		texts[i] = !partition.is_known[i] ? "?" : partition.values[i].is_null ? "NULL" :
			(const char *) partition.values[i].bytes.data;
	return lake_printf(arena, "%s %s", texts[0], texts[1]);
}

static void
directories_can_be_ambiguous(LakeArena *arena)
{
	const char *hive = "hoodie.datasource.write.hive_style_partitioning=true";

	CHECK_STRING(partition_text(arena, "", "default/__HIVE_DEFAULT_PARTITION__"), "default NULL");
	CHECK_STRING(partition_text(arena, "", "x/y/z"), "? ?");
	CHECK_STRING(partition_text(arena, hive, "a=x/y/b=z/"), "x/y z/");
	CHECK_STRING(partition_text(arena, hive, "a=x/b=y/b=z"), "? ?");
	CHECK_STRING(partition_text(arena, hive, "x/y"), "? ?");
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "dropped partition column \"a\"",
				 partition_text(arena, "hoodie.datasource.write.drop.partition.columns=true",
								"x/y/z"));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "key generator",
				 partition_text(arena, "hoodie.datasource.write.drop.partition.columns=true\n"
								"hoodie.table.keygenerator.type=TIMESTAMP", "x/y"));
}

static void
properties_have_the_syntax_of_java(LakeArena *arena)
{
	const HudiConfig *config = hudi_config_parse(arena,
												 "! note\r\n hoodie.table.name : a\\:\\\r\n  \\u00e9\\uD83D\\uDE00\n"
												 "hoodie.table.version 9");

	CHECK_STRING(properties_get(config->properties, "hoodie.table.name"),
				 "a:\xc3\xa9\xf0\x9f\x98\x80");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "escape", hudi_config_parse(arena, "a=\\u12"));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "table name", hudi_config_parse(arena, ""));
	CHECK(hudi_instant_time(hudi_instant_parse("19700102030405", 14)) == 97445000);
}

/* The lock has no store, so the lease must be refused without a look at the file. */
static void
an_expired_lease_is_not_renewed(LakeArena *arena)
{
	HudiLock	lock = {.location = "lock", .may_be_held = true, .trusted_until = 1};

	CHECK_THROWS(LAKE_ERROR_CONFLICT, "has expired", hudi_lock_renew(&lock, arena));
}

static const UnitTest tests[] = {
	UNIT(only_committed_blocks_count),
	UNIT(a_commit_vouches_only_for_the_blocks_that_it_appended),
	UNIT(an_archived_log_of_version_8_has_only_committed_blocks),
	UNIT(the_merge_mode_decides),
	UNIT(a_log_that_completes_during_compaction_follows_it),
	UNIT(savepoints_and_pending_commits_are_not_archived),
	UNIT(a_pin_notices_cleaning_and_rollback),
	UNIT(only_writes_change_the_schema),
	UNIT(passes_the_conformance_checks),
	UNIT(directories_can_be_ambiguous),
	UNIT(properties_have_the_syntax_of_java),
	UNIT(an_expired_lease_is_not_renewed),
};

UNIT_MAIN(tests)
