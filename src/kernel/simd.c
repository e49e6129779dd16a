/*
 * SIMD versions of the loops that compilers cannot vectorize, for x86-64 with AVX2.
 */
#include "kernel/packed_decimal.h"
#include "kernel/simd.h"

#ifdef HAVE_SIMD_KERNELS

#include <immintrin.h>

#define LANES 4
#define LOAD(words) _mm256_loadu_si256((const __m256i *) (words))

/* Returns zero in each lane whose value fits in a signed integer of this many bits. */
__attribute__((target("avx2")))
static inline __m256i
excess(__m256i values, int bits)
{
	uint64_t	bias = UINT64_C(1) << (bits - 1);

	return _mm256_srli_epi64(_mm256_add_epi64(values, _mm256_set1_epi64x((int64_t) bias)), bits);
}

/* AVX2 multiplies only 32-bit integers, which suffice for most prices and rates. */
__attribute__((target("avx2")))
uint32_t
simd_combine_decimals(bool multiplies, const Word *a, int64_t a_unit, const Word *b,
					  int64_t b_unit, Word tag, Word *result, uint32_t count)
{
	const Word	first_a = a[0];
	const Word	first_b = b[0];
	size_t		done = 0;

	if (a_unit != (int32_t) a_unit || b_unit != (int32_t) b_unit)
		return 0;
	for (; done + LANES <= count; done += LANES)
	{
		__m256i		x = LOAD(a + done);
		__m256i		y = LOAD(b + done);
		__m256i		wrong = (((x ^ first_a) | (y ^ first_b)) & PACKED_TAG_MASK) |
			excess(x, 32 + PACKED_TAG_BITS) | excess(y, 32 + PACKED_TAG_BITS);

		x = _mm256_srli_epi64(x, PACKED_TAG_BITS);
		y = _mm256_srli_epi64(y, PACKED_TAG_BITS);
		x = multiplies ? _mm256_mul_epi32(x, y) :
			_mm256_add_epi64(_mm256_mul_epi32(x, _mm256_set1_epi64x(a_unit)),
							 _mm256_mul_epi32(y, _mm256_set1_epi64x(b_unit)));
		wrong |= excess(x, 64 - PACKED_TAG_BITS);
		if (!_mm256_testz_si256(wrong, wrong))
			break;
		_mm256_storeu_si256((__m256i *) (result + done),
							_mm256_slli_epi64(x, PACKED_TAG_BITS) | tag);
	}
	return (uint32_t) done;
}

#endif							/* HAVE_SIMD_KERNELS */
