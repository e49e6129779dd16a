/*
 * Writing of manifests.
 *
 * A manifest holds entries for the files that a commit adds, and copies of
 * older entries that it keeps or deletes.  New entries inherit their sequence
 * numbers and row IDs from the manifest list, so they need not be rewritten
 * when a commit is retried.  The Column arrays below drive both the Avro
 * schema and the encoding of entries.
 *
 * See Iceberg spec, "Manifests" and "Sequence Number Inheritance".
 */
#include <stdckdint.h>
#include <string.h>

#include "avro/avro_writer.h"
#include "base/bytes.h"
#include "base/json.h"
#include "base/json_writer.h"
#include "iceberg/manifest/manifest_schema.h"
#include "iceberg/manifest/manifest_writer.h"
#include "iceberg/manifest/partition_summary.h"
#include "iceberg/manifest/partition_tuple.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/schema_json.h"
#include "io/uncommitted_files.h"
#include "runtime/assertion.h"

/* Value of the deprecated block_size_in_bytes field, which v1 requires. */
#define BLOCK_SIZE_IN_BYTES (64 * 1024 * 1024)

typedef enum ColumnForm
{
	FORM_STATUS,
	FORM_CONTENT,
	FORM_BLOCK_SIZE,
	FORM_PARTITION,
	/* The remaining forms are read from an IcebergEntry at Column.offset. */
	FORM_INTEGER,
	FORM_BYTES,
	FORM_INTEGERS,
	FORM_COUNTS,
	FORM_BOUNDS
} ColumnForm;

typedef struct ColumnType
{
	const char *primitive;		/* value type; NULL for the partition */
	int32_t		key_id;			/* of a map, otherwise 0 */
	int32_t		value_id;		/* of a map or list, otherwise 0 */
} ColumnType;

#define TYPE(name)							{name, 0, 0}
#define LIST_TYPE(name, element_id)			{name, 0, element_id}
#define MAP_TYPE(key_id, value_id, name)	{name, key_id, value_id}

typedef struct Column
{
	int32_t		id;
	const char *name;
	ColumnType	type;
	bool		is_optional;
	/* Range of format versions that have this column. */
	int8_t		first_version;
	int8_t		last_version;
	ColumnForm	form;
	size_t		offset;
} Column;

#define V(first, last)	first, last
#define SINCE(first)	first, INT8_MAX
#define MEMBER(form, member) form, offsetof(IcebergEntry, member)
#define METRIC(form, kind) \
	form, offsetof(IcebergEntry, metrics) + (kind) * sizeof(FieldMetrics)

static const Column entry_columns[] = {
	{0, "status", TYPE("int"), false, SINCE(1), FORM_STATUS, 0},
	{1, "snapshot_id", TYPE("long"), true, SINCE(1),
	MEMBER(FORM_INTEGER, snapshot_id)},
	{3, "sequence_number", TYPE("long"), true, SINCE(2),
	MEMBER(FORM_INTEGER, sequence_number)},
	{4, "file_sequence_number", TYPE("long"), true, SINCE(2),
	MEMBER(FORM_INTEGER, file_sequence_number)},
};

