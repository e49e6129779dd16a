/*
 * The catalog objects that mark a table whose cold rows are in a mirror.
 */
#ifndef LAKE_TABLE_GUARD_H
#define LAKE_TABLE_GUARD_H

#include "nodes/pg_list.h"

/* Returns the OIDs of the tables that have a guard for a mirror. */
extern List *table_guard_list(Oid target);

/*
 * Makes the listed tables (OIDs) the only ones with a guard for a mirror, and returns whether that
 * has changed any.  The caller must keep them from being dropped.  Locks those that lose a guard.
 */
extern bool table_guard_set(Oid target, const List *tables);

/* Drops the copies of guards that CREATE TABLE ... LIKE has given to a locked table. */
extern void table_guard_drop_copies(Oid relid);

#endif							/* LAKE_TABLE_GUARD_H */
