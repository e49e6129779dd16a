/*
 * Clocks, and the date formats of web services.
 *
 * Dates are Unix time in milliseconds.  Formatting ignores the locale and
 * allocates in arena.  The parsers return false for NULL or malformed text.
 */
#ifndef LAKE_HTTP_TIME_H
#define LAKE_HTTP_TIME_H

#include "runtime/runtime.h"

/* Returns microseconds from a clock that is never set back. */
extern int64_t http_monotonic_us(void);

/* "Sun, 06 Nov 1994 08:49:37 GMT" (RFC 9110, section 5.6.7) */
extern char *http_format_date(LakeArena *arena, int64_t ms);

/* Parses an HTTP date.  Returns false if text is NULL or invalid. */
extern bool http_parse_date(const char *text, int64_t *ms);

/*
 * Parses an ISO 8601 timestamp, which may have a fraction and an offset.
 * Returns false if text is NULL or invalid.
 */
extern bool http_parse_iso_date(const char *text, int64_t *ms);

/* "19941106T084937Z", the basic format of ISO 8601 */
extern char *http_format_basic_date(LakeArena *arena, int64_t ms);

#endif							/* LAKE_HTTP_TIME_H */
