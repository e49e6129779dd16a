/*
 * The writer lock, which keeps lake.maintain() from committing while that could
 * make a transaction of this database fail.
 */
#ifndef LAKE_WRITER_LOCK_H
#define LAKE_WRITER_LOCK_H

#include "nodes/plannodes.h"

#include "pg/relation/relation.h"

/*
 * Declares that this transaction depends on the version of the lake table with
 * this key, until it ends.  Returns true if it had to wait for maintenance.
 */
extern bool writer_lock_share(const char *key);

/* Takes the locks that a starting query needs. */
extern void writer_lock_start_query(const PlannedStmt *plan);

/*
 * Waits for the transactions that depend on the table's version, and makes new
 * ones wait until the current (sub)transaction ends.  Raises 55P03 after
 * lakefdw.maintenance_lock_timeout.
 */
extern void writer_lock_exclude(const LakeRelation *relation);

#endif							/* LAKE_WRITER_LOCK_H */
