/*
 * Describing existing Parquet files as data files of a table.
 *
 * This is stricter than our reader, because every engine must be able to read
 * the files, and none may lose a column or take one for another.
 *
 * Iceberg spec, "Column Projection", "Parquet".
 */
#include <string.h>

#include "base/bytes_map.h"
#include "base/sort.h"
#include "base/text.h"
#include "compute/hive_partition.h"
#include "compute/partition_key.h"
#include "data/column/stored_type.h"
#include "data/read/delete_scan.h"
#include "data/read/reader_column.h"
#include "data/write/file_metrics.h"
#include "parquet/read/footer.h"
#include "parquet/read/legacy_calendar.h"
#include "plain_files/file_import.h"
#include "plain_files/footer_visit.h"
#include "runtime/array.h"
#include "table/cleanup.h"

#define COPY_HINT \
	"To copy the rows instead, select them from a foreign table with format 'parquet'."

/* A field of the table that the current file stores */
typedef struct StoredColumn
{
	const LakeField *field;
	const ParquetField *source;
	LakeBounds	bounds;			/* unknown for groups, and in lists and maps */
} StoredColumn;

typedef struct FileImport
{
	LakeArena  *arena;
	const WriteOptions *write;
	const WrittenFile **files;
	BytesMap	units;			/* from a field's id to its duration_unit in
								 * the first file */
	DurationFields *durations;

	/* the current file */
	LakeArena  *scratch;
	const FileSchema *schema;
	const char *location;
	LAKE_ARRAY(StoredColumn) columns;
	const LakeField *outermost; /* the table's column that is being matched */
} FileImport;

/* problem continues a sentence that begins with the column. */
[[noreturn]] static void
reject(const FileImport *import, const char *column, const char *problem)
{
	lake_throw_hint(LAKE_ERROR_INVALID, COPY_HINT, "cannot add file \"%s\": column \"%s\" %s",
					import->location, column, problem);
}

[[noreturn]] static void
reject_field(const FileImport *import, int32_t id, const char *problem)
{
	const char *path = lake_schema_path(import->scratch, import->write->schema, id);

	reject(import, path == NULL ? "?" : path, problem);
}

[[noreturn]] static void
reject_null(const FileImport *import, int32_t id, const char *problem)
{
	const char *column = lake_schema_path(import->scratch, import->write->schema, id);

	lake_throw_hint(LAKE_ERROR_NOT_NULL,
					COPY_HINT, "cannot add file \"%s\": column \"%s\" is required, but %s",
					import->location, column == NULL ? "?" : column, problem);
}

static const StoredColumn *
find_column(const FileImport *import, int32_t field_id)
{
	const StoredColumn *columns = import->columns.items;

	lake_check_interrupts();
	for (size_t i = 0; i < import->columns.count; i++)
	{
		if (columns[i].field->id == field_id)
			return &columns[i];
	}
	return NULL;
}

/* ---- statistics ---- */

/* A writer may have truncated a string bound within a character. */
static bool
has_valid_bounds(const LakeType *type, const LakeBounds *bounds)
{
	return bounds->has_lower && bounds->has_upper &&
		(type->kind != LAKE_STRING ||
		 (text_is_valid(bounds->lower.bytes) && text_is_valid(bounds->upper.bytes)));
}

/* Combines the statistics of all row groups.  Sets both bounds or neither. */
static LakeBounds
read_bounds(const FileImport *import, const ReaderColumn *column)
{
	const ParquetFile *file = import->schema->parquet;
	const LakeType *type = column->field->type;
	LakeBounds	total = {.value_count = parquet_file_rows(file), .nan_count = -1};
	bool		is_complete = value_form(type) != VALUE_NONE;

	for (int i = 0; i < parquet_file_row_groups(file); i++)
	{
		int64_t		rows = parquet_row_group_rows(file, i);
		LakeBounds	group;

		lake_check_interrupts();
		if (rows == 0)
			continue;
		reader_bounds_unknown(type, rows, &group);
		(void) reader_column_bounds(column, import->scratch, import->schema, i, 0, &group);
		total.null_count = total.null_count < 0 || group.null_count < 0 ? -1 :
			total.null_count + group.null_count;
		if (group.null_count == rows)
			continue;
		is_complete &= has_valid_bounds(type, &group);
		if (!is_complete)
			continue;
		if (!total.has_lower || lake_value_compare(type, &group.lower, &total.lower) < 0)
			total.lower = group.lower;
		if (!total.has_lower || lake_value_compare(type, &group.upper, &total.upper) > 0)
			total.upper = group.upper;
		total.has_lower = true;
	}
	total.has_lower = total.has_upper = total.has_lower && is_complete;
	return total;
}

