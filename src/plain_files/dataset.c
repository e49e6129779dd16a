/*
 * A dataset: plain files that are read as one table.
 *
 * The list of files takes the place of a metadata file.  It is the handle's
 * inline metadata, so it is pinned, cached and passed to parallel workers like
 * the version of any other table.  It never leaves the server.  Its first line
 * has the sample size and identifies the storage.  Each further one is a file:
 *
 *     size modified_ms length location
 *
 * The ETag, if there is one, directly follows the location.
 * The handle's location is the user's, followed by "#" and a hash of the files.
 */
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"
#include "compute/hive_partition.h"
#include "data/column/stored_type.h"
#include "io/object_version.h"
#include "parquet/read/footer.h"
#include "plain_files/committed_files.h"
#include "plain_files/dataset.h"
#include "plain_files/footer_visit.h"
#include "plain_files/schema_inference.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "table/table_root.h"

#define MAX_PARTITION_COLUMNS 64

static const LakeType string_type = {.kind = LAKE_STRING};
static const LakeType date_type = {.kind = LAKE_DATE};
static const LakeType timestamp_type = {.kind = LAKE_TIMESTAMP};

/* ---- the file list ---- */

/*
 * The directory of a table also holds rows that were deleted or never committed.  A
 * glob pattern is the way to read them anyway.
 */
static void
report_table(LakeArena *arena, const char *location, const TableRoot *root)
{
	if (strlen(location) > strlen(file_pattern_root(arena, location)) + 1)
		lake_log(LAKE_LOG_WARNING,
				 "pattern matches files of a table in %s format, whose rows may be deleted or uncommitted",
				 root->format);
	else
		lake_throw_hint(LAKE_ERROR_INVALID,
						lake_printf(arena,
									"%s To read its files regardless of the table's metadata, use a glob pattern.",
									table_root_hint(arena, root->format)),
						"\"%s\" is the directory of a table in %s format", root->path,
						root->format);
}

static void
write_file_list(LakeBuffer *text, FileList list)
{
	for (const MatchedFile *file = list.files; file < list.files + list.count; file++)
		buffer_printf(text, "%lld %lld %zu %s%s\n", (long long) file->size,
					  (long long) file->modified_ms, strlen(file->location), file->location,
					  file->etag == NULL ? "" : file->etag);
}

static bool
locate_files(LakeArena *arena, ObjectStore *store, const char *location, int sample_size,
			 bool keeps_empty, TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "dataset listing");
	TableRoot	root;
	FileList	list = committed_files_list(scratch, store, location, keeps_empty, &root);
	LakeBuffer	text;
	size_t		start;

	if (list.count == 0)
		return false;
	if (root.format != NULL)
		report_table(scratch, location, &root);
	buffer_init(&text, arena);
	buffer_printf(&text, "%d %llx\n", sample_size,
				  (unsigned long long) lake_store_identify(store, scratch, list.files[0].location));
	start = text.len;
	write_file_list(&text, list);
	handle->metadata = buffer_cstring(&text);
	handle->location = lake_printf(arena, "%s#%lld", location, (long long)
								   (hash_xxh64(text.data + start, text.len - start, 0) >> 1));
	lake_arena_destroy(scratch);
	return true;
}

bool
dataset_locate(LakeArena *arena, ObjectStore *store, const char *location, int sample_size,
			   TableHandle *handle)
{
	return locate_files(arena, store, location, sample_size, false, handle);
}

bool
dataset_locate_compressed(LakeArena *arena, ObjectStore *store, const char *location,
						  int sample_size, TableHandle *handle)
{
	return locate_files(arena, store, location, sample_size, true, handle);
}

