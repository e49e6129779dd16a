/*
 * Matching names, such as a column's with those of a file's fields.
 *
 * An exact match wins.  Failing that, a name matches the only candidate that differs from it in the
 * case of ASCII letters.  Other letters are not folded, so that no result depends on the locale.
 */
#ifndef LAKE_NAME_MATCH_H
#define LAKE_NAME_MATCH_H

#include "base/bytes_map.h"

typedef enum NameMatchKind
{
	NAME_MISSING,
	NAME_EXACT,
	NAME_FOLDED,
	NAME_AMBIGUOUS				/* several folded matches, and no exact one */
} NameMatchKind;

typedef struct NameMatch
{
	NameMatchKind kind;
	int			index;			/* of the candidate; -1 if missing */
	int			rival;			/* if ambiguous, that of another one */
} NameMatch;

/* Returns NAME_EXACT, NAME_FOLDED or NAME_MISSING for one pair of names. */
extern NameMatchKind name_compare(const char *name, const char *candidate);

/* Like name_compare() for one of the caller's candidates.  It may skip some, or allow aliases. */
typedef NameMatchKind (*NameComparator) (const char *name, const void *candidates, int index);

/*
 * Matches a name with count candidates, in linear time.  Without may_fold, only an exact match
 * counts.  Of several equally good candidates, the result has the first.  Checks for interrupts.
 */
extern NameMatch name_match(const char *name, bool may_fold, const void *candidates, int count,
							NameComparator compare);

/* Could SQL have folded this identifier?  One with capital letters was quoted, and is exact. */
extern bool name_is_lower_case(const char *name);

/* Candidates for many lookups, in constant time */
typedef struct NameIndex
{
	LakeArena  *arena;
	BytesMap	exact;
	BytesMap	folded;
	size_t		max_length;
	uint8_t    *scratch;		/* of that many bytes */
} NameIndex;

/* Initializes an empty index that allocates in arena. */
extern void name_index_init(NameIndex *names, LakeArena *arena);

/* Adds a candidate, unless it has been added before.  name is not copied. */
extern void name_index_add(NameIndex *names, const char *name, int index);

/*
 * Like name_match().  If the name is ambiguous, the result has the candidate in lower case, or
 * else the first.  Does not allocate.
 */
extern NameMatch name_index_match(const NameIndex *names, LakeBytes name, bool may_fold);

/* The most edits for which PostgreSQL suggests a name */
#define NAME_MAX_EDITS 4

/* A search for the candidate that is nearest to a misspelled name.  Set the first two members. */
typedef struct NearestName
{
	const char *wanted;
	size_t		max_edits;		/* lowered as candidates are found */
	const char *best;			/* points to a candidate, or is NULL */
} NearestName;

/*
 * Makes candidate the best one if it has the lowest Levenshtein distance so far, counted in
 * bytes and ignoring ASCII case.  At most half of the wanted name may differ.  Names of more than
 * 64 bytes are ignored.
 */
extern void nearest_name_consider(NearestName *nearest, const char *candidate);

#endif							/* LAKE_NAME_MATCH_H */
