/*
 * Reading of manifest lists (Iceberg spec, "Manifest Lists").
 *
 * A manifest list names the manifests of a snapshot, with counts and
 * partition summaries that let a scan skip some of them.  Fields are looked
 * up by ID, because older writers used different names.  Fields that v1 lacks
 * take their default values.  Parsed lists are kept in the store's cache.
 */
#include <stdckdint.h>
#include <string.h>

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "base/bytes.h"
#include "base/cache.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/shared_files.h"
#include "iceberg/metadata/iceberg_table.h"
#include "io/backend.h"
#include "io/file.h"
#include "types/type.h"

#include <stdio.h>

typedef enum ListField
{
	LIST_PATH,
	LIST_LENGTH,
	LIST_SPEC_ID,
	LIST_CONTENT,
	LIST_SEQUENCE_NUMBER,
	LIST_MIN_SEQUENCE_NUMBER,
	LIST_SNAPSHOT_ID,
	LIST_ADDED_FILES,
	LIST_EXISTING_FILES,
	LIST_DELETED_FILES,
	LIST_ADDED_ROWS,
	LIST_EXISTING_ROWS,
	LIST_DELETED_ROWS,
	LIST_KEY_METADATA,
	LIST_FIRST_ROW_ID,
	LIST_FIELD_COUNT
} ListField;

static const struct
{
	int32_t		id;
	const char *name;
}			list_fields[LIST_FIELD_COUNT] =

{
	[LIST_PATH] = {500, "manifest_path"},
	[LIST_LENGTH] = {501, "manifest_length"},
	[LIST_SPEC_ID] = {502, "partition_spec_id"},
	[LIST_CONTENT] = {517, "content"},
	[LIST_SEQUENCE_NUMBER] = {515, "sequence_number"},
	[LIST_MIN_SEQUENCE_NUMBER] = {516, "min_sequence_number"},
	[LIST_SNAPSHOT_ID] = {503, "added_snapshot_id"},
	[LIST_ADDED_FILES] = {504, "added_files_count"},
	[LIST_EXISTING_FILES] = {505, "existing_files_count"},
	[LIST_DELETED_FILES] = {506, "deleted_files_count"},
	[LIST_ADDED_ROWS] = {512, "added_rows_count"},
	[LIST_EXISTING_ROWS] = {513, "existing_rows_count"},
	[LIST_DELETED_ROWS] = {514, "deleted_rows_count"},
	[LIST_KEY_METADATA] = {519, "key_metadata"},
	[LIST_FIRST_ROW_ID] = {520, "first_row_id"},
};

static const int32_t summaries_path[] = {507};
static const int32_t summary_ids[] = {509, 518, 510, 511};

#define SUMMARY_FIELDS 4

typedef struct ListReader
{
	LakeArena  *arena;			/* owns the result */
	AvroReader *reader;
	int			slots[LIST_FIELD_COUNT];
	int			summaries_slot;
} ListReader;

static void
project(ListReader *list)
{
	for (int i = 0; i < LIST_FIELD_COUNT; i++)
		list->slots[i] = avro_reader_project(list->reader, &list_fields[i].id,
											 1);
	list->summaries_slot =
		avro_reader_project_records(list->reader, summaries_path, 1,
									summary_ids, SUMMARY_FIELDS);
}

static int64_t
int_field(const ListReader *list, const AvroSlot *slots, ListField field,
		  int64_t if_null)
{
	return avro_field_int64(&slots[list->slots[field]],
							list_fields[field].name, if_null);
}

/* Like int_field(), but reject negative values other than if_null. */
static int64_t
count_field(const ListReader *list, const AvroSlot *slots, ListField field,
			int64_t if_null)
{
	int64_t		value = int_field(list, slots, field, if_null);

	if (value < 0 && value != if_null)
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is negative: %lld",
				   list_fields[field].name, (long long) value);
	return value;
}

/*
 * Like int_field(), but treat a negative value as absent.  This is for fields
 * that scans do not depend on.
 */
static int64_t
lenient_field(const ListReader *list, const AvroSlot *slots, ListField field,
			  int64_t if_null)
{
	int64_t		value = int_field(list, slots, field, if_null);

	return value < 0 ? if_null : value;
}

