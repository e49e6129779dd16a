/*
 * Locks of whole lake tables: pessimism for those whose writers collide often,
 * and SELECT ... FOR UPDATE or SHARE.
 */
#ifndef LAKE_LOCK_H
#define LAKE_LOCK_H

#include "pg/relation/relation.h"

/* FOR UPDATE and lakefdw.write_lock, at the start of statements */
extern void lock_init(void);

/*
 * In REPEATABLE READ and SERIALIZABLE, raises 40001 if the foreign table's lake
 * table has changed since the transaction's snapshot.
 */
extern void lock_check_snapshot(Oid relid);

/*
 * A foreign table at main's head, without columns: as the active snapshot sees
 * it, or with lakefdw.write_lock as it is under the lock.
 * For function, see history_open.
 */
extern LakeRelation *lock_open_head(Oid relid, Oid function);

/*
 * lakefdw.write_lock for what no plan shows: COPY, TRUNCATE, and partitions that
 * rows are routed to.
 */
extern void lock_to_write(const LakeRelation *relation);

/*
 * Locks the table and its catalog entry until the end of the (sub)transaction.
 * Throws 55P03 instead of waiting if nowait is set, 40001 if the table has changed
 * since the transaction's snapshot, and 0A000 if the table is not in a catalog.
 */
extern void lock_lake_table(Oid relid, bool nowait);

/* several, in the order in which everybody locks them */
extern void lock_lake_tables(List *relids);

#endif							/* LAKE_LOCK_H */
