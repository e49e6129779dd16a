/*
 * What a snapshot's summary says: counts of what it added and removed, in all
 * and by partition, and totals that go on from its parent's.
 */
#ifndef LAKE_SUMMARY_H
#define LAKE_SUMMARY_H

#include "compute/transform.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/metadata/table_history.h"
#include "table/changes.h"
#include "types/value.h"

extern SnapshotSummary *summary_create(LakeArena *arena);
extern void summary_add_file(SnapshotSummary *summary,
							 const WrittenFile *file);

/* an entry of a manifest that the commit removes; partition: of spec */
extern void summary_remove_entry(SnapshotSummary *summary,
								 const IcebergEntry *entry,
								 const LakePartitionSpec *spec,
								 const LakeValue *partition);

/* a data file of another snapshot, which the commit adds anew */
extern void summary_add_entry(SnapshotSummary *summary,
							  const IcebergEntry *entry,
							  const LakePartitionSpec *spec,
							  const LakeValue *partition);

/* adds what another one has counted */
extern void summary_merge(SnapshotSummary *summary,
						  const SnapshotSummary *other);

/* nothing is added or removed */
extern bool summary_is_empty(const SnapshotSummary *summary);

/* of the snapshot's list */
typedef struct ManifestCounts
{
	int64_t		created;
	int64_t		kept;			/* of the parent's */
	int64_t		replaced;		/* of the parent's, by created ones */
} ManifestCounts;

/*
 * The pairs of the reference's 5.8, with totals that follow from the parent's
 * summary (NULL: none), and the caller's own pairs last; count is of pairs.
 * partition_limit: write.summary.partition-limit.
 */
extern const char *const *summary_pairs(SnapshotSummary *summary,
										const SnapshotInfo *parent,
										int64_t partition_limit,
										const ManifestCounts *manifests,
										const char *const *extra,
										int extra_count, int *pair_count);

/* "append", "delete", "overwrite" (reference, 5.7) */
extern const char *summary_operation(const SnapshotSummary *summary);

#endif							/* LAKE_SUMMARY_H */
