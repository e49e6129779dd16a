/*
 * Rewrites of queries on lake tables into forms that can run in batches.
 */
#ifndef LAKE_QUERY_REWRITE_H
#define LAKE_QUERY_REWRITE_H

#include "nodes/parsenodes.h"

/*
 * Rewrites a statement in place, before it is planned.  Does nothing unless it reads
 * a lake table and lakefdw.enable_vectorized is on.
 */
extern void query_rewrite(Query *statement);

#endif							/* LAKE_QUERY_REWRITE_H */
