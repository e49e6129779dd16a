/*
 * Building commits to Delta tables.
 */
#ifndef LAKE_DELTA_COMMIT_H
#define LAKE_DELTA_COMMIT_H

#include "table/format.h"

/* These implement the TableFormat members of the same names. */
extern LakeCommit *delta_commit_create(LakeArena *arena, const CommitOptions *options);
extern CommitAttempt delta_commit_build(LakeCommit *commit, const LakeTable *head);
extern const TableUpdates *delta_commit_updates(const LakeCommit *commit);
extern CommitAttempt delta_commit_validate(LakeCommit *commit, const LakeTable *head);
extern LakeCommit *delta_commit_copy(LakeArena *arena, LakeCommit *original,
									 const LakeCommit *previous,
									 const char *file_prefix);

#endif							/* LAKE_DELTA_COMMIT_H */
