/*
 * Queries on Roaring bitmaps: membership, counts and row masks.
 *
 * bitmap_mark() is the hot path, because scans call it for every batch of
 * rows.  It expands bitsets eight bits at a time and fills runs with memset.
 */
#include <string.h>

#include "base/bits.h"
#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_int.h"

static bool
container_contains(const BitmapContainer *container, uint32_t low)
{
	uint32_t	index;

	switch (container->kind)
	{
		case CONTAINER_ARRAY:
			index = container_lower_value(container, low);
			return index < container->count &&
				container->values[index] == low;
		case CONTAINER_RUN:
			index = container_lower_run(container, low);
			return index < container->count &&
				container->runs[index].start <= low;
		case CONTAINER_BITSET:
			return container->words[low / 64] >> (low % 64) & 1;
	}
	return false;
}

bool
bitmap_contains(const LakeBitmap *bitmap, uint64_t position)
{
	uint64_t	key = position >> CONTAINER_BITS;
	size_t		index = bitmap_lower_container(bitmap, key);

	return index < bitmap->count && bitmap->containers[index].key == key &&
		container_contains(&bitmap->containers[index],
						   position % CONTAINER_SIZE);
}

size_t
bitmap_block_count(const LakeBitmap *bitmap)
{
	return bitmap->count;
}

uint64_t
bitmap_cardinality(const LakeBitmap *bitmap)
{
	uint64_t	cardinality = 0;

	for (size_t i = 0; i < bitmap->count; i++)
		cardinality += bitmap->containers[i].cardinality;
	return cardinality;
}

/* Counts the container's values that are less than end (0 to 65536). */
static uint32_t
container_rank(const BitmapContainer *container, uint32_t end)
{
	uint32_t	rank = 0;

	switch (container->kind)
	{
		case CONTAINER_ARRAY:
			return container_lower_value(container, end);
		case CONTAINER_RUN:
			for (uint32_t i = 0; i < container->count; i++)
			{
				const BitmapRun *run = &container->runs[i];

				if (run->start >= end)
					break;
				rank += (run_end(run) < end ? run_end(run) : end) - run->start;
			}
			return rank;
		case CONTAINER_BITSET:
			for (uint32_t i = 0; i < end / 64; i++)
				rank += (uint32_t) __builtin_popcountll(container->words[i]);
			if (end % 64 != 0)
				rank += (uint32_t)
					__builtin_popcountll(container->words[end / 64] &
										 (((uint64_t) 1 << (end % 64)) - 1));
			return rank;
	}
	return rank;
}

/*
 * Intersects [first, end) with the container's range, which it must overlap.
 * The result [*from, *to) is relative to the start of the container.
 */
static void
clip(const BitmapContainer *container, uint64_t first, uint64_t end,
	 uint32_t *from, uint32_t *to)
{
	uint64_t	base = container->key << CONTAINER_BITS;

	*from = first <= base ? 0 : (uint32_t) (first - base);
	*to = end - base >= CONTAINER_SIZE ? CONTAINER_SIZE :
		(uint32_t) (end - base);
}

uint64_t
bitmap_count_range(const LakeBitmap *bitmap, uint64_t first, uint64_t end)
{
	uint64_t	count = 0;

	if (first >= end)
		return 0;
	for (size_t i = bitmap_lower_container(bitmap, first >> CONTAINER_BITS);
		 i < bitmap->count &&
		 bitmap->containers[i].key << CONTAINER_BITS < end; i++)
	{
		const BitmapContainer *container = &bitmap->containers[i];
		uint32_t	from;
		uint32_t	to;

		clip(container, first, end, &from, &to);
		count += to == CONTAINER_SIZE ? container->cardinality :
			container_rank(container, to);
		if (from > 0)
			count -= container_rank(container, from);
	}
	return count;
}

/* Expands eight bits into eight bytes: byte i of the result equals bit i. */
static uint64_t
spread_bits(uint8_t bits)
{
	uint64_t	bytes = bits * 0x0101010101010101u & 0x8040201008040201u;

	return (bytes + 0x7f7f7f7f7f7f7f7fu) >> 7 & 0x0101010101010101u;
}

/*
 * Sets mask[i - from] for each set bit i in [from, to), and returns the number
 * of such bits.
 */
static uint32_t
mark_words(const uint64_t *words, uint32_t from, uint32_t to, uint8_t *mask)
{
	uint32_t	found = 0;

	while (from < to)
	{
		uint32_t	len = 64 - from % 64;
		uint64_t	word = words[from / 64] >> (from % 64);

		if (len > to - from)
			len = to - from;
		if (len < 64)
			word &= ((uint64_t) 1 << len) - 1;
		found += (uint32_t) __builtin_popcountll(word);
		if (len == 64)
		{
			for (uint32_t i = 0; word != 0; i += 8, word >>= 8)
			{
				uint64_t	bytes = bits_load_u64le(mask + i) |
					spread_bits((uint8_t) word);

				memcpy(mask + i, &bytes, sizeof bytes);
			}
		}
		else
		{
			for (; word != 0; word &= word - 1)
				mask[__builtin_ctzll(word)] = 1;
		}
		mask += len;
		from += len;
	}
	return found;
}

