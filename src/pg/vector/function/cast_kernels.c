/*
 * Kernels for casts of numbers, and for width_bucket().
 */
#include "postgres.h"

#include <float.h>
#include <math.h>
#include <stdckdint.h>

#include "utils/builtins.h"

#include "base/decimal.h"
#include "kernel/arithmetic.h"
#include "kernel/packed_decimal.h"
#include "pg/vector/function/cast_kernels.h"
#include "types/value.h"

/* The mantissa of a double, times ten to this power, fits in 127 bits. */
#define MAX_FLOAT_SCALE 22

/* The longest result of decimal_format() */
#define MAX_NUMBER_BYTES 48

/* Returns mantissa * 10^scale, for a scale up to MAX_FLOAT_SCALE. */
static inline LakeInt128
scale_up(int64 mantissa, int scale)
{
	return (LakeInt128) mantissa * packed_power(scale / 2) * packed_power(scale - scale / 2);
}

/*
 * PostgreSQL prints a float with "%.*g" and parses the result.  That rounds its exact value
 * to a number of significant digits, which is the variant, and drops trailing zeros.
 */
static RowResult
compute_from_float(FunctionKernel *kernel, const Word *args, Word *result)
{
	int			digits = kernel->variant;
	double		value = digits == FLT_DIG ?
		DatumGetFloat4((Datum) args[0]) : word_to_double(args[0]);
	int			exponent;
	int64		mantissa;
	int			shift;
	int			scale;
	LakeInt128	exact;
	int64		rounded;

	if (!(fabs(value) < packed_power(digits - 1)))
		return ROW_DECLINED;
	mantissa = (int64) (frexp(fabs(value), &exponent) * 0x1p53);
	shift = DBL_MANT_DIG - exponent;

	/* 1233 / 4096 approximates log10(2).  The scale can be one too large. */
	scale = digits - 1 - (((exponent - 1) * 1233) >> 12);
	if (scale > MAX_FLOAT_SCALE)
		return ROW_DECLINED;
	exact = scale_up(mantissa, scale);
	if (exact >> shift >= packed_power(digits))
		exact = scale_up(mantissa, --scale);

	/* Ties go to the even neighbor. */
	rounded = (exact + ((LakeInt128) 1 << (shift - 1)) - 1 + ((exact >> shift) & 1)) >> shift;
	for (; scale >= 4 && rounded % 10000 == 0; scale -= 4)
		rounded /= 10000;
	return kernel_return(packed_normalize(packed_make(value < 0 ? -rounded : rounded, scale)),
						 result);
}

/* Applies the type modifier of numeric(precision, scale).  A negative scale looks too large. */
static RowResult
compute_typmod(FunctionKernel *kernel, const Word *args, Word *result)
{
	Word		precision = (args[1] - VARHDRSZ) >> 16;
	Word		scale = (args[1] - VARHDRSZ) & 0xffff;

	if (precision < 1 || kernel_find(KERNEL_DECIMAL, KERNEL_ROUND) (args, &scale, result, 1) == 0 ||
		llabs(packed_value(*result)) >= packed_power(Min(precision, PACKED_MAX_DIGITS)))
		return ROW_DECLINED;
	return ROW_VALUE;
}

/* The kernels of output functions return a text, and serve casts to that type. */
static RowResult
compute_integer_text(FunctionKernel *kernel, const Word *args, Word *result)
{
	char	   *digits = kernel->buffer.data;

	Assert(kernel->buffer.maxlen >= MAX_NUMBER_BYTES);
	return kernel_return_text(kernel, digits, pg_lltoa(args[0], digits), result);
}

static RowResult
compute_decimal_text(FunctionKernel *kernel, const Word *args, Word *result)
{
	char	   *digits = kernel->buffer.data;
	size_t		len;

	Assert(kernel->buffer.maxlen >= MAX_NUMBER_BYTES);
	if (!packed_is_valid(args[0]))
		return ROW_DECLINED;
	len = decimal_format(packed_value(args[0]), packed_scale(args[0]), digits);
	return kernel_return_text(kernel, digits, len, result);
}

/* Computes width_bucket(value, low, high, count) for ascending bounds. */
static RowResult
compute_bucket(FunctionKernel *kernel, const Word *args, Word *result)
{
	Word		offset;
	Word		width;
	int64		product;

	if (args[3] <= 0 || args[3] == PG_INT32_MAX || !packed_subtract(args[0], args[1], &offset) ||
		!packed_subtract(args[2], args[1], &width) || !packed_align(&offset, &width) ||
		packed_value(width) <= 0)
		return ROW_DECLINED;
	if (offset < 0 || offset >= width)
		return kernel_return(offset < 0 ? 0 : args[3] + 1, result);
	/* Some servers round the quotient; see kernel_divide_rounded(). */
	if (ckd_mul(&product, packed_value(offset), args[3]) ||
		product >= EXACT_DOUBLE_LIMIT)
		return ROW_DECLINED;
	return kernel_return(divide_short(product, packed_value(width)) + 1, result);
}

const KernelSpec cast_kernels[] = {
	{"float4_numeric", compute_from_float, FLT_DIG},
	{"float8_numeric", compute_from_float, DBL_DIG},
	{"numeric", compute_typmod, 0, KERNEL_CHEAP},
	{"int2out", compute_integer_text},
	{"int4out", compute_integer_text},
	{"int8out", compute_integer_text},
	{"numeric_out", compute_decimal_text},
	{"width_bucket_numeric", compute_bucket, 0, KERNEL_CHEAP},
	{NULL}
};
