/*
 * Applying the options decimal_separator, thousands_separator and date_order to values.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"

#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/text_spelling.h"

#define MAX_SHOWN_BYTES 100

/* as in 20240304 */
#define MAX_DATE_DIGITS 8

static const struct
{
	unsigned	reading;
	const char *option;
	const char *value;
}			choices[] = {
	{READING_POINT, "decimal_separator", "."},
	{READING_COMMA, "decimal_separator", ","},
	{READING_DMY, "date_order", "DMY"},
	{READING_MDY, "date_order", "MDY"},
	{READING_YMD, "date_order", "YMD"}
};

/* ---- options ---- */

/* Returns the readings that an option leaves. */
static unsigned
chosen_readings(List *options, const char *name, SpelledKind kind, const char *valid)
{
	const char *value = options_find_local(options, name);

	if (value == NULL)
		return spelling_readings_of(kind);
	for (int i = 0; i < lengthof(choices); i++)
	{
		if (strcmp(choices[i].option, name) == 0 && pg_strcasecmp(choices[i].value, value) == 0)
			return choices[i].reading;
	}
	ereport(ERROR,
			errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			errmsg("invalid value for option \"%s\": \"%s\"", name, value),
			errhint("Valid values are %s.", valid));
}

/* A point between thousands implies a decimal comma, and the reverse. */
static unsigned
number_readings(List *options, const char *thousands)
{
	unsigned	readings = chosen_readings(options, "decimal_separator", SPELLED_NUMBER,
										   "'.' and ','");

	if (thousands == NULL)
		return readings;
	if (strcmp(thousands, ".") == 0)
		readings &= READING_COMMA;
	if (strcmp(thousands, ",") == 0)
		readings &= READING_POINT;
	if (readings == 0 || strpbrk(thousands, "0123456789+-eE") != NULL ||
		(thousands[0] != '\0' && thousands[pg_utf_mblen((const uint8 *) thousands)] != '\0'))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must be empty, or one character that has no other meaning in a number",
					   "thousands_separator"));
	return readings;
}

TextSpelling
text_spelling_of(List *options)
{
	const char *thousands = options_find(options, "thousands_separator");
	const char *delimiter = options_find_local(options, "delimiter");
	unsigned	numbers = number_readings(options, thousands);
	unsigned	dates = chosen_readings(options, "date_order", SPELLED_DATE, "DMY, MDY and YMD");
	TextSpelling spelling = {
		.known = {numbers | dates, thousands},
		.assumes_point = numbers == READINGS_OF_NUMBERS &&
		(delimiter == NULL || strcmp(delimiter, ",") == 0),
		.prefers_point = numbers == READINGS_OF_NUMBERS && !strings_equal(delimiter, ";")
	};

	return spelling;
}

void
text_spelling_record(List **options, SpelledKind kind, unsigned readings)
{
	for (int i = 0; i < lengthof(choices); i++)
	{
		if (choices[i].reading == (readings & spelling_readings_of(kind)))
			options_set_default(options, choices[i].option, choices[i].value);
	}
}

/* ---- values ---- */

bool
text_spelling_kind(Oid type, SpelledKind *kind)
{
	*kind = type == DATEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID ?
		SPELLED_DATE : SPELLED_NUMBER;
	return *kind == SPELLED_DATE || type == INT2OID || type == INT4OID || type == INT8OID ||
		type == FLOAT4OID || type == FLOAT8OID || type == NUMERICOID || type == CASHOID;
}

void
text_spelling_read(const Spelling *spelling, SpelledKind kind, const char *text,
				   SpelledValue *value)
{
	/*
	 * A plain number is in ASCII, and a plain date keeps the other bytes as
	 * they are.
	 */
	if (kind == SPELLED_NUMBER && GetDatabaseEncoding() != PG_UTF8 &&
		GetDatabaseEncoding() != PG_SQL_ASCII)
		text = pg_server_to_any(text, strlen(text), PG_UTF8);
	spelling_read(spelling, kind, text, value);
}

static int
shown_length(const char *text)
{
	return pg_mbcliplen(text, strlen(text), MAX_SHOWN_BYTES);
}

