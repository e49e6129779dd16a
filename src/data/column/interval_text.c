/*
 * Reading Parquet's intervals and Arrow's durations as strings.
 *
 * The table model has no type for them.  A lake table stores an interval as a string in the format
 * of ISO 8601, such as "P1DT2H", so a plain file's values are given the same form.  Each file is
 * converted by its own unit.
 *
 * Parquet format: LogicalTypes.md, "INTERVAL".
 */
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/bits.h"
#include "data/column/interval_text.h"

#define INTERVAL_SIZE		12
#define MICROS_PER_SECOND	INT64_C(1000000)
#define MICROS_PER_MINUTE	(60 * MICROS_PER_SECOND)
#define MICROS_PER_HOUR		(60 * MICROS_PER_MINUTE)

/* The longest result is "P178956970Y11M2147483647DT1193H59M59.999S", and a NUL. */
#define TEXT_SIZE			CONVERSION_MAX_TEXT

/* Appends a number and its designator, unless it is zero.  Returns the new length. */
static int
append_part(char *text, int len, int64_t number, char designator)
{
	if (number == 0)
		return len;
	return len + snprintf(text + len, (size_t) (TEXT_SIZE - len), "%lld%c", (long long) number,
						  designator);
}

/* Formats an interval as PostgreSQL does, into TEXT_SIZE bytes. */
static LakeBytes
format_interval(char *text, uint32_t months, uint32_t days, int64_t micros)
{
	long long	seconds = llabs(micros % MICROS_PER_MINUTE);
	bool		is_zero = months == 0 && days == 0 && micros == 0;
	int			len = 0;

	text[len++] = 'P';
	len = append_part(text, len, months / 12, 'Y');
	len = append_part(text, len, months % 12, 'M');
	len = append_part(text, len, days, 'D');
	if (micros != 0 || is_zero)
		text[len++] = 'T';
	len = append_part(text, len, micros / MICROS_PER_HOUR, 'H');
	len = append_part(text, len, micros % MICROS_PER_HOUR / MICROS_PER_MINUTE, 'M');
	if (seconds != 0 || is_zero)
	{
		len += snprintf(text + len, (size_t) (TEXT_SIZE - len), "%s%lld.%06lld",
						micros < 0 ? "-" : "", seconds / MICROS_PER_SECOND,
						seconds % MICROS_PER_SECOND);
		while (text[len - 1] == '0')
			len--;
		len -= text[len - 1] == '.';
		text[len++] = 'S';
	}
	return (LakeBytes) {(const uint8_t *) text, (size_t) len};
}

/* conversion->factor is the unit, in nanoseconds. */
static ConversionFailure
format_duration(const Conversion *conversion, int64_t count, char *text, LakeBytes *out)
{
	int64_t		micros;

	if (conversion->factor == 1)
	{
		if (count % 1000 != 0 && !conversion->truncate)
			return CONVERSION_LOSES_NANOSECONDS;
		micros = bits_floor_div(count, 1000);
	}
	else if (ckd_mul(&micros, count, conversion->factor / 1000))
		return CONVERSION_OUT_OF_RANGE;

	/* PostgreSQL cannot parse the lowest number. */
	if (micros == INT64_MIN)
		return CONVERSION_OUT_OF_RANGE;
	*out = format_interval(text, 0, 0, micros);
	return CONVERSION_OK;
}

static ConversionFailure
format_parts(LakeBytes parts, char *text, LakeBytes *out)
{
	uint32_t	months;
	uint32_t	days;

	if (parts.len != INTERVAL_SIZE)
		return CONVERSION_WRONG_LENGTH;
	months = bits_load_u32le(parts.data);
	days = bits_load_u32le(parts.data + 4);
	if (months > INT32_MAX || days > INT32_MAX)
		return CONVERSION_OUT_OF_RANGE;
	*out = format_interval(text, months, days, (int64_t) bits_load_u32le(parts.data + 8) * 1000);
	return CONVERSION_OK;
}

/* ConvertFunction for durations, or for intervals if conversion->factor is 0. */
static uint32_t
convert_interval(Conversion *conversion, const void *in, const uint8_t *nulls, uint32_t count,
				 void *out)
{
	LakeBytes  *strings = out;
	char	   *text = (char *) (strings + count);
	uint32_t	first_failure = count;

	for (uint32_t i = 0; i < count; i++, text += TEXT_SIZE)
	{
		ConversionFailure failure;

		strings[i] = (LakeBytes) {(const uint8_t *) text, 0};
		if (nulls != NULL && nulls[i])
			continue;
		failure = conversion->factor != 0 ?
			format_duration(conversion, ((const int64_t *) in)[i], text, &strings[i]) :
			format_parts(((const LakeBytes *) in)[i], text, &strings[i]);
		if (failure != CONVERSION_OK && first_failure == count)
		{
			conversion->failure = failure;
			first_failure = i;
		}
	}
	return first_failure;
}

bool
interval_text_find(Conversion *conversion, const ParquetField *source)
{
	if (source->duration_unit == 0 && source->logical != PARQUET_LOGICAL_INTERVAL)
		return false;
	conversion->convert = convert_interval;
	conversion->factor = source->duration_unit;
	conversion->text_size = TEXT_SIZE;
	return true;
}
