/*
 * Column statistics for the planner, derived from per-file metrics.
 *
 * The results are estimates and must not be used to answer a query.
 */
#ifndef LAKE_COLUMN_SUMMARY_H
#define LAKE_COLUMN_SUMMARY_H

#include "compute/predicate_bounds.h"
#include "types/type.h"
#include "types/vector.h"

typedef struct ColumnSummary ColumnSummary;

#define COLUMN_SUMMARY_QUANTILES 101

typedef struct ColumnEstimate
{
	double		null_fraction;	/* -1 if unknown */
	double		distinct;		/* distinct non-NULL values; 0 if unknown */
	bool		is_distinct_guessed;	/* the bounds are too wide to tell */

	/*
	 * Ascending bounds of an equal-depth histogram, in the layout given in
	 * batch.h.  Strings have only the minimum and maximum.  A count of 1
	 * means that all values are equal, and 0 that nothing is known.
	 */
	LakeVector	quantiles;
} ColumnEstimate;

/*
 * Creates an empty summary in arena.  type must be primitive and must outlive
 * the summary.
 */
extern ColumnSummary *column_summary_create(LakeArena *arena,
											const LakeType *type);

/*
 * Adds one file's metrics.  rows is its row count, or -1 if unknown.  bounds
 * is NULL if the file has no metrics for the column; it is not retained.
 */
extern void column_summary_add(ColumnSummary *summary, int64_t rows,
							   const LakeBounds *bounds);

/*
 * Fills *estimate, allocating the quantiles in arena.  Call this once, after
 * adding the last file.
 */
extern void column_summary_finish(ColumnSummary *summary, LakeArena *arena,
								  ColumnEstimate *estimate);

#endif							/* LAKE_COLUMN_SUMMARY_H */
