/*
 * lake.files(), lake.data_files(), lake.delete_files() and lake.entries().
 *
 * These correspond to Iceberg's metadata tables of the same names, and return
 * one row per manifest entry of a snapshot.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_int.h"
#include "compute/transform.h"
#include "iceberg/inspect/partition_type.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/iceberg_table.h"
#include "pg/functions/arguments.h"
#include "pg/functions/inspect/entry_json.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "types/value.h"

PG_FUNCTION_INFO_V1(lakefdw_files);
PG_FUNCTION_INFO_V1(lakefdw_data_files);
PG_FUNCTION_INFO_V1(lakefdw_delete_files);
PG_FUNCTION_INFO_V1(lakefdw_entries);

/* Result columns of all functions except lake.entries() */
typedef enum FilesColumn
{
	FILES_CONTENT,
	FILES_FILE_PATH,
	FILES_FILE_FORMAT,
	FILES_SPEC_ID,
	FILES_PARTITION,
	FILES_RECORD_COUNT,
	FILES_FILE_SIZE,
	FILES_COLUMN_SIZES,			/* first of METRIC_COUNT, in MetricKind order */
	FILES_KEY_METADATA = FILES_COLUMN_SIZES + METRIC_COUNT,
	FILES_SPLIT_OFFSETS,
	FILES_EQUALITY_IDS,
	FILES_SORT_ORDER_ID,
	FILES_FIRST_ROW_ID,
	FILES_REFERENCED_FILE,
	FILES_CONTENT_OFFSET,
	FILES_CONTENT_SIZE,
	FILES_READABLE_METRICS,
	FILES_COLUMN_COUNT
} FilesColumn;

typedef enum EntriesColumn
{
	ENTRIES_STATUS,
	ENTRIES_SNAPSHOT_ID,
	ENTRIES_SEQUENCE_NUMBER,
	ENTRIES_FILE_SEQUENCE_NUMBER,
	ENTRIES_DATA_FILE,
	ENTRIES_READABLE_METRICS,
	ENTRIES_COLUMN_COUNT
} EntriesColumn;

typedef enum WantedManifests
{
	ALL_MANIFESTS,
	DATA_MANIFESTS,
	DELETE_MANIFESTS
} WantedManifests;

/* A manifest entry and the result row being built from it */
typedef struct EntryRow
{
	EntryJson  *json;
	const EntryIterator *iterator;
	const IcebergEntry *entry;
	Datum	   *values;
	bool	   *nulls;
} EntryRow;

/* Fill in an all-NULL row, allocating in the current memory context. */
typedef void (*FillRow) (EntryRow *row);

/* The differences between the four SQL functions */
typedef struct FilesFunction
{
	FillRow		fill;
	int			column_count;
	WantedManifests manifests;
	bool		deleted;		/* include entries with status DELETED? */
} FilesFunction;

static void
set_column(EntryRow *row, int column, Datum value)
{
	row->values[column] = value;
	row->nulls[column] = false;
}

static void
set_optional_int64(EntryRow *row, int column, int64 value)
{
	if (value != ICEBERG_NONE)
		set_column(row, column, Int64GetDatum(value));
}

static void
set_optional_text(EntryRow *row, int column, LakeBytes text)
{
	if (text.data != NULL)
		set_column(row, column, inspect_text_bytes(text));
}

static void
set_bytes(EntryRow *row, int column, LakeBytes bytes)
{
	if (bytes.data != NULL)
		set_column(row, column,
				   PointerGetDatum(cstring_to_text_with_len((const char *) bytes.data,
															(int) bytes.len)));
}

/* Set an array column; the element type is INT4OID or INT8OID. */
static void
set_list(EntryRow *row, int column, const IntegerList *list, Oid type)
{
	bool		is_int8 = type == INT8OID;
	Datum	   *elements;

	if (list->values == NULL)
		return;
	elements = palloc(sizeof(Datum) * list->count);
	for (size_t i = 0; i < list->count; i++)
		elements[i] = is_int8 ? Int64GetDatum(list->values[i]) :
			Int32GetDatum((int32) list->values[i]);
	set_column(row, column,
			   PointerGetDatum(construct_array(elements, (int) list->count, type,
											   is_int8 ? 8 : 4,
											   is_int8 ? FLOAT8PASSBYVAL : true,
											   is_int8 ? TYPALIGN_DOUBLE :
											   TYPALIGN_INT)));
}

