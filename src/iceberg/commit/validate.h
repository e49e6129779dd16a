/*
 * Conflicts: what others have committed since the changes' base that the
 * statements behind them should have seen.
 */
#ifndef LAKE_VALIDATE_H
#define LAKE_VALIDATE_H

#include "base/bytes.h"
#include "iceberg/commit/commit_state.h"
#include "iceberg/manifest/manifest_reader.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/format.h"

extern const Conflict *conflict_make(LakeArena *arena, ConflictKind kind,
									 const char *format,...)
			__attribute__((format(printf, 3, 4)));

/*
 * Checks the changes against what others have committed between their base and
 * the branch's head, by reference 6.2-6.4 and decisions 6.1.  NULL, or what
 * stands in the way, in the commit's arena.  That removed files are live is not
 * looked at here, but where they are removed.
 */
extern const Conflict *conflict_find(const LakeCommit *commit);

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

#endif							/* LAKE_VALIDATE_H */
