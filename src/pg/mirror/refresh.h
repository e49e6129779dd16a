/*
 * Applying a mirror's queue to its lake table.
 */
#ifndef LAKE_REFRESH_H
#define LAKE_REFRESH_H

#include "utils/snapshot.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/mirror.h"
#include "pg/util/identity.h"

typedef struct RefreshResult
{
	int64		deleted_rows;
	int64		inserted_rows;
	int64		rejected_rows;	/* they remain queued */
	ErrorData  *rejection;		/* the error for the first of those, or NULL */
	int64		renewed_entries;	/* queued for changes after the snapshot */
} RefreshResult;

/*
 * Takes the locks of a refresh, which exclude other refreshes and DDL but not writers.  Returns
 * the mirror, or NULL if it has been dropped.  Raises the errors of mirror_check().
 */
extern Mirror *refresh_lock(Oid target);

/*
 * Raises 08006 if a mirror's storage does not answer.  That can take a minute, so call this before
 * locking the source for a last refresh.  Any other error is left to that refresh.
 */
extern void refresh_probe_lake(const Mirror *mirror);

/*
 * Deletes the lake table's rows whose keys are in a FROM item, under the active snapshot, and
 * returns their number.  Requires mirror_writer_become() and a MirrorWriter.
 */
extern uint64 refresh_delete_keys(const Mirror *mirror, QueryScope *scope, const char *keys);

/*
 * Like refresh_delete_keys(), for the rows that are not below the boundary and satisfy a condition
 * on the alias s.
 */
extern uint64 refresh_delete_hot_rows(const Mirror *mirror, const Boundary *boundary,
									  QueryScope *scope, const char *condition);

/*
 * Makes the lake table equal to the source under a snapshot, as part of the current transaction
 * and as the mirror's owner.  The snapshot must have been taken after refresh_lock().  The result
 * is in the current memory context.
 */
extern RefreshResult refresh_mirror(const Mirror *mirror, Snapshot snapshot);

/*
 * Like refresh_mirror(), for a transaction that ends the mirror.  Late rows without a key are
 * written instead of staying queued.
 */
extern RefreshResult refresh_final(const Mirror *mirror, Snapshot snapshot);

/*
 * Like refresh_mirror(), for a transaction that goes on to use a tiered mirror.  The rows in the
 * span "released", which can be empty, are written even if they have no key, so the transaction
 * must remove them from the source.  Raises 42501 unless the user owns the mirror.
 */
extern RefreshResult refresh_embedded(const Mirror *mirror, Snapshot snapshot, TimeSpan released);

/* Calls mirror_find_version() for the main branch under the active snapshot, as the owner. */
extern MirrorVersion refresh_find_version(const Mirror *mirror, const MirrorState *state);

/* Raises 40001 if the transaction has a single snapshot, which does not see the state's refresh. */
extern void refresh_check_snapshot(const Mirror *mirror, const MirrorState *state);

/*
 * Raises 42703 if the lake table has lost the field of a column, which its
 * snapshots do not show.
 */
extern void refresh_check_fields(const Mirror *mirror);

/* Is the state's refresh the last one in the lake table? */
extern bool refresh_is_latest(const Mirror *mirror, const MirrorState *state);

/*
 * Like refresh_is_latest(), but the lake table must also have just the rows that the state
 * describes.  If it does, calls refresh_check_fields().
 */
extern bool refresh_is_in_lake(const Mirror *mirror, const MirrorState *state);

#endif							/* LAKE_REFRESH_H */
