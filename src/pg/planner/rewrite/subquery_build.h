/*
 * Nesting queries in new ones.
 */
#ifndef LAKE_SUBQUERY_BUILD_H
#define LAKE_SUBQUERY_BUILD_H

#include "nodes/parsenodes.h"

/* Returns a palloc'd SELECT without columns or tables. */
extern Query *subquery_create(void);

/* Adds a subquery to the range table of query, as it is, and returns a reference to it. */
extern RangeTblRef *subquery_add(Query *query, Query *subquery, const char *alias);

/*
 * Returns "SELECT * FROM (query) alias", palloc'd, to take the place of query.  Adjusts
 * the outer references of query in place.
 */
extern Query *subquery_wrap(Query *query, const char *alias);

#endif							/* LAKE_SUBQUERY_BUILD_H */
