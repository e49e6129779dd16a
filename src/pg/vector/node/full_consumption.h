/*
 * Finding the vector nodes whose parents will read all their rows.
 */
#ifndef LAKE_FULL_CONSUMPTION_H
#define LAKE_FULL_CONSUMPTION_H

#include "executor/execdesc.h"

/* Sets VectorNode.is_read_to_end before ExecutorRun fetches count rows, or all if 0. */
extern void full_consumption_mark(QueryDesc *query, uint64 count);

#endif							/* LAKE_FULL_CONSUMPTION_H */
