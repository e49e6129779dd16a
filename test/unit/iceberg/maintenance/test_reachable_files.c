/*
 * Tests for visiting all files reachable from a table's metadata.  Each file
 * is visited once, and missing files do not stop the traversal.
 */
#include "base/bytes.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/maintenance/reachable_files.h"
#include "table/cleanup.h"

#include "iceberg_fixture.h"
#include "unit.h"

#define LOCATION "/lake/t/metadata/v3.metadata.json"

#define TABLE "{\"format-version\":1,\"location\":\"/lake/t\"," \
	"\"last-updated-ms\":9000,\"last-column-id\":1,\"schema\":" \
	"{\"type\":\"struct\",\"fields\":[{\"id\":1,\"name\":\"a\"," \
	"\"required\":false,\"type\":\"int\"}]},\"partition-spec\":[]"
#define SNAPSHOT(id, files) "{\"snapshot-id\":" id ",\"timestamp-ms\":7," files "}"
#define LIST "\"manifest-list\":\"/lake/t/metadata/list.avro\""

static void
record_file(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	(void) size;
	static const char *const kinds[] = {
		[TABLE_FILE_DATA] = "data",
		[TABLE_FILE_DELETES] = "deletes",
		[TABLE_FILE_MANIFEST] = "manifest",
		[TABLE_FILE_MANIFEST_LIST] = "list",
		[TABLE_FILE_METADATA] = "metadata",
		[TABLE_FILE_STATISTICS] = "statistics"
	};

	buffer_printf(arg, "%s %s\n", kinds[kind], strrchr(location, '/') + 1);
}

/*
 * List the files of a table whose metadata has the given extra JSON members.
 * The store contains list.avro and its two manifests, and the corrupt bad.avro.
 */
static const char *
files_of(LakeArena *arena, const char *members, VisitScope scope,
		 size_t *missing)
{
	static const FixtureEntry first[] = {
		{FIXTURE_DATA("/lake/t/data/a")},
		{FIXTURE_DATA("/lake/t/data/b"), .status = 2, .snapshot_id = 5},
	};
	static const FixtureEntry second[] = {
		{FIXTURE_DATA("/lake/t/data/a"), .status = 0, .snapshot_id = 5,
		.sequence_number = 1, .file_sequence_number = 1},
		{FIXTURE_DATA("/lake/t/data/c-deletes"), .content = 1},
	};
	static const FixtureManifest manifests[] = {
		{.live_files = NONE, .live_rows = NONE, .first_row_id = NONE,
		.entry_count = 2, .entries = first},
		{.live_files = NONE, .live_rows = NONE, .first_row_id = NONE,
		.entry_count = 2, .entries = second},
	};
	MemoryStore *memory = memory_store_create(arena);
	LakeBuffer	text;

	memory_store_put_text(memory, LOCATION,
						  lake_printf(arena, TABLE ",%s}", members));
	fixture_put_list(memory, manifests, 2);
	memory_store_put_text(memory, "/lake/t/metadata/bad.avro", "not an Avro file");
	buffer_init(&text, arena);
	*missing = iceberg_visit_files(arena, &memory->store,
								   format_open_file(&iceberg_format, arena, &memory->store,
													LOCATION),
								   scope, record_file, &text);
	buffer_append_byte(&text, '\0');
	return (const char *) text.data;
}

static void
each_file_is_visited_once(LakeArena *arena)
{
	static const char members[] = "\"snapshots\":["
	SNAPSHOT("1", LIST) "," SNAPSHOT("2", LIST) "],"
	"\"metadata-log\":[{\"timestamp-ms\":1,\"metadata-file\":\"/lake/t/metadata/v1.json\"},"
	"{\"timestamp-ms\":2,\"metadata-file\":\"/lake/t/metadata/v2.json\"}],"
	"\"statistics\":[{\"snapshot-id\":1,\"statistics-path\":\"/lake/t/metadata/s.puffin\"}],"
	"\"partition-statistics\":[{\"snapshot-id\":1,\"statistics-path\":\"/lake/t/metadata/p.parquet\"}]";
	size_t		missing;

	CHECK_STRING(files_of(arena, members, VISIT_ALL, &missing),
				 "list list.avro\nmanifest m0.avro\nmanifest m1.avro\n"
				 "data a\ndata b\ndeletes c-deletes\n"
				 "statistics s.puffin\nstatistics p.parquet\n"
				 "metadata v1.json\nmetadata v2.json\n"
				 "metadata v3.metadata.json\n");
	CHECK_INT(missing, 0);
	CHECK_STRING(files_of(arena, members, VISIT_METADATA, &missing),
				 "list list.avro\nmanifest m0.avro\nmanifest m1.avro\n"
				 "statistics s.puffin\nstatistics p.parquet\n"
				 "metadata v1.json\nmetadata v2.json\n"
				 "metadata v3.metadata.json\n");
}

static void
missing_files_do_not_stop_traversal(LakeArena *arena)
{
	size_t		missing;

	CHECK_STRING(files_of(arena, "\"snapshots\":["
						  SNAPSHOT("1", "\"manifest-list\":\"/lake/t/metadata/gone.avro\"") ","
						  SNAPSHOT("2", "\"manifests\":[\"/lake/t/metadata/lost.avro\","
								   "\"/lake/t/metadata/m0.avro\"]") "]", VISIT_ALL,
						  &missing),
				 "list gone.avro\nmanifest lost.avro\nmanifest m0.avro\n"
				 "data a\ndata b\nmetadata v3.metadata.json\n");
	CHECK_INT(missing, 2);
}

static void
corrupt_files_are_errors(LakeArena *arena)
{
	static const char list[] = "\"snapshots\":["
	SNAPSHOT("1", "\"manifest-list\":\"/lake/t/metadata/bad.avro\"") "," SNAPSHOT("2", LIST) "]";
	static const char manifest[] = "\"snapshots\":["
	SNAPSHOT("1", "\"manifests\":[\"/lake/t/metadata/bad.avro\",\"/lake/t/metadata/m0.avro\"]") "]";
	size_t		missing;

	CHECK_THROWS(LAKE_ERROR_CORRUPT, "", files_of(arena, list, VISIT_LIVE, &missing));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "", files_of(arena, manifest, VISIT_LIVE, &missing));
}

static void
table_without_snapshots_has_its_metadata(LakeArena *arena)
{
	size_t		missing;

	CHECK_STRING(files_of(arena, "\"statistics\":null", VISIT_ALL, &missing),
				 "metadata v3.metadata.json\n");
}

static void
statistics_without_a_path_are_corrupt(LakeArena *arena)
{
	size_t		missing;

	CHECK_THROWS(LAKE_ERROR_CORRUPT, "statistics-path",
				 files_of(arena, "\"statistics\":[{}]", VISIT_ALL, &missing));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "statistics",
				 files_of(arena, "\"statistics\":{}", VISIT_ALL, &missing));
}

static const UnitTest tests[] = {
	UNIT(each_file_is_visited_once),
	UNIT(missing_files_do_not_stop_traversal),
	UNIT(corrupt_files_are_errors),
	UNIT(table_without_snapshots_has_its_metadata),
	UNIT(statistics_without_a_path_are_corrupt),
};

UNIT_MAIN(tests)
