/*
 * Bitmaps and Bloom filters of join keys.
 *
 * The Bloom filter sets three bits of a single word, so a test costs one memory
 * access.  At 16 bits per key, it passes about 1% of the absent keys.
 */
#include "kernel/key_filter.h"

#define BLOOM_BITS_PER_KEY		16
#define BLOOM_MIN_BITS_PER_KEY	6

/* A bitmap of this size stays in the cache, and beats any Bloom filter. */
#define CHEAP_BITMAP_BITS		(UINT64_C(8) << 20)

struct KeyFilter
{
	const WordType *type;
	bool		is_bitmap;
	Word		min;			/* the key of the bitmap's first bit */
	uint64_t	word_count;
	uint64_t   *words;
};

KeyFilter *
key_filter_create(LakeArena *arena, const WordType *type, uint64_t key_count, Word min,
				  Word max, size_t max_bytes)
{
	KeyFilter	filter = {.type = type, .min = min};
	uint64_t	max_bits = (uint64_t) max_bytes * 8;
	uint64_t	span = (uint64_t) max - (uint64_t) min;
	uint64_t	bits = key_count * BLOOM_BITS_PER_KEY;
	KeyFilter  *result;

	filter.is_bitmap = type->hash == NULL && span < max_bits &&
		(span < CHEAP_BITMAP_BITS || span < 4 * bits);
	if (filter.is_bitmap)
		bits = span;
	else if (key_count * BLOOM_MIN_BITS_PER_KEY > max_bits)
		return NULL;
	else if (bits > max_bits)
		bits = max_bits;
	filter.word_count = bits / 64 + 1;
	filter.words = lake_alloc_array(arena, filter.word_count, sizeof *filter.words);
	result = lake_alloc(arena, sizeof *result);
	*result = filter;
	return result;
}

static inline uint64_t
bloom_index(const KeyFilter *filter, uint64_t hash)
{
	return (hash >> 32) * filter->word_count >> 32;
}

static inline uint64_t
bloom_bits(uint64_t hash)
{
	return UINT64_C(1) << ((hash >> 14) & 63) | UINT64_C(1) << ((hash >> 20) & 63) |
		UINT64_C(1) << ((hash >> 26) & 63);
}

void
key_filter_add(KeyFilter *filter, const WordColumn *keys, uint32_t count)
{
	uint64_t	hashes[VECTOR_ROWS];

	if (!filter->is_bitmap)
		word_hash_rows(&filter->type, keys, 1, count, hashes);
	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t	bit = (uint64_t) keys->values[i] - (uint64_t) filter->min;

		if (word_is_null(keys, i))
			continue;
		if (filter->is_bitmap)
			filter->words[bit / 64] |= UINT64_C(1) << (bit % 64);
		else
			filter->words[bloom_index(filter, hashes[i])] |= bloom_bits(hashes[i]);
	}
}

/* Takes a key for a bitmap, and otherwise its hash. */
static inline bool
contains(const KeyFilter *filter, bool is_bitmap, uint64_t key)
{
	uint64_t	bit = key - (uint64_t) filter->min;

	if (!is_bitmap)
		return (~filter->words[bloom_index(filter, key)] & bloom_bits(key)) == 0;
	return __builtin_expect(bit / 64 < filter->word_count, 1) &&
		(filter->words[bit / 64] >> (bit % 64) & 1) != 0;
}

/*
 * Tests 64 keys before it stores any row, which spares a selective filter most loads and stores.
 */
static inline __attribute__((always_inline))
uint32_t
test_keys(KeyFilter filter, bool is_bitmap, const uint64_t *keys, const uint32_t *rows,
		  uint32_t count, uint32_t *result)
{
	uint32_t	found = 0;

	for (size_t first = 0; first < count; first += 64)
	{
		uint64_t	matches = 0;

		for (size_t i = first + 64 < count ? first + 64 : count; i > first; i--)
			matches = matches * 2 + contains(&filter, is_bitmap, keys[i - 1]);
		for (; matches != 0; matches &= matches - 1)
			result[found++] = rows[first + (size_t) __builtin_ctzll(matches)];
	}
	return found;
}

/* A NULL is tested like any other word, since false positives are harmless. */
uint32_t
key_filter_test(const KeyFilter *filter, const WordColumn *keys, const uint32_t *rows,
				uint32_t count, uint32_t *result)
{
	uint64_t	hashes[VECTOR_ROWS];

	if (filter->is_bitmap)
		return test_keys(*filter, true, (const uint64_t *) keys->values, rows, count, result);
	word_hash_rows(&filter->type, keys, 1, count, hashes);
	return test_keys(*filter, false, hashes, rows, count, result);
}

bool *
key_filter_test_dictionary(const KeyFilter *filter, LakeArena *arena, const LakeDictionary *dict,
						   const WordMapping *mapping)
{
	bool	   *passes = lake_alloc(arena, dict->count);
	size_t		width = vector_layout_width(dict->layout);
	uint32_t	rows[VECTOR_ROWS];

	for (uint32_t first = 0; first < dict->count; first += VECTOR_ROWS)
	{
		uint32_t	count = dict->count - first < VECTOR_ROWS ? dict->count - first : VECTOR_ROWS;
		const char *values = (const char *) dict->values + first * width;
		LakeVector	part = {.layout = dict->layout, .count = count, .values = values};
		WordColumn	keys;

		lake_check_interrupts();
		if (!vector_words_load(arena, &part, mapping, word_all_rows(), count, &keys))
			memset(passes + first, true, count);
		else
		{
			count = key_filter_test(filter, &keys, word_all_rows(), count, rows);
			for (uint32_t i = 0; i < count; i++)
				passes[first + rows[i]] = true;
		}
		lake_free(arena, (Word *) keys.values);
	}
	return passes;
}

uint32_t
key_filter_test_codes(const bool *passes, const uint32_t *codes, const uint32_t *rows,
					  uint32_t count, uint32_t *result)
{
	uint32_t	found = 0;

	for (uint32_t first = 0; first < count; first += 64)
	{
		uint64_t	matches = 0;

		for (size_t i = first + 64 < count ? first + 64 : count; i > first; i--)
			matches = matches * 2 + passes[codes[rows[i - 1]]];
		for (; matches != 0; matches &= matches - 1)
			result[found++] = first + (uint32_t) __builtin_ctzll(matches);
	}
	return found;
}
