/*
 * The one partition type that files of all a table's specs can be shown by.
 */
#ifndef LAKE_PARTITION_TYPE_H
#define LAKE_PARTITION_TYPE_H

#include "compute/transform.h"
#include "table/format.h"

/*
 * One partition type for the files of all specs, as a spec of id -1: the fields
 * whose source is in the current schema, ascending by field id, by their newest
 * names (Iceberg spec, "Partition Evolution").  Names are made unique by the
 * field id.  Throws UNSUPPORTED for unknown transforms and where specs give one
 * id to different fields, as v1 tables may.
 */
extern const LakePartitionSpec *iceberg_partition_type(LakeArena *arena,
													   const LakeTable *table);

#endif							/* LAKE_PARTITION_TYPE_H */
