/*
 * The records that a commit adds to the partitions of Hudi's metadata table.
 */
#ifndef LAKE_HUDI_INDEX_RECORDS_H
#define LAKE_HUDI_INDEX_RECORDS_H

#include "hudi/write/hudi_hfile.h"
#include "hudi/write/hudi_instant.h"
#include "runtime/array.h"

/* The partitions that we maintain */
typedef enum HudiIndex
{
	HUDI_INDEX_FILES,
	HUDI_INDEX_COLUMN_STATS,
	HUDI_INDEX_PARTITION_STATS,
	HUDI_INDEX_COUNT
} HudiIndex;

typedef LAKE_ARRAY(HudiCell)
HudiCells;

/*
 * Fills records[index], in arena and in no particular order, for each index that is enabled.
 * Returns the Avro schema of the records.
 * Reads the index definitions and, for partition statistics, one footer per partition.
 * Throws UNSUPPORTED for an unknown version of an index.
 */
extern const char *hudi_index_records(LakeArena *arena, ObjectStore *store, const HudiTable *head,
									  const HudiUpdates *updates, const bool *is_enabled,
									  HudiCells *records);

#endif							/* LAKE_HUDI_INDEX_RECORDS_H */
