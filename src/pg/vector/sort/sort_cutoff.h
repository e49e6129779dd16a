/*
 * Discarding the rows of a vector node that a Sort with a LIMIT above it would discard.
 */
#ifndef LAKE_SORT_CUTOFF_H
#define LAKE_SORT_CUTOFF_H

#include "pg/executor/scan/sort_link.h"

/* A SortLinker that acts if the Sort reads a vector node. */
extern void sort_cutoff_link(const ScanTopN *order);

#endif							/* LAKE_SORT_CUTOFF_H */
