/*
 * Grouping the rows of an export into directories named key=value.
 */
#ifndef LAKE_EXPORT_PARTITIONS_H
#define LAKE_EXPORT_PARTITIONS_H

#include "executor/tuptable.h"

typedef struct ExportPartitions ExportPartitions;

/*
 * Prepares to group rows of *desc by a list of column names, in the current memory context.
 * Replaces *desc by a blessed descriptor of the other columns.  Raises 42703 for an unknown column,
 * and 0A000 for a type that directory names cannot hold.
 */
extern ExportPartitions *export_partitions_create(TupleDesc *desc, List *columns);

/* Adds the row in a deformed slot.  Leaves garbage in the current memory context. */
extern void export_partitions_add(ExportPartitions *partitions, TupleTableSlot *slot);

/* Ends the input. */
extern void export_partitions_sort(ExportPartitions *partitions);

/*
 * Returns the next row, without its partition columns, or releases the sort and returns NULL.  Sets
 * *directory to a relative UTF-8 path that ends with a slash.  The rows of a directory are
 * consecutive, keep their order, and get the same pointer.
 */
extern TupleTableSlot *export_partitions_next(ExportPartitions *partitions, const char **directory);

#endif							/* LAKE_EXPORT_PARTITIONS_H */
