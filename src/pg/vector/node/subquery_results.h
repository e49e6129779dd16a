/*
 * The results of a correlated subquery for a set of keys.
 */
#ifndef LAKE_SUBQUERY_RESULTS_H
#define LAKE_SUBQUERY_RESULTS_H

#include "commands/explain.h"
#include "nodes/execnodes.h"

#include "kernel/word.h"

typedef struct SubqueryResults SubqueryResults;

/* The rows of one key that are yet to be read */
typedef struct ResultRange
{
	uint64		start;
	uint64		end;
} ResultRange;

/*
 * Returns the results for an element of PREFETCH_PRIVATE_SUBQUERIES.  They are created on the
 * first call, and last as long as the executor state.  "input" describes the node's scan tuple.
 */
extern SubqueryResults *subquery_results_get(EState *estate, const List *subquery,
											 TupleDesc input);

/* Returns the results in this executor parameter, or NULL if no node prefetches them. */
extern SubqueryResults *subquery_results_find(const EState *estate, int param);

/* Is there no memory for further keys? */
extern bool subquery_results_is_full(const SubqueryResults *results);

/* Forgets all keys, if the results are full.  No ResultRange may be in use. */
extern void subquery_results_make_room(SubqueryResults *results);

/* Adds count keys, which may repeat, unless the results are full.  Returns how many are new. */
extern uint32 subquery_results_add_keys(SubqueryResults *results, const WordColumn *columns,
										uint32 count);

/*
 * Computes the rows of the new keys, or leaves those to the ordinary plan for good if that would
 * not pay off.  After a failure, no keys are added.  Raises only errors that concern the session.
 */
extern void subquery_results_compute(SubqueryResults *results);

/*
 * Looks up the key that a list of Params now has.  Returns false if its rows are not known.
 * Leaks memory in the current context.
 */
extern bool subquery_results_look_up(SubqueryResults *results, const List *key,
									 ResultRange *range);

/*
 * Returns the next row of a range, or NULL.  Its columns follow the number of its key, and it is
 * valid until the next call with the same slot, which is created if *slot is NULL.
 */
extern TupleTableSlot *subquery_results_next(SubqueryResults *results, ResultRange *range,
											 TupleTableSlot **slot);

/* Shows the counters, and the plan that has computed the last results. */
extern void subquery_results_explain(const SubqueryResults *results, ExplainState *es);

#endif							/* LAKE_SUBQUERY_RESULTS_H */
