/*
 * Pairing of equal rows from two sets by their digests.
 *
 * Both sets are multisets: if a row occurs three times in one and twice in
 * the other, one occurrence remains unmatched.
 */
#ifndef LAKE_ROW_MATCH_H
#define LAKE_ROW_MATCH_H

#include "types/vector.h"

/* ---- row_digest.c ---- */

/*
 * A 128-bit hash of a row. Equal digests are taken to mean equal rows; with
 * 10^9 rows, the probability of a collision is about 10^-21.
 */
typedef struct RowDigest
{
	uint64_t	low;
	uint64_t	high;
} RowDigest;

typedef struct RowDigester RowDigester;

/*
 * Create a digester in arena. It is seeded randomly, so digests from
 * different digesters cannot be compared.
 */
extern RowDigester *row_digester_create(LakeArena *arena, int column_count);

/*
 * Store the digest of row selection[i] in digests[i], for count rows. columns
 * has one vector per column, whose layout (see batch.h) must not vary between
 * calls.
 *
 * As in equality deletes, NULL equals NULL, NaN equals NaN, and -0.0 differs
 * from 0.0. The order of map entries is ignored.
 */
extern void row_digester_apply(RowDigester *digester,
							   const LakeVector *const *columns,
							   const uint32_t *selection, uint32_t count,
							   RowDigest *digests);

/* ---- row_match.c ---- */

typedef struct RowPlace
{
	uint32_t	file;			/* file number assigned by the caller */
	uint64_t	position;
} RowPlace;

typedef enum MatchResult
{
	MATCH_FOUND,				/* the partner was found and removed */
	MATCH_KEPT,					/* the row was stored as unmatched */
	MATCH_FULL					/* memory limit reached; row not stored */
} MatchResult;

/* A hash table of the unmatched rows of both sets. */
typedef struct RowMatch RowMatch;

/*
 * Create an empty table in arena. It does not grow beyond max_bytes, but the
 * initial few kilobytes are always allocated.
 */
extern RowMatch *row_match_create(LakeArena *arena, size_t max_bytes);

/*
 * Add a row of set 0 or 1. If the other set has an unmatched row with this
 * digest, remove that row and return its location in *partner. Otherwise
 * store a copy of digest and place, memory permitting.
 */
extern MatchResult row_match_add(RowMatch *match, int set,
								 const RowDigest *digest,
								 const RowPlace *place, RowPlace *partner);

/*
 * Remove an arbitrary unmatched row and return it in the output arguments.
 * Returns false if the table is empty.
 */
extern bool row_match_take(RowMatch *match, int *set, RowDigest *digest,
						   RowPlace *place);

#endif							/* LAKE_ROW_MATCH_H */
