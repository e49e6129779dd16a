/*
 * The history of a table, independent of its format.
 *
 * The model is Iceberg's: snapshots form a tree, named refs point into it, and
 * a log records which snapshot was current when.  A format with a linear
 * history presents each version as the child of the previous one, with "main"
 * as the only ref.  Times are in milliseconds since 1970 UTC, or
 * LAKE_UNKNOWN_TIME.
 */
#ifndef LAKE_HISTORY_H
#define LAKE_HISTORY_H

#include "compute/predicate.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/stored_keys.h"
#include "table/task.h"

/* The summary entry in which a cherry-pick records the snapshot that it copied */
#define SUMMARY_SOURCE_ID "source-snapshot-id"

/* The "engine-name" in the summaries of the Iceberg snapshots that we make */
#define SUMMARY_OWN_ENGINE "postgres-lakefdw"

/* A snapshot as it appears in listings. */
typedef struct SnapshotInfo
{
	int64_t		id;
	bool		has_parent;
	int64_t		parent_id;
	int64_t		sequence_number;
	int64_t		timestamp_ms;
	int32_t		schema_id;		/* -1 if unknown */
	const char *manifest_list;	/* file that describes it; may be NULL */

	/*
	 * Every format uses the operations and counters of the Iceberg spec,
	 * "Snapshots" and "Optional Snapshot Summary Fields", and may add other
	 * keys.  The operation "replace" guarantees that no row changed.
	 */
	const char *operation;		/* NULL if there is no summary */
	int			summary_count;
	const KeyValue *summary;	/* values may be NULL */

	/*
	 * A static word that a history graph shows instead of the operation, for
	 * a commit that would not be a snapshot in Iceberg; or NULL.
	 */
	const char *label;

	/* If set, it stands for all commits of this segment; see history_view.h. */
	const struct HistorySegment *segment;
} SnapshotInfo;

/* An implementation embeds this as the first member of its iterator. */
typedef struct SnapshotIterator
{
	/* Fills the zeroed *info, allocating in arena; false at the end. */
	bool		(*next) (struct SnapshotIterator *iterator, LakeArena *arena,
						 SnapshotInfo *info);

	/* Optional: omit snapshots that are known not to descend from this one. */
	void		(*skip_to) (struct SnapshotIterator *iterator, int64_t id);

	/*
	 * Optional: make this snapshot the next one, or return false if there is
	 * none.
	 */
	bool		(*seek) (struct SnapshotIterator *iterator, int64_t id);
} SnapshotIterator;

/* All snapshots of a table, without operations and summaries. */
typedef struct SnapshotIndex
{
	size_t		count;
	const SnapshotInfo *snapshots;	/* sorted by id */
} SnapshotIndex;

/* Records when a snapshot became the table's current one. */
typedef struct SnapshotLogEntry
{
	int64_t		timestamp_ms;
	int64_t		snapshot_id;
} SnapshotLogEntry;

/* A change that has added no snapshot, such as a rollback.  The strings are in UTF-8. */
typedef struct HistoryEvent
{
	int64_t		timestamp_ms;
	const char *operation;
	const char *detail;
	int64_t		current_id;		/* the snapshot that it moved main to, or -1 */
	const char *user;
	const char *message;		/* may be NULL */
} HistoryEvent;

typedef struct HistoryEvents
{
	size_t		count;
	const HistoryEvent *items;	/* oldest first */
} HistoryEvents;

/* A branch or tag. */
typedef struct SnapshotRef
{
	const char *name;
	bool		is_tag;
	int64_t		snapshot_id;
	/* retention settings; -1 if not set */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;
} SnapshotRef;

/* A snapshot and its parent, which is -1 for the empty table. */
typedef struct LineageStep
{
	int64_t		before_id;
	int64_t		after_id;
} LineageStep;

/* The commits that lead from one snapshot to another. */
typedef struct SnapshotLineage
{
	bool		is_complete;	/* is the first an ancestor of the second? */
	int64_t		end_id;			/* if not, the oldest known ancestor */
	size_t		count;
	const LineageStep *steps;	/* oldest first, without "replace" commits */
	size_t		rewrite_count;
	const LineageStep *rewrites;	/* the "replace" commits, oldest first */
} SnapshotLineage;

