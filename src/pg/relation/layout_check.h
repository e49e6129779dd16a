/*
 * Keeps columns that are stored in text form out of partition and sort keys.
 */
#ifndef LAKE_LAYOUT_CHECK_H
#define LAKE_LAYOUT_CHECK_H

#include "compute/sort_order.h"
#include "table/format.h"

/*
 * Raises 0A000 if the table's current partition spec uses a string field that
 * the locked foreign table declares as a type stored in text form.
 */
extern void layout_check_partitioning(Oid relid, const LakeTable *table);

/* Raises 0A000 if the table's current sort order uses such a field. */
extern void layout_check_sort_order(Oid relid, const LakeTable *table);

/* Raises 0A000 if the given order, which may be NULL, uses such a field. */
extern void layout_check_sort_keys(Oid relid, const LakeTable *table,
								   const LakeSortOrder *order);

#endif							/* LAKE_LAYOUT_CHECK_H */
