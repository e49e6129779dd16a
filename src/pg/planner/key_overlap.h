/*
 * Row estimates for joins with a table of which only a part can match.
 */
#ifndef LAKE_KEY_OVERLAP_H
#define LAKE_KEY_OVERLAP_H

#include "nodes/pathnodes.h"

/*
 * Corrects the selectivity of a lake table's joins with such tables.  The sizes of all
 * base relations must have been estimated.
 */
extern void key_overlap_estimate(PlannerInfo *root, RelOptInfo *baserel);

#endif							/* LAKE_KEY_OVERLAP_H */
