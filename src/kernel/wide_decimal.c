/*
 * Arithmetic on 128-bit decimals.
 */
#include "kernel/wide_decimal.h"

/* PostgreSQL gives a quotient at least this many significant digits. */
#define QUOTIENT_DIGITS 16

#define FOUR_POWERS(first) (first), (first) * 10, (first) * 100, (first) * 1000
#define TWELVE_POWERS(first) \
	FOUR_POWERS(first), FOUR_POWERS((first) * 10000), FOUR_POWERS((first) * 100000000)
#define E12 ((LakeInt128) 1000000000000)
#define E36 (E12 * E12 * E12)

static const LakeInt128 powers[PACKED_MAX_SCALE + 1] = {
	TWELVE_POWERS((LakeInt128) 1), TWELVE_POWERS(E12), TWELVE_POWERS(E12 * E12),
	E36, E36 * 10, E36 * 100
};

static inline bool
is_in_range(LakeInt128 value)
{
	const LakeInt128 limit = (LakeInt128) 1 << 126;

	return value < limit && value > -limit;
}

static inline bool
set_result(WideDecimal *result, LakeInt128 value, int scale)
{
	if (!is_in_range(value) || scale > PACKED_MAX_SCALE)
		return false;
	result->value = value;
	result->scale = scale;
	return true;
}

static inline LakeInt128
magnitude(LakeInt128 value)
{
	return value < 0 ? -value : value;
}

/* Multiplies by 10^count, unless the result would have more than 37 digits. */
static inline bool
append_zeros(LakeInt128 *value, int count)
{
	if (count >= PACKED_MAX_SCALE || magnitude(*value) >= powers[PACKED_MAX_SCALE - 1 - count])
		return false;
	*value *= powers[count];
	return true;
}

/* Divides a value that is not negative by a positive one. */
static inline LakeInt128
divide(LakeInt128 dividend, LakeInt128 divisor)
{
	if ((dividend | divisor) < EXACT_DOUBLE_LIMIT)
		return divide_short((int64_t) dividend, (int64_t) divisor);
	return (LakeInt128) ((unsigned __int128) dividend / (unsigned __int128) divisor);
}

bool
wide_add(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	const WideDecimal *finer = a->scale > b->scale ? a : b;
	const WideDecimal *coarser = a->scale > b->scale ? b : a;
	LakeInt128	aligned = coarser->value;

	return append_zeros(&aligned, finer->scale - coarser->scale) &&
		set_result(result, finer->value + aligned, finer->scale);
}

bool
wide_subtract(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	WideDecimal negated = {-b->value, b->scale};

	return wide_add(a, &negated, result);
}

bool
wide_multiply(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	LakeInt128	product;

	return !__builtin_mul_overflow(a->value, b->value, &product) &&
		set_result(result, product, a->scale + b->scale);
}

/* A magnitude in base 10000, whose first digit is value / unit */
typedef struct LeadingDigit
{
	int			weight;			/* the exponent of that digit */
	int64_t		value;			/* below EXACT_DOUBLE_LIMIT */
	int64_t		unit;
} LeadingDigit;

static inline __attribute__((always_inline))
LeadingDigit
leading_digit(LakeInt128 value, int scale)
{
	LeadingDigit digit = {0, 0, 1};
	int			exponent;
	int			dropped;

	for (; value >= EXACT_DOUBLE_LIMIT; scale -= 12)
		value /= E12;
	if ((digit.value = (int64_t) value) == 0)
		return digit;
	/* 1233 / 4096 approximates log10(2). */
	exponent = ((64 - __builtin_clzll((uint64_t) digit.value)) * 1233) >> 12;
	exponent -= digit.value < packed_power(exponent);
	digit.weight = (exponent - scale) >> 2;
	dropped = scale + 4 * digit.weight;
	digit.value *= packed_power(dropped < 0 ? -dropped : 0);
	digit.unit = packed_power(dropped > 0 ? dropped : 0);
	return digit;
}

/* The scale is that of PostgreSQL's select_div_scale(). */
bool
wide_divide(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	LakeInt128	value = magnitude(a->value);
	LakeInt128	divisor = magnitude(b->value);
	LeadingDigit upper = leading_digit(value, a->scale);
	LeadingDigit lower = leading_digit(divisor, b->scale);
	int64_t		lower_digit = lower.unit == 1 ? lower.value : divide_short(lower.value, lower.unit);
	bool		is_greater = upper.value >= (LakeInt128) (lower_digit + 1) * upper.unit;
	int			scale = QUOTIENT_DIGITS - 4 * (upper.weight - lower.weight - !is_greater);

	scale = scale > a->scale ? scale : a->scale;
	scale = scale > b->scale ? scale : b->scale;
	if (divisor == 0 || !append_zeros(&value, scale - a->scale + b->scale))
		return false;
	value = divide(value + (divisor >> 1), divisor);
	return set_result(result, (a->value < 0) != (b->value < 0) ? -value : value, scale);
}

bool
wide_round(const WideDecimal *a, int scale, Rounding mode, WideDecimal *result)
{
	LakeInt128	value = a->value;
	LakeInt128	unit;

	if (scale >= a->scale)
		return append_zeros(&value, scale - a->scale) && set_result(result, value, scale);
	unit = powers[a->scale - scale];
	if (!is_in_range(unit))
		return false;
	value = magnitude(value);
	if (mode == ROUND_HALF_AWAY)
		value += unit / 2;
	else if (mode == (a->value < 0 ? ROUND_DOWN : ROUND_UP))
		value += unit - 1;
	value = divide(value, unit);
	return set_result(result, a->value < 0 ? -value : value, scale);
}
