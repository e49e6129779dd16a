/*
 * Committing to the Delta tables of Unity Catalog.
 */
#ifndef LAKE_UNITY_COMMIT_H
#define LAKE_UNITY_COMMIT_H

#include "catalogs/rest/rest_access.h"

/* Implements CatalogOps.commit for one Delta table.  It leaves commit->current empty. */
extern CommitResult unity_commit(RestAccess *access, LakeArena *arena, TableCommit *commit);

/* Implements CatalogOps.check_commit for a Delta table. */
extern void unity_check_commit(LakeArena *arena, const PlannedCommit *plan);

#endif							/* LAKE_UNITY_COMMIT_H */
