/*
 * The jsonb columns of the metadata tables that describe manifest entries.
 *
 * Results are allocated in the current memory context.
 */
#ifndef LAKE_ENTRY_JSON_H
#define LAKE_ENTRY_JSON_H

#include "compute/transform.h"
#include "table/format.h"
#include "types/value.h"

typedef struct EntryJson EntryJson;

/*
 * Creates the state for one table.  type is the type of its partitions,
 * and must outlive the result.
 */
extern EntryJson *entry_json_create(const LakeTable *table,
									const LakePartitionSpec *type);

/* Returns a partition, given one value per field of the partition type. */
extern Datum entry_json_partition(EntryJson *json, const LakeValue *values);

/*
 * Returns an object that maps field IDs to counts, or to bounds in hex.  The
 * entry must have this kind of metric.
 */
extern Datum entry_json_metrics(const FileEntry *entry, MetricKind kind);

/* Returns the data_file column of lake.entries(). */
extern Datum entry_json_data_file(EntryJson *json, const FileEntry *entry,
								  int32 spec_id, const LakeValue *partition);

/*
 * Returns the counts and bounds of each primitive column of the current
 * schema.  A bound that cannot be decoded as the column's type is null.
 */
extern Datum entry_json_readable_metrics(EntryJson *json,
										 const FileEntry *entry);

/* Returns the file format's name in upper case, as Iceberg Java does. */
extern LakeBytes entry_json_format(const FileEntry *entry);

#endif							/* LAKE_ENTRY_JSON_H */
