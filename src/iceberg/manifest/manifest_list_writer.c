/*
 * Writing of manifest lists.
 *
 * Entries of earlier lists are copied, and new manifests receive the commit's
 * sequence number.  In v3, data manifests without row IDs are assigned a
 * range.
 *
 * Old entries can lack fields that are now required.  We get a missing length
 * or spec ID from the manifest itself.  Missing counts are written as null,
 * which readers already accept for v1.
 *
 * See Iceberg spec, "Manifest Lists" and "First Row ID Assignment".
 */
#include <stdckdint.h>
#include <string.h>

#include "avro/avro_reader.h"
#include "avro/avro_writer.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "iceberg/manifest/avro_field.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list_writer.h"
#include "iceberg/manifest/manifest_schema.h"
#include "iceberg/manifest/manifest_spec.h"
#include "iceberg/metadata/iceberg_table.h"
#include "io/backend.h"
#include "io/file.h"
#include "io/uncommitted_files.h"
#include "runtime/assertion.h"

typedef enum ListColumn
{
	COLUMN_PATH,
	COLUMN_LENGTH,
	COLUMN_SPEC_ID,
	COLUMN_CONTENT,
	COLUMN_SEQUENCE_NUMBER,
	COLUMN_MIN_SEQUENCE_NUMBER,
	COLUMN_SNAPSHOT_ID,
	/* The counts must be in the same order as count_offsets. */
	COLUMN_ADDED_FILES,
	COLUMN_EXISTING_FILES,
	COLUMN_DELETED_FILES,
	COLUMN_ADDED_ROWS,
	COLUMN_EXISTING_ROWS,
	COLUMN_DELETED_ROWS,
	COLUMN_SUMMARIES,
	COLUMN_KEY_METADATA,
	COLUMN_FIRST_ROW_ID,
	COLUMN_COUNT
} ListColumn;

#define FIRST_COUNT	COLUMN_ADDED_FILES
#define LAST_COUNT	COLUMN_DELETED_ROWS

static const struct
{
	int32_t		id;
	const char *name;
	const char *type;			/* Avro primitive; NULL for the summaries */
	int			first_version;
	bool		is_optional;	/* for counts, see has_unknown */
}			columns[COLUMN_COUNT] =

{
	[COLUMN_PATH] = {500, "manifest_path", "string", 1, false},
	[COLUMN_LENGTH] = {501, "manifest_length", "long", 1, false},
	[COLUMN_SPEC_ID] = {502, "partition_spec_id", "int", 1, false},
	[COLUMN_CONTENT] = {517, "content", "int", 2, false},
	[COLUMN_SEQUENCE_NUMBER] = {515, "sequence_number", "long", 2, false},
	[COLUMN_MIN_SEQUENCE_NUMBER] = {516, "min_sequence_number", "long", 2,
	false},
	[COLUMN_SNAPSHOT_ID] = {503, "added_snapshot_id", "long", 1, false},
	[COLUMN_ADDED_FILES] = {504, "added_files_count", "int", 1, false},
	[COLUMN_EXISTING_FILES] = {505, "existing_files_count", "int", 1,
	false},
	[COLUMN_DELETED_FILES] = {506, "deleted_files_count", "int", 1, false},
	[COLUMN_ADDED_ROWS] = {512, "added_rows_count", "long", 1, false},
	[COLUMN_EXISTING_ROWS] = {513, "existing_rows_count", "long", 1,
	false},
	[COLUMN_DELETED_ROWS] = {514, "deleted_rows_count", "long", 1, false},
	[COLUMN_SUMMARIES] = {507, "partitions", NULL, 1, true},
	[COLUMN_KEY_METADATA] = {519, "key_metadata", "bytes", 1, true},
	[COLUMN_FIRST_ROW_ID] = {520, "first_row_id", "long", 3, true},
};

/* Offsets of the counts in ManifestFile, starting with FIRST_COUNT. */
static const size_t count_offsets[] = {
	offsetof(ManifestFile, added_files),
	offsetof(ManifestFile, existing_files),
	offsetof(ManifestFile, deleted_files),
	offsetof(ManifestFile, added_rows),
	offsetof(ManifestFile, existing_rows),
	offsetof(ManifestFile, deleted_rows),
};

typedef struct ListWriter
{
	LakeArena  *arena;			/* destroyed once the list is written */
	ObjectStore *store;
	const ManifestListHeader *header;
	ManifestFile *rows;
	size_t		count;
	int64_t		next_row_id;
	bool		has_unknown[COLUMN_COUNT];	/* does any row lack this count? */
	AvroWriter *avro;
} ListWriter;

/* ---- rows ---- */

static int64_t
count_of(const ManifestFile *row, int column)
{
	size_t		offset = count_offsets[column - FIRST_COUNT];

	return *(const int64_t *) (const void *) ((const char *) row + offset);
}