/* Creates the tasks, and sets the snapshot's time and totals. */
static void
read_file_list(LakeArena *arena, Dataset *dataset, const char *text)
{
	LakeSnapshot *snapshot = &dataset->snapshot;
	LAKE_ARRAY(ScanTask) tasks;
	LAKE_ARRAY(ObjectVersion) versions;

	lake_array_init(&tasks, arena);
	lake_array_init(&versions, arena);
	for (char *next = strchr(text, '\n'); next[1] != '\0';)
	{
		ScanTask	task = {.record_count = -1, .first_row_id = -1, .spec = &dataset->spec};
		ObjectVersion version;
		int64_t		modified_ms;
		size_t		len;

		task.size = strtoll(next, &next, 10);
		modified_ms = strtoll(next, &next, 10);
		len = strtoull(next, &next, 10);
		task.path = lake_strndup(arena, next + 1, len);
		next += len + 1;
		len = strcspn(next, "\n");
		version = (ObjectVersion) {task.path, task.size,
								   len == 0 ? NULL : lake_strndup(arena, next, len)};
		next += len;
		lake_array_append(&versions, version);
		lake_array_append(&tasks, task);
		if (task.size < 0 ||
			ckd_add(&snapshot->total_size, snapshot->total_size, task.size))
			lake_throw(LAKE_ERROR_LIMIT, "file \"%s\" is too large", task.path);
		if (modified_ms > snapshot->timestamp_ms)
			snapshot->timestamp_ms = modified_ms;
	}
	dataset->table.objects = versions.items;
	dataset->table.object_count = versions.count;
	dataset->tasks = tasks.items;
	dataset->task_count = (int) tasks.count;
	snapshot->total_data_files = dataset->task_count;
}

/* ---- the columns in the files ---- */

typedef struct FileSample
{
	SchemaInference inference;
	double		rows;
	double		bytes;
	bool		has_infinity;	/* has any file PROPERTY_INFINITY? */
} FileSample;

static void
sample_file(void *arg, LakeArena *scratch, int index, const FileSchema *file)
{
	FileSample *sample = arg;

	(void) index;
	inference_add_file(&sample->inference, scratch, file);
	sample->has_infinity |= parquet_file_property(file->parquet, PROPERTY_INFINITY) != NULL;
	sample->rows += (double) parquet_file_rows(file->parquet);
	sample->bytes += (double) file->file->size;
}

/*
 * Chooses evenly spaced files, including the first and the last.  Reading every
 * footer could cost far more than a query on one partition.  The reader rejects
 * a field that the sample lacks if a requested column would lose its values.
 */
static FileList
choose_sample(LakeArena *arena, const Dataset *dataset)
{
	int			limit = atoi(dataset->table.inline_metadata);
	int			total = dataset->task_count;
	FileList	list = {.count = total < limit ? total : limit};

	list.files = lake_alloc_array(arena, (size_t) list.count, sizeof *list.files);
	for (int64_t i = 0; i < list.count; i++)
	{
		const ScanTask *task = &dataset->tasks[i == 0 ? 0 : i * (total - 1) / (list.count - 1)];

		list.files[i] = (MatchedFile) {.location = task->path, .size = task->size};
	}
	return list;
}

static SchemaInference
sample_files(LakeArena *arena, ObjectStore *store, Dataset *dataset)
{
	FileSample	sample = {.inference.arena = arena};
	FileList	chosen = choose_sample(arena, dataset);
	double		rows;

	footers_visit(arena, store, chosen, NULL, sample_file, &sample);

	/* Any other file may be an export, which pruning must not miss. */
	if (sample.has_infinity || chosen.count < dataset->task_count)
		lake_fields_mark_infinity(sample.inference.row.fields, sample.inference.row.field_count);
	rows = sample.rows * ((double) dataset->snapshot.total_size / sample.bytes);
	dataset->estimated_rows = rows < (double) INT64_MAX ? (int64_t) rows : -1;
	return sample.inference;
}

/* ---- the columns in directory names ---- */

/* Returns the index of a partition field, which is added if it is new. */
static int
partition_index(LakeArena *arena, LakePartitionSpec *spec, const char *name)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		if (strcmp(spec->fields[i].name, name) == 0)
			return i;
	}
	if (spec->field_count == MAX_PARTITION_COLUMNS)
		lake_throw(LAKE_ERROR_LIMIT, "files have more than %d partition columns",
				   MAX_PARTITION_COLUMNS);
	spec->fields[spec->field_count].name = lake_strdup(arena, name);
	return spec->field_count++;
}

/* Names the partition fields, and sets the values of each task.  A missing one has no bytes. */
static void
read_partitions(LakeArena *arena, LakeArena *scratch, Dataset *dataset)
{
	LakePartitionSpec *spec = &dataset->spec;
	const char *key;
	LakeValue	text;

	spec->fields = lake_alloc_array(arena, MAX_PARTITION_COLUMNS, sizeof *spec->fields);
	for (int i = 0; i < dataset->task_count; i++)
	{
		lake_check_interrupts();
		lake_arena_reset(scratch);
		for (const char *at = dataset->tasks[i].path; hive_next_partition(scratch, &at, &key,
																		  &text);)
			partition_index(arena, spec, key);
	}
	for (int i = 0; spec->field_count > 0 && i < dataset->task_count; i++)
	{
		LakeValue  *values = lake_alloc_array(arena, (size_t) spec->field_count, sizeof *values);

		lake_check_interrupts();
		for (int j = 0; j < spec->field_count; j++)
			values[j].is_null = true;
		for (const char *at = dataset->tasks[i].path; hive_next_partition(arena, &at, &key, &text);)
			values[partition_index(arena, spec, key)] = text;
		dataset->tasks[i].partition = values;
	}
}

