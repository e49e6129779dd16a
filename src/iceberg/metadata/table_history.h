/*
 * What a metadata file says of its table's history, for whoever asks: all
 * snapshots, the two logs, refs.
 */
#ifndef LAKE_TABLE_HISTORY_H
#define LAKE_TABLE_HISTORY_H

#include "table/format.h"

/* a snapshot as the metadata file has it */
typedef struct IcebergSnapshotInfo
{
	int64_t		id;
	bool		has_parent;
	int64_t		parent_id;
	int64_t		sequence_number;
	int64_t		timestamp_ms;
	int32_t		schema_id;		/* -1 unknown */
	const char *operation;		/* NULL: there is no summary, or an empty one */
	const char *manifest_list;	/* NULL: v1, manifests inline */
	int			summary_count;	/* without "operation" */
	const char *const *summary; /* key, value (NULL: null), key, value, ... */
} IcebergSnapshotInfo;

/* a value of the summary; NULL: it is not there, or null */
extern const char *iceberg_summary_value(const IcebergSnapshotInfo *info,
										 const char *key);

/*
 * All snapshots in the order of the file; NULL after the last.  The result is
 * valid until arena is reset, which the caller may do between two calls.
 */
typedef struct IcebergSnapshotWalk IcebergSnapshotWalk;

extern IcebergSnapshotWalk *iceberg_walk_snapshots(LakeArena *arena,
												   const LakeTable *table);
extern const IcebergSnapshotInfo *iceberg_next_snapshot(IcebergSnapshotWalk *walk,
														LakeArena *arena);

/* all snapshots of a table, without their summaries, to look them up by id */
typedef struct IcebergSnapshotIndex
{
	size_t		count;
	const IcebergSnapshotInfo *snapshots;	/* sorted by id */
} IcebergSnapshotIndex;

extern const IcebergSnapshotIndex *iceberg_index_snapshots(LakeArena *arena,
														   const LakeTable *table);

/* NULL: there is none by that id, or it has expired */
extern const IcebergSnapshotInfo *iceberg_index_find(const IcebergSnapshotIndex *index,
													 int64_t id);

/*
 * Marks the snapshots (by their place in the index) that are the head or one of
 * its ancestors, as far as parents are known; head -1: none.
 */
extern bool *iceberg_index_ancestors(LakeArena *arena,
									 const IcebergSnapshotIndex *index,
									 int64_t head);

/*
 * The snapshot and its ancestors, as far as parents are known, the newest
 * first; none if there is no such snapshot.
 */
extern const IcebergSnapshotInfo *const *iceberg_index_lineage(LakeArena *arena,
															   const IcebergSnapshotIndex *index,
															   int64_t head,
															   size_t *count);

typedef struct IcebergLogEntry
{
	int64_t		timestamp_ms;
	int64_t		snapshot_id;
} IcebergLogEntry;

typedef struct IcebergMetadataLogEntry
{
	int64_t		timestamp_ms;
	const char *file;
} IcebergMetadataLogEntry;

typedef struct IcebergRef
{
	const char *name;
	bool		is_tag;
	int64_t		snapshot_id;
	/* -1: not set */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;
} IcebergRef;

/* arrays on arena; those of the file's snapshot-log, metadata-log and refs */
extern const IcebergLogEntry *iceberg_snapshot_log(LakeArena *arena,
												   const LakeTable *table,
												   size_t *count);

/*
 * The snapshot log by time: ascending, whatever the clocks did, and of equal
 * times the entry alone that is listed first, as in Java.
 */
extern const IcebergLogEntry *iceberg_timeline(LakeArena *arena,
											   const LakeTable *table,
											   size_t *count);

/* the entry of a timeline that was current then; NULL: there was none */
extern const IcebergLogEntry *iceberg_log_at(const IcebergLogEntry *timeline,
											 size_t count,
											 int64_t timestamp_ms);
extern const IcebergMetadataLogEntry *iceberg_metadata_log(LakeArena *arena,
														   const LakeTable *table,
														   size_t *count);

/* Puffin or Parquet, which the metadata alone refers to */
typedef struct IcebergStatisticsFile
{
	int64_t		snapshot_id;
	const char *path;
} IcebergStatisticsFile;

/* of columns and of partitions */
extern const IcebergStatisticsFile *iceberg_statistics_files(LakeArena *arena,
															 const LakeTable *table,
															 size_t *count);

/* sorted by name; main is there when there is a current snapshot */
extern const IcebergRef *iceberg_refs(LakeArena *arena, const LakeTable *table,
									  size_t *count);

/* by its name; NULL: there is none.  In arena. */
extern const IcebergRef *iceberg_find_ref(LakeArena *arena,
										  const LakeTable *table,
										  const char *name);

/* last-updated-ms */
extern int64_t iceberg_last_updated_ms(const LakeTable *table);

/* a snapshot with its summary out of its JSON, in arena */
extern const IcebergSnapshotInfo *snapshot_info_read(LakeArena *arena,
													 LakeBytes text);

#endif							/* LAKE_TABLE_HISTORY_H */
