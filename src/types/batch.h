/*
 * Batches of rows, and the vector layout of each type.
 *
 * A batch is a run of consecutive rows of one file, with a selection of the
 * rows that passed the filters.  Its columns are decoded on first use.
 *
 * The layout of a column vector depends on its LakeType, not on the physical
 * type in the file.  Boolean uses BOOL; int and date use I32; float uses F32;
 * double uses F64; string, uuid, fixed and binary use BYTES.  Long, time and
 * the timestamps use I64, with times in microseconds (nanoseconds for the _NS
 * types).  A decimal is its unscaled value, in I64 up to precision 18 and in
 * I128 above that.
 *
 * Lists, maps and structs use LIST, MAP and STRUCT, with struct children in
 * the type's field order.  A variant is a STRUCT of metadata and value (both
 * BYTES), even if the file shreds it.
 */
#ifndef LAKE_BATCH_H
#define LAKE_BATCH_H

#include "runtime/runtime.h"

#define BATCH_MAX_ROWS 4096

typedef struct LakeBatch
{
	uint32_t	row_count;		/* physical rows covered */
	uint32_t	selected_count; /* > 0 */
	const uint32_t *selection;	/* selected_count ascending row numbers */
	int64_t		first_position; /* _pos of row 0 */
} LakeBatch;

#endif							/* LAKE_BATCH_H */
