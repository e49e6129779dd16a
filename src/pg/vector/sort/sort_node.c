/*
 * The executor node for vectorized sorting.
 *
 * Rows are collected until memory is used up, and are then sorted and written to a
 * temporary file as a run.  If there are too many runs to merge at once, further passes
 * merge them into longer ones.
 *
 * If only the first rows of each group are needed, later input may yet displace most of the rows in
 * memory.  So those are written unsorted, and only the ones that remain in the end are sorted.
 *
 * A parallel-aware sort exchanges its input with the other processes, and then sorts and
 * returns each partition that it claims.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "kernel/sort/radix_sort.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/node/exchange.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/plan/sort_plan.h"
#include "pg/vector/sort/group_bound.h"
#include "pg/vector/sort/memory_sort.h"
#include "pg/vector/sort/run_merge.h"
#include "pg/vector/sort/sort_node.h"

/* The least memory for a merge, and for the groups of a bound, whatever work_mem is */
#define MIN_MERGE_BYTES ((Size) 16 << 20)
#define MIN_GROUP_BYTES ((Size) 12 << 20)

/* Each step of a merge visits every run. */
#define MAX_MERGED_RUNS 256

/* Sorted runs in a file */
typedef struct RunFile
{
	MemoryContext context;
	BlockStore *store;
	int64	   *bounds;			/* the first row of each run, and their end */
	int			count;
} RunFile;

typedef struct VectorSort
{
	VectorNode	node;
	BatchSource *plan_input;
	Exchange   *exchange;		/* NULL unless the node is parallel-aware */
	BatchSource *input;			/* plan_input, or a claimed partition */
	BatchReader reader;
	int			width;
	const WordType **types;		/* with one more, for group numbers */
	OrderKey   *keys;
	int			key_count;
	Size		memory;
	int			bound_size;		/* 0 if there is no bound */
	bool		is_dense;
	int			group_key_count;
	const WordType **group_types;
	uint64		discarded;		/* rows, for EXPLAIN ANALYZE */

	/* The following last until a rescan. */
	MemoryContext context;
	MemoryContext buffer_context;	/* NULL before the first row is fetched */
	ColumnBuffer buffer;
	GroupBound *bound;			/* NULL after the input has been read */
	RunFile    *postponed;		/* unsorted rows with group numbers; or NULL */
	RunFile    *file;			/* NULL if the rows fit in memory */
	RunMerge   *merge;
	uint32	   *order;			/* the rows of the buffer, sorted */
	uint32		order_count;
	uint32		first;			/* the batch's range in that array */
	uint32		end;
	bool		is_done;
} VectorSort;

/* Replaces the buffer with an empty one.  The arguments are for column_buffer_init(). */
static void
begin_buffer(VectorSort *sort, const WordType *const *types, int width)
{
	if (sort->buffer_context != NULL)
		MemoryContextDelete(sort->buffer_context);
	sort->buffer_context = AllocSetContextCreate(sort->context, "lake sorted rows",
												 ALLOCSET_DEFAULT_SIZES);
	column_buffer_init(&sort->buffer, lake_arena_of(sort->buffer_context), types, width);
	sort->bound = NULL;
	sort->order = NULL;
}

static Size
buffer_size(const VectorSort *sort)
{
	return column_buffer_size(&sort->buffer) +
		sort->buffer.count * memory_sort_row_size(sort->keys, sort->key_count,
												  sort->buffer.columns);
}

/* Lists the buffer's rows in sort->order, apart from those that the bound rejects by now. */
static void
select_rows(VectorSort *sort)
{
	MemoryContext caller = MemoryContextSwitchTo(sort->buffer_context);
	const WordColumn *columns = sort->buffer.columns;
	uint32		count = sort->buffer.count;

	sort->node.peak_memory = Max(sort->node.peak_memory, buffer_size(sort));
	lake_free(lake_current_arena(), sort->order);
	sort->order = word_alloc_rows(lake_current_arena(), count);
	if (sort->bound != NULL)
		count = group_bound_filter(sort->bound, &columns[sort->width],
								   &columns[sort->keys[sort->group_key_count].column], count,
								   sort->order);
	for (uint32 i = 0; sort->bound == NULL && i < count; i++)
	{
		sort->order[i] = i;
		radix_poll(i);
	}
	sort->discarded += sort->buffer.count - count;
	sort->order_count = count;
	sort->first = sort->end = 0;
	MemoryContextSwitchTo(caller);
}

