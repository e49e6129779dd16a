/*
 * Access to the sources of this machine's own cloud credentials.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "io/http/ambient.h"

#define MAX_FILE_SIZE	(1024 * 1024)
#define WHITE_SPACE		" \t\r\n"

const char *
ambient_getenv(const char *name, const char *fallback)
{
	const char *value = getenv(name);

	return value == NULL || value[0] == '\0' ? fallback : value;
}

/* Nothing throws while the file is open. */
char *
ambient_read_file(LakeArena *arena, const char *path, bool is_optional)
{
	char	   *buffer = lake_alloc_raw(arena, MAX_FILE_SIZE);
	FILE	   *file = fopen(path, "re");
	int			error = errno;
	size_t		len = 0;
	char	   *text;

	if (file != NULL)
	{
		len = fread(buffer, 1, MAX_FILE_SIZE, file);
		error = ferror(file) ? errno : len == MAX_FILE_SIZE ? EFBIG : 0;
		fclose(file);
	}
	if (error != 0 && !(is_optional && (error == ENOENT || error == ENOTDIR)))
		lake_throw(LAKE_ERROR_AUTH, "could not read credentials file \"%s\": %s",
				   path, strerror(error));
	text = lake_strndup(arena, buffer, len);
	lake_free(arena, buffer);
	return text;
}

const char *
ambient_read_token(LakeArena *arena, const char *path)
{
	char	   *text = ambient_read_file(arena, path, false);
	size_t		len = strlen(text);

	while (len > 0 && strchr(WHITE_SPACE, text[len - 1]) != NULL)
		text[--len] = '\0';
	return text + strspn(text, WHITE_SPACE);
}

HttpOptions
ambient_http_options(const HttpOptions *usual)
{
	HttpOptions options = {
		.proxy = "",
		.connect_timeout_ms = 1000,
		.stall_timeout_ms = 2000,
		.max_attempts = 3,
		.backoff_ms = usual->backoff_ms,
		.counters = usual->counters
	};

	return options;
}
