/*
 * Emptying an old partition of a transparent table, whose rows have become cold.
 */
#ifndef LAKE_EMPTY_PARTITION_H
#define LAKE_EMPTY_PARTITION_H

/* Returns the number of pages in a locked table and its partitions. */
extern uint64 partition_page_count(Oid relid);

/*
 * Gives a table and its partitions, which must be locked exclusively, new and empty files.  Unlike
 * TRUNCATE, this fires no trigger, publishes nothing, and ignores foreign keys.
 */
extern void partition_empty(Oid relid);

#endif							/* LAKE_EMPTY_PARTITION_H */
