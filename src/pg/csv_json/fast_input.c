/*
 * Shortcuts for the input functions on which COPY spends most of its time.
 *
 * Each accepts only the plainest spelling of a valid value, whose meaning no setting affects, and
 * which needs no rounding.  Everything else goes to the server's function.
 */
#include "postgres.h"

#include "utils/date.h"
#include "utils/datetime.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/timestamp.h"

#include "base/decimal.h"
#include "pg/csv_json/fast_input.h"
#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"

/* A double holds such an integer exactly, and likewise the power of ten that divides it. */
#define MAX_DOUBLE_DIGITS	15
#define MAX_INT64_DIGITS	18

/* Appends up to max digits to *value, and returns their number. */
static inline int
read_digits(const char **at, int max, int64 *value)
{
	int			count = 0;

	for (; count < max && **at >= '0' && **at <= '9'; count++)
		*value = *value * 10 + *(*at)++ - '0';
	return count;
}

/* Reads a separator and two digits.  Returns -1 if they are missing or not below limit. */
static inline int
read_field(const char **at, char separator, int limit)
{
	int64		value = 0;

	if (**at != separator)
		return -1;
	(*at)++;
	return read_digits(at, 2, &value) == 2 && value < limit ? value : -1;
}

/* YYYY-MM-DD or YYYY/MM/DD */
static bool
read_date(const char **at, DateADT *date)
{
	int64		year = 0;
	int			month;
	int			day;
	char		separator;

	if (read_digits(at, 4, &year) != 4 || year == 0)
		return false;
	separator = **at == '/' ? '/' : '-';
	if ((month = read_field(at, separator, MONTHS_PER_YEAR + 1)) < 1 ||
		(day = read_field(at, separator, day_tab[isleap(year)][month - 1] + 1)) < 1)
		return false;
	*date = date2j(year, month, day) - POSTGRES_EPOCH_JDATE;
	return true;
}

/* A date, a space or T, and HH:MM, or HH:MM:SS with a fraction that typmod permits */
static bool
read_timestamp(const char **at, int32 typmod, Timestamp *timestamp)
{
	DateADT		date;
	int			hour;
	int			minute;
	int			second = 0;
	int64		fraction = 0;
	int			digits = 0;

	if (!read_date(at, &date) ||
		(hour = read_field(at, **at == 'T' ? 'T' : ' ', HOURS_PER_DAY)) < 0 ||
		(minute = read_field(at, ':', MINS_PER_HOUR)) < 0 || **at == '.' ||
		(**at == ':' && (second = read_field(at, ':', SECS_PER_MINUTE)) < 0))
		return false;
	if (**at == '.')
	{
		(*at)++;
		if ((digits = read_digits(at, typmod < 0 ? MAX_TIMESTAMP_PRECISION : typmod,
								  &fraction)) == 0)
			return false;
	}
	*timestamp = date * USECS_PER_DAY + hour * USECS_PER_HOUR +
		minute * USECS_PER_MINUTE + second * USECS_PER_SEC +
		fraction * (int64) decimal_power10(MAX_TIMESTAMP_PRECISION - digits);
	return true;
}

/* Z, " UTC", or a sign and HH, HHMM or HH:MM, as microseconds east of Greenwich */
static bool
read_offset(const char **at, int64 *offset)
{
	char		sign = **at == '-' ? '-' : '+';
	int			hour = 0;
	int			minute = 0;

	if (**at == 'Z')
		(*at)++;
	else if (strcmp(*at, " UTC") == 0)
		*at += strlen(" UTC");
	else if ((hour = read_field(at, sign, MAX_TZDISP_HOUR + 1)) < 0 ||
			 (**at == ':' && (minute = read_field(at, ':', MINS_PER_HOUR)) < 0))
		return false;
	else if ((*at)[-3] == sign && **at >= '0' && **at <= '5' && isdigit((unsigned char) (*at)[1]))
	{
		minute = ((*at)[0] - '0') * 10 + (*at)[1] - '0';
		*at += 2;
	}
	*offset = (sign == '-' ? -1 : 1) * (hour * USECS_PER_HOUR + minute * USECS_PER_MINUTE);
	return true;
}

