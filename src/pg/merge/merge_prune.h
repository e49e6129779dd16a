/*
 * Restricting the scan of a MERGE's target to the keys of its source.
 */
#ifndef LAKE_MERGE_PRUNE_H
#define LAKE_MERGE_PRUNE_H

#include "nodes/execnodes.h"

/*
 * Reads the source's values of the join keys, and sets the key filter of each
 * target's scan.  Must be called before the join returns its first row.
 */
extern void merge_prune_target(ModifyTableState *node);

#endif							/* LAKE_MERGE_PRUNE_H */
