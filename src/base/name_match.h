/*
 * Finding the name that a user means.
 */
#ifndef LAKE_NAME_MATCH_H
#define LAKE_NAME_MATCH_H

#include "runtime/runtime.h"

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
