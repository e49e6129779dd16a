/*
 * Computes 128-bit row digests, one column at a time.
 */
#ifndef LAKE_ROW_DIGEST_H
#define LAKE_ROW_DIGEST_H

#include "types/vector.h"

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
 * Creates a digester in arena. It is seeded randomly, so digests from
 * different digesters cannot be compared.
 */
extern RowDigester *row_digester_create(LakeArena *arena, int column_count);

/*
 * Stores the digest of row selection[i] in digests[i], for count rows. columns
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

#endif							/* LAKE_ROW_DIGEST_H */