static int64_t
column_size(const ParquetFile *file, const ParquetField *leaf)
{
	uint64_t	size = 0;

	for (int i = 0; i < parquet_file_row_groups(file); i++)
	{
		uint64_t	start;
		uint64_t	end;

		if (parquet_row_group_rows(file, i) == 0)
			continue;
		parquet_chunk_check(file, i, parquet_node(leaf), &start, &end);
		size += end - start;
	}
	return (int64_t) size;
}

COMPARE_BY_NUMBER(compare_columns, StoredColumn, field->id);

static void
set_metrics(FileImport *import, WrittenFile *file)
{
	StoredColumn *columns = import->columns.items;
	size_t		count = import->columns.count;
	ColumnMetrics *metrics = lake_alloc_array(import->arena, count + 1, sizeof *metrics);

	lake_sort(columns, count, sizeof *columns, compare_columns);
	file->metrics = metrics;
	for (size_t i = 0; i < count; i++)
	{
		const StoredColumn *column = &columns[i];
		const ColumnWriteOptions *options = write_options_column(import->write, column->field->id);

		if (column->source->shape != PARQUET_PRIMITIVE ||
			lake_type_is_nested(column->field->type) ||
			options == NULL || options->metrics == METRICS_NONE)
			continue;
		metrics->field_id = column->field->id;
		metrics->size = column_size(import->schema->parquet, column->source);
		metrics->value_count = column->bounds.value_count;
		metrics->null_count = column->bounds.null_count;
		metrics->nan_count = -1;
		if (column->bounds.has_lower && options->metrics != METRICS_COUNTS)
			file_metrics_set_bounds(import->arena, metrics, column->field->type, options,
									column->bounds.lower, column->bounds.upper);
		metrics++;
		file->metric_count++;
	}
}

/* ---- Spark's legacy calendar ---- */

typedef struct CalendarCheck
{
	const FileImport *import;
	const LakeField *leaf;
	LegacyCalendar *calendar;
} CalendarCheck;

static bool
statistics_are_safe(const CalendarCheck *check, const ReaderColumn *column)
{
	const FileSchema *schema = check->import->schema;

	if (parquet_node(column->map.source)->repeated > 0)
		return false;
	for (int i = 0; i < parquet_file_row_groups(schema->parquet); i++)
	{
		int64_t		rows = parquet_row_group_rows(schema->parquet, i);
		LakeBounds	group;

		lake_check_interrupts();
		if (rows == 0)
			continue;
		reader_bounds_unknown(column->field->type, rows, &group);
		(void) reader_column_bounds(column, check->import->scratch, schema, i, 0, &group);
		if (group.null_count != rows &&
			!(group.has_lower && legacy_calendar_is_safe(check->calendar, group.lower.i)))
			return false;
	}
	return true;
}

/* Throws if the two calendars disagree about a value of the leaf, within field's vector. */
static void
check_values(const CalendarCheck *check, const LakeField *field, const LakeVector *vector)
{
	const FileImport *import = check->import;
	size_t		width = vector_layout_width(vector->layout);

	for (int i = 0; i < field->type->field_count && i < (int) vector->child_count; i++)
		check_values(check, &field->type->fields[i], vector->children[i]);
	for (uint32_t row = 0; field == check->leaf && row < vector->count; row++)
	{
		union
		{
			int32_t		days;
			int64_t		micros;
		}			value;

		if (vector_is_null(vector, row))
			continue;
		memcpy(&value, vector_value(vector, row), width);
		if (legacy_calendar_rebase(check->calendar, &value, NULL, 1) == 0 ||
			memcmp(&value, vector_value(vector, row), width) != 0)
			lake_throw_hint(LAKE_ERROR_UNSUPPORTED, COPY_HINT,
							"cannot add file \"%s\": column \"%s\" has old values in Spark's legacy calendar",
							import->location, import->outermost->name);
	}
}

/* RowsFunction */
static void
check_batch(void *arg, const LakeVector *const *columns, uint32_t count)
{
	const CalendarCheck *check = arg;

	(void) count;
	check_values(check, check->import->outermost, columns[0]);
}

/*
 * Iceberg's readers ignore the footer, and would shift old dates by up to ten days.
 * Statistics alone would reject most files of Spark 2, because INT96 has none.  So
 * we read the values unless the statistics exclude old ones.
 */
