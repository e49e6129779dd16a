/*
 * Finding the files that only expired snapshots reference.
 */
#ifndef LAKE_EXPIRED_FILES_H
#define LAKE_EXPIRED_FILES_H

#include "io/store.h"
#include "table/cleanup.h"
#include "table/format.h"

/*
 * Calls visitor once for each file that the expired snapshots reference and no retained one does,
 * after all reading is done.  Deletes nothing itself.  This is CleanupOps.visit_expired.
 *
 * table must still contain the expired snapshots.  A missing file of those is ignored.  If guard
 * catches an error, the files that only the unread part lists are kept.  Throws if a file of a
 * retained snapshot is unreadable.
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
 * Like iceberg_visit_expired(), for an expiration that moves snapshots into the segments "saved".
 * Chooses the anchor of those segments, a snapshot that stays in the metadata, and returns its id,
 * or -1 if there is none.
 *
 * visit_released gets the files that leave the metadata.  visit_shared gets those that remain
 * there, but that the expired or saved snapshots need and the anchor does not have.
 */
extern SegmentContents iceberg_visit_saved(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table, const Expiry *expiry,
										   SegmentList saved, DamageGuard guard,
										   FileVisitor visit_released, FileVisitor visit_shared,
										   void *arg);

#endif							/* LAKE_EXPIRED_FILES_H */
