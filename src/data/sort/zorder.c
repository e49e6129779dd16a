/*
 * Sort keys that follow a Z-order curve through several columns.
 *
 * Interleaving the bits of the values themselves would let the column with
 * the widest range dominate: a timestamp and a small integer would in effect
 * be sorted by the timestamp alone.  We interleave each value's rank in a
 * sample of its column instead, which gives all columns the same weight.
 *
 * A coordinate is a length byte followed by the start of a normalized key.
 */
#include <stdlib.h>

#include "data/sort/zorder.h"

#define COORDINATE_BYTES	64
#define MIN_SAMPLE			64
#define MAX_SAMPLE			4096
#define RANK_BITS			16

typedef struct Sample
{
	uint8_t		coordinate[COORDINATE_BYTES];
	uint16_t	rank;			/* scaled to RANK_BITS */
} Sample;

struct ZOrder
{
	const SortColumn *const *fields;
	int			field_count;
	Sample	   *samples[SORT_MAX_ZORDER_FIELDS];
	size_t		capacity;		/* of each array of samples */
	uint64_t	row_count;
	uint64_t	random;			/* fixed seed, for reproducible files */
	bool		is_ranked;
	size_t		distinct[SORT_MAX_ZORDER_FIELDS];	/* samples after ranking */
};

ZOrder *
zorder_create(LakeArena *arena, const SortColumn *const *fields, int count,
			  size_t memory)
{
	ZOrder	   *zorder = lake_alloc(arena, sizeof *zorder);
	size_t		capacity = memory / (size_t) count / sizeof(Sample);

	zorder->fields = fields;
	zorder->field_count = count;
	zorder->capacity = capacity < MIN_SAMPLE ? MIN_SAMPLE :
		capacity > MAX_SAMPLE ? MAX_SAMPLE : capacity;
	for (int i = 0; i < count; i++)
		zorder->samples[i] = lake_alloc_array(arena, zorder->capacity, sizeof(Sample));
	return zorder;
}

/* Reservoir sampling: the next row is kept if its slot is within the array. */
static uint64_t
next_slot(ZOrder *zorder)
{
	if (zorder->row_count < zorder->capacity)
		return zorder->row_count++;
	zorder->random = zorder->random * UINT64_C(6364136223846793005) + 1;
	return (zorder->random >> 16) % ++zorder->row_count;
}

void
zorder_observe(ZOrder *zorder, const LakeVector *const *columns, uint32_t row,
			   LakeBuffer *out)
{
	uint64_t	slot = next_slot(zorder);

	for (int i = 0; i < zorder->field_count; i++)
	{
		size_t		start = out->len;

		buffer_append_byte(out, 0);
		sort_column_append(zorder->fields[i], columns, row, out);
		if (out->len > start + COORDINATE_BYTES)
			out->len = start + COORDINATE_BYTES;
		out->data[start] = (uint8_t) (out->len - start - 1);
		if (slot < zorder->capacity)
			memcpy(zorder->samples[i][slot].coordinate, out->data + start,
				   out->len - start);
	}
}

/* No key is a prefix of another, so the lengths need not be compared. */
static int
compare_coordinates(const void *a, const void *b)
{
	const uint8_t *left = a;
	const uint8_t *right = b;

	return memcmp(left + 1, right + 1, *left < *right ? *left : *right);
}

/*
 * Sorts the samples, removes duplicates and returns how many remain.  A
 * repeated value gets the middle of its ranks, so that even the two values of
 * a skewed boolean differ in the first bit.
 */
static size_t
rank_samples(Sample *samples, size_t count)
{
	size_t		distinct = 0;
	size_t		end;

	qsort(samples, count, sizeof *samples, compare_coordinates);
	for (size_t first = 0; first < count; first = end)
	{
		end = first + 1;
		while (end < count && compare_coordinates(&samples[first], &samples[end]) == 0)
			end++;
		samples[distinct] = samples[first];
		samples[distinct++].rank = (uint16_t) (((first + end) << RANK_BITS) / (2 * count));
	}
	return distinct;
}

/* Returns the rank of the last sample up to coordinate, or of the first. */
static uint16_t
find_rank(const Sample *samples, size_t count, const uint8_t *coordinate)
{
	while (count > 1)
	{
		size_t		half = count / 2;

		samples += compare_coordinates(&samples[half], coordinate) <= 0 ? half : 0;
		count -= half;
	}
	return samples->rank;
}

size_t
zorder_key(ZOrder *zorder, const uint8_t *coordinates, LakeBuffer *key)
{
	uint8_t		bits[SORT_MAX_ZORDER_FIELDS * RANK_BITS / 8] = {0};
	size_t		count = (size_t) zorder->field_count;
	size_t		sampled = zorder->row_count < zorder->capacity ?
		(size_t) zorder->row_count : zorder->capacity;
	size_t		size = 0;

	for (size_t i = 0; !zorder->is_ranked && i < count; i++)
		zorder->distinct[i] = rank_samples(zorder->samples[i], sampled);
	zorder->is_ranked = true;
	for (size_t i = 0; i < count; i++)
	{
		unsigned	rank = find_rank(zorder->samples[i], zorder->distinct[i],
									 coordinates + size);

		for (size_t at = i, bit = RANK_BITS; bit-- > 0; at += count)
			bits[at / 8] |= (uint8_t) ((rank >> bit & 1) << (7 - at % 8));
		size += 1u + coordinates[size];
	}
	buffer_append(key, bits, count * RANK_BITS / 8);
	return size;
}
