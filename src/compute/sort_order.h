/*
 * Sort orders of the rows in data files.  Iceberg spec, "Sorting".
 */
#ifndef LAKE_SORT_ORDER_H
#define LAKE_SORT_ORDER_H

#include "compute/transform.h"

/* The maximum number of fields in a z-order. */
#define SORT_MAX_ZORDER_FIELDS 16

typedef struct LakeSortField
{
	int32_t		source_id;		/* a primitive field outside lists and maps */
	LakeTransform transform;
	bool		descending;
	bool		nulls_first;
} LakeSortField;

typedef struct LakeSortOrder
{
	/* id to record for sorted files; 0 if it is not an order of the table */
	int32_t		id;
	/* Interleave the fields instead of comparing them one after another? */
	bool		is_zorder;
	int			field_count;	/* at least 1 */
	const LakeSortField *fields;
} LakeSortOrder;

/* Do two orders arrange rows in the same way?  Their ids are ignored. */
extern bool sort_order_equal(const LakeSortOrder *a, const LakeSortOrder *b);

#endif							/* LAKE_SORT_ORDER_H */
