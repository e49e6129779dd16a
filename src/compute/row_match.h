/*
 * Pairing of equal rows from two sets by their digests.
 *
 * Both sets are multisets: if a row occurs three times in one and twice in
 * the other, one occurrence remains unmatched.
 */
#ifndef LAKE_ROW_MATCH_H
#define LAKE_ROW_MATCH_H

#include "compute/row_digest.h"

typedef struct MatchRowLocation
{
	uint32_t	file;			/* file number assigned by the caller */
	uint64_t	position;
} MatchRowLocation;

typedef enum MatchResult
{
	MATCH_FOUND,				/* the partner was found and removed */
	MATCH_STORED,				/* the row was stored as unmatched */
	MATCH_FULL					/* memory limit reached; row not stored */
} MatchResult;

/* A hash table of the unmatched rows of both sets. */
typedef struct RowMatch RowMatch;

/*
 * Creates an empty table in arena. It does not grow beyond max_bytes, but the
 * initial few kilobytes are always allocated.
 */
extern RowMatch *row_match_create(LakeArena *arena, size_t max_bytes);

/*
 * Adds a row of set 0 or 1. If the other set has an unmatched row with this
 * digest, remove that row and return its location in *partner. Otherwise
 * store a copy of digest and place, memory permitting.
 */
extern MatchResult row_match_add(RowMatch *match, int set,
								 const RowDigest *digest,
								 const MatchRowLocation *place, MatchRowLocation *partner);

/*
 * Removes an arbitrary unmatched row and returns it in the output arguments.
 * Returns false if the table is empty.
 */
extern bool row_match_take(RowMatch *match, int *set, RowDigest *digest,
						   MatchRowLocation *place);

#endif							/* LAKE_ROW_MATCH_H */
