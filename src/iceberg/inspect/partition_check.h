/*
 * Comparing the column metrics of a data file with its partition.
 */
#ifndef LAKE_PARTITION_CHECK_H
#define LAKE_PARTITION_CHECK_H

#include "iceberg/manifest/manifest_reader.h"

/*
 * Returns a partition field whose value the reader's current entry contradicts, or NULL.  The
 * reader must have the metrics of the source columns.  arena is for temporary use.  Throws CORRUPT
 * if a file without bounds is damaged.
 *
 * Iceberg spec, "Partitioning".
 */
extern const PartitionField *partition_find_contradiction(LakeArena *arena, ObjectStore *store,
														  const LakeTable *table,
														  ManifestReader *reader,
														  const ManifestEntry *entry);

#endif							/* LAKE_PARTITION_CHECK_H */
