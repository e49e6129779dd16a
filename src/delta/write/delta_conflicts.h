/*
 * Checking a transaction's changes against concurrent Delta commits.
 */
#ifndef LAKE_DELTA_CONFLICTS_H
#define LAKE_DELTA_CONFLICTS_H

#include "delta/read/delta_table.h"

/*
 * Examines the commits after read_version, up to the committed version that head
 * builds on.  changes may be NULL.  Sets only the conflict fields of the result,
 * whose text is in arena.
 */
extern CommitAttempt delta_find_conflict(LakeArena *arena, ObjectStore *store,
										 const DeltaTable *head,
										 int64_t read_version, const ChangeSet *changes);

#endif							/* LAKE_DELTA_CONFLICTS_H */
