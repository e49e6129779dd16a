/*
 * Calling PostgreSQL's aggregate support functions outside an Agg node.
 */
#ifndef LAKE_TRANSITION_H
#define LAKE_TRANSITION_H

#include "fmgr.h"
#include "nodes/primnodes.h"

#include "kernel/accumulate.h"

/* The support functions of a built-in aggregate that has no kernel */
typedef struct Transition Transition;

/*
 * Looks up the functions for aggref.  If "combines" is set, the argument is a partial
 * state, whose type must not be internal.  The result is palloc'd.
 */
extern Transition *transition_create(const Aggref *aggref, bool combines);

/*
 * Adds the arguments to the states of the rows, which have the first two members of
 * AggregateState.  Their values are allocated in context.
 */
extern void transition_advance(Transition *transition, const AccumulateRows *rows,
							   const WordColumn *args, MemoryContext context);

/*
 * Returns the aggregate's result, or its partial state if the Aggref asks for
 * that.  The result is palloc'd or belongs to the state.
 */
extern Datum transition_finish(Transition *transition, AggregateState *state,
							   MemoryContext context, bool *is_null);

/*
 * Calls a support function of one or two arguments directly.  state is a pointer,
 * or 0 for NULL, and a new state is allocated in context.  The function must not
 * return NULL.
 */
extern Datum transition_call(PGFunction function, Datum state, Datum value, MemoryContext context);

#endif							/* LAKE_TRANSITION_H */
