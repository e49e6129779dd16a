/*
 * The decoder of manifest entries.  It reads the fields that the caller asks
 * for, and fills in the values that entries inherit from the manifest list.
 */
#ifndef LAKE_MANIFEST_ENTRIES_H
#define LAKE_MANIFEST_ENTRIES_H

#include "avro/avro_reader.h"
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
 * Flags that select what an iterator reads.  With none, it returns the status,
 * content and path of live entries.  Fields that are not read are zero.
 */
#define ENTRIES_DELETED			0x01	/* also return deleted entries */
#define ENTRIES_FILE			0x02	/* format, sizes, inherited fields */
#define ENTRIES_DELETE_SCOPE	0x04	/* equality IDs, referenced file, blob */
#define ENTRIES_METRICS			0x08	/* all other fields, including maps */

/*
 * Create an iterator in arena over a manifest from avro_field_open().
 * manifest is its borrowed manifest list entry; it may be NULL unless
 * ENTRIES_FILE or partitions are read.  The caller supplies the error context.
 */
extern EntryIterator *entry_iterator_create(LakeArena *arena, AvroReader *avro,
											const ManifestFile *manifest,
											int flags);

/*
 * Also read partition tuples, and return their spec.  A spec that the table
 * lacks is parsed from the manifest's header into spec_arena.  Call this before
 * reading entries.  Throws CORRUPT if the spec or one of its fields is missing.
 */
extern const LakePartitionSpec *entry_iterator_project_partition(EntryIterator *iter,
																 LakeArena *arena,
																 LakeArena *spec_arena,
																 const LakeTable *table);

/*
 * Also read one metric of one column, and return its slot number.  Call this
 * before reading entries, and not together with ENTRIES_METRICS.
 */
extern int	entry_iterator_project_metric(EntryIterator *iter, MetricKind kind,
										  int32_t field_id);

/*
 * Open a manifest in arena to read all entries, including deleted ones, with
 * ENTRIES_FILE, or with every field if metrics is true.  Partition tuples are
 * mapped to the fields of type (see iceberg_partition_type).  The iterator
 * supplies its own error context.
 */
extern EntryIterator *entry_iterator_open(LakeArena *arena, const LakeTable *table,
										  ObjectStore *store,
										  const ManifestFile *manifest,
										  const LakePartitionSpec *type,
										  bool metrics);

/* of the manifest: the list may not know it */
extern int32_t entry_iterator_spec_id(const EntryIterator *iter);

/* NULL at the end */
extern const IcebergEntry *entry_iterator_next(EntryIterator *iter);

/*
 * The current entry's values of the type's fields, in arena: NULL where the
 * manifest's spec lacks the field.
 */
extern LakeValue *entry_iterator_partition(const EntryIterator *iter,
										   LakeArena *arena);

/* appends bytes that are equal exactly for equal values of the type's fields */
extern void entry_iterator_partition_key(const EntryIterator *iter, LakeBuffer *key);

/* Return a projected count of the current entry, or -1 if it is unknown. */
extern int64_t entry_iterator_count(const EntryIterator *iter, MetricKind kind,
									int slot);

/* Borrow a projected bound of the current entry; data is NULL if it has none. */
extern LakeBytes entry_iterator_bound(const EntryIterator *iter,
									  MetricKind kind, int slot);

/* Throw CORRUPT for the named field; problem is a phrase such as "is missing". */
extern _Noreturn void entry_throw(const IcebergEntry *entry, const char *name,
								  const char *problem);

#endif							/* LAKE_MANIFEST_ENTRIES_H */
