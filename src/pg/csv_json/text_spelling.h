/*
 * Applying the options decimal_separator, thousands_separator and date_order to values.
 */
#ifndef LAKE_TEXT_SPELLING_H
#define LAKE_TEXT_SPELLING_H

#include "nodes/pg_list.h"

#include "pg/csv_json/fast_input.h"
#include "plain_files/spelling.h"

#define SPELLING_OPTIONS "decimal_separator|thousands_separator|date_order"

typedef struct TextSpelling
{
	Spelling	known;

	/*
	 * Is 1.200 a fraction although no option says so?  Spreadsheets that use
	 * a decimal comma do not separate their fields with commas.
	 */
	bool		assumes_point;

	/* Is it one if a survey finds no sign of a decimal comma? */
	bool		prefers_point;

	/* If set, searches the files for what decides a value with two readings. */
	List	   *(*survey) (void *arg, SpelledKind kind);
	void	   *survey_arg;
} TextSpelling;

/* Reads the options, which include any delimiter.  Raises 22023 for invalid ones. */
extern TextSpelling text_spelling_of(List *options);

/* Adds the option that selects a reading, unless readings has several of that kind. */
extern void text_spelling_record(List **options, SpelledKind kind, unsigned readings);

/* Is a type, which is not a domain, spelled in several ways?  If so, sets *kind. */
extern bool text_spelling_kind(Oid type, SpelledKind *kind);

/* Returns the number of points in text that has only those, digits and a minus sign, or else -1. */
static inline int
text_spelling_count_points(const char *text)
{
	int			points = 0;

	for (text += *text == '-'; spelling_is_digit(*text) || *text == '.'; text++)
		points += *text == '.';
	return *text == '\0' ? points : -1;
}

/* Tells which numbers with a point need no rewriting. */
static inline PlainPoints
text_spelling_plain_points(const TextSpelling *spelling)
{
	if (spelling->assumes_point || (spelling->known.readings & READING_COMMA) == 0)
		return POINTS_ALL;
	return (spelling->known.readings & READING_POINT) != 0 ? POINTS_UNLESS_THOUSANDS : POINTS_NONE;
}

/* Does assumes_point decide this number? */
static inline bool
text_spelling_assumes(const TextSpelling *spelling, const char *text)
{
	return spelling->assumes_point && strchr(text, ',') == NULL;
}

/*
 * Returns the plain form of a value, which may be palloc'd, or text itself if it is not of that
 * kind.  Raises 22P02 or 22007 if it has two readings, or only one that the file does not use.
 */
extern char *text_spelling_apply(TextSpelling *spelling, SpelledKind kind, bool is_integer,
								 char *text);

/* Raise those errors. */
[[noreturn]] extern void text_spelling_report_ambiguous(SpelledKind kind, const char *text);
[[noreturn]] extern void text_spelling_report_contrary(SpelledKind kind, const char *text);

/*
 * Raises 22007 for a count of unknown units that the input function of a type, which is not a
 * domain, could misread.  That of interval takes 90000 for seconds, and 1,5 for two numbers.  That
 * of date takes 1709510101 for a day in the year 170951.
 */
extern void text_spelling_check_unit(Oid type, const char *text);

/* Calls spelling_read() for text in the database encoding. */
extern void text_spelling_read(const Spelling *spelling, SpelledKind kind, const char *text,
							   SpelledValue *value);

#endif							/* LAKE_TEXT_SPELLING_H */
