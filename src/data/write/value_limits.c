/*
 * Checking new rows against limits that the table model's types do not imply.
 *
 * Rows may be written to files as late as COMMIT.  They are checked as they
 * arrive, so that the statement that produced them fails instead.
 */
#include "base/text.h"
#include "data/write/partition_values.h"
#include "data/write/value_limits.h"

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
limits_check_last_rows(const WriteOptions *write, const RowBuffer *buffer, uint32_t count)
{
	const LakeSchema *schema;
	const LakeVector *const *vectors;
	uint32_t	end;

	partition_check_last_rows(write->spec, buffer, count);
	if (!write->has_limits && write->check_partition == NULL && write->check_value == NULL)
		return;
	schema = row_buffer_schema(buffer);
	end = row_buffer_last_batch(buffer, &vectors);
	for (uint32_t row = end - count; row < end; row++)
	{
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
}

void
constraints_check_last_rows(const RowCheck *check, const RowBuffer *buffer, uint32_t count)
{
	const LakeVector *const *vectors;
	uint32_t	end = row_buffer_last_batch(buffer, &vectors);

	for (uint32_t row = end - count; row < end; row++)
		check->check(check, vectors, row);
}
