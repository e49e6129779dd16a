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

/* Posts a commit request to a route or URL, noting in the commit's report when it leaves. */
extern const HttpResponse *rest_commit_send(RestAccess *access, LakeArena *arena,
											TableCommit *commit, const char *target,
											LakeJson *body);

/*
 * Reports the failure of such a request, and returns CATALOG_REJECTED or CATALOG_UNKNOWN.  Throws
 * if it was never sent.
 */
extern CommitResult rest_commit_failure(RestAccess *access, LakeArena *arena, TableCommit *commit,
										const HttpResponse *response);

/* Implements CatalogOps.check_commit. */
extern void rest_check_commit(RestAccess *access, LakeArena *arena, const PlannedCommit *plan);

#endif							/* LAKE_REST_COMMIT_H */
