/*
 * Planning a repeated query from the version that its last execution has found in a remote log.
 */
#ifndef LAKE_RECENT_VERSION_H
#define LAKE_RECENT_VERSION_H

#include "pg/relation/relation.h"

/* Keeps a copy of a version that the executor has just looked up, if it is eligible. */
extern void recent_version_keep(const LakeRelation *relation, const TableHandle *handle);

/*
 * If the planner may use the table's kept version, copies it to *handle, in the current memory
 * context, and returns true.  The version may be outdated, so it must not be executed.
 */
extern bool recent_version_find(const LakeRelation *relation, TableHandle *handle);

/* Must be called when a transaction that has changed lake tables commits. */
extern void recent_version_forget_all(void);

#endif							/* LAKE_RECENT_VERSION_H */
