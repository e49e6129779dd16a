/*
 * What a mirror's lake table is known to contain, as recorded in lake_private.mirror_state.
 */
#ifndef LAKE_MIRROR_STATE_H
#define LAKE_MIRROR_STATE_H

#include "datatype/timestamp.h"
#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"
#include "pg/relation/relation.h"

/* The entry of a snapshot's summary with the number of the refresh that wrote it */
#define SUMMARY_MIRROR_REFRESH "lakefdw.mirror-refresh"

/* The entry that marks our own changes of cold rows */
#define SUMMARY_MIRROR_COLD "lakefdw.mirror-cold-rows"

/*
 * The table property that stands in for an expired refresh.  It has that refresh's number, a space,
 * and the id of a later snapshot with the same hot rows.
 */
#define PROPERTY_MIRROR_VERIFIED "lakefdw.mirror-verified"

/* The table property with the number of the last refresh that replaced rows that had moved back */
#define PROPERTY_MIRROR_RECALL "lakefdw.mirror-recall"

/* Likewise for the last refresh that wrote late rows, which a restored source without a key would repeat */
#define PROPERTY_MIRROR_LATE_ROWS "lakefdw.mirror-late-rows"

/*
 * The table property that lists, for each database that has taken the mirror over, the last refresh
 * or eviction that it knew.  It has undone any later ones, so backups that rely on those need
 * their own snapshot.
 */
#define PROPERTY_MIRROR_TAKEOVERS "lakefdw.mirror-takeovers"

/* Takes the place of a refresh's number in a change of cold rows */
#define MIRROR_COLD_CHANGE (-1)

/* Takes the place of an eviction's number in an unclaimed copy.  The original still has those rows. */
#define MIRROR_UNCLAIMED_EVICTION (-1)

/* These values are stored. */
typedef enum StaleKind
{
	MIRROR_NO_ROWS = 'n',		/* a refresh is needed all the same */
	MIRROR_BOUNDED_ROWS = 'b',	/* those of a partition */
	MIRROR_SHORT_KEYS = 'k',	/* those queued without the tiering column */
	MIRROR_RESTORED_ROWS = 'r', /* all; see restored_rows.c */
	MIRROR_LOADED_ROWS = 'l',	/* all; see loaded_rows.c */
	MIRROR_DOUBTFUL_ROWS = 'd', /* all; see MirrorState.is_doubtful */
	MIRROR_CONTESTED_ROWS = 'c',	/* all; see MirrorState.is_contested */
	MIRROR_ALL_ROWS = 'a'
} StaleKind;

/* Rows that may have changed without being queued */
typedef struct StaleRows
{
	StaleKind	kind;
	bytea	   *bounds;			/* see stale_rows.c; NULL for the other kinds */
} StaleRows;

typedef struct TieringState
{
	Timestamp	boundary;		/* see boundary.h */
	int64		drops;			/* advances when a partition leaves, rows may
								 * have moved back, or the queue is replaced */
	TimestampTz resume_at;		/* the worker does no tiering before this time */
	TimestampTz expired_at;		/* when it last applied keep_lake */
	int64		refresh;		/* the last one that an eviction relied on */
	int64		eviction;		/* the last eviction or takeover; these are
								 * numbered with the refreshes */
} TieringState;

typedef struct MirrorState
{
	bool		is_copied;		/* has any refresh completed? */
	int64		refresh;		/* the last one that wrote to the lake, or 0 */
	int64		changes;		/* commands so far that ignored snapshots */
	List	   *stale;			/* StaleRows */
	bool		is_restored;	/* is MIRROR_RESTORED_ROWS among them? */
	bool		is_loaded;		/* likewise for MIRROR_LOADED_ROWS */
	TimestampTz stale_since;	/* when the first was recorded, or DT_NOEND */

	/*
	 * Is MIRROR_DOUBTFUL_ROWS among them?  A command has then assumed that it
	 * affected no cold row, for example because the boundary was unknown.  If
	 * a crash or a restore makes that uncertain, the owner must decide.
	 */
	bool		is_doubtful;
	bool		is_contested;	/* is the mirror stopped until then? */

	bool		is_tiered;
	TieringState tiering;		/* valid if is_tiered is set */
} MirrorState;

/*
 * Returns the state of a mirror under a snapshot, or the latest one if that is NULL.
 * The result is in the current memory context.
 */
extern MirrorState mirror_state_read(Oid target, Snapshot snapshot);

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

/* Likewise for MIRROR_BOUNDED_ROWS, which always ignore snapshots. */
extern void mirror_state_mark_bounds(Oid target, bytea *bounds);

/* Turns the marks of one kind into MIRROR_ALL_ROWS.  The caller must exclude refreshes. */
extern void mirror_state_clear(Oid target, StaleKind kind);

/* Replaces the latest state of tiering.  The caller must exclude refreshes. */
extern void mirror_state_set_tiering(Oid target, const TieringState *tiering);

/* Does any snapshot, here or on a standby with feedback, see rows that are stale? */
extern bool mirror_state_was_stale(Oid target);

/* Incremented by mirror_state_replace() */
extern uint64 mirror_state_generation;

/* The version of the lake table that a MirrorState describes */
typedef struct MirrorVersion
{
	bool		is_found;
	bool		is_assumed;		/* has the evidence for it expired? */
	const LakeSnapshot *snapshot;	/* NULL for the empty table */
	int64		last_refresh;	/* the highest number in the state or the lake */
	int64		next_number;	/* one that no writer has used */
	bool		has_other_writer;	/* has this database yet to take over? */
	bool		needs_claim;	/* can it do so only after a claim? */

	/* For a tiered mirror: */
	bool		lacks_cold_rows;	/* is it older than TieringState.refresh? */
	bool		precedes_recall;	/* is the state older than
									 * PROPERTY_MIRROR_RECALL? */
	bool		has_other_rows; /* may that have replaced its cold rows? */
	bool		precedes_late_rows; /* is the state older than
									 * PROPERTY_MIRROR_LATE_ROWS? */
	bool		awaits_rollback;	/* must a later refresh be undone? */
	bool		is_changed;		/* may another writer have changed hot rows? */
	bool		is_ahead;		/* may it have the source's late rows? */
	bool		is_undone;		/* was the last eviction undone by a takeover,
								 * or made in an unclaimed copy? */
	bool		omits_commits;	/* has a commit that should be kept followed a
								 * later refresh? */
} MirrorVersion;

/*
 * Finds that version among the ancestors of the relation's snapshot.  It is the newest one in
 * which only compaction has followed the refresh.  Cold rows have no other copy, so for a tiered
 * mirror it is the newest one without a later refresh.  Allocates in the current memory context.
 */
extern MirrorVersion mirror_find_version(const LakeRelation *relation, const MirrorState *state);

/* Raises 55000 if version->lacks_cold_rows or has_other_rows is set. */
extern void mirror_check_version(const LakeRelation *relation, const MirrorVersion *version);

#endif							/* LAKE_MIRROR_STATE_H */