static LakeValue *
partition_of(const EntryRow *row)
{
	return entry_iterator_partition(row->iterator,
									lake_arena_of(CurrentMemoryContext));
}

/* Fill in a row of lake.files(), lake.data_files() or lake.delete_files(). */
static void
fill_file_row(EntryRow *row)
{
	const IcebergEntry *entry = row->entry;

	set_column(row, FILES_CONTENT, Int32GetDatum(entry->content));
	set_optional_text(row, FILES_FILE_PATH, entry->path);
	set_optional_text(row, FILES_FILE_FORMAT, entry_json_format(entry));
	set_column(row, FILES_SPEC_ID,
			   Int32GetDatum(entry_iterator_spec_id(row->iterator)));
	set_column(row, FILES_PARTITION,
			   entry_json_partition(row->json, partition_of(row)));
	set_optional_int64(row, FILES_RECORD_COUNT, entry->record_count);
	set_optional_int64(row, FILES_FILE_SIZE, entry->size);
	for (int i = 0; i < METRIC_COUNT; i++)
	{
		if (entry->metrics[i].fields != NULL)
			set_column(row, FILES_COLUMN_SIZES + i,
					   entry_json_metrics(row->json, entry, (MetricKind) i));
	}
	set_bytes(row, FILES_KEY_METADATA, entry->key_metadata);
	set_list(row, FILES_SPLIT_OFFSETS, &entry->split_offsets, INT8OID);
	set_list(row, FILES_EQUALITY_IDS, &entry->equality_ids, INT4OID);
	if (entry->sort_order_id != ICEBERG_NONE)
		set_column(row, FILES_SORT_ORDER_ID,
				   Int32GetDatum((int32) entry->sort_order_id));
	set_optional_int64(row, FILES_FIRST_ROW_ID, entry->first_row_id);
	set_optional_text(row, FILES_REFERENCED_FILE, entry->referenced_file);
	set_optional_int64(row, FILES_CONTENT_OFFSET, entry->content_offset);
	set_optional_int64(row, FILES_CONTENT_SIZE, entry->content_size);
	set_column(row, FILES_READABLE_METRICS,
			   entry_json_readable_metrics(row->json, entry));
}

/* Fill in a row of lake.entries(). */
static void
fill_entry_row(EntryRow *row)
{
	const IcebergEntry *entry = row->entry;

	set_column(row, ENTRIES_STATUS, Int32GetDatum(entry->status));
	set_optional_int64(row, ENTRIES_SNAPSHOT_ID, entry->snapshot_id);
	set_optional_int64(row, ENTRIES_SEQUENCE_NUMBER,
					   entry->sequence_number);
	set_optional_int64(row, ENTRIES_FILE_SEQUENCE_NUMBER,
					   entry->file_sequence_number);
	set_column(row, ENTRIES_DATA_FILE,
			   entry_json_data_file(row->json, entry,
									entry_iterator_spec_id(row->iterator),
									partition_of(row)));
	set_column(row, ENTRIES_READABLE_METRICS,
			   entry_json_readable_metrics(row->json, entry));
}

static bool
is_wanted(const ManifestFile *manifest, WantedManifests wanted)
{
	switch (wanted)
	{
		case DATA_MANIFESTS:
			return !manifest->has_deletes;
		case DELETE_MANIFESTS:
			return manifest->has_deletes;
		default:
			return true;
	}
}

/* A copy of the entry without the metrics of fields that are not readable. */
static const IcebergEntry *
filter_metrics(const IcebergEntry *entry, const LakeBitmap *readable)
{
	IcebergEntry *copy = palloc(sizeof *copy);

	*copy = *entry;
	/* The key would decrypt all columns of the file. */
	copy->key_metadata = (LakeBytes) {0};
	for (int kind = 0; kind < METRIC_COUNT; kind++)
	{
		const FieldMetrics *all = &entry->metrics[kind];
		FieldMetric *kept;
		size_t		count = 0;

		if (all->fields == NULL)
			continue;
		kept = palloc(sizeof *kept * all->count);
		for (size_t i = 0; i < all->count; i++)
		{
			if (privilege_has_field(readable, all->fields[i].field_id))
				kept[count++] = all->fields[i];
		}
		copy->metrics[kind].fields = kept;
		copy->metrics[kind].count = count;
	}
	return copy;
}

