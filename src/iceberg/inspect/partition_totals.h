/*
 * What a snapshot has in each partition: counts of its live files, and the
 * snapshot that changed it last.
 */
#ifndef LAKE_PARTITION_TOTALS_H
#define LAKE_PARTITION_TOTALS_H

#include "compute/transform.h"
#include "io/store.h"
#include "table/format.h"
#include "types/value.h"

/* the live files of a partition */
typedef struct PartitionTotals
{
	const LakeValue *values;	/* of the partition type's fields */
	int32_t		spec_id;		/* of the newest file */
	int64_t		records;		/* of data files, deleted ones included */
	int32_t		files;
	int64_t		size;			/* bytes */
	int64_t		position_delete_records;
	int32_t		position_delete_files;
	int64_t		equality_delete_records;
	int32_t		equality_delete_files;

	/*
	 * The newest of the snapshots that added the files and are still in the
	 * metadata, if there is any.
	 */
	bool		has_update;
	int64_t		updated_ms;
	int64_t		updated_snapshot_id;
} PartitionTotals;

/*
 * By the partition type, in the order in which the manifests have them; in
 * arena.  Throws OUT_OF_RANGE when a total does.
 */
extern const PartitionTotals *iceberg_partition_totals(LakeArena *arena,
													   const LakeTable *table,
													   ObjectStore *store,
													   const LakeSnapshot *snapshot,
													   const LakePartitionSpec *type,
													   size_t *count);

#endif							/* LAKE_PARTITION_TOTALS_H */
