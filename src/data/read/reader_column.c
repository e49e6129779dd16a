/*
 * Supplies the vectors and bounds of one column of a scan task.
 *
 * A column is read from the file, is constant (such as a partition value or a
 * default), or is computed from the row position. For row lineage columns, a
 * value stored in the file overrides the computed one. Iceberg spec, "Column
 * Projection", "Reserved Field IDs", "Row Lineage".
 */
#include "base/text.h"
#include "compute/hive_partition.h"
#include "compute/transform.h"
#include "data/column/variant_group.h"
#include "data/read/reader_column.h"
#include "data/read/task_reader.h"
#include "parquet/format/parquet_stats.h"
#include "runtime/assertion.h"
#include "types/batch.h"
#include "types/value.h"

#include <stdckdint.h>
#include <string.h>

static void
map_string(ColumnMap *map, const LakeField *field, const char *text)
{
	LakeValue	value = {.bytes = text_as_bytes(text)};

	column_map_constant(map, field, &value);
}

static void
map_number(ColumnMap *map, const LakeField *field, int64_t number)
{
	LakeValue	value = {.i = number};

	column_map_constant(map, field, &value);
}

static void
map_null(ColumnMap *map, const LakeField *field)
{
	LakeValue	value = {.is_null = true};

	column_map_constant(map, field, &value);
}

static void
number_rows(ReaderColumn *column, int64_t first, int step)
{
	column->is_numbered = true;
	column->first_number = first;
	column->step = step;
}

/*
 * Maps _row_id or _last_updated_sequence_number. Both are NULL if the file has
 * no first row ID.  An uncommitted file has none yet, but the values that it
 * stores for updated rows must survive further changes.
 */
static void
map_lineage(ReaderColumn *column, LakeArena *arena, const FileSchema *schema,
			const ScanTask *task, int64_t first, int step)
{
	if (task->first_row_id >= 0)
		number_rows(column, first, step);
	if ((task->first_row_id < 0 && task->sequence_number != UNCOMMITTED_SEQUENCE) ||
		!column_map_resolve(&column->map, arena, schema, column->field))
		map_null(&column->map, column->field);
}

/* Maps kinds whose LakeValues are interchangeable to the same number. */
static int
value_family(const LakeType *type)
{
	switch (type->kind)
	{
		case LAKE_INT:
			return LAKE_LONG;
		case LAKE_FLOAT:
			return LAKE_DOUBLE;
		case LAKE_STRING:
			return LAKE_BINARY;
		case LAKE_TIMESTAMPTZ:
			return LAKE_TIMESTAMP;
		case LAKE_TIMESTAMPTZ_NS:
			return LAKE_TIMESTAMP_NS;
		case LAKE_BOOLEAN:
		case LAKE_LONG:
		case LAKE_DOUBLE:
		case LAKE_DECIMAL:
		case LAKE_DATE:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMP_NS:
		case LAKE_UUID:
		case LAKE_FIXED:
		case LAKE_BINARY:
		case LAKE_UNKNOWN:
		case LAKE_VARIANT:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
		case LAKE_UNSUPPORTED:
		case LAKE_STRUCT:
		case LAKE_LIST:
		case LAKE_MAP:
			break;
	}
	return (int) type->kind;
}

/*
 * Partition values have the column's current type, which can differ from its
 * type in the schema being read. The promotions that Iceberg allows for the
 * source of an identity partition need no conversion; reject other changes.
 */
static void
check_partition_type(const LakeField *field, const LakeType *type)
{
	if (value_family(type) != value_family(field->type) ||
		(type->kind == LAKE_DECIMAL && type->scale != field->type->scale))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot read field \"%s\" from a partition value of a different type",
				   field->name);
}

/* Maps field to its identity partition value. Returns false if it has none. */
static bool
map_partition(ColumnMap *map, LakeArena *arena, const LakeField *field, const ScanTask *task)
{
	const LakePartitionSpec *spec = task->spec;

	if (spec == NULL || task->partition == NULL ||
		vector_layout_width(lake_type_layout(field->type)) == 0)
		return false;
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *partition = &spec->fields[i];
		LakeValue	value = task->partition[i];

		if (partition->source_id != field->id ||
			partition->transform.kind != TRANSFORM_IDENTITY ||
			partition->result_type == NULL)
			continue;
		if (partition->is_text)
			value = hive_field_value(arena, field, &task->partition[i], task->path);
		else if (!value.is_null)
			check_partition_type(field, partition->result_type);
		column_map_constant(map, field, &value);
		return true;
	}
	return false;
}

