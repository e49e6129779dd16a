/*
 * Kernels for casts to numeric.
 */
#include "postgres.h"

#include <float.h>
#include <math.h>

#include "kernel/arithmetic.h"
#include "kernel/packed_decimal.h"
#include "pg/vector/function/cast_kernels.h"
#include "types/value.h"

/* The mantissa of a double, times ten to this power, fits in 127 bits. */
#define MAX_FLOAT_SCALE 22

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

const KernelSpec cast_kernels[] = {
	{"float4_numeric", compute_from_float, FLT_DIG},
	{"float8_numeric", compute_from_float, DBL_DIG},
	{"numeric", compute_typmod},
	{NULL}
};
