/*
 * Computing per-partition totals of a snapshot's live files.
 */
#ifndef LAKE_PARTITION_TOTALS_H
#define LAKE_PARTITION_TOTALS_H

#include "compute/transform.h"
#include "io/store.h"
#include "table/format.h"
#include "types/value.h"

/* Totals of the live files in one partition. */
typedef struct PartitionTotals
{
	const LakeValue *values;	/* one per field of the partition type */
	int32_t		spec_id;		/* spec of the newest file */
	int64_t		records;		/* rows in data files, before deletes */
	int32_t		files;
	int64_t		size;			/* bytes in data files */
	int64_t		position_delete_records;
	int32_t		position_delete_files;
	int64_t		equality_delete_records;
	int32_t		equality_delete_files;

	/* The newest unexpired snapshot that added one of the files, if any. */
	bool		has_update;
	int64_t		updated_ms;
	int64_t		updated_snapshot_id;
} PartitionTotals;

/*
 * Returns the totals of *count partitions, in arena, in order of first
 * appearance in the manifests. type comes from iceberg_partition_type().
 * Throws OUT_OF_RANGE if a total overflows.
 */
extern const PartitionTotals *iceberg_partition_totals(LakeArena *arena,
													   const LakeTable *table,
													   ObjectStore *store,
													   const LakeSnapshot *snapshot,
													   const LakePartitionSpec *type,
													   size_t *count);

#endif							/* LAKE_PARTITION_TOTALS_H */
