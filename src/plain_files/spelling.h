/*
 * The ways in which files spell numbers and dates.
 *
 * A reading is one convention, such as "the comma is the decimal mark" or "the day comes first".
 * A value can have several readings: 1,200 and 04/03/2024 have two each.  This module finds them,
 * and rewrites the value in the plain form that means the same everywhere.
 */
#ifndef LAKE_SPELLING_H
#define LAKE_SPELLING_H

#include <stddef.h>

typedef enum SpelledKind
{
	SPELLED_NUMBER,
	SPELLED_DATE				/* possibly with a time */
} SpelledKind;

#define SPELLED_KINDS 2

/* A set of readings is a combination of these bits. */
enum
{
	READING_POINT = 1 << 0,		/* 1,234.5 */
	READING_COMMA = 1 << 1,		/* 1.234,5 */
	READING_DMY = 1 << 2,
	READING_MDY = 1 << 3,
	READING_YMD = 1 << 4,
	READINGS_OF_NUMBERS = READING_POINT | READING_COMMA,
	READINGS_OF_DATES = READING_DMY | READING_MDY | READING_YMD
};

/* What is known about a file */
typedef struct Spelling
{
	unsigned	readings;		/* those that are possible, of both kinds */
	const char *thousands;		/* "" for none, or NULL for any usual one */
} Spelling;

/* Longer values have no reading. */
#define SPELLING_MAX_LENGTH 120

typedef struct SpelledValue
{
	unsigned	readings;		/* all that it has, or 0 if it is not of its
								 * kind */
	bool		is_ambiguous;	/* do the possible ones differ? */
	bool		has_short_year;

	/*
	 * By the first possible reading, as -1234.5e3 or 2024-03-04 09:05, or
	 * else empty
	 */
	char		plain[SPELLING_MAX_LENGTH + 16];
} SpelledValue;

static inline unsigned
spelling_readings_of(SpelledKind kind)
{
	return kind == SPELLED_NUMBER ? READINGS_OF_NUMBERS : READINGS_OF_DATES;
}

static inline bool
spelling_is_digit(char c)
{
	return c >= '0' && c <= '9';
}

/* Does text begin like 2024-, so that no order of dates applies to it? */
static inline bool
spelling_begins_with_year(const char *text)
{
	return spelling_is_digit(text[0]) && spelling_is_digit(text[1]) &&
		spelling_is_digit(text[2]) && spelling_is_digit(text[3]) && text[4] == '-';
}

/* Returns the bytes of the tab, or the space of any width, with which UTF-8 text begins, or 0. */
extern size_t spelling_space_length(const char *text);

/* Reads UTF-8 text, and ignores spaces around it.  What follows a date is not validated. */
extern void spelling_read(const Spelling *spelling, SpelledKind kind, const char *text,
						  SpelledValue *value);

/* The size of a buffer for spelling_make_whole() */
#define SPELLING_WHOLE_SIZE 24

/*
 * If a plain number, such as 3.0 or 1.5e3, equals an integer of at most 20 digits, stores those in
 * whole and returns true.
 */
extern bool spelling_make_whole(const char *number, char *whole);

#endif							/* LAKE_SPELLING_H */
