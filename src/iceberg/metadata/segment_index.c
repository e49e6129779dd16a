/*
 * The format of the index of history segments.
 *
 * The table property consists of words: until_ms of the oldest and of the newest segment, and the
 * names of the pages, oldest first.  A page has one record for each segment, in Avro's binary
 * encoding.  It is not a container file, because the ids are used without decoding, and because
 * damage must be recognized without an error.
 */
#include <stdio.h>

#include "avro/avro_writer.h"
#include "base/hash.h"
#include "base/text.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/segment_index.h"
#include "iceberg/metadata/snapshot.h"
#include "io/file.h"
#include "io/file_window.h"

#define MAX_NAME_BYTES 255

/* Eight times the size of a full page */
#define MAX_PAGE_BYTES (4 * 1024 * 1024)

static const char cache_kind[] = "history index";

/* ---- files ---- */

bool
is_history_file_name(const char *name)
{
	size_t		len = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-.");

	return name[len] == '\0' && len <= MAX_NAME_BYTES &&
		strncmp(name, HISTORY_FILE_PREFIX, strlen(HISTORY_FILE_PREFIX)) == 0;
}

const char *
history_file_location(LakeArena *arena, const LakeTable *table, const char *name)
{
	/* A forged name must not reach any file but the table's own history. */
	if (table->location == NULL || !is_history_file_name(name))
		lake_throw(LAKE_ERROR_CORRUPT, "history index has an invalid file name");
	return location_join(arena, table->location, lake_printf(arena, "metadata/%s", name));
}

void
history_file_seal(LakeBuffer *contents)
{
	uint64_t	checksum = hash_xxh64(contents->data, contents->len, 0);

	buffer_append(contents, &checksum, sizeof checksum);
}

static InputFile *
find_file(LakeArena *arena, ObjectStore *store, const char *location)
{
	return lake_file_is_cached(store, arena, location) ?
		lake_file_open_sized(store, arena, location, LAKE_SIZE_UNKNOWN,
							 FILE_METADATA, "history file") :
		lake_file_find(store, arena, location);
}

bool
history_file_read(LakeArena *arena, ObjectStore *store, const char *location, size_t limit,
				  ByteCursor *contents)
{
	InputFile  *file = find_file(arena, store, location);
	LakeBytes	bytes = {0};
	uint64_t	checksum;

	if (file != NULL && file->size <= limit)
		bytes = lake_file_read_all(file, arena, limit);
	if (bytes.len < sizeof checksum)
		return false;
	cursor_init(contents, bytes.data, bytes.len - sizeof checksum, "history file");
	memcpy(&checksum, contents->end, sizeof checksum);
	return checksum == hash_xxh64(bytes.data, cursor_left(contents), 0);
}

/* ---- records ---- */

void
segment_encode(LakeBuffer *page, const HistorySegment *segment)
{
	avro_put_text(page, segment->location == NULL ? "" : location_name(segment->location));
	avro_put_text(page, segment->released == NULL ? "" : location_name(segment->released));
	avro_put_text(page, segment->restored == NULL ? "" : segment->restored);
	avro_put_long(page, segment->last.id);
	avro_put_long(page, segment->last.parent_id);
	avro_put_long(page, segment->last.sequence_number);
	avro_put_long(page, segment->last.timestamp_ms);
	avro_put_long(page, segment->last.schema_id);
	avro_put_long(page, segment->flags);
	avro_put_long(page, segment->from_ms);
	avro_put_long(page, segment->until_ms);
	avro_put_long(page, segment->log_from_ms);
	avro_put_long(page, segment->log_until_ms);
	avro_put_long(page, segment->anchor_id);
	avro_put_long(page, (int64_t) segment->bytes);
	avro_put_bytes(page, segment->ids, segment->count * sizeof *segment->ids);
}

/* Returns NULL for an empty string. */
static const char *
decode_text(LakeArena *arena, ByteCursor *page)
{
	uint64_t	len = (uint64_t) cursor_zigzag(page);

	return len == 0 ? NULL : lake_strndup(arena, (const char *) cursor_take(page, len), len);
}

static const char *
decode_location(LakeArena *arena, const LakeTable *table, ByteCursor *page)
{
	const char *name = decode_text(arena, page);

	return name == NULL ? NULL : history_file_location(arena, table, name);
}

static void
decode_ids(LakeArena *arena, ByteCursor *page, HistorySegment *segment)
{
	uint64_t	len = (uint64_t) cursor_zigzag(page);
	const uint8_t *bytes = cursor_take(page, len);
	bool		is_valid = segment->location != NULL;

	segment->count = len / sizeof *segment->ids;
	if (segment->count == 0)
		return;
	segment->ids = memcpy(lake_alloc_raw(arena, len), bytes, len);
	for (size_t i = 1; i < segment->count; i++)
		is_valid &= segment->ids[i - 1] < segment->ids[i];
	if (!is_valid || !segment_contains(segment, segment->last.id))
		lake_throw(LAKE_ERROR_CORRUPT, "history index has an invalid list of snapshots");
}