/* Sums the record counts of a manifest's live files. */
static int64_t
read_live_rows(LakeArena *arena, ObjectStore *store, AvroReader *avro, const ManifestFile *row)
{
	EntryIterator *entries = entry_iterator_create(arena, store, avro, row, ENTRIES_FILE);
	const IcebergEntry *entry;
	int64_t		total = 0;

	while ((entry = entry_iterator_next(entries)) != NULL)
	{
		int64_t		rows = entry->record_count == ICEBERG_NONE ? 0 :
			entry->record_count;

		if (rows < 0 || ckd_add(&total, total, rows))
			lake_throw(LAKE_ERROR_CORRUPT,
					   "\"record_count\" of a live file is %lld",
					   (long long) rows);
	}
	return total;
}

static bool
needs_row_ids(const ListWriter *list, const ManifestFile *row)
{
	return list->header->format_version >= 3 && !row->has_deletes &&
		row->first_row_id == -1;
}

/* Fills in a row's missing required values by reading its manifest. */
static void
complete_row(const ListWriter *list, ManifestFile *row)
{
	bool		count_rows = needs_row_ids(list, row) && row->live_rows < 0;
	LakeArena  *scratch;
	AvroReader *avro;
	LakeErrorContext context;

	if (row->length >= 0 && row->spec_id != -1 && !count_rows)
		return;
	scratch = lake_arena_create(list->arena, "manifest reading");
	if (row->length < 0)
		row->length = (int64_t) lake_file_open(list->store, scratch, row->path,
											   "manifest")->size;
	lake_context_push(&context, "reading manifest", row->path);
	avro = avro_field_open(scratch, list->store, row->path,
						   row->length, AVRO_MANIFEST);
	if (row->spec_id == -1)
		row->spec_id = manifest_spec_header_id(avro);
	if (count_rows)
		row->live_rows = read_live_rows(scratch, list->store, avro, row);
	lake_context_pop(&context);
	lake_arena_destroy(scratch);
}

static void
assign_row_ids(ListWriter *list, ManifestFile *row)
{
	row->first_row_id = list->next_row_id;
	if (ckd_add(&list->next_row_id, list->next_row_id, row->live_rows))
		lake_throw(LAKE_ERROR_LIMIT, "table has run out of row ids");
}

/* Assigns the commit's sequence number to a new manifest. */
static void
assign_sequence_number(const ManifestListHeader *header, ManifestFile *row)
{
	row->sequence_number = header->sequence_number;
	if (row->min_sequence_number == -1)
		row->min_sequence_number = header->sequence_number;
}

/*
 * Prepares all rows before writing any, because the Avro schema depends on
 * which counts are unknown.
 */
static void
collect_rows(ListWriter *list, const ListedManifest *manifests)
{
	for (size_t i = 0; i < list->count; i++)
	{
		ManifestFile *row = &list->rows[i];

		lake_check_interrupts();
		lake_assert((manifests[i].old == NULL) != (manifests[i].added == NULL));
		*row = manifests[i].old != NULL ? *manifests[i].old :
			manifests[i].added->file;
		if (manifests[i].old == NULL)
			assign_sequence_number(list->header, row);
		complete_row(list, row);
		if (needs_row_ids(list, row))
			assign_row_ids(list, row);
		for (int j = FIRST_COUNT; j <= LAST_COUNT; j++)
			list->has_unknown[j] |= count_of(row, j) < 0;
	}
}

/* ---- Avro output ---- */

static bool
is_optional(const ListWriter *list, int column)
{
	return columns[column].is_optional || list->has_unknown[column];
}

static LakeJson *
summaries_type(LakeArena *arena)
{
	LakeJson   *summary = avro_schema_record(arena, "r508");
	LakeJson   *boolean = json_new_string(arena, "boolean");
	LakeJson   *bytes = json_new_string(arena, "bytes");

	avro_schema_field(summary, "contains_null", 509, boolean, false);
	avro_schema_field(summary, "contains_nan", 518, boolean, true);
	avro_schema_field(summary, "lower_bound", 510, bytes, true);
	avro_schema_field(summary, "upper_bound", 511, bytes, true);
	return avro_schema_list(arena, 508, summary);
}

static const char *
list_schema(const ListWriter *list)
{
	LakeArena  *arena = list->arena;
	LakeJson   *record = avro_schema_record(arena, "manifest_file");

	for (int i = 0; i < COLUMN_COUNT; i++)
	{
		if (columns[i].first_version <= list->header->format_version)
			avro_schema_field(record, columns[i].name, columns[i].id,
							  columns[i].type == NULL ? summaries_type(arena) :
							  json_new_string(arena, columns[i].type),
							  is_optional(list, i));
	}
	return json_to_cstring(arena, record);
}

static const char *
number(const ListWriter *list, int64_t value)
{
	return lake_printf(list->arena, "%lld", (long long) value);
}

