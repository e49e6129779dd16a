/*
 * Matching names, and finding the nearest one to a misspelling.
 */
#include <string.h>

#include "base/name_match.h"
#include "base/text.h"

#define NAME_MAX_BYTES	64

static char
fold(char c)
{
	return c >= 'A' && c <= 'Z' ? (char) (c - 'A' + 'a') : c;
}

/* ---- matching ---- */

NameMatchKind
name_compare(const char *name, const char *candidate)
{
	if (!text_equal_ignore_case(name, candidate))
		return NAME_MISSING;
	return strcmp(name, candidate) == 0 ? NAME_EXACT : NAME_FOLDED;
}

/* Notes a further candidate that is not an exact match. */
static void
add_folded(NameMatch *match, int index)
{
	if (match->kind == NAME_MISSING)
		*match = (NameMatch) {NAME_FOLDED, index, -1};
	else if (match->kind == NAME_FOLDED)
		*match = (NameMatch) {NAME_AMBIGUOUS, match->index, index};
}

NameMatch
name_match(const char *name, bool may_fold, const void *candidates, int count,
		   NameComparator compare)
{
	NameMatch	match = {NAME_MISSING, -1, -1};

	lake_check_interrupts();
	for (int i = 0; i < count; i++)
	{
		NameMatchKind kind = compare(name, candidates, i);

		if (kind == NAME_EXACT)
			return (NameMatch) {NAME_EXACT, i, -1};
		if (kind == NAME_FOLDED && may_fold)
			add_folded(&match, i);
	}
	return match;
}

bool
name_is_lower_case(const char *name)
{
	while (*name != '\0' && fold(*name) == *name)
		name++;
	return *name == '\0';
}

/* ---- indexes, which map names to the result of matching them ---- */

void
name_index_init(NameIndex *names, LakeArena *arena)
{
	*names = (NameIndex) {.arena = arena};
	bytes_map_init(&names->exact, arena);
	bytes_map_init(&names->folded, arena);
}

void
name_index_add(NameIndex *names, const char *name, int index)
{
	bool		is_lower = name_is_lower_case(name);
	LakeBytes	key = text_as_bytes(name);
	NameMatch  *match;

	if (bytes_map_find(&names->exact, key) != NULL)
		return;
	if (names->scratch == NULL || key.len > names->max_length)
	{
		names->scratch = lake_alloc_raw(names->arena, key.len);
		names->max_length = key.len;
	}
	match = lake_alloc(names->arena, sizeof *match);
	*match = (NameMatch) {NAME_EXACT, index, -1};
	bytes_map_add(&names->exact, key, match);
	if (!is_lower)
		key = text_as_bytes(text_to_lower(names->arena, name));
	match = bytes_map_find(&names->folded, key);
	if (match == NULL)
	{
		match = lake_alloc(names->arena, sizeof *match);
		bytes_map_add(&names->folded, key, match);
	}
	else if (is_lower)
		*match = (NameMatch) {NAME_AMBIGUOUS, index, match->index};
	add_folded(match, index);
}

NameMatch
name_index_match(const NameIndex *names, LakeBytes name, bool may_fold)
{
	const NameMatch *match = bytes_map_find(&names->exact, name);

	if (match == NULL && may_fold && name.len > 0 && name.len <= names->max_length)
	{
		for (size_t i = 0; i < name.len; i++)
			names->scratch[i] = (uint8_t) fold((char) name.data[i]);
		match = bytes_map_find(&names->folded, (LakeBytes) {names->scratch, name.len});
	}
	return match != NULL ? *match : (NameMatch) {NAME_MISSING, -1, -1};
}

/* ---- misspellings ---- */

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
