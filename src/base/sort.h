/*
 * Sorting that can be interrupted.
 */
#ifndef LAKE_SORT_H
#define LAKE_SORT_H

#include "runtime/runtime.h"

/*
 * Sorts like qsort(), but stably, and checks for interrupts.  Use this if a file
 * controls count.  items can be NULL if count is 0.  Throws like an allocation,
 * and then leaves the items in some other order.
 */
extern void lake_sort(void *items, size_t count, size_t size,
					  int (*compare) (const void *, const void *));

#endif							/* LAKE_SORT_H */