/*
 * Maps a member of a struct.  If the file stores it, its definition levels also
 * tell where the struct is NULL.  A default value applies only where the struct
 * is not, so in that case the struct must be read.  The same goes for an Avro
 * file, whose decoder returns only top-level columns.
 */
static void
map_member(ReaderColumn *column, LakeArena *arena, const FileSchema *schema)
{
	ColumnMap	root;
	const ColumnMap *member = &root;

	if (!column_map_resolve(&root, arena, schema, column->root))
	{
		if (column->root->initial_default == NULL)
		{
			map_null(&column->map, column->field);
			return;
		}
		column_map_absent(&root, arena, column->root);
	}
	/* A struct that has its default is not mapped member by member. */
	while (member->field->id != column->field->id && member->child_count > 0)
		member = &member->children[lake_fields_find_member(member->field->type->fields,
														   member->field->type->field_count,
														   column->field->id)];
	column->is_extracted = !member->is_null && (member->source == NULL || schema->avro != NULL);
	if (column->is_extracted)
	{
		column->map = root;
		column->member_nulls = lake_alloc_raw(arena, BATCH_MAX_ROWS);
		return;
	}
	column->map = *member;
	column->map.field = column->field;
}

static void
map_column(ReaderColumn *column, LakeArena *arena, const FileSchema *schema,
		   const ScanTask *task)
{
	const LakeField *field = column->field;
	ColumnMap  *map = &column->map;

	switch (field->id)
	{
		case LAKE_FIELD_FILE:
			map_string(map, field, task_file_path(task));
			break;
		case LAKE_FIELD_POS:
			map_null(map, field);
			number_rows(column, schema->first_position, 1);
			break;
		case LAKE_FIELD_SPEC_ID:
			map_number(map, field, task->spec == NULL ? 0 : task->spec->id);
			break;
		case LAKE_FIELD_ROW_ID:
			map_lineage(column, arena, schema, task, task->first_row_id, 1);
			break;
		case LAKE_FIELD_SEQUENCE:
			map_lineage(column, arena, schema, task, task->sequence_number, 0);
			break;
		default:
			if (field->variant_path != NULL)
				column->path_reader = path_reader_map(map, arena, schema, field);
			else if (column->root != NULL)
				map_member(column, arena, schema);
			else if (!column_map_resolve(map, arena, schema, field) &&
					 !map_partition(map, arena, field, task))
				column_map_absent(map, arena, field);
	}
}

void
reader_column_begin(ReaderColumn *column, LakeArena *arena,
					const FileSchema *schema, const ScanTask *task,
					bool truncate_nanoseconds)
{
	map_column(column, arena, schema, task);
	if (column->path_reader != NULL)
	{
		column->source_count = path_reader_sources(column->path_reader, column->sources);
		return;
	}
	if (schema->avro != NULL && column->map.source != NULL)
	{
		column->avro = schema->avro;
		avro_rows_project(schema->avro, column->map.position);
	}
	else if (column->map.source != NULL)
		column->sources[column->source_count++] = column->map.source;
	column->converter = vector_converter_create(arena, &column->map,
												truncate_nanoseconds);
	vector_converter_set_calendar(column->converter, schema->parquet);
	if (column->is_numbered)
		column->numbers = lake_alloc_array(arena, BATCH_MAX_ROWS,
										   sizeof(int64_t));
}

/* ---- bounds ---- */

static void
constant_bounds(const ReaderColumn *column, LakeBounds *bounds)
{
	const LakeValue *value = &column->map.constant;

	if (column->map.is_null)
	{
		bounds->null_count = bounds->value_count;
		return;
	}
	bounds->null_count = 0;
	if (bounds->nan_count < 0)
		bounds->nan_count = value->d != value->d ? bounds->value_count : 0;
	if (bounds->nan_count > 0)
		return;
	bounds->has_lower = bounds->has_upper = true;
	bounds->lower = bounds->upper = *value;
}

