/*
 * Partitions as paths: "day=2026-03-01/name=a+b", in file names and in
 * summaries.
 */
#ifndef LAKE_PARTITION_PATH_H
#define LAKE_PARTITION_PATH_H

#include "compute/transform.h"
#include "types/value.h"

/* "a=1/b=x+y", by the names and values of a spec's fields; in arena */
extern const char *iceberg_partition_path(LakeArena *arena,
										  const LakePartitionSpec *spec,
										  const LakeValue *partition);

#endif							/* LAKE_PARTITION_PATH_H */
