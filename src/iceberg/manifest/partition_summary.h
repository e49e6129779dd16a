/*
 * What a manifest list says of the partition values of a manifest: the range of
 * each field's, by which manifests are passed over unread.
 */
#ifndef LAKE_PARTITION_SUMMARY_H
#define LAKE_PARTITION_SUMMARY_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "types/value.h"

typedef struct PartitionSummary PartitionSummary;

extern PartitionSummary *partition_summary_create(LakeArena *arena,
												  const LakePartitionSpec *spec);
extern void partition_summary_add(PartitionSummary *summary,
								  const LakeValue *partition);

/* one of each field, in the summary's arena */
extern const FieldSummary *partition_summary_finish(PartitionSummary *summary);

#endif							/* LAKE_PARTITION_SUMMARY_H */
