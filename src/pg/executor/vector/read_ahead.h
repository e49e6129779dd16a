/*
 * Finding the vector nodes whose parents will read all their rows.
 */
#ifndef LAKE_READ_AHEAD_H
#define LAKE_READ_AHEAD_H

#include "executor/execdesc.h"

/* Sets VectorNode.is_read_to_end before ExecutorRun fetches count rows, or all if 0. */
extern void read_ahead_mark(QueryDesc *query, uint64 count);

#endif							/* LAKE_READ_AHEAD_H */