/*
 * Sets mask[v - from] for each of the container's values v in [from, to), and
 * returns the number of such values.
 */
static uint32_t
mark_container(const BitmapContainer *container, uint32_t from, uint32_t to,
			   uint8_t *mask)
{
	uint32_t	found = 0;

	switch (container->kind)
	{
		case CONTAINER_ARRAY:
			for (uint32_t i = container_lower_value(container, from);
				 i < container->count && container->values[i] < to; i++)
			{
				mask[container->values[i] - from] = 1;
				found++;
			}
			return found;
		case CONTAINER_RUN:
			for (uint32_t i = container_lower_run(container, from);
				 i < container->count && container->runs[i].start < to; i++)
			{
				const BitmapRun *run = &container->runs[i];
				uint32_t	start = run->start < from ? from : run->start;
				uint32_t	end = run_end(run) < to ? run_end(run) : to;

				memset(mask + (start - from), 1, end - start);
				found += end - start;
			}
			return found;
		case CONTAINER_BITSET:
			return mark_words(container->words, from, to, mask);
	}
	return found;
}

uint32_t
bitmap_mark(const LakeBitmap *bitmap, uint64_t first, uint32_t count,
			uint8_t *mask)
{
	uint64_t	end = first + count;
	uint32_t	found = 0;

	for (size_t i = bitmap_lower_container(bitmap, first >> CONTAINER_BITS);
		 i < bitmap->count &&
		 bitmap->containers[i].key << CONTAINER_BITS < end; i++)
	{
		const BitmapContainer *container = &bitmap->containers[i];
		uint64_t	base = container->key << CONTAINER_BITS;
		uint32_t	from;
		uint32_t	to;

		clip(container, first, end, &from, &to);
		found += mark_container(container, from, to,
								mask + (base + from - first));
	}
	return found;
}

/* ---- enumeration ---- */

/* The caller's output array, with count of its "capacity" elements filled. */
typedef struct Listing
{
	uint64_t   *positions;
	size_t		count;
	size_t		capacity;
} Listing;

/* Appends a position.  Returns false if the array is already full. */
static bool
put(Listing *listing, uint64_t position)
{
	if (listing->count == listing->capacity)
		return false;
	listing->positions[listing->count++] = position;
	return true;
}

/* Appends base + v for each v >= from in the run; false if out of space. */
static bool
list_run(Listing *listing, uint64_t base, const BitmapRun *run, uint32_t from)
{
	for (uint32_t low = run->start > from ? run->start : from;
		 low < run_end(run); low++)
	{
		if (!put(listing, base + low))
			return false;
	}
	return true;
}

/* Appends base + i for each set bit i of word; false if out of space. */
static bool
list_word(Listing *listing, uint64_t base, uint64_t word)
{
	for (; word != 0; word &= word - 1)
	{
		if (!put(listing, base + (uint64_t) __builtin_ctzll(word)))
			return false;
	}
	return true;
}

/*
 * Appends the container's positions whose low 16 bits are >= from.  Returns
 * false if they do not all fit.
 */
static bool
list_container(Listing *listing, const BitmapContainer *container,
			   uint32_t from)
{
	uint64_t	base = container->key << CONTAINER_BITS;
	bool		has_space = true;

	switch (container->kind)
	{
		case CONTAINER_ARRAY:
			for (uint32_t i = container_lower_value(container, from);
				 i < container->count && has_space; i++)
				has_space = put(listing, base + container->values[i]);
			break;
		case CONTAINER_RUN:
			for (uint32_t i = container_lower_run(container, from);
				 i < container->count && has_space; i++)
				has_space = list_run(listing, base, &container->runs[i], from);
			break;
		case CONTAINER_BITSET:
			for (uint32_t i = from / 64; i < CONTAINER_WORDS && has_space; i++)
			{
				uint64_t	word = container->words[i];

				if (i == from / 64)
					word &= UINT64_MAX << from % 64;
				has_space = list_word(listing, base + 64 * (uint64_t) i, word);
			}
			break;
	}
	return has_space;
}

size_t
bitmap_list(const LakeBitmap *bitmap, uint64_t first, uint64_t *positions,
			size_t capacity)
{
	Listing		listing = {.positions = positions, .capacity = capacity};
	uint64_t	key = first >> CONTAINER_BITS;

	for (size_t i = bitmap_lower_container(bitmap, key); i < bitmap->count;
		 i++)
	{
		const BitmapContainer *container = &bitmap->containers[i];

		if (!list_container(&listing, container,
							container->key == key ? first % CONTAINER_SIZE :
							0))
			break;
	}
	return listing.count;
}
