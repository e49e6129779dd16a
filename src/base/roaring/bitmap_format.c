/*
 * Serialization of bitmaps in the portable Roaring format.
 *
 * Each container is written in the smallest of the three encodings (array,
 * runs or bitset), regardless of its representation in memory.  An iterator
 * that presents any container as a series of runs does the conversions.
 */
#include <string.h>

#include "base/roaring/bitmap_format.h"
#include "base/roaring/bitmap_int.h"

#define COOKIE_PLAIN		12346
#define COOKIE_RUNS			12347

/*
 * With COOKIE_RUNS, offsets are present only for at least this many
 * containers.
 */
#define OFFSETS_MIN			4

/*
 * Iterator over a container's runs.  "at" is the next array index, run index
 * or bit number, depending on the kind of container.
 */
typedef struct RunIterator
{
	const BitmapContainer *container;
	uint32_t	at;
} RunIterator;

/*
 * Returns the index of the first bit at or after "at" whose value equals "set",
 * or CONTAINER_SIZE if there is none.
 */
static uint32_t
find_bit(const uint64_t *words, uint32_t at, bool set)
{
	while (at < CONTAINER_SIZE)
	{
		uint64_t	word = words[at / 64];

		word = (set ? word : ~word) >> at % 64;
		if (word != 0)
			return at + (uint32_t) __builtin_ctzll(word);
		at = (at / 64 + 1) * 64;
	}
	return CONTAINER_SIZE;
}

/* Gets the next maximal run as [*start, *end).  Returns false at the end. */
static bool
next_run(RunIterator *iter, uint32_t *start, uint32_t *end)
{
	const BitmapContainer *container = iter->container;

	if (container->kind == CONTAINER_BITSET)
	{
		*start = find_bit(container->words, iter->at, true);
		*end = find_bit(container->words, *start, false);
		iter->at = *end;
		return *start < CONTAINER_SIZE;
	}
	if (iter->at == container->count)
		return false;
	if (container->kind == CONTAINER_ARRAY)
	{
		*start = container->values[iter->at];
		for (*end = *start; iter->at < container->count &&
			 container->values[iter->at] == *end; iter->at++)
			++* end;
		return true;
	}
	*start = container->runs[iter->at].start;
	for (*end = *start; iter->at < container->count &&
		 container->runs[iter->at].start == *end; iter->at++)
		*end = run_end(&container->runs[iter->at]);
	return true;
}

static uint32_t
count_runs(const BitmapContainer *container)
{
	RunIterator iter = {container, 0};
	uint32_t	count = 0;
	uint32_t	start;
	uint32_t	end;

	while (next_run(&iter, &start, &end))
		count++;
	return count;
}

static bool
is_smaller_as_runs(const BitmapContainer *container, uint32_t runs)
{
	size_t		plain = container->cardinality <= ARRAY_MAX ?
		container->cardinality * sizeof(uint16_t) :
		CONTAINER_WORDS * sizeof(uint64_t);

	return sizeof(uint16_t) + runs * sizeof(BitmapRun) < plain;
}

static void
append_u16(LakeBuffer *out, uint32_t value)
{
	uint16_t	low = (uint16_t) value;

	buffer_append(out, &low, sizeof low);
}

static void
append_u32(LakeBuffer *out, uint32_t value)
{
	buffer_append(out, &value, sizeof value);
}

static void
append_runs(LakeBuffer *out, const BitmapContainer *container, uint32_t runs)
{
	RunIterator iter = {container, 0};
	uint32_t	start;
	uint32_t	end;

	append_u16(out, runs);
	while (next_run(&iter, &start, &end))
	{
		append_u16(out, start);
		append_u16(out, end - start - 1);
	}
}

static void
append_array(LakeBuffer *out, const BitmapContainer *container)
{
	RunIterator iter = {container, 0};
	uint32_t	start;
	uint32_t	end;

	while (next_run(&iter, &start, &end))
	{
		for (; start < end; start++)
			append_u16(out, start);
	}
}

