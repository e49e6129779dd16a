/*
 * Assembling the vectors of lists, maps and structs from their leaves.
 */
#ifndef LAKE_NESTED_VECTORS_H
#define LAKE_NESTED_VECTORS_H

#include "parquet/read/column_reader.h"

/*
 * Assembles the vector of a nested top-level field.  leaves holds the field's
 * leaf readers, each of which must have just read "rows" rows with
 * leaf_read_levels().  The result is allocated in arena but can point into
 * the leaves' buffers.  Throws CORRUPT for inconsistent levels, and
 * UNSUPPORTED for a list or map with no leaves.
 */
extern LakeVector *nested_build(LakeArena *arena, const ParquetNode *node,
								LeafReader *leaves, uint32_t rows);

#endif							/* LAKE_NESTED_VECTORS_H */
