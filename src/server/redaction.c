/*
 * Keeps column values out of error messages.
 *
 * Errors come from code that knows neither the foreign table nor the user, and
 * often long after the statement has started: at FETCH, or at COMMIT.  So there
 * is one switch for the whole transaction, which is turned on when it opens a
 * table that the user cannot read completely.
 */
#include "server/privilege.h"

static bool is_active = false;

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

/* Writers escape slashes and double quotes in partition values. */
char *
redact_paths(char *text)
{
	if (!is_active || strchr(text, '/') == NULL)
		return text;
	for (char *c = strchr(text, '='); c != NULL; c = strchr(c + 1, '='))
	{
		char	   *value = c + 1;
		char	   *rest = value + strcspn(value, "/\"");

		if (rest == value)
			continue;
		*value = '?';
		memmove(value + 1, rest, strlen(rest) + 1);
	}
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
