/*
 * Loading words from the column vectors that file readers produce.
 */
#include "kernel/packed_decimal.h"
#include "kernel/vector_words.h"

/* Reads one value.  Sets *is_large if it needs more than 64 bits. */
static inline __attribute__((always_inline))
int64_t
read_value(VectorLayout layout, const void *values, uint32_t index, bool *is_large)
{
	LakeInt128	wide;
	int64_t		value;

	if (layout == VECTOR_I32)
		return ((const int32_t *) values)[index];
	if (layout != VECTOR_I128)
	{
		memcpy(&value, (const char *) values + index * sizeof value, sizeof value);
		return value;
	}
	wide = ((const LakeInt128 *) values)[index];
	*is_large |= wide != (int64_t) wide;
	return (int64_t) wide;
}

/* The compiler specializes this loop for each layout, codes and nulls. */
static inline __attribute__((always_inline))
bool
load_rows(VectorLayout layout, const void *values, const uint32_t *codes,
		  const bool *nulls, WordMapping mapping, const uint32_t *rows,
		  uint32_t count, Word *result)
{
	uint64_t	span = (uint64_t) mapping.max - (uint64_t) mapping.min;
	bool		is_large = false;
	uint32_t	first = 0;

	for (; nulls != NULL && first < count && nulls[first]; first++)
		result[first] = 0;

	/*
	 * A branch on NULL would be mispredicted, so those rows read the first
	 * value, and discard it.
	 */
	for (uint32_t i = first; i < count; i++)
	{
		uint64_t	mask = nulls != NULL ? (uint64_t) nulls[i] - 1 : UINT64_MAX;
		uint32_t	row = rows[first + ((i - first) & (uint32_t) mask)];
		uint64_t	value = (uint64_t) read_value(layout, values, codes != NULL ? codes[row] : row,
												  &is_large);

		if (value - (uint64_t) mapping.min > span)
			return false;
		result[i] = (Word) (((value << mapping.shift) + (uint64_t) mapping.addend) & mask);
	}
	return !is_large;
}

/*
 * Loads rows without NULLs, with constants for the usual mappings.  The shorter the loop, the more
 * of the cache misses in a large dictionary overlap.
 */
static inline __attribute__((always_inline))
bool
load_present(VectorLayout layout, const void *values, const uint32_t *codes, WordMapping mapping,
			 const uint32_t *rows, uint32_t count, Word *result)
{
	const WordMapping identity = {INT64_MIN, INT64_MAX, 0, 0};
	const WordMapping decimal = {mapping.min, mapping.max, PACKED_TAG_BITS, mapping.addend};
	int64_t		max = layout == VECTOR_I32 ? INT32_MAX : INT64_MAX;

	if (mapping.shift == 0 && mapping.addend == 0 && mapping.min < -max && mapping.max >= max)
		return load_rows(layout, values, codes, NULL, identity, rows, count, result);
	if (mapping.shift == decimal.shift)
		return load_rows(layout, values, codes, NULL, decimal, rows, count, result);
	return load_rows(layout, values, codes, NULL, mapping, rows, count, result);
}

static inline __attribute__((always_inline))
bool
load_layout(VectorLayout layout, const LakeVector *vector, const bool *nulls,
			WordMapping mapping, const uint32_t *rows, uint32_t count, Word *result)
{
	const void *values = vector->dict != NULL ? vector->dict->values : vector->values;
	const uint32_t *codes = vector->dict != NULL ? vector->codes : NULL;

	if (nulls != NULL && codes != NULL)
		return load_rows(layout, values, codes, nulls, mapping, rows, count, result);
	if (nulls != NULL)
		return load_rows(layout, values, NULL, nulls, mapping, rows, count, result);
	if (codes != NULL)
		return load_present(layout, values, codes, mapping, rows, count, result);
	return load_present(layout, values, NULL, mapping, rows, count, result);
}

/* Returns the NULL flags of the rows, or NULL if none is set. */
static const bool *
load_nulls(LakeArena *arena, const LakeVector *vector, const uint32_t *rows, uint32_t count)
{
	const uint8_t *source = vector->nulls;
	bool	   *nulls;
	bool		has_null = false;

	if (source == NULL)
		return NULL;
	nulls = lake_alloc_raw(arena, count);
	for (uint32_t i = 0; i < count; i++)
	{
		nulls[i] = source[rows[i]] != 0;
		has_null |= nulls[i];
	}
	return has_null ? nulls : NULL;
}

bool
vector_words_load(LakeArena *arena, const LakeVector *vector, const WordMapping *mapping,
				  const uint32_t *rows, uint32_t count, WordColumn *column)
{
	Word	   *words = word_alloc(arena, count);
	const bool *nulls = load_nulls(arena, vector, rows, count);

	*column = (WordColumn) {words, nulls, GENERATION_PERMANENT};
	if (vector->layout == VECTOR_I32 || vector->layout == VECTOR_F32)
		return load_layout(VECTOR_I32, vector, nulls, *mapping, rows, count, words);
	if (vector->layout == VECTOR_I128)
		return load_layout(VECTOR_I128, vector, nulls, *mapping, rows, count, words);
	return load_layout(VECTOR_I64, vector, nulls, *mapping, rows, count, words);
}
