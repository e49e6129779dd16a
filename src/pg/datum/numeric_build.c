/*
 * Fast conversion between scaled integers and numeric Datums.
 *
 * The layout of numeric is private to PostgreSQL's numeric.c, but it is an
 * on-disk format and therefore stable.  Lake decimals always fit the short
 * form (NUMERIC_SHORT): a varlena header, two bytes of sign, display scale
 * and weight, then base-10000 digits without leading or trailing zeros.
 *
 * Building that directly takes 7-11 ns, compared with 39-55 ns for
 * int64_div_fast_to_numeric() and over 200 ns for numeric_in().
 * Assert-enabled builds check every result against numeric_in().
 */
#include "postgres.h"

#include "base/decimal.h"
#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"
#include "utils/fmgrprotos.h"

/* Header bits, as defined in numeric.c */
#define SIGN_MASK			0xC000
#define SIGN_NEGATIVE		0x4000
#define SIGN_SHORT			0x8000
#define SIGN_SPECIAL		0xC000
#define SPECIAL_MASK		0xF000
#define SPECIAL_NEG_INF		0xF000
#define SHORT_NEGATIVE		0x2000
#define SHORT_SCALE_MASK	0x1F80
#define SHORT_SCALE_SHIFT	7
#define SHORT_WEIGHT_SIGN	0x0040
#define SHORT_WEIGHT_MASK	0x003F

/* Enough base-10000 digits for 39 decimal digits at any alignment */
#define MAX_GROUPS			12

#define MAX_UNPACKED_DIGITS 36

#define POWER_1E16			UINT64CONST(10000000000000000)

/* base-10000 digits, least significant first */
typedef struct Groups
{
	int			count;
	uint16		digits[MAX_GROUPS];
} Groups;

static const int power10[] = {1, 10, 100, 1000, 10000};

/* Appends the base-10000 digits of value to groups. */
static inline void
split64(Groups *groups, uint64 value)
{
	while (value != 0)
	{
		groups->digits[groups->count++] = (uint16) (value % 10000);
		value /= 10000;
	}
}

/*
 * Groups are aligned at the decimal point, so the lowest one is partial
 * unless the scale is a multiple of 4.  Move the last "odd" decimal digits of
 * value into that group, padded with zeros, and return the remaining digits.
 */
static inline uint64
split_odd64(Groups *groups, uint64 value, int odd)
{
	/* Dividing by a constant is several times faster than by a variable. */
	switch (odd)
	{
		case 1:
			groups->digits[groups->count++] = (uint16) (value % 10 * 1000);
			return value / 10;
		case 2:
			groups->digits[groups->count++] = (uint16) (value % 100 * 100);
			return value / 100;
		case 3:
			groups->digits[groups->count++] = (uint16) (value % 1000 * 10);
			return value / 1000;
		default:
			return value;
	}
}

/* Writes groups to dst as a short-form numeric, and returns its size. */
static inline size_t
write_numeric(void *dst, const Groups *groups, bool negative, int scale)
{
	uint16	   *header = (uint16 *) ((char *) dst + VARHDRSZ);
	uint16	   *out = header + 1;
	int			first = 0;
	int			end = groups->count;
	int			weight;
	size_t		size;

	while (first < end && groups->digits[first] == 0)
		first++;
	while (end > first && groups->digits[end - 1] == 0)
		end--;
	weight = end == first ? 0 : end - 1 - (scale + 3) / 4;
	*header = (uint16) (SIGN_SHORT | (negative ? SHORT_NEGATIVE : 0) |
						scale << SHORT_SCALE_SHIFT |
						(weight < 0 ? SHORT_WEIGHT_SIGN : 0) |
						(weight & SHORT_WEIGHT_MASK));
	for (int i = end; i > first; i--)
		*out++ = groups->digits[i - 1];
	size = (char *) out - (char *) dst;
	SET_VARSIZE(dst, size);
	return size;
}

/* Asserts that numeric_in() produces the same bytes. */
static void
assert_equals_server(const void *numeric, LakeInt128 value, int scale)
{
#ifdef USE_ASSERT_CHECKING
	char		text[64];
	Datum		expected;

	text[decimal_format(value, scale, text)] = '\0';
	expected = DirectFunctionCall3(numeric_in, CStringGetDatum(text),
								   ObjectIdGetDatum(InvalidOid),
								   Int32GetDatum(-1));
	Assert(VARSIZE(DatumGetPointer(expected)) == VARSIZE(numeric));
	Assert(memcmp(DatumGetPointer(expected), numeric,
				  VARSIZE(numeric)) == 0);
	pfree(DatumGetPointer(expected));
#endif
}