static void
sort_buffer(VectorSort *sort)
{
	MemoryContext caller = MemoryContextSwitchTo(sort->buffer_context);

	select_rows(sort);
	memory_sort(sort->keys, sort->key_count, sort->buffer.columns, sort->order, sort->order_count);
	MemoryContextSwitchTo(caller);
}

/* ---- runs ---- */

static RunFile *
create_file(VectorSort *sort, int width)
{
	MemoryContext context = AllocSetContextCreate(sort->context, "lake sorted runs",
												  ALLOCSET_DEFAULT_SIZES);
	RunFile    *file = MemoryContextAllocZero(context, sizeof *file);

	file->context = context;
	file->store = block_store_create(lake_arena_of(context), sort->types, width, 0,
									 &sort->node.spilled.bytes);
	file->bounds = MemoryContextAllocZero(context, sizeof *file->bounds);
	return file;
}

/* Appends the rows in sort->order to a file that has "width" columns, and empties the buffer. */
static void
write_rows(VectorSort *sort, RunFile *file, int width)
{
	for (uint32 done = 0; done < sort->order_count; done += VECTOR_ROWS)
	{
		MemoryContext caller = batch_memory_begin(&sort->node.memory);
		uint32		count = Min(sort->order_count - done, VECTOR_ROWS);

		block_store_add(file->store,
						word_select_all(lake_current_arena(), sort->buffer.columns, width,
										sort->order + done, count), count);
		MemoryContextSwitchTo(caller);
	}
	column_buffer_clear(&sort->buffer);
	sort->order_count = 0;
}

/* Sorts the buffer, and appends it to the current run of a file. */
static void
write_buffer(VectorSort *sort, RunFile *file)
{
	sort_buffer(sort);
	write_rows(sort, file, sort->width);
}

static void
end_run(RunFile *file)
{
	file->bounds = repalloc(file->bounds, (file->count + 2) * sizeof *file->bounds);
	file->bounds[++file->count] = block_store_flush(file->store);
}

static void
spill_buffer(VectorSort *sort)
{
	if (sort->file == NULL)
		sort->file = create_file(sort, sort->width);
	write_buffer(sort, sort->file);
	end_run(sort->file);
	sort->node.spilled.partitions++;
}

/* Merges runs until few enough are left, and begins their final merge. */
static void
begin_merge(VectorSort *sort)
{
	begin_buffer(sort, NULL, sort->width);
	for (;;)
	{
		RunFile    *file = sort->file;
		MemoryContext caller = MemoryContextSwitchTo(file->context);

		/* The rows of a block can also be in the buffer, and be sorted there. */
		Size		run_size = 3 * Max(block_store_largest(file->store), 1);
		int			fan_in = Max(Min(Max(sort->memory, MIN_MERGE_BYTES) / run_size,
									 MAX_MERGED_RUNS), 2);

		sort->merge = run_merge_create(sort->keys, sort->key_count, file->store, fan_in);
		MemoryContextSwitchTo(caller);
		if (file->count <= fan_in)
			break;
		sort->file = create_file(sort, sort->width);
		for (int first = 0; first < file->count; first += fan_in)
		{
			run_merge_start(sort->merge, file->bounds + first, Min(fan_in, file->count - first));
			while (run_merge_next(sort->merge, &sort->buffer), sort->buffer.count > 0)
				write_buffer(sort, sort->file);
			end_run(sort->file);
		}
		block_store_discard(file->store);
		MemoryContextDelete(file->context);
	}
	run_merge_start(sort->merge, sort->file->bounds, sort->file->count);
}

/* ---- reading the input ---- */

