/*
 * Reading a small sample of a lake table while a query is planned.
 */
#ifndef LAKE_SAMPLE_ROWS_H
#define LAKE_SAMPLE_ROWS_H

#include "pg/relation/relation.h"

/* The sample comes from this many windows of nearby rows. */
#define SAMPLE_WINDOWS 8
#define SAMPLE_WINDOW_SPAN 16384

/* The windows cover a table with at most this many rows. */
#define SAMPLE_COVERED_ROWS (SAMPLE_WINDOWS * SAMPLE_WINDOW_SPAN)

typedef struct SampleValue
{
	Datum		value;			/* of the column's base type */
	int			position;		/* among the column's values, in table order */
	int			window;
} SampleValue;

typedef struct ColumnValues
{
	SampleValue *values;
	int			count;
	int			null_count;		/* further rows, whose value is NULL */
	int			wide_count;		/* or too large to keep */
} ColumnValues;

/*
 * Returns the sampled values of count primitive columns, in the current memory context.
 * The same snapshot always yields the same sample.  Raises the errors of a scan.
 */
extern ColumnValues *sample_rows(const LakeRelation *relation, const LakeColumn *const *columns,
								 int count);

#endif							/* LAKE_SAMPLE_ROWS_H */
