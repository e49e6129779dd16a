/*
 * The files that only history segments need.
 *
 * Invariants:
 *
 * 1. While a table has segments, every file that leaves its metadata is listed in a new segment.
 * Segments expire oldest first.  So a listed file outlives all snapshots that needed it until then,
 * and expiration reads none of the other segments.
 *
 * 2. The only way back into the metadata is to restore a whole snapshot.  That adds an entry to the
 * index, which exempts the snapshot's files from all earlier lists.  Invariant 1 then applies to
 * them again.
 */
#include "avro/avro_writer.h"
#include "base/hash.h"
#include "base/key_set.h"
#include "iceberg/maintenance/reachable_files.h"
#include "iceberg/maintenance/segment_files.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/segment_index.h"
#include "io/file_window.h"

void
released_files_add(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	ReleasedFiles *files = arg;

	avro_put_long(&files->records, kind);
	avro_put_long(&files->records, size);
	avro_put_text(&files->records, location);
	files->bytes += size > 0 ? (uint64_t) size : 0;
}

LakeBytes
released_files_finish(const ReleasedFiles *files)
{
	LakeBuffer	file;

	buffer_init(&file, files->records.arena);
	codec_compress_append(codec_context_create(file.arena), CODEC_ZSTD, CODEC_DEFAULT_LEVEL,
						  files->records.data, files->records.len, &file);
	history_file_seal(&file);
	return (LakeBytes) {file.data, file.len};
}

/* Visits the files in a list.  Returns false if it is missing or damaged. */
static bool
visit_list(LakeArena *scratch, ObjectStore *store, const char *location, FileVisitor visitor,
		   void *arg)
{
	ByteCursor	cursor;
	LakeBuffer	records;
	LakeBuffer	path;

	lake_arena_reset(scratch);
	if (!history_file_read(scratch, store, location, &cursor))
		return false;
	buffer_init(&records, scratch);
	buffer_init(&path, scratch);
	codec_decompress_append(codec_context_create(scratch), CODEC_ZSTD, cursor.pos,
							cursor_left(&cursor), &records, ICEBERG_MAX_METADATA_BYTES);
	cursor_init(&cursor, buffer_cstring(&records), records.len, "list of released files");
	while (cursor_left(&cursor) > 0)
	{
		uint64_t	kind = (uint64_t) cursor_zigzag(&cursor);
		int64_t		size = cursor_zigzag(&cursor);
		uint64_t	len = (uint64_t) cursor_zigzag(&cursor);

		lake_check_interrupts();
		if (kind >= TABLE_FILE_KINDS)
			lake_throw(LAKE_ERROR_CORRUPT, "list of released files has an invalid kind of file");
		path.len = 0;
		buffer_append(&path, cursor_take(&cursor, len), len);
		visitor(arg, (TableFileKind) kind, buffer_cstring(&path), size);
	}
	return true;
}

static void
visit_own_files(const HistorySegment *segment, FileVisitor visitor, void *arg)
{
	if (segment->location != NULL)
		visitor(arg, TABLE_FILE_HISTORY, segment->location, -1);
	if (segment->released != NULL)
		visitor(arg, TABLE_FILE_HISTORY, segment->released, -1);
}

/* Prefetches the lists of the first count segments, newest first. */
static FileWindow *
prefetch_lists(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			   const HistorySegment *segments, size_t count)
{
	FileWindow *window = count == 0 ? NULL : file_window_create(arena, store, table->location);

	while (count-- > 0)
	{
		if (segments[count].released != NULL)
			file_window_add(window, segments[count].released, LAKE_SIZE_UNKNOWN);
	}
	return window;
}

size_t
segments_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					 FileVisitor visitor, void *arg)
{
	const SegmentIndex *index = segment_index_read(arena, table, store);
	const HistorySegment *segments = index->segments.items;
	FileWindow *window = prefetch_lists(arena, store, table, segments, index->segments.count);
	LakeArena  *scratch = lake_arena_create(arena, "lake released files");
	size_t		missing = 0;

	for (size_t i = 0; i < index->pages.count; i++)
		visitor(arg, TABLE_FILE_HISTORY, index->pages.items[i].location, -1);
	for (size_t i = index->segments.count; i-- > 0;)
	{
		visit_own_files(&segments[i], visitor, arg);
		if (segments[i].released == NULL)
			continue;
		file_window_advance(window, segments[i].released);
		missing += !visit_list(scratch, store, segments[i].released, visitor, arg);
	}
	file_window_destroy(window);
	return missing;
}

/* ---- expiration ---- */

typedef struct ExpiredSegments
{
	LakeArena  *scratch;		/* reset for each path */
	KeySet	   *restored;		/* hashes; a collision only leaves an orphan */
	FileVisitor visitor;
	void	   *arg;
} ExpiredSegments;

/* As in expired_files.c, the bucket is ignored. */
static uint64_t
hash_path(const ExpiredSegments *state, const char *location)
{
	const char *path;

	lake_arena_reset(state->scratch);
	path = location_path(state->scratch, location);
	return hash_xxh64(path, strlen(path), 0);
}

/* FileVisitor */
static void
note_restored(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	ExpiredSegments *state = arg;
	uint64_t	hash = hash_path(state, location);

	(void) kind;
	(void) size;
	(void) key_set_add(state->restored, (LakeBytes) {(const uint8_t *) &hash, sizeof hash});
}

/* FileVisitor */
static void
visit_unless_restored(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	ExpiredSegments *state = arg;
	uint64_t	hash = hash_path(state, location);

	if (key_set_find(state->restored,
					 (LakeBytes) {(const uint8_t *) &hash, sizeof hash}) == KEY_SET_NONE)
		state->visitor(state->arg, kind, location, size);
}

/* Called through a DamageGuard */
static bool
throw_lost_list(void *location)
{
	lake_throw(LAKE_ERROR_CORRUPT, "history file \"%s\" is missing or damaged", (char *) location);
}

void
segments_visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					   SegmentList segments, size_t count, DamageGuard guard, FileVisitor visitor,
					   void *arg)
{
	FileWindow *window = prefetch_lists(arena, store, table, segments.items, count);
	LakeArena  *scratch = lake_arena_create(arena, "lake released files");
	ExpiredSegments state = {
		lake_arena_create(arena, "lake file path"), key_set_create(arena), visitor, arg
	};

	for (size_t i = segments.count; count > 0 && i-- > 0;)
	{
		const HistorySegment *segment = &segments.items[i];

		/* Invariant 2 */
		if (segment->restored != NULL)
			iceberg_visit_list(arena, store, table, segment->restored, note_restored, &state);
		if (i >= count)
			continue;
		visit_own_files(segment, visitor, arg);
		if (segment->released == NULL)
			continue;
		file_window_advance(window, segment->released);
		if (!visit_list(scratch, store, segment->released, visit_unless_restored, &state))
			(void) guard(throw_lost_list, lake_strdup(scratch, segment->released));
	}
	file_window_destroy(window);
}
