/*
 * Loading words from the column vectors that file readers produce.
 */
#ifndef LAKE_VECTOR_WORDS_H
#define LAKE_VECTOR_WORDS_H

#include "kernel/word.h"
#include "types/vector.h"

/* A value from min to max becomes the word (value << shift) + addend. */
typedef struct WordMapping
{
	int64_t		min;
	int64_t		max;
	int			shift;
	int64_t		addend;
} WordMapping;

/*
 * Maps count rows of a vector, in any order, to a column allocated in arena.
 * The layout must be I32, I64, I128, or F32 or F64, whose bits are treated as integers.
 * Returns false if a value is outside the mapping's range.
 */
extern bool vector_words_load(LakeArena *arena, const LakeVector *vector,
							  const WordMapping *mapping, const uint32_t *rows,
							  uint32_t count, WordColumn *column);

#endif							/* LAKE_VECTOR_WORDS_H */
