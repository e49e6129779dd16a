/*
 * Checking new rows against limits that the table model's types do not imply.
 *
 * Rows may be written to files as late as COMMIT.  They are checked as they
 * arrive, so that the statement that produced them fails instead.
 */
#include "base/text.h"
#include "data/write/partition_values.h"
#include "data/write/value_limits.h"
#include "types/batch.h"

static void
check_primitive(const char *column, const LakeType *type, const void *slot)
{
	LakeValue	value;

	lake_value_from_slot(type, slot, &value);
	if (type->kind == LAKE_STRING)
	{
		if (value.bytes.len > (size_t) type->limit &&
			text_prefix(value.bytes, (size_t) type->limit) < value.bytes.len)
			lake_throw(LAKE_ERROR_TOO_LONG,
					   "value too long for lake column \"%s\", whose maximum length is %d",
					   column, type->limit);
	}
	else if (value.i < -(1 << (type->limit - 1)) || value.i >= 1 << (type->limit - 1))
		lake_throw(LAKE_ERROR_OUT_OF_RANGE,
				   "value out of range for lake column \"%s\", which has %d-bit integers",
				   column, type->limit);
}

/* LAKE_MAX_TYPE_DEPTH bounds the recursion. */
static void
check_value(const char *column, const LakeType *type, const LakeVector *vector, uint32_t row)
{
	if ((type->limit == 0 && type->field_count == 0) || vector_is_null(vector, row))
		return;
	if (type->limit != 0)
		check_primitive(column, type, vector_value(vector, row));
	for (int i = 0; i < type->field_count; i++)
	{
		uint32_t	first = type->kind == LAKE_STRUCT ? row : vector->offsets[row];
		uint32_t	end = type->kind == LAKE_STRUCT ? row + 1 : vector->offsets[row + 1];

		for (uint32_t j = first; j < end; j++)
			check_value(column, type->fields[i].type, vector->children[i], j);
	}
}

void
limits_check_value(const LakeField *column, const LakeVector *vector, uint32_t row)
{
	check_value(column->name, column->type, vector, row);
}

static void
check_partition_source(const WriteOptions *write, const LakeField *column, const LakeVector *vector,
					   uint32_t row)
{
	for (int i = 0; i < write->spec->field_count; i++)
	{
		LakeValue	value;

		if (write->spec->fields[i].source_id != column->id || vector_is_null(vector, row))
			continue;
		lake_value_from_slot(column->type, vector_value(vector, row), &value);
		write->check_partition(&write->spec->fields[i], &value);
	}
}

void
limits_check_last_row(const WriteOptions *write, RowBuffer *buffer)
{
	const LakeSchema *schema;
	const LakeVector *const *vectors;
	uint64_t	last;
	uint32_t	row;

	partition_check_last_row(write->spec, buffer);
	if (!write->has_limits && write->check_partition == NULL && write->check_value == NULL)
		return;
	schema = row_buffer_schema(buffer);
	last = row_buffer_count(buffer) - 1;
	row = (uint32_t) (last % BATCH_MAX_ROWS);
	(void) row_buffer_batch(buffer, last - row, &vectors);
	for (int i = 0; i < schema->field_count; i++)
	{
		if (write->has_limits)
			limits_check_value(&schema->fields[i], vectors[i], row);
		if (write->check_partition != NULL)
			check_partition_source(write, &schema->fields[i], vectors[i], row);
		if (write->check_value != NULL)
			write->check_value(write, &schema->fields[i], vectors[i], row);
	}
}

void
constraints_check_last_row(const RowCheck *check, RowBuffer *buffer)
{
	uint64_t	last = row_buffer_count(buffer) - 1;
	uint32_t	row = (uint32_t) (last % BATCH_MAX_ROWS);
	const LakeVector *const *vectors;

	(void) row_buffer_batch(buffer, last - row, &vectors);
	check->check(check, vectors, row);
}
