/*
 * Finding the subqueries of a finished plan that could be prefetched.
 */
#ifndef LAKE_PREFETCH_REQUEST_H
#define LAKE_PREFETCH_REQUEST_H

#include "nodes/extensible.h"

/* A subquery to prefetch, with expressions of the node that evaluates it */
typedef struct PrefetchRequest
{
	CustomScan *lookup;
	List	   *key;
	List	   *guards;			/* a row needs the subquery only if these are
								 * true */
	bool		lacks_guard;	/* is there another that we cannot apply? */
} PrefetchRequest;

/* Is this a CustomScan whose name starts with the prefix? */
extern bool plan_is_custom(const Plan *plan, const char *prefix);

/* Is this a value that a node gets or computes before it filters and projects? */
extern bool is_plan_column(const Node *node);

/* Returns the palloc'd requests of an expression, apart from those within aggregates. */
extern List *prefetch_requests_in(const PlannedStmt *statement, Node *expr);

/* Likewise for what a node evaluates on its inputs, before it filters and projects. */
extern List *prefetch_requests_on_inputs(const PlannedStmt *statement, Plan *plan);

#endif							/* LAKE_PREFETCH_REQUEST_H */
