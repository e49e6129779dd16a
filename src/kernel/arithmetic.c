/*
 * Kernels for arithmetic, comparisons and casts.
 */
#include <float.h>
#include <math.h>
#include <stdckdint.h>
#include <stdlib.h>

#include "kernel/arithmetic.h"
#include "kernel/packed_decimal.h"
#include "kernel/simd.h"

/* Define a kernel.  step computes r from a and b, and is false if it cannot. */
#define DEFINE_KERNEL(name, step) \
static uint32_t \
name(const Word *left, const Word *right, Word *result, uint32_t count) \
{ \
	for (uint32_t i = 0; i < count; i++) \
	{ \
		Word		a = left[i]; \
		Word		b = right[i]; \
		Word		r = 0; \
\
		(void) b; \
		if (__builtin_expect(!(step), 0)) \
			return i; \
		result[i] = r; \
	} \
	return count; \
}

#define DEFINE_COMPARISON(name, op) \
	DEFINE_KERNEL(integer_##name, set(&r, a op b)) \
	DEFINE_KERNEL(double_##name, !isunordered(word_to_double(a), word_to_double(b)) && \
				  set(&r, word_to_double(a) op word_to_double(b))) \
	DEFINE_KERNEL(decimal_##name, packed_align(&a, &b) && set(&r, a op b))

static inline bool
set(Word *result, Word value)
{
	*result = value;
	return true;
}

static inline bool
set_int32(Word *result, Word value)
{
	*result = value;
	return value == (int32_t) value;
}

static inline bool
set_finite(Word *result, double value)
{
	*result = word_from_double(value);
	return isfinite(value);
}

/* A product or quotient of zero is an underflow, unless it is exact. */
static inline bool
set_scaled(Word *result, double value, bool zero_is_exact)
{
	return set_finite(result, value) && (value != 0 || zero_is_exact);
}

static inline double
float_value(Word word)
{
	int32_t		bits = (int32_t) word;
	float		value;

	memcpy(&value, &bits, sizeof value);
	return value;
}

/*
 * Like set_scaled(), for a float.  A double has over twice its digits, so rounding twice gives
 * the same sum, product or quotient as rounding once.
 */
static inline bool
set_float(Word *result, double exact, bool zero_is_exact)
{
	float		value = (float) exact;
	int32_t		bits;

	memcpy(&bits, &value, sizeof bits);
	*result = bits;
	return isfinite(value) && (value != 0 || zero_is_exact);
}

static inline bool
is_short(int64_t value)
{
	return value < EXACT_DOUBLE_LIMIT && value > -EXACT_DOUBLE_LIMIT;
}

/* The divisor must not be 0, nor the quotient overflow. */
static inline int64_t
divide(int64_t a, int64_t b)
{
	return is_short(a) ? divide_short(a, b) : a / b;
}

/* Divides a value of up to 62 bits by a positive one. */
static inline int64_t
divide_rounded(int64_t value, int64_t unit, Rounding mode)
{
	int64_t		quotient = divide(value, unit);
	int64_t		rest = value - quotient * unit;

	if (mode == ROUND_HALF_AWAY)
		return quotient + (2 * rest >= unit) - (2 * rest <= -unit);
	return quotient + (mode == ROUND_UP && rest > 0) - (mode == ROUND_DOWN && rest < 0);
}

static inline __attribute__((always_inline))
bool
set_rounded(Word *result, Word word, Word scale, Rounding mode)
{
	int64_t		unit;

	if (!packed_is_valid(word) || scale < 0 || scale > PACKED_MAX_SCALE ||
		packed_scale(word) - scale > PACKED_MAX_DIGITS)
		return false;
	if (scale == packed_scale(word))
		return set(result, word);
	if (scale > packed_scale(word))
		return packed_rescale(&word, (int) scale) && set(result, word);
	unit = packed_power(packed_scale(word) - (int) scale);
	return set(result, packed_make(divide_rounded(packed_value(word), unit, mode), (int) scale));
}

static inline bool
set_remainder(Word *result, Word a, Word b)
{
	int64_t		divisor;

	if (!packed_align(&a, &b) || (divisor = packed_value(b)) == 0)
		return false;
	return set(result, packed_make(packed_value(a) - divide(packed_value(a), divisor) * divisor,
								   packed_scale(a)));
}

/*
 * In units of the result's last digit, the quotient is a fraction n / d.  Unless that is a multiple
 * of 1/2, it is at least 1 / 2d away from one.  PostgreSQL's division has a relative error of at
 * most 10^-16 / 2, which cannot bridge that distance if n < 10^16, so we need to round only once.
 */
uint32_t
kernel_divide_rounded(const Word *a, const Word *b, int scale, Rounding mode, Word *result,
					  uint32_t count)
{
	uint32_t	i = 0;

	while (i < count && packed_is_valid(a[i] & b[i]))
	{
		Word		first_a = a[i];
		Word		first_b = b[i];
		int			zeros = scale - packed_scale(first_a) + packed_scale(first_b);
		int64_t		a_factor;
		int64_t		b_factor;

		if (abs(zeros) > PACKED_MAX_DIGITS)
			break;
		a_factor = packed_power(zeros > 0 ? zeros : 0);
		b_factor = packed_power(zeros < 0 ? -zeros : 0);
		for (; i < count && (((a[i] ^ first_a) | (b[i] ^ first_b)) & PACKED_TAG_MASK) == 0; i++)
		{
			int64_t		n;
			int64_t		d;

			if (ckd_mul(&n, packed_value(a[i]), b[i] < 0 ? -a_factor : a_factor) ||
				ckd_mul(&d, llabs(packed_value(b[i])), b_factor) ||
				!is_short(n) || d == 0)
				return i;
			result[i] = packed_make(divide_rounded(n, d, mode), scale);
		}
	}
	return i;
}

/* A quotient of two exact doubles is correctly rounded, like the result of strtod(). */
static inline bool
set_decimal_as_double(Word *result, Word word)
{
	return packed_is_valid(word) && packed_scale(word) <= PACKED_MAX_DIGITS &&
		llabs(packed_value(word)) <= INT64_C(1) << DBL_MANT_DIG &&
		set_finite(result, (double) packed_value(word) / (double) packed_power(packed_scale(word)));
}

DEFINE_KERNEL(int32_add, set_int32(&r, a + b))
DEFINE_KERNEL(int32_subtract, set_int32(&r, a - b))
DEFINE_KERNEL(int32_multiply, set_int32(&r, a * b))
DEFINE_KERNEL(int32_divide, b != 0 && b != -1 && set(&r, (int32_t) a / (int32_t) b))
DEFINE_KERNEL(int32_modulo, b != 0 && b != -1 && set(&r, (int32_t) a % (int32_t) b))
DEFINE_KERNEL(int32_from_integer, set_int32(&r, a))
DEFINE_KERNEL(int32_from_double, fabs(word_to_double(a)) <= INT32_MAX &&
			  set(&r, llrint(word_to_double(a))))
DEFINE_KERNEL(int32_from_decimal, set_rounded(&r, a, 0, ROUND_HALF_AWAY) &&
			  set_int32(&r, packed_value(r)))
DEFINE_KERNEL(int32_negate, a != INT32_MIN && set(&r, (Word) -(uint64_t) a))
DEFINE_KERNEL(int32_abs, a > INT32_MIN && set(&r, llabs(a)))

DEFINE_KERNEL(int64_add, !ckd_add(&r, a, b))
DEFINE_KERNEL(int64_subtract, !ckd_sub(&r, a, b))
DEFINE_KERNEL(int64_multiply, !ckd_mul(&r, a, b))
DEFINE_KERNEL(int64_divide, b != 0 && b != -1 && set(&r, divide(a, b)))
DEFINE_KERNEL(int64_modulo, b != 0 && b != -1 && set(&r, a - divide(a, b) * b))
DEFINE_KERNEL(int64_from_integer, set(&r, a))
DEFINE_KERNEL(int64_from_double, fabs(word_to_double(a)) < 0x1p63 &&
			  set(&r, llrint(word_to_double(a))))
DEFINE_KERNEL(int64_from_decimal, set_rounded(&r, a, 0, ROUND_HALF_AWAY) &&
			  set(&r, packed_value(r)))
DEFINE_KERNEL(int64_negate, a != INT64_MIN && set(&r, -a))
DEFINE_KERNEL(int64_abs, a != INT64_MIN && set(&r, llabs(a)))

DEFINE_KERNEL(float_add, set_float(&r, word_to_double(a) + word_to_double(b), true))
DEFINE_KERNEL(float_subtract, set_float(&r, word_to_double(a) - word_to_double(b), true))
DEFINE_KERNEL(float_multiply, set_float(&r, word_to_double(a) * word_to_double(b),
										word_to_double(a) == 0 || word_to_double(b) == 0))
DEFINE_KERNEL(float_divide, word_to_double(b) != 0 &&
			  set_float(&r, word_to_double(a) / word_to_double(b), word_to_double(a) == 0))

DEFINE_KERNEL(double_add, set_finite(&r, word_to_double(a) + word_to_double(b)))
DEFINE_KERNEL(double_subtract, set_finite(&r, word_to_double(a) - word_to_double(b)))
DEFINE_KERNEL(double_multiply, set_scaled(&r, word_to_double(a) * word_to_double(b),
										  word_to_double(a) == 0 || word_to_double(b) == 0))
DEFINE_KERNEL(double_divide, word_to_double(b) != 0 &&
			  set_scaled(&r, word_to_double(a) / word_to_double(b), word_to_double(a) == 0))
DEFINE_KERNEL(double_from_integer, set(&r, word_from_double((double) a)))
DEFINE_KERNEL(double_from_float, set(&r, word_from_double(float_value(a))))
DEFINE_KERNEL(double_from_decimal, set_decimal_as_double(&r, a))
DEFINE_KERNEL(double_negate, set_finite(&r, -word_to_double(a)))
DEFINE_KERNEL(double_abs, set_finite(&r, fabs(word_to_double(a))))
DEFINE_KERNEL(double_round, set_finite(&r, rint(word_to_double(a))))
DEFINE_KERNEL(double_truncate, set_finite(&r, trunc(word_to_double(a))))
DEFINE_KERNEL(double_floor, set_finite(&r, floor(word_to_double(a))))
DEFINE_KERNEL(double_ceiling, set_finite(&r, ceil(word_to_double(a))))
DEFINE_KERNEL(double_sqrt, set_finite(&r, sqrt(word_to_double(a))))
DEFINE_KERNEL(double_ln, set_finite(&r, log(word_to_double(a))))
DEFINE_KERNEL(double_exp, set_finite(&r, exp(word_to_double(a))) && isnormal(word_to_double(r)))
DEFINE_KERNEL(double_power, isfinite(word_to_double(a)) && isfinite(word_to_double(b)) &&
			  set_finite(&r, pow(word_to_double(a), word_to_double(b))) &&
			  isnormal(word_to_double(r)))

/*
 * Computes the leading rows whose operands have the scales of the first row, and returns their
 * number.  That is usually all of them, and saves inspecting the scales of each.
 */
static inline __attribute__((always_inline))
uint32_t
compute_uniform(KernelOp op, const Word *left, const Word *right, Word *result, uint32_t count)
{
	Word		left_tag = left[0] & PACKED_TAG_MASK;
	Word		right_tag = right[0] & PACKED_TAG_MASK;
	Word		left_unit = left_tag | 1 << PACKED_TAG_BITS;
	Word		right_unit = right_tag | 1 << PACKED_TAG_BITS;
	Word		tag;
	uint32_t	i;

	if (op == KERNEL_MULTIPLY ? !packed_multiply(left_tag, right_tag, &tag) :
		!packed_align(&left_unit, &right_unit) || !packed_add(left_tag, right_tag, &tag))
		return 0;
	left_unit = packed_value(left_unit);
	right_unit = op == KERNEL_SUBTRACT ? -packed_value(right_unit) : packed_value(right_unit);
	i = TRY_SIMD(simd_combine_decimals(op == KERNEL_MULTIPLY, left, left_unit, right, right_unit,
									   tag, result, count));
	for (; i < count; i++)
	{
		Word		a = left[i] ^ left_tag;
		Word		b = right[i] ^ right_tag;

		if (((a | b) & PACKED_TAG_MASK) != 0 ||
			(op == KERNEL_MULTIPLY ? ckd_mul(&a, a, packed_value(b)) :
			 ckd_mul(&a, a, left_unit) ||
			 ckd_mul(&b, b, right_unit) || ckd_add(&a, a, b)))
			break;
		result[i] = a | tag;
	}
	return i;
}

#define DEFINE_DECIMAL_KERNEL(name, op) \
	DEFINE_KERNEL(mixed_##name, packed_##name(a, b, &r)) \
	static uint32_t \
	decimal_##name(const Word *left, const Word *right, Word *result, uint32_t count) \
	{ \
		uint32_t	done = count > 0 ? compute_uniform(op, left, right, result, count) : 0; \
\
		return done + mixed_##name(left + done, right + done, result + done, count - done); \
	}

DEFINE_DECIMAL_KERNEL(add, KERNEL_ADD)
DEFINE_DECIMAL_KERNEL(subtract, KERNEL_SUBTRACT)
DEFINE_DECIMAL_KERNEL(multiply, KERNEL_MULTIPLY)
DEFINE_KERNEL(decimal_modulo, set_remainder(&r, a, b))
DEFINE_KERNEL(decimal_from_integer, a >= -PACKED_MAX_VALUE && a <= PACKED_MAX_VALUE &&
			  set(&r, packed_make(a, 0)))
DEFINE_KERNEL(decimal_negate, packed_subtract(packed_make(0, 0), a, &r))
DEFINE_KERNEL(decimal_abs, a < 0 ? packed_subtract(packed_make(0, 0), a, &r) :
			  packed_is_valid(a) && set(&r, a))
DEFINE_KERNEL(decimal_round, set_rounded(&r, a, b, ROUND_HALF_AWAY))
DEFINE_KERNEL(decimal_truncate, set_rounded(&r, a, b, ROUND_TO_ZERO))
DEFINE_KERNEL(decimal_floor, set_rounded(&r, a, 0, ROUND_DOWN))
DEFINE_KERNEL(decimal_ceiling, set_rounded(&r, a, 0, ROUND_UP))

DEFINE_COMPARISON(equal, ==)
DEFINE_COMPARISON(not_equal, !=)
DEFINE_COMPARISON(less, <)
DEFINE_COMPARISON(less_equal, <=)
DEFINE_COMPARISON(greater, >)
DEFINE_COMPARISON(greater_equal, >=)

/* The columns are in the order of KernelDomain. */
static const Kernel kernels[KERNEL_OP_COUNT][KERNEL_FLOAT + 1] = {
	[KERNEL_ADD] = {int32_add, int64_add, double_add, decimal_add, float_add},
	[KERNEL_SUBTRACT] =
	{int32_subtract, int64_subtract, double_subtract, decimal_subtract, float_subtract},
	[KERNEL_MULTIPLY] =
	{int32_multiply, int64_multiply, double_multiply, decimal_multiply, float_multiply},
	[KERNEL_DIVIDE] = {int32_divide, int64_divide, double_divide, NULL, float_divide},
	[KERNEL_MODULO] = {int32_modulo, int64_modulo, NULL, decimal_modulo},
	[KERNEL_EQUAL] = {integer_equal, integer_equal, double_equal, decimal_equal},
	[KERNEL_NOT_EQUAL] =
	{integer_not_equal, integer_not_equal, double_not_equal, decimal_not_equal},
	[KERNEL_LESS] = {integer_less, integer_less, double_less, decimal_less},
	[KERNEL_LESS_EQUAL] =
	{integer_less_equal, integer_less_equal, double_less_equal, decimal_less_equal},
	[KERNEL_GREATER] = {integer_greater, integer_greater, double_greater, decimal_greater},
	[KERNEL_GREATER_EQUAL] =
	{integer_greater_equal, integer_greater_equal, double_greater_equal, decimal_greater_equal},
	[KERNEL_FROM_INTEGER] =
	{int32_from_integer, int64_from_integer, double_from_integer, decimal_from_integer},
	[KERNEL_FROM_FLOAT] = {NULL, NULL, double_from_float},
	[KERNEL_FROM_DOUBLE] = {int32_from_double, int64_from_double, int64_from_integer},
	[KERNEL_FROM_DECIMAL] = {int32_from_decimal, int64_from_decimal, double_from_decimal},
	[KERNEL_NEGATE] = {int32_negate, int64_negate, double_negate, decimal_negate},
	[KERNEL_ABS] = {int32_abs, int64_abs, double_abs, decimal_abs},
	[KERNEL_ROUND] = {NULL, NULL, double_round, decimal_round},
	[KERNEL_TRUNCATE] = {NULL, NULL, double_truncate, decimal_truncate},
	[KERNEL_FLOOR] = {NULL, NULL, double_floor, decimal_floor},
	[KERNEL_CEILING] = {NULL, NULL, double_ceiling, decimal_ceiling},
	[KERNEL_SQRT] = {NULL, NULL, double_sqrt},
	[KERNEL_LN] = {NULL, NULL, double_ln},
	[KERNEL_EXP] = {NULL, NULL, double_exp},
	[KERNEL_POWER] = {NULL, NULL, double_power},
};

Kernel
kernel_find(KernelDomain domain, KernelOp op)
{
	return kernels[op][domain];
}
