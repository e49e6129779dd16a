/*
 * The executor node for vectorized sorting.
 */
#ifndef LAKE_SORT_NODE_H
#define LAKE_SORT_NODE_H

#include "pg/vector/sort/order_key.h"

/* The node's sort, for rows that do not come from a plan */
typedef struct VectorSort WordSort;

/*
 * Creates a sorter in context, which spills beyond "memory" bytes.  types has width
 * elements.  It and the keys are borrowed.
 */
extern WordSort *word_sort_create(MemoryContext context, const WordType **types, int width,
								  OrderKey *keys, int key_count, Size memory);

/* Adds copies of count rows. */
extern void word_sort_add(WordSort *sort, const WordColumn *columns, uint32 count);

/* Returns a source of the sorted rows, and adds what has been spilled to the counters. */
extern BatchSource *word_sort_finish(WordSort *sort, SpillCounters *spilled);

/* Registers the node, so that parallel workers can find it by name. */
extern void sort_node_init(void);

#endif							/* LAKE_SORT_NODE_H */
