/*
 * Adding and removing history segments.
 */
#ifndef LAKE_SEGMENT_WRITER_H
#define LAKE_SEGMENT_WRITER_H

#include "table/cleanup.h"

/* Implements CleanupOps.update_segments. */
extern const char *iceberg_update_segments(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table, const Expiry *expiry,
										   const char *prefix, DamageGuard guard,
										   FileVisitor visitor, void *arg);

/*
 * Writes a page of the index that keeps a snapshot's files when its segment expires.  prefix makes
 * the name unique.  Sets *location, and returns the new PROPERTY_HISTORY_INDEX, both in arena.
 * Throws UNSUPPORTED if the snapshot has no manifest list.
 */
extern const char *segments_record_restored(LakeArena *arena, ObjectStore *store,
											const LakeTable *table, const LakeSnapshot *snapshot,
											const char *prefix, const char **location);

#endif							/* LAKE_SEGMENT_WRITER_H */
