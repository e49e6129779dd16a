/*
 * The executor nodes for grouping sets.  sets_plan.h describes their plans.
 *
 * Only one aggregation is active at a time, and it spills by itself.  The saved
 * rows of all steps share work_mem, and the excess goes to temporary files.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "kernel/block_store.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/sets_node.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/plan/sets_plan.h"

typedef struct Step Step;
struct Step
{
	List	   *plan;			/* SetsStepItems */
	BatchSource *source;
	int			width;
	int			saved_width;	/* the columns that later steps need */
	const WordType **types;
	Step	   *input;			/* NULL for the first step */
	Step	   *last_reader;	/* NULL if the rows need not be saved */

	/* The saved rows */
	MemoryContext context;
	BlockStore *rows;			/* NULL if there are none */
	BlockCursor cursor;
	Size		memory;			/* counted in the node's saved_memory */
	uint64		disk;
};

/* The rows node, and the beginning of the grouping sets node */
typedef struct LoadingNode
{
	VectorNode	node;
	ColumnSource columns;		/* its scan tuples */
	Step	   *saved;			/* for a rows node, the step whose rows it
								 * returns */
} LoadingNode;

typedef struct VectorSets
{
	LoadingNode base;
	int			key_count;
	int			aggregate_count;
	Step	   *steps;
	int			step_count;
	int			current;
	MemoryContext run_context;	/* the parent of each step's context */
	Size		saved_memory;	/* of the finished steps */
	BatchReader reader;			/* of the current step */
} VectorSets;

#define loading_node_of(source) \
	((LoadingNode *) ((char *) (source) - offsetof(LoadingNode, columns)))

/* ---- saving rows ---- */

static void
save_rows(VectorSets *sets, Step *step, const WordColumn *columns, uint32 count)
{
	Size		limit = work_mem * (Size) 1024;

	if (step->rows == NULL)
	{
		LakeArena  *arena = lake_arena_of(step->context);

		lake_arena_exempt(arena, SIZE_MAX);
		step->rows = block_store_create(arena, step->types, step->saved_width,
										limit - Min(sets->saved_memory, limit), &step->disk);
		step->cursor = (BlockCursor) {0};
	}
	block_store_add(step->rows, columns, count);
}

static void
finish_rows(VectorSets *sets, Step *step)
{
	block_store_flush(step->rows);
	step->memory = block_store_peak_memory(step->rows);
	sets->saved_memory += step->memory;
	sets->base.node.peak_memory = Max(sets->base.node.peak_memory, Max(sets->saved_memory, 1));
	sets->base.node.spilled.partitions += step->disk > 0;
	sets->base.node.spilled.bytes += step->disk;
}

static void
free_rows(VectorSets *sets, Step *step)
{
	if (step->rows != NULL)
		block_store_discard(step->rows);
	MemoryContextReset(step->context);
	sets->saved_memory -= step->memory;
	step->memory = step->disk = 0;
	step->rows = NULL;
}

/* ---- the rows node ---- */

static uint32
load_saved(ColumnSource *source, uint32 limit, bool may_stop)
{
	Step	   *step = loading_node_of(source)->saved;
	uint32		count = step->rows == NULL ? 0 : block_store_next(step->rows, &step->cursor);

	source->columns = step->cursor.columns;
	return count;
}

static uint32
next_loaded(BatchSource *source, uint32 limit, bool may_stop)
{
	source = &vector_node_of(LoadingNode, source)->columns.source;
	return source->next(source, limit, may_stop);
}

static WordColumn
fetch_loaded(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	source = &vector_node_of(LoadingNode, source)->columns.source;
	return source->fetch(source, column, rows, count, attempt);
}

static void
rows_begin(CustomScanState *state, EState *estate, int eflags)
{
	LoadingNode *self = (LoadingNode *) state;

	vector_node_begin(&self->node, eflags);
	self->node.source = (BatchSource) {next_loaded, fetch_loaded};
	column_source_init(&self->columns, load_saved);
}

static void
rows_rescan(CustomScanState *state)
{
	column_source_clear(&((LoadingNode *) state)->columns.source);
	vector_node_rescan((VectorNode *) state);
}

/* ---- executing the steps ---- */

static void
end_step(VectorSets *sets, Step *step)
{
	if (step->rows != NULL)
		finish_rows(sets, step);
	if (step->input != NULL && step->input->last_reader == step)
		free_rows(sets, step->input);
	else if (step->input != NULL)
		block_cursor_rewind(&step->input->cursor);
	sets->current++;
}

/* Arranges count rows of a step as the attributes of the scan tuple. */
static WordColumn *
arrange_columns(const VectorSets *sets, const Step *step, const WordColumn *columns, uint32 count)
{
	const List *keys = list_nth(step->plan, SETS_STEP_KEYS);
	WordColumn *result = palloc(sizeof *result *
								list_length(vector_node_plan(&sets->base.node)->custom_scan_tlist));
	int			next = 0;
	ListCell   *cell;

	while (next < sets->key_count)
		result[next++] = word_null_column();
	foreach(cell, keys)
		result[lfirst_int(cell)] = columns[foreach_current_index(cell)];
	for (int i = step->width - sets->aggregate_count; i < step->width; i++)
		result[next++] = columns[i];
	foreach(cell, (List *) list_nth(step->plan, SETS_STEP_GROUPINGS))
	{
		Word	   *values = palloc(count * sizeof *values);

		for (uint32 i = 0; i < count; i++)
			values[i] = lfirst_int(cell);
		result[next++] = (WordColumn) {values, NULL, GENERATION_PERMANENT};
	}
	return result;
}

