/*
 * The commit's last step: a row of iceberg_tables is locked, compared and
 * pointed to a new metadata file, as part of the transaction.
 */
#ifndef LAKE_HOSTED_COMMIT_H
#define LAKE_HOSTED_COMMIT_H

#include "portability/instr_time.h"

#include "pg/config/option.h"
#include "pg/relation/commit_stats.h"
#include "pg/relation/relation.h"

typedef enum HostedLock
{
	HOSTED_UNCHANGED,			/* it is as expected: locked, or moved */
	HOSTED_MOVED,				/* it points somewhere else */
	HOSTED_GONE,				/* no such row, or another table's by now */
	HOSTED_VIEW					/* it has become a view */
} HostedLock;

/*
 * Locks a table's row until the end of the (sub)transaction, waiting for others
 * who do, and compares the newest version of it with the expected pointer; then
 * points it to replacement (NULL: locks it alone, against change if shared).
 * Low-level: no snapshot of the transaction's counts, no triggers fire, no
 * grants are asked for but the server's owner's.  *current: where it points,
 * palloc'd; *locked_at: since when the row is locked.  Waits are counted.
 */
extern HostedLock hosted_catalog_swap(const LakeRelation *relation,
									  const char *expected,
									  const char *replacement, bool shared,
									  CommitStats *stats,
									  const char **current,
									  instr_time * locked_at);

/*
 * Deletes a table's row, waiting for others who have it locked, and returns where
 * it pointed; NULL: nowhere.  As low-level as the above.  Throws 42P01 when there
 * is no such table, 42809 when it is a view.
 */
extern const char *hosted_catalog_delete(const LakeServerOptions *options,
										 const char *name_space,
										 const char *table);

/* where it points now, whatever snapshots say; NULL: there is no such table */
extern const char *hosted_catalog_latest(const LakeServerOptions *options,
										 const char *name_space,
										 const char *table);

/*
 * Locks a table's catalog row against updates until the end of the
 * (sub)transaction, and counts the wait in stats.  Returns false if nowait is
 * set and another transaction holds the lock.  A missing row is not an error.
 */
extern bool hosted_catalog_lock(const LakeRelation *relation, bool nowait,
								CommitStats *stats);

#endif							/* LAKE_HOSTED_COMMIT_H */
