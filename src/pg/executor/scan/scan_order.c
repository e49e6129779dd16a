/*
 * The order in which a serial scan returns the rows of a table.
 *
 * Manifests list the newest files first, but users expect rows in the order of their insertion, as
 * from a new heap table.  The order of two files must not depend on which others have been pruned,
 * since a subquery could then return other rows from the rescan cache than from the files.
 */
#include "postgres.h"

#include "base/sort.h"
#include "pg/executor/scan/scan_order.h"

typedef struct FileAge
{
	int64		sequence_number;
	int			index;
} FileAge;

static int
compare_ages(const void *a, const void *b)
{
	const FileAge *left = a;
	const FileAge *right = b;

	if (left->sequence_number != right->sequence_number)
		return left->sequence_number < right->sequence_number ? -1 : 1;
	return left->index - right->index;
}

const int *
scan_table_order(LakeArena *arena, const ScanPlan *plan)
{
	FileAge    *ages = lake_alloc_array(arena, plan->task_count, sizeof *ages);
	int		   *order = lake_alloc_array(arena, plan->task_count, sizeof *order);

	for (int i = 0; i < plan->task_count; i++)
		ages[i] = (FileAge) {plan->tasks[i].sequence_number, i};
	lake_sort(ages, plan->task_count, sizeof *ages, compare_ages);
	for (int i = 0; i < plan->task_count; i++)
		order[i] = ages[i].index;
	lake_free(arena, ages);
	return order;
}

const ScanPlan *
scan_in_table_order(LakeArena *arena, const ScanPlan *plan)
{
	const int  *order;
	ScanPlan   *sorted;
	ScanTask   *tasks;

	if (plan->task_count < 2)
		return plan;
	order = scan_table_order(arena, plan);
	tasks = lake_alloc_array(arena, plan->task_count, sizeof *tasks);
	for (int i = 0; i < plan->task_count; i++)
		tasks[i] = plan->tasks[order[i]];
	sorted = lake_alloc(arena, sizeof *sorted);
	*sorted = *plan;
	sorted->tasks = tasks;
	return sorted;
}
