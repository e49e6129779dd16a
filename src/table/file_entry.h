/*
 * The description of a data or delete file, as lake.files() shows it.
 *
 * Every format uses the fields of Iceberg's manifest entries (Iceberg spec,
 * "Manifests"), and leaves out those that it does not record.
 */
#ifndef LAKE_FILE_ENTRY_H
#define LAKE_FILE_ENTRY_H

#include "compute/transform.h"
#include "table/task.h"

#define ENTRY_NONE INT64_MIN

typedef enum EntryStatus
{
	STATUS_EXISTING,
	STATUS_ADDED,
	STATUS_DELETED
} EntryStatus;

typedef enum FileContent
{
	CONTENT_DATA,
	CONTENT_POSITION_DELETES,	/* includes deletion vectors */
	CONTENT_EQUALITY_DELETES
} FileContent;

/* One column's entry in a map of counts or bounds. */
typedef struct FieldMetric
{
	int32_t		field_id;
	uint32_t	position;		/* original order, for a stable sort */
	int64_t		count;
	LakeBytes	bound;
} FieldMetric;

/*
 * A metrics map, sorted by field ID.  If an ID repeats, the last entry wins.
 */
typedef struct FieldMetrics
{
	size_t		count;
	const FieldMetric *fields;	/* NULL if the map is absent */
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

/* An optional list of integers. */
typedef struct IntegerList
{
	size_t		count;
	const int64_t *values;		/* NULL if the list is absent */
} IntegerList;

/*
 * Only status, content and path are always present.  Absent integers are
 * ENTRY_NONE, and absent byte strings have NULL data.
 */
typedef struct FileEntry
{
	EntryStatus status;
	int64_t		snapshot_id;	/* snapshot that added or deleted the file */
	int64_t		sequence_number;
	int64_t		file_sequence_number;
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* case-insensitive */
	int64_t		record_count;
	int64_t		size;			/* bytes */
	FieldMetrics metrics[METRIC_COUNT];
	LakeBytes	key_metadata;
	IntegerList split_offsets;
	IntegerList equality_ids;	/* each fits in 32 bits */
	int64_t		sort_order_id;	/* fits in 32 bits */
	int64_t		first_row_id;
	LakeBytes	referenced_file;
	int64_t		content_offset;
	int64_t		content_size;
} FileEntry;

/* A request for the files of a snapshot.  Callers embed it in their own state. */
typedef struct FileListing
{
	bool		wants_data;
	bool		wants_deletes;
	bool		wants_removed;	/* entries with STATUS_DELETED, if recorded */

	/*
	 * The format's state, initially NULL.  If it is not NULL after a call,
	 * more files follow, and the call must be repeated with the same arena.
	 */
	void	   *position;

	/*
	 * Receives a file.  partition has a value for each field of type, which
	 * is the same in all calls.  The entry and the values are valid only
	 * during the call.
	 */
	void		(*visit) (struct FileListing *listing, const FileEntry *entry, int32_t spec_id,
						  const LakePartitionSpec *type, const LakeValue *partition);
} FileListing;

/* Returns an entry that borrows path.  A negative count or size is unknown. */
extern FileEntry file_entry_create(FileContent content, const char *path, int64_t record_count,
								   int64_t size);

/*
 * Passes a task's data file to the listing, and its delete files if they are
 * wanted.  metrics is NULL or an array of METRIC_COUNT, for the data file.
 */
extern void file_listing_add_task(FileListing *listing, const ScanTask *task,
								  const FieldMetrics *metrics);

#endif							/* LAKE_FILE_ENTRY_H */
