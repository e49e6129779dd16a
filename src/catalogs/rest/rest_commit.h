/*
 * Committing to the tables of an Iceberg REST catalog.
 */
#ifndef LAKE_REST_COMMIT_H
#define LAKE_REST_COMMIT_H

#include "catalogs/rest/rest_access.h"

/*
 * Implements CatalogOps.commit.  Throws UNSUPPORTED if the catalog reports success but
 * ignores an update.
 */
extern CommitResult rest_commit(RestAccess *access, LakeArena *arena, TableCommit *commit);

/*
 * Throws UNSUPPORTED for updates that must not even be sent.  Nessie publishes
 * every new snapshot, even one that is staged or meant for a branch.  Without a
 * metadata log, rest_reconcile() cannot restore a ref that an expiration drops.
 */
extern void rest_check_updates(LakeArena *arena, const TableUpdates *updates,
							   const LakeTable *base);

#endif							/* LAKE_REST_COMMIT_H */
