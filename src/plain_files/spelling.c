/*
 * The ways in which files spell numbers and dates.
 *
 * Each reading has a strict parser.  A value is given to all of them, and the results are compared.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "plain_files/spelling.h"

#define DIGITS			"0123456789"
#define MINUS_SIGN		"\u2212"
#define PLAIN_SIZE		sizeof ((SpelledValue *) NULL)->plain
#define MAX_WHOLE_DIGITS 20

/* As in PostgreSQL, a year of two digits is between 1970 and 2069. */
#define FIRST_SHORT_YEAR 70

/* Advances past a prefix, if the text has it. */
static bool
skip(const char **at, const char *prefix)
{
	size_t		length = strlen(prefix);

	if (length == 0 || strncasecmp(*at, prefix, length) != 0)
		return false;
	*at += length;
	return true;
}

size_t
spelling_space_length(const char *text)
{
	static const char *const wide[] = {"\u00A0", "\u2007", "\u2009", "\u202F", "\u3000"};

	if ((unsigned char) *text < 0x80)
		return *text == ' ' || *text == '\t';
	for (size_t i = 0; i < sizeof wide / sizeof *wide; i++)
	{
		if (strncmp(text, wide[i], strlen(wide[i])) == 0)
			return strlen(wide[i]);
	}
	return 0;
}

/* Advances past leading spaces, and returns the length without trailing ones. */
static size_t
trim(const char **text)
{
	size_t		length = 0;
	size_t		space;

	while ((space = spelling_space_length(*text)) > 0)
		*text += space;
	for (size_t i = 0; (*text)[i] != '\0'; i += space > 0 ? space : 1)
	{
		if ((space = spelling_space_length(*text + i)) == 0)
			length = i + 1;
	}
	return length;
}

/* ---- numbers ---- */

static size_t
copy_digits(const char **at, char **out)
{
	size_t		count = 0;

	for (; spelling_is_digit(**at); count++)
		*(*out)++ = *(*at)++;
	return count;
}

/* Returns the separator of thousands with which text begins, or "". */
static const char *
find_separator(const char *text, char mark, const char *chosen)
{
	static const char *const usual[] = {",", ".", " ", "'", "\u00A0", "\u202F", "\u2019"};

	if (*text == mark || *text == '\0')
		return "";
	if (chosen != NULL)
		return chosen;
	for (size_t i = 0; i < sizeof usual / sizeof *usual; i++)
	{
		if (strncmp(text, usual[i], strlen(usual[i])) == 0)
			return usual[i];
	}
	return "";
}

/* Copies the groups after the first.  They have three digits, or two as in India's 12,34,567. */
static bool
copy_groups(const char **at, const char *separator, size_t first, char **out)
{
	size_t		inner = 0;
	size_t		last = copy_digits(at, out);

	while (skip(at, separator))
	{
		if (last != 3 && (last != 2 || first > 2 || *separator != ','))
			return false;
		if (inner != 0 && last != inner)
			return false;
		inner = last;
		last = copy_digits(at, out);
	}
	return last == 3;
}

/* Copies a leading sign.  Returns what must end the number, since accountants write (5) and 5-. */
static const char *
read_sign(const char **at, char **out)
{
	size_t		length = strlen(*at);

	if (skip(at, "+"))
		*(*out)++ = '+';
	else if (skip(at, "-") || skip(at, MINUS_SIGN))
		*(*out)++ = '-';
	else if (length > 0 && (**at == '(' || (*at)[length - 1] == '-'))
	{
		*(*out)++ = '-';
		return skip(at, "(") ? ")" : "-";
	}
	return "";
}

static bool
read_number(const char *at, char mark, const char *thousands, char *out)
{
	const char *ending = read_sign(&at, &out);
	bool		has_leading_zero = *at == '0';
	const char *separator;
	bool		is_grouped;
	size_t		digits;

	digits = copy_digits(&at, &out);
	separator = find_separator(at, mark, thousands);
	is_grouped = skip(&at, separator);
	if (is_grouped && (digits == 0 || digits > 3 || has_leading_zero ||
					   !copy_groups(&at, separator, digits, &out)))
		return false;
	if (*at == mark)
	{
		at++;
		*out++ = '.';
		digits = copy_digits(&at, &out);
	}
	if (digits > 0 && !is_grouped && (*at == 'e' || *at == 'E'))
	{
		*out++ = *at++;
		if (*at == '-' || *at == '+')
			*out++ = *at++;
		digits = copy_digits(&at, &out);
	}
	*out = '\0';
	return digits > 0 && strcmp(at, ending) == 0;
}

