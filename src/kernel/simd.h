/*
 * SIMD versions of the loops that compilers cannot vectorize.
 *
 * Each function handles some leading rows and returns their number.  The caller's portable loop
 * continues from there.
 */
#ifndef LAKE_SIMD_H
#define LAKE_SIMD_H

#include "kernel/word.h"

/* Wrap each call in TRY_SIMD, which yields 0 if the processor lacks the instructions. */
#ifdef __x86_64__
#define HAVE_SIMD_KERNELS
#define TRY_SIMD(call) (__builtin_cpu_supports("avx2") ? (call) : 0)
#else
#define TRY_SIMD(call) 0
#endif

/*
 * Computes a * b, or else a * a_unit + b * b_unit, on the unscaled values of packed decimals with
 * the scales of the first row, which must be packed.  The results get the given tag.
 */
extern uint32_t simd_combine_decimals(bool multiplies, const Word *a, int64_t a_unit,
									  const Word *b, int64_t b_unit, Word tag, Word *result,
									  uint32_t count);

#endif							/* LAKE_SIMD_H */
