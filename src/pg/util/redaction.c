/*
 * Keeps column values out of error messages.
 *
 * Errors come from code that knows neither the foreign table nor the user, and
 * often long after the statement has started: at FETCH, or at COMMIT.  So there
 * is one switch for the whole transaction, which is turned on when it opens a
 * table that the user cannot read completely.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/util/redaction.h"

#define UUID_TEXT_LENGTH 36

static bool is_active = false;

/* Reset callback of TopTransactionContext. */
static void
stop_redaction(void *arg)
{
	is_active = false;
}

void
redaction_start(void)
{
	static MemoryContextCallback at_end = {.func = stop_redaction};

	if (!is_active)
		MemoryContextRegisterResetCallback(TopTransactionContext, &at_end);
	is_active = true;
}

bool
redaction_is_active(void)
{
	return is_active;
}

/* Writers put a UUID in the names of files; other names may be column values. */
static bool
is_generated_name(const char *name, const char *end)
{
	static const char *const uuid =
	"%*8[0-9a-f]-%*4[0-9a-f]-%*4[0-9a-f]-%*4[0-9a-f]-%*12[0-9a-f]%n";

	/* A directory may be named after a value of type uuid. */
	if (memchr(name, '=', end - name) != NULL ||
		memchr(name, '.', end - name) == NULL)
		return false;
	for (; end - name >= UUID_TEXT_LENGTH; name++)
	{
		int			length = 0;

		if (sscanf(name, uuid, &length) == 0 && length == UUID_TEXT_LENGTH)
			return true;
	}
	return false;
}

/* Replaces the path from start to end, except for a generated file name. */
static void
redact_path(char *start, char *end)
{
	char	   *kept = end - 1;

	while (*kept != '/')
		kept--;
	if (kept == start || !is_generated_name(kept, end))
		kept = end;
	*start = '?';
	memmove(start + 1, kept, strlen(kept) + 1);
}

/*
 * Any directory may be named after a value, which can contain spaces and quotes.
 * So everything from the first path to the end of the last one is replaced.
 */
char *
redact_paths(char *text)
{
	char	   *start = NULL;
	char	   *end = NULL;

	if (!is_active)
		return text;
	for (char *c = strchr(text, '/'); c != NULL; c = strchr(c + 1, '/'))
	{
		/* The slash in strerror(EIO) is not part of a path. */
		if (strcmp(c, "/output error") == 0)
			break;
		if (start == NULL)
			start = c;
		end = c;
	}
	if (start == NULL)
		return text;
	while (start > text && start[-1] != '"' && start[-1] != ' ')
		start--;
	end += strcspn(end, "\"");
	redact_path(start, end);
	return text;
}

/* This covers PostgreSQL's own messages too, such as those on invalid bytes. */
void
redact_value_error(void *arg)
{
	if (is_active &&
		ERRCODE_TO_CATEGORY(geterrcode()) == ERRCODE_DATA_EXCEPTION)
	{
		errmsg("stored value cannot be converted to the type of its column");
		errdetail("The value is shown only to roles that can read the whole table.");
	}
}
