/*
 * Tests of the unit in which a Hudi table's timestamps are read.
 */
#include "hudi_log_fixture.h"
#include "unit.h"

#define PLAIN "\"long\""
#define LABELED(type) "{\"type\":\"long\",\"logicalType\":\"" type "\"}"

static const char *
schema_with(LakeArena *arena, const char *type)
{
	return lake_printf(arena, HUDI_SCHEMA("{\"name\":\"id\",\"type\":\"int\"},{\"name\":\"ts\",\"type\":%s}"), type);
}

/* Reads log blocks of two types, in a table that has the second.  ts orders the rows. */
static const char *
read_blocks(LakeArena *arena, const char *old_type, const char *table_type)
{
	const char *schema = schema_with(arena, table_type);
	LakeBuffer	log;

	buffer_init(&log, arena);
	append_block_with_schema(&log, HUDI_BLOCK_AVRO, "10", schema_with(arena, old_type), 99, "", "1:7");
	append_block_with_schema(&log, HUDI_BLOCK_AVRO, "20", schema, 99, "", "1:5");
	return read_log(&log, lake_printf(arena, "hoodie.table.create.schema=%s\n"
									  "hoodie.record.merge.mode=EVENT_TIME_ORDERING\n", schema), 0);
}

static void
the_table_corrects_the_unit(LakeArena *arena)
{
	CHECK_STRING(read_blocks(arena, LABELED("timestamp-micros"), LABELED("timestamp-millis")), "7000");
	CHECK_STRING(read_blocks(arena, PLAIN, LABELED("local-timestamp-millis")), "7000");
}

static void
other_labels_are_believed(LakeArena *arena)
{
	CHECK_STRING(read_blocks(arena, LABELED("timestamp-millis"), LABELED("timestamp-micros")), "7000");
	CHECK_STRING(read_blocks(arena, LABELED("local-timestamp-micros"), LABELED("local-timestamp-millis")), "5000");
	CHECK_STRING(read_blocks(arena, PLAIN, LABELED("local-timestamp-micros")), "7");
}

static const UnitTest tests[] = {
	UNIT(the_table_corrects_the_unit),
	UNIT(other_labels_are_believed),
};

UNIT_MAIN(tests)
