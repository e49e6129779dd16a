/*
 * Sorting the values of an IN list.
 *
 * A list can have all the keys of a batch, and a comparison sort would then take as long
 * as the scan.  Long lists are therefore first distributed into buckets by range.  Skewed
 * values only make some buckets large.
 */
#include "base/sort.h"
#include "compute/value_list.h"
#include "runtime/interrupts.h"

#define VALUES_PER_BUCKET	4
#define MIN_BUCKETS			64

typedef int (*Comparator) (const void *a, const void *b);

COMPARE_BY_NUMBER(compare_integers, LakeValue, i);

static int
compare_floats(const void *a, const void *b)
{
	static const LakeType type = {.kind = LAKE_DOUBLE};

	return lake_value_compare(&type, a, b);
}

COMPARE_BY_NUMBER(compare_decimals, LakeValue, decimal);

static int
compare_bytes(const void *a, const void *b)
{
	return value_compare_bytes(((const LakeValue *) a)->bytes, ((const LakeValue *) b)->bytes);
}

/* A type without an ordering is rejected when its list is evaluated. */
static const Comparator comparators[] = {
	[VALUE_NONE] = compare_integers,
	[VALUE_INTEGER] = compare_integers,
	[VALUE_FLOAT] = compare_floats,
	[VALUE_DECIMAL] = compare_decimals,
	[VALUE_BYTES] = compare_bytes
};

/* Returns a number that never decreases as an integer or a string grows. */
static uint64_t
rank_of(ValueForm form, const LakeValue *value)
{
	uint64_t	rank = 0;

	if (form == VALUE_INTEGER)
		return (uint64_t) value->i ^ UINT64_C(1) << 63;
	for (size_t i = 0; i < sizeof rank; i++)
		rank = rank << 8 | (i < value->bytes.len ? value->bytes.data[i] : 0);
	return rank;
}

static void
sort_by_buckets(ValueForm form, LakeValue *values, size_t count)
{
	LakeArena  *scratch = lake_arena_create(NULL, "lake list sort");
	LakeValue  *copy = lake_alloc_raw(scratch, count * sizeof *copy);
	uint64_t   *buckets = lake_alloc_raw(scratch, count * sizeof *buckets);
	size_t		bucket_count = count / VALUES_PER_BUCKET;
	uint32_t   *starts = lake_alloc_array(scratch, bucket_count + 1, sizeof *starts);
	uint64_t	min = UINT64_MAX;
	uint64_t	max = 0;

	for (size_t i = 0; i < count; i++)
	{
		lake_poll_interrupts();
		copy[i] = values[i];
		buckets[i] = rank_of(form, &values[i]);
		min = buckets[i] < min ? buckets[i] : min;
		max = buckets[i] > max ? buckets[i] : max;
	}
	for (size_t i = 0; i < count; i++)
	{
		lake_poll_interrupts();
		buckets[i] = (buckets[i] - min) / ((max - min) / bucket_count + 1);
		starts[buckets[i]]++;
	}
	/* Each bucket is filled backward from its end. */
	for (size_t i = 0; i < bucket_count; i++)
		starts[i + 1] += starts[i];
	for (size_t i = count; i-- > 0;)
	{
		lake_poll_interrupts();
		values[--starts[buckets[i]]] = copy[i];
	}
	for (size_t i = 0; i < bucket_count; i++)
	{
		lake_poll_interrupts();
		lake_sort(values + starts[i], starts[i + 1] - starts[i], sizeof *values, comparators[form]);
	}
	lake_arena_destroy(scratch);
}

int
value_list_sort(const LakeType *type, LakeValue *values, int count)
{
	ValueForm	form = value_form(type);
	Comparator	compare = comparators[form];
	int			kept = 1;

	/* A predicate is normalized again whenever it is combined or copied. */
	while (kept < count && compare(&values[kept - 1], &values[kept]) < 0)
		kept++;
	if (kept >= count)
		return count;
	if (count >= MIN_BUCKETS * VALUES_PER_BUCKET && (form == VALUE_INTEGER || form == VALUE_BYTES))
		sort_by_buckets(form, values, (size_t) count);
	else
		lake_sort(values, (size_t) count, sizeof *values, compare);
	kept = 1;
	for (int i = 1; i < count; i++)
	{
		if (compare(&values[kept - 1], &values[i]) != 0)
			values[kept++] = values[i];
	}
	return kept;
}
