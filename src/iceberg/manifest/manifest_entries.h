/*
 * Manifests for who wants to see all of them: every field of every entry,
 * deleted ones too.
 */
#ifndef LAKE_MANIFEST_ENTRIES_H
#define LAKE_MANIFEST_ENTRIES_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/store.h"
#include "table/format.h"
#include "types/value.h"

typedef enum EntryStatus
{
	STATUS_EXISTING,
	STATUS_ADDED,
	STATUS_DELETED
} EntryStatus;

typedef enum FileContent
{
	CONTENT_DATA,
	CONTENT_POSITION_DELETES,	/* deletion vectors too */
	CONTENT_EQUALITY_DELETES
} FileContent;

/* a column's part of a map of counts or bounds */
typedef struct FieldMetric
{
	int32_t		field_id;
	uint32_t	position;		/* in the map as it was written */
	int64_t		count;
	LakeBytes	bound;
} FieldMetric;

/* one of those maps: ascending by field id; of equal ones the last counts */
typedef struct FieldMetrics
{
	size_t		count;
	const FieldMetric *fields;	/* NULL: the file has no such map */
} FieldMetrics;

typedef enum MetricKind
{
	METRIC_COLUMN_SIZE,
	METRIC_VALUE_COUNT,
	METRIC_NULL_COUNT,
	METRIC_NAN_COUNT,
	METRIC_LOWER_BOUND,
	METRIC_UPPER_BOUND,
	METRIC_COUNT
} MetricKind;

/* a list of integers */
typedef struct IntegerList
{
	size_t		count;
	const int64_t *values;		/* NULL: the file has no such list */
} IntegerList;

/*
 * An entry of a manifest, deleted ones too, with what it inherits from the
 * manifest list.  Integers may be ICEBERG_NONE and the data of bytes NULL,
 * except for status, content and path.  All of it is the walk's until its next
 * call.
 */
typedef struct IcebergEntry
{
	EntryStatus status;
	int64_t		snapshot_id;	/* that added, or deleted, the file */
	int64_t		sequence_number;
	int64_t		file_sequence_number;
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* in any case */
	int64_t		record_count;
	int64_t		size;			/* bytes */
	FieldMetrics metrics[METRIC_COUNT];
	LakeBytes	key_metadata;
	IntegerList split_offsets;
	IntegerList equality_ids;	/* each fits 32 bits */
	int64_t		sort_order_id;	/* fits 32 bits */
	int64_t		first_row_id;
	LakeBytes	referenced_file;
	int64_t		content_offset;
	int64_t		content_size;
} IcebergEntry;

typedef struct EntryIterator EntryIterator;

/*
 * The entries of a manifest in order.  type: what entry_iterator_partition gives,
 * see iceberg_partition_type.  Without metrics, maps and lists are left out.
 * All in arena.
 */
extern EntryIterator *entry_iterator_open(LakeArena *arena, const LakeTable *table,
										  ObjectStore *store,
										  const ManifestFile *manifest,
										  const LakePartitionSpec *type,
										  bool metrics);

/* of the manifest: the list may not know it */
extern int32_t entry_iterator_spec_id(const EntryIterator *walk);

/* NULL at the end */
extern const IcebergEntry *entry_iterator_next(EntryIterator *walk);

/*
 * The current entry's values of the type's fields, in arena: NULL where the
 * manifest's spec lacks the field.
 */
extern LakeValue *entry_iterator_partition(const EntryIterator *walk,
										   LakeArena *arena);

/* appends bytes that are equal exactly for equal values of the type's fields */
extern void entry_iterator_partition_key(const EntryIterator *walk, LakeBuffer *key);

#endif							/* LAKE_MANIFEST_ENTRIES_H */
