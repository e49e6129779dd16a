/*
 * Building the unified partition type of a table.
 */
#ifndef LAKE_PARTITION_TYPE_H
#define LAKE_PARTITION_TYPE_H

#include "compute/transform.h"
#include "table/format.h"

/*
 * Returns the union of the table's partition specs as a spec with id -1,
 * which is in arena and points into table. It has the fields whose source
 * column is in the current schema, ordered by field id, under their newest
 * names. Duplicate names get the field id as a suffix.
 *
 * Throws UNSUPPORTED for an unknown transform, or if specs use one id for
 * different fields, as version 1 allows. Iceberg spec, "Partition Evolution".
 */
extern const LakePartitionSpec *iceberg_partition_type(LakeArena *arena,
													   const LakeTable *table);

#endif							/* LAKE_PARTITION_TYPE_H */