static void
check_calendar(const FileImport *import, const ReaderColumn *column)
{
	LakeType	as_written = *column->field->type;
	DeleteScan	scan = {import->scratch, true, .schema = (FileSchema *) import->schema};
	CalendarCheck check = {.import = import, .leaf = column->field};

	as_written.has_file_calendar = true;
	check.calendar = legacy_calendar_find(import->scratch, import->schema->parquet,
										  column->map.source, &as_written);
	if (check.calendar == NULL || statistics_are_safe(&check, column))
		return;
	delete_scan_begin(&scan, &import->outermost, 1);
	delete_scan_all(&scan, check_batch, &check);
}

/* ---- matching the schema ---- */

static bool
is_compatible(const ParquetField *source, const LakeType *type)
{
	LakeType	found = lake_type_is_spatial(type) ?
		stored_type_of_column(source) : stored_type_of(source);
	bool		is_fixed = source->physical == PARQUET_FIXED_LEN_BYTE_ARRAY;

	if (source->shape != PARQUET_PRIMITIVE)
		return found.kind == type->kind;
	if (type->kind == LAKE_UNSUPPORTED || source->logical == PARQUET_LOGICAL_FLOAT16 ||
		(source->logical == PARQUET_LOGICAL_TIME && source->unit != PARQUET_MICROS) ||
		(source->logical == PARQUET_LOGICAL_INTEGER && !source->is_signed && source->bits >= 32))
		return false;
	if (source->physical == PARQUET_INT96 && type->kind == LAKE_TIMESTAMPTZ)
		return true;
	if (found.kind == LAKE_BINARY && source->logical == PARQUET_LOGICAL_NONE)
		return !is_fixed ? type->kind == LAKE_BINARY || type->kind == LAKE_STRING :
			(type->kind == LAKE_FIXED && type->length == source->type_length) ||
			(type->kind == LAKE_UUID && source->type_length == 16);
	return stored_type_fits(&found, type);
}

/* A number column counts a duration's units, which its type does not record. */
static void
check_unit(FileImport *import, const LakeField *field, const ParquetField *source)
{
	LakeBytes	key = {(const uint8_t *) &field->id, sizeof field->id};
	const int32_t *unit = bytes_map_find(&import->units, key);

	if (unit == NULL)
	{
		DurationField found = {
			field->id, source->duration_unit, lake_strdup(import->arena, import->location)
		};

		lake_array_append(import->durations, found);
	}
	if (unit == NULL)
		bytes_map_add(&import->units, key,
					  memcpy(lake_alloc(import->arena, sizeof *unit), &source->duration_unit,
							 sizeof *unit));
	else if (*unit != source->duration_unit)
		reject_field(import, field->id, "does not have the same unit of time in all files");
}

static void match_struct(FileImport *import, const LakeType *type, const NameMapping *level,
						 const ParquetField *const *sources, int count);

/* level is the name mapping of the field's children, or NULL. */
static void
match_field(FileImport *import, const LakeField *field, const NameMapping *level,
			const ParquetField *source)
{
	const LakeType *type = field->type;
	StoredColumn stored = {field, source, {.value_count = -1, .null_count = -1}};

	if (import->schema->ids == FILE_IDS_STORED && source->field_id != field->id)
		reject_field(import, field->id, "has a different field ID in the table");
	if (!is_compatible(source, type) ||
		(source->shape == PARQUET_MAP && source->child_count != type->field_count))
		reject_field(import, field->id,
					 lake_printf(import->scratch, "is not compatible with type %s",
								 lake_type_text(import->scratch, type)));
	if (source->shape == PARQUET_PRIMITIVE && source->logical != PARQUET_LOGICAL_UNKNOWN)
	{
		ReaderColumn column = {.field = field, .map = {.field = field, .source = source}};

		check_unit(import, field, source);
		column.converter = vector_converter_create(import->scratch, &column.map, false);
		if (parquet_node(source)->repeated == 0)
			stored.bounds = read_bounds(import, &column);
		check_calendar(import, &column);
	}
	if (field->required && source->optional && stored.bounds.null_count != 0)
		reject_null(import, field->id, "may contain null values");
	lake_array_append(&import->columns, stored);

	if (source->shape == PARQUET_STRUCT && type->kind == LAKE_STRUCT)
		match_struct(import, type, level, (const ParquetField *const *) source->children,
					 source->child_count);
	for (int i = 0; source->shape != PARQUET_STRUCT && i < source->child_count; i++)
	{
		const MappedName *name = level ? name_mapping_find(level, type->fields[i].name) : NULL;

		match_field(import, &type->fields[i], name ? name->children : NULL, source->children[i]);
	}
}