/* Fields of the data_file record, which is the last field of an entry. */
static const Column file_columns[] = {
	{134, "content", TYPE("int"), false, SINCE(2), FORM_CONTENT, 0},
	{100, "file_path", TYPE("string"), false, SINCE(1), MEMBER(FORM_BYTES, path)},
	{101, "file_format", TYPE("string"), false, SINCE(1),
	MEMBER(FORM_BYTES, format)},
	{102, "partition", TYPE(NULL), false, SINCE(1), FORM_PARTITION, 0},
	{103, "record_count", TYPE("long"), false, SINCE(1),
	MEMBER(FORM_INTEGER, record_count)},
	{104, "file_size_in_bytes", TYPE("long"), false, SINCE(1),
	MEMBER(FORM_INTEGER, size)},
	{105, "block_size_in_bytes", TYPE("long"), false, V(1, 1), FORM_BLOCK_SIZE, 0},
	{108, "column_sizes", MAP_TYPE(117, 118, "long"), true, SINCE(1),
	METRIC(FORM_COUNTS, METRIC_COLUMN_SIZE)},
	{109, "value_counts", MAP_TYPE(119, 120, "long"), true, SINCE(1),
	METRIC(FORM_COUNTS, METRIC_VALUE_COUNT)},
	{110, "null_value_counts", MAP_TYPE(121, 122, "long"), true, SINCE(1),
	METRIC(FORM_COUNTS, METRIC_NULL_COUNT)},
	{137, "nan_value_counts", MAP_TYPE(138, 139, "long"), true, SINCE(1),
	METRIC(FORM_COUNTS, METRIC_NAN_COUNT)},
	{125, "lower_bounds", MAP_TYPE(126, 127, "bytes"), true, SINCE(1),
	METRIC(FORM_BOUNDS, METRIC_LOWER_BOUND)},
	{128, "upper_bounds", MAP_TYPE(129, 130, "bytes"), true, SINCE(1),
	METRIC(FORM_BOUNDS, METRIC_UPPER_BOUND)},
	{131, "key_metadata", TYPE("bytes"), true, SINCE(1),
	MEMBER(FORM_BYTES, key_metadata)},
	{132, "split_offsets", LIST_TYPE("long", 133), true, SINCE(1),
	MEMBER(FORM_INTEGERS, split_offsets)},
	{135, "equality_ids", LIST_TYPE("int", 136), true, SINCE(2),
	MEMBER(FORM_INTEGERS, equality_ids)},
	{140, "sort_order_id", TYPE("int"), true, SINCE(1),
	MEMBER(FORM_INTEGER, sort_order_id)},
	{142, "first_row_id", TYPE("long"), true, SINCE(3),
	MEMBER(FORM_INTEGER, first_row_id)},
	{143, "referenced_data_file", TYPE("string"), true, SINCE(2),
	MEMBER(FORM_BYTES, referenced_file)},
	{144, "content_offset", TYPE("long"), true, SINCE(3),
	MEMBER(FORM_INTEGER, content_offset)},
	{145, "content_size_in_bytes", TYPE("long"), true, SINCE(3),
	MEMBER(FORM_INTEGER, content_size)},
};

#define LENGTH(array)	(sizeof(array) / sizeof((array)[0]))

struct ManifestWriter
{
	LakeArena  *arena;
	LakeArena  *file_arena;		/* destroyed once the file is written */
	int			format_version;
	const LakePartitionSpec *spec;
	OutputFile *output;
	AvroWriter *avro;
	ManifestFile file;			/* list entry being accumulated */
	PartitionSummary *summary;
	LakeBuffer	metrics[METRIC_COUNT];	/* maps of the file being added */
};

/* ---- schema and header ---- */

static bool
has_column(const ManifestWriter *writer, const Column *column)
{
	return writer->format_version >= column->first_version &&
		writer->format_version <= column->last_version;
}

static LakeJson *
column_type(LakeArena *arena, const ManifestWriter *writer, const ColumnType *type)
{
	LakeJson   *value;

	if (type->primitive == NULL)
		return avro_schema_partition(arena, writer->spec);
	value = json_new_string(arena, type->primitive);
	if (type->key_id != 0)
		return avro_schema_int_map(arena, type->key_id, type->value_id, value);
	return type->value_id != 0 ? avro_schema_list(arena, type->value_id, value) : value;
}

static LakeJson *
record_type(LakeArena *arena, const ManifestWriter *writer, const char *name,
			const Column *columns, size_t count)
{
	LakeJson   *record = avro_schema_record(arena, name);

	for (size_t i = 0; i < count; i++)
	{
		const Column *column = &columns[i];

		if (has_column(writer, column))
			avro_schema_field(record, column->name, column->id,
							  column_type(arena, writer, &column->type),
							  column->is_optional);
	}
	return record;
}

static const char *
entry_schema(const ManifestWriter *writer)
{
	LakeArena  *scratch = lake_arena_create(writer->file_arena, "manifest schema");
	LakeJson   *file = record_type(scratch, writer, "r2", file_columns,
								   LENGTH(file_columns));
	LakeJson   *entry = record_type(scratch, writer, "manifest_entry", entry_columns,
									LENGTH(entry_columns));
	const char *text;

	avro_schema_field(entry, "data_file", 2, file, false);
	text = json_to_cstring(writer->file_arena, entry);
	lake_arena_destroy(scratch);
	return text;
}

static void
begin_file(ManifestWriter *writer, const LakeSchema *schema, LakeCodec codec,
		   int32_t level)
{
	LakeArena  *arena = writer->file_arena;
	const KeyValue header[] = {
		{"schema", lake_schema_to_text(arena, schema)},
		{"schema-id", lake_printf(arena, "%d", schema->id)},
		{"partition-spec",
		json_to_cstring(arena, partition_spec_to_json(arena, writer->spec))},
		{"partition-spec-id", lake_printf(arena, "%d", writer->spec->id)},
		{"format-version", lake_printf(arena, "%d", writer->format_version)},
		/* This must be last, because it is omitted in v1. */
		{"content", writer->file.has_deletes ? "deletes" : "data"},
	};
	int			count = (int) LENGTH(header);

	writer->avro = avro_writer_create(arena, writer->output,
									  entry_schema(writer), header,
									  writer->format_version == 1 ?
									  count - 1 : count, codec, level);
}

