/*
 * Tests with a table format that implements no optional operation.
 */
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"

#include "unit.h"

static const HistoryOps no_history;
static const CleanupOps no_cleanup;

static const KeyValue *
list_properties(LakeArena *arena, const LakeTable *table, int *count)
{
	static const KeyValue pairs[] = {{"null", NULL}, {"set", "x"}};

	(void) arena, (void) table;
	*count = 2;
	return pairs;
}

static const PropertyOps property_ops = {.list = list_properties};
static const TableFormat minimal = {
	.name = "minimal",
	.history = &no_history,
	.cleanup = &no_cleanup,
	.properties = &property_ops
};
static const LakeTable table = {.format = &minimal, .format_version = 2};

static void
missing_operations_are_unsupported(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED,
				 "table format \"minimal\" does not support writing",
				 format_require_writable(&minimal));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "reading changes",
				 table_plan_changes(arena, &table, NULL, NULL, NULL, NULL));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "restoring snapshots",
				 table_check_snapshot(arena, NULL, &table, NULL, NULL));
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "listing all files",
				 table_visit_files(arena, NULL, &table, VISIT_ALL, NULL, NULL));
	CHECK_INT(format_list_metadata(&minimal, arena, NULL, "/t").count, 0);
}

/* A metadata file can give a property the value null. */
static void
null_property_is_not_set(LakeArena *arena)
{
	CHECK(table_property(arena, &table, "null") == NULL);
	CHECK_STRING(table_property(arena, &table, "set"), "x");
}

static void
only_files_survive_an_upgrade(LakeArena *arena)
{
	for (int version = 1; version <= 3; version++)
	{
		WriteOptions options = {.format_version = version};

		CHECK_INT(write_options_conflict(arena, &options, &table, true) == NULL,
				  version <= 2);
		CHECK_INT(write_options_conflict(arena, &options, &table, false) == NULL,
				  version == 2);
	}
}

static const UnitTest tests[] = {
	UNIT(missing_operations_are_unsupported),
	UNIT(null_property_is_not_set),
	UNIT(only_files_survive_an_upgrade),
};

UNIT_MAIN(tests)
