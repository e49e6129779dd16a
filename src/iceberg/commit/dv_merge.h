/*
 * Deletion vectors on a moved head: a data file has one only, so who comes
 * second writes one of both's positions, which replaces the other's.
 */
#ifndef LAKE_DV_MERGE_H
#define LAKE_DV_MERGE_H

#include "io/store.h"
#include "table/changes.h"

/*
 * The commit's changes on its head: where others have given data files new
 * vectors, which conflict_find has no objections to, with vectors of both's
 * positions that replace them.  The commit's own changes if there are none.
 */
extern const ChangeSet *vectors_rebase(LakeCommit *commit);

/* Discards the files of changes that its rebased form does not use. */
extern void vectors_discard_unused(UncommittedFiles *puts, const ChangeSet *changes,
								   const ChangeSet *result);

#endif							/* LAKE_DV_MERGE_H */
