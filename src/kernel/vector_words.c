/*
 * Loading words from the column vectors that file readers produce.
 */
#include "kernel/vector_words.h"

/* Are the rows consecutive? */
static inline bool
is_run(const uint32_t *rows, uint32_t count)
{
	uint32_t	difference = 0;

	if (count == 0 || rows[count - 1] - rows[0] != count - 1)
		return false;
	for (uint32_t i = 0; i < count; i++)
		difference |= (rows[i] - i) ^ rows[0];
	return difference == 0;
}

/* Stores some rows of an array of codes in buffer, and returns it. */
static inline const uint32_t *
select_codes(const uint32_t *codes, const uint32_t *rows, uint32_t count, uint32_t *buffer)
{
	for (uint32_t i = 0; i < count; i++)
		buffer[i] = codes[rows[i]];
	return buffer;
}

/*
 * Reads the values at some indexes, or the first ones if indexes is NULL.  Returns
 * false if one needs more than 64 bits.
 */
static inline __attribute__((always_inline))
bool
read_values(VectorLayout layout, const void *values, const uint32_t *indexes, const bool *nulls,
			uint32_t count, Word *restrict result)
{
	bool		fits = true;

#pragma GCC unroll 4
	for (size_t i = 0; i < count; i++)
	{
		size_t		index = indexes != NULL ? indexes[i] : i;

		if (layout == VECTOR_I32)
			result[i] = ((const int32_t *) values)[index];
		else if (layout == VECTOR_I64)
			memcpy(&result[i], (const char *) values + index * sizeof(Word), sizeof(Word));
		else
		{
			LakeInt128	wide = ((const LakeInt128 *) values)[index];

			result[i] = (Word) wide;
			fits &= wide == result[i] || (nulls != NULL && nulls[i]);
		}
	}
	return fits;
}

static inline __attribute__((always_inline))
bool
read_rows(VectorLayout layout, const LakeVector *vector, const uint32_t *rows, bool are_run,
		  const bool *nulls, uint32_t count, Word *result)
{
	uint32_t	codes[VECTOR_ROWS];

	if (vector->dict != NULL)
		return read_values(layout, vector->dict->values, are_run ? vector->codes + rows[0] :
						   select_codes(vector->codes, rows, count, codes), nulls, count, result);
	if (!are_run)
		return read_values(layout, vector->values, rows, nulls, count, result);
	return read_values(layout, (const char *) vector->values + rows[0] * vector_layout_width(layout),
					   NULL, nulls, count, result);
}

/* Maps values to words in place.  Returns false if one is out of range. */
static inline __attribute__((always_inline))
bool
map_values(WordMapping mapping, const bool *nulls, uint32_t count, Word *restrict words)
{
	Word		is_outside = 0;

	for (uint32_t i = 0; i < count; i++)
	{
		Word		mask = nulls != NULL ? (Word) ((const uint8_t *) nulls)[i] - 1 : -1;

		is_outside |= -(Word) ((words[i] < mapping.min) | (words[i] > mapping.max)) & mask;
		words[i] = (Word) (((uint64_t) words[i] << mapping.shift) + (uint64_t) mapping.addend) & mask;
	}
	return is_outside == 0;
}

/* Returns the NULL flags of the rows, or NULL if none is set. */
static inline const bool *
load_nulls(LakeArena *arena, const uint8_t *flags, const uint32_t *rows, bool are_run,
		   uint32_t count)
{
	uint8_t    *restrict nulls;
	uint8_t		has_null = 0;

	if (flags == NULL)
		return NULL;
	nulls = lake_alloc_raw(arena, count);
	if (are_run)
		memcpy(nulls, flags + rows[0], count);
	for (uint32_t i = 0; !are_run && i < count; i++)
		nulls[i] = flags[rows[i]];
	for (uint32_t i = 0; i < count; i++)
	{
		nulls[i] = nulls[i] != 0;
		has_null |= nulls[i];
	}
	return has_null ? (const bool *) nulls : NULL;
}

/* Each step is a loop without branches, and most can be vectorized. */
WORD_SIMD static bool
load_words(LakeArena *arena, const LakeVector *vector, const WordMapping *mapping,
		   const uint32_t *rows, uint32_t count, WordColumn *column)
{
	bool		are_run = is_run(rows, count);
	Word	   *words = word_alloc(arena, count);
	const bool *nulls = load_nulls(arena, vector->nulls, rows, are_run, count);

	*column = (WordColumn) {words, nulls, GENERATION_PERMANENT};
	if (vector->dict != NULL && vector->dict->count == 0)
		memset(words, 0, count * sizeof *words);
	else if (vector_layout_width(vector->layout) == sizeof(int32_t))
		read_rows(VECTOR_I32, vector, rows, are_run, nulls, count, words);
	else if (vector->layout != VECTOR_I128)
		read_rows(VECTOR_I64, vector, rows, are_run, nulls, count, words);
	else if (!read_rows(VECTOR_I128, vector, rows, are_run, nulls, count, words))
		return false;
	if (nulls != NULL)
		return map_values(*mapping, nulls, count, words);
	return (mapping->min == INT64_MIN && mapping->max == INT64_MAX && mapping->shift == 0 &&
			mapping->addend == 0) || map_values(*mapping, NULL, count, words);
}

bool
vector_words_load(LakeArena *arena, const LakeVector *vector, const WordMapping *mapping,
				  const uint32_t *rows, uint32_t count, WordColumn *column)
{
	return load_words(arena, vector, mapping, rows, count, column);
}
