/*
 * What a manifest says of a file, as jsonb: its partition, its maps by field
 * id, and its metrics by column.
 */
#ifndef LAKE_ENTRY_JSON_H
#define LAKE_ENTRY_JSON_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_entries.h"
#include "table/format.h"
#include "types/value.h"

typedef struct EntryJson EntryJson;

/* for the table's entries, in the current memory context */
extern EntryJson *entry_json_create(const LakeTable *table,
									const LakePartitionSpec *type);

/* values of the partition type */
extern Datum entry_json_partition(EntryJson *json, const LakeValue *values);

/* a map from field ids to counts, or to bounds in hex; it is not absent */
extern Datum entry_json_metrics(EntryJson *json, const IcebergEntry *entry,
								MetricKind kind);

/* the struct data_file of the metadata table "entries" */
extern Datum entry_json_data_file(EntryJson *json, const IcebergEntry *entry,
								  int32 spec_id, const LakeValue *partition);

/*
 * For each primitive column of the current schema its counts and bounds.  A
 * bound that is no value of the column's type is null.
 */
extern Datum entry_json_readable_metrics(EntryJson *json,
										 const IcebergEntry *entry);

/* a file format's name as Java spells it, in capitals */
extern LakeBytes entry_json_format(const IcebergEntry *entry);

#endif							/* LAKE_ENTRY_JSON_H */
