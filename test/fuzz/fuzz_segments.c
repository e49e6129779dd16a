/*
 * Fuzzer for the index of history segments, and for their lists of files.
 *
 * No contents of either may cause an error, since that would prevent expiration and DROP TABLE.
 * An index may only name history files of its own table.
 *
 * Input: a byte that selects the kind, then a page (0), the records of a list (1), a compressed
 * list (2) or the table property (3).  The harness adds the checksum.
 */
#include <stdlib.h>
#include <string.h>

#include "runtime_std.h"

#include "base/json_writer.h"
#include "base/text.h"
#include "iceberg/maintenance/segment_files.h"
#include "iceberg/metadata/segment_index.h"
#include "iceberg_fixture.h"
#include "table/changes.h"

#define DIRECTORY	"/lake/t/metadata/"
#define PAGE		DIRECTORY "history-1.index"
#define LIST		DIRECTORY "history-1.files"

enum
{
	INPUT_PAGE,
	INPUT_RECORDS,
	INPUT_LIST,
	INPUT_PROPERTY,
	INPUT_KINDS
};

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
require(bool condition)
{
	if (!condition)
		abort();
}

static void
put_sealed(MemoryStore *memory, const char *path, LakeBytes contents)
{
	LakeBuffer	file;

	buffer_init(&file, memory->arena);
	buffer_append(&file, contents.data, contents.len);
	history_file_seal(&file);
	memory_store_put(memory, path, (LakeBytes) {file.data, file.len});
}

/* Stores a valid page and list, except for the one that the input replaces. */
static void
put_history(MemoryStore *memory, int kind, LakeBytes input)
{
	ReleasedFiles files = {0};
	LakeBuffer	page;

	buffer_init(&page, memory->arena);
	segment_encode(&page, &(HistorySegment) {.released = LIST});
	put_sealed(memory, PAGE, kind == INPUT_PAGE ? input : (LakeBytes) {page.data, page.len});
	buffer_init(&files.records, memory->arena);
	if (kind == INPUT_RECORDS)
		buffer_append(&files.records, input.data, input.len);
	else
		released_files_add(&files, TABLE_FILE_DATA, "/lake/t/data/d", 1);
	if (kind == INPUT_LIST)
		put_sealed(memory, LIST, input);
	else
		memory_store_put(memory, LIST, released_files_finish(&files));
}

static const LakeTable *
open_table(MemoryStore *memory, LakeBytes property)
{
	LakeArena  *arena = memory->arena;
	LakeJson   *properties = json_new_object(arena);

	json_add_string(properties, PROPERTY_HISTORY_INDEX,
					lake_strndup(arena, (const char *) property.data, property.len));
	memory_store_put_text(memory, FIXTURE_METADATA,
						  lake_printf(arena, "{\"properties\":%s,%s",
									  json_to_cstring(arena, properties), fixture_metadata + 1));
	return format_open_file(&iceberg_format, arena, &memory->store, FIXTURE_METADATA);
}

static void
check_location(const char *location)
{
	require(location == NULL || (strncmp(location, DIRECTORY, strlen(DIRECTORY)) == 0 &&
								 is_history_file_name(location + strlen(DIRECTORY))));
}

static void
check_index(const SegmentIndex *index)
{
	size_t		count = 0;

	for (size_t i = 0; i < index->pages.count; i++)
	{
		check_location(index->pages.items[i].location);
		count += index->pages.items[i].count;
	}
	require(count == index->segments.count);
	for (size_t i = 0; i < count; i++)
	{
		const HistorySegment *segment = &index->segments.items[i];

		check_location(segment->location);
		check_location(segment->released);
		require(segment->count == 0 || segment->location != NULL);
		for (size_t j = 0; j < segment->count; j++)
			require(segment_contains(segment, segment->ids[j]));
	}
}

/* FileVisitor */
static void
check_file(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	(void) arg;
	(void) size;
	require(kind < TABLE_FILE_KINDS && text_is_valid(text_as_bytes(location)));
}

typedef struct Damaged
{
	MemoryStore *memory;
	const LakeTable *table;
} Damaged;

/* Called through a DamageGuard, since this does not pass over damage */
static bool
visit_needed(void *arg)
{
	const Damaged *input = arg;

	segments_visit_needed(input->memory->arena, &input->memory->store, input->table, true,
						  check_file, NULL);
	return false;
}

/* DamageGuard that tolerates the same errors as the server's */
static bool
tolerate_damage(bool (*read) (void *state), void *state)
{
	volatile bool result = true;
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		result = read(state);
		lake_try_end(&try);
	}
	else
		require(try.code == LAKE_ERROR_CORRUPT || try.code == LAKE_ERROR_MISSING ||
				try.code == LAKE_ERROR_IO || try.code == LAKE_ERROR_DENIED ||
				try.code == LAKE_ERROR_UNSUPPORTED);
	return result;
}

static void
run(MemoryStore *memory, int kind, LakeBytes input)
{
	LakeArena  *arena = memory->arena;
	ObjectStore *store = &memory->store;
	const LakeTable *table = open_table(memory, kind == INPUT_PROPERTY && text_is_valid(input) ?
										input : text_as_bytes("0 0 history-1.index"));
	SegmentList segments;
	BytesMap	known;

	put_history(memory, kind, input);
	check_index(segment_index_read(arena, table, store));
	segments = table_segments(arena, table, store, INT64_MIN);
	segments_visit_files(arena, store, table, check_file, NULL);
	segments_visit_expired(arena, store, table, segments, segments.count, tolerate_damage,
						   check_file, NULL);
	bytes_map_init(&known, arena);
	segments_visit_lost(arena, store, table, &known, check_file, NULL);
	(void) tolerate_damage(visit_needed, &(Damaged) {memory, table});
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	if (size > 0)
	{
		if (!lake_try_begin(&try))
			abort();
		run(memory_store_create(arena), data[0] % INPUT_KINDS, (LakeBytes) {data + 1, size - 1});
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