static WordColumn
fetch_to_copy(VectorSort *sort, int column, const uint32 *rows, uint32 count)
{
	WordColumn	result = sort->input->fetch(sort->input, column, rows, count,
											&sort->reader.attempt);

	batch_attempt_charge_copy(&sort->reader.attempt, sort->types[column], &result, count);
	return result;
}

/*
 * Fetches the keys that the bound needs.  Stores them and the group numbers in columns,
 * for the rows that pass, and returns those rows and their count.
 */
static const uint32 *
apply_bound(VectorSort *sort, WordColumn *columns, uint32 *count)
{
	LakeArena  *arena = lake_current_arena();
	int			last = sort->group_key_count;
	WordColumn *keys = palloc_array(WordColumn, last + 1);
	uint32	   *passed = palloc_array(uint32, *count);
	WordColumn	groups;

	for (int i = 0; i <= last && !sort->reader.attempt.is_abandoned; i++)
		keys[i] = fetch_to_copy(sort, sort->keys[i].column, sort->reader.rows, *count);
	if (sort->reader.attempt.is_abandoned)
		return NULL;
	groups = group_bound_lookup(sort->bound, keys, *count);
	*count = group_bound_filter(sort->bound, &groups, &keys[last], *count, passed);
	for (int i = 0; i <= last; i++)
		columns[sort->keys[i].column] = word_select(arena, &keys[i], passed, *count);
	columns[sort->width] = word_select(arena, &groups, passed, *count);
	return word_select_rows(arena, sort->reader.rows, passed, *count);
}

/* Tries to add the next rows to the buffer.  Returns false at the end of the input. */
static bool
read_batch(VectorSort *sort)
{
	MemoryContext caller = batch_memory_begin(&sort->node.memory);
	uint32		total = batch_reader_begin(&sort->reader, sort->input, false);
	WordColumn *columns = palloc0_array(WordColumn, sort->width + 1);
	const uint32 *rows = sort->reader.rows;
	uint32		count = total;

	if (count > 0 && sort->bound != NULL)
		rows = apply_bound(sort, columns, &count);
	for (int i = 0; i < sort->width && count > 0 && !sort->reader.attempt.is_abandoned; i++)
	{
		if (columns[i].values == NULL)
			columns[i] = fetch_to_copy(sort, i, rows, count);
	}
	if (batch_reader_end(&sort->reader))
	{
		if (sort->bound != NULL)
			group_bound_add(sort->bound, &columns[sort->width],
							&columns[sort->keys[sort->group_key_count].column], count);
		column_buffer_add(&sort->buffer, columns, 0, count);
		sort->discarded += total - count;
	}
	MemoryContextSwitchTo(caller);
	return total > 0;
}

static bool
is_full(const VectorSort *sort, Size limit)
{
	return buffer_size(sort) > limit || sort->buffer.count > MEMORY_SORT_MAX_ROWS - VECTOR_ROWS;
}

static void
spill_if_full(VectorSort *sort, Size limit)
{
	if (is_full(sort, limit))
		spill_buffer(sort);
}

static void
postpone_buffer(VectorSort *sort)
{
	if (sort->postponed == NULL)
		sort->postponed = create_file(sort, sort->width + 1);
	select_rows(sort);
	write_rows(sort, sort->postponed, sort->width + 1);
}

/* Adds the postponed rows that the bound still accepts to the buffer, in their original order. */
static void
resume_postponed(VectorSort *sort, Size limit)
{
	BlockCursor cursor = {0};
	uint32		total;

	if (sort->postponed == NULL)
		return;
	postpone_buffer(sort);
	block_store_flush(sort->postponed->store);
	while ((total = block_store_next(sort->postponed->store, &cursor)) > 0)
	{
		MemoryContext caller = batch_memory_begin(&sort->node.memory);
		uint32	   *rows = palloc_array(uint32, total);
		const WordColumn *key = &cursor.columns[sort->keys[sort->group_key_count].column];
		uint32		count = group_bound_filter(sort->bound, &cursor.columns[sort->width], key,
											   total, rows);

		column_buffer_add(&sort->buffer,
						  word_select_all(lake_current_arena(), cursor.columns, sort->width + 1,
										  rows, count), 0, count);
		sort->discarded += total - count;
		MemoryContextSwitchTo(caller);
		spill_if_full(sort, limit);
	}
	block_store_discard(sort->postponed->store);
	MemoryContextDelete(sort->postponed->context);
	sort->postponed = NULL;
}

