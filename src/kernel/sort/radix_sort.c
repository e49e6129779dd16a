/*
 * A most-significant-digit radix sort.
 *
 * Each pass skips the leading bits that its items share, and chooses a digit that
 * leaves about one item in a bucket.
 */
#include <string.h>

#include "kernel/sort/radix_sort.h"

/* With more buckets, distributing the items would miss the cache for each one. */
#define MAX_DIGIT_BITS	11
#define MAX_INSERTED	20

static void
insertion_sort(uint64_t *items, uint32_t count, int payload_bits)
{
	uint64_t	payload = (UINT64_C(1) << payload_bits) - 1;

	for (uint32_t i = 1; i < count; i++)
	{
		uint64_t	item = items[i];
		uint32_t	j = i;

		for (; j > 0 && items[j - 1] > (item | payload); j--)
			items[j] = items[j - 1];
		items[j] = item;
		radix_poll(i);
	}
}

/* Returns the number of bits up to the highest that differs, or 0 if the items are sorted. */
static int
unsorted_bits(const uint64_t *items, uint32_t count, int payload_bits)
{
	uint64_t	payload = (UINT64_C(1) << payload_bits) - 1;
	uint64_t	differences = 0;
	bool		descends = false;

	for (uint32_t i = 1; i < count; i++)
	{
		differences |= items[i - 1] ^ items[i];
		descends |= items[i - 1] > (items[i] | payload);
		radix_poll(i);
	}
	return descends ? radix_width(differences) : 0;
}

/* Sorts the items by one digit, and stores the end of each bucket. */
static void
distribute(uint64_t *items, uint64_t *scratch, uint32_t count, int shift, uint32_t buckets,
		   uint32_t *ends)
{
	uint32_t	start = 0;

	memset(ends, 0, buckets * sizeof *ends);
	for (uint32_t i = 0; i < count; i++)
	{
		scratch[i] = items[i];
		ends[(items[i] >> shift) & (buckets - 1)]++;
		radix_poll(i);
	}
	for (uint32_t i = 0; i < buckets; i++)
	{
		uint32_t	size = ends[i];

		ends[i] = start;
		start += size;
	}
	for (uint32_t i = 0; i < count; i++)
	{
		items[ends[(scratch[i] >> shift) & (buckets - 1)]++] = scratch[i];
		radix_poll(i);
	}
}

void
radix_sort(uint64_t *items, uint64_t *scratch, uint32_t count, int payload_bits)
{
	if (count > MAX_INSERTED)
	{
		int			top = unsorted_bits(items, count, payload_bits);
		int			bits = radix_width(count);
		uint32_t	ends[1 << MAX_DIGIT_BITS];
		uint32_t	start = 0;

		if (top == 0)
			return;
		lake_check_interrupts();
		bits = bits < MAX_DIGIT_BITS ? bits : MAX_DIGIT_BITS;
		bits = bits < top - payload_bits ? bits : top - payload_bits;
		distribute(items, scratch, count, top - bits, 1U << bits, ends);
		if (top - bits == payload_bits)
			return;
		for (uint32_t i = 0; i < 1U << bits; start = ends[i++])
		{
			if (ends[i] - start > MAX_INSERTED)
				radix_sort(items + start, scratch, ends[i] - start, payload_bits);
		}
	}
	/* One pass finishes all small buckets. */
	insertion_sort(items, count, payload_bits);
}
