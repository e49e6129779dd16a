/*
 * Computation of the partition field summaries stored in manifest lists.
 *
 * A summary records the range of each field's values in a manifest, so that
 * scans can skip the manifest without reading it.  See field_summary in
 * Iceberg spec, "Manifest Lists".
 */
#include "base/bytes.h"
#include "iceberg/manifest/partition_summary.h"
#include "types/type.h"

#include <math.h>

/* The minimum or maximum value of a field. */
typedef struct Extreme
{
	LakeValue	value;
	LakeBuffer	bytes;			/* storage for value.bytes */
} Extreme;

/* The values seen so far for one field. */
typedef struct ValueRange
{
	bool		has_null;
	bool		has_nan;
	bool		has_value;		/* any value other than NULL and NaN? */
	Extreme		lower;
	Extreme		upper;
} ValueRange;

struct PartitionSummary
{
	LakeArena  *arena;
	const LakePartitionSpec *spec;
	ValueRange *ranges;			/* one per field of spec */
};

PartitionSummary *
partition_summary_create(LakeArena *arena, const LakePartitionSpec *spec)
{
	PartitionSummary *summary = lake_alloc(arena, sizeof *summary);
	size_t		count = (size_t) spec->field_count;

	summary->arena = arena;
	summary->spec = spec;
	summary->ranges = lake_alloc_array(arena, count, sizeof(ValueRange));
	for (size_t i = 0; i < count; i++)
	{
		buffer_init(&summary->ranges[i].lower.bytes, arena);
		buffer_init(&summary->ranges[i].upper.bytes, arena);
	}
	return summary;
}

static void
set_extreme(Extreme *extreme, const LakeType *type, const LakeValue *value)
{
	LakeBuffer *copy = &extreme->bytes;

	extreme->value = *value;
	if (!lake_type_has_bytes(type))
		return;
	copy->len = 0;
	/* Reserve an extra byte so that an empty value has a non-NULL pointer. */
	buffer_reserve(copy, value->bytes.len + 1);
	buffer_append(copy, value->bytes.data, value->bytes.len);
	extreme->value.bytes.data = copy->data;
}

static void
widen(ValueRange *range, const LakeType *type, const LakeValue *value)
{
	if (value->is_null)
		range->has_null = true;
	else if (value_form(type) == VALUE_FLOAT && isnan(value->d))
		range->has_nan = true;
	else
	{
		if (!range->has_value ||
			lake_value_compare(type, value, &range->lower.value) < 0)
			set_extreme(&range->lower, type, value);
		if (!range->has_value ||
			lake_value_compare(type, value, &range->upper.value) > 0)
			set_extreme(&range->upper, type, value);
		range->has_value = true;
	}
}

void
partition_summary_add(PartitionSummary *summary, const LakeValue *partition)
{
	const LakePartitionSpec *spec = summary->spec;

	for (int i = 0; i < spec->field_count; i++)
		widen(&summary->ranges[i], spec->fields[i].result_type,
			  &partition[i]);
}

/*
 * Serializes a bound.  We compare -0.0 and 0.0 as equal, but other engines
 * sort -0.0 first, so the caller passes the zero that is safe for this bound.
 */
static LakeBytes
extreme_bound(LakeArena *arena, const LakeType *type, const Extreme *extreme,
			  double zero)
{
	LakeValue	value = extreme->value;

	if (value_form(type) == VALUE_FLOAT && value.d == 0)
		value.d = zero;
	return lake_value_to_bound(arena, type, &value);
}

const FieldSummary *
partition_summary_finish(PartitionSummary *summary)
{
	const LakePartitionSpec *spec = summary->spec;
	FieldSummary *fields = lake_alloc_array(summary->arena,
											(size_t) spec->field_count,
											sizeof *fields);

	for (int i = 0; i < spec->field_count; i++)
	{
		const ValueRange *range = &summary->ranges[i];
		const LakeType *type = spec->fields[i].result_type;

		fields[i].has_null = range->has_null;
		fields[i].has_nan = range->has_nan;
		fields[i].nan_is_known = true;
		if (!range->has_value)
			continue;
		fields[i].lower = extreme_bound(summary->arena, type, &range->lower,
										-0.0);
		fields[i].upper = extreme_bound(summary->arena, type, &range->upper,
										0.0);
	}
	return fields;
}
