/*
 * The last checks before a file of a committed table version is deleted.
 */
#ifndef LAKE_DELETION_GUARD_H
#define LAKE_DELETION_GUARD_H

#include "table/format.h"

/*
 * Raises an internal error for a deletion that earlier checks should have ruled out.  Unlike an
 * assertion, this is part of every build, because a deletion cannot be undone.
 */
[[noreturn]] extern void deletion_guard_refuse(const char *reason);

/*
 * Refuses the deletion of path, to which path_map has been applied, if it is the file of a table's
 * current version.  head is NULL if the table has been dropped.
 */
extern void deletion_guard_check(ObjectStore *store, const LakeTable *head, const char *path);

#endif							/* LAKE_DELETION_GUARD_H */
