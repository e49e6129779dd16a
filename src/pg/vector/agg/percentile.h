/*
 * The ranks that percentile_cont and percentile_disc need, and their results.
 */
#ifndef LAKE_PERCENTILE_H
#define LAKE_PERCENTILE_H

#include "nodes/primnodes.h"

#include "pg/vector/expr/vector_type.h"

/* The values of a group that some percentiles need.  It is initially all zeros. */
typedef struct Percentiles
{
	List	   *calls;
	int			rank_count;
	uint64		count;			/* of the group's values */
	uint64	   *ranks;			/* zero-based and ascending */
	Word	   *values;			/* for each rank; the caller sets these */
} Percentiles;

/* Adds an aggregate of kind COLLECT_PERCENTILE.  Allocates in the current memory context. */
extern void percentiles_add(Percentiles *self, const Aggref *aggref);

/* Sets the ranks for a group of count > 0 values. */
extern void percentiles_begin(Percentiles *self, uint64 count);

/* Returns the result of the aggregate with this index.  It may be palloc'd. */
extern Datum percentiles_result(const Percentiles *self, int index, const VectorType *type);

#endif							/* LAKE_PERCENTILE_H */
