/*
 * The inequalities that follow from a condition on ranges or periods.
 */
#ifndef LAKE_RANGE_CONDITION_H
#define LAKE_RANGE_CONDITION_H

#include "nodes/primnodes.h"

/*
 * Returns a list of two clauses "a <= b" that are true whenever the condition is, or NIL if it is
 * not a test for containment or overlap.  The result is palloc'd, and shares the operands.
 */
extern List *range_condition_bounds(const Node *condition);

#endif							/* LAKE_RANGE_CONDITION_H */
