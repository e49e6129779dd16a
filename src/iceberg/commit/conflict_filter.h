/*
 * Matching files of concurrent commits against the filters of our statements.
 */
#ifndef LAKE_CONFLICT_FILTER_H
#define LAKE_CONFLICT_FILTER_H

#include "base/bytes.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_reader.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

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
} ConflictCheck;

/* Returns true if a check applies to the statement. */
typedef bool (*ReadTest) (const ChangeRead *read);

/*
 * Returns the first statement that passes test and whose filter may match
 * entry, or NULL. entry must be the reader's current one. Leaves working
 * memory in arena.
 */
extern const ChangeRead *conflict_match(const ConflictCheck *check,
										ReadTest test, LakeArena *arena,
										ManifestReader *reader,
										const ManifestEntry *entry);

/*
 * Returns a clause to follow "rows" in a conflict message, in check->arena:
 * "that match (a = 3), the filter of this transaction's DELETE".
 */
extern const char *conflict_filter_text(const ConflictCheck *check,
										const ChangeRead *read);

#endif							/* LAKE_CONFLICT_FILTER_H */
