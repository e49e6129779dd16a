/*
 * Comparing the column metrics of a data file with its partition.
 *
 * Writers record the exact minimum and maximum of numbers and times, so both must belong to the
 * partition.  They may truncate the bounds of strings and binary values.  Without bounds, we read
 * the first rows: DuckDB 1.5 records none for a UUID, and puts it into the wrong bucket.
 */
#include <math.h>
#include <string.h>

#include "data/read/task_reader.h"
#include "iceberg/inspect/partition_check.h"
#include "iceberg/manifest/avro_field.h"
#include "io/file.h"

static bool
belongs(const PartitionField *field, const LakeValue *bound, const LakeValue *partition)
{
	LakeValue	value;

	transform_apply(&field->transform, field->source_type, bound, &value);
	return lake_value_compare(field->result_type, &value, partition) == 0;
}

static bool
is_prefix(LakeBytes prefix, LakeBytes value)
{
	return prefix.len == 0 ||
		(prefix.len <= value.len && memcmp(prefix.data, value.data, prefix.len) == 0);
}

/* Truncation leaves a prefix of the minimum, and increments the end of a prefix of the maximum. */
static bool
fits_truncated(const PartitionField *field, const LakeBounds *bounds, const LakeValue *partition)
{
	LakeBytes	stem = bounds->upper.bytes;

	if (!belongs(field, &bounds->lower, partition) &&
		!is_prefix(bounds->lower.bytes, partition->bytes))
		return false;
	if (belongs(field, &bounds->upper, partition))
		return true;
	if (lake_value_compare(field->result_type, &bounds->upper, partition) < 0)
		return false;

	/* A value that fits into one bound fits into the other. */
	if (field->transform.kind == TRANSFORM_IDENTITY && belongs(field, &bounds->lower, partition))
		return false;

	/* Remove the last character.  In binary, the increment can carry. */
	while (stem.len > 0 && (stem.data[--stem.len] & 0xc0) == 0x80)
		;
	return field->source_type->kind != LAKE_STRING || is_prefix(stem, partition->bytes);
}

static bool
fits(const PartitionField *field, const LakeBounds *bounds, const LakeValue *partition)
{
	const LakeType *type = field->source_type;

	if (partition->is_null)
		return bounds->null_count < 0 || bounds->null_count >= bounds->value_count;
	if (bounds->null_count > 0)
		return false;
	if (value_form(type) == VALUE_FLOAT && isnan(partition->d))
		return bounds->nan_count < 0 || bounds->nan_count >= bounds->value_count;
	if (bounds->nan_count > 0)
		return false;
	if (!bounds->has_lower || !bounds->has_upper)
		return true;
	if (value_form(type) != VALUE_BYTES)
		return belongs(field, &bounds->lower, partition) &&
			belongs(field, &bounds->upper, partition);
	if (field->transform.kind != TRANSFORM_BUCKET)
		return fits_truncated(field, bounds, partition);

	/* The hash of a truncated bound says nothing, but equal bounds are exact. */
	return lake_value_compare(type, &bounds->lower, &bounds->upper) != 0 ||
		belongs(field, &bounds->lower, partition);
}

/* Does a field's partition value fit the first batch of a file?  True if we cannot read that. */
static bool
first_rows_fit(LakeArena *arena, ObjectStore *store, const LakeTable *table, const ScanTask *task,
			   int index)
{
	const PartitionField *field = &task->spec->fields[index];
	const LakeField *column = NULL;
	TaskReaderOptions options = {
		.store = store, .schema = table->schema, .column_count = 1, .columns = &column,
		.name_mapping = table->name_mapping, .truncate_nanoseconds = true
	};
	TaskReader *rows;
	LakeBatch	batch;

	for (int i = 0; i < table->schema->field_count; i++)
	{
		if (table->schema->fields[i].id == field->source_id)
			column = &table->schema->fields[i];
	}
	if (column == NULL || !lake_primitive_equal(column->type, field->source_type) ||
		!lake_store_allows(store, arena, lake_store_canonical(store, arena, task->path)) ||
		lake_file_find(store, arena, task->path) == NULL)
		return true;
	rows = task_reader_create(arena, &options);
	task_reader_begin(rows, task);
	if (!task_reader_next(rows, &batch))
		return true;
	for (uint32_t i = 0; i < batch.selected_count; i++)
	{
		const LakeVector *values = task_reader_column(rows, 0);
		LakeValue	value = {0};

		if (vector_is_null(values, batch.selection[i]))
			return false;
		lake_value_from_slot(column->type, vector_value(values, batch.selection[i]), &value);
		if (!belongs(field, &value, &task->partition[index]))
			return false;
	}
	return true;
}

const PartitionField *
partition_find_contradiction(LakeArena *arena, ObjectStore *store, const LakeTable *table,
							 ManifestReader *reader, const ManifestEntry *entry)
{
	const ScanTask task = {
		.path = lake_strndup(arena, (const char *) entry->path.data, entry->path.len),
		.record_count = entry->record_count,
		.size = entry->size,
		.spec = manifest_reader_spec(reader),
		.partition = manifest_reader_partition(reader, arena),
		.first_row_id = -1
	};

	for (int i = 0; i < task.spec->field_count; i++)
	{
		const PartitionField *field = &task.spec->fields[i];
		TransformKind kind = field->transform.kind;
		LakeBounds	bounds;
		bool		has_metrics;

		if (field->source_type == NULL || field->result_type == NULL || kind == TRANSFORM_VOID ||
			kind == TRANSFORM_UNKNOWN)
			continue;
		has_metrics = manifest_reader_recorded_bounds(reader, field->source_id, field->source_type,
													  &bounds);
		if (has_metrics && !fits(field, &bounds, &task.partition[i]))
			return field;
		if ((has_metrics && bounds.has_lower && bounds.has_upper) || kind == TRANSFORM_IDENTITY ||
			task.partition[i].is_null || !avro_field_is_word(entry->format, "parquet"))
			continue;
		if (!first_rows_fit(arena, store, table, &task, i))
			return field;
	}
	return NULL;
}
