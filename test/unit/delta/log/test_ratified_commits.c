/*
 * Tests for reading a catalog-managed Delta table, whose latest commits can be only staged.
 */
#include <string.h>

#include "base/text.h"
#include "delta/delta_format.h"
#include "delta/read/delta_table.h"
#include "memory_store.h"
#include "unit.h"

#define TABLE "mem://b/t"
#define FIRST "00000000000000000001.a.json"
#define SECOND "00000000000000000002.b.json"
#define REJECTED "00000000000000000002.a.json"

static const char definition[] =
"{\"protocol\":{\"minReaderVersion\":3,\"minWriterVersion\":7,"
"\"readerFeatures\":[\"catalogManaged\"],"
"\"writerFeatures\":[\"catalogManaged\",\"inCommitTimestamp\"]}}\n"
"{\"metaData\":{\"id\":\"t\",\"configuration\":{\"delta.enableInCommitTimestamps\":\"true\"}}}\n";

static ObjectStore *store;

static void
put(LakeArena *arena, const char *location, const char *text)
{
	StoreError	error;

	CHECK(lake_store_put_if_absent(store, arena, location, text_as_bytes(text), &error) == PUT_OK);
}

static const char *
add_file(LakeArena *arena, int size)
{
	return lake_printf(arena, "{\"add\":{\"path\":\"%d.parquet\",\"size\":%d}}\n", size, size);
}

/* The sizes of the files are powers of two, so their sum shows which commits were read. */
static void
create_table(LakeArena *arena)
{
	MemoryStore *memory = memory_store_create(arena);

	path_rules_allow(arena, &memory->rules, "mem://b");
	store = &memory->store;
	put(arena, log_commit_location(arena, TABLE, 0), definition);
	put(arena, log_staged_location(arena, TABLE, FIRST), add_file(arena, 1));
	put(arena, log_staged_location(arena, TABLE, SECOND), add_file(arena, 2));
	put(arena, log_staged_location(arena, TABLE, REJECTED), add_file(arena, 4));
	put(arena, log_commit_location(arena, TABLE, 1), add_file(arena, 8));
	put(arena, log_commit_location(arena, TABLE, 3), add_file(arena, 16));
}

static const DeltaTable *
open_latest(LakeArena *arena, size_t count, const char **staged)
{
	RatifiedCommits ratified = {
		.table_id = "id", .latest = 2, .staged_count = count, .staged = staged
	};
	TableHandle handle = {
		.format = &delta_format, .location = log_commit_location(arena, TABLE, 2),
		.metadata = ratified_encode(arena, &ratified)
	};

	return delta_table(format_open_cached(arena, store, &handle));
}

static void
catalog_decides_which_files_count(LakeArena *arena)
{
	const DeltaTable *table;

	create_table(arena);
	table = open_latest(arena, 2, (const char *[]) {FIRST, SECOND});
	CHECK_INT(table->snapshot.total_size, 1 + 2);
	CHECK_INT(delta_get_version(arena, table, store, 1)->snapshot.total_size, 1);
	CHECK_INT(log_list_all(arena, store, &table->log).commit_count, 3);
	CHECK_INT(open_latest(arena, 1, (const char *[]) {SECOND})->snapshot.total_size, 8 + 2);
}

static void
names_must_match_their_versions(LakeArena *arena)
{
	const char *reversed[] = {SECOND, FIRST};
	const char *escaping[] = {SECOND "/../../x"};

	create_table(arena);
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "list of the commits", open_latest(arena, 2, reversed));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "list of the commits", open_latest(arena, 1, escaping));
}

static void
path_alone_is_refused(LakeArena *arena)
{
	TableHandle handle = {
		.format = &delta_format, .location = log_commit_location(arena, TABLE, 1)
	};

	create_table(arena);
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "its catalog", format_open_cached(arena, store, &handle));
}

static const UnitTest tests[] = {
	UNIT(catalog_decides_which_files_count),
	UNIT(names_must_match_their_versions),
	UNIT(path_alone_is_refused),
};

UNIT_MAIN(tests)
