/*
 * The result of scan planning. A scan task describes one data file, with the
 * partition values and delete files needed to read it.
 */
#ifndef LAKE_TASK_H
#define LAKE_TASK_H

#include "compute/transform.h"
#include "table/name_mapping.h"
#include "types/value.h"

/* Maximum size of a deletion vector blob; a larger one throws LIMIT. */
#define DELETES_MAX_VECTOR_BYTES ((int64_t) 512 << 20)

typedef enum DeleteKind
{
	DELETE_POSITION,			/* lists (file_path, pos) of deleted rows */
	DELETE_EQUALITY,			/* deletes rows that match on equality_ids */
	DELETE_VECTOR				/* a bitmap of the deleted positions */
} DeleteKind;

typedef struct DeleteFile
{
	DeleteKind	kind;
	const char *path;
	int64_t		record_count;	/* for a deletion vector, its cardinality */
	int64_t		size;			/* file size in bytes */
	int64_t		content_offset; /* byte range of a deletion vector's blob */
	int64_t		content_size;
	int			equality_count; /* key fields of an equality delete file */
	const int32_t *equality_ids;
	int64_t		sequence_number;	/* data sequence number */
	int			index;			/* position in ScanPlan.live_deletes */

	/*
	 * The content_size bytes of a deletion vector that is stored in the
	 * table's metadata, or NULL.  Its path then only identifies it.
	 */
	const uint8_t *inline_blob;
} DeleteFile;

/* The partition of a data or delete file */
typedef struct FilePartition
{
	const LakePartitionSpec *spec;	/* NULL if it is unknown */
	const LakeValue *values;	/* spec->field_count of them */
} FilePartition;

/* The sequence number of a file that the current transaction has written */
#define UNCOMMITTED_SEQUENCE INT64_MAX

typedef struct ScanTask
{
	const char *path;			/* as recorded in the manifest */
	int64_t		record_count;	/* -1 if unknown */
	int64_t		size;			/* file size in bytes */
	const LakePartitionSpec *spec;
	const LakeValue *partition; /* spec->field_count values */
	int64_t		sequence_number;	/* data sequence number */
	int64_t		first_row_id;	/* -1 without row lineage */
	int64_t		snapshot_id;	/* snapshot that added the file; 0 if unknown */
	int			delete_count;
	const DeleteFile *const *deletes;
	/* its snapshot's mapping, which replaces the table's; usually NULL */
	const NameMapping *name_mapping;
	/* set if the rows come from several files; see task_reader.h */
	const struct TaskMerger *merger;
} ScanTask;

/* The tasks of a scan, and the planning counters that EXPLAIN shows. */
typedef struct ScanPlan
{
	int			task_count;
	const ScanTask *tasks;
	int64_t		files_total;
	int64_t		files_skipped_by_partition;
	int64_t		files_skipped_by_bounds;
	int64_t		delete_files;	/* distinct delete files of the tasks */
	int64_t		bytes_planned;	/* total size of the planned data files */
	/* rows of planned files before deletes; -1 if some count is unknown */
	int64_t		rows_planned;
	/* upper bound on rows removed by position deletes and deletion vectors */
	int64_t		rows_deleted;
	bool		has_equality_deletes;

	/*
	 * The delete files that planning found, even those that apply to no task.
	 * Without a predicate, these are all of the snapshot's.
	 */
	int			live_delete_count;
	const DeleteFile *const *live_deletes;
} ScanPlan;

/* Chooses the tasks that a plan must keep.  Callers embed it in their own state. */
typedef struct TaskFilter
{
	/* The task is valid only during the call. */
	bool		(*keeps) (struct TaskFilter *filter, const ScanTask *task);
} TaskFilter;

#endif							/* LAKE_TASK_H */
