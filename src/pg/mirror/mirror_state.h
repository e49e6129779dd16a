/*
 * What a mirror's lake table is known to contain, as recorded in lake_private.mirror_state.
 */
#ifndef LAKE_MIRROR_STATE_H
#define LAKE_MIRROR_STATE_H

#include "datatype/timestamp.h"
#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"
#include "pg/relation/relation.h"
#include "table/stored_keys.h"

/* Takes the place of a refresh's number in a change of cold rows */
#define MIRROR_COLD_CHANGE (-1)

/* These values are stored. */
typedef enum StaleKind
{
	MIRROR_NO_ROWS = 'n',		/* a refresh is needed all the same */
	MIRROR_KEPT_VERSION = 'v',	/* likewise, to tag the version for a history */
	MIRROR_BOUNDED_ROWS = 'b',	/* those of a partition */
	MIRROR_SHORT_KEYS = 'k',	/* those queued without the tiering column */
	MIRROR_ALL_ROWS = 'a'
} StaleKind;

/* Rows that may have changed without being queued */
typedef struct StaleRows
{
	StaleKind	kind;
	bytea	   *bounds;			/* see stale_rows.c; NULL for the other kinds */
} StaleRows;

/* What is known of a restored source; see ddl/whole_restore.c.  These values are stored. */
typedef enum RestoredRows
{
	RESTORE_UNCOUNTED,			/* or it has not been restored */
	RESTORE_AWAITS_ROWS,		/* the dump has TieringState.dumped_rows */
	RESTORE_IS_WHOLE			/* those have arrived, so no row is cold */
} RestoredRows;

typedef struct TieringState
{
	Timestamp	boundary;		/* see boundary.h */
	int64		drops;			/* advances when a partition leaves, rows may
								 * have moved back, or the queue is replaced */
	TimestampTz resume_at;		/* the worker does no tiering before this time */
	TimestampTz expired_at;		/* when it last applied keep_lake */
	int64		refresh;		/* the last one that an eviction relied on */
	RestoredRows restore;		/* until the claim */
	int64		dumped_rows;
} TieringState;

typedef struct MirrorState
{
	bool		is_copied;		/* has any refresh completed? */
	int64		refresh;		/* the last one that wrote to the lake, or 0 */
	/* counts the commands, such as TRUNCATE, that older snapshots see too */
	int64		changes;
	List	   *stale;			/* StaleRows */
	TimestampTz stale_since;	/* when the first was recorded, or DT_NOEND */

	bool		is_tiered;		/* is a boundary recorded? */
	TieringState tiering;		/* valid if is_tiered is set */
} MirrorState;

/*
 * Returns the state of a mirror under a snapshot, or the latest one if that is NULL.
 * The result is in the current memory context.
 */
extern MirrorState mirror_state_read(Oid target, Snapshot snapshot);

/*
 * Shortcuts for mirror_state_read(), which return false unless the session has read the state of
 * tiering that an MVCC snapshot sees.  The first gets the boundary.  The second also returns false
 * if that state has since been replaced.
 */
extern bool mirror_state_knows_boundary(Oid target, Snapshot snapshot, Timestamp *boundary);
extern bool mirror_state_knows_latest(Oid target, Snapshot snapshot);

/*
 * Replaces the state that the snapshot sees, except for state->stale, with *state.  Stale rows
 * that the snapshot does not see remain, and so does the state of tiering.  A NULL state removes
 * all that the snapshot sees.  The caller must exclude other refreshes.
 */
extern void mirror_state_replace(Oid target, Snapshot snapshot, const MirrorState *state);

/*
 * Records that rows must be copied again.  Never waits.
 * ignores_snapshots says that the change is visible to older snapshots, as TRUNCATE is.
 * Such a change raises 55006 if a query of this session is reading the mirror.
 */
extern void mirror_state_mark_stale(Oid target, StaleKind kind, bool ignores_snapshots);

/* Like mirror_state_mark_stale(), for MIRROR_BOUNDED_ROWS.  These always ignore snapshots. */
extern void mirror_state_mark_bounds(Oid target, bytea *bounds);

/* Replaces the latest state of tiering.  The caller must exclude refreshes. */
extern void mirror_state_set_tiering(Oid target, const TieringState *tiering);

/* Does any snapshot, here or on a standby with feedback, see rows that are stale? */
extern bool mirror_state_was_stale(Oid target);

/* Incremented by mirror_state_replace() */
extern uint64 mirror_state_generation;

/* How the history of the lake table relates to a MirrorState */
typedef enum VersionMatch
{
	VERSION_MATCHES,			/* it has the rows of the state's refresh */
	VERSION_CHANGED,			/* another engine has since changed a tiered
								 * mirror, possibly its hot rows */
	VERSION_EXPIRED,			/* the snapshots that would tell have expired */
	VERSION_MISSING,			/* it lacks that refresh */
	VERSION_LACKS_COLD_ROWS		/* it also lacks TieringState.refresh */
} VersionMatch;

/* The version of the lake table that a MirrorState describes */
typedef struct MirrorVersion
{
	VersionMatch match;
	const LakeSnapshot *snapshot;	/* NULL for the empty table; the current
									 * snapshot if there is no better one */
	int64		last_refresh;	/* the highest number in the state or the lake */
} MirrorVersion;

/* Has a rollback, or a snapshot that predates it, hidden the state's refresh? */
static inline bool
version_is_missing(const MirrorVersion *version)
{
	return version->match == VERSION_MISSING || version->match == VERSION_LACKS_COLD_ROWS;
}

/*
 * Finds the version that a state describes among the relation's snapshot and its ancestors.  It is
 * the newest one in which only compaction has followed the state's refresh.  Cold rows have no
 * other copy, so for a tiered mirror it is the newest one without a later refresh.  Allocates in
 * the current memory context.
 */
extern MirrorVersion mirror_find_version(const LakeRelation *relation, const MirrorState *state);

/* Raises 55000 for VERSION_LACKS_COLD_ROWS. */
extern void mirror_check_version(const LakeRelation *relation, const MirrorVersion *version);

#endif							/* LAKE_MIRROR_STATE_H */
