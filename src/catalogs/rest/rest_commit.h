/*
 * Committing to the tables of an Iceberg REST catalog.
 */
#ifndef LAKE_REST_COMMIT_H
#define LAKE_REST_COMMIT_H

#include "catalogs/rest/rest_access.h"

/*
 * Implements CatalogOps.commit and commit_tables.  Throws UNSUPPORTED if the
 * catalog reports success but ignores an update, and UNKNOWN_OUTCOME if it
 * rejects a commit that it may have applied before.
 */
extern CommitResult rest_commit(RestAccess *access, LakeArena *arena,
								TableCommit *const *commits, int count);

#endif							/* LAKE_REST_COMMIT_H */
