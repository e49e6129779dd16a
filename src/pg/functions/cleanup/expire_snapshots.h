/*
 * Snapshot expiration, for callers other than lake.expire_snapshots().
 */
#ifndef LAKE_EXPIRE_SNAPSHOTS_H
#define LAKE_EXPIRE_SNAPSHOTS_H

#include "pg/relation/relation.h"
#include "table/cleanup.h"

/* Only the owner of the foreign server can expire younger snapshots. */
#define MIN_EXPIRE_AGE_MS INT64CONST(3600000)

/* Returns the Unix time in milliseconds from which that restriction protects snapshots. */
extern int64 expire_protected_since(const ExpiryRules *rules);

/*
 * Expires snapshots of a table that is open at the head of main, and returns
 * their number.  Makes the checks of the SQL function, except that of the foreign
 * table's ownership.
 */
extern int	expire_snapshots(const LakeRelation *relation, const ExpiryRules *rules);

/*
 * Makes the same checks for a REST client.  newest_ms is the Unix time of the
 * newest snapshot to expire.
 */
extern void expire_check_client(const LakeRelation *relation, int64 newest_ms);

#endif							/* LAKE_EXPIRE_SNAPSHOTS_H */
