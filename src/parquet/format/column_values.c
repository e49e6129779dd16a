/*
 * Transforming decoded values into vector form: converting decimals and
 * half-precision floats, looking up dictionary codes, and inserting slots for
 * NULLs.
 *
 * Parquet format: LogicalTypes.md, "DECIMAL" and "FLOAT16".
 */
#include <string.h>

#include "base/decimal.h"
#include "parquet/format/column_values.h"

#ifdef __x86_64__
#include <immintrin.h>
#endif

bool
values_need_conversion(const ParquetField *field)
{
	return field->layout != VECTOR_BYTES &&
		(field->physical == PARQUET_BYTE_ARRAY ||
		 field->physical == PARQUET_FIXED_LEN_BYTE_ARRAY);
}

[[noreturn]] static void
throw_decimal(const ParquetField *field)
{
	lake_throw(LAKE_ERROR_CORRUPT,
			   "column \"%s\" has a value that is out of range for type decimal(%d,%d)",
			   field->name, field->precision, field->scale);
}

/*
 * Converts big-endian two's complement decimals to int64, with a fast path for
 * lengths of 1 to 8 bytes.
 */
static void
convert_to_i64(const ParquetField *field, const LakeBytes *raw, int64_t *out,
			   uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		LakeBytes	bytes = raw[i];
		LakeInt128	wide;

		if (bytes.len - 1 < 8)
		{
			uint64_t	value = (uint64_t) (int8_t) bytes.data[0];

			for (size_t k = 1; k < bytes.len; k++)
				value = value << 8 | bytes.data[k];
			out[i] = (int64_t) value;
			continue;
		}
		if (!decimal_from_bytes(bytes.data, bytes.len, &wide) ||
			wide < INT64_MIN || wide > INT64_MAX)
			throw_decimal(field);
		out[i] = (int64_t) wide;
	}
}

static void
convert_to_i128(const ParquetField *field, const LakeBytes *raw,
				LakeInt128 *out, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		if (!decimal_from_bytes(raw[i].data, raw[i].len, &out[i]))
			throw_decimal(field);
	}
}

/* Converts a little-endian IEEE 754 binary16 value to float. */
static float
half_to_float(const uint8_t *data)
{
	uint32_t	half = (uint32_t) data[0] | (uint32_t) data[1] << 8;
	uint32_t	sign = (half & 0x8000) << 16;
	uint32_t	exponent = half >> 10 & 0x1f;
	uint32_t	fraction = half & 0x3ff;
	uint32_t	bits;
	float		value;

	if (exponent == 0x1f)
		bits = sign | 0x7f800000 | fraction << 13;
	else if (exponent != 0)
		bits = sign | (exponent + 112) << 23 | fraction << 13;
	else
	{
		/* zero or subnormal: fraction * 2^-24, exact in a float */
		value = (float) fraction / (1 << 24);
		return sign != 0 ? -value : value;
	}
	memcpy(&value, &bits, sizeof value);
	return value;
}

void
values_convert(const ParquetField *field, const LakeBytes *raw, void *out,
			   uint32_t count)
{
	float	   *floats = out;

	if (field->layout == VECTOR_I64)
		convert_to_i64(field, raw, out, count);
	else if (field->layout == VECTOR_I128)
		convert_to_i128(field, raw, out, count);
	else
	{
		for (uint32_t i = 0; i < count; i++)
			floats[i] = half_to_float(raw[i].data);
	}
}

/*
 * Work backward so that no value is overwritten before it has moved.  Values
 * before the first NULL are already in place.  A branch on NULL would be mispredicted.
 */
#define SPREAD(type) \
	for (uint32_t i = count; dense < i;) \
	{ \
		type		value; \
		bool		is_present = nulls[--i] == 0; \
\
		dense -= is_present; \
		memcpy(&value, bytes + dense * sizeof value, sizeof value); \
		value &= (type) -is_present; \
		memcpy(bytes + i * sizeof value, &value, sizeof value); \
	}

#ifdef __x86_64__

/*
 * Spreads values of 4 or 8 bytes, 32 bytes at a time from the end.  Reduces *count and
 * *dense to what is left for SPREAD.
 */
__attribute__((target("avx2")))
static void
spread_avx2(uint8_t *bytes, size_t width, const uint8_t *nulls, uint32_t *count, uint32_t *dense)
{
	const uint64_t every = UINT64_C(0x0101010101010101);
	uint32_t	step = (uint32_t) (sizeof(__m256i) / width);
	size_t		to = *count;
	size_t		from = *dense;

	while (to >= 8 && from < to)
	{
		/* One byte for each 32-bit lane, which is 1 if the lane has a value */
		__m128i		flags = _mm_loadl_epi64((const __m128i *) (nulls + to - 8));
		uint64_t	present = every ^ (uint64_t)
		(width == 4 ? _mm_cvtsi128_si64(flags) :
		 _mm_extract_epi64(_mm_unpacklo_epi8(flags, flags), 1));

		/* The product has the running totals of the bytes. */
		uint64_t	totals = present * every;
		__m256i		sources = _mm256_cvtepu8_epi32(_mm_cvtsi64_si128((int64_t) (totals - present)));
		__m256i		factors = _mm256_cvtepu8_epi32(_mm_cvtsi64_si128((int64_t) present));
		__m256i		lanes;

		to -= step;
		from -= (totals >> 56) * step / 8;
		lanes = _mm256_loadu_si256((const __m256i *) (bytes + from * width));
		lanes = _mm256_sign_epi32(_mm256_permutevar8x32_epi32(lanes, sources), factors);
		_mm256_storeu_si256((__m256i *) (bytes + to * width), lanes);
	}
	*count = (uint32_t) to;
	*dense = (uint32_t) from;
}

#endif

void
values_spread(void *slots, size_t width, const uint8_t *nulls,
			  uint32_t count, uint32_t dense)
{
	uint8_t    *bytes = slots;

#ifdef __x86_64__
	if ((width == 4 || width == 8) && __builtin_cpu_supports("avx2"))
		spread_avx2(bytes, width, nulls, &count, &dense);
#endif
	switch (width)
	{
		case 1:
			SPREAD(int8_t);
			break;
		case 4:
			SPREAD(int32_t);
			break;
		case 8:
			SPREAD(int64_t);
			break;
		default:
			SPREAD(LakeInt128);
	}
}

#define LOOK_UP(width) \
	for (uint32_t i = 0; i < count; i++) \
		memcpy(bytes + (size_t) i * (width), \
			   values + (size_t) codes[i] * (width), (width))

void
values_look_up(const LakeDictionary *dict, const uint32_t *codes, void *out,
			   uint32_t count)
{
	const uint8_t *values = dict->values;
	uint8_t    *bytes = out;
	size_t		width = vector_layout_width(dict->layout);

	/* With an empty dictionary, every slot must be NULL. */
	if (dict->count == 0)
	{
		if (count > 0)
			memset(out, 0, (size_t) count * width);
		return;
	}
	switch (width)
	{
		case 1:
			LOOK_UP(1);
			break;
		case 4:
			LOOK_UP(4);
			break;
		case 8:
			LOOK_UP(8);
			break;
		default:
			LOOK_UP(16);
	}
}
