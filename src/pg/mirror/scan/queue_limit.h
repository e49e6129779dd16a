/*
 * Passing a query's ORDER BY and LIMIT to the source's half of a scan of a mirror.
 */
#ifndef LAKE_QUEUE_LIMIT_H
#define LAKE_QUEUE_LIMIT_H

#include "nodes/pathnodes.h"

/*
 * If the query wants only the first rows of the relation in the order of its columns, returns a
 * palloc'd description of them that a plan can hold.  Otherwise returns NIL.
 */
extern List *queue_limit_find(const PlannerInfo *root, const RelOptInfo *rel);

/*
 * Restricts a query on the source to those rows, unless it would sort them differently.  It must
 * have all quals of the scan, and return the given attributes of the mirror.
 */
extern void queue_limit_add(Query *query, const List *limit, Oid mirror, const List *attnums);

#endif							/* LAKE_QUEUE_LIMIT_H */
