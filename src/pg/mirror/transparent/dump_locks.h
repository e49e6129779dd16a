/*
 * Keeping a parallel pg_dump of a transparent table from waiting forever.
 */
#ifndef LAKE_DUMP_LOCKS_H
#define LAKE_DUMP_LOCKS_H

/*
 * In a dump, locks the transparent table that a relation belongs to, if any, and its partitions.
 * Raises 55P03 if that takes several seconds.
 */
extern void dump_locks_acquire(Oid relid);

#endif							/* LAKE_DUMP_LOCKS_H */
