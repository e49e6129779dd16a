/*
 * Decimals that are too long for a word, as nearly all quotients are.
 *
 * Results have the value and the display scale that PostgreSQL's numeric would.  The functions
 * that return bool fail if the result or an intermediate value would not fit, or a divisor is zero.
 */
#ifndef LAKE_WIDE_DECIMAL_H
#define LAKE_WIDE_DECIMAL_H

#include <stdckdint.h>

#include "kernel/packed_decimal.h"

/* value / 10^scale */
typedef struct WideDecimal
{
	LakeInt128	value;			/* less than 2^126 in magnitude */
	int			scale;			/* from 0 to PACKED_MAX_SCALE */
} WideDecimal;

static inline WideDecimal
wide_from_packed(Word word)
{
	return (WideDecimal) {packed_value(word), packed_scale(word)};
}

static inline bool
wide_to_packed(const WideDecimal *wide, Word *word)
{
	*word = packed_make((int64_t) wide->value, wide->scale);
	return packed_value(*word) == wide->value;
}

/* The powers of ten */
extern const LakeInt128 wide_powers[PACKED_MAX_SCALE + 1];

static inline bool
wide_is_in_range(LakeInt128 value)
{
	const int64_t limit = (INT64_C(1) << 62) - 1;
	int64_t		high = (int64_t) (value >> 64);

	return high <= limit && high >= -limit;
}

static inline bool
wide_set(WideDecimal *result, LakeInt128 value, int scale)
{
	if (!wide_is_in_range(value) || scale > PACKED_MAX_SCALE)
		return false;
	result->value = value;
	result->scale = scale;
	return true;
}

static inline LakeInt128
wide_magnitude(LakeInt128 value)
{
	return value < 0 ? -value : value;
}

/* Multiplies by 10^count, unless the result would have more than 37 digits. */
static inline bool
wide_append_zeros(LakeInt128 *value, int count)
{
	if (count >= PACKED_MAX_SCALE ||
		wide_magnitude(*value) >= wide_powers[PACKED_MAX_SCALE - 1 - count])
		return false;
	*value *= wide_powers[count];
	return true;
}

/*
 * In the following operations, the result may be one of the operands, and is unchanged after a
 * failure.  Passing the operands through memory would cost more than the first three do.
 */
static inline __attribute__((always_inline))
bool
wide_add(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	LakeInt128	left = a->value;
	LakeInt128	right = b->value;

	if (a->scale >= b->scale)
		return wide_append_zeros(&right, a->scale - b->scale) &&
			wide_set(result, left + right, a->scale);
	return wide_append_zeros(&left, b->scale - a->scale) &&
		wide_set(result, left + right, b->scale);
}

static inline __attribute__((always_inline))
bool
wide_subtract(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	WideDecimal negated = {-b->value, b->scale};

	return wide_add(a, &negated, result);
}

/* Does a value fit in a signed integer of this many bits? */
static inline bool
wide_fits(LakeInt128 value, int bits)
{
	return (value + ((LakeInt128) 1 << (bits - 1))) >> bits == 0;
}

static inline __attribute__((always_inline))
bool
wide_multiply(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	LakeInt128	product;

	/*
	 * The compiler's test branches on whether a factor exceeds 64 bits, which
	 * is unpredictable for quotients.
	 */
	if (wide_fits(a->value, 80) && wide_fits(b->value, 46))
		product = a->value * b->value;
	else if (ckd_mul(&product, a->value, b->value))
		return false;
	return wide_set(result, product, a->scale + b->scale);
}

extern bool wide_divide(const WideDecimal *a, const WideDecimal *b, WideDecimal *result);

/*
 * Divides some of count pairs of words, of which the first must be packed, and returns the number
 * of leading rows that are done.  NULLs get any result.  wide_divide() accepts more values.
 */
extern uint32_t wide_divide_packed(const Word *a, const Word *b, WideDecimal *results,
								   uint32_t count);

/* Rounds or pads to a scale from 0 to PACKED_MAX_SCALE. */
extern bool wide_round(const WideDecimal *a, int scale, Rounding mode, WideDecimal *result);

/* Finds the nearest double.  Also fails, with any result, if two are about equally near. */
extern bool wide_to_double(const WideDecimal *a, double *result);

#endif							/* LAKE_WIDE_DECIMAL_H */
