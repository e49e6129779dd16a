/*
 * Tests of a Hudi table's schema, and of the unit in which its timestamps are read.
 */
#include "base/json_writer.h"
#include "hudi_log_fixture.h"
#include "unit.h"

#define PLAIN "\"long\""
#define LABELED(type) "{\"type\":\"long\",\"logicalType\":\"" type "\"}"

static const char *
schema_with(LakeArena *arena, const char *type)
{
	return lake_printf(arena,
					   HUDI_SCHEMA("{\"name\":\"id\",\"type\":\"int\"},{\"name\":\"ts\",\"type\":%s}"),
					   type);
}

/* Reads log blocks of two types, in a table that has the second.  ts orders the rows. */
static const char *
read_blocks(LakeArena *arena, const char *old_type, const char *table_type)
{
	const char *schema = schema_with(arena, table_type);
	LakeBuffer	log;

	buffer_init(&log, arena);
	append_block_with_schema(&log, HUDI_BLOCK_AVRO, "10", schema_with(arena, old_type), 99,
							 "", "1:7");
	append_block_with_schema(&log, HUDI_BLOCK_AVRO, "20", schema, 99, "", "1:5");
	return read_log(&log, lake_printf(arena, "hoodie.table.create.schema=%s\n"
									  "hoodie.record.merge.mode=EVENT_TIME_ORDERING\n", schema), 0);
}

static void
the_table_corrects_the_unit(LakeArena *arena)
{
	CHECK_STRING(read_blocks(arena, LABELED("timestamp-micros"), LABELED("timestamp-millis")),
				 "7000");
	CHECK_STRING(read_blocks(arena, PLAIN, LABELED("local-timestamp-millis")), "7000");
}

static void
other_labels_are_believed(LakeArena *arena)
{
	CHECK_STRING(read_blocks(arena, LABELED("timestamp-millis"), LABELED("timestamp-micros")),
				 "7000");
	CHECK_STRING(read_blocks(arena, LABELED("local-timestamp-micros"),
							 LABELED("local-timestamp-millis")), "5000");
	CHECK_STRING(read_blocks(arena, PLAIN, LABELED("local-timestamp-micros")), "7");
}

/* Returns whether a snapshot reads ts as milliseconds, given the units of three commits. */
static bool
reads_millis(LakeArena *arena, const char *const units[3], int64_t instant)
{
	MemoryStore *memory = hudi_create(arena, 6, KEYED);
	TableHandle handle;
	LakeSelector selector = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = instant};
	LakeVersion version;

	for (int i = 0; i < 3; i++)
	{
		LakeJson   *commit = json_new_object(arena);

		(void) json_add_object(commit, "partitionToWriteStats");
		json_add_string(json_add_object(commit, "extraMetadata"), "schema",
						schema_with(arena, lake_printf(arena, LABELED("timestamp-%s"), units[i])));
		hudi_put(memory, lake_printf(arena, ".hoodie/%d0.deltacommit", i + 1),
				 json_to_cstring(arena, commit));
	}
	handle = hudi_pin(memory);
	version = hudi_format.resolve(arena, hudi_format.open(arena, &memory->store, &handle),
								  &memory->store, &selector);
	return lake_schema_find_name(version.schema, "ts")->type->is_in_millis;
}

static void
time_travel_uses_the_current_unit(LakeArena *arena)
{
	CHECK(reads_millis(arena, (const char *[]) {"micros", "micros", "millis"}, 10));
	CHECK(!reads_millis(arena, (const char *[]) {"micros", "micros", "micros"}, 10));
	CHECK(reads_millis(arena, (const char *[]) {"micros", "millis", "micros"}, 20));
	CHECK(!reads_millis(arena, (const char *[]) {"micros", "millis", "micros"}, 30));
}

static void
duplicate_names_are_rejected(LakeArena *arena)
{
	const char *type = "{\"type\":\"record\",\"name\":\"pair\",\"fields\":"
		"[{\"name\":\"x\",\"type\":\"string\"},{\"name\":\"x\",\"type\":\"long\"}]}";

	CHECK_THROWS(LAKE_ERROR_CORRUPT, "two fields named \"x\"", read_blocks(arena, PLAIN, type));
}

static const UnitTest tests[] = {
	UNIT(the_table_corrects_the_unit),
	UNIT(other_labels_are_believed),
	UNIT(time_travel_uses_the_current_unit),
	UNIT(duplicate_names_are_rejected),
};

UNIT_MAIN(tests)