static uint32
load_groups(ColumnSource *source, uint32 limit, bool may_stop)
{
	VectorSets *sets = (VectorSets *) loading_node_of(source);

	while (sets->current < sets->step_count)
	{
		Step	   *step = &sets->steps[sets->current];
		bool		is_set = boolVal(list_nth(step->plan, SETS_STEP_IS_SET));
		WordColumn *columns = batch_reader_columns(&sets->reader, step->source, may_stop && is_set,
												   step->width, step->types);
		MemoryContext caller = MemoryContextSwitchTo(sets->base.node.memory.context);

		if (columns == NULL)
			end_step(sets, step);
		else if (step->last_reader != NULL)
			save_rows(sets, step, columns, sets->reader.count);
		if (columns != NULL && is_set)
			source->columns = arrange_columns(sets, step, columns, sets->reader.count);
		MemoryContextSwitchTo(caller);
		if (columns != NULL && is_set)
			return sets->reader.count;
	}
	return 0;
}

/* ---- setup ---- */

static void
set_up_step(VectorSets *sets, int index, List *plan)
{
	Step	   *step = &sets->steps[index];
	PlanState  *child = list_nth(sets->base.node.state.custom_ps, index);
	TupleDesc	desc = ExecGetResultType(child);
	LoadingNode *rows;

	step->plan = plan;
	step->source = plan_source_create(&sets->base.node, index);
	step->width = desc->natts;
	step->types = palloc(sizeof *step->types * step->width);
	for (int i = 0; i < step->width; i++)
		step->types[i] = &vector_type_create(TupleDescAttr(desc, i)->atttypid)->words;
	step->context = AllocSetContextCreate(sets->run_context, "lake saved rows", 0,
										  ALLOCSET_SMALL_INITSIZE, ALLOCSET_DEFAULT_MAXSIZE);
	if (index == 0)
		return;
	step->input = &sets->steps[intVal(list_nth(plan, SETS_STEP_INPUT))];
	step->input->last_reader = step;
	rows = linitial(castNode(CustomScanState, child)->custom_ps);
	Assert(strcmp(rows->node.state.methods->CustomName, VECTOR_ROWS_NAME) == 0);
	rows->saved = step->input;
	step->input->saved_width = list_length(vector_node_plan(&rows->node)->custom_scan_tlist);
}

static void
sets_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorSets *sets = (VectorSets *) state;
	const CustomScan *plan = vector_node_plan(&sets->base.node);
	const List *steps = list_nth(plan->custom_private, SETS_PRIVATE_STEPS);

	rows_begin(state, estate, eflags);
	sets->base.columns.load = load_groups;
	sets->key_count = intVal(list_nth(plan->custom_private, SETS_PRIVATE_KEY_COUNT));
	sets->aggregate_count = intVal(list_nth(plan->custom_private, SETS_PRIVATE_AGGREGATE_COUNT));
	sets->run_context = AllocSetContextCreate(CurrentMemoryContext, "lake grouping sets",
											  ALLOCSET_SMALL_SIZES);
	sets->reader.memory = &sets->base.node.memory;
	sets->step_count = list_length(steps);
	sets->steps = palloc0(sizeof *sets->steps * sets->step_count);
	for (int i = 0; i < sets->step_count; i++)
		set_up_step(sets, i, list_nth(steps, i));
}

static void
sets_rescan(CustomScanState *state)
{
	VectorSets *sets = (VectorSets *) state;

	for (int i = 0; i < sets->step_count; i++)
	{
		free_rows(sets, &sets->steps[i]);
		batch_source_rewind(sets->steps[i].source);
	}
	sets->current = 0;
	batch_reader_rewind(&sets->reader);
	rows_rescan(state);
}

static void
sets_end(CustomScanState *state)
{
	MemoryContextDelete(((VectorSets *) state)->run_context);
	vector_node_end(state);
}

void
sets_node_init(void)
{
	static const CustomExecMethods rows_methods = {
		.CustomName = VECTOR_ROWS_NAME,
		.BeginCustomScan = rows_begin,
		.EndCustomScan = vector_node_end,
		.ReScanCustomScan = rows_rescan
	};
	static const CustomExecMethods sets_methods = {
		.CustomName = VECTOR_SETS_NAME,
		.BeginCustomScan = sets_begin,
		.EndCustomScan = sets_end,
		.ReScanCustomScan = sets_rescan,
		.ExplainCustomScan = vector_node_explain
	};

	vector_node_register(&rows_methods, sizeof(LoadingNode));
	vector_node_register(&sets_methods, sizeof(VectorSets));
}