ManifestWriter *
manifest_writer_create(LakeArena *arena, ObjectStore *store,
					   const char *location, int format_version,
					   const LakeSchema *schema, const LakePartitionSpec *spec,
					   bool has_deletes, int64_t snapshot_id, LakeCodec codec,
					   int32_t level)
{
	ManifestWriter *writer = lake_alloc(arena, sizeof *writer);
	ManifestFile *file = &writer->file;

	if (has_deletes && format_version == 1)
		lake_throw(LAKE_ERROR_INTERNAL, "format version 1 does not support delete files");
	writer->arena = arena;
	writer->file_arena = lake_arena_create(arena, "manifest writing");
	writer->format_version = format_version;
	writer->spec = spec;
	file->path = lake_strdup(arena, location);
	file->spec_id = spec->id;
	file->has_deletes = has_deletes;
	file->sequence_number = -1;
	file->min_sequence_number = -1;
	file->snapshot_id = snapshot_id;
	file->first_row_id = -1;
	writer->summary = partition_summary_create(arena, spec);
	for (int i = 0; i < METRIC_COUNT; i++)
		buffer_init(&writer->metrics[i], arena);
	writer->output = lake_output_create(store, location);
	begin_file(writer, schema, codec, level);
	return writer;
}

/* ---- totals for the manifest list ---- */

static void
add_rows(int64_t *rows, const IcebergEntry *entry)
{
	/* Imported files can have a count of -1, meaning unknown. */
	if (entry->record_count > 0 &&
		ckd_add(rows, *rows, entry->record_count))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "the files of a manifest have more than %lld rows",
				   (long long) INT64_MAX);
}

/* Updates the manifest's minimum sequence number for a live entry. */
static void
update_min_sequence_number(ManifestFile *file, const IcebergEntry *entry)
{
	int64_t		number = entry->sequence_number;

	/* The entry will inherit the commit's number, which is the highest. */
	if (number == ICEBERG_NONE && entry->status == STATUS_ADDED)
		return;
	/* If the number is unknown, assume the lowest possible. */
	if (number < 0)
		number = 0;
	if (file->min_sequence_number == -1 || number < file->min_sequence_number)
		file->min_sequence_number = number;
}

static void
count_entry(ManifestWriter *writer, const IcebergEntry *entry)
{
	ManifestFile *file = &writer->file;

	switch (entry->status)
	{
		case STATUS_ADDED:
			file->added_files++;
			add_rows(&file->added_rows, entry);
			break;
		case STATUS_EXISTING:
			file->existing_files++;
			add_rows(&file->existing_rows, entry);
			break;
		case STATUS_DELETED:
			file->deleted_files++;
			add_rows(&file->deleted_rows, entry);
			return;
	}
	update_min_sequence_number(file, entry);
}

/* ---- entries ---- */

static void
write_integers(AvroWriter *avro, const IntegerList *list)
{
	avro_write_array_begin(avro, list->count);
	for (size_t i = 0; i < list->count; i++)
		avro_write_long(avro, list->values[i]);
	avro_write_array_end(avro);
}

static void
write_metrics(AvroWriter *avro, const FieldMetrics *metrics, bool bounds)
{
	avro_write_array_begin(avro, metrics->count);
	for (size_t i = 0; i < metrics->count; i++)
	{
		avro_write_long(avro, metrics->fields[i].field_id);
		if (bounds)
			avro_write_bytes(avro, metrics->fields[i].bound);
		else
			avro_write_long(avro, metrics->fields[i].count);
	}
	avro_write_array_end(avro);
}

/* Does this member of an IcebergEntry hold a non-null value? */
static bool
is_present(ColumnForm form, const void *member)
{
	switch (form)
	{
		case FORM_INTEGER:
			return *(const int64_t *) member != ICEBERG_NONE;
		case FORM_BYTES:
			return ((const LakeBytes *) member)->data != NULL;
		case FORM_INTEGERS:
			return ((const IntegerList *) member)->values != NULL;
		case FORM_COUNTS:
		case FORM_BOUNDS:
			return ((const FieldMetrics *) member)->fields != NULL;
		default:
			return true;
	}
}