/* Moves the values of a partition field to another one, unless a file has values for both. */
static bool
combine_partitions(Dataset *dataset, int to, int from)
{
	LakePartitionSpec *spec = &dataset->spec;
	size_t		later = (size_t) (spec->field_count - from - 1);

	lake_check_interrupts();
	for (int i = 0; i < dataset->task_count; i++)
	{
		if (!dataset->tasks[i].partition[to].is_null && !dataset->tasks[i].partition[from].is_null)
			return false;
	}
	for (int i = 0; i < dataset->task_count; i++)
	{
		LakeValue  *values = (LakeValue *) dataset->tasks[i].partition;

		if (values[to].is_null)
			values[to] = values[from];
		memmove(&values[from], &values[from + 1], later * sizeof *values);
	}
	memmove(&spec->fields[from], &spec->fields[from + 1], later * sizeof *spec->fields);
	spec->field_count--;
	return true;
}

/* Like the fields of files, keys that differ only in case are one, unless a path has both. */
static void
combine_spellings(Dataset *dataset)
{
	const PartitionField *fields = dataset->spec.fields;

	for (int from = dataset->spec.field_count - 1; from > 0; from--)
	{
		for (int to = 0; to < from; to++)
		{
			if (text_equal_ignore_case(fields[to].name, fields[from].name) &&
				combine_partitions(dataset, to, from))
				break;
		}
	}
}

/* Are a partition field's values of this type?  "007" does not count as a number. */
static bool
has_type(LakeArena *scratch, const Dataset *dataset, int index, const LakeType *type)
{
	bool		has_value = false;

	for (int i = 0; i < dataset->task_count; i++)
	{
		const LakeValue *text = &dataset->tasks[i].partition[index];
		LakeValue	value;

		lake_arena_reset(scratch);
		if (!hive_parse_value(scratch, type, text, &value))
			return false;
		has_value |= !value.is_null;
	}
	return has_value;
}

static const LakeType *
infer_type(LakeArena *scratch, const Dataset *dataset, int index)
{
	static const LakeType *const types[] = {
		&hive_inferred_long, &hive_inferred_double, &date_type, &timestamp_type
	};

	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
	{
		if (has_type(scratch, dataset, index, types[i]))
			return types[i];
	}
	return &string_type;
}

void
dataset_finish(Dataset *dataset, int32_t last_id)
{
	LakeArena  *arena = dataset->table.arena;
	LakeArena  *scratch = lake_arena_create(arena, "dataset");
	LakeSchema *schema = &dataset->schema;
	size_t		size = (size_t) schema->field_count * sizeof(LakeField);

	schema->fields = lake_realloc(arena, schema->fields, size,
								  size + MAX_PARTITION_COLUMNS * sizeof(LakeField));
	for (int i = 0; i < dataset->spec.field_count; i++)
	{
		PartitionField *partition = &dataset->spec.fields[i];
		const LakeField *source = partition->source_id != 0 ?
			lake_schema_find_id(schema, partition->source_id) :
			lake_schema_find_name(schema, partition->name);

		if (source == NULL)
		{
			LakeField  *field = &schema->fields[schema->field_count++];

			*field = (LakeField) {.id = ++last_id, .name = partition->name, .is_untyped = true};
			field->type = infer_type(scratch, dataset, i);
			source = field;
		}
		partition->field_id = partition->source_id = source->id;
		partition->transform = transform_parse(arena, "identity");
		partition->source_type = source->type;
		partition->result_type = &string_type;
		partition->is_text = true;
	}
	lake_schema_index(arena, schema);
	lake_arena_destroy(scratch);
}

