/*
 * Comparing the rows that a snapshot has removed with those that it has added.
 */
#ifndef LAKE_CHANGELOG_MATCH_H
#define LAKE_CHANGELOG_MATCH_H

#include "base/roaring/bitmap.h"
#include "compute/predicate.h"
#include "pg/relation/relation.h"
#include "table/history.h"

/* of a file, what is left of its changed rows by a comparison */
typedef struct ChangeSource
{
	const ChangedFile *file;
	LakeBitmap *single;			/* rows of no equal on the other side; NULL:
								 * none */
	LakeBitmap *updated;		/* the same, but its identifier is there */
} ChangeSource;

typedef struct ChangeMatching
{
	const LakeRelation *relation;
	MemoryContext context;		/* gets the bitmaps */
	const Predicate *predicate; /* of rows to be compared; NULL: all */
	int			identifier_count;
	const int32 *identifiers;
	int			source_count;
	ChangeSource *sources;
	uint64		rows;			/* that were compared, for EXPLAIN */
} ChangeMatching;

/* sets single and updated of the sources */
extern void changelog_match(ChangeMatching *matching);

#endif							/* LAKE_CHANGELOG_MATCH_H */
