/*
 * Conversion of Parquet writer statistics to the metrics stored in manifests.
 *
 * Each column's metrics mode (write.metadata.metrics.*) determines whether it
 * gets counts and bounds, and whether the bounds are truncated.  Fields
 * inside lists and maps get only a size.
 *
 * Iceberg spec, "Manifests", "Binary single-value serialization".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "data/write/file_metrics.h"
#include "parquet/format/parquet.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"

const ColumnWriteOptions *
write_options_column(const WriteOptions *write, int32_t field_id)
{
	int			at = LOWER_BOUND(int, i, write->column_count,
								 write->columns[i].field_id < field_id);

	if (at < write->column_count && write->columns[at].field_id == field_id)
		return &write->columns[at];
	return NULL;
}

/* Extracts the lower (which = 0) or upper (1) bound as a LakeValue. */
static void
bound_value(const LakeType *type, const LakeVector *bounds, uint32_t which,
			LakeValue *value)
{
	const void *slot = vector_value(bounds, which);

	/* Decimals of up to nine digits are narrower in the file than in vectors. */
	if (type->kind == LAKE_DECIMAL && bounds->layout == VECTOR_I32)
		*value = (LakeValue) {.decimal = *(const int32_t *) slot};
	else
		lake_value_from_slot(type, slot, value);
}

/* Serializes a bound into arena, so that it outlives the Parquet writer. */
static LakeBytes
copy_bound(LakeArena *arena, const LakeType *type, const LakeValue *value)
{
	LakeBytes	bytes = lake_value_to_bound(arena, type, value);

	return bytes_copy(arena, bytes);
}

void
file_metrics_set_bounds(LakeArena *arena, ColumnMetrics *metrics, const LakeType *type,
						const ColumnWriteOptions *options, LakeValue lower, LakeValue upper)
{
	if (type->kind == LAKE_UUID && uuid_bounds_change_sign(lower.bytes, upper.bytes))
		return;
	if (options->metrics == METRICS_FULL ||
		lake_value_truncate_bound(arena, type, &lower, options->width, false,
								  &lower))
		metrics->lower = copy_bound(arena, type, &lower);
	if (options->metrics == METRICS_FULL ||
		lake_value_truncate_bound(arena, type, &upper, options->width, true,
								  &upper))
		metrics->upper = copy_bound(arena, type, &upper);
}

/* Is the field nested in a list or a map? */
static bool
is_in_list(const ParquetField *field)
{
	for (; field != NULL; field = field->parent)
	{
		if (field->shape == PARQUET_LIST || field->shape == PARQUET_MAP)
			return true;
	}
	return false;
}

/* Fills in one column's metrics; returns false if it should have none. */
static bool
set_column(LakeArena *arena, ColumnMetrics *metrics, const WriteOptions *write,
		   const ParquetLeafTotals *totals)
{
	const ParquetField *leaf = totals->field;
	const ColumnWriteOptions *options = write_options_column(write,
															 leaf->field_id);
	const LakeField *field = lake_schema_find_id(write->file_schema != NULL ? write->file_schema :
												 write->schema, leaf->field_id);
	bool		has_nan = leaf->layout == VECTOR_F32 ||
		leaf->layout == VECTOR_F64;

	if (options == NULL || options->metrics == METRICS_NONE || field == NULL)
		return false;
	memset(metrics, 0, sizeof *metrics);
	metrics->field_id = leaf->field_id;
	metrics->size = totals->size;
	metrics->value_count = metrics->null_count = metrics->nan_count = -1;
	if (is_in_list(leaf))
		return true;
	metrics->value_count = totals->value_count;
	metrics->null_count = totals->null_count;
	if (has_nan)
		metrics->nan_count = totals->nan_count;
	if (totals->has_bounds && options->metrics != METRICS_COUNTS)
	{
		LakeValue	lower;
		LakeValue	upper;

		bound_value(field->type, &totals->bounds, 0, &lower);
		bound_value(field->type, &totals->bounds, 1, &upper);
		file_metrics_set_bounds(arena, metrics, field->type, options, lower, upper);
	}
	return true;
}

void
file_totals_set(LakeArena *arena, WrittenFile *file,
				const ParquetTotals *totals)
{
	int64_t    *offsets = lake_alloc_array(arena, (size_t)
										   totals->row_group_count + 1,
										   sizeof *offsets);

	file->record_count = totals->row_count;
	file->size = totals->size;
	for (int i = 0; i < totals->row_group_count; i++)
		offsets[i] = totals->row_group_offsets[i];
	file->split_count = totals->row_group_count;
	file->split_offsets = offsets;
}

void
file_metrics_set(LakeArena *arena, WrittenFile *file,
				 const WriteOptions *write, const ParquetTotals *totals)
{
	ColumnMetrics *metrics = lake_alloc_array(arena,
											  (size_t) totals->leaf_count + 1,
											  sizeof *metrics);

	file_totals_set(arena, file, totals);
	for (int i = 0; i < totals->leaf_count; i++)
		file->metric_count += set_column(arena, &metrics[file->metric_count],
										 write, &totals->leaves[i]);
	lake_sort(metrics, (size_t) file->metric_count, sizeof *metrics,
			  compare_int32);
	file->metrics = metrics;
}
