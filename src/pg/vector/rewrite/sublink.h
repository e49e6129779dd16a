/*
 * Rewrites subqueries in expressions as joins.
 */
#ifndef LAKE_SUBLINK_H
#define LAKE_SUBLINK_H

#include "pg/pushdown/query_level.h"

/* Modifies a statement in place at all levels. */
extern void rewrite_sublinks(Query *statement);

/*
 * Does the same for LATERAL subqueries with a LIMIT, in a query and its FROM.
 * parent is NULL for a statement.
 */
extern void rewrite_laterals(const QueryLevel *parent, Query *query);

#endif							/* LAKE_SUBLINK_H */