static void
begin_list(ListWriter *list, OutputFile *output, LakeCodec codec,
		   int32_t level)
{
	const ManifestListHeader *header = list->header;
	const KeyValue pairs[] = {
		{"snapshot-id", number(list, header->snapshot_id)},
		{"parent-snapshot-id", header->parent_id == -1 ? "null" :
		number(list, header->parent_id)},
		{"format-version", number(list, header->format_version)},
		/* since v2 */
		{"sequence-number", number(list, header->sequence_number)},
		/* since v3 */
		{"first-row-id", number(list, header->first_row_id)},
	};
	int			count = header->format_version == 1 ? 3 :
		header->format_version == 2 ? 4 : 5;

	list->avro = avro_writer_create(list->arena, output, list_schema(list),
									pairs, count, codec, level);
}

static void
write_optional_bytes(AvroWriter *avro, LakeBytes bytes)
{
	avro_write_branch(avro, bytes.data != NULL);
	if (bytes.data != NULL)
		avro_write_bytes(avro, bytes);
}

static void
write_summaries(AvroWriter *avro, const ManifestFile *row)
{
	avro_write_branch(avro, row->has_summaries);
	if (!row->has_summaries)
		return;
	avro_write_array_begin(avro, (size_t) row->summary_count);
	for (int i = 0; i < row->summary_count; i++)
	{
		const FieldSummary *summary = &row->summaries[i];

		avro_write_bool(avro, summary->has_null);
		avro_write_branch(avro, summary->nan_is_known);
		if (summary->nan_is_known)
			avro_write_bool(avro, summary->has_nan);
		write_optional_bytes(avro, summary->lower);
		write_optional_bytes(avro, summary->upper);
	}
	avro_write_array_end(avro);
}

static void
write_count(const ListWriter *list, const ManifestFile *row, int column)
{
	int64_t		count = count_of(row, column);

	if (is_optional(list, column))
		avro_write_branch(list->avro, count >= 0);
	if (count >= 0)
		avro_write_long(list->avro, count);
}

static void
write_column(const ListWriter *list, const ManifestFile *row, int column)
{
	AvroWriter *avro = list->avro;

	switch ((ListColumn) column)
	{
		case COLUMN_PATH:
			avro_write_bytes(avro, (LakeBytes) {(const uint8_t *) row->path,
												strlen(row->path)});
			break;
		case COLUMN_LENGTH:
			avro_write_long(avro, row->length);
			break;
		case COLUMN_SPEC_ID:
			avro_write_long(avro, row->spec_id);
			break;
		case COLUMN_CONTENT:
			avro_write_long(avro, row->has_deletes);
			break;
		case COLUMN_SEQUENCE_NUMBER:
			avro_write_long(avro, row->sequence_number);
			break;
		case COLUMN_MIN_SEQUENCE_NUMBER:
			avro_write_long(avro, row->min_sequence_number);
			break;
		case COLUMN_SNAPSHOT_ID:
			avro_write_long(avro, row->snapshot_id);
			break;
		case COLUMN_SUMMARIES:
			write_summaries(avro, row);
			break;
		case COLUMN_KEY_METADATA:
			write_optional_bytes(avro, row->key_metadata);
			break;
		case COLUMN_FIRST_ROW_ID:
			avro_write_branch(avro, row->first_row_id != -1);
			if (row->first_row_id != -1)
				avro_write_long(avro, row->first_row_id);
			break;
		default:
			write_count(list, row, column);
	}
}

static void
write_rows(const ListWriter *list)
{
	for (size_t i = 0; i < list->count; i++)
	{
		for (int j = 0; j < COLUMN_COUNT; j++)
		{
			if (columns[j].first_version <= list->header->format_version)
				write_column(list, &list->rows[i], j);
		}
		avro_writer_end_record(list->avro);
	}
	avro_writer_finish(list->avro);
}

int64_t
manifest_list_write(LakeArena *arena, ObjectStore *store, const char *location,
					const ManifestListHeader *header,
					const ListedManifest *manifests, size_t count,
					LakeCodec codec, int32_t level)
{
	LakeArena  *scratch = lake_arena_create(arena, "manifest list writing");
	ListWriter	list = {.arena = scratch, .store = store, .header = header,
		.count = count, .next_row_id = header->first_row_id
	};
	OutputFile *output;
	LakeErrorContext context;

	lake_context_push(&context, "writing manifest list", location);
	if (count > ICEBERG_MAX_MANIFEST_LIST_ENTRIES)
		lake_throw_hint(LAKE_ERROR_LIMIT,
						"Rewrite the table's manifests to reduce their number.",
						"manifest list would have more than %d entries",
						ICEBERG_MAX_MANIFEST_LIST_ENTRIES);
	list.rows = lake_alloc_array(scratch, count, sizeof *list.rows);
	collect_rows(&list, manifests);
	output = lake_output_create(store, location);
	begin_list(&list, output, codec, level);
	write_rows(&list);
	lake_output_finish(output);
	lake_context_pop(&context);
	lake_arena_destroy(scratch);
	return list.next_row_id;
}
