/*
 * Computation of the partition tuples of rows, for writers.
 */
#ifndef LAKE_PARTITION_VALUES_H
#define LAKE_PARTITION_VALUES_H

#include "base/key_set.h"
#include "compute/transform.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/value.h"
#include "types/vector.h"

/*
 * Throws OUT_OF_RANGE if one of the last count rows of the buffer, which are in one batch,
 * has no partition in the spec. That happens when truncate rounds a negative decimal down to more
 * digits than its type has.  Source columns that the buffer lacks are not
 * checked.
 */
extern void partition_check_last_rows(const LakePartitionSpec *spec, const RowBuffer *buffer,
									  uint32_t count);

/* Computes the partition tuples of batches of rows. */
typedef struct PartitionRows PartitionRows;

/*
 * Prepares, in arena, to partition rows of schema by spec; both are borrowed.
 * Throws UNSUPPORTED if a source column is missing from schema.
 */
extern PartitionRows *partition_rows_create(LakeArena *arena,
											const LakeSchema *schema,
											const LakePartitionSpec *spec);

/*
 * Computes the keys, as defined by partition_values_key(), of count rows (at
 * most BATCH_MAX_ROWS). The rows are those in selection or, if that is NULL,
 * consecutive rows starting at first. The result is valid until the next
 * call.
 */
extern KeyRows partition_rows_keys(PartitionRows *rows,
								   const LakeVector *const *columns,
								   const uint32_t *selection, uint32_t first,
								   uint32_t count);

/*
 * Returns the tuple of one row of the last partition_rows_keys() call. The
 * values may borrow from the columns.
 */
extern const LakeValue *partition_rows_tuple(PartitionRows *rows,
											 uint32_t row);

#endif							/* LAKE_PARTITION_VALUES_H */
