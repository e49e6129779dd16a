/*
 * Finding the join quals by which a vector join can search its table.
 */
#ifndef LAKE_SEARCH_CONDITIONS_H
#define LAKE_SEARCH_CONDITIONS_H

#include "nodes/pathnodes.h"

/*
 * Returns palloc'd search conditions (see vector_plan.h) that a list of RestrictInfos
 * implies, or NIL.  probe and build are the relations on each side of the join.
 */
extern List *search_conditions_find(PlannerInfo *root, const List *quals, Relids probe,
									Relids build);

#endif							/* LAKE_SEARCH_CONDITIONS_H */
