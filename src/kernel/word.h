/*
 * Columns of 64-bit words, on which vectorized execution operates.
 *
 * A word holds an integer, the bits of a float, a packed decimal, or a pointer
 * to a value whose format only the host knows.  Columns are dense: they have
 * one word for each row that is still of interest, and no selection vector.
 */
#ifndef LAKE_WORD_H
#define LAKE_WORD_H

#include <string.h>

#include "runtime/runtime.h"

/* The maximum length of a column.  A few dozen columns fit in the L2 cache. */
#define VECTOR_ROWS 1024

typedef int64_t Word;

/*
 * Within one generation, identical words stand for identical values, so a
 * result can be cached by its input words.  That always holds for words that
 * are not pointers.  For pointers, it holds until their memory is reused.
 */
#define GENERATION_NONE			0	/* the words must not be cached */
#define GENERATION_PERMANENT	1

typedef struct WordColumn
{
	const Word *values;			/* zero for NULL rows */
	const bool *nulls;			/* may be NULL if no row is NULL */
	uint64_t	generation;
} WordColumn;

/* How to store and compare the words of a column.  Callbacks may throw. */
typedef struct WordType WordType;
struct WordType
{
	/*
	 * Returns the size of the value that a word points to, or 0 if the word
	 * is not a pointer.  NULL if no word is.  Values are copied with
	 * memcpy().
	 */
	size_t		(*size) (const WordType *type, Word word);
	/* Both are NULL if values are equal only if their words are identical. */
	uint64_t	(*hash) (const WordType *type, Word word);
	bool		(*equal) (const WordType *type, Word a, Word b);
};

/* The type of words that are stored and compared as they are */
extern const WordType word_type_plain;

static inline bool
word_is_null(const WordColumn *column, uint32_t row)
{
	return column->nulls != NULL && column->nulls[row];
}

/* Returns the part of a column from a row on, without copying it. */
static inline WordColumn
word_column_from(WordColumn column, uint32_t first)
{
	column.values += first;
	if (column.nulls != NULL)
		column.nulls += first;
	return column;
}

static inline void *
word_to_pointer(Word word)
{
	return (void *) (intptr_t) word;
}

static inline Word
word_from_pointer(const void *pointer)
{
	return (Word) (intptr_t) pointer;
}

static inline double
word_to_double(Word word)
{
	double		value;

	memcpy(&value, &word, sizeof value);
	return value;
}

static inline Word
word_from_double(double value)
{
	Word		word;

	memcpy(&word, &value, sizeof word);
	return word;
}

/* Adds a value to a hash.  The high bits of the result are the best mixed. */
static inline uint64_t
word_mix(uint64_t hash, uint64_t value)
{
	uint64_t	bits = (hash ^ value) * UINT64_C(0x9e3779b97f4a7c15);

	return (bits ^ (bits >> 32)) * UINT64_C(0xd6e8feb86659fd93);
}

/* Returns a generation that has not been used in this process. */
extern uint64_t word_new_generation(void);

/*
 * Returns the static array 0, 1, ... of VECTOR_ROWS row numbers.  Functions
 * that take row numbers recognize it and avoid copying.
 */
extern const uint32_t *word_all_rows(void);

/* Returns a static column of VECTOR_ROWS NULLs. */
extern WordColumn word_null_column(void);

/* Allocates count uninitialized words in arena. */
extern Word *word_alloc(LakeArena *arena, uint32_t count);

/* Allocates count uninitialized row numbers in arena. */
extern uint32_t *word_alloc_rows(LakeArena *arena, uint32_t count);

/*
 * Allocates size uninitialized bytes in arena, on huge pages if the operating system
 * offers them.  Random access to a large table otherwise misses the TLB every time.
 */
extern void *word_alloc_large(LakeArena *arena, size_t size);

/*
 * Frees size bytes, which may be NULL, in steps that can be interrupted.  Returning a
 * gigabyte to the operating system takes longer than a cancel should.
 */
extern void word_free_large(LakeArena *arena, void *data, size_t size);

/*
 * Returns rows[positions[i]] for each of count positions.  The result is one of
 * the arguments or is allocated in arena.
 */
extern const uint32_t *word_select_rows(LakeArena *arena, const uint32_t *rows,
										const uint32_t *positions, uint32_t count);

/*
 * Returns count rows of a column, in any order and possibly repeated.  The
 * result shares the column's arrays or is allocated in arena.
 */
extern WordColumn word_select(LakeArena *arena, const WordColumn *column,
							  const uint32_t *rows, uint32_t count);

/* Applies word_select() to column_count columns.  The array is in arena. */
extern WordColumn *word_select_all(LakeArena *arena, const WordColumn *columns,
								   int column_count, const uint32_t *rows,
								   uint32_t count);

/*
 * Stores rows[i] in result for each of the count rows of a Boolean column that
 * is true, and returns their number.  result may be the same array as rows.
 */
extern uint32_t word_true_rows(const WordColumn *column, const uint32_t *rows,
							   uint32_t count, uint32_t *result);

/*
 * Returns the rows in which none of column_count columns is NULL, and replaces
 * *count with their number.  The result is word_all_rows() or is in arena.
 */
extern const uint32_t *word_rows_without_nulls(LakeArena *arena,
											   const WordColumn *columns,
											   int column_count, uint32_t *count);

/* Stores the hash of the first key_count columns of count rows in hashes. */
extern void word_hash_rows(const WordType *const *types, const WordColumn *columns,
						   int key_count, uint32_t count, uint64_t *hashes);

/* Rounds a size in bytes up to a whole number of words. */
static inline size_t
word_align(size_t size)
{
	return (size + sizeof(Word) - 1) / sizeof(Word) * sizeof(Word);
}

#endif							/* LAKE_WORD_H */