bool
spelling_make_whole(const char *number, char *whole)
{
	const char *at = number + (*number == '-' || *number == '+');
	long		places = (long) strspn(at, DIGITS);
	const char *end = at + places;
	char	   *out = whole;
	char	   *first;

	if (*end == '.')
		end += 1 + strspn(end + 1, DIGITS);
	if (end == at || !spelling_is_digit(end[-1]))
		return false;
	if (*end == 'e' || *end == 'E')
	{
		const char *exponent = end + 1 + (end[1] == '-' || end[1] == '+');
		size_t		length = strspn(exponent, DIGITS);

		if (length == 0 || length > 3 || exponent[length] != '\0')
			return false;
		places += strtol(end + 1, NULL, 10);
	}
	else if (*end != '\0')
		return false;
	if (*number == '-')
		*out++ = '-';
	for (first = out; at < end || places > 0; places--)
	{
		char		digit;

		at += at < end && *at == '.';
		digit = at < end ? *at++ : '0';
		if (places <= 0 ? digit != '0' : out - first == MAX_WHOLE_DIGITS)
			return false;
		if (places > 0 && (digit != '0' || out > first))
			*out++ = digit;
	}
	if (out == first)
		*out++ = '0';
	*out = '\0';
	return true;
}

/* ---- dates ---- */

typedef struct DateField
{
	int			value;
	int			digits;			/* 0 for the name of a month */
} DateField;

typedef struct DateFields
{
	DateField	fields[3];
	const char *time;			/* what follows them */
} DateFields;

static DateField
read_digits(const char **at, int max)
{
	DateField	field = {0};

	for (; field.digits < max && spelling_is_digit(**at); field.digits++)
		field.value = field.value * 10 + *(*at)++ - '0';
	return field;
}

/* Reads a number, or the English name of a month.  Returns false if there is neither. */
static bool
read_date_field(const char **at, DateField *field)
{
	static const char *const months[][2] = {
		{"jan", "uary"}, {"feb", "ruary"}, {"mar", "ch"}, {"apr", "il"}, {"may", ""}, {"jun", "e"},
		{"jul", "y"}, {"aug", "ust"}, {"sep", "tember"}, {"oct", "ober"}, {"nov", "ember"},
		{"dec", "ember"}
	};

	*field = read_digits(at, 4);
	if (field->digits > 0)
	{
		(void) (skip(at, "st") || skip(at, "nd") || skip(at, "rd") || skip(at, "th"));
		return true;
	}
	for (int i = 0; i < 12; i++)
	{
		if (!skip(at, months[i][0]))
			continue;
		if (!skip(at, months[i][1]) && strcmp(months[i][0], "sep") == 0)
			(void) skip(at, "t");
		field->value = i + 1;
		return true;
	}
	return false;
}

/* Three numbers need the same separator twice.  Around a month's name, anything usual will do. */
static bool
split_date(const char *at, DateFields *date)
{
	DateField  *fields = date->fields;
	char		separators[2];

	for (int i = 0; i < 2; i++)
	{
		const char *start;

		if (!read_date_field(&at, &fields[i]))
			return false;
		start = at;
		separators[i] = *at;
		at += *at == '-' || *at == '/' || *at == '.' || *at == ',';
		at += *at == ' ';
		if (at == start)
			return false;
	}
	if (!read_date_field(&at, &fields[2]) || fields[2].digits == 0)
		return false;
	if (fields[0].digits > 0 && fields[1].digits > 0 &&
		(separators[0] != separators[1] || strchr("-/.", separators[0]) == NULL))
		return false;
	at += at[0] == ',' && at[1] == ' ';
	date->time = at;
	return *at == '\0' || *at == ' ' || *at == 'T';
}

