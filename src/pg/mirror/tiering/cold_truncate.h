/*
 * Removing the cold rows of a transparent table for TRUNCATE.
 */
#ifndef LAKE_COLD_TRUNCATE_H
#define LAKE_COLD_TRUNCATE_H

#include "pg/mirror/mirror.h"

/*
 * Deletes the cold rows of a locked leaf of a transparent table, and tags the version that had
 * them.  The caller must have checked privileges.  Raises 55000 for those of a gap partition.
 */
extern void cold_truncate(const Mirror *mirror, Oid relid);

/*
 * Excludes refreshes of the transparent tables that TRUNCATE names, before it locks those.  Raises
 * 55000 for a table whose mirror is detached.
 */
extern void cold_truncate_prepare(const TruncateStmt *statement);

/* Calls cold_partition_lock() for each table of a statement whose cold rows it could remove. */
extern void cold_truncate_lock(const TruncateStmt *statement);

#endif							/* LAKE_COLD_TRUNCATE_H */
