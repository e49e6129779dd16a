/*
 * Deciding which data files a dynamic partition overwrite replaces.
 */
#ifndef LAKE_REPLACED_PARTITIONS_H
#define LAKE_REPLACED_PARTITIONS_H

#include "table/changes.h"
#include "table/task.h"

typedef enum PartitionOverlap
{
	OVERLAP_NONE,				/* no row is in a replaced partition */
	OVERLAP_ALL,
	OVERLAP_UNKNOWN				/* undecidable from the file's partition spec */
} PartitionOverlap;

/*
 * Compares each task of plan with the partitions of count > 0 new data files,
 * which share one spec.  Returns one result per task, in arena.  An unpartitioned
 * spec has one partition, which contains every row.
 */
extern const PartitionOverlap *replaced_partitions_find(LakeArena *arena,
														const WrittenFile *const *files,
														int count, const ScanPlan *plan);

#endif							/* LAKE_REPLACED_PARTITIONS_H */
