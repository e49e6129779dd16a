/*
 * The tables that make up the source of a mirror.
 */
#ifndef LAKE_MIRROR_SOURCE_H
#define LAKE_MIRROR_SOURCE_H

#include "storage/lockdefs.h"

#include "pg/mirror/mirror.h"

/* Locks a table and its partitions at any depth, and returns their OIDs, parents first. */
extern List *mirror_source_tables(Oid relid, LOCKMODE mode);

/*
 * Returns why a locked table or one of its partitions cannot be mirrored, as a palloc'd DETAIL,
 * or NULL.
 */
extern const char *mirror_find_obstacle(Oid relid);

/* Raises 0A000 if there is such a reason. */
extern void mirror_check_source(Oid relid);

/*
 * Records that the rows of a locked table, which is the source or one of its partitions, are about
 * to leave the source or have just joined it, without being queued.  Does nothing if the table has
 * no pages, unless may_grow says that the lock does not exclude writers.
 */
extern void mirror_mark_partition(const Mirror *mirror, Oid relid, bool may_grow);

#endif							/* LAKE_MIRROR_SOURCE_H */
