/*
 * The information that the planner passes to the executor in a ForeignScan.
 */
#include "postgres.h"

#include "pg/pushdown/plan_private.h"

List *
plan_private(List *attnums, List *selector, List *target, List *outer_columns)
{
	List	   *items = list_make4(attnums, selector, target, outer_columns);

	while (list_length(items) < LAKE_PRIVATE_LENGTH)
		items = lappend(items, NIL);
	return items;
}