/* Add the rows of one manifest to the result, then free the manifest. */
static void
put_manifest_rows(const FilesFunction *function, const LakeRelation *rel,
				  const LakePartitionSpec *type, const ManifestFile *manifest,
				  const LakeBitmap *readable, EntryJson *json,
				  ReturnSetInfo *result)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake manifest",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext row_context = AllocSetContextCreate(context, "lake manifest row",
													  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(row_context);
	EntryIterator *iterator = entry_iterator_open(lake_arena_of(context), rel->table,
												  rel->store, manifest, type, true);
	Datum		values[FILES_COLUMN_COUNT];
	bool		nulls[FILES_COLUMN_COUNT];
	EntryRow	row = {.json = json, .iterator = iterator, .values = values,
	.nulls = nulls};

	while ((row.entry = entry_iterator_next(iterator)) != NULL)
	{
		CHECK_FOR_INTERRUPTS();
		if (row.entry->status == STATUS_DELETED && !function->deleted)
			continue;
		if (readable != NULL)
			row.entry = filter_metrics(row.entry, readable);
		memset(nulls, true, sizeof nulls);
		function->fill(&row);
		tuplestore_putvalues(result->setResult, result->setDesc, values,
							 nulls);
		MemoryContextReset(row_context);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* Common implementation of the four SQL functions. */
static Datum
list_entries(FunctionCallInfo fcinfo, const FilesFunction *function)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;
	const ManifestFile *manifests;
	const LakePartitionSpec *type;
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeRelation *rel;
	const LakeBitmap *readable;
	EntryJson  *json;
	FileWindow *window;
	size_t		count;

	InitMaterializedSRF(fcinfo, 0);
	rel = inspect_open_version(fcinfo, INSPECT_EVERY_COLUMN, 1);
	require_iceberg(fcinfo, rel->table->format);
	Assert(result->setDesc->natts == function->column_count);
	if (rel->snapshot == NULL)
		return (Datum) 0;
	readable = privilege_readable_fields(rel, GetUserId());
	type = iceberg_partition_type(arena, rel->table);
	json = entry_json_create(rel->table, type);
	manifests = manifest_list_read(arena, rel->store, rel->snapshot, &count);
	window = manifest_window_create(arena, rel->store, manifests, count);
	for (size_t i = 0; i < count; i++)
	{
		if (is_wanted(&manifests[i], function->manifests))
			file_window_add(window, manifests[i].path, manifests[i].length);
	}
	for (size_t i = 0; i < count; i++)
	{
		file_window_advance(window, manifests[i].path);
		if (is_wanted(&manifests[i], function->manifests))
			put_manifest_rows(function, rel, type, &manifests[i], readable, json,
							  result);
	}
	file_window_destroy(window);
	return (Datum) 0;
}

Datum
lakefdw_files(PG_FUNCTION_ARGS)
{
	static const FilesFunction files = {fill_file_row, FILES_COLUMN_COUNT,
	ALL_MANIFESTS, false};

	return list_entries(fcinfo, &files);
}

Datum
lakefdw_data_files(PG_FUNCTION_ARGS)
{
	static const FilesFunction data_files = {fill_file_row, FILES_COLUMN_COUNT,
	DATA_MANIFESTS, false};

	return list_entries(fcinfo, &data_files);
}

Datum
lakefdw_delete_files(PG_FUNCTION_ARGS)
{
	static const FilesFunction delete_files = {fill_file_row, FILES_COLUMN_COUNT,
	DELETE_MANIFESTS, false};

	return list_entries(fcinfo, &delete_files);
}

Datum
lakefdw_entries(PG_FUNCTION_ARGS)
{
	static const FilesFunction entries = {fill_entry_row, ENTRIES_COLUMN_COUNT,
	ALL_MANIFESTS, true};

	return list_entries(fcinfo, &entries);
}
