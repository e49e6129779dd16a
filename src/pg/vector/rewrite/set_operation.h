/*
 * Rewrites UNION, INTERSECT and EXCEPT as aggregations.
 */
#ifndef LAKE_SET_OPERATION_H
#define LAKE_SET_OPERATION_H

#include "nodes/parsenodes.h"

/* Rewrites the set operations of one query level in place, if it has any. */
extern void rewrite_set_operations(Query *query);

#endif							/* LAKE_SET_OPERATION_H */
