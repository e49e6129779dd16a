/*
 * When a change may be sent to a REST catalog again.
 *
 * Iceberg REST catalog specification, ServiceUnavailableResponse and the parameter
 * idempotency-key.  Neither says that the first attempt had no effect: a catalog may have executed
 * it before it answered 503, and remembers no key for a 5xx response.  The final response
 * therefore stays ambiguous, and a refusal can be the result of our own first attempt.
 */
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "catalogs/rest/rest_idempotency.h"

#define DIGITS		"0123456789"

/* With numbers of this length, the sum of all fields cannot overflow. */
#define MAX_DIGITS	9

/* Consumes a number if this designator follows it, and returns its whole part, or else 0. */
static int64_t
take_field(const char **rest, char designator)
{
	const char *number = *rest;
	size_t		len = strspn(number, DIGITS);
	const char *end = number + len;

	if (*end == '.')
		end += 1 + strspn(end + 1, DIGITS);
	if (len == 0 || len > MAX_DIGITS || *end != designator)
		return 0;
	*rest = end + 1;
	return strtoll(number, NULL, 10);
}

int64_t
rest_parse_key_lifetime(const char *text)
{
	int64_t		seconds;

	if (text == NULL || *text != 'P')
		return 0;
	text++;
	seconds = take_field(&text, 'D') * 86400;
	if (*text == 'T')
	{
		text++;
		seconds += take_field(&text, 'H') * 3600;
		seconds += take_field(&text, 'M') * 60;
		seconds += take_field(&text, 'S');
	}
	return *text == '\0' ? seconds * 1000 : 0;
}

/* Returns a UUID of version 7 (RFC 9562), which is one of version 4 with the time in front. */
static const char *
new_key(LakeArena *arena)
{
	unsigned long long ms = (unsigned long long) lake_now_ms();
	char		random[37];

	random_uuid(random);
	return lake_printf(arena, "%08llx-%04llx-7%s", ms >> 16, ms & 0xFFFF,
					   random + strlen("00000000-0000-4"));
}

void
rest_allow_repeats(LakeArena *arena, HttpRequest *request, int64_t key_lifetime_ms)
{
	request->repeats_if_asked = true;
	request->repeat_window_ms = key_lifetime_ms;
	if (key_lifetime_ms > 0)
		http_header_set(arena, &request->headers, "Idempotency-Key", new_key(arena));
}
