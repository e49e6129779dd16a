/*
 * What a metadata file says of its table's history, for whoever asks: all
 * snapshots, the two logs, refs.
 */
#ifndef LAKE_TABLE_HISTORY_H
#define LAKE_TABLE_HISTORY_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"

/* Implements HistoryOps.snapshots, in file order.  store is not used. */
extern SnapshotIterator *iceberg_snapshots(LakeArena *arena,
										   const LakeTable *table,
										   ObjectStore *store,
										   bool with_summaries);

/* Iterates over all snapshots, with their summaries. */
extern SnapshotIterator *iceberg_walk_snapshots(LakeArena *arena,
												   const LakeTable *table);

/* Builds an index of all snapshots in arena. */
extern const SnapshotIndex *iceberg_index_snapshots(LakeArena *arena,
														   const LakeTable *table);

/* arrays on arena; those of the file's snapshot-log, metadata-log and refs */
extern const SnapshotLogEntry *iceberg_snapshot_log(LakeArena *arena,
												   const LakeTable *table,
												   size_t *count);
extern const MetadataLogEntry *iceberg_metadata_log(LakeArena *arena,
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
extern const SnapshotRef *iceberg_refs(LakeArena *arena, const LakeTable *table,
									  size_t *count);

/* by its name; NULL: there is none.  In arena. */
extern const SnapshotRef *iceberg_find_ref(LakeArena *arena,
										  const LakeTable *table,
										  const char *name);

/* last-updated-ms */
extern int64_t iceberg_last_updated_ms(const LakeTable *table);

/* a snapshot with its summary out of its JSON, in arena */
extern const SnapshotInfo *snapshot_info_read(LakeArena *arena,
													 LakeBytes text);

#endif							/* LAKE_TABLE_HISTORY_H */