static void
end_input(VectorSort *sort)
{
	if (sort->file == NULL)
		sort_buffer(sort);
	else
	{
		spill_buffer(sort);
		begin_merge(sort);
	}
}

static void
read_input(VectorSort *sort)
{
	Size		limit = sort->memory;

	lake_arena_exempt(lake_arena_of(sort->context), SIZE_MAX);
	begin_buffer(sort, sort->types, sort->width + (sort->bound_size > 0));
	if (sort->bound_size > 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(sort->buffer_context);

		limit /= 2;
		sort->bound = group_bound_create(sort->keys, sort->group_types, sort->group_key_count,
										 sort->bound_size, sort->is_dense,
										 Max(limit, MIN_GROUP_BYTES));
		MemoryContextSwitchTo(caller);
	}
	while (read_batch(sort))
	{
		if (sort->bound == NULL || !group_bound_is_complete(sort->bound))
		{
			resume_postponed(sort, limit);
			spill_if_full(sort, limit);
		}
		else if (is_full(sort, limit))
			postpone_buffer(sort);
	}
	resume_postponed(sort, limit);
	end_input(sort);
}

/* ---- returning rows ---- */

static void
free_rows(VectorSort *sort)
{
	MemoryContextReset(sort->context);
	sort->buffer_context = NULL;
	sort->file = sort->postponed = NULL;
	sort->first = sort->end = sort->order_count = 0;
}

/* Reads the input, or the next partition of it.  Returns false if there is none. */
static bool
next_input(VectorSort *sort)
{
	if (sort->is_done)
		return false;
	if (!exchange_is_active(sort->exchange))
		sort->input = sort->plan_input;
	else if (exchange_next(sort->exchange))
		sort->input = sort->exchange->claimed;
	else
		return false;
	read_input(sort);
	if (sort->input == sort->plan_input)
		batch_memory_release(&sort->node.memory);
	return true;
}

/* Advances to the next batch of the rows that have been read, and frees them at their end. */
static uint32
next_sorted(VectorSort *sort, uint32 limit)
{
	if (sort->end == sort->order_count && sort->file != NULL)
	{
		run_merge_next(sort->merge, &sort->buffer);
		sort_buffer(sort);
	}
	sort->first = sort->end;
	sort->end = Min(sort->first + limit, sort->order_count);
	if (sort->first < sort->end)
		return sort->end - sort->first;
	if (sort->file != NULL)
		block_store_discard(sort->file->store);
	free_rows(sort);
	sort->is_done = sort->input == sort->plan_input;
	return 0;
}

static uint32
sort_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorSort *sort = vector_node_of(VectorSort, source);
	uint32		count = 0;

	while (count == 0 && (sort->buffer_context != NULL || next_input(sort)))
		count = next_sorted(sort, limit);
	sort->is_done = count == 0;
	return count;
}

static WordColumn
sort_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	VectorSort *sort = vector_node_of(VectorSort, source);
	LakeArena  *arena = lake_current_arena();

	return word_select(arena, &sort->buffer.columns[column],
					   word_select_rows(arena, sort->order + sort->first, rows, count), count);
}

/* The groups of a bound are a window's partitions, so its filters remove whole groups. */
static bool
sort_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	return batch_source_add_filter(vector_node_of(VectorSort, source)->plan_input, column, filter);
}

/* ---- sorting outside a plan ---- */

WordSort *
word_sort_create(MemoryContext context, const WordType **types, int width, OrderKey *keys,
				 int key_count, Size memory)
{
	VectorSort *sort = MemoryContextAlloc(context, sizeof *sort);

	*sort = (VectorSort) {.width = width, .types = types, .keys = keys, .key_count = key_count};
	sort->node.source = (BatchSource) {sort_next, sort_fetch};
	sort->memory = memory;
	sort->context = AllocSetContextCreate(context, "lake sort", ALLOCSET_SMALL_SIZES);
	begin_buffer(sort, types, width);
	return sort;
}