/* A data file whose live rows differ between two snapshots. */
typedef struct ChangedFile
{
	bool		is_added;		/* were the rows added, or removed? */
	const ScanTask *task;		/* the file in the snapshot that has the rows */

	/*
	 * The same file in the other snapshot, or NULL if it is absent there.  If
	 * set, only the rows that its deletes remove have changed.
	 */
	const ScanTask *other;
} ChangedFile;

typedef struct ChangePlan
{
	int			file_count;
	const ChangedFile *files;	/* removals first */
	int			added_count;	/* number of files with is_added */
	double		rows;			/* estimate, before rows are compared */
	double		bytes;			/* total size of the files */
} ChangePlan;

/* Comparisons of many pairs of snapshots, usually consecutive ones, with the same predicate */
typedef struct ChangeSeries
{
	LakeArena  *arena;			/* owns state */
	const LakeTable *table;
	ObjectStore *store;
	const Predicate *predicate; /* as for HistoryOps.plan_changes */
	void	   *state;			/* private to the format; initially NULL */
} ChangeSeries;

/* Whether another engine has added a snapshot and its child in one commit, weakest first */
typedef enum SnapshotBond
{
	BOND_NONE,
	BOND_POSSIBLE,				/* the metadata only suggests it */
	BOND_PROVEN
} SnapshotBond;

/* A series of questions about the commits of a table; see lineage/commit_bounds.h */
typedef struct CommitFinder
{
	LakeArena  *arena;			/* owns state */
	const LakeTable *table;
	ObjectStore *store;			/* may be NULL */
	bool		is_quick;		/* read no earlier metadata for a proof? */
	void	   *state;			/* private to the format; initially NULL */
} CommitFinder;

/*
 * The history operations of a TableFormat.  They describe the history up to
 * the given version of the table, even if later commits exist, and throw
 * CORRUPT for malformed metadata.  The first three do not look into history segments.
 */
typedef struct HistoryOps
{
	/* Returns a snapshot, or NULL if it never existed or has expired. */
	const LakeSnapshot *(*find_snapshot) (LakeArena *arena,
										  const LakeTable *table,
										  ObjectStore *store, int64_t id);

	/*
	 * Iterates over the retained snapshots.  Operations and summaries, which
	 * can cost one read per snapshot, may be omitted unless with_summaries.
	 */
	SnapshotIterator *(*snapshots) (LakeArena *arena, const LakeTable *table,
									ObjectStore *store, bool with_summaries);

	/* Returns the snapshot log in commit order. */
	const SnapshotLogEntry *(*snapshot_log) (LakeArena *arena,
											 const LakeTable *table,
											 ObjectStore *store, size_t *count);

	/* Optional.  Implements table_log_has_gap(). */
	bool		(*log_has_gap) (LakeArena *arena, const LakeTable *table, ObjectStore *store,
								const SnapshotLogEntry *entry, const SnapshotLogEntry *next);

	/* Optional.  These implement table_segments() and segment_open(). */
	struct SegmentList (*segments) (LakeArena *holder, const LakeTable *table, ObjectStore *store,
									int64_t since_ms);
	const LakeTable *(*open_segment) (LakeArena *holder, const LakeTable *table, ObjectStore *store,
									  const struct HistorySegment *segment);

	/* Needed with segments.  May a snapshot refer to a partition spec? */
	bool		(*uses_spec) (LakeArena *arena, ObjectStore *store, const LakeSnapshot *snapshot,
							  int32_t spec_id);

	/* Returns the refs by name; "main" exists if a current snapshot does. */
	const SnapshotRef *(*refs) (LakeArena *arena, const LakeTable *table,
								size_t *count);

	/*
	 * Optional.  Returns the files in which two snapshots differ and that may
	 * have rows matching predicate (normalized, or NULL for all rows).  A
	 * NULL snapshot is the empty table.  Rows that were merely rewritten
	 * appear in both a removed and an added file.
	 */
	const ChangePlan *(*plan_changes) (LakeArena *arena, const LakeTable *table,
									   ObjectStore *store,
									   const LakeSnapshot *before,
									   const LakeSnapshot *after,
									   const Predicate *predicate);

	/* Optional.  Like plan_changes, but reuses work of earlier steps. */
	const ChangePlan *(*plan_step) (LakeArena *arena, ChangeSeries *series,
									const LakeSnapshot *before, const LakeSnapshot *after);

	/*
	 * Optional.  Starts fetching the metadata that plan_changes will need for
	 * count steps, until arena is reset.  Returns how many of the first steps
	 * fit into its memory, which is at least one.  Throws as plan_changes.
	 */
	size_t		(*prefetch_changes) (LakeArena *arena, const LakeTable *table, ObjectStore *store,
									 const LineageStep *steps, size_t count);

	/*
	 * Optional; needed for rollback.  Throws MISSING unless all files of
	 * target exist.  Files shared with trusted (may be NULL) can be skipped.
	 */
	void		(*check_snapshot) (LakeArena *arena, ObjectStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *target,
								   const LakeSnapshot *trusted);

	/*
	 * Optional, for a format whose LakeTable lists only the current schema.
	 * Returns those of all retained snapshots, in any order, in arena.
	 */
	const LakeSchema *const *(*schemas) (LakeArena *arena, const LakeTable *table,
										 ObjectStore *store, int *count);

	/*
	 * Optional.  Returns CopiedRows.count for another engine's commit that
	 * has both removed and added the files in plan.
	 */
	int64_t		(*count_copies) (LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const SnapshotInfo *info, const ChangePlan *plan);

	/*
	 * Optional, for a format in which one commit can add several snapshots.
	 * Does the commit of a snapshot continue in a child?  If so, sets
	 * *child_id.
	 */
	SnapshotBond (*find_bond) (CommitFinder *finder, int64_t id, int64_t *child_id);

	/*
	 * Set by a format in which a commit can give a field any other type.  Do
	 * the values of a primitive type keep their meaning in another?
	 */
	bool		(*type_widens) (const LakeType *from, const LakeType *to);
} HistoryOps;

