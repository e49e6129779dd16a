/*
 * Commits: from changes and the head of a table to the files of its next version,
 * as often as somebody else was faster.
 */
#ifndef LAKE_COMMIT_H
#define LAKE_COMMIT_H

#include "iceberg/commit/commit_state.h"
#include "table/changes.h"
#include "table/format.h"

/* TableFormat.commit_create, commit_build, commit_updates */
extern LakeCommit *iceberg_commit_create(LakeArena *arena,
										 const CommitOptions *options);
extern CommitAttempt iceberg_commit_build(LakeCommit *commit,
										  const LakeTable *head);
extern const TableUpdates *iceberg_commit_updates(const LakeCommit *commit);

/* TableFormat.commit_validate, commit_copy, commit_discard_originals */
extern CommitAttempt iceberg_commit_validate(LakeCommit *commit,
											 const LakeTable *head);
extern LakeCommit *iceberg_commit_copy(LakeArena *arena, LakeCommit *original,
									   const LakeCommit *previous,
									   const char *file_prefix);
extern void iceberg_commit_discard_originals(LakeCommit *commit);

/* is the snapshot of an earlier commit of the same transaction? */
extern bool commit_is_own(const LakeCommit *commit, int64_t snapshot_id);

/*
 * Where the transaction began to build the head's snapshot: that one, unless it
 * is its own.
 */
extern CommitBase commit_base(const LakeCommit *commit,
							  const LakeSnapshot *snapshot);

/* of others' work, what the statements behind the changes have seen */
extern CommitBase commit_seen_base(const LakeCommit *commit);

#endif							/* LAKE_COMMIT_H */
