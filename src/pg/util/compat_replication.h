/*
 * Differences between PostgreSQL versions in logical replication.
 */
#ifndef LAKE_COMPAT_REPLICATION_H
#define LAKE_COMPAT_REPLICATION_H

#include "replication/worker_internal.h"

/*
 * Returns the running worker that copies a table, or for InvalidOid the apply worker, or NULL.
 * The caller must hold LogicalRepWorkerLock.
 */
static inline LogicalRepWorker *
compat_find_replication_worker(Oid subscription, Oid relid)
{
#if PG_VERSION_NUM >= 190000
	return logicalrep_worker_find(OidIsValid(relid) ? WORKERTYPE_TABLESYNC : WORKERTYPE_APPLY,
								  subscription, relid, true);
#else
	return logicalrep_worker_find(subscription, relid, true);
#endif
}

#endif							/* LAKE_COMPAT_REPLICATION_H */