/* HistoryOps.refs for a format with a linear history. */
extern const SnapshotRef *history_linear_refs(LakeArena *arena, const LakeTable *table,
											  size_t *count);

/* ---- reading a table's history; results are allocated in arena ---- */

/* Returns a snapshot, or NULL if it never existed or has expired. */
extern const LakeSnapshot *table_find_snapshot(LakeArena *arena,
											   const LakeTable *table,
											   ObjectStore *store, int64_t id);

/*
 * The next four functions see only the table's metadata, so that their cost does not grow with
 * its history segments.  See history_view.h for those.
 */

/* Does the metadata have this snapshot? */
extern bool table_lists_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 int64_t id);

/* Iterates over all snapshots, with their summaries. */
extern SnapshotIterator *table_snapshots(LakeArena *arena, const LakeTable *table,
										 ObjectStore *store);

/* Builds an index of all snapshots. */
extern const SnapshotIndex *table_snapshot_index(LakeArena *arena,
												 const LakeTable *table,
												 ObjectStore *store);

/* Returns the snapshot log as a timeline; see timeline_from_log(). */
extern const SnapshotLogEntry *table_timeline(LakeArena *arena,
											  const LakeTable *table,
											  ObjectStore *store, size_t *count);

/*
 * Might another engine's expiration have removed entries between two consecutive ones of the
 * snapshot log?  It is then unknown what main had between their times.  Uses arena for temporary
 * memory, and can throw the errors of segment_open().
 */
extern bool table_log_has_gap(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							  const SnapshotLogEntry *entry, const SnapshotLogEntry *next);

/* Returns the branch or tag with this name, or NULL. */
extern const SnapshotRef *table_find_ref(LakeArena *arena, const LakeTable *table,
										 const char *name);

/*
 * Returns the files in which two snapshots differ, as described for
 * HistoryOps.plan_changes.  Throws UNSUPPORTED if the format lacks it.
 */
extern const ChangePlan *table_plan_changes(LakeArena *arena,
											const LakeTable *table,
											ObjectStore *store,
											const LakeSnapshot *before,
											const LakeSnapshot *after,
											const Predicate *predicate);

/* Like table_plan_changes(), for one step of a series.  The result does not depend on its state. */
extern const ChangePlan *table_plan_step(LakeArena *arena, ChangeSeries *series,
										 const LakeSnapshot *before, const LakeSnapshot *after);