/* Adds two counts.  Returns -1 if either is unknown or the sum overflows. */
static int64_t
sum_counts(int64_t a, int64_t b)
{
	int64_t		sum;

	if (a < 0 || b < 0 || ckd_add(&sum, a, b))
		return -1;
	return sum;
}

static LakeBytes
copy_bytes(LakeArena *arena, LakeBytes bytes)
{
	if (bytes.data != NULL)
		bytes = bytes_copy(arena, bytes);
	return bytes;
}

static void
read_summaries(const ListReader *list, const AvroSlot *slot,
			   ManifestFile *manifest)
{
	FieldSummary *summaries;
	size_t		count;

	manifest->has_summaries = slot->kind == AVRO_LIST;
	if (!manifest->has_summaries || slot->list.count == 0)
		return;
	count = slot->list.count / SUMMARY_FIELDS;
	if (count > LAKE_MAX_SCHEMA_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT,
				   "\"partitions\" has %zu fields, more than %d",
				   count, LAKE_MAX_SCHEMA_FIELDS);
	summaries = lake_alloc_array(list->arena, count, sizeof *summaries);
	for (size_t i = 0; i < count; i++)
	{
		const AvroSlot *items = &slot->list.items[i * SUMMARY_FIELDS];

		/* If a flag is absent, assume that such values may exist. */
		summaries[i].has_null = avro_field_int64(&items[0], "contains_null",
												 1) != 0;
		summaries[i].has_nan = avro_field_int64(&items[1], "contains_nan",
												1) != 0;
		summaries[i].nan_is_known = items[1].kind != AVRO_NULL;
		summaries[i].lower =
			copy_bytes(list->arena,
					   avro_field_bytes(&items[2], "lower_bound"));
		summaries[i].upper =
			copy_bytes(list->arena,
					   avro_field_bytes(&items[3], "upper_bound"));
	}
	manifest->summaries = summaries;
	manifest->summary_count = (int) count;
}

/*
 * Scans skip a manifest without live files and commits drop it, so a file count
 * of zero is not trusted if the row count contradicts it.
 */
static void
drop_impossible_counts(ManifestFile *manifest)
{
	if (manifest->added_files == 0 && manifest->added_rows > 0)
		manifest->added_files = manifest->live_files = -1;
	if (manifest->existing_files == 0 && manifest->existing_rows > 0)
		manifest->existing_files = manifest->live_files = -1;
}

static void
read_entry(const ListReader *list, const AvroSlot *slots,
		   ManifestFile *manifest)
{
	LakeBytes	path = avro_field_location(&slots[list->slots[LIST_PATH]],
										   "manifest_path");
	int64_t		content = int_field(list, slots, LIST_CONTENT, 0);
	int64_t		spec_id = int_field(list, slots, LIST_SPEC_ID, -1);

	if (content != 0 && content != 1)
		lake_throw(LAKE_ERROR_CORRUPT, "\"content\" of manifest \"%.*s\" is "
				   "%lld, which is neither data nor deletes", (int) path.len,
				   (const char *) path.data, (long long) content);
	if (spec_id < INT32_MIN || spec_id > INT32_MAX)
		lake_throw(LAKE_ERROR_CORRUPT, "\"partition_spec_id\" is %lld",
				   (long long) spec_id);
	manifest->path = lake_strndup(list->arena, (const char *) path.data,
								  path.len);
	manifest->length = count_field(list, slots, LIST_LENGTH, -1);
	manifest->spec_id = (int32_t) spec_id;
	manifest->has_deletes = content == 1;
	manifest->sequence_number =
		count_field(list, slots, LIST_SEQUENCE_NUMBER, 0);
	manifest->min_sequence_number =
		lenient_field(list, slots, LIST_MIN_SEQUENCE_NUMBER, 0);
	manifest->snapshot_id = int_field(list, slots, LIST_SNAPSHOT_ID, -1);
	/* DuckDB 1.5 writes an arbitrary number for a delete manifest. */
	manifest->first_row_id = manifest->has_deletes ? -1 :
		count_field(list, slots, LIST_FIRST_ROW_ID, -1);
	manifest->added_files = count_field(list, slots, LIST_ADDED_FILES, -1);
	manifest->existing_files =
		count_field(list, slots, LIST_EXISTING_FILES, -1);
	manifest->deleted_files =
		count_field(list, slots, LIST_DELETED_FILES, -1);
	manifest->live_files = sum_counts(manifest->added_files,
									  manifest->existing_files);
	manifest->added_rows = count_field(list, slots, LIST_ADDED_ROWS, -1);
	manifest->existing_rows =
		count_field(list, slots, LIST_EXISTING_ROWS, -1);
	manifest->deleted_rows =
		lenient_field(list, slots, LIST_DELETED_ROWS, -1);
	manifest->live_rows = sum_counts(manifest->added_rows,
									 manifest->existing_rows);
	drop_impossible_counts(manifest);
	manifest->key_metadata =
		copy_bytes(list->arena,
				   avro_field_bytes(&slots[list->slots[LIST_KEY_METADATA]],
									list_fields[LIST_KEY_METADATA].name));
	read_summaries(list, &slots[list->summaries_slot], manifest);
}

