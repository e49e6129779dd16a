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

/* what the checks for conflicts share */
typedef struct ConflictCheck
{
	const LakeCommit *commit;
	LakeArena  *arena;			/* of the sentence */
	LakeArena  *scratch;
	ObjectStore *store;
	const LakeTable *head;
	const ChangeSet *changes;
	CommitBase	base;
	/* others', added between base and head, from old to new */
	int			snapshot_count;
	const LakeSnapshot **snapshots;
	/* of the reads' filters */
	LakeBuffer	columns;		/* of BoundsColumn */
} ConflictCheck;

/* does a check concern this statement? */
typedef bool (*ReadTest) (const ChangeRead *read);

/*
 * The first of those reads whose filter the reader's current entry may match;
 * NULL if there is none.
 */
extern const ChangeRead *conflict_match(const ConflictCheck *check,
										ReadTest test, LakeArena *arena,
										ManifestReader *reader,
										const ManifestEntry *entry);

/* "that match (a = 3), as this transaction's DELETE looked for" */
extern const char *conflict_filter_text(const ConflictCheck *check,
										const ChangeRead *read);

#endif							/* LAKE_CONFLICT_FILTER_H */
