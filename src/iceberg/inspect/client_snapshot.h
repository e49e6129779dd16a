/*
 * Checking a snapshot that another engine has written against its own metadata.
 */
#ifndef LAKE_CLIENT_SNAPSHOT_H
#define LAKE_CLIENT_SNAPSHOT_H

#include "io/store.h"
#include "table/format.h"

/*
 * Throws INVALID, with a hint, if the difference between a snapshot of table and its parent, which
 * may be NULL, is contradictory.  Row ids below first_row_id were in use before the commit.  Also
 * throws the errors of reading manifests and position delete files.  arena is for temporary use.
 *
 * Iceberg spec, "Snapshots", "Manifests", "Deletion Vectors" and "Row Lineage".
 */
extern void client_snapshot_check(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  const LakeSnapshot *snapshot, const LakeSnapshot *parent,
								  int64_t first_row_id);

#endif							/* LAKE_CLIENT_SNAPSHOT_H */