static const char what[] = "manifest list";

/* A parsed manifest list, as stored in the cache. */
typedef struct ManifestList
{
	size_t		count;
	const ManifestFile *manifests;
} ManifestList;

static ManifestList *
parse_list(LakeArena *arena, LakeArena *scratch, ObjectStore *store,
		   const char *path)
{
	ManifestList *result = lake_alloc(arena, sizeof *result);
	ReferenceCheck *check = shared_check_begin(store, scratch, path);
	ListReader	list;
	LakeBuffer	manifests;
	const AvroSlot *slots;
	LakeErrorContext context;

	lake_context_push(&context, "reading manifest list", path);
	buffer_init(&manifests, arena);
	list.arena = arena;
	list.reader = avro_field_open(scratch, store, path,
								  LAKE_SIZE_UNKNOWN, AVRO_MANIFEST_LIST);
	project(&list);
	for (; (slots = avro_reader_next(list.reader)) != NULL; result->count++)
	{
		ManifestFile manifest;

		if (result->count == ICEBERG_MAX_MANIFEST_LIST_ENTRIES)
			lake_throw(LAKE_ERROR_LIMIT,
					   "manifest list has more than %d entries",
					   ICEBERG_MAX_MANIFEST_LIST_ENTRIES);
		memset(&manifest, 0, sizeof manifest);
		read_entry(&list, slots, &manifest);
		shared_check_manifest(check, manifest.path);
		buffer_append(&manifests, &manifest, sizeof manifest);
	}
	lake_context_pop(&context);
	buffer_trim(&manifests);
	result->manifests = (const void *) manifests.data;
	return result;
}

static const ManifestFile *
read_list(LakeArena *arena, ObjectStore *store, const IcebergSnapshot *snapshot, size_t *count)
{
	const char *path = snapshot->manifest_list;
	LakeFileStatus status;
	ManifestList *list = lake_file_cache_lookup(store, arena, path, what, &status);

	if (list == NULL)
	{
		LakeArena  *scratch = lake_arena_create(arena, "manifest list reading");
		LakeArena  *entry = lake_arena_create(arena, "manifest list");

		list = parse_list(entry, scratch, store, path);
		lake_arena_destroy(scratch);
		lake_file_cache_insert(store, arena, what, &status, entry, list);
		cache_label_part(store->cache, list, snapshot_cache_label(&snapshot->snapshot));
	}
	*count = list->count;
	return list->manifests;
}

/*
 * Build entries for a v1 snapshot that names its manifests inline.  Only
 * their locations are known; the spec IDs come from the manifests' headers
 * later.
 */
static const ManifestFile *
inline_list(LakeArena *arena, ObjectStore *store, const IcebergSnapshot *snapshot, size_t *count)
{
	ManifestFile *manifests;

	*count = (size_t) snapshot->manifest_count;
	manifests = lake_alloc_array(arena, *count, sizeof *manifests);
	for (size_t i = 0; i < *count; i++)
	{
		shared_check_root(store, arena, snapshot->manifests[i]);
		manifests[i].path = snapshot->manifests[i];
		manifests[i].length = -1;
		manifests[i].spec_id = -1;
		manifests[i].snapshot_id = snapshot->snapshot.id;
		manifests[i].first_row_id = -1;
		manifests[i].added_files = -1;
		manifests[i].existing_files = -1;
		manifests[i].deleted_files = -1;
		manifests[i].added_rows = -1;
		manifests[i].existing_rows = -1;
		manifests[i].deleted_rows = -1;
		manifests[i].live_files = -1;
		manifests[i].live_rows = -1;
	}
	return manifests;
}

