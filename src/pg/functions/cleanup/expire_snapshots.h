/*
 * Snapshot expiration, for callers other than lake.expire_snapshots().
 */
#ifndef LAKE_EXPIRE_SNAPSHOTS_H
#define LAKE_EXPIRE_SNAPSHOTS_H

#include "iceberg/maintenance/expire.h"
#include "pg/relation/relation.h"

/*
 * Expires snapshots of an Iceberg table from history_open(), and returns their
 * number.  Makes the checks of the SQL function, except that of the foreign
 * table's ownership.  The current memory context must last until commit.
 */
extern int	expire_snapshots(const LakeRelation *relation, const ExpiryRules *rules);

#endif							/* LAKE_EXPIRE_SNAPSHOTS_H */
