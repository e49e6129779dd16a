/*
 * Conversion between Unix time and HTTP or ISO 8601 dates.
 */
#include <curl/curl.h>
#include <time.h>

#include "base/bits.h"
#include "base/text.h"
#include "io/http/http_time.h"

/* 9999-12-31 23:59:59, which leaves callers room for arithmetic */
#define MAX_SECONDS INT64_C(253402300799)

int64_t
http_monotonic_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t) now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static struct tm
split_date(int64_t ms)
{
	time_t		seconds = bits_floor_div(ms, 1000);
	struct tm	tm = {0};

	gmtime_r(&seconds, &tm);
	return tm;
}

char *
http_format_date(LakeArena *arena, int64_t ms)
{
	static const char days[] = "SunMonTueWedThuFriSat";
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	struct tm	tm = split_date(ms);

	return lake_printf(arena, "%.3s, %02d %.3s %04d %02d:%02d:%02d GMT",
					   &days[3 * tm.tm_wday], tm.tm_mday, &months[3 * tm.tm_mon],
					   tm.tm_year + 1900, tm.tm_hour, tm.tm_min, tm.tm_sec);
}

bool
http_parse_date(const char *text, int64_t *ms)
{
	int64_t		seconds = text == NULL ? -1 : curl_getdate(text, NULL);

	if (seconds < 0 || seconds > MAX_SECONDS)
		return false;
	*ms = seconds * 1000;
	return true;
}

bool
http_parse_iso_date(const char *text, int64_t *ms)
{
	int64_t		value;

	if (text == NULL)
		return false;
	/* Microseconds allow more years, and nanoseconds more digits. */
	if (text_parse_timestamp(text, strlen(text), 6, true, &value))
		*ms = bits_floor_div(value, 1000);
	else if (text_parse_timestamp(text, strlen(text), 9, true, &value))
		*ms = bits_floor_div(value, 1000000);
	else
		return false;
	return true;
}

char *
http_format_basic_date(LakeArena *arena, int64_t ms)
{
	struct tm	tm = split_date(ms);

	return lake_printf(arena, "%04d%02d%02dT%02d%02d%02dZ", tm.tm_year + 1900,
					   tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec);
}