static void
write_value(ManifestWriter *writer, ColumnForm form, const void *member,
			const IcebergEntry *entry, const LakeValue *partition)
{
	AvroWriter *avro = writer->avro;

	switch (form)
	{
		case FORM_STATUS:
			avro_write_long(avro, entry->status);
			break;
		case FORM_CONTENT:
			avro_write_long(avro, entry->content);
			break;
		case FORM_BLOCK_SIZE:
			avro_write_long(avro, BLOCK_SIZE_IN_BYTES);
			break;
		case FORM_PARTITION:
			for (int i = 0; i < writer->spec->field_count; i++)
				partition_value_write(avro, &writer->spec->fields[i],
									  &partition[i]);
			break;
		case FORM_INTEGER:
			avro_write_long(avro, *(const int64_t *) member);
			break;
		case FORM_BYTES:
			avro_write_bytes(avro, *(const LakeBytes *) member);
			break;
		case FORM_INTEGERS:
			write_integers(avro, member);
			break;
		case FORM_COUNTS:
		case FORM_BOUNDS:
			write_metrics(avro, member, form == FORM_BOUNDS);
			break;
	}
}

static void
write_columns(ManifestWriter *writer, const Column *columns, size_t count,
			  const IcebergEntry *entry, const LakeValue *partition)
{
	for (size_t i = 0; i < count; i++)
	{
		const Column *column = &columns[i];
		const void *member = (const char *) entry + column->offset;
		bool		present = is_present(column->form, member);

		if (!has_column(writer, column))
			continue;
		if (column->is_optional)
			avro_write_branch(writer->avro, present ? 1 : 0);
		else if (!present)
			entry_throw(entry, column->name, "is missing");
		if (present)
			write_value(writer, column->form, member, entry, partition);
	}
}

static void
write_entry(ManifestWriter *writer, const IcebergEntry *entry,
			const LakeValue *partition)
{
	LakeErrorContext context;

	lake_context_push(&context, "writing manifest", writer->file.path);
	if (writer->file.has_deletes && entry->content == CONTENT_DATA)
		entry_throw(entry, "content", "is data in a delete manifest");
	write_columns(writer, entry_columns, LENGTH(entry_columns), entry,
				  partition);
	write_columns(writer, file_columns, LENGTH(file_columns), entry,
				  partition);
	avro_writer_end_record(writer->avro);
	count_entry(writer, entry);
	partition_summary_add(writer->summary, partition);
	lake_context_pop(&context);
}

static LakeBytes
text_bytes(const char *text)
{
	return (LakeBytes) {(const uint8_t *) text,
						text == NULL ? 0 : strlen(text)};
}

static void
append_metric(ManifestWriter *writer, MetricKind kind, int32_t field_id,
			  int64_t number, LakeBytes bound)
{
	FieldMetric metric = {.field_id = field_id, .count = number,
	.bound = bound};

	if (number >= 0 || bound.data != NULL)
		buffer_append(&writer->metrics[kind], &metric, sizeof metric);
}

/* Converts a file's per-column metrics into the entry's per-metric maps. */
static void
collect_metrics(ManifestWriter *writer, const WrittenFile *file,
				IcebergEntry *entry)
{
	static const LakeBytes none;

	for (int i = 0; i < METRIC_COUNT; i++)
		writer->metrics[i].len = 0;
	for (int i = 0; i < file->metric_count; i++)
	{
		const ColumnMetrics *column = &file->metrics[i];
		int32_t		id = column->field_id;

		append_metric(writer, METRIC_COLUMN_SIZE, id, column->size, none);
		append_metric(writer, METRIC_VALUE_COUNT, id, column->value_count,
					  none);
		append_metric(writer, METRIC_NULL_COUNT, id, column->null_count, none);
		append_metric(writer, METRIC_NAN_COUNT, id, column->nan_count, none);
		append_metric(writer, METRIC_LOWER_BOUND, id, -1, column->lower);
		append_metric(writer, METRIC_UPPER_BOUND, id, -1, column->upper);
	}
	for (int i = 0; i < METRIC_COUNT; i++)
	{
		const LakeBuffer *fields = &writer->metrics[i];

		entry->metrics[i].count = fields->len / sizeof(FieldMetric);
		if (fields->len > 0)
			entry->metrics[i].fields = (const void *) fields->data;
	}
}

/*
 * WrittenFile marks an absent value with -1, IcebergEntry with ICEBERG_NONE.
 */
static int64_t
integer_or_none(int64_t value)
{
	return value == -1 ? ICEBERG_NONE : value;
}

