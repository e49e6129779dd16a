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

/* Implements CatalogOps.check_commit. */
extern void rest_check_commit(RestAccess *access, LakeArena *arena, const PlannedCommit *plan);

#endif							/* LAKE_REST_COMMIT_H */
