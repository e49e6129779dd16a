/*
 * Access to the history in table metadata: snapshots, logs, refs and
 * statistics files.
 *
 * Opening a table leaves these as text, since scans rarely need them.  We
 * read them with the JSON scanner, which is about eight times as fast as
 * json-c, and use json-c only for strings that contain escapes.
 *
 * See Iceberg spec, "Table Metadata Fields" and "Snapshots".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/json_scan.h"
#include "base/json_splice.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "runtime/array.h"

typedef struct SnapshotScan
{
	SnapshotIterator iterator;
	const LakeTable *table;
	JsonScan	scan;
	bool		is_empty;
	bool		with_summaries;
} SnapshotScan;

/* ---- JSON values ---- */

/* Returns a JSON string value in arena, or NULL for a JSON null. */
static const char *
read_string(LakeArena *arena, LakeBytes value, const char *what)
{
	return json_scan_is_null(value) ? NULL : token_cstring(arena, value, what);
}

/*
 * Returns a summary value as text.  Some writers store numbers instead of
 * strings, so other JSON values are copied verbatim.
 */
static const char *
read_text(LakeArena *arena, LakeBytes value, const char *what)
{
	if (value.data[0] == '"' || json_scan_is_null(value))
		return read_string(arena, value, what);
	return lake_strndup(arena, (const char *) value.data, value.len);
}

static int32_t
read_int32(LakeBytes value, const char *what)
{
	int64_t		result = token_int64(value, what);

	if (result < INT32_MIN || result > INT32_MAX)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" does not fit in 32 bits", what);
	return (int32_t) result;
}

static int64_t
read_id(LakeBytes value, const char *what)
{
	int64_t		id;

	if (!snapshot_parse_id(value, &id))
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not an integer", what);
	return id;
}

/* Parses one element of an array, and appends the result to out. */
typedef void (*ElementReader) (LakeBytes text, LakeBuffer *out);

/* Reads each element of a JSON array.  text is empty if the array is absent. */
static void
read_array(LakeBytes text, ElementReader read_element, LakeBuffer *out)
{
	JsonScan	scan;
	LakeBytes	element;

	if (text.len == 0)
		return;
	json_scan_begin(&scan, text);
	while (splice_next_element(&scan, &element))
	{
		lake_check_interrupts();
		read_element(element, out);
	}
}

/* ---- snapshots ---- */

static void
read_summary(LakeArena *arena, LakeBytes value, SnapshotInfo *info)
{
	LAKE_ARRAY(KeyValue) pairs;
	JsonScan	scan;
	LakeBytes	key;

	info->operation = NULL;
	info->summary_count = 0;
	lake_array_init(&pairs, arena);
	json_scan_begin_object(&scan, value);
	while (json_scan_next_member(&scan, &key, &value))
	{
		KeyValue	pair;

		/* As in Java, a nonempty summary defaults to an overwrite. */
		if (info->operation == NULL)
			info->operation = "overwrite";
		pair.value = read_text(arena, value, "summary");
		if (token_is(key, "operation"))
		{
			if (pair.value != NULL)
				info->operation = pair.value;
			continue;
		}
		pair.key = token_key(arena, key, "summary");
		lake_array_append(&pairs, pair);
		info->summary_count++;
	}
	info->summary = pairs.items;
}

static void
read_snapshot(LakeArena *arena, LakeBytes text, bool with_summary,
			  SnapshotInfo *info)
{
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	bool		has_id = false;
	bool		has_time = false;

	info->schema_id = -1;
	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;

		/*
		 * If the ID is repeated, use the first one, as snapshot_scan() does.
		 */
		if (!has_id && token_is(key, "snapshot-id"))
		{
			info->id = read_id(value, "snapshot-id");
			has_id = true;
		}
		else if (token_is(key, "parent-snapshot-id"))
		{
			info->parent_id = read_id(value, "parent-snapshot-id");
			info->has_parent = info->parent_id != -1;
		}
		else if (token_is(key, "timestamp-ms"))
		{
			info->timestamp_ms = token_int64(value, "timestamp-ms");
			has_time = true;
		}
		else if (token_is(key, "sequence-number"))
			info->sequence_number = token_int64(value, "sequence-number");
		else if (token_is(key, "schema-id"))
			info->schema_id = read_int32(value, "schema-id");
		else if (token_is(key, "manifest-list"))
			info->manifest_list = read_string(arena, value, "manifest-list");
		else if (with_summary && token_is(key, "summary"))
			read_summary(arena, value, info);
	}
	if (!has_id || !has_time)
		lake_throw(LAKE_ERROR_CORRUPT, "snapshot has no \"%s\"",
				   has_id ? "timestamp-ms" : "snapshot-id");
}

