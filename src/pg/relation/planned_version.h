/*
 * Passing the version that the planner has found in a remote log on to the executor.
 */
#ifndef LAKE_PLANNED_VERSION_H
#define LAKE_PLANNED_VERSION_H

#include "pg/relation/relation.h"

/* Keeps a copy of a version that has just been looked up without a snapshot, if it is eligible. */
extern void planned_version_keep(const LakeRelation *relation, const TableHandle *handle);

/*
 * Forgets the table's kept version.  If it can stand for a lookup under snapshot, copies it to
 * *handle, in the current memory context, and returns true.
 */
extern bool planned_version_take(const LakeRelation *relation, Snapshot snapshot,
								 TableHandle *handle);

/* Like planned_version_take(), but keeps the version. */
extern bool planned_version_peek(const LakeRelation *relation, Snapshot snapshot,
								 TableHandle *handle);

/* Must be called at the end of ExecutorStart(). */
extern void planned_version_forget_all(void);

#endif							/* LAKE_PLANNED_VERSION_H */