/* Finds a member by its name, or else by an alias in the name mapping. */
static const LakeField *
find_member(const FileImport *import, const LakeType *type, const char *name,
			const MappedName *mapped)
{
	const LakeField *alias = NULL;

	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];
		bool		is_mapped = mapped != NULL && mapped->field_id == field->id;

		if (is_mapped)
			alias = field;
		if (strcmp(field->name, name) != 0)
			continue;
		if (!is_mapped && import->schema->ids != FILE_IDS_STORED)
			reject(import, name, "stands for an earlier column in the table's name mapping");
		return field;
	}
	if (alias == NULL)
		reject(import, name, "does not exist in the table");
	return alias;
}

static bool
is_identity_source(const LakePartitionSpec *spec, int32_t field_id)
{
	lake_check_interrupts();
	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].source_id == field_id &&
			spec->fields[i].transform.kind == TRANSFORM_IDENTITY)
			return true;
	}
	return false;
}

static void
match_struct(FileImport *import, const LakeType *type, const NameMapping *level,
			 const ParquetField *const *sources, int count)
{
	for (int i = 0; i < count; i++)
	{
		const MappedName *mapped = level ? name_mapping_find(level, sources[i]->name) : NULL;
		const LakeField *field = find_member(import, type, sources[i]->name, mapped);

		lake_check_interrupts();
		if (find_column(import, field->id) != NULL)
			reject_field(import, field->id, "occurs more than once");
		if (type->fields == import->write->schema->fields)
			import->outermost = field;
		match_field(import, field, mapped ? mapped->children : NULL, sources[i]);
	}
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *field = &type->fields[i];

		if (field->required && field->initial_default == NULL &&
			find_column(import, field->id) == NULL &&
			!is_identity_source(import->write->spec, field->id))
			reject_null(import, field->id, "missing");
	}
}

/* ---- the partition ---- */

/* Of the transforms, only bucket is not monotonic.  Bounds do not cover NaN. */
static LakeValue
partition_from_bounds(const FileImport *import, const PartitionField *partition,
					  const StoredColumn *column)
{
	const LakeBounds *bounds = &column->bounds;
	const LakeType *type = column->field->type;
	LakeValue	lower = {.is_null = true};
	LakeValue	upper;

	if (column->source->logical == PARQUET_LOGICAL_UNKNOWN ||
		bounds->null_count == parquet_file_rows(import->schema->parquet))
		return lower;
	if (bounds->null_count == 0 && bounds->has_lower && value_form(type) != VALUE_FLOAT &&
		(partition->transform.kind != TRANSFORM_BUCKET ||
		 lake_value_compare(type, &bounds->lower, &bounds->upper) == 0))
	{
		transform_apply(&partition->transform, type, &bounds->lower, &lower);
		transform_apply(&partition->transform, type, &bounds->upper, &upper);
		if (lake_value_compare(partition->result_type, &lower, &upper) == 0)
			return lower;
	}
	reject_field(import, column->field->id, "may have values of more than one partition");
}

/* Readers take a missing column from its identity partition, and nowhere else. */
static LakeValue
partition_from_path(const FileImport *import, const PartitionField *partition)
{
	const LakeField *source = NULL;
	const char *key;
	LakeValue	text;
	LakeValue	value = {0};
	LakeValue	result;

	for (const char *at = import->location; hive_next_partition(import->scratch, &at, &key, &text);)
	{
		const LakeField *field = lake_schema_find_name(import->write->schema, key);

		if (field == NULL || field->id != partition->source_id)
			continue;
		source = field;
		value = hive_field_value(import->scratch, field, &text, import->location);
	}
	if (source == NULL)
		reject_field(import, partition->source_id, "determines the partition, but is missing");
	if (source->required && value.is_null)
		reject_null(import, source->id, "null");
	transform_apply(&partition->transform, source->type, &value, &result);
	return result;
}

static const LakeValue *
find_partition(const FileImport *import)
{
	const LakePartitionSpec *spec = import->write->spec;
	LakeValue  *values = lake_alloc_array(import->scratch, (size_t) spec->field_count + 1,
										  sizeof *values);
	const char *key;
	LakeValue	text;

	for (const char *at = import->location; hive_next_partition(import->scratch, &at, &key, &text);)
	{
		const LakeField *field = lake_schema_find_name(import->write->schema, key);

		if (field != NULL && find_column(import, field->id) == NULL &&
			!is_identity_source(spec, field->id))
			reject(import, key,
				   "is stored only in the path, but the table is not partitioned by it");
	}
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *partition = &spec->fields[i];
		const StoredColumn *column = find_column(import, partition->source_id);

		if (partition->transform.kind == TRANSFORM_VOID)
			values[i].is_null = true;
		else if (column != NULL)
			values[i] = partition_from_bounds(import, partition, column);
		else
			values[i] = partition_from_path(import, partition);
	}
	return partition_values_copy(import->arena, spec, values);
}