const SnapshotInfo *
snapshot_info_read(LakeArena *arena, LakeBytes text)
{
	SnapshotInfo *info = lake_alloc(arena, sizeof *info);

	read_snapshot(arena, text, true, info);
	return info;
}

static bool
next_snapshot(SnapshotIterator *iterator, LakeArena *arena, SnapshotInfo *info)
{
	SnapshotScan *state = (SnapshotScan *) iterator;
	LakeBytes	text;

	if (state->is_empty || !splice_next_element(&state->scan, &text))
		return false;
	read_snapshot(arena, text, state->with_summaries, info);
	return true;
}

static bool
seek_snapshot(SnapshotIterator *iterator, int64_t id)
{
	SnapshotScan *state = (SnapshotScan *) iterator;
	LakeBytes	text = snapshot_find_text(state->table, id);

	if (text.len == 0)
		return false;
	state->scan.pos = text.data;
	state->scan.first = true;
	return true;
}

SnapshotIterator *
iceberg_snapshots(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				  bool with_summaries)
{
	LakeBytes	snapshots = iceberg_table(table)->snapshots;
	SnapshotScan *state = lake_alloc(arena, sizeof *state);

	(void) store;
	state->iterator.next = next_snapshot;
	state->iterator.seek = seek_snapshot;
	state->table = table;
	state->with_summaries = with_summaries;
	state->is_empty = snapshots.len == 0;
	if (!state->is_empty)
		json_scan_begin(&state->scan, snapshots);
	return &state->iterator;
}

SnapshotIterator *
iceberg_snapshot_iterator(LakeArena *arena, const LakeTable *table)
{
	return iceberg_snapshots(arena, table, NULL, true);
}

const SnapshotIndex *
iceberg_index_snapshots(LakeArena *arena, const LakeTable *table)
{
	return snapshot_index_build(arena,
								iceberg_snapshots(arena, table, NULL, false));
}

/* ---- logs ---- */

static void
read_snapshot_log_entry(LakeBytes text, LakeBuffer *out)
{
	SnapshotLogEntry entry;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;
	bool		has_time = false;
	bool		has_id = false;

	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (token_is(key, "timestamp-ms"))
		{
			entry.timestamp_ms = token_int64(value, "timestamp-ms");
			has_time = true;
		}
		else if (token_is(key, "snapshot-id"))
		{
			entry.snapshot_id = read_id(value, "snapshot-id");
			has_id = true;
		}
	}
	if (!has_time || !has_id)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "an entry of \"snapshot-log\" has no \"%s\"",
				   has_time ? "snapshot-id" : "timestamp-ms");
	buffer_append(out, &entry, sizeof entry);
}

const SnapshotLogEntry *
iceberg_snapshot_log(LakeArena *arena, const LakeTable *table, size_t *count)
{
	LakeBuffer	entries;

	buffer_init(&entries, arena);
	read_array(iceberg_table(table)->snapshot_log, read_snapshot_log_entry, &entries);
	*count = entries.len / sizeof(SnapshotLogEntry);
	return (const SnapshotLogEntry *) (const void *) entries.data;
}

static void
read_metadata_log_entry(LakeBytes text, LakeBuffer *out)
{
	MetadataLogEntry entry;
	LakeBytes	time;
	LakeBytes	file;

	if (!json_scan_member(text, "timestamp-ms", &time) ||
		!json_scan_member(text, "metadata-file", &file))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "an entry of \"metadata-log\" lacks \"timestamp-ms\" "
				   "or \"metadata-file\"");
	entry.timestamp_ms = token_int64(time, "timestamp-ms");
	entry.file = read_string(out->arena, file, "metadata-file");
	if (entry.file == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "an entry of \"metadata-log\" has no \"metadata-file\"");
	buffer_append(out, &entry, sizeof entry);
}

const MetadataLogEntry *
iceberg_metadata_log(LakeArena *arena, const LakeTable *table, size_t *count)
{
	LakeBuffer	entries;

	buffer_init(&entries, arena);
	read_array(iceberg_table(table)->metadata_log, read_metadata_log_entry, &entries);
	*count = entries.len / sizeof(MetadataLogEntry);
	return (const MetadataLogEntry *) (const void *) entries.data;
}

/* ---- statistics ---- */

static void
read_statistics(LakeBytes text, LakeBuffer *out)
{
	IcebergStatisticsFile file;
	LakeBytes	id;
	LakeBytes	path;

	if (!json_scan_member(text, "snapshot-id", &id) ||
		!json_scan_member(text, "statistics-path", &path))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "a statistics file lacks \"snapshot-id\" or "
				   "\"statistics-path\"");
	file.snapshot_id = read_id(id, "snapshot-id");
	file.path = read_string(out->arena, path, "statistics-path");
	if (file.path == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "a statistics file has no \"statistics-path\"");
	buffer_append(out, &file, sizeof file);
}

