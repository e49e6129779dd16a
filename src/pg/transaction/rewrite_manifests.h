/*
 * Rewriting a table's manifests as part of the transaction.
 */
#ifndef LAKE_REWRITE_MANIFESTS_H
#define LAKE_REWRITE_MANIFESTS_H

#include "pg/relation/relation.h"
#include "table/changes.h"

/*
 * Does main have enough small manifests to justify a rewrite?  If so,
 * rewrite_manifests() has work to do, after which the answer is false.
 */
extern bool rewrite_manifests_is_worthwhile(const LakeRelation *relation);

/*
 * Do main's manifests still have the partition values of files that were removed by a commit with
 * a sequence number below "before"?  After rewrite_manifests(), the answer is false.
 */
extern bool rewrite_manifests_erases_values(const LakeRelation *relation, int64 before);

/*
 * Rewrites the manifests of a table opened with history_open(), sorting within
 * maintenance_work_mem.  Takes no lock.  The caller must have checked
 * privileges.  Throws 0A000 if the table format has no manifests.
 */
extern RewrittenManifests rewrite_manifests(const LakeRelation *relation);

#endif							/* LAKE_REWRITE_MANIFESTS_H */
