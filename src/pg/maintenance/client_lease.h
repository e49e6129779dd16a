/*
 * Keeping background compaction from failing the commits of REST clients.
 *
 * Tables are opened at the head of main.  Without preloading, there are no leases.
 */
#ifndef LAKE_CLIENT_LEASE_H
#define LAKE_CLIENT_LEASE_H

#include "pg/relation/relation.h"

/* These are called from shmem_request_hook and shmem_startup_hook. */
extern void client_lease_request_memory(void);
extern void client_lease_attach_memory(void);

/*
 * Notes that a client that may write has loaded or committed this version.  The caller must have
 * shared the writer lock since before it opened the table.  After a commit, returns true if
 * compaction has been deferred since the previous one.
 */
extern bool client_lease_renew(const LakeRelation *relation, bool is_commit);

/* May a client be preparing a commit?  If so, notes that compaction has been deferred. */
extern bool client_lease_defers(const LakeRelation *relation);

#endif							/* LAKE_CLIENT_LEASE_H */
