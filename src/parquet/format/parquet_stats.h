/*
 * Decoding and validating column statistics, including the minimum and
 * maximum values used to skip row groups and pages.
 */
#ifndef LAKE_PARQUET_STATS_H
#define LAKE_PARQUET_STATS_H

#include "parquet/format/parquet.h"

/*
 * Fills *statistics from the footer (parquet.thrift, Statistics).  The bounds
 * are allocated in arena, but byte arrays point into the footer.  Throws
 * CORRUPT for malformed Thrift data, and INTERNAL unless field is a leaf
 * outside any list or map.
 */
extern void parquet_statistics_get(const ParquetFile *file, LakeArena *arena,
								   int row_group, const ParquetField *field,
								   ParquetStatistics *statistics);

/* Returns true if Parquet defines a sort order for the field's type. */
extern bool bounds_have_order(const ParquetField *field);

/*
 * Returns true if a leaf's min_value and max_value are usable: its type has a
 * sort order and the footer declares it (parquet.thrift, ColumnOrder).
 */
extern bool bounds_are_ordered(const ParquetFile *file,
							   const ParquetField *field);

/*
 * Decodes min and max (data is NULL if absent) into the caller's two-element
 * array values, in the field's layout.  Byte arrays are not copied.  Sets
 * nulls[i] to 1 for an absent or unusable bound.  Returns false if a bound is
 * invalid for the type or min > max.
 */
extern bool bounds_decode(const ParquetField *field, LakeBytes min,
						  LakeBytes max, void *values, uint8_t nulls[2]);

/* Points *statistics at the output of bounds_decode(), without copying it. */
extern void statistics_set_bounds(ParquetStatistics *statistics,
								  const ParquetField *field,
								  const void *values, const uint8_t nulls[2]);

/* Returns true if decoded bound *a sorts after *b in the field's order. */
extern bool bounds_are_inverted(const ParquetField *field, const void *a,
								const void *b);

#endif							/* LAKE_PARQUET_STATS_H */
