/*
 * Tests for deciding whether a history segment must be read to find the files that it needs.  The
 * segment is absent from the store, so reading it is an error.
 */
#include "base/bytes.h"
#include "iceberg/maintenance/segment_files.h"
#include "iceberg/metadata/segment_index.h"

#include "iceberg_fixture.h"
#include "unit.h"

#define DIRECTORY	"/lake/t/metadata/"
#define LIST		DIRECTORY "history-1.files"
#define LISTED_FILE "/lake/t/data/d"

/* FileVisitor */
static void
record_data_file(void *text, TableFileKind kind, const char *location, int64_t size)
{
	(void) size;
	if (kind == TABLE_FILE_DATA)
		buffer_printf(text, "%s", location);
}

/* Returns the data files that a table with one segment needs for its history. */
static const char *
needed_files(LakeArena *arena, unsigned flags, int64_t anchor_id)
{
	static const int64_t id = 7;
	HistorySegment segment = {
		.location = DIRECTORY "history-1.segment", .count = 1, .ids = &id, .last = {.id = id},
		.flags = flags, .released = LIST, .anchor_id = anchor_id
	};
	MemoryStore *memory = memory_store_create(arena);
	ReleasedFiles files = {0};
	LakeBuffer	page;
	LakeBuffer	text;

	buffer_init(&files.records, arena);
	released_files_add(&files, TABLE_FILE_DATA, LISTED_FILE, 1);
	memory_store_put(memory, LIST, released_files_finish(&files));

	buffer_init(&page, arena);
	segment_encode(&page, &segment);
	history_file_seal(&page);
	memory_store_put(memory, DIRECTORY "history-1.index", (LakeBytes) {page.data, page.len});
	memory_store_put_text(memory, FIXTURE_METADATA,
						  lake_printf(arena, "{\"properties\":{\"%s\":\"0 0 history-1.index\"},%s",
									  PROPERTY_HISTORY_INDEX, fixture_metadata + 1));

	buffer_init(&text, arena);
	segments_visit_needed(arena, &memory->store,
						  format_open_file(&iceberg_format, arena, &memory->store,
										   FIXTURE_METADATA),
						  true, record_data_file, &text);
	return buffer_cstring(&text);
}

static void
complete_list_suffices(LakeArena *arena)
{
	CHECK_STRING(needed_files(arena, SEGMENT_HAS_ANCHOR, -1), LISTED_FILE);
}

static void
segment_is_read_if_its_anchor_is_gone(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_MISSING, "history-1.segment",
				 needed_files(arena, SEGMENT_HAS_ANCHOR, 8));
}

/* Version 0.9.0 recorded no anchors, so its -1 does not say that the list suffices. */
static void
segment_is_read_if_it_records_no_anchor(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_MISSING, "history-1.segment", needed_files(arena, 0, -1));
}

static const UnitTest tests[] = {
	UNIT(complete_list_suffices),
	UNIT(segment_is_read_if_its_anchor_is_gone),
	UNIT(segment_is_read_if_it_records_no_anchor),
};

UNIT_MAIN(tests)
