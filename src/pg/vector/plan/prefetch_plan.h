/*
 * The plans that compute a correlated subquery for many outer rows at once.
 *
 * A lookup node sits on top of the subquery's ordinary plan.  A prefetch node sits where the
 * outer rows arrive.  It reads them ahead, runs the decorrelated subquery on their distinct
 * parameter values, the "keys", and leaves the results for the lookup node.  For any other key,
 * that node runs the ordinary plan.
 */
#ifndef LAKE_PREFETCH_PLAN_H
#define LAKE_PREFETCH_PLAN_H

#include "pg/vector/plan/vector_plan.h"

#define VECTOR_PREFETCH_NAME	"LakeVectorPrefetch"
#define LOOKUP_NAME				"LakeLookup"

/*
 * The ephemeral relation from which a decorrelated query reads the keys.  It has an integer
 * that numbers them, and then a column for each parameter.  When the query is planned, the unused
 * field values_lists of its range table entry has an Integer for each: its number of values.
 */
#define KEYS_RELATION_NAME		"outer_keys"

/*
 * The items of a lookup's custom_private.  Its only child is the ordinary plan.  Its custom_exprs
 * merely make it depend on the key: setrefs.c replaces those that are also output columns.
 */
typedef enum LookupPrivate
{
	/* A list of Params */
	LOOKUP_PRIVATE_KEY = VECTOR_PRIVATE_MODE,

	/* Integer: the executor parameter that points to the SubqueryResults */
	LOOKUP_PRIVATE_RESULTS,

	/* Integer: the same, unless it uses the results of another lookup */
	LOOKUP_PRIVATE_OWN_RESULTS,

	/* The result of decorrelate_subquery() */
	LOOKUP_PRIVATE_QUERIES
} LookupPrivate;

/*
 * The items of a prefetch node's custom_private.  Its input is its outer plan.  It has a list of
 * expressions for each subquery: the conditions for a row to evaluate the subquery.
 */
typedef enum PrefetchPrivate
{
	/* Integer: the number of rows to read first, if not all will be needed */
	PREFETCH_PRIVATE_FIRST_ROWS = VECTOR_PRIVATE_MODE,

	/* For each subquery, a list with the following items */
	PREFETCH_PRIVATE_SUBQUERIES
} PrefetchPrivate;

typedef enum SubqueryPrivate
{
	SUBQUERY_PRIVATE_RESULTS,	/* as for the lookup */
	SUBQUERY_PRIVATE_OWNS_RESULTS,	/* Boolean: may the node forget them? */
	SUBQUERY_PRIVATE_QUERIES,
	SUBQUERY_PRIVATE_KEY_COLUMNS,	/* integer list of zero-based input
									 * columns */
	SUBQUERY_PRIVATE_CALL_COST	/* Float: of running the ordinary plan once */
} SubqueryPrivate;

#endif							/* LAKE_PREFETCH_PLAN_H */
