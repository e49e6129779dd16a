/*
 * Detecting updates that a REST catalog acknowledged but did not apply.
 */
#ifndef LAKE_REST_VERIFY_H
#define LAKE_REST_VERIFY_H

#include "table/changes.h"
#include "table/format.h"

/*
 * Describes an update that had no effect, as in: change to reference "main".
 * Returns NULL if there is none.  base is the table that the updates were built
 * on, or NULL for a new one.  result is the table after the commit, and may
 * include later commits.  Allocates in arena.
 */
extern const char *rest_find_ignored(LakeArena *arena, const TableUpdates *updates,
									 const LakeTable *base, const LakeTable *result);

/* Do the updates add a snapshot? */
extern bool rest_adds_snapshot(LakeArena *arena, const TableUpdates *updates);

/*
 * Throws UNSUPPORTED for updates that must not even be sent.  Nessie publishes
 * every new snapshot, even one that is staged or meant for a branch.  Without a
 * metadata log, rest_reconcile() cannot restore a ref that an expiration drops.
 */
extern void rest_check_updates(LakeArena *arena, const TableUpdates *updates,
							   const LakeTable *base);

#endif							/* LAKE_REST_VERIFY_H */
