/*
 * Discarding rows between an executor node and its parent.
 */
#ifndef LAKE_PLAN_FILTER_H
#define LAKE_PLAN_FILTER_H

#include "nodes/execnodes.h"

typedef bool (*PlanFilterFunction) (TupleTableSlot *slot, void *arg);

/*
 * Makes an initialized node skip the rows for which skip(slot, arg) is true,
 * until its executor state is freed.  Has no effect if the node already has a
 * filter.
 *
 * start is called before the node computes its first row.  Either function may be NULL.
 */
extern void plan_filter_install(PlanState *node, void (*start) (void *arg),
								PlanFilterFunction skip, void *arg);

/*
 * Makes an initialized node without a filter return the rows of replacement(arg), which may
 * be in any kind of slot.  Returns the function that computes the node's own rows.
 */
extern ExecProcNodeMtd plan_filter_replace(PlanState *node,
										   TupleTableSlot *(*replacement) (void *arg), void *arg);

#endif							/* LAKE_PLAN_FILTER_H */