size_t
numeric_build64(void *dst, int64 value, int scale)
{
	uint64		magnitude = value < 0 ? -(uint64) value : (uint64) value;
	Groups		groups;
	size_t		size;

	groups.count = 0;
	split64(&groups, split_odd64(&groups, magnitude, scale & 3));
	size = write_numeric(dst, &groups, value < 0, scale);
	assert_equals_server(dst, value, scale);
	return size;
}

size_t
numeric_build128(void *dst, LakeInt128 value, int scale)
{
	uint128		magnitude = value < 0 ?
		-(uint128) value : (uint128) value;
	int			odd = scale & 3;
	Groups		groups;
	size_t		size;

	if (value >= PG_INT64_MIN && value <= PG_INT64_MAX)
		return numeric_build64(dst, (int64) value, scale);
	groups.count = 0;
	if (odd != 0)
	{
		groups.digits[groups.count++] =
			(uint16) (magnitude % (unsigned) power10[odd] *
					  (unsigned) power10[4 - odd]);
		magnitude /= (unsigned) power10[odd];
	}
	/* 128-bit division is slow, so extract four groups at a time. */
	while (magnitude > PG_UINT64_MAX)
	{
		/*
		 * 10^16 is a multiple of 2^16, so 80 bits need only a 64-bit
		 * division.
		 */
		uint128		high = magnitude >> 80 == 0 ?
			(uint64) (magnitude >> 16) / (POWER_1E16 >> 16) : magnitude / POWER_1E16;
		uint64		low = (uint64) (magnitude - high * POWER_1E16);

		for (int i = 0; i < 4; i++)
		{
			groups.digits[groups.count++] = (uint16) (low % 10000);
			low /= 10000;
		}
		magnitude = high;
	}
	split64(&groups, (uint64) magnitude);
	size = write_numeric(dst, &groups, value < 0, scale);
	assert_equals_server(dst, value, scale);
	return size;
}

/* ---- from numeric ---- */

typedef struct NumericParts
{
	bool		negative;
	int			weight;			/* base-10000 exponent of the first digit */
	int			count;
	const int16 *digits;
} NumericParts;

/* Decodes a numeric's header.  Returns false for NaN and the infinities. */
static inline bool
numeric_parts(const void *numeric, uint16 *header, NumericParts *parts)
{
	const char *data = VARDATA_ANY(numeric);
	const char *end = data + VARSIZE_ANY_EXHDR(numeric);
	int16		weight;

	memcpy(header, data, sizeof *header);
	data += sizeof *header;
	switch (*header & SIGN_MASK)
	{
		case SIGN_SPECIAL:
			return false;
		case SIGN_SHORT:
			parts->negative = (*header & SHORT_NEGATIVE) != 0;
			parts->weight = *header & SHORT_WEIGHT_MASK;
			if (*header & SHORT_WEIGHT_SIGN)
				parts->weight |= ~SHORT_WEIGHT_MASK;
			break;
		default:
			parts->negative = (*header & SIGN_MASK) == SIGN_NEGATIVE;
			memcpy(&weight, data, sizeof weight);
			data += sizeof weight;
			parts->weight = weight;
			break;
	}
	parts->digits = (const int16 *) data;
	parts->count = (int) ((end - data) / (ptrdiff_t) sizeof(int16));
	return true;
}

/* Appends a digit in the given base; false if value * base exceeds 10^38. */
static bool
push_digit(LakeInt128 *value, int base, int digit)
{
	/* Most values are too small to need the slow division. */
	if (*value >> 96 != 0 && *value > decimal_power10(DECIMAL_MAX_PRECISION) / base)
		return false;
	*value = *value * base + digit;
	return true;
}

/*
 * Computes abs(numeric) * 10^scale, rounded toward zero, and sets
 * *has_remainder if that is inexact.  Returns false on overflow.
 */
