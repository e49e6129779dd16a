/*
 * The columns that Hudi's metadata table indexes, and their ranges of values.
 *
 * Hudi merges the bounds of a column as Java objects, so each must be in the same wrapper
 * that Spark would give it.  Version 2 of the index, from Hudi 1.1, also records the type.
 */
#include <math.h>
#include <stdlib.h>

#include "base/decimal.h"
#include "base/sort.h"
#include "base/text.h"
#include "hudi/write/hudi_column_ranges.h"
#include "io/file.h"

#define MAX_DEFINITION_BYTES ((size_t) 16 << 20)

/* The precision of decimal bounds in version 1 of an index */
#define WRAPPED_PRECISION	30

/* 0001-01-01.  Version 1 passes dates through java.sql.Date, which drops the era. */
#define FIRST_DATE			(-719162)

/* This exceeds any string that consists of assigned characters. */
#define LAST_STRING			"\xf4\x8f\xbf\xbf\xf4\x8f\xbf\xbf"

/* The wrapper of each type in version 2, and its position in Hudi's enum ValueType. */
static const struct
{
	BoundWrapper wrapper;
	int			ordinal;
}			bound_types[] =

{
	[LAKE_BOOLEAN] = {WRAP_BOOLEAN, 2},
	[LAKE_INT] = {WRAP_INT, 3},
	[LAKE_LONG] = {WRAP_LONG, 4},
	[LAKE_FLOAT] = {WRAP_FLOAT, 5},
	[LAKE_DOUBLE] = {WRAP_DOUBLE, 6},
	[LAKE_STRING] = {WRAP_STRING, 7},
	[LAKE_BINARY] = {WRAP_BYTES, 8},
	[LAKE_UUID] = {WRAP_BYTES, 8},
	[LAKE_DECIMAL] = {WRAP_BYTES, 10},
	[LAKE_DATE] = {WRAP_INT, 12},
	[LAKE_TIMESTAMPTZ] = {WRAP_LONG, 16},
	[LAKE_TIMESTAMP] = {WRAP_LONG, 19},
	[LAKE_MAP] = {WRAP_NULL, 0}
};

/* ---- indexed columns ---- */

/* Finds a member of a struct, at any depth, by its dotted path. */
static const ParquetField *
find_member(const ParquetField *const *fields, int count, const char *path)
{
	size_t		len = strcspn(path, ".");

	lake_check_interrupts();
	for (int i = 0; i < count; i++)
	{
		if (strncmp(fields[i]->name, path, len) != 0 || fields[i]->name[len] != '\0')
			continue;
		if (path[len] == '\0')
			return fields[i];
		if (fields[i]->shape == PARQUET_STRUCT)
			return find_member((const ParquetField *const *) fields[i]->children,
							   fields[i]->child_count, path + len + 1);
	}
	return NULL;
}

/* Ignores a column that has been dropped, or whose type Hudi does not index. */
static void
add_column(IndexedColumns *columns, const HudiSchema *schema, const char *name)
{
	const LakeField *field = lake_schema_find_path(&schema->schema, name);
	const ParquetField *declared = find_member((const ParquetField *const *)
											   schema->declared->children,
											   schema->declared->child_count, name);
	IndexedColumn column = {.name = name, .field = field};
	LakeTypeKind kind;

	if (field == NULL || (declared == NULL && strchr(name, '.') != NULL))
		return;
	kind = field->type->kind;
	column.wrapper = bound_types[kind].wrapper;
	column.ordinal = bound_types[kind].ordinal;
	if (!columns->has_value_types && kind == LAKE_DATE)
		column.wrapper = WRAP_DATE;
	if (!columns->has_value_types && kind == LAKE_DECIMAL)
		column.wrapper = field->type->scale <= HUDI_WRAPPED_SCALE ? WRAP_DECIMAL : WRAP_NULL;
	if (column.wrapper != WRAP_NULL)
		lake_array_append(&columns->list, column);
}

/* Returns the definition of the statistics, which both partitions share, or NULL. */
static LakeJson *
read_definition(LakeArena *arena, ObjectStore *store, const HudiTable *head)
{
	const char *path = properties_get(head->config->properties,
									  "hoodie.table.index.defs.path");
	const char *location = lake_printf(arena, "%s/%s", head->base.location,
									   path != NULL ? path : ".hoodie/.index_defs/index.json");
	InputFile  *file = lake_file_find(store, arena, location);
	LakeJson   *indexes;

	if (file == NULL || file->size == 0)
		return NULL;
	indexes = json_get(json_parse(arena,
								  lake_file_read_all(file, arena, MAX_DEFINITION_BYTES),
								  "Hudi index definition"), "indexDefinitions");
	return json_find(indexes, json_find(indexes, "column_stats") != NULL ? "column_stats" :
					 "partition_stats");
}

/* Before Hudi 1.0, the table does not record the columns, and by default all are indexed. */
IndexedColumns
hudi_indexed_columns(LakeArena *arena, ObjectStore *store, const HudiTable *head,
					 const HudiUpdates *updates)
{
	LakeJson   *definition = read_definition(arena, store, head);
	const char *version = definition == NULL ? NULL : json_find_string(definition, "version");
	IndexedColumns columns;
	HudiSchemas schemas;
	HudiSchema	schema;
	LakeJson   *names;

	if (version != NULL && strcmp(version, "V1") != 0 && strcmp(version, "V2") != 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "version \"%s\" of Hudi's metadata partition \"column_stats\" is not supported",
				   version);

	/* Field ids depend on the version of the table that the files were written to. */
	hudi_schemas_init(&schemas, arena, head->config);
	schema = *hudi_schemas_add(&schemas, updates->schema);
	schema.schema = *updates->file_schema;
	lake_array_init(&columns.list, arena);
	columns.has_new_schema = version != NULL || head->config->version >= 9;
	columns.has_value_types = version == NULL ? head->config->version >= 9 :
		strcmp(version, "V2") == 0;
	if (definition == NULL)
	{
		for (int i = 0; i < schema.schema.field_count; i++)
			add_column(&columns, &schema, schema.schema.fields[i].name);
		return columns;
	}
	names = json_get(definition, "sourceFields");
	for (size_t i = 0; i < json_array_count(names, "indexed columns"); i++)
	{
		LakeBytes	name = json_string(json_array_at(names, i), "indexed column");

		add_column(&columns, &schema, lake_strndup(arena, (const char *) name.data, name.len));
	}
	return columns;
}

