/*
 * Decimals that are too long for a word, as nearly all quotients are.
 *
 * Results have the value and the display scale that PostgreSQL's numeric would.  The functions
 * that return bool fail if the result or an intermediate value would not fit, or a divisor is zero.
 */
#ifndef LAKE_WIDE_DECIMAL_H
#define LAKE_WIDE_DECIMAL_H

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

/* The result may be one of the operands, and is unchanged after a failure. */
extern bool wide_add(const WideDecimal *a, const WideDecimal *b, WideDecimal *result);
extern bool wide_subtract(const WideDecimal *a, const WideDecimal *b, WideDecimal *result);
extern bool wide_multiply(const WideDecimal *a, const WideDecimal *b, WideDecimal *result);
extern bool wide_divide(const WideDecimal *a, const WideDecimal *b, WideDecimal *result);

/* Rounds or pads to a scale from 0 to PACKED_MAX_SCALE. */
extern bool wide_round(const WideDecimal *a, int scale, Rounding mode, WideDecimal *result);

#endif							/* LAKE_WIDE_DECIMAL_H */
