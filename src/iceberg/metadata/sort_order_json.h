/*
 * Reading a table's sort order from its metadata.
 */
#ifndef LAKE_SORT_ORDER_JSON_H
#define LAKE_SORT_ORDER_JSON_H

#include "compute/sort_order.h"
#include "table/format.h"

/*
 * Returns the default sort order in arena, or NULL if the table is unsorted.
 * The fields are not checked against the schema; one with several source
 * columns has source_id -1.  Throws CORRUPT.  Iceberg spec, "Sort Orders".
 */
extern const LakeSortOrder *iceberg_sort_order(LakeArena *arena,
											   const LakeTable *table);

#endif							/* LAKE_SORT_ORDER_JSON_H */
