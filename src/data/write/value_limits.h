/*
 * Checking new rows against limits that the table model's types do not imply.
 */
#ifndef LAKE_VALUE_LIMITS_H
#define LAKE_VALUE_LIMITS_H

#include "table/changes.h"
#include "types/row_buffer.h"

/*
 * Throws OUT_OF_RANGE or TOO_LONG if one row of a column, or a value nested in it,
 * exceeds its LakeType.limit.
 */
extern void limits_check_value(const LakeField *column, const LakeVector *vector, uint32_t row);

/*
 * Throws if one of the last count rows of a buffer, which are in one batch, exceeds a limit or has
 * no valid partition.  Columns of the table that the buffer lacks are not checked.
 */
extern void limits_check_last_rows(const WriteOptions *write, const RowBuffer *buffer,
								   uint32_t count);

/* Applies a check to such rows of a buffer that has all of the table's columns. */
extern void constraints_check_last_rows(const RowCheck *check, const RowBuffer *buffer,
										uint32_t count);

#endif							/* LAKE_VALUE_LIMITS_H */
