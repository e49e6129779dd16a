/*
 * The commit operations of the Iceberg format. See TableFormat in
 * table/format.h for their full contracts.
 */
#ifndef LAKE_COMMIT_H
#define LAKE_COMMIT_H

#include "table/changes.h"
#include "table/format.h"

/*
 * Creates a commit in arena and chooses its snapshot id. options must remain
 * valid for the lifetime of arena.
 */
extern LakeCommit *iceberg_commit_create(LakeArena *arena,
										 const CommitOptions *options);

/*
 * Runs one attempt on head, writing manifests and a manifest list as
 * uncommitted files. Conflicts are returned, not thrown. The result points
 * into the commit's arena.
 */
extern CommitAttempt iceberg_commit_build(LakeCommit *commit,
										  const LakeTable *head);

/*
 * Returns the chain's updates as of the latest attempt, or NULL if there are
 * none or the attempt found a conflict.
 */
extern const TableUpdates *iceberg_commit_updates(const LakeCommit *commit);

/*
 * Checks the statements' reads against head without writing anything. Sets
 * only the conflict fields of the result.
 */
extern CommitAttempt iceberg_commit_validate(LakeCommit *commit,
											 const LakeTable *head);

/*
 * Returns a commit in arena with the changes and snapshot id of original,
 * which must outlive it. The copy follows previous (NULL if none) and names
 * its files with file_prefix, leaving the original's files intact.
 */
extern LakeCommit *iceberg_commit_copy(LakeArena *arena, LakeCommit *original,
									   const LakeCommit *previous,
									   const char *file_prefix);

/* Discards the files that only the originals of a copy needed. */
extern void iceberg_commit_discard_originals(LakeCommit *commit);

#endif							/* LAKE_COMMIT_H */