/* Computes the bounds of a numbered column; they stay unknown on overflow. */
static void
number_bounds(const ReaderColumn *column, int64_t first_row,
			  LakeBounds *bounds)
{
	int64_t		lower;
	int64_t		upper;

	bounds->null_count = 0;
	if (ckd_mul(&lower, first_row, column->step) ||
		ckd_add(&lower, lower, column->first_number) ||
		ckd_mul(&upper, bounds->value_count - 1, column->step) ||
		ckd_add(&upper, lower, upper))
		return;
	bounds->has_lower = bounds->has_upper = true;
	bounds->lower.i = lower;
	bounds->upper.i = upper;
}

void
reader_bounds_unknown(const LakeType *type, int64_t rows, LakeBounds *bounds)
{
	memset(bounds, 0, sizeof *bounds);
	bounds->value_count = rows;
	bounds->null_count = -1;
	bounds->nan_count = value_form(type) == VALUE_FLOAT ? -1 : 0;
}

/* Borrows the bytes of the statistics.  A bound that does not fit the type stays unknown. */
static void
bounds_from_statistics(const ReaderColumn *column, const ParquetStatistics *statistics,
					   LakeBounds *bounds)
{
	bounds->value_count = statistics->value_count;
	bounds->null_count = statistics->null_count;
	if (statistics->has_min)
		bounds->has_lower =
			vector_converter_value(column->converter, &statistics->bounds, 0, &bounds->lower) &&
			vector_converter_is_indexed(column->converter, &bounds->lower);
	if (statistics->has_max)
		bounds->has_upper =
			vector_converter_value(column->converter, &statistics->bounds, 1, &bounds->upper) &&
			vector_converter_is_indexed(column->converter, &bounds->upper);
}

/* Uses the statistics of the whole row group, which cover any part of it. */
static void
stored_bounds(const ReaderColumn *column, LakeArena *arena,
			  const FileSchema *schema, int row_group, LakeBounds *bounds)
{
	ParquetStatistics statistics;

	parquet_statistics_get(schema->parquet, arena, row_group,
						   column->map.source, &statistics);
	bounds_from_statistics(column, &statistics, bounds);
}

bool
reader_column_bounds(const ReaderColumn *column, LakeArena *arena,
					 const FileSchema *schema, int row_group,
					 int64_t first_row, LakeBounds *bounds)
{
	if (vector_layout_width(lake_type_layout(column->map.field->type)) == 0)
		return false;
	if (column->is_numbered)
	{
		/* Stored values can lie outside the computed range. */
		if (column->map.source != NULL)
			return false;
		number_bounds(column, first_row, bounds);
	}
	else if (column->map.source == NULL)
		constant_bounds(column, bounds);
	else
		stored_bounds(column, arena, schema, row_group, bounds);
	return true;
}

bool
reader_column_may_be_null(const ReaderColumn *column, LakeArena *arena, const FileSchema *schema,
						  int row_group)
{
	const ParquetField *source = column->map.source;
	ParquetStatistics statistics;

	if (source == NULL || schema->parquet == NULL || column->is_extracted)
		return true;
	if (column->field->type->kind == LAKE_VARIANT)
		source = source->children[variant_metadata_index(source)];
	if (source->shape != PARQUET_PRIMITIVE)
		return true;
	parquet_statistics_get(schema->parquet, arena, row_group, source, &statistics);
	return statistics.null_count != 0;
}

const ParquetField *
reader_column_indexed(const ReaderColumn *column)
{
	return column->is_numbered || column->is_extracted ? NULL : column->map.source;
}

ParquetPageIndex *
reader_column_page_bounds(const ReaderColumn *column, LakeArena *arena, const FileSchema *schema,
						  int row_group, LakeBounds **pages)
{
	const ParquetField *source = reader_column_indexed(column);
	ParquetPageIndex *index = source == NULL ? NULL :
		parquet_page_index_read(schema->parquet, arena, row_group, source);
	int			count;

	if (index == NULL)
		return NULL;
	count = parquet_page_index_count(index);
	*pages = lake_alloc_array(arena, (size_t) count, sizeof **pages);
	for (int i = 0; i < count; i++)
	{
		ParquetStatistics statistics;

		parquet_page_index_statistics(index, arena, i, &statistics);
		reader_bounds_unknown(column->field->type, 0, &(*pages)[i]);
		bounds_from_statistics(column, &statistics, &(*pages)[i]);
	}
	return index;
}