const ManifestFile *
manifest_list_read(LakeArena *arena, ObjectStore *store,
				   const LakeSnapshot *snapshot, size_t *count)
{
	const IcebergSnapshot *iceberg = (const IcebergSnapshot *) snapshot;
	const ManifestFile *manifests;
	char		id[24];
	LakeErrorContext context;

	if (iceberg->manifest_list == NULL)
		return inline_list(arena, store, iceberg, count);
	shared_check_root(store, arena, iceberg->manifest_list);
	/* An old snapshot's list may have been deleted, so report its ID. */
	snprintf(id, sizeof id, "%lld", (long long) snapshot->id);
	lake_context_push(&context, "reading snapshot", id);
	manifests = read_list(arena, store, iceberg, count);
	lake_context_pop(&context);
	return manifests;
}

/* Adds to a total, which becomes unknown (-1) if any part is unknown. */
static void
add_total(int64_t *total, int64_t part)
{
	*total = sum_counts(*total, part);
}

void
iceberg_totals(LakeArena *arena, ObjectStore *store,
			   const LakeSnapshot *snapshot, IcebergTotals *totals)
{
	LakeArena  *scratch = lake_arena_create(arena, "snapshot totals");
	size_t		count;
	const ManifestFile *manifests = manifest_list_read(scratch, store,
													   snapshot, &count);

	memset(totals, 0, sizeof *totals);
	for (size_t i = 0; i < count; i++)
	{
		if (manifests[i].has_deletes)
			continue;
		add_total(&totals->data_files, manifests[i].live_files);
		add_total(&totals->data_rows, manifests[i].live_rows);
	}
	lake_arena_destroy(scratch);
}

void
manifest_list_prefetch(FileWindow *window, ObjectStore *store, const LakeSnapshot *snapshot)
{
	const IcebergSnapshot *iceberg = (const IcebergSnapshot *) snapshot;
	LakeArena  *holder;

	if (window == NULL || iceberg == NULL || iceberg->manifest_list == NULL)
		return;
	holder = lake_arena_create(store->arena, "manifest list lookup");
	shared_check_root(store, holder, iceberg->manifest_list);
	if (lake_file_cache_peek(store, holder, iceberg->manifest_list, FILE_METADATA, what) == NULL)
		file_window_add(window, iceberg->manifest_list, LAKE_SIZE_UNKNOWN);
	lake_arena_destroy(holder);
}

FileWindow *
manifest_window_create(LakeArena *arena, ObjectStore *store,
					   const ManifestFile *manifests, size_t count)
{
	return count < 2 ? NULL : file_window_create(arena, store, manifests[0].path);
}

FileWindow *
manifest_list_window(LakeArena *arena, ObjectStore *store, const SnapshotInfo *snapshots,
					 size_t count,
					 bool (*is_wanted) (void *arg, const SnapshotInfo *snapshot), void *arg)
{
	FileWindow *window = NULL;

	for (size_t i = 0; i < count; i++)
	{
		const char *list = snapshots[i].manifest_list;

		if (list == NULL || (is_wanted != NULL && !is_wanted(arg, &snapshots[i])))
			continue;
		if (window == NULL && (window = file_window_create(arena, store, list)) == NULL)
			break;
		file_window_add(window, list, LAKE_SIZE_UNKNOWN);
	}
	return window;
}

bool
iceberg_uses_spec(LakeArena *arena, ObjectStore *store, const LakeSnapshot *snapshot,
				  int32_t spec_id)
{
	size_t		count;
	const ManifestFile *manifests = manifest_list_read(arena, store, snapshot, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (manifests[i].spec_id == spec_id || manifests[i].spec_id == -1)
			return true;
	}
	return false;
}