static void
append_bitset(LakeBuffer *out, const BitmapContainer *container)
{
	RunIterator iter = {container, 0};
	uint64_t	words[CONTAINER_WORDS];
	uint32_t	start;
	uint32_t	end;

	if (container->kind == CONTAINER_BITSET)
	{
		buffer_append(out, container->words, sizeof words);
		return;
	}
	memset(words, 0, sizeof words);
	while (next_run(&iter, &start, &end))
	{
		for (; start < end; start++)
			words[start / 64] |= (uint64_t) 1 << start % 64;
	}
	buffer_append(out, words, sizeof words);
}

/*
 * Writes one 32-bit bitmap from containers whose positions share their high 32
 * bits.  The layout is: cookie, run flags or container count, keys and
 * cardinalities, optional offsets, container data.
 */
static void
append_bitmap32(LakeBuffer *out, const BitmapContainer *containers,
				uint32_t count)
{
	size_t		start = out->len;
	uint32_t   *runs = lake_alloc_array(out->arena, count, sizeof *runs);
	uint8_t    *flags = lake_alloc(out->arena, (count + 7) / 8);
	bool		any_runs = false;
	size_t		offsets;

	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	n = count_runs(&containers[i]);

		if (!is_smaller_as_runs(&containers[i], n))
			continue;
		any_runs = true;
		runs[i] = n;
		flags[i / 8] |= (uint8_t) (1 << i % 8);
	}
	append_u32(out, any_runs ? COOKIE_RUNS | (count - 1) << 16 :
			   COOKIE_PLAIN);
	if (any_runs)
		buffer_append(out, flags, (count + 7) / 8);
	else
		append_u32(out, count);
	for (uint32_t i = 0; i < count; i++)
	{
		append_u16(out, (uint32_t) containers[i].key);
		append_u16(out, containers[i].cardinality - 1);
	}
	offsets = out->len;
	if (!any_runs || count >= OFFSETS_MIN)
	{
		for (uint32_t i = 0; i < count; i++)
			append_u32(out, 0);
	}
	else
		offsets = SIZE_MAX;
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	offset = (uint32_t) (out->len - start);

		if (offsets != SIZE_MAX)
			memcpy(out->data + offsets + i * sizeof offset, &offset,
				   sizeof offset);
		if (runs[i] > 0)
			append_runs(out, &containers[i], runs[i]);
		else if (containers[i].cardinality <= ARRAY_MAX)
			append_array(out, &containers[i]);
		else
			append_bitset(out, &containers[i]);
	}
	lake_free(out->arena, flags);
	lake_free(out->arena, runs);
}

/* Counts the containers, starting at first, that form one 32-bit bitmap. */
static uint32_t
count_bitmap32_containers(const LakeBitmap *bitmap, size_t first)
{
	uint64_t	key = bitmap->containers[first].key >> CONTAINER_BITS;
	size_t		end = first;

	while (end < bitmap->count &&
		   bitmap->containers[end].key >> CONTAINER_BITS == key)
		end++;
	return (uint32_t) (end - first);
}

void
bitmap_format64(const LakeBitmap *bitmap, LakeBuffer *out)
{
	uint64_t	count = 0;

	for (size_t i = 0; i < bitmap->count; i += count_bitmap32_containers(bitmap, i))
		count++;
	buffer_append(out, &count, sizeof count);
	for (size_t i = 0; i < bitmap->count;)
	{
		uint64_t	key = bitmap->containers[i].key >> CONTAINER_BITS;
		uint32_t	same = count_bitmap32_containers(bitmap, i);

		lake_check_interrupts();
		if (key > INT32_MAX)
			lake_throw(LAKE_ERROR_LIMIT,
					   "cannot store positions of 2^63 or greater in a bitmap");
		append_u32(out, (uint32_t) key);
		append_bitmap32(out, &bitmap->containers[i], same);
		i += same;
	}
}
