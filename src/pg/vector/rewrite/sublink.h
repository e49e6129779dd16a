/*
 * Rewrites subqueries in expressions as joins.
 */
#ifndef LAKE_SUBLINK_H
#define LAKE_SUBLINK_H

#include "pg/pushdown/query_level.h"

/*
 * Subqueries that are nested more deeply are neither rewritten nor prefetched.  Both take work and
 * memory that grow with the square of the number of levels.
 */
#define MAX_SUBQUERY_DEPTH 32

/* Modifies a statement in place at all levels. */
extern void rewrite_sublinks(Query *statement);

#endif							/* LAKE_SUBLINK_H */
