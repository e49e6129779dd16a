/*
 * Commits to catalogs that do not take part in PostgreSQL's transaction.
 */
#ifndef LAKE_EXTERNAL_COMMIT_H
#define LAKE_EXTERNAL_COMMIT_H

#include "pg/relation/relation.h"
#include "table/catalog.h"

/* Call this before any other transaction callback is registered. */
extern void external_commit_init(void);

/* Raise 0A000 if changes to the two tables cannot be committed atomically. */
extern void external_commit_check_pair(const LakeRelation *first,
									   const LakeRelation *second);

/*
 * Record the intent in lake.file_commits, then apply a prepared commit that
 * leads to snapshot_id (-1 if none).  This cannot be undone, so it must be
 * our last step.  After CATALOG_OK, interrupts are held until
 * external_commit_finish().
 */
extern CommitResult external_commit(const LakeRelation *relation,
									TableCommit *commit, int64 snapshot_id);

/*
 * Call this when all lake tables are committed, whatever their catalogs.
 * Raises 40001 if a SERIALIZABLE read of an external table is no longer
 * valid.
 */
extern void external_commit_finish(void);

#endif							/* LAKE_EXTERNAL_COMMIT_H */
