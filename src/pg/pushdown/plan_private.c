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

void
plan_private_add_widened(ForeignScan *scan, const List *quals)
{
	if (quals == NIL)
		return;
	scan->fdw_exprs = list_concat_copy(scan->fdw_exprs, copyObjectImpl(quals));
	lfirst(list_nth_cell(scan->fdw_private, LAKE_PRIVATE_WIDENED)) =
		list_make1_int(list_length(quals));
}

bool
plan_private_is_widened(const ForeignScan *scan, int index)
{
	const List *count = list_nth(scan->fdw_private, LAKE_PRIVATE_WIDENED);

	return count != NIL && index >= list_length(scan->fdw_exprs) - linitial_int(count);
}