/* Copies what follows a date.  A time such as 9:05 PM becomes 21:05. */
static void
write_time(const char *time, char *out, size_t size)
{
	const char *rest = time + (*time != '\0');
	DateField	hour = read_digits(&rest, 2);
	size_t		length = strspn(rest, DIGITS ":.");
	const char *suffix = rest + length + (rest[length] == ' ');
	bool		is_pm = skip(&suffix, "pm");
	bool		has_suffix = is_pm || skip(&suffix, "am");

	if (hour.digits == 0 || *rest != ':' || (has_suffix && (hour.value > 12 || hour.value == 0)))
		snprintf(out, size, "%s", time);
	else if (has_suffix)
		snprintf(out, size, " %02d%.*s%s", hour.value % 12 + (is_pm ? 12 : 0), (int) length, rest,
				 suffix);
	else
		snprintf(out, size, " %02d%s", hour.value, rest);
}

static int
days_in_month(int year, int month)
{
	static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};

	return days[month - 1] + (month == 2 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0));
}

static int
day_position(unsigned reading)
{
	if (reading == READING_DMY)
		return 0;
	return reading == READING_MDY ? 1 : 2;
}

static bool
read_date(const DateFields *date, unsigned reading, char *out)
{
	const DateField *fields = date->fields;
	DateField	year = fields[reading == READING_YMD ? 0 : 2];
	DateField	month = fields[reading == READING_MDY ? 0 : 1];
	DateField	day = fields[day_position(reading)];
	size_t		length;

	if (year.digits == 2)
		year.value += year.value < FIRST_SHORT_YEAR ? 2000 : 1900;
	if ((year.digits != 2 && year.digits != 4) || year.value == 0 ||
		month.digits > 2 || month.value < 1 || month.value > 12 ||
		day.digits < 1 || day.digits > 2 || day.value < 1 ||
		day.value > days_in_month(year.value, month.value))
		return false;
	length = (size_t) snprintf(out, PLAIN_SIZE, "%04d-%02d-%02d", year.value, month.value,
							   day.value);
	write_time(date->time, out + length, PLAIN_SIZE - length);
	return true;
}

/*
 * Returns the order that a date has in any file, or 0.  04-Mar-24 is how spreadsheets write
 * March 4, so its day comes first unless the year is known to.
 */
static unsigned
fixed_order(const DateFields *date, unsigned possible)
{
	if (date->fields[0].digits == 4)
		return READING_YMD;
	if (date->fields[0].digits == 0)
		return READING_MDY;
	if (date->fields[1].digits > 0)
		return 0;
	return date->fields[2].digits == 2 && possible == READING_YMD ? READING_YMD : READING_DMY;
}

/* ---- comparing readings ---- */

static void
add_reading(SpelledValue *value, unsigned readings, unsigned possible, const char *plain)
{
	value->readings |= readings;
	if ((readings & possible) == 0)
		return;
	if (value->plain[0] == '\0')
		memcpy(value->plain, plain, strlen(plain) + 1);
	else if (strcmp(value->plain, plain) != 0)
		value->is_ambiguous = true;
}

static void
add_dates(SpelledValue *value, const char *text, unsigned possible)
{
	char		plain[PLAIN_SIZE];
	DateFields	date;
	unsigned	order;

	if (!split_date(text, &date))
		return;
	value->has_short_year = date.fields[0].digits < 4 && date.fields[2].digits < 4;
	order = fixed_order(&date, possible);
	if (order != 0 && read_date(&date, order, plain))
		add_reading(value, READINGS_OF_DATES, possible, plain);
	for (unsigned reading = READING_DMY; order == 0 && reading <= READING_YMD; reading <<= 1)
	{
		if (read_date(&date, reading, plain))
			add_reading(value, reading, possible, plain);
	}
}

void
spelling_read(const Spelling *spelling, SpelledKind kind, const char *text, SpelledValue *value)
{
	unsigned	possible = spelling->readings & spelling_readings_of(kind);
	char		trimmed[SPELLING_MAX_LENGTH + 1] = "";
	char		plain[PLAIN_SIZE];
	size_t		length;

	value->readings = 0;
	value->is_ambiguous = value->has_short_year = false;
	value->plain[0] = '\0';
	length = trim(&text);
	if (length > SPELLING_MAX_LENGTH)
		return;
	memcpy(trimmed, text, length);
	if (kind == SPELLED_DATE)
	{
		add_dates(value, trimmed, possible);
		return;
	}
	if (read_number(trimmed, '.', spelling->thousands, plain))
		add_reading(value, READING_POINT, possible, plain);
	if (read_number(trimmed, ',', spelling->thousands, plain))
		add_reading(value, READING_COMMA, possible, plain);
}
