/*
 * Text utilities: UTF-8, percent-encoding, UUIDs, hexadecimal, ISO 8601 dates
 * and times, and Avro names.
 *
 * The text_parse functions read exactly len bytes and need no terminating NUL.
 * They accept the forms in "JSON single-value serialization" (Iceberg
 * specification, Appendix D).  Dates use the proleptic Gregorian calendar.
 */
#ifndef LAKE_TEXT_H
#define LAKE_TEXT_H

#include <string.h>

#include "runtime/runtime.h"

/*
 * Returns true if text is well-formed UTF-8 (no surrogates or overlong
 * sequences) and contains no NUL.
 */
extern bool text_is_valid(LakeBytes text);

/* Returns true if no byte of text is above 0x7f. */
extern bool text_is_ascii(LakeBytes text);

/* Returns the number of characters in valid UTF-8 text. */
extern size_t text_code_points(LakeBytes text);

/*
 * Returns the length in bytes of the first code_points characters of UTF-8
 * text, or text.len if it has fewer.
 */
extern size_t text_prefix(LakeBytes text, size_t code_points);

/* Decodes one UTF-8 sequence of len (1 to 4) bytes, without validating it. */
extern uint32_t text_code_point(const uint8_t *sequence, size_t len);

/*
 * Encodes a code point as UTF-8 in out, which must hold 4 bytes.  Returns the
 * number of bytes written.
 */
extern size_t text_encode(uint32_t code_point, uint8_t *out);

/*
 * Returns a copy of text, allocated in arena, with %XX escapes decoded.
 * Malformed escapes and %00 are copied unchanged.
 */
extern char *text_percent_decode(LakeArena *arena, const char *text);

/* Compares strings, ignoring the case of ASCII letters in every locale. */
extern bool text_equal_ignore_case(const char *a, const char *b);

/* Likewise for all letters of UTF-8 strings, if the system has the locale C.UTF-8. */
extern bool text_equal_fold_case(const char *a, const char *b);

/* Returns a copy of text in arena with its ASCII letters in lower case. */
extern char *text_to_lower(LakeArena *arena, const char *text);

/* Returns the bytes of a string, without its NUL and without copying them. */
extern LakeBytes text_as_bytes(const char *text);

/* Does a string begin with another? */
extern bool text_has_prefix(const char *text, const char *prefix);

/*
 * Converts a whole string to a decimal integer, which white space may precede.
 * Returns false on invalid input or overflow.
 */
extern bool text_to_int64(const char *text, int64_t *value);

/*
 * Parses a UUID written as 8-4-4-4-12 hexadecimal digits of either case.  The
 * hyphens are required.  Returns false if the text is malformed.
 */
extern bool text_parse_uuid(const char *text, size_t len, uint8_t uuid[16]);

/* Formats a UUID as lowercase, hyphenated, NUL-terminated text. */
extern void text_format_uuid(const uint8_t uuid[16], char out[37]);

/*
 * Decodes pairs of hexadecimal digits into bytes allocated in arena.  Returns
 * false if len is odd or a character is not a hexadecimal digit.
 */
extern bool text_parse_hex(LakeArena *arena, const char *text, size_t len,
						   LakeBytes *result);

/*
 * Parses [+-]YYYY-MM-DD into days since 1970-01-01.  A year that is not
 * negative can have up to seven digits.  Returns false if the date is invalid
 * or the result does not fit in 32 bits.
 */
extern bool text_parse_date(const char *text, size_t len, int32_t *days);

/*
 * Parses hh:mm[:ss[.fraction]] into the time since midnight.  digits selects
 * the unit: 6 for microseconds, 9 for nanoseconds.  Returns false if the time
 * is invalid or has more fractional digits than that.
 */
extern bool text_parse_time(const char *text, size_t len, int digits,
							int64_t *value);

/*
 * Parses a date, "T" and a time into microseconds (digits = 6) or nanoseconds
 * (digits = 9) since 1970-01-01 00:00.  If zone is true, an offset (Z, +hh:mm
 * or -hh:mm) is required and the result is in UTC; otherwise an offset is not
 * allowed.  Returns false on invalid input or overflow.
 */
extern bool text_parse_timestamp(const char *text, size_t len, int digits,
								 bool zone, int64_t *value);

/* Converts a valid date to days since 1970-01-01.  month and day start at 1. */
extern int64_t text_days_from_civil(int64_t year, int month, int day);

/* Converts days since 1970-01-01 to a date.  *month and *day start at 1. */
extern void text_civil_from_days(int64_t days, int64_t *year, int *month,
								 int *day);

/*
 * Converts a UTF-8 name to one that Avro allows (Avro specification, "Names"),
 * using the escapes of Iceberg's Java library.  A leading digit is prefixed
 * with an underscore.  For a character outside [A-Za-z0-9_], each UTF-16 code
 * unit becomes "_x" and its hexadecimal value.  The result is allocated in
 * arena.
 */
extern const char *text_avro_name(LakeArena *arena, const char *name);

/* Copies text, which may be NULL, into arena. */
extern const char *text_copy_or_null(LakeArena *arena, const char *text);

/* Are two strings equal, or both NULL? */
static inline bool
strings_equal(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

#endif							/* LAKE_TEXT_H */