void
word_sort_add(WordSort *sort, const WordColumn *columns, uint32 count)
{
	column_buffer_add(&sort->buffer, columns, 0, count);
	spill_if_full(sort, sort->memory);
}

BatchSource *
word_sort_finish(WordSort *sort, SpillCounters *spilled)
{
	end_input(sort);
	spilled->partitions += sort->node.spilled.partitions;
	spilled->bytes += sort->node.spilled.bytes;
	return &sort->node.source;
}

/* ---- setup ---- */

static void
sort_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorSort *sort = (VectorSort *) state;
	const List *private = vector_node_plan(&sort->node)->custom_private;
	const List *operators = list_nth(private, SORT_PRIVATE_GROUP_OPERATORS);
	List	   *group_keys = NIL;

	vector_node_begin(&sort->node, eflags);
	sort->node.source = (BatchSource) {sort_next, sort_fetch, NULL, sort_add_filter};
	sort->plan_input = plan_source_create(&sort->node, 0);
	sort->reader.memory = &sort->node.memory;
	sort->memory = vector_spill_threshold((Size) work_mem * 1024);
	sort->width = list_length(vector_node_plan(&sort->node)->custom_scan_tlist);
	sort->types = vector_node_types(&sort->node, sort->width);
	sort->keys = order_keys_create(&sort->node, list_nth(private, SORT_PRIVATE_KEYS));
	sort->key_count = list_length(list_nth(private, SORT_PRIVATE_KEYS));
	sort->group_key_count = list_length(operators);
	if (sort->group_key_count < sort->key_count &&
		sort->keys[sort->group_key_count].kind <= ORDER_DECIMAL)
		sort->bound_size = intVal(list_nth(private, SORT_PRIVATE_BOUND));
	sort->is_dense = boolVal(list_nth(private, SORT_PRIVATE_IS_DENSE));
	sort->group_types = palloc_array(const WordType *, sort->group_key_count);
	for (int i = 0; i < sort->group_key_count; i++)
	{
		group_keys = lappend(group_keys, vector_node_var(&sort->node, sort->keys[i].column));
		sort->group_types[i] = &vector_type_create_key(sort->keys[i].type->base,
													   list_nth_oid(operators, i),
													   sort->keys[i].support.ssup_collation)->words;
	}
	if (state->ss.ps.plan->parallel_aware)
		sort->exchange = exchange_create(&sort->node, sort->plan_input, sort->width, group_keys,
										 sort->group_types, NIL);
	sort->context = AllocSetContextCreate(CurrentMemoryContext, "lake sort", ALLOCSET_SMALL_SIZES);
}

static void
sort_rescan(CustomScanState *state)
{
	VectorSort *sort = (VectorSort *) state;

	free_rows(sort);
	sort->is_done = false;
	batch_reader_rewind(&sort->reader);
	batch_source_rewind(sort->plan_input);
	exchange_rewind(sort->exchange);
	vector_node_rescan(&sort->node);
}

static void
sort_end(CustomScanState *state)
{
	MemoryContextDelete(((VectorSort *) state)->context);
	vector_node_end(state);
}

static void
sort_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorSort *sort = (VectorSort *) state;

	order_keys_explain(&sort->node, "Sort Key", sort->keys, 0, sort->key_count, ancestors, es);
	if (sort->bound_size > 0)
		ExplainPropertyInteger("Rows Per Group", NULL, sort->bound_size, es);
	if (sort->bound_size > 0 && es->analyze && state->ss.ps.instrument != NULL)
		ExplainPropertyFloat("Rows Removed by Bound", NULL,
							 sort->discarded / Max(state->ss.ps.instrument->nloops, 1), 0, es);
	vector_node_explain(state, ancestors, es);
}

void
sort_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_SORT_NAME,
		.BeginCustomScan = sort_begin,
		.EndCustomScan = sort_end,
		.ReScanCustomScan = sort_rescan,
		.ExplainCustomScan = sort_explain
	};

	vector_node_register(&methods, sizeof(VectorSort));
}