/*
 * Reads a whole string of at most max digits, whose value is *digits /
 * 10^*scale, apart from a minus sign.
 */
static bool
read_decimal(const char *at, int max, int64 *digits, int *scale)
{
	int			count;

	*digits = *scale = 0;
	at += *at == '-';
	if ((count = read_digits(&at, max, digits)) > 0 && *at == '.')
	{
		at++;
		*scale = read_digits(&at, max - count, digits);
	}
	return count > 0 && *at == '\0';
}

static Datum
fast_date_in(PG_FUNCTION_ARGS)
{
	const char *at = PG_GETARG_CSTRING(0);
	DateADT		date;

	return read_date(&at, &date) && *at == '\0' ? DateADTGetDatum(date) : date_in(fcinfo);
}

static Datum
fast_timestamp_in(PG_FUNCTION_ARGS)
{
	const char *at = PG_GETARG_CSTRING(0);
	Timestamp	timestamp;

	return read_timestamp(&at, PG_GETARG_INT32(2), &timestamp) && *at == '\0' ?
		TimestampGetDatum(timestamp) : timestamp_in(fcinfo);
}

static Datum
fast_timestamptz_in(PG_FUNCTION_ARGS)
{
	const char *at = PG_GETARG_CSTRING(0);
	Timestamp	timestamp;
	int64		offset;

	return read_timestamp(&at, PG_GETARG_INT32(2), &timestamp) &&
		read_offset(&at, &offset) && *at == '\0' ?
		TimestampTzGetDatum(timestamp - offset) : timestamptz_in(fcinfo);
}

/* The typmod has the precision in its upper half.  A negative scale looks like a large one. */
static Datum
fast_numeric_in(PG_FUNCTION_ARGS)
{
	const char *text = PG_GETARG_CSTRING(0);
	int32		typmod = PG_GETARG_INT32(2) - VARHDRSZ;
	int			precision = typmod < 0 ? MAX_INT64_DIGITS : Min(typmod >> 16, MAX_INT64_DIGITS);
	int64		digits;
	int			scale;
	int			zeros;
	void	   *result;

	if (!read_decimal(text, MAX_INT64_DIGITS, &digits, &scale))
		return numeric_in(fcinfo);
	zeros = typmod < 0 ? 0 : (typmod & 0xffff) - scale;
	if (zeros < 0 || scale + zeros > precision || digits >= decimal_power10(precision - zeros))
		return numeric_in(fcinfo);
	digits *= (int64) decimal_power10(zeros);
	result = palloc(NUMERIC_BUILD64_SIZE);
	numeric_build64(result, *text == '-' ? -digits : digits, scale + zeros);
	return PointerGetDatum(result);
}

/* One division of exact operands rounds as strtod() does. */
static Datum
fast_float8in(PG_FUNCTION_ARGS)
{
	const char *text = PG_GETARG_CSTRING(0);
	int64		digits;
	int			scale;
	double		value;

	if (!read_decimal(text, MAX_DOUBLE_DIGITS, &digits, &scale))
		return float8in(fcinfo);
	value = (double) digits / (int64) decimal_power10(scale);
	return Float8GetDatum(*text == '-' ? -value : value);
}

void
fast_input_install(FmgrInfo *function)
{
	static const struct
	{
		Oid			oid;
		PGFunction	shortcut;
	}			shortcuts[] = {
		{F_DATE_IN, fast_date_in},
		{F_FLOAT8IN, fast_float8in},
		{F_NUMERIC_IN, fast_numeric_in},
		{F_TIMESTAMP_IN, fast_timestamp_in},
		{F_TIMESTAMPTZ_IN, fast_timestamptz_in}
	};

	for (int i = 0; i < lengthof(shortcuts); i++)
	{
		if (function->fn_oid == shortcuts[i].oid)
			function->fn_addr = shortcuts[i].shortcut;
	}
}

bool
fast_input_is_iso(const char *text, Oid type)
{
	DateADT		date;
	int64		value;

	if (type == DATEOID)
		return read_date(&text, &date) && *text == '\0';
	return read_timestamp(&text, -1, &value) &&
		(type == TIMESTAMPOID || read_offset(&text, &value)) && *text == '\0';
}
