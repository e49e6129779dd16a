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

/* A row that fails wastes the preparation of up to this many. */
#define DIVISION_ROWS 64

/* The bound on operands whose scale has been padded to a multiple of 4 */
#define SHORT_OPERAND_LIMIT (UINT64_C(1) << 50)

static const double double_powers[PACKED_MAX_SCALE + 1] = {
	1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12,
	1e13, 1e14, 1e15, 1e16, 1e17, 1e18, 1e19, 1e20, 1e21, 1e22, 1e23, 1e24, 1e25,
	1e26, 1e27, 1e28, 1e29, 1e30, 1e31, 1e32, 1e33, 1e34, 1e35, 1e36, 1e37, 1e38
};

/*
 * Computes a * 10^zeros / b, rounded to the nearest integer, for magnitudes below
 * SHORT_OPERAND_LIMIT.  inverse is 1 / b.  Returns false if the dividend or quotient is too large.
 *
 * This is several times faster than a 128-bit division.  Doubles estimate the quotient with a
 * relative error below 2^-50, and we drop 10 more bits to fit it in a word.  The remainder is thus
 * below 2^62, so arithmetic modulo 2^64 finds it exactly.  The correction that follows from it is
 * below 2^23, and rounding makes that either exact or too large by one.
 */
static inline bool
divide_by_estimate(int64_t a, int zeros, int64_t b, double inverse, LakeInt128 *quotient)
{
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

/*
 * Stores the magnitudes of operands, padded to whole digits in base 10000.  Returns the first row
 * that is below min, is too large, or has another scale than row 0.
 */
static inline uint32_t
load_operands(const Word *words, uint32_t count, uint64_t min, int64_t *restrict values)
{
	uint64_t	unit = (uint64_t) packed_power(-packed_scale(words[0]) & 3);
	Word		one = packed_make(1, packed_scale(words[0]));

	for (uint32_t i = 0; i < count; i++)
	{
		/* A branch on NULL would be mispredicted. */
		Word		word = words[i] | (one & -(Word) (words[i] == 0));
		uint64_t	value = (uint64_t) llabs(packed_value(word));

		if ((uint8_t) word != (uint8_t) one ||
			((value - min) | value * unit) >= SHORT_OPERAND_LIMIT)
			return i;
		values[i] = (int64_t) (value * unit);
	}
	return count;
}

/* Each step has its own loop, because the processor cannot overlap the rows of a long one. */
uint32_t
wide_divide_packed(const Word *a, const Word *b, WideDecimal *results, uint32_t count)
{
	const int	a_scale = packed_scale(a[0]);
	const int	b_scale = packed_scale(b[0]);
	const int	a_places = (a_scale + 3) / 4;	/* in base 10000 */
	const int	shift = (b_scale + 3) / 4 - a_places;
	int64_t		n[DIVISION_ROWS];
	int64_t		d[DIVISION_ROWS];
	double		inverses[DIVISION_ROWS];

	count = load_operands(a, count < DIVISION_ROWS ? count : DIVISION_ROWS, 0, n);
	count = load_operands(b, count, 1, d);
	for (uint32_t i = 0; i < count; i++)
	{
		int			n_weight = short_weight(n[i]);
		int			d_weight = short_weight(d[i]);
		int64_t		d_digit = (int64_t) ((double) d[i] / double_powers[4 * d_weight]);

		inverses[i] = 1 / (double) d[i];
		results[i].scale = quotient_scale((n[i] == 0 ? a_places : n_weight) - d_weight + shift,
										  n[i] >= (d_digit + 1) * packed_power(4 * n_weight),
										  a_scale, b_scale);
	}
	for (uint32_t i = 0; i < count; i++)
	{
		int			zeros = results[i].scale + 4 * shift;
		LakeInt128	value;

		if (results[i].scale <= PACKED_MAX_SCALE && (unsigned) zeros <= PACKED_MAX_SCALE &&
			divide_by_estimate(n[i], zeros, d[i], inverses[i], &value))
			results[i].value = (a[i] ^ b[i]) < 0 ? -value : value;
		else if (!wide_divide(&(WideDecimal) {packed_value(a[i]), a_scale},
							  &(WideDecimal) {packed_value(b[i]), b_scale}, &results[i]))
			return i;
	}
	return count;
}
