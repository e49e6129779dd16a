/*
 * Sorting rows that are in memory, by normalized keys.
 */
#ifndef LAKE_MEMORY_SORT_H
#define LAKE_MEMORY_SORT_H

#include "pg/vector/sort/order_key.h"

#define MEMORY_SORT_MAX_ROWS (UINT32_C(1) << 30)

/*
 * Sorts count row numbers, which are in ascending order, by the keys of those rows in
 * the columns.  Temporary arrays are allocated in the current memory context.
 */
extern void memory_sort(OrderKey *keys, int key_count, const WordColumn *columns, uint32 *rows,
						uint32 count);

/* Returns the most bytes that sorting these columns takes for each row, including its number. */
extern Size memory_sort_row_size(const OrderKey *keys, int key_count, const WordColumn *columns);

#endif							/* LAKE_MEMORY_SORT_H */
