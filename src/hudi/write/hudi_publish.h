/*
 * The commit operations of TableFormat for Hudi.  See table/format.h for their contracts.
 */
#ifndef LAKE_HUDI_PUBLISH_H
#define LAKE_HUDI_PUBLISH_H

#include "table/format.h"

/* TableFormat.commit_create.  Supports only changes of rows. */
extern LakeCommit *hudi_commit_create(LakeArena *arena, const CommitOptions *options);

/* TableFormat.commit_build.  The first attempt begins the instant, and writes its files. */
extern CommitAttempt hudi_commit_build(LakeCommit *commit, const LakeTable *head);

/* TableFormat.commit_updates */
extern const TableUpdates *hudi_commit_updates(const LakeCommit *commit);

/* TableFormat.commit_validate */
extern CommitAttempt hudi_commit_validate(LakeCommit *commit, const LakeTable *head);

/* TableFormat.commit_copy, for a commit that has not been built. */
extern LakeCommit *hudi_commit_copy(LakeArena *arena, LakeCommit *original,
									const LakeCommit *previous, const char *file_prefix);

/* TableFormat.plan_inserted */
extern const ScanPlan *hudi_plan_inserted(LakeArena *arena, const TableUpdates *updates);

#endif							/* LAKE_HUDI_PUBLISH_H */
