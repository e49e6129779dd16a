/*
 * Comparing the column metrics of a data file with its partition.
 *
 * Writers record the exact minimum and maximum of numbers and times, so both must belong to the
 * partition.  They may truncate the bounds of strings and binary values.
 */
#include <math.h>
#include <string.h>

#include "iceberg/inspect/partition_check.h"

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

const PartitionField *
partition_find_contradiction(ManifestReader *reader, const LakeValue *partition)
{
	const LakePartitionSpec *spec = manifest_reader_spec(reader);

	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		LakeBounds	bounds;

		if (field->source_type != NULL && field->result_type != NULL &&
			field->transform.kind != TRANSFORM_VOID && field->transform.kind != TRANSFORM_UNKNOWN &&
			manifest_reader_bounds(reader, field->source_id, field->source_type, &bounds) &&
			!fits(field, &bounds, &partition[i]))
			return field;
	}
	return NULL;
}
