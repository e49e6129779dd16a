/*
 * Merging sorted runs of rows, a batch at a time.
 *
 * Each run has one block in memory.  No unread row can precede the smallest of the blocks'
 * last rows, so all rows up to that one come next, and the caller sorts them in the cache.
 * That takes about one comparison for each row, where a heap would take one for each level.
 */
#include "postgres.h"

#include "pg/util/compat.h"
#include "pg/vector/sort/run_merge.h"

typedef struct Run
{
	BlockCursor cursor;
	int64		next;			/* the position of its first remaining row */
	int64		end;
} Run;

struct RunMerge
{
	OrderKey   *keys;
	int			key_count;
	BlockStore *store;
	Run		   *runs;
	int			run_count;
};

RunMerge *
run_merge_create(OrderKey *keys, int key_count, BlockStore *store, int max_runs)
{
	RunMerge   *merge = palloc(sizeof *merge);

	*merge = (RunMerge) {keys, key_count, store, palloc0_array(Run, max_runs)};
	return merge;
}

void
run_merge_start(RunMerge *merge, const int64 *bounds, int count)
{
	merge->run_count = count;
	for (int i = 0; i < count; i++)
	{
		merge->runs[i].next = bounds[i];
		merge->runs[i].end = bounds[i + 1];
	}
}

static inline uint32
block_length(const Run *run)
{
	return run->cursor.end - run->cursor.first;
}

/* Compares a row of one run's block with the last row of another's. */
static inline int
compare_with_last(RunMerge *merge, const Run *run, uint32 row, const Run *other)
{
	return order_keys_compare(merge->keys, merge->key_count, run->cursor.columns, row,
							  other->cursor.columns, block_length(other) - 1);
}

/* Returns the end of the rows, from "low" on, that do not follow the last row of "limit". */
static uint32
find_end(RunMerge *merge, const Run *run, uint32 low, const Run *limit)
{
	uint32		high = block_length(run);

	/* With many runs, the end is usually near. */
	for (uint32 step = 1; low < high; step *= 4)
	{
		uint32		probe = Min(low + step, high) - 1;

		if (compare_with_last(merge, run, probe, limit) > 0)
			high = probe;
		else
			low = probe + 1;
		if (high == probe)
			break;
	}
	while (low < high)
	{
		uint32		middle = (low + high) / 2;

		if (compare_with_last(merge, run, middle, limit) > 0)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

void
run_merge_next(RunMerge *merge, ColumnBuffer *buffer)
{
	const Run  *limit = NULL;

	column_buffer_clear(buffer);
	for (Run *run = merge->runs; run < merge->runs + merge->run_count; run++)
	{
		if (run->next == run->end)
			continue;
		block_store_seek(merge->store, &run->cursor, run->next);
		if (limit == NULL || compare_with_last(merge, run, block_length(run) - 1, limit) < 0)
			limit = run;
	}
	for (Run *run = merge->runs; run < merge->runs + merge->run_count; run++)
	{
		uint32		first = run->next - run->cursor.first;
		uint32		end;

		if (run->next == run->end)
			continue;
		end = run == limit ? block_length(run) : find_end(merge, run, first, limit);
		column_buffer_add(buffer, run->cursor.columns, first, end - first);
		run->next += end - first;
	}
}
