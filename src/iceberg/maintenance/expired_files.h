/*
 * Finding the files that only expired snapshots reference.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * Implements CleanupOps.visit_expired.  table must still contain the expired snapshots.
 * A missing file of those is ignored.  If guard catches an error, the files that only
 * the unread part lists are kept.
 */
extern void iceberg_visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  const Expiry *expiry, DamageGuard guard,
								  FileVisitor visitor, void *arg);

/* See HistorySegment.anchor_id and SEGMENT_IS_UNLISTED. */
typedef struct SegmentContents
{
	int64_t		anchor_id;
	bool		is_complete;	/* false if guard has caught an error */
} SegmentContents;

/*
 * Likewise for an expiration that writes the given segments.  visit_released gets the files that
 * leave the metadata.  visit_shared gets those that remain there, but that the expired or saved
 * snapshots need and the anchor does not have.
 */
extern SegmentContents iceberg_visit_saved(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table, const Expiry *expiry,
										   SegmentList saved, DamageGuard guard,
										   FileVisitor visit_released, FileVisitor visit_shared,
										   void *arg);

#endif							/* LAKE_EXPIRED_FILES_H */