/* ---- files ---- */

/* The offsets must be strictly ascending, so they are omitted if they are not. */
static void
set_splits(LakeArena *arena, WrittenFile *file, const ParquetFile *parquet)
{
	int			count = parquet_file_row_groups(parquet);
	int64_t    *offsets = lake_alloc_array(arena, (size_t) count + 1, sizeof *offsets);

	for (int i = 0; i < count; i++)
	{
		offsets[i] = parquet_row_group_offset(parquet, i);
		if (i > 0 && offsets[i] == offsets[i - 1])
			return;
	}
	file->split_offsets = offsets;
	file->split_count = count;
}

static void
describe_file(void *arg, LakeArena *scratch, int index, const FileSchema *schema)
{
	FileImport *import = arg;
	const LakeSchema *table = import->write->schema;
	const LakeType row = {.field_count = table->field_count, .fields = table->fields};
	WrittenFile *file = lake_alloc(import->arena, sizeof *file);

	import->scratch = scratch;
	import->schema = schema;
	import->location = schema->file->location;
	lake_array_init(&import->columns, scratch);
	match_struct(import, &row, schema->mapping, schema->fields, schema->field_count);

	file->kind = WRITTEN_DATA;
	file->path = lake_strdup(import->arena, import->location);
	file->spec = import->write->spec;
	file->partition = find_partition(import);
	file->record_count = parquet_file_rows(schema->parquet);
	file->size = (int64_t) schema->file->size;
	file->content_offset = file->sort_order_id = -1;
	set_metrics(import, file);
	set_splits(import->arena, file, schema->parquet);
	import->files[index] = file;
}

const WrittenFile *const *
file_import_describe(LakeArena *arena, ObjectStore *store, const WriteOptions *write,
					 const NameMapping *mapping, FileList list, DurationFields *durations)
{
	FileImport	import = {.arena = arena, .write = write, .durations = durations};

	partition_spec_check_writable(write->spec);
	for (int i = 0; i < list.count; i++)
	{
		if (!text_is_valid(text_as_bytes(list.files[i].location)))
			lake_throw(LAKE_ERROR_ENCODING, "name of file \"%s\" is not valid UTF-8",
					   list.files[i].location);
	}
	bytes_map_init(&import.units, arena);
	import.files = lake_alloc_array(arena, (size_t) list.count, sizeof *import.files);
	footers_visit(arena, store, list, mapping, describe_file, &import);
	return import.files;
}

/* ---- duplicates ---- */

typedef struct DuplicateSearch
{
	LakeArena  *scratch;
	ObjectStore *store;
	BytesMap	paths;			/* from canonical path to location */
	const char *found;
} DuplicateSearch;

static void
check_table_file(void *arg, TableFileKind kind, const char *location, int64_t size)
{
	DuplicateSearch *search = arg;
	const char *path;

	(void) size;
	if (kind != TABLE_FILE_DATA || search->found != NULL)
		return;
	lake_arena_reset(search->scratch);
	path = lake_store_canonical(search->store, search->scratch, location);
	search->found = bytes_map_find(&search->paths, text_as_bytes(path));
}

/*
 * Files that have left the table count too.  Compaction or an update may have
 * copied their rows, and other engines delete them when they expire the
 * snapshot that removed them, even if they were added again.
 */
const char *
file_import_find_duplicate(LakeArena *arena, ObjectStore *store, const LakeTable *table,
						   const WrittenFile *const *files, int count)
{
	LakeArena  *work = lake_arena_create(arena, "imported files");
	DuplicateSearch search = {.scratch = lake_arena_create(work, "path"), .store = store};

	bytes_map_init(&search.paths, work);
	for (int i = 0; i < count && search.found == NULL; i++)
	{
		LakeBytes	path = text_as_bytes(lake_store_canonical(store, work, files[i]->path));

		lake_check_interrupts();
		if (bytes_map_find(&search.paths, path) != NULL)
			search.found = files[i]->path;
		else
			bytes_map_add(&search.paths, path, (void *) files[i]->path);
	}
	if (search.found == NULL)
		(void) table_visit_files(work, store, table, VISIT_ALL, check_table_file, &search);
	lake_arena_destroy(work);
	return search.found;
}