/* ---- ranges ---- */

/*
 * Hudi merges strings in UTF-16 order, but Spark compares them in UTF-8 order.  The two differ
 * from U+E000 on, so a bound is cut off before such a character, unless that is its first.
 */
static void
shorten_string(LakeArena *arena, const LakeType *type, LakeValue *bound, bool is_upper)
{
	LakeBytes	prefix = {bound->bytes.data, 0};
	LakeValue	shorter;

	while (prefix.len < bound->bytes.len && prefix.data[prefix.len] < 0xee)
		prefix.len++;
	if (prefix.len > 0 &&
		lake_value_truncate_bound(arena, type, bound, (int) text_code_points(prefix), is_upper,
								  &shorter))
		*bound = shorter;
}

bool
hudi_range_of_file(LakeArena *arena, const HudiWrittenFile *file, const IndexedColumn *column,
				   ColumnRange *range)
{
	const LakeType *type = column->field->type;
	const ColumnMetrics *metrics = file->metric_count == 0 ? NULL :
		bsearch(&column->field->id, file->metrics, (size_t) file->metric_count, sizeof *metrics,
				compare_int32);
	int64_t		nan_count;

	*range = (ColumnRange) {.bounds = {{.is_null = true}, {.is_null = true}}};
	if (metrics == NULL)
		return file->rows == 0;
	range->value_count = metrics->value_count;
	range->null_count = metrics->null_count;
	range->size = metrics->size;
	nan_count = metrics->nan_count > 0 ? metrics->nan_count : 0;
	for (int i = 0; i < 2 && metrics->value_count > metrics->null_count; i++)
	{
		LakeValue  *bound = &range->bounds[i];
		LakeBytes	bytes = i == 0 ? metrics->lower : metrics->upper;

		/* Spark puts NaN above all numbers, but overlooks a bound that is NaN. */
		if (nan_count > 0 && (i == 1 || metrics->null_count + nan_count == metrics->value_count))
			*bound = (LakeValue) {.d = (double) INFINITY};
		else if (bytes.data == NULL || !lake_value_from_bound(type, bytes, bound))
			return false;
		bound->is_null = false;
		if (type->kind == LAKE_STRING)
			shorten_string(arena, type, bound, i == 1);
		if (column->wrapper == WRAP_DATE && bound->i < FIRST_DATE)
			bound->i = FIRST_DATE;
		if (column->wrapper == WRAP_DECIMAL &&
			!decimal_fits(bound->decimal, WRAPPED_PRECISION - HUDI_WRAPPED_SCALE + type->scale))
			return false;
	}
	return true;
}

void
hudi_range_widen(const LakeType *type, ColumnRange *range, const ColumnRange *other)
{
	for (int i = 0; i < 2 && !other->bounds[i].is_null; i++)
	{
		if (range->bounds[i].is_null ||
			(lake_value_compare(type, &other->bounds[i], &range->bounds[i]) < 0) == (i == 0))
			range->bounds[i] = other->bounds[i];
	}
	range->value_count += other->value_count;
	range->null_count += other->null_count;
	range->size += other->size;
}

/*
 * After a type promotion, the earlier record can have another wrapper.  Hudi cannot merge
 * the two, and every query and compaction would fail.  We therefore replace it with a range
 * that excludes nothing, until Spark's next write to the partition computes a tight one.
 */
void
hudi_range_allow_for_evolution(const IndexedColumn *column, const FileSchema *newest,
							   ColumnRange *range)
{
	const ParquetField *stored = find_member(newest->fields, newest->field_count, column->name);
	LakeTypeKind kind = column->field->type->kind;
	LakeValue  *bounds = range->bounds;

	if (stored == NULL)
		range->is_tight = false;
	else if (kind == LAKE_LONG && stored->physical != PARQUET_INT64)
	{
		range->is_tight = true;
		bounds[0] = (LakeValue) {.i = INT64_MIN};
		bounds[1] = (LakeValue) {.i = INT64_MAX};
	}
	else if ((kind == LAKE_FLOAT && stored->physical != PARQUET_FLOAT) ||
			 (kind == LAKE_DOUBLE && stored->physical != PARQUET_DOUBLE))
	{
		range->is_tight = true;
		bounds[0] = (LakeValue) {.d = -(double) INFINITY};
		bounds[1] = (LakeValue) {.d = (double) INFINITY};
	}
	else if ((kind == LAKE_STRING || kind == LAKE_BINARY) &&
			 (stored->layout != VECTOR_BYTES ||
			  (kind == LAKE_BINARY) != (stored->logical == PARQUET_LOGICAL_NONE)))
	{
		range->is_tight = true;
		bounds[0] = (LakeValue) {.bytes = text_as_bytes("")};
		bounds[1] = (LakeValue) {.bytes = text_as_bytes(kind == LAKE_STRING ? LAST_STRING :
														"\xff\xff\xff\xff\xff\xff\xff\xff")};
	}
	else
		return;

	/* The earlier files may have both NULLs and other values. */
	range->null_count++;
	range->value_count += 2;
}