/*
 * Throws MISSING unless all files of target exist, as described for
 * HistoryOps.check_snapshot.  Throws UNSUPPORTED if the format lacks it.
 */
extern void table_check_snapshot(LakeArena *arena, ObjectStore *store,
								 const LakeTable *table,
								 const LakeSnapshot *target,
								 const LakeSnapshot *trusted);

/* ---- working with the results ---- */

/*
 * Returns the next snapshot, allocated in arena, or NULL after the last.  The
 * caller may reset arena between calls, unless the iterator lives in it.
 */
extern const SnapshotInfo *snapshot_iterator_next(SnapshotIterator *iterator,
												  LakeArena *arena);

/* Is the snapshot known to have this operation? */
extern bool snapshot_has_operation(const SnapshotInfo *info, const char *operation);

/* Returns a value of the summary, or NULL if it is absent or null. */
extern const char *snapshot_summary_value(const SnapshotInfo *info,
										  const char *key);

/* Returns the user that a summary names as the snapshot's author, or NULL. */
extern const char *snapshot_author(const SnapshotInfo *info);

/* Sets *id from a summary entry.  Returns false if it is absent or not a snapshot id. */
extern bool snapshot_summary_id(const SnapshotInfo *info, const char *key, int64_t *id);

/* Returns the snapshot that a commit first rolled back to, or else its parent, or -1. */
extern int64_t snapshot_builds_on(const SnapshotInfo *info);

/*
 * A commit can revert or cherry-pick several ranges.  Its summary then has "key" for the first,
 * followed by "key.2", "key.3" and so on.  This returns the key with a one-based number, in arena.
 */
extern const char *summary_numbered_key(LakeArena *arena, const char *key, int number);

/*
 * These set *range to the next range that a snapshot has reverted, or has cherry-picked or merged.
 * They return false after the last.  Start with *position at 0.
 */
extern bool snapshot_next_reverted(const SnapshotInfo *info, int *position, CommitRange *range);
extern bool snapshot_next_picked(const SnapshotInfo *info, int *position, CommitRange *range);

/*
 * May a role see this entry of a summary?  shows_partitions says whether it can read
 * all partition columns.
 */
extern bool snapshot_summary_is_visible(const char *key, bool shows_partitions);

/*
 * Parses a decimal snapshot id; returns false if it is malformed.  Some
 * writers produce ids above INT64_MAX, which wrap around.
 */
extern bool snapshot_parse_id(LakeBytes value, int64_t *id);

/* Consumes the iterator and builds an index in arena. */
extern const SnapshotIndex *snapshot_index_build(LakeArena *arena,
												 SnapshotIterator *iterator);

/* Returns a pointer into the index, or NULL if no snapshot has this id. */
extern const SnapshotInfo *snapshot_index_find(const SnapshotIndex *index,
											   int64_t id);

/*
 * Returns one flag per entry of the index, in arena, set for head (-1 for
 * none) and its retained ancestors.
 */
extern bool *snapshot_index_ancestors(LakeArena *arena, const SnapshotIndex *index,
									  int64_t head);

/* Returns head and its retained ancestors, newest first, in arena. */
extern const SnapshotInfo *const *snapshot_index_lineage(LakeArena *arena,
														 const SnapshotIndex *index,
														 int64_t head,
														 size_t *count);

/* Has a snapshot reverted any of these commits?  If some have expired, any revert might have. */
extern bool snapshot_reverts_any(const SnapshotIndex *index, const SnapshotInfo *info,
								 CommitRanges ranges);

/* Returns the element of refs that has this name, or NULL. */
extern const SnapshotRef *snapshot_refs_find(const SnapshotRef *refs, size_t count,
											 const char *name);

/*
 * Orders a snapshot log of *count entries by time, since writers' clocks can
 * disagree.  Of entries with equal times only the first is kept, as in
 * Iceberg's Java library.  Returns log itself or an array in arena, and
 * updates *count.
 */
extern const SnapshotLogEntry *timeline_from_log(LakeArena *arena,
												 const SnapshotLogEntry *log,
												 size_t *count);

/* Returns the entry that was current at the given time, or NULL. */
extern const SnapshotLogEntry *timeline_entry_at(const SnapshotLogEntry *timeline,
												 size_t count,
												 int64_t timestamp_ms);

#endif							/* LAKE_HISTORY_H */
