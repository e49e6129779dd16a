/*
 * Reporting a failed assertion of the core.
 */
#include <stdio.h>
#include <stdlib.h>

#include "runtime/assertion.h"

/* The message begins like PostgreSQL's, which the test scripts look for in logs. */
void
lake_assertion_failed(const char *condition, const char *file, int line)
{
	fprintf(stderr, "TRAP: failed lake_assert(%s), File: \"%s\", Line: %d\n",
			condition, file, line);
	abort();
}