void
manifest_writer_add(ManifestWriter *writer, const WrittenFile *file)
{
	FileContent content = file->kind == WRITTEN_DATA ? CONTENT_DATA : CONTENT_POSITION_DELETES;
	const char *format = file->kind == WRITTEN_DELETION_VECTOR ? "PUFFIN" : "PARQUET";
	IcebergEntry entry = {
		.status = STATUS_ADDED,
		.snapshot_id = writer->file.snapshot_id,
		.sequence_number = file->has_sequence_number ? file->sequence_number : ICEBERG_NONE,
		.file_sequence_number = ICEBERG_NONE,
		.content = content,
		.path = text_bytes(file->path),
		.format = text_bytes(format),
		.record_count = file->record_count,
		.size = file->size,
		.split_offsets = {(size_t) file->split_count, file->split_offsets},
		.sort_order_id = integer_or_none(file->sort_order_id),
		.first_row_id = ICEBERG_NONE,
		.referenced_file = text_bytes(file->referenced_file),
		.content_offset = ICEBERG_NONE,
		.content_size = ICEBERG_NONE,
	};

	if (entry.content != CONTENT_DATA && !writer->file.has_deletes)
		lake_throw(LAKE_ERROR_INTERNAL, "cannot add delete file \"%s\" to a data manifest",
				   file->path);
	if (file->spec->id != writer->spec->id)
		lake_throw(LAKE_ERROR_INTERNAL,
				   "file \"%s\" has partition spec %d, but its manifest has spec %d",
				   file->path, file->spec->id, writer->spec->id);
	if (file->kind == WRITTEN_DELETION_VECTOR)
	{
		if (writer->format_version < 3)
			lake_throw(LAKE_ERROR_INTERNAL,
					   "format version %d does not support deletion vectors",
					   writer->format_version);
		entry.content_offset = file->content_offset;
		entry.content_size = file->content_size;
	}
	collect_metrics(writer, file, &entry);
	write_entry(writer, &entry, file->partition);
}

void
manifest_writer_add_existing(ManifestWriter *writer, const IcebergEntry *entry,
							 const LakeValue *partition, EntryStatus status)
{
	IcebergEntry copy = *entry;

	copy.status = status;
	if (status != STATUS_EXISTING)
		copy.snapshot_id = writer->file.snapshot_id;
	if (status == STATUS_ADDED)
	{
		copy.sequence_number = ICEBERG_NONE;
		copy.file_sequence_number = ICEBERG_NONE;
		copy.first_row_id = ICEBERG_NONE;
	}
	/* An existing entry must not inherit the new manifest's snapshot ID. */
	if (copy.snapshot_id == ICEBERG_NONE)
		entry_throw(entry, "snapshot_id", "is missing");

	/*
	 * As when reading, tolerate a data file without a sequence number.  A
	 * delete file without one could be applied to newer data.
	 */
	if (copy.sequence_number == ICEBERG_NONE &&
		copy.content != CONTENT_DATA && status != STATUS_DELETED)
		entry_throw(entry, "sequence_number", "is missing");
	/* The format is a required field; assume Parquet if it is missing. */
	if (copy.format.data == NULL)
		copy.format = text_bytes("PARQUET");
	if (copy.content != CONTENT_DATA)
		copy.first_row_id = ICEBERG_NONE;

	/*
	 * A deleted entry can stay in the current snapshot indefinitely, and its
	 * bounds, which are optional, could be the values of an erased row. Those
	 * of position deletes are paths, and tell which data file they apply to.
	 */
	if (status == STATUS_DELETED && copy.content != CONTENT_POSITION_DELETES)
		copy.metrics[METRIC_LOWER_BOUND] = copy.metrics[METRIC_UPPER_BOUND] = (FieldMetrics) {0};
	write_entry(writer, &copy, partition);
}

/* ---- finishing ---- */

uint64_t
manifest_writer_size(const ManifestWriter *writer)
{
	return lake_output_size(writer->output);
}

const NewManifest *
manifest_writer_finish(ManifestWriter *writer)
{
	NewManifest *manifest = lake_alloc(writer->arena, sizeof *manifest);
	ManifestFile *file = &writer->file;
	LakeErrorContext context;

	lake_context_push(&context, "writing manifest", file->path);
	avro_writer_finish(writer->avro);
	lake_output_finish(writer->output);
	lake_arena_destroy(writer->file_arena);
	lake_context_pop(&context);
	file->length = (int64_t) lake_output_size(writer->output);
	lake_assert(file->length > 0 && file->added_files >= 0 && file->existing_files >= 0);
	file->live_files = file->added_files + file->existing_files;
	if (ckd_add(&file->live_rows, file->added_rows, file->existing_rows))
		file->live_rows = -1;
	file->has_summaries = true;
	file->summary_count = writer->spec->field_count;
	file->summaries = partition_summary_finish(writer->summary);
	manifest->file = *file;
	return manifest;
}