void
text_spelling_report_ambiguous(SpelledKind kind, const char *text)
{
	if (kind == SPELLED_NUMBER)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
				errmsg("number \"%.*s\" is ambiguous", shown_length(text), text),
				errdetail("Its separator could be a decimal mark, or separate thousands."),
				errhint("Set the option decimal_separator to '.' or ','."));
	ereport(ERROR,
			errcode(ERRCODE_INVALID_DATETIME_FORMAT),
			errmsg("date \"%.*s\" is ambiguous", shown_length(text), text),
			errdetail("Its day, month and year could be in several orders."),
			errhint("Set the option date_order to DMY, MDY or YMD."));
}

void
text_spelling_report_contrary(SpelledKind kind, const char *text)
{
	if (kind == SPELLED_NUMBER)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
				errmsg("number \"%.*s\" does not have the decimal mark of the file",
					   shown_length(text), text),
				errhint("Correct the value, or set the option decimal_separator to '.' or ','."));
	ereport(ERROR,
			errcode(ERRCODE_INVALID_DATETIME_FORMAT),
			errmsg("date \"%.*s\" does not have the date order of the file",
				   shown_length(text), text),
			errhint("Correct the value, or set the option date_order to DMY, MDY or YMD."));
}

char *
text_spelling_apply(TextSpelling *spelling, SpelledKind kind, bool is_integer, char *text)
{
	char		whole[SPELLING_WHOLE_SIZE];
	SpelledValue value;

	text_spelling_read(&spelling->known, kind, text, &value);
	if (value.readings == 0)
		return text;

	/* In a column of integers, 1.000 is as likely to be a thousand as one. */
	if (value.is_ambiguous && kind == SPELLED_NUMBER && !is_integer &&
		text_spelling_assumes(spelling, text))
		text_spelling_read(&(Spelling) {READING_POINT}, kind, text, &value);
	if (value.is_ambiguous && spelling->survey != NULL)
	{
		TextSpelling found = text_spelling_of(spelling->survey(spelling->survey_arg, kind));

		spelling->known.readings &= found.known.readings | ~spelling_readings_of(kind);
		text_spelling_read(&spelling->known, kind, text, &value);
	}
	if (value.is_ambiguous)
		text_spelling_report_ambiguous(kind, text);

	/* Earlier values may have been read with the assumed point. */
	if (value.plain[0] == '\0' ||
		(kind == SPELLED_NUMBER && spelling->assumes_point &&
		 (value.readings & spelling->known.readings & READING_POINT) == 0))
		text_spelling_report_contrary(kind, text);
	return pstrdup(is_integer && spelling_make_whole(value.plain, whole) ? whole : value.plain);
}

/* ---- units of time ---- */

static bool
has_comma_in_number(const char *text)
{
	for (const char *at = text; *at != '\0' && at[1] != '\0'; at++)
	{
		if (spelling_is_digit(at[0]) && at[1] == ',' && spelling_is_digit(at[2]))
			return true;
	}
	return false;
}

static void
check_interval(const char *text)
{
	char	   *end;

	/*
	 * Zero is the same in all units, and is how the SQL standard writes an
	 * empty interval.
	 */
	if (strtod(text, &end) != 0 && spelling_is_digit(end[-1]) && end[strspn(end, " ")] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_INVALID_DATETIME_FORMAT),
				errmsg("interval \"%.*s\" has no unit", shown_length(text), text),
				errhint("Declare the column as numeric, and multiply it by its unit, such as interval '1 millisecond'."));
	if (has_comma_in_number(text))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_DATETIME_FORMAT),
				errmsg("interval \"%.*s\" has a comma in a number", shown_length(text), text),
				errhint("Declare the column as text, and convert it with replace() and a cast."));
}

static void
check_date(const char *text)
{
	int			digits = 0;

	while (*text == ' ')
		text++;
	while (digits <= MAX_DATE_DIGITS && spelling_is_digit(text[digits]))
		digits++;
	if (digits > MAX_DATE_DIGITS)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_DATETIME_FORMAT),
				errmsg("number \"%.*s\" is not a date", shown_length(text), text),
				errhint("Declare the column as numeric, and convert it with to_timestamp(), which counts seconds since 1970."));
}

void
text_spelling_check_unit(Oid type, const char *text)
{
	if (type == INTERVALOID)
		check_interval(text);
	else if (type == DATEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID)
		check_date(text);
}