static HistorySegment
decode_segment(LakeArena *arena, const LakeTable *table, ByteCursor *page)
{
	HistorySegment segment = {0};

	lake_check_interrupts();
	segment.location = decode_location(arena, table, page);
	segment.released = decode_location(arena, table, page);
	segment.restored = decode_text(arena, page);
	segment.last.id = cursor_zigzag(page);
	segment.last.parent_id = cursor_zigzag(page);
	segment.last.has_parent = segment.last.parent_id != -1;
	segment.last.sequence_number = cursor_zigzag(page);
	segment.last.timestamp_ms = cursor_zigzag(page);
	segment.last.schema_id = (int32_t) cursor_zigzag(page);
	segment.flags = (unsigned) cursor_zigzag(page);
	segment.from_ms = cursor_zigzag(page);
	segment.until_ms = cursor_zigzag(page);
	segment.log_from_ms = cursor_zigzag(page);
	segment.log_until_ms = cursor_zigzag(page);
	segment.anchor_id = cursor_zigzag(page);
	segment.bytes = (uint64_t) cursor_zigzag(page);
	decode_ids(arena, page, &segment);
	return segment;
}

/* ---- the table property ---- */

typedef struct IndexProperty
{
	const char *text;			/* NULL if it is absent or malformed */
	long long	first_end_ms;
	long long	last_end_ms;
	int			names;			/* offset of the space before the first name */
} IndexProperty;

static IndexProperty
parse_property(const LakeTable *table)
{
	IndexProperty parsed = {.text = properties_get_if_valid(table, PROPERTY_HISTORY_INDEX)};

	if (parsed.text == NULL ||
		sscanf(parsed.text, "%lld %lld%n", &parsed.first_end_ms, &parsed.last_end_ms,
			   &parsed.names) != 2 || parsed.text[parsed.names] != ' ')
		return (IndexProperty) {.first_end_ms = INT64_MAX};
	return parsed;
}

int64_t
segment_index_first_end(const LakeTable *table)
{
	return parse_property(table).first_end_ms;
}

int64_t
segment_index_last_end(const LakeTable *table)
{
	return parse_property(table).last_end_ms;
}

const char *
segment_index_property(LakeArena *arena, const SegmentIndex *index)
{
	const HistorySegment *segments = index->segments.items;
	size_t		count = index->segments.count;
	int64_t		first_end_ms = index->first_end_ms;
	int64_t		last_end_ms = index->last_end_ms;
	LakeBuffer	text;

	if (count == 0 && index->lost_pages == NULL)
		return NULL;
	if (index->lost_pages == NULL)
		first_end_ms = segments[0].until_ms;
	if (count > 0)
		last_end_ms = segments[count - 1].until_ms;
	buffer_init(&text, arena);
	buffer_printf(&text, "%lld %lld", (long long) first_end_ms, (long long) last_end_ms);
	if (index->lost_pages != NULL)
		buffer_printf(&text, "%s", index->lost_pages);
	for (size_t i = 0; i < index->pages.count; i++)
		buffer_printf(&text, " %s", location_name(index->pages.items[i].location));
	return buffer_cstring(&text);
}

/* ---- reading the index ---- */

typedef struct PageReader
{
	const LakeTable *table;
	SegmentIndex *index;
	ByteCursor	contents;
} PageReader;

/* LakeGuardedFn */
static void
decode_page(LakeArena *scratch, void *arg)
{
	PageReader *reader = arg;
	SegmentIndex *index = reader->index;

	(void) scratch;
	while (cursor_left(&reader->contents) > 0)
		lake_array_append(&index->segments,
						  decode_segment(index->segments.arena, reader->table, &reader->contents));
}

/* Anyone can compute a checksum, and a forged page must not prevent expiration or DROP TABLE. */
static bool
try_decode_page(PageReader *reader)
{
	LakeCaughtError error;

	if (lake_run_guarded(decode_page, reader, &error))
		return true;

	/* A lack of memory must not make the history count as lost. */
	if (error.code != LAKE_ERROR_CORRUPT)
		lake_throw(error.code, "%s", error.message);
	return false;
}

/* Appends a page and its segments to the index.  Returns false if it is missing or damaged. */
static bool
read_page(LakeArena *arena, const LakeTable *table, ObjectStore *store, const char *location,
		  SegmentIndex *index)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake history page");
	PageReader	reader = {.table = table, .index = index};
	size_t		start = index->segments.count;
	bool		is_read = history_file_read(scratch, store, location, MAX_PAGE_BYTES,
											&reader.contents) && try_decode_page(&reader);

	if (is_read)
		lake_array_append(&index->pages, (IndexPage) {location, index->segments.count - start});
	lake_arena_destroy(scratch);
	return is_read;
}

