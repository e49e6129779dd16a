/*
 * Paths for vectorized window functions.
 */
#ifndef LAKE_WINDOW_PATH_H
#define LAKE_WINDOW_PATH_H

#include "nodes/pathnodes.h"

/* Adds a path to output, which has PostgreSQL's own paths for the windows over input. */
extern void vector_window_add_path(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

#endif							/* LAKE_WINDOW_PATH_H */
