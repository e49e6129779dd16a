/*
 * Decimals that fit in a word.
 *
 * The high 56 bits hold the unscaled value, which allows 16 digits.  The low
 * byte, called the tag, holds the scale and a final 1 bit that distinguishes
 * the word from a pointer.  A column of decimals can thus mix scales, as the
 * branches of a CASE do, and point to the few values that are too large.
 *
 * Results have the scale that SQL prescribes.  The functions that return bool
 * fail if an argument is not packed or the result would not fit.
 */
#ifndef LAKE_PACKED_DECIMAL_H
#define LAKE_PACKED_DECIMAL_H

#include <stdckdint.h>

#include "kernel/word.h"

#define PACKED_MAX_DIGITS	16
#define PACKED_MAX_SCALE	38
#define PACKED_MAX_VALUE	((INT64_C(1) << 55) - 1)
#define PACKED_MIN_VALUE (-PACKED_MAX_VALUE - 1)
#define PACKED_TAG_BITS		8
#define PACKED_TAG_MASK		INT64_C(0xff)

/* Doubles represent all integers below this. */
#define EXACT_DOUBLE_LIMIT	(INT64_C(1) << 53)

typedef enum Rounding
{
	ROUND_HALF_AWAY,
	ROUND_TO_ZERO,
	ROUND_DOWN,
	ROUND_UP
} Rounding;

/*
 * Returns a / b, for a dividend below EXACT_DOUBLE_LIMIT in magnitude.  Many processors divide
 * doubles several times faster than integers, and the rounding cannot reach the next integer.
 */
static inline int64_t
divide_short(int64_t a, int64_t b)
{
	return (int64_t) ((double) a / (double) b);
}

static inline bool
packed_is_valid(Word word)
{
	return (word & 1) != 0;
}

static inline int64_t
packed_value(Word word)
{
	return word >> PACKED_TAG_BITS;
}

static inline int
packed_scale(Word word)
{
	return (int) ((word & PACKED_TAG_MASK) >> 1);
}

/* Packs value / 10^scale.  Both must be within the limits above. */
static inline Word
packed_make(int64_t value, int scale)
{
	return (Word) ((uint64_t) value << PACKED_TAG_BITS) | (scale << 1) | 1;
}

/* Returns 10^digits, for up to PACKED_MAX_DIGITS digits. */
static inline int64_t
packed_power(int digits)
{
	static const int64_t powers[PACKED_MAX_DIGITS + 1] = {
		1, 10, 100, 1000, 10000, 100000, 1000000, 10000000, 100000000, 1000000000,
		10000000000, 100000000000, 1000000000000, 10000000000000, 100000000000000,
		1000000000000000, 10000000000000000
	};

	return powers[digits];
}

/* Appends zeros to *word so that it has the given, larger scale. */
static inline bool
packed_rescale(Word *word, int scale)
{
	int			digits = scale - packed_scale(*word);
	Word		result;

	if ((unsigned) digits > PACKED_MAX_DIGITS ||
		ckd_mul(&result, *word & ~PACKED_TAG_MASK, packed_power(digits)))
		return false;
	*word = result | packed_make(0, scale);
	return true;
}

/* Gives *a and *b the same scale, after which they compare like integers. */
static inline bool
packed_align(Word *a, Word *b)
{
	if (!packed_is_valid(*a & *b))
		return false;
	if (((*a ^ *b) & PACKED_TAG_MASK) == 0)
		return true;
	if (packed_scale(*a) < packed_scale(*b))
		return packed_rescale(a, packed_scale(*b));
	return packed_rescale(b, packed_scale(*a));
}

static inline bool
packed_add(Word a, Word b, Word *result)
{
	return packed_align(&a, &b) && !ckd_add(result, a, b & ~PACKED_TAG_MASK);
}

static inline bool
packed_subtract(Word a, Word b, Word *result)
{
	return packed_align(&a, &b) && !ckd_sub(result, a, b & ~PACKED_TAG_MASK);
}

static inline bool
packed_multiply(Word a, Word b, Word *result)
{
	int			scale = packed_scale(a) + packed_scale(b);
	Word		product;

	if (!packed_is_valid(a & b) || scale > PACKED_MAX_SCALE ||
		ckd_mul(&product, a & ~PACKED_TAG_MASK, packed_value(b)))
		return false;
	*result = product | packed_make(0, scale);
	return true;
}

/* Removes trailing fractional zeros, so that equal decimals become identical. */
static inline Word
packed_normalize(Word word)
{
	int64_t		value = packed_value(word);
	int			scale = packed_scale(word);

	for (; scale > 0 && value % 10 == 0; scale--)
		value /= 10;
	return packed_make(value, scale);
}

#endif							/* LAKE_PACKED_DECIMAL_H */