/* A word of the table property */
typedef struct PageName
{
	const char *location;		/* NULL if the name is invalid */
	size_t		end;			/* offset after it, from the first space */
} PageName;

/*
 * Reads the pages that a property names.  The segments before a lost page count as lost too, since
 * that page may have had the lists or the anchors that they depend on.
 */
static SegmentIndex *
read_pages(LakeArena *arena, const LakeTable *table, ObjectStore *store, IndexProperty property)
{
	SegmentIndex *index = lake_alloc(arena, sizeof *index);
	FileWindow *window = table->location == NULL ? NULL :
		file_window_create(arena, store, table->location);
	const char *names = property.text + property.names;
	LAKE_ARRAY(PageName) pages = {.arena = arena};
	size_t		lost_end = 0;

	index->property = lake_strdup(arena, property.text);
	index->first_end_ms = property.first_end_ms;
	index->last_end_ms = property.last_end_ms;
	lake_array_init(&index->pages, arena);
	lake_array_init(&index->segments, arena);
	for (const char *at = names; at != NULL; at = strchr(at + 1, ' '))
	{
		const char *name = lake_strndup(arena, at + 1, strcspn(at + 1, " "));
		PageName	page = {NULL, (size_t) (at + 1 - names) + strlen(name)};

		if (table->location != NULL && is_history_file_name(name))
		{
			page.location = history_file_location(arena, table, name);
			file_window_add(window, page.location, LAKE_SIZE_UNKNOWN);
		}
		lake_array_append(&pages, page);
	}
	for (size_t i = 0; i < pages.count; i++)
	{
		const char *location = pages.items[i].location;

		if (location != NULL)
			file_window_advance(window, location);
		if (location != NULL && read_page(arena, table, store, location, index))
			continue;
		index->segments.count = index->pages.count = 0;
		lost_end = pages.items[i].end;
	}
	file_window_destroy(window);
	if (lost_end > 0)
		index->lost_pages = lake_strndup(arena, names, lost_end);
	return index;
}

/*
 * The whole index is cached under the name of its last page.  A damaged one is not, so that putting
 * the page back takes effect at once.
 */
const SegmentIndex *
segment_index_read(LakeArena *holder, const LakeTable *table, ObjectStore *store)
{
	static const SegmentIndex empty;
	IndexProperty property = parse_property(table);
	SegmentIndex *index = NULL;
	const char *last;
	LakeFileStatus key;
	LakeArena  *entry;

	if (property.text == NULL)
		return &empty;
	last = strrchr(property.text, ' ') + 1;
	if (table->location == NULL || !is_history_file_name(last))
		return read_pages(holder, table, store, property);
	last = history_file_location(holder, table, last);
	if (lake_store_is_remote(store, holder, last) ?
		lake_file_cache_peek(store, holder, last, FILE_METADATA, cache_kind) != NULL :
		lake_file_find_status(store, holder, last, &key))
		index = lake_file_cache_lookup(store, holder, last, cache_kind, &key);
	if (index != NULL && strcmp(index->property, property.text) == 0)
		return index;
	entry = lake_arena_create(holder, "lake history index");
	index = read_pages(entry, table, store, property);
	if (index->lost_pages == NULL)
	{
		lake_file_cache_key(store, holder, last, FILE_METADATA, cache_kind, &key);
		lake_file_cache_insert(store, holder, cache_kind, &key, entry, index);
	}
	return index;
}

SegmentList
iceberg_segments(LakeArena *holder, const LakeTable *table, ObjectStore *store, int64_t since_ms)
{
	const SegmentIndex *index;

	if (parse_property(table).last_end_ms < since_ms)
		return (SegmentList) {0};
	index = segment_index_read(holder, table, store);
	return (SegmentList) {index->segments.count, index->segments.items, index->lost_pages != NULL};
}

const LakeTable *
iceberg_open_segment(LakeArena *holder, const LakeTable *table, ObjectStore *store,
					 const HistorySegment *segment)
{
	const TableHandle handle = {.format = table->format, .location = segment->location};
	const LakeTable *opened = format_open_cached(holder, store, &handle);
	bool		matches = strings_equal(opened->uuid, table->uuid) &&
		opened->current_snapshot == NULL && iceberg_table(opened)->snapshot_count == segment->count;

	for (size_t i = 0; i < segment->count && matches; i++)
		matches = snapshot_find_text(opened, segment->ids[i]).len > 0;
	if (!matches)
		lake_throw(LAKE_ERROR_CORRUPT, "history segment does not match the history index");
	return opened;
}
