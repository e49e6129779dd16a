/*
 * Commits: from changes and the head of a table to the files of its next version,
 * as often as somebody else was faster.
 */
#ifndef LAKE_COMMIT_H
#define LAKE_COMMIT_H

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

#endif							/* LAKE_COMMIT_H */
