/*
 * The values of partition columns in the directory names of a Hudi table.
 */
#ifndef LAKE_HUDI_PARTITION_H
#define LAKE_HUDI_PARTITION_H

#include "compute/predicate_bounds.h"
#include "hudi/hudi_table.h"

typedef struct HudiPartition
{
	LakeArena  *arena;
	const HudiTable *table;
	const HudiSchema *schema;
	const char *path;			/* relative to the table */

	/* For each field of the table's spec */
	LakeValue  *values;			/* as text; also NULL if it is not known */
	bool	   *is_known;

	/* Hides the columns of files whose values the directory determines. */
	const NameMapping *mapping;
} HudiPartition;

/*
 * Sets the other members for path, which is borrowed.  The first three must be set.
 * Reuses the mapping of the previous path if possible.  Throws UNSUPPORTED if neither
 * the directory nor the files have the value of a column.
 */
extern void hudi_partition_enter(HudiPartition *partition, const char *path);

/* A BoundsLookup, whose argument is a HudiPartition. */
extern bool hudi_partition_bounds(void *partition, int32_t field_id, const LakeType *type,
								  LakeBounds *bounds);

#endif							/* LAKE_HUDI_PARTITION_H */
