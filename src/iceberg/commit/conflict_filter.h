/*
 * Matching files of concurrent commits against the filters of our statements.
 */
#ifndef LAKE_CONFLICT_FILTER_H
#define LAKE_CONFLICT_FILTER_H

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_reader.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/task.h"

/* How much the checks of one attempt have read to examine rows. */
typedef struct RowBudget
{
	int64_t		bytes;			/* size of the concurrent commits' files */
	int			scans;
} RowBudget;

/* State shared by the conflict checks of one attempt. */
typedef struct ConflictCheck
{
	const LakeCommit *commit;
	LakeArena  *arena;			/* holds the resulting Conflict */
	LakeArena  *scratch;
	ObjectStore *store;
	const LakeTable *head;
	const ChangeSet *changes;
	CommitBase	base;
	/* other writers' snapshots between base and head, oldest first */
	int			snapshot_count;
	const LakeSnapshot **snapshots;
	/* columns used by the statements' filters */
	LakeBuffer	columns;		/* of BoundsColumn */
	RowBudget  *spent;
} ConflictCheck;

/*
 * Tests a filter, which may be NULL, against the partition and column bounds of
 * the reader's current entry. Like the functions below, this leaves working
 * memory in arena.
 */
extern bool conflict_bounds_match(const Predicate *filter, LakeArena *arena,
								  ManifestReader *reader, const ManifestEntry *entry);

/*
 * Returns true, and charges the budget, if the file of a concurrent commit can
 * be read to decide a conflict.
 */
extern bool conflict_may_read(const ConflictCheck *check, const ManifestEntry *entry);

/*
 * Returns the first serializable statement whose filter may match a row of the
 * data file that is the reader's current entry, or NULL.
 */
extern const ChangeRead *conflict_match_added(const ConflictCheck *check, LakeArena *arena,
											  ManifestReader *reader,
											  const ManifestEntry *entry);

/*
 * May the task's delete files remove a row that matches filter (NULL for any)
 * and that was not deleted in the base?
 */
extern bool conflict_match_deleted(const ConflictCheck *check, LakeArena *arena,
								   const Predicate *filter, const ScanTask *task);

/*
 * Returns one of the delete files whose paths are the keys of suspects, if they
 * may remove such a row from any data file of the head. Otherwise returns NULL.
 */
extern const char *conflict_find_deleted(const ConflictCheck *check, LakeArena *arena,
										 const Predicate *filter, const BytesMap *suspects);

/*
 * Returns a clause to follow "rows" in a conflict message, in check->arena:
 * "that match (a = 3), the filter of this transaction's DELETE".
 */
extern const char *conflict_filter_text(const ConflictCheck *check,
										const ChangeRead *read);

#endif							/* LAKE_CONFLICT_FILTER_H */
