/*
 * Computation of the partition field summaries stored in manifest lists.
 */
#ifndef LAKE_PARTITION_SUMMARY_H
#define LAKE_PARTITION_SUMMARY_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "types/value.h"

typedef struct PartitionSummary PartitionSummary;

/* Creates an empty summary in arena.  spec must outlive it. */
extern PartitionSummary *partition_summary_create(LakeArena *arena,
												  const LakePartitionSpec *spec);

/* Adds a tuple, with one value per field.  Values are copied as needed. */
extern void partition_summary_add(PartitionSummary *summary,
								  const LakeValue *partition);

/* Returns one FieldSummary per partition field, in the summary's arena. */
extern const FieldSummary *partition_summary_finish(PartitionSummary *summary);

#endif							/* LAKE_PARTITION_SUMMARY_H */
