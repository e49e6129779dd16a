/*
 * Arithmetic on 128-bit decimals.
 */
#include <math.h>
#include <stdlib.h>

#include "kernel/wide_decimal.h"

/* PostgreSQL gives a quotient at least this many significant digits. */
#define QUOTIENT_DIGITS 16

#define FOUR_POWERS(first) (first), (first) * 10, (first) * 100, (first) * 1000
#define TWELVE_POWERS(first) \
	FOUR_POWERS(first), FOUR_POWERS((first) * 10000), FOUR_POWERS((first) * 100000000)
#define E12 ((LakeInt128) 1000000000000)
#define E36 (E12 * E12 * E12)

const LakeInt128 wide_powers[PACKED_MAX_SCALE + 1] = {
	TWELVE_POWERS((LakeInt128) 1), TWELVE_POWERS(E12), TWELVE_POWERS(E12 * E12),
	E36, E36 * 10, E36 * 100
};

/* Divides a value that is not negative by a positive one. */
static inline LakeInt128
divide(LakeInt128 dividend, LakeInt128 divisor)
{
	if ((dividend | divisor) < EXACT_DOUBLE_LIMIT)
		return divide_short((int64_t) dividend, (int64_t) divisor);
	return (LakeInt128) ((unsigned __int128) dividend / (unsigned __int128) divisor);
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

/*
 * Returns the scale of PostgreSQL's select_div_scale().  weight is the difference between the
 * operands' weights, and is_greater compares their leading digits.
 */
static inline int
quotient_scale(int weight, bool is_greater, int a_scale, int b_scale)
{
	int			scale = QUOTIENT_DIGITS - 4 * (weight - !is_greater);
	int			least = a_scale > b_scale ? a_scale : b_scale;

	return scale > least ? scale : least;
}

bool
wide_divide(const WideDecimal *a, const WideDecimal *b, WideDecimal *result)
{
	LakeInt128	value = wide_magnitude(a->value);
	LakeInt128	divisor = wide_magnitude(b->value);
	LeadingDigit upper = leading_digit(value, a->scale);
	LeadingDigit lower = leading_digit(divisor, b->scale);
	int64_t		lower_digit = lower.unit == 1 ? lower.value : divide_short(lower.value, lower.unit);
	bool		is_greater = upper.value >= (LakeInt128) (lower_digit + 1) * upper.unit;
	int			scale = quotient_scale(upper.weight - lower.weight, is_greater, a->scale, b->scale);

	if (divisor == 0 || !wide_append_zeros(&value, scale - a->scale + b->scale))
		return false;
	value = divide(value + (divisor >> 1), divisor);
	return wide_set(result, (a->value < 0) != (b->value < 0) ? -value : value, scale);
}

bool
wide_round(const WideDecimal *a, int scale, Rounding mode, WideDecimal *result)
{
	LakeInt128	value = a->value;
	LakeInt128	unit;

	if (scale >= a->scale)
		return wide_append_zeros(&value, scale - a->scale) && wide_set(result, value, scale);
	unit = wide_powers[a->scale - scale];
	if (!wide_is_in_range(unit))
		return false;
	value = wide_magnitude(value);
	if (mode == ROUND_HALF_AWAY)
		value += unit / 2;
	else if (mode == (a->value < 0 ? ROUND_DOWN : ROUND_UP))
		value += unit - 1;
	value = divide(value, unit);
	return wide_set(result, a->value < 0 ? -value : value, scale);
}

/* Returns the double nearest to a magnitude below 2^106, and sets *rest to the difference. */
static inline double
split(LakeInt128 value, double *rest)
{
	double		high = (double) (int64_t) (value >> 53) * 0x1p53;
	double		low = (double) ((int64_t) value & (EXACT_DOUBLE_LIMIT - 1));
	double		sum = high + low;

	*rest = low - (sum - high);
	return sum;
}

/* This divides pairs of doubles (Dekker, 1971), which yields about 100 correct bits. */
bool
wide_to_double(const WideDecimal *a, double *result)
{
	LakeInt128	magnitude = wide_magnitude(a->value);
	double		value_rest;
	double		unit_rest;
	double		value = split(magnitude, &value_rest);
	double		unit = split(wide_powers[a->scale], &unit_rest);
	double		quotient = value / unit;
	double		rest = (fma(-quotient, unit, value) + value_rest - quotient * unit_rest) / unit;
	double		error = quotient * 0x1p-90;

	*result = a->value < 0 ? -(quotient + rest) : quotient + rest;
	return (magnitude | wide_powers[a->scale]) >> 106 == 0 &&
		quotient + (rest - error) == quotient + (rest + error);
}

/* ---- dividing columns ---- */

/* The bound on operands whose scale has been padded to a multiple of 4 */
#define SHORT_OPERAND_LIMIT (UINT64_C(1) << 50)

static const double double_powers[PACKED_MAX_SCALE + 1] = {
	TWELVE_POWERS((LakeInt128) 1), 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22,
	1e23, 1e24, 1e25, 1e26, 1e27, 1e28, 1e29, 1e30, 1e31, 1e32, 1e33, 1e34, 1e35, 1e36, 1e37, 1e38
};

/*
 * Computes a * 10^zeros / b, rounded to the nearest integer, for magnitudes below
 * SHORT_OPERAND_LIMIT.  Returns false if the dividend or the quotient is too large.
 *
 * This is several times faster than a 128-bit division.  Doubles estimate the quotient with a
 * relative error below 2^-50, and we drop 10 more bits to fit it in a word.  The remainder is thus
 * below 2^62, so arithmetic modulo 2^64 finds it exactly.  The correction that follows from it is
 * below 2^23, and rounding makes that either exact or too large by one.
 */
static inline bool
divide_by_estimate(int64_t a, int zeros, int64_t b, LakeInt128 *quotient)
{
	double		inverse = 1 / (double) b;
	double		dividend = (double) a * double_powers[zeros];
	double		estimate = dividend * inverse;
	LakeInt128	base;
	int64_t		rest;
	int64_t		correction;

	if (dividend >= 0x1p110 || estimate >= 0x1p72)
		return false;
	base = (LakeInt128) (uint64_t) (int64_t) (estimate * 0x1p-10) << 10;
	rest = (int64_t) ((uint64_t) a * (uint64_t) wide_powers[zeros] -
					  (uint64_t) base * (uint64_t) b) + (b >> 1);
	correction = (int64_t) ((double) rest * inverse + (0x1p24 + 0.5)) - (1 << 24);
	*quotient = base + (correction - (rest < correction * b));
	return true;
}

/* Returns the number of digits in base 10000 that follow the first. */
static inline int
short_weight(int64_t value)
{
	return (value >= 10000) + (value >= 100000000) + (value >= 1000000000000);
}

uint32_t
wide_divide_packed(const Word *a, const Word *b, WideDecimal *results, uint32_t count)
{
	const Word	first_a = a[0];
	const Word	first_b = b[0];
	const int	a_scale = packed_scale(first_a);
	const int	b_scale = packed_scale(first_b);
	const int	a_weight = -((a_scale + 3) / 4);	/* of the last digit */
	const int	b_weight = -((b_scale + 3) / 4);
	uint32_t	i;

	for (i = 0; i < count; i++)
	{
		int64_t		n = llabs(packed_value(a[i]));
		int64_t		d = llabs(packed_value(b[i]));
		int			n_weight;
		int			d_weight;
		int			scale;
		int			zeros;
		LakeInt128	value;

		if ((((a[i] ^ first_a) | (b[i] ^ first_b)) & PACKED_TAG_MASK) != 0)
		{
			if (a[i] == 0 || b[i] == 0)
				continue;
			break;
		}
		if (d == 0 || __builtin_mul_overflow(n, packed_power(-a_scale & 3), &n) ||
			__builtin_mul_overflow(d, packed_power(-b_scale & 3), &d) ||
			(uint64_t) (n | d) >= SHORT_OPERAND_LIMIT)
			break;
		n_weight = short_weight(n);
		d_weight = short_weight(d);
		scale = quotient_scale((n == 0 ? 0 : n_weight + a_weight) - (d_weight + b_weight),
							   n >= (divide_short(d, packed_power(4 * d_weight)) + 1) *
							   packed_power(4 * n_weight), a_scale, b_scale);
		zeros = scale + 4 * (a_weight - b_weight);
		if (scale > PACKED_MAX_SCALE || (unsigned) zeros > PACKED_MAX_SCALE ||
			!divide_by_estimate(n, zeros, d, &value))
			break;
		results[i].value = (a[i] ^ b[i]) < 0 ? -value : value;
		results[i].scale = scale;
	}
	return i;
}