const IcebergStatisticsFile *
iceberg_statistics_files(LakeArena *arena, const LakeTable *table,
						 size_t *count)
{
	LakeBuffer	files;

	buffer_init(&files, arena);
	for (int i = 0; i < 2; i++)
	{
		LakeBytes	text = iceberg_table(table)->statistics[i];

		if (text.len > 0 && text.data[0] != '[')
			lake_throw(LAKE_ERROR_CORRUPT,
					   "table statistics are not an array");
		read_array(text, read_statistics, &files);
	}
	*count = files.len / sizeof(IcebergStatisticsFile);
	return (const IcebergStatisticsFile *) (const void *) files.data;
}

/* ---- refs ---- */

static void
read_ref(LakeArena *arena, LakeBytes key, LakeBytes text, SnapshotRef *ref)
{
	JsonScan	scan;
	LakeBytes	value;
	const char *type = NULL;

	memset(ref, 0, sizeof *ref);
	ref->name = token_key(arena, key, "ref");
	ref->max_ref_age_ms = -1;
	ref->max_snapshot_age_ms = -1;
	ref->min_snapshots_to_keep = -1;
	json_scan_begin_object(&scan, text);
	while (json_scan_next_member(&scan, &key, &value))
	{
		if (json_scan_is_null(value))
			continue;
		if (token_is(key, "snapshot-id"))
			ref->snapshot_id = read_id(value, "snapshot-id");
		else if (token_is(key, "type"))
			type = read_string(arena, value, "type");
		else if (token_is(key, "max-ref-age-ms"))
			ref->max_ref_age_ms = token_int64(value, "max-ref-age-ms");
		else if (token_is(key, "max-snapshot-age-ms"))
			ref->max_snapshot_age_ms =
				token_int64(value, "max-snapshot-age-ms");
		else if (token_is(key, "min-snapshots-to-keep"))
			ref->min_snapshots_to_keep =
				read_int32(value, "min-snapshots-to-keep");
	}
	if (type == NULL ||
		(strcmp(type, "branch") != 0 && strcmp(type, "tag") != 0))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "ref \"%s\" is neither a branch nor a tag", ref->name);
	ref->is_tag = strcmp(type, "tag") == 0;
}

COMPARE_BY_STRING(compare_refs, SnapshotRef, name);

/*
 * Sorts refs by name and rejects duplicates, which JSON escapes can disguise.
 */
static const SnapshotRef *
sort_refs(LakeBuffer *refs, size_t *count)
{
	SnapshotRef *sorted = (SnapshotRef *) (void *) refs->data;

	*count = refs->len / sizeof *sorted;
	lake_sort(sorted, *count, sizeof *sorted, compare_refs);
	for (size_t i = 1; i < *count; i++)
	{
		if (strcmp(sorted[i].name, sorted[i - 1].name) == 0)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "table metadata has two refs \"%s\"", sorted[i].name);
	}
	return sorted;
}

const SnapshotRef *
iceberg_refs(LakeArena *arena, const LakeTable *table, size_t *count)
{
	LakeBytes	text = iceberg_table(table)->refs;
	bool		has_main = false;
	LakeBuffer	refs;
	SnapshotRef ref;

	buffer_init(&refs, arena);
	if (text.len > 0)
	{
		JsonScan	scan;
		LakeBytes	key;
		LakeBytes	value;

		json_scan_begin_object(&scan, text);
		while (json_scan_next_member(&scan, &key, &value))
		{
			lake_check_interrupts();
			read_ref(arena, key, value, &ref);
			has_main = has_main || strcmp(ref.name, "main") == 0;
			buffer_append(&refs, &ref, sizeof ref);
		}
	}

	/*
	 * The main branch can be implicit (Iceberg spec, "Snapshot References").
	 */
	if (!has_main && table->current_snapshot != NULL)
	{
		memset(&ref, 0, sizeof ref);
		ref.name = "main";
		ref.snapshot_id = table->current_snapshot->id;
		ref.max_ref_age_ms = -1;
		ref.max_snapshot_age_ms = -1;
		ref.min_snapshots_to_keep = -1;
		buffer_append(&refs, &ref, sizeof ref);
	}
	return sort_refs(&refs, count);
}

const SnapshotRef *
iceberg_find_ref(LakeArena *arena, const LakeTable *table, const char *name)
{
	size_t		count;
	const SnapshotRef *refs = iceberg_refs(arena, table, &count);

	return snapshot_refs_find(refs, count, name);
}

int64_t
iceberg_last_updated_ms(const LakeTable *table)
{
	return iceberg_table(table)->last_updated_ms;
}