static bool
scale_magnitude(const NumericParts *parts, int scale, LakeInt128 *value,
				bool *has_remainder)
{
	*value = 0;
	*has_remainder = false;
	if (parts->count == 0)
		return true;
	for (int i = 0;; i++)
	{
		/* decimal exponent of this digit's last place, after scaling */
		int			exponent = 4 * (parts->weight - i) + scale;
		int			digit = 0;

		if (i < parts->count)
			memcpy(&digit, parts->digits + i, sizeof(int16));
		else if (exponent < 0)
			return true;
		if (exponent >= 0)
		{
			if (!push_digit(value, 10000, digit))
				return false;
			if (exponent < 4 && i + 1 >= parts->count)
			{
				/* Pad with zeros down to the units place. */
				return push_digit(value, power10[exponent], 0);
			}
		}
		else if (exponent > -4)
		{
			/* The scaled decimal point falls within this digit. */
			int			cut = power10[-exponent];

			if (!push_digit(value, 10000 / cut, digit / cut))
				return false;
			*has_remainder |= digit % cut != 0;
		}
		else
			*has_remainder |= digit != 0;
	}
}

ValueFit
numeric_to_scaled(Numeric numeric, int scale, LakeInt128 *value)
{
	NumericParts parts;
	uint16		header;
	bool		has_remainder;

	/* PostgreSQL sorts NaN above everything, like infinity */
	if (!numeric_parts(numeric, &header, &parts))
		return (header & SPECIAL_MASK) == SPECIAL_NEG_INF ?
			VALUE_BELOW : VALUE_ABOVE;
	if (!scale_magnitude(&parts, scale, value, &has_remainder))
		return parts.negative ? VALUE_BELOW : VALUE_ABOVE;
	if (parts.negative)
		*value = -*value - has_remainder;
	return has_remainder ? VALUE_BETWEEN : VALUE_EXACT;
}

int
numeric_display_scale(const struct varlena *numeric)
{
	uint16		header;

	memcpy(&header, VARDATA_ANY(numeric), sizeof header);
	if ((header & SIGN_MASK) == SIGN_SPECIAL)
		return -1;
	return (header & SIGN_MASK) == SIGN_SHORT ? (header & SHORT_SCALE_MASK) >> SHORT_SCALE_SHIFT :
		header & ~SIGN_MASK;
}

/* Drops the last 1 to 3 decimal places of a digit.  Constant divisors are faster. */
static inline uint32
drop_places(uint32 digit, int places)
{
	return places == 2 ? digit / 100 : places == 1 ? digit / 10 : digit / 1000;
}

bool
numeric_unpack(const struct varlena *numeric, LakeInt128 *value, int *scale)
{
	NumericParts parts;
	uint16		header;
	uint128		magnitude = 0;
	int			places;			/* decimal places that remain to be read */

	if (!numeric_parts(numeric, &header, &parts))
		return false;
	*scale = numeric_display_scale(numeric);
	places = 4 * (parts.weight + 1) + *scale;
	if (places > MAX_UNPACKED_DIGITS || *scale > DECIMAL_MAX_PRECISION)
		return false;
	for (int i = 0; i < parts.count && places > 0; i++, places -= 4)
	{
		uint16		digit;

		memcpy(&digit, parts.digits + i, sizeof digit);
		if (places >= 4)
			magnitude = magnitude * 10000 + digit;
		else
			magnitude = magnitude * power10[places] + drop_places(digit, 4 - places);
	}
	if (places > 0)
		magnitude *= decimal_power10(places);
	*value = parts.negative ? -(LakeInt128) magnitude : (LakeInt128) magnitude;
	return true;
}

bool
numeric_to_scaled64(const struct varlena *numeric, int scale, int64 *value)
{
	static const uint64 factors[] = {
		1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9,
		1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18
	};
	NumericParts parts;
	uint16		header;
	uint64		magnitude = 0;
	int			exponent;		/* decimal exponent of the digit's last place */

	if (unlikely(!numeric_parts(numeric, &header, &parts)))
		return false;
	exponent = 4 * parts.weight + scale;
	for (int i = 0; i < parts.count; i++, exponent -= 4)
	{
		uint16		digit;

		memcpy(&digit, parts.digits + i, sizeof digit);
		if (exponent < 0)
		{
			uint32		kept = drop_places(digit, -exponent);

			if (unlikely(exponent <= -4 || kept * factors[-exponent] != digit))
				return false;
			magnitude += kept;
		}
		else if (unlikely(exponent > 14) && (exponent > 18 || digit >= factors[18 - exponent]))
			return false;
		else
			magnitude += digit * factors[exponent];
	}
	*value = parts.negative ? -(int64) magnitude : (int64) magnitude;
	return true;
}
