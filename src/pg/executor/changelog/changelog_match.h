/*
 * Matching the rows that a snapshot removed with the rows that it added.
 */
#ifndef LAKE_CHANGELOG_MATCH_H
#define LAKE_CHANGELOG_MATCH_H

#include "base/roaring/bitmap.h"
#include "compute/predicate.h"
#include "pg/relation/relation.h"
#include "table/history.h"

/* The result of matching for one file. "single" and "updated" are NULL if empty. */
typedef struct ChangeSource
{
	const ChangedFile *file;
	const ScanTask *task;		/* file->task, or a cheaper equivalent */
	const LakeBitmap *changed;	/* the rows to read, or NULL if not known */
	LakeBitmap *single;			/* rows with no match on the other side */
	LakeBitmap *updated;		/* rows that match only by identifier */
} ChangeSource;

typedef struct ChangeMatching
{
	const LakeRelation *relation;
	MemoryContext context;		/* holds the result bitmaps */
	const Predicate *predicate; /* rows to compare, or NULL for all */
	int			identifier_count;
	const int32 *identifiers;
	int			source_count;
	ChangeSource *sources;
	uint64		rows;			/* number of rows compared, for EXPLAIN */
} ChangeMatching;

/*
 * Reads the sources and sets their bitmaps.  Updates are detected only if
 * identifier field IDs are supplied.  Spills to a tuplesort if the unmatched
 * rows exceed the hash memory limit.
 */
extern void changelog_match(ChangeMatching *matching);

#endif							/* LAKE_CHANGELOG_MATCH_H */
