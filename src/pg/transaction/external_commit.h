/*
 * Commits to catalogs that do not take part in PostgreSQL's transaction.
 */
#ifndef LAKE_EXTERNAL_COMMIT_H
#define LAKE_EXTERNAL_COMMIT_H

#include "pg/relation/relation.h"
#include "table/catalog.h"

/*
 * Registers a transaction callback.  Call this before any other is registered, so that it runs
 * last.
 */
extern void external_commit_init(void);

/* Raises 0A000 if changes to the two tables cannot be committed atomically. */
extern void external_commit_check_pair(const LakeRelation *first,
									   const LakeRelation *second);

/* Does a commit to the table involve a remote catalog or an object store? */
extern bool external_commit_is_remote(const LakeRelation *relation);

/* A prepared commit to one table. */
typedef struct ExternalChange
{
	const LakeRelation *relation;
	TableCommit *commit;
	int64		snapshot_id;	/* resulting snapshot, or -1 if none */
} ExternalChange;

/*
 * Records count changes in lake.external_commits, then applies them atomically.
 * They must have passed external_commit_check_pair().  This cannot be undone,
 * so it must be our last step.  After CATALOG_OK, interrupts are held until
 * external_commit_finish().  Any other result is CATALOG_STALE or CATALOG_GONE.
 * Raises 08007 if the outcome is unknown, and the catalog's error if it has refused.
 */
extern CommitResult external_commit(const ExternalChange *changes, int count);

/* May an external catalog have a commit of this transaction?  A signal handler can call this. */
extern bool external_commit_has_begun(void);

/*
 * Call this in PG_CATCH when committing has failed.  Returns unless a rejected
 * attempt could still take effect.  In that case, raises 08007, or rethrows a
 * serialization failure if another commit has since ruled out that attempt.
 */
extern void external_commit_check_failure(void);

/*
 * Ends our part of the commit.  Call this when all lake tables are committed, whatever their
 * catalogs.
 *
 * After a successful external_commit(), resumes interrupts.  If a rejected attempt could still take
 * effect, treats it as committed, because its retry had nothing left to send.  If there is neither,
 * raises 40001 if a SERIALIZABLE read of an external table is no longer valid.  In the other cases,
 * external_commit() has checked that.
 */
extern void external_commit_finish(void);

#endif							/* LAKE_EXTERNAL_COMMIT_H */
