/*
 * Sorting the values of an IN list.
 */
#ifndef LAKE_VALUE_LIST_H
#define LAKE_VALUE_LIST_H

#include "types/value.h"

/*
 * Sorts count non-NULL values in place, in the order of lake_value_compare(), and
 * removes duplicates.  Returns the new count.  Throws like an allocation.
 */
extern int	value_list_sort(const LakeType *type, LakeValue *values, int count);

#endif							/* LAKE_VALUE_LIST_H */
