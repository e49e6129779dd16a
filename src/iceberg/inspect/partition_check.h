/*
 * Comparing the column metrics of a data file with its partition.
 */
#ifndef LAKE_PARTITION_CHECK_H
#define LAKE_PARTITION_CHECK_H

#include "iceberg/manifest/manifest_reader.h"

/*
 * Returns a partition field whose value the metrics of the reader's current entry contradict, or
 * NULL.  partition is the entry's tuple.  The reader must have the metrics of the source columns.
 *
 * Iceberg spec, "Partitioning".
 */
extern const PartitionField *partition_find_contradiction(ManifestReader *reader,
														  const LakeValue *partition);

#endif							/* LAKE_PARTITION_CHECK_H */
