/*
 * Describing the rows that a refresh must copy again.
 */
#ifndef LAKE_STALE_ROWS_H
#define LAKE_STALE_ROWS_H

#include "pg/mirror/mirror_sql.h"
#include "pg/mirror/mirror_state.h"

/*
 * Records that the rows of a locked table, which is the source or one of its partitions, are about
 * to leave the source or have just joined it, without being queued.  Does nothing if the table has
 * no pages, unless may_grow says that the lock does not exclude writers.
 */
extern void stale_mark_partition(const Mirror *mirror, Oid relid, bool may_grow);

/*
 * Returns a condition on the alias s for the stale rows of a state: NULL if there are none, and
 * "true" if all are.  It is in the current memory context.
 */
extern const char *stale_rows_sql(QueryScope *scope, const Mirror *mirror,
								  const MirrorState *state);

/*
 * Like stale_rows_sql(), for the rows that stale_mark_partition() would mark.  Never returns NULL.
 */
extern const char *stale_partition_sql(QueryScope *scope, const Mirror *mirror, Oid relid);

/*
 * Sets *bounds to the palloc'd bounds that stale_mark_partition() would record, or to NULL for all
 * rows.  Returns whether they select just the rows of the table.
 */
extern bool stale_exact_bounds(const Mirror *mirror, Oid relid, bytea **bounds);

/*
 * Returns the condition on the alias s that recorded bounds stand for.  Returns NULL if the mirror
 * omits one of their columns, or that has been dropped or retyped since they were recorded.
 */
extern char *stale_bounds_sql(QueryScope *scope, const Mirror *mirror, bytea *bounds);

#endif							/* LAKE_STALE_ROWS_H */
