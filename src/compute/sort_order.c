/*
 * Sort orders of the rows in data files.
 */
#include "compute/sort_order.h"

bool
sort_order_equal(const LakeSortOrder *a, const LakeSortOrder *b)
{
	if (a->is_zorder != b->is_zorder || a->field_count != b->field_count)
		return false;
	for (int i = 0; i < a->field_count; i++)
	{
		const LakeSortField *left = &a->fields[i];
		const LakeSortField *right = &b->fields[i];

		if (left->source_id != right->source_id ||
			left->transform.kind != right->transform.kind ||
			left->transform.parameter != right->transform.parameter ||
			left->descending != right->descending ||
			left->nulls_first != right->nulls_first)
			return false;
	}
	return true;
}