/* ---- vectors ---- */

/*
 * Reads count rows from start, first skipping the rows of earlier batches that did not load this
 * Parquet column.  Another column of the task may have read them already.
 */
static const LakeVector *
read_stored(ParquetReader *parquet, int column, uint64_t start, uint32_t count)
{
	uint64_t	passed = parquet_reader_position(parquet, column);

	if (passed > start)
	{
		lake_assert(passed == start + count);
		return parquet_reader_last(parquet, column);
	}
	if (passed < start)
		parquet_reader_skip(parquet, column, start - passed);
	return parquet_reader_read(parquet, column, count);
}

/* The batch from which a PathReader reads its sources */
typedef struct SourceBatch
{
	const ReaderColumn *column;
	ParquetReader *parquet;
	uint64_t	start;
	uint32_t	count;
} SourceBatch;

/* Implements SourceReader; arg is a SourceBatch. */
static const LakeVector *
read_source(void *arg, int source)
{
	const SourceBatch *batch = arg;

	return read_stored(batch->parquet, batch->column->parquet_columns[source], batch->start,
					   batch->count);
}

/* Computes a numbered column, preferring non-NULL stored values. */
static const LakeVector *
number_vector(ReaderColumn *column, const LakeVector *stored,
			  int64_t first_row, uint32_t count)
{
	uint64_t	step = (uint64_t) column->step;
	uint64_t	first = (uint64_t) column->first_number +
		(uint64_t) first_row * step;

	for (uint32_t i = 0; i < count; i++)
		column->numbers[i] = (int64_t) (first + i * step);
	for (uint32_t i = 0; column->map.source != NULL && i < count; i++)
		if (!vector_is_null(stored, i))
			column->numbers[i] = *(const int64_t *) vector_value(stored, i);
	column->synthesized.layout = VECTOR_I64;
	column->synthesized.count = count;
	column->synthesized.values = column->numbers;
	return &column->synthesized;
}

bool
reader_column_extract(ReaderColumn *column, const LakeField *root, const LakeVector *vector,
					  uint32_t count)
{
	memset(column->member_nulls, 0, count);
	for (const LakeField *field = root;;)
	{
		int			index;

		for (uint32_t i = 0; vector->nulls != NULL && i < count; i++)
			column->member_nulls[i] |= vector->nulls[i];
		if (field->id == column->field->id)
			break;
		index = lake_fields_find_member(field->type->fields, field->type->field_count,
										column->field->id);
		if (index < 0)
			return false;
		field = &field->type->fields[index];
		vector = vector->children[index];
	}
	column->synthesized = *vector;
	column->synthesized.nulls = column->member_nulls;
	column->vector = &column->synthesized;
	return true;
}

static bool
has_layout_of(const LakeVector *vector, const LakeType *type)
{
	if (vector->layout != lake_type_layout(type) ||
		vector->child_count < (uint32_t) type->field_count)
		return false;
	for (int i = 0; i < type->field_count; i++)
	{
		if (!has_layout_of(vector->children[i], type->fields[i].type))
			return false;
	}
	return true;
}

void
reader_column_check(const ReaderColumn *column)
{
	if (!has_layout_of(column->vector, column->field->type))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot read column \"%s\" of these rows, because its type has changed",
				   column->field->name);
}

void
reader_column_load(ReaderColumn *column, ParquetReader *parquet,
				   int64_t group_first, int64_t start, uint32_t count)
{
	const LakeVector *vector = NULL;

	if (column->path_reader != NULL)
	{
		SourceBatch batch = {column, parquet, (uint64_t) start, count};

		column->vector = path_reader_load(column->path_reader, read_source, &batch, count);
		return;
	}
	if (column->source_count > 0)
		vector = read_stored(parquet, column->parquet_columns[0], (uint64_t) start, count);
	else if (column->avro != NULL)
		vector = avro_rows_column(column->avro, column->map.position);
	vector = vector_converter_load(column->converter, vector, count);
	if (column->is_numbered)
		vector = number_vector(column, vector, group_first + start, count);
	if (column->is_extracted)
		(void) reader_column_extract(column, column->root, vector, count);
	else
		column->vector = vector;
	reader_column_check(column);
}
