/*
 * The locks that order the moves of a transparent table's rows.
 *
 * Each function takes the OID of the mirror's foreign table.  A lock lasts until the transaction
 * ends, unless a function here releases it.
 */
#ifndef LAKE_TIER_LOCK_H
#define LAKE_TIER_LOCK_H

#include "datatype/timestamp.h"

/* Announces a statement that may change or lock rows of the table.  This never waits. */
extern void tier_lock_statement(Oid target);
extern void tier_unlock_statement(Oid target);

/* Keeps all rows from being evicted.  This waits for at most one batch of an eviction. */
extern void tier_lock_old_rows(Oid target);
extern void tier_unlock_old_rows(Oid target);

/*
 * Waits for the statements that have been announced so far, and then excludes
 * tier_lock_old_rows().  Raises 55P03 if either takes too long.
 */
extern void tier_lock_eviction(Oid target);

/* Excludes tier_lock_cold_change().  Returns false instead of waiting, unless may_wait is set. */
extern bool tier_lock_recall(Oid target, bool may_wait);

/* Excludes recalls, for a transaction that changes cold rows in the lake. */
extern void tier_lock_cold_change(Oid target);

/* Excludes other sessions' recalls of the rows that have a time. */
extern void tier_lock_time(Oid target, Timestamp time);
extern void tier_unlock_time(Oid target, Timestamp time);

#endif							/* LAKE_TIER_LOCK_H */
