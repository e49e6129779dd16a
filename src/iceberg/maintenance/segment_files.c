/*
 * The files that only history segments need.
 *
 * Invariants:
 *
 * 1. While a table has segments, every file that leaves its metadata is listed in a new segment.
 * Segments expire oldest first.  So a listed file outlives all snapshots that needed it until then,
 * and expiration reads none of the other segments.  Another engine's expiration lists nothing,
 * so orphan removal cannot rely on the lists being complete.
 *
 * 2. The only way back into the metadata is to restore a whole snapshot.  That adds an entry to the
 * index, which exempts the snapshot's files from all earlier lists.  Invariant 1 then applies to
 * them again.
 */
#include "avro/avro_writer.h"
#include "base/hash.h"
#include "base/key_set.h"
#include "base/text.h"
#include "iceberg/maintenance/reachable_files.h"
#include "iceberg/maintenance/segment_files.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/segment_index.h"
#include "io/file_window.h"
#include "table/metadata_name.h"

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

typedef struct ReleasedFile
{
	TableFileKind kind;
	int64_t		size;
	LakeBytes	location;
} ReleasedFile;

static ReleasedFile
decode_file(ByteCursor *records)
{
	uint64_t	kind = (uint64_t) cursor_zigzag(records);
	int64_t		size = cursor_zigzag(records);
	uint64_t	len = (uint64_t) cursor_zigzag(records);
	LakeBytes	location = {cursor_take(records, len), len};

	lake_check_interrupts();
	if (kind >= TABLE_FILE_KINDS || len == 0 || !text_is_valid(location))
		lake_throw(LAKE_ERROR_CORRUPT, "list of released files has an invalid entry");
	return (ReleasedFile) {(TableFileKind) kind, size, location};
}

typedef struct ListReader
{
	ByteCursor	contents;
	LakeBuffer	records;
} ListReader;

/* LakeGuardedFn: decompresses a list, and checks all of it before any file is visited. */
static void
unpack_list(LakeArena *scratch, void *arg)
{
	ListReader *reader = arg;
	LakeBuffer *records = &reader->records;

	codec_decompress_append(codec_context_create(scratch), CODEC_ZSTD, reader->contents.pos,
							cursor_left(&reader->contents), records, ICEBERG_MAX_METADATA_BYTES);
	cursor_init(&reader->contents, buffer_cstring(records), records->len, "list of released files");
	for (ByteCursor rest = reader->contents; cursor_left(&rest) > 0;)
		(void) decode_file(&rest);
}

/* Visits the files in a list.  Returns false if it is missing, damaged or forged. */
static bool
visit_list(LakeArena *scratch, ObjectStore *store, const char *location, FileVisitor visitor,
		   void *arg)
{
	ListReader	reader;
	LakeCaughtError error;
	LakeBuffer	path;

	lake_arena_reset(scratch);
	buffer_init(&reader.records, scratch);
	buffer_init(&path, scratch);
	if (!history_file_read(scratch, store, location, ICEBERG_MAX_METADATA_BYTES,
						   &reader.contents))
		return false;
	if (!lake_run_guarded(unpack_list, &reader, &error))
	{
		/* A lack of memory must not make the list count as lost. */
		if (error.code == LAKE_ERROR_NO_MEMORY)
			lake_throw(error.code, "%s", error.message);
		return false;
	}
	while (cursor_left(&reader.contents) > 0)
	{
		ReleasedFile file = decode_file(&reader.contents);

		path.len = 0;
		buffer_append(&path, file.location.data, file.location.len);
		visitor(arg, file.kind, buffer_cstring(&path), file.size);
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

/* FileVisitor: adds the name to a KeySet. */
static void
note_name(void *names, TableFileKind kind, const char *location, int64_t size)
{
	(void) kind;
	(void) size;
	(void) key_set_add(names, text_as_bytes(location_name(location)));
}

void
segments_visit_lost(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					const BytesMap *known, FileVisitor visitor, void *arg)
{
	const SegmentIndex *index = segment_index_read(arena, table, store);
	LakeArena  *scratch = lake_arena_create(arena, "lake released files");
	KeySet	   *indexed = key_set_create(arena);
	LakeListEntry *entries;
	size_t		count;

	if (table->location == NULL ||
		!lake_store_list_matching(store, arena, location_join(arena, table->location, "metadata"),
								  HISTORY_FILE_PREFIX, NULL, &entries, &count))
		return;
	for (size_t i = 0; i < index->pages.count; i++)
		note_name(indexed, TABLE_FILE_HISTORY, index->pages.items[i].location, -1);
	for (size_t i = 0; i < index->segments.count; i++)
		visit_own_files(&index->segments.items[i], note_name, indexed);
	for (size_t i = 0; i < count; i++)
	{
		const char *name = entries[i].name;
		const char *location;

		if (entries[i].is_directory || !is_history_file_name(name) ||
			key_set_find(indexed, text_as_bytes(name)) != KEY_SET_NONE ||
			bytes_map_find(known, text_as_bytes(name)) != NULL)
			continue;
		location = history_file_location(arena, table, name);
		visitor(arg, TABLE_FILE_HISTORY, location, (int64_t) entries[i].size);
		if (name_has_suffix(name, ".files"))
			(void) visit_list(scratch, store, location, visitor, arg);
	}
}

/* ---- expiration ---- */

typedef struct ExpiredSegments
{
	ObjectStore *store;
	const LakeTable *table;
	const HistorySegment *segment;	/* that is being read */
	LakeArena  *arena;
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

/* Called through a DamageGuard, which returns true after an error */
static bool
read_restored(void *arg)
{
	ExpiredSegments *state = arg;

	if (iceberg_visit_list(state->arena, state->store, state->table, state->segment->restored,
						   note_restored, state) > 0)
		lake_throw(LAKE_ERROR_MISSING,
				   "a manifest or manifest list of a restored snapshot is missing");
	return false;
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
		store, table, NULL, arena, lake_arena_create(arena, "lake file path"),
		key_set_create(arena), visitor, arg
	};
	bool		knows_restored = true;

	for (size_t i = segments.count; count > 0 && i-- > 0;)
	{
		const HistorySegment *segment = state.segment = &segments.items[i];

		/* Invariant 2.  An unreadable snapshot may need any earlier file. */
		if (segment->restored != NULL && knows_restored)
			knows_restored = !guard(read_restored, &state);
		if (i >= count)
			continue;
		visit_own_files(segment, visitor, arg);
		if (segment->released == NULL || !knows_restored)
			continue;
		file_window_advance(window, segment->released);
		if (!visit_list(scratch, store, segment->released, visit_unless_restored, &state))
			(void) guard(throw_lost_list, lake_strdup(scratch, segment->released));
	}
	file_window_destroy(window);
}