void
dataset_begin(LakeArena *arena, Dataset *dataset, const TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "dataset");
	LakeTable  *table = &dataset->table;
	const char *hash = strrchr(handle->location, '#');

	format_require(handle->format, handle->metadata != NULL, "metadata files");
	table->format = handle->format;
	table->arena = arena;
	table->metadata_location = lake_strdup(arena, handle->location);
	table->inline_metadata = lake_strdup(arena, handle->metadata);
	table->location = lake_strndup(arena, handle->location, (size_t) (hash - handle->location));
	table->schema = &dataset->schema;
	table->schemas = &table->schema;
	table->specs = &dataset->spec;
	table->schema_count = table->spec_count = 1;
	table->current_snapshot = &dataset->snapshot;
	dataset->snapshot.id = strtoll(hash + 1, NULL, 10);
	dataset->snapshot.parent_id = dataset->snapshot.total_records = -1;
	read_file_list(arena, dataset, handle->metadata);
	table->source_file = dataset->tasks[0].path;
	read_partitions(arena, scratch, dataset);
	combine_spellings(dataset);
	lake_arena_destroy(scratch);
}

LakeTable *
dataset_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle)
{
	Dataset    *dataset = lake_alloc(arena, sizeof *dataset);
	SchemaInference inference;
	NameMapping *mapping;

	dataset_begin(arena, dataset, handle);
	object_versions_declare(store, dataset->table.objects, dataset->table.object_count);
	inference = sample_files(arena, store, dataset);
	dataset->schema.fields = inference.row.fields;
	dataset->schema.field_count = inference.row.field_count;
	dataset->has_mixed_types = inference.has_mixed_types;
	dataset->layouts = lake_alloc(arena, sizeof *dataset->layouts);
	*dataset->layouts = inference.layouts;
	mapping = name_mapping_create(arena, inference.row.fields, inference.row.field_count);
	mapping->overrides_ids = mapping->is_inferred = mapping->ignores_case = true;
	dataset->table.name_mapping = mapping;
	for (int i = 0; i < dataset->spec.field_count; i++)
	{
		const MappedName *stored = name_mapping_match(mapping, dataset->spec.fields[i].name, -1);

		if (stored == NULL)
			continue;
		dataset->spec.fields[i].source_id = stored->field_id;

		/* A file without this field has its directory instead. */
		dataset->layouts->by_field[stored->field_id] = UINT64_MAX;
	}
	dataset_finish(dataset, inference.last_id);
	return &dataset->table;
}

static uint64_t
layouts_of(const FileLayouts *layouts, int32_t id)
{
	return id > 0 && id < layouts->id_count ? layouts->by_field[id] : 0;
}

static bool
is_number(const LakeType *type)
{
	return type->kind == LAKE_INT || type->kind == LAKE_LONG || type->kind == LAKE_FLOAT ||
		type->kind == LAKE_DOUBLE || type->kind == LAKE_DECIMAL;
}

/* Could two fields of a dataset hold the same values? */
static bool
have_similar_types(const Dataset *dataset, int32_t id, int32_t other_id)
{
	const LakeType *a = lake_schema_find_id(&dataset->schema, id)->type;
	const LakeType *b = lake_schema_find_id(&dataset->schema, other_id)->type;

	return (is_number(a) && is_number(b)) || stored_type_fits(a, b) || stored_type_fits(b, a);
}

const char *
dataset_find_renamed(const Dataset *dataset, int32_t id, int32_t other_id)
{
	uint64_t	own = layouts_of(dataset->layouts, id);
	uint64_t	other = layouts_of(dataset->layouts, other_id);

	if (own == 0 || other == 0 || (own & other) != 0 || !have_similar_types(dataset, id, other_id))
		return NULL;
	return dataset->layouts->locations[__builtin_ctzll(other)];
}

/* Returns a handle for a dataset that is never cached or planned, and so has no format. */
static TableHandle
private_handle(LakeArena *arena, FileList list)
{
	LakeBuffer	text;

	buffer_init(&text, arena);
	buffer_printf(&text, "%d\n", list.count);
	write_file_list(&text, list);
	return (TableHandle) {.location = "#0", .metadata = buffer_cstring(&text)};
}

Dataset *
dataset_of_file(LakeArena *arena, ObjectStore *store, MatchedFile file)
{
	TableHandle handle = private_handle(arena, (FileList) {1, &file});

	return (Dataset *) dataset_open(arena, store, &handle);
}

Dataset *
dataset_of_directories(LakeArena *arena, FileList list)
{
	TableHandle handle = private_handle(arena, list);
	Dataset    *dataset = lake_alloc(arena, sizeof *dataset);

	dataset_begin(arena, dataset, &handle);
	dataset_finish(dataset, 0);
	return dataset;
}
