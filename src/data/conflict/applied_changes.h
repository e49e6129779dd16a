/*
 * The changes that some commits have applied: their own, and those that they have
 * cherry-picked or merged, directly or indirectly.
 */
#ifndef LAKE_APPLIED_CHANGES_H
#define LAKE_APPLIED_CHANGES_H

#include "base/key_set.h"
#include "runtime/array.h"
#include "table/history.h"
#include "table/stored_keys.h"

typedef struct AppliedChange
{
	int64_t		id;				/* the snapshot that made it */
	const SnapshotInfo *info;	/* that snapshot, or NULL if it has expired */
	const SnapshotInfo *applied_by; /* the first of the commits that has it */
} AppliedChange;

typedef struct AppliedChanges
{
	const SnapshotIndex *index;
	KeySet	   *ids;			/* numbers the elements of list */
	LAKE_ARRAY(AppliedChange) list;

	/* The first snapshots of ranges that expiration has left incomplete */
	LAKE_ARRAY(int64_t) incomplete;
} AppliedChanges;

/* Creates an empty set in arena.  The index must have summaries, and is borrowed. */
extern void applied_changes_init(AppliedChanges *changes, LakeArena *arena,
								 const SnapshotIndex *index);

/* Adds the changes of a commit, which is borrowed and need not be in the index. */
extern void applied_changes_add(AppliedChanges *changes, const SnapshotInfo *commit);

/* Returns the change that a snapshot made, or NULL.  It is valid until the next addition. */
extern const AppliedChange *applied_changes_find(const AppliedChanges *changes, int64_t id);

/* Likewise returns an element of changes that is also in other, or NULL. */
extern const AppliedChange *applied_changes_overlap(const AppliedChanges *changes,
													const AppliedChanges *other);

#endif							/* LAKE_APPLIED_CHANGES_H */
