/*
 * Types shared by the modules of this folder.
 */
#ifndef LAKE_ICEBERG_TABLE_H
#define LAKE_ICEBERG_TABLE_H

#include "table/format.h"

typedef struct IcebergTable IcebergTable;

/* limits, all LAKE_ERROR_LIMIT */
#define ICEBERG_MAX_METADATA_BYTES	((size_t) 1 << 30)
#define ICEBERG_MAX_MANIFEST_LIST_ENTRIES 1000000

/* data files that a scan reads, and delete files that it considers */
#define ICEBERG_MAX_PLANNED_FILES	10000000

/* an integer that is not there */
#define ICEBERG_NONE INT64_MIN

typedef struct IcebergProperty
{
	LakeBytes	raw_key;		/* as it is written, for messages */
	const char *key;			/* NULL: it has a NUL character */
	const char *value;			/* NULL: null */
	const char *fault;			/* NULL, or why the value cannot be used */
} IcebergProperty;

struct IcebergTable
{
	LakeTable	table;			/* first: a LakeTable of ours is cast to this */
	LakeBytes	text;			/* the whole metadata file, uncompressed */
	/* JSON, borrowed from the metadata text; empty if absent */
	LakeBytes	snapshots;
	LakeBytes	current_snapshot;	/* the one among them */
	LakeBytes	snapshot_log;
	LakeBytes	metadata_log;
	LakeBytes	statistics[2];	/* of columns, of partitions */
	LakeBytes	refs;
	int64_t		last_updated_ms;
	int64_t		last_sequence_number;	/* 0 in v1 */
	int64_t		next_row_id;	/* v3; 0 when the file has none */
	int32_t		default_spec_id;
	int32_t		default_sort_order_id;	/* 0: unsorted */
	int			property_count;
	IcebergProperty *properties;
};

/* every LakeSnapshot of ours is one of these */
typedef struct IcebergSnapshot
{
	LakeSnapshot snapshot;		/* first: the two are cast to each other */
	const char *manifest_list;	/* NULL: manifests say it */
	int			manifest_count;
	const char **manifests;		/* locations, inline in v1 */
} IcebergSnapshot;

static inline const IcebergTable *
iceberg_table(const LakeTable *table)
{
	return (const IcebergTable *) table;
}

#endif							/* LAKE_ICEBERG_TABLE_H */
