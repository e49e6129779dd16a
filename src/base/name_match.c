/*
 * Finding the name that a user means.
 */
#include <string.h>

#include "base/name_match.h"

#define NAME_MAX_BYTES	64

static char
fold(char c)
{
	return c >= 'A' && c <= 'Z' ? (char) (c - 'A' + 'a') : c;
}

/*
 * Returns the bytewise Levenshtein distance, ignoring ASCII case.  b must not
 * be longer than NAME_MAX_BYTES.
 */
static size_t
edit_distance(const char *a, const char *b)
{
	size_t		row[NAME_MAX_BYTES + 1];
	size_t		len = strlen(b);

	for (size_t j = 0; j <= len; j++)
		row[j] = j;
	for (size_t i = 0; a[i] != '\0'; i++)
	{
		size_t		diagonal = row[0];

		row[0] = i + 1;
		for (size_t j = 1; j <= len; j++)
		{
			size_t		replaced = diagonal + (fold(a[i]) != fold(b[j - 1]));
			size_t		other = row[j] < row[j - 1] ? row[j] : row[j - 1];

			diagonal = row[j];
			row[j] = replaced < other + 1 ? replaced : other + 1;
		}
	}
	return row[len];
}

void
nearest_name_consider(NearestName *nearest, const char *candidate)
{
	size_t		length = strnlen(nearest->wanted, NAME_MAX_BYTES + 1);
	size_t		edits;

	lake_check_interrupts();
	if (length > NAME_MAX_BYTES || strnlen(candidate, NAME_MAX_BYTES + 1) > NAME_MAX_BYTES)
		return;
	edits = edit_distance(nearest->wanted, candidate);
	if (edits * 2 <= length && edits + (nearest->best != NULL) <= nearest->max_edits)
	{
		nearest->max_edits = edits;
		nearest->best = candidate;
	}
}
