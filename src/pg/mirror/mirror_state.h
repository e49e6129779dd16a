/*
 * What a mirror's lake table is known to contain, as recorded in lake.mirror_state.
 */
#ifndef LAKE_MIRROR_STATE_H
#define LAKE_MIRROR_STATE_H

#include "datatype/timestamp.h"
#include "utils/snapshot.h"

#include "pg/relation/relation.h"

/* The entry of a snapshot's summary with the number of the refresh that wrote it */
#define SUMMARY_MIRROR_REFRESH "lakefdw.mirror-refresh"

/* The condition under which the whole lake table is stale */
#define MIRROR_ALL_ROWS "true"

/* The condition that asks for a refresh, although no row has changed */
#define MIRROR_NO_ROWS "false"

typedef struct MirrorState
{
	bool		is_copied;		/* has any refresh completed? */
	int64		refresh;		/* the last one that wrote to the lake, or 0 */
	TimestampTz refreshed_at;
	int64		changes;		/* commands so far that ignored snapshots */

	/*
	 * SQL conditions on the source's columns, as C strings.  The rows that
	 * satisfy one may have changed without being queued.
	 */
	List	   *stale;
} MirrorState;

/*
 * Returns the state of the named mirror under a snapshot, or the latest one if that is NULL.
 * The result is in the current memory context.
 */
extern MirrorState mirror_state_read(const char *name, Snapshot snapshot);

/*
 * Replaces the state that the snapshot sees, except for state->stale, with *state.  Conditions
 * that the snapshot does not see remain.  A NULL state removes what the snapshot sees.  The
 * caller must exclude other refreshes.
 */
extern void mirror_state_replace(const char *name, Snapshot snapshot, const MirrorState *state);

/*
 * Records that the rows that satisfy a condition must be copied again.  Never waits.
 * ignores_snapshots says that the change is visible to older snapshots, as TRUNCATE is.
 */
extern void mirror_state_mark_stale(const char *name, const char *condition,
									bool ignores_snapshots);

/* Incremented by mirror_state_replace() */
extern uint64 mirror_state_generation;

/* The version of the lake table that a MirrorState describes */
typedef struct MirrorVersion
{
	bool		is_found;
	bool		is_assumed;		/* has the refresh's own snapshot expired? */
	const LakeSnapshot *snapshot;	/* NULL for the empty table */
	int64		last_refresh;	/* the highest number in the state or the lake */
} MirrorVersion;

/*
 * Finds that version among the ancestors of the relation's snapshot.  It is the newest one in
 * which only compaction has followed the refresh.  Allocates in the current memory context.
 */
extern MirrorVersion mirror_find_version(const LakeRelation *relation, const MirrorState *state);

#endif							/* LAKE_MIRROR_STATE_H */
