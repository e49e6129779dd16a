/*
 * Merging our deletion vectors with those of concurrent commits.
 */
#ifndef LAKE_DV_MERGE_H
#define LAKE_DV_MERGE_H

#include "io/store.h"
#include "table/changes.h"

/*
 * Returns the commit's changes with concurrent deletion vectors merged in,
 * allocated in the commit's arena, or commit->changes itself if there is
 * nothing to merge. Writes the merged vectors as uncommitted files.
 * conflict_find() must have found no conflict.
 */
extern const ChangeSet *dv_rebase(LakeCommit *commit);

/*
 * Discards the added files of changes that result, its rebased form, no
 * longer uses.
 */
extern void dv_discard_unused(UncommittedFiles *puts, const ChangeSet *changes,
							  const ChangeSet *result);

#endif							/* LAKE_DV_MERGE_H */
