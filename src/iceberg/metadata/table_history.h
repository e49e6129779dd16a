/*
 * Access to the history in table metadata: snapshots, logs, refs and
 * statistics files.
 *
 * These are parsed on demand.  Results are allocated in the arena passed in,
 * and malformed metadata throws CORRUPT.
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

/* Creates an iterator over all snapshots, including their summaries. */
extern SnapshotIterator *iceberg_snapshot_iterator(LakeArena *arena,
												   const LakeTable *table);

/* Builds an index of all snapshots, without their summaries. */
extern const SnapshotIndex *iceberg_index_snapshots(LakeArena *arena,
													const LakeTable *table);

/* Returns the *count entries of "snapshot-log", in file order. */
extern const SnapshotLogEntry *iceberg_snapshot_log(LakeArena *arena,
													const LakeTable *table,
													size_t *count);

/* Returns the *count entries of "metadata-log", in file order. */
extern const MetadataLogEntry *iceberg_metadata_log(LakeArena *arena,
													const LakeTable *table,
													size_t *count);

/* A statistics file.  Table metadata references it directly. */
typedef struct IcebergStatisticsFile
{
	int64_t		snapshot_id;
	const char *path;
} IcebergStatisticsFile;

/* Returns the *count table statistics and partition statistics files. */
extern const IcebergStatisticsFile *iceberg_statistics_files(LakeArena *arena,
															 const LakeTable *table,
															 size_t *count);

/*
 * Returns the *count branches and tags, sorted by name.  They include "main"
 * whenever the table has a current snapshot.
 */
extern const SnapshotRef *iceberg_refs(LakeArena *arena, const LakeTable *table,
									   size_t *count);

/* Returns the branch or tag with this name, or NULL if none. */
extern const SnapshotRef *iceberg_find_ref(LakeArena *arena,
										   const LakeTable *table,
										   const char *name);

/* Returns the time of the table's last update, in Unix milliseconds. */
extern int64_t iceberg_last_updated_ms(const LakeTable *table);

/* Parses the JSON of one snapshot, including its summary. */
extern const SnapshotInfo *snapshot_info_read(LakeArena *arena,
											  LakeBytes text);

#endif							/* LAKE_TABLE_HISTORY_H */
