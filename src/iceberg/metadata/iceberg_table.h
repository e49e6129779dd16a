/*
 * In-memory representation of Iceberg table metadata and snapshots.  These
 * structs extend the format-independent LakeTable and LakeSnapshot.
 */
#ifndef LAKE_ICEBERG_TABLE_H
#define LAKE_ICEBERG_TABLE_H

#include "base/bytes_map.h"
#include "iceberg/metadata/id_index.h"
#include "table/format.h"

typedef struct IcebergTable IcebergTable;

/* Exceeding any of these limits throws LIMIT. */
#define ICEBERG_MAX_METADATA_BYTES	((size_t) 1 << 30)
#define ICEBERG_MAX_MANIFEST_LIST_ENTRIES 1000000

/* Applies separately to the data files and the delete files of a scan. */
#define ICEBERG_MAX_PLANNED_FILES	10000000

/* Represents an absent integer value. */
#define ICEBERG_NONE INT64_MIN

typedef struct IcebergProperty
{
	LakeBytes	raw_key;		/* key as written in JSON, for messages */
	const char *key;			/* NULL if it contains a NUL character */
	const char *value;			/* NULL unless it is a JSON string */
	const char *problem;		/* why the value is invalid, or NULL */
} IcebergProperty;

/* Where a snapshot's JSON lies within IcebergTable.snapshots. */
typedef struct SnapshotText
{
	int64_t		id;
	uint32_t	offset;
	uint32_t	len;
} SnapshotText;

struct IcebergTable
{
	LakeTable	table;			/* must be first */
	const struct SplicedObject *members;	/* the file's top-level members */
	const struct GzipSegments *segments;	/* of that file, or NULL */
	/* Unparsed JSON values from splice_peek(); empty if absent. */
	LakeBytes	snapshots;
	LakeBytes	snapshot_log;
	LakeBytes	metadata_log;
	LakeBytes	statistics[2];	/* table and partition statistics */
	LakeBytes	refs;
	const SnapshotText *snapshot_texts; /* in the order of the file */
	IdIndex		snapshot_positions; /* in snapshot_texts */
	size_t		snapshot_count;
	int64_t		last_updated_ms;
	int64_t		last_sequence_number;	/* 0 in v1 */
	int32_t		default_spec_id;
	int32_t		default_sort_order_id;	/* 0 means unsorted */
	int			property_count;
	BytesMap	properties_by_key;	/* zeroed if there are none */
	IcebergProperty *properties;
};

/* Any LakeSnapshot of an Iceberg table can be cast to this type. */
typedef struct IcebergSnapshot
{
	LakeSnapshot snapshot;		/* must be first */
	const char *manifest_list;	/* location; NULL if manifests are inline */
	int			manifest_count;
	const char **manifests;		/* inline manifest locations (v1 only) */
} IcebergSnapshot;

/* Downcasts a table that is known to be an Iceberg table. */
static inline const IcebergTable *
iceberg_table(const LakeTable *table)
{
	return (const IcebergTable *) table;
}

#endif							/* LAKE_ICEBERG_TABLE_H */
