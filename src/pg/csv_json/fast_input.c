/*
 * Shortcuts for the input functions on which COPY spends most of its time.
 *
 * Each accepts only the plainest spelling of a valid value, whose meaning no setting affects, and
 * which needs no rounding.  Everything else goes to the server's function.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/datetime.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/timestamp.h"

#include "pg/csv_json/fast_input.h"
#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"
#include "plain_files/spelling.h"

/* A double holds such an integer exactly, and likewise the power of ten that divides it. */
#define MAX_DOUBLE_DIGITS	15
#define MAX_INT64_DIGITS	18

static inline int64
power10(int exponent)
{
	static const int64 powers[MAX_INT64_DIGITS + 1] = {
		1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16,
		1e17, 1e18
	};

	return powers[exponent];
}

/*
 * Appends up to max digits to *value, and returns their number.  The loop uses local variables,
 * because the compiler must assume that the text overlaps anything else.
 */
static inline int
read_digits(const char **at, int max, int64 *value)
{
	const char *text = *at;
	int64		number = *value;
	int			count = 0;

	for (; count < max && spelling_is_digit(text[count]); count++)
		number = number * 10 + (text[count] - '0');
	*at += count;
	*value = number;
	return count;
}

/* Reads a separator and two digits.  Returns -1 if they are missing or not below limit. */
static inline int
read_field(const char **at, char separator, int limit)
{
	const char *text = *at;
	int			value;

	if (text[0] != separator || !spelling_is_digit(text[1]) || !spelling_is_digit(text[2]))
		return -1;
	value = (text[1] - '0') * 10 + (text[2] - '0');
	*at += 3;
	return value < limit ? value : -1;
}

/* YYYY-MM-DD or YYYY/MM/DD */
static pg_attribute_always_inline bool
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
		fraction * power10(MAX_TIMESTAMP_PRECISION - digits);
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
static pg_attribute_always_inline bool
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

static inline bool
is_plain_scale(int scale, PlainPoints points)
{
	return points == POINTS_ALL || scale == 0 || (points == POINTS_UNLESS_THOUSANDS && scale != 3);
}

/* ---- FastParsers ---- */

static inline bool
parse_integer(const char *text, int64 max, Datum *value)
{
	const char *at = text + (*text == '-');
	int64		digits = 0;

	if (read_digits(&at, MAX_INT64_DIGITS, &digits) == 0 || *at != '\0' || digits > max)
		return false;
	if (*text == '-')
		digits = -digits;
	*value = max == PG_INT64_MAX ? Int64GetDatum(digits) : Int32GetDatum(digits);
	return true;
}

static bool
parse_int2(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	return parse_integer(text, PG_INT16_MAX, value);
}

static bool
parse_int4(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	return parse_integer(text, PG_INT32_MAX, value);
}

static bool
parse_int8(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	return parse_integer(text, PG_INT64_MAX, value);
}

static bool
parse_text(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	*value = CStringGetTextDatum(text);
	return true;
}

static bool
parse_date(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	DateADT		date;

	if (!read_date(&text, &date) || *text != '\0')
		return false;
	*value = DateADTGetDatum(date);
	return true;
}

static bool
parse_timestamp(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	Timestamp	timestamp;

	if (!read_timestamp(&text, typmod, &timestamp) || *text != '\0')
		return false;
	*value = TimestampGetDatum(timestamp);
	return true;
}

static bool
parse_timestamptz(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	Timestamp	timestamp;
	int64		offset;

	if (!read_timestamp(&text, typmod, &timestamp) || !read_offset(&text, &offset) || *text != '\0')
		return false;
	*value = TimestampTzGetDatum(timestamp - offset);
	return true;
}

/* The typmod has the precision in its upper half.  A negative scale looks like a large one. */
static bool
parse_numeric(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	int32		limits = typmod - VARHDRSZ;
	int			precision = limits < 0 ? MAX_INT64_DIGITS : Min(limits >> 16, MAX_INT64_DIGITS);
	int64		digits;
	int			scale;
	int			zeros;
	void	   *result;

	if (!read_decimal(text, MAX_INT64_DIGITS, &digits, &scale) || !is_plain_scale(scale, points))
		return false;
	zeros = limits < 0 ? 0 : (limits & 0xffff) - scale;
	if (zeros < 0 || scale + zeros > precision || digits >= power10(precision - zeros))
		return false;
	digits *= power10(zeros);
	result = palloc(NUMERIC_BUILD64_SIZE);
	numeric_build64(result, *text == '-' ? -digits : digits, scale + zeros);
	*value = PointerGetDatum(result);
	return true;
}

/* One division of exact operands rounds as strtod() does. */
static bool
parse_float8(const char *text, int32 typmod, PlainPoints points, Datum *value)
{
	int64		digits;
	int			scale;
	double		number;

	if (!read_decimal(text, MAX_DOUBLE_DIGITS, &digits, &scale) || !is_plain_scale(scale, points))
		return false;
	number = (double) digits / power10(scale);
	*value = Float8GetDatum(*text == '-' ? -number : number);
	return true;
}

FastParser
fast_input_parser(Oid function)
{
	static const struct
	{
		Oid			oid;
		FastParser	parser;
	}			parsers[] = {
		{F_DATE_IN, parse_date},
		{F_FLOAT8IN, parse_float8},
		{F_INT2IN, parse_int2},
		{F_INT4IN, parse_int4},
		{F_INT8IN, parse_int8},
		{F_NUMERIC_IN, parse_numeric},
		{F_TEXTIN, parse_text},
		{F_TIMESTAMP_IN, parse_timestamp},
		{F_TIMESTAMPTZ_IN, parse_timestamptz}
	};

	for (int i = 0; i < lengthof(parsers); i++)
	{
		if (function == parsers[i].oid)
			return parsers[i].parser;
	}
	return NULL;
}

/* ---- input functions ---- */

static inline Datum
parse_or_call(FunctionCallInfo fcinfo, FastParser parser, PGFunction function)
{
	Datum		value;

	return parser(PG_GETARG_CSTRING(0), PG_GETARG_INT32(2), POINTS_ALL, &value) ?
		value : function(fcinfo);
}

static Datum
fast_date_in(PG_FUNCTION_ARGS)
{
	return parse_or_call(fcinfo, parse_date, date_in);
}

static Datum
fast_timestamp_in(PG_FUNCTION_ARGS)
{
	return parse_or_call(fcinfo, parse_timestamp, timestamp_in);
}

static Datum
fast_timestamptz_in(PG_FUNCTION_ARGS)
{
	return parse_or_call(fcinfo, parse_timestamptz, timestamptz_in);
}

static Datum
fast_numeric_in(PG_FUNCTION_ARGS)
{
	return parse_or_call(fcinfo, parse_numeric, numeric_in);
}

static Datum
fast_float8in(PG_FUNCTION_ARGS)
{
	return parse_or_call(fcinfo, parse_float8, float8in);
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
