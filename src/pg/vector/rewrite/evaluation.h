/*
 * Whether it can be noticed that a subquery or expression is evaluated for more rows, or
 * more often, than the query says.
 */
#ifndef LAKE_EVALUATION_H
#define LAKE_EVALUATION_H

#include "pg/vector/rewrite/query_level.h"

/*
 * Might a subquery or expression of a level raise an error for some rows but not for others?
 * The answer is yes for every function that is not known to be harmless.
 */
extern bool evaluation_can_fail(const QueryLevel *level, Node *node);

/* Might a condition fail if the aggregates in it get no rows, as 1 / count(*) does? */
extern bool evaluation_needs_groups(const QueryLevel *level, Node *qual);

/*
 * Do two plans for a subquery of a level return the same rows?  They need not if it has a
 * LIMIT, for example.  Volatile functions are the caller's concern.
 */
extern bool evaluation_is_repeatable(const QueryLevel *level, Query *subquery);

/* Is this a built-in aggregate that ignores the order of its input, apart from rounding? */
extern bool evaluation_ignores_order(const Aggref *aggregate);

#endif							/* LAKE_EVALUATION_H */
