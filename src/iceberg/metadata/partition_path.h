/*
 * Formatting of partition tuples for file paths and snapshot summaries.
 */
#ifndef LAKE_PARTITION_PATH_H
#define LAKE_PARTITION_PATH_H

#include "compute/transform.h"
#include "types/value.h"

/*
 * Returns a URL-encoded path such as "a=1/b=x+y", allocated in arena.
 * partition holds one value for each field of spec.
 */
extern const char *iceberg_partition_path(LakeArena *arena,
										  const LakePartitionSpec *spec,
										  const LakeValue *partition);

#endif							/* LAKE_PARTITION_PATH_H */
