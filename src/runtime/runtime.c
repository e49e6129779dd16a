/*
 * The runtime functions that are the same for every host program.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "runtime/runtime.h"

char *
lake_strndup(LakeArena *arena, const char *text, size_t len)
{
	char	   *copy = lake_alloc_raw(arena, len + 1);

	if (len > 0)
		memcpy(copy, text, len);
	copy[len] = '\0';
	return copy;
}

char *
lake_strdup(LakeArena *arena, const char *text)
{
	return lake_strndup(arena, text, strlen(text));
}

char *
lake_printf(LakeArena *arena, const char *fmt,...)
{
	char		buffer[512];
	va_list		args;
	int			len;
	char	   *text;

	/* Most results are paths, which fit, and need not be formatted twice. */
	va_start(args, fmt);
	len = vsnprintf(buffer, sizeof buffer, fmt, args);
	va_end(args);
	if (len < 0)
		lake_throw(LAKE_ERROR_INTERNAL, "could not format \"%s\"", fmt);
	if ((size_t) len < sizeof buffer)
		return lake_strndup(arena, buffer, (size_t) len);
	text = lake_alloc_raw(arena, (size_t) len + 1);
	va_start(args, fmt);
	vsnprintf(text, (size_t) len + 1, fmt, args);
	va_end(args);
	return text;
}

int64_t
lake_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}
