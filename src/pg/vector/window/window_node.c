/*
 * The executor node for vectorized window functions.
 *
 * A node computes the functions of one window, on sorted input.  Aggregates have a state,
 * so they are computed for every batch.  The other functions depend only on the places of
 * the rows, and are computed when they are fetched.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/projection.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/runtime_filter.h"
#include "pg/vector/window/frame_aggregate.h"
#include "pg/vector/window/window_node.h"

typedef struct WindowCall
{
	WindowKind	kind;
	int64		parameter;

	/* For a function that returns the value of another row */
	VectorExpr *value;
	VectorExpr *fallback;		/* NULL if there is no default */
	BlockCursor cursor;

	/* For an aggregate */
	FrameAggregate *aggregate;
	WordColumn	results;
} WindowCall;

typedef struct VectorWindow
{
	VectorNode	node;
	WindowSpec	spec;
	ExprScope  *scope;
	WindowCall *calls;
	int			call_count;
	bool		may_fail;		/* in an aggregate's argument or a RANGE edge */
	bool		skips_rows;		/* can a row be in no frame? */
	BatchMemory memory;			/* for the results of aggregates */

	/* The following last until a rescan. */
	MemoryContext context;
	WindowRows *rows;			/* NULL before the first row is fetched */
	bool		is_done;
} VectorWindow;

/* ---- functions ---- */

/* The first buckets get one row more than the others. */
static int64
find_bucket(int64 index, int64 total, int64 buckets)
{
	int64		size = total / buckets;
	int64		larger = total % buckets;

	return 1 + (index < larger * (size + 1) ? index / (size + 1) : (index - larger) / size);
}

static inline Word
compute_rank(const WindowCall *call, const RowPlace *place, int64 position)
{
	int64		start = place->partition_start;
	int64		total = place->partition_end - start;

	switch (call->kind)
	{
		case WINDOW_ROW_NUMBER:
			return position - start + 1;
		case WINDOW_RANK:
			return place->peers_start - start + 1;
		case WINDOW_DENSE_RANK:
			return place->peers_number;
		case WINDOW_PERCENT_RANK:
			return word_from_double((double) (place->peers_start - start) / Max(total - 1, 1));
		case WINDOW_CUME_DIST:
			return word_from_double((double) (place->peers_end - start) / total);
		default:
			return find_bucket(position - start, total, call->parameter);
	}
}

/* Returns the position of the row whose value a function returns, or -1. */
static inline int64
find_source_row(const WindowCall *call, const RowPlace *place, int64 position)
{
	if (call->kind == WINDOW_LEAD)
	{
		position += call->parameter;
		return position >= place->partition_start && position < place->partition_end ?
			position : -1;
	}
	position = call->kind == WINDOW_LAST_VALUE ? place->frame_end - 1 :
		place->frame_start + call->parameter - 1;
	return position >= place->frame_start && position < place->frame_end ? position : -1;
}

/* Evaluates an expression, or NULL, for count positions, and stores it in those rows of result. */
static void
scatter_values(VectorExpr *expr, StoredRows source, const uint32 *rows, uint32 count,
			   BatchAttempt *attempt, WordColumn *result)
{
	WordColumn	column = expr == NULL || count == 0 ? word_null_column() :
		expr->eval(expr, &source.source, rows, count, attempt);

	for (uint32 i = 0; i < count; i++)
	{
		unconstify(Word *, result->values)[rows[i]] = column.values[i];
		unconstify(bool *, result->nulls)[rows[i]] = word_is_null(&column, i);
	}
	if (column.generation != GENERATION_PERMANENT)
		result->generation = GENERATION_NONE;
}

/* Arguments are evaluated only for the rows whose values are returned, as in PostgreSQL. */
static WordColumn
fetch_values(const WindowRows *stored, WindowCall *call, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	int64	   *positions = palloc_array(int64, count);
	uint32	   *found = palloc_array(uint32, count);
	uint32	   *missing = palloc_array(uint32, count);
	uint32		found_count = 0;
	uint32		missing_count = 0;
	StoredRows	source = window_rows_source(stored, &call->cursor, positions, 0);
	WordColumn	result = {palloc_array(Word, count), palloc(count), GENERATION_PERMANENT};

	for (uint32 i = 0; i < count; i++)
	{
		int64		current = stored->first + rows[i];
		int64		other = find_source_row(call, &stored->places[rows[i]], current);

		positions[i] = other >= 0 ? other : current;
		found[found_count] = missing[missing_count] = i;
		found_count += other >= 0;
		missing_count += other < 0;
	}
	scatter_values(call->value, source, found, found_count, attempt, &result);
	scatter_values(call->fallback, source, missing, missing_count, attempt, &result);
	return result;
}

/* ---- returning rows ---- */

static void
start_reading(VectorWindow *window)
{
	MemoryContext caller = MemoryContextSwitchTo(window->context);

	lake_arena_exempt(lake_current_arena(), SIZE_MAX);
	window->rows = window_rows_create(&window->spec);
	batch_memory_init(&window->memory);
	for (WindowCall *call = window->calls; call < window->calls + window->call_count; call++)
	{
		call->cursor = (BlockCursor) {0};
		if (call->aggregate != NULL)
			frame_aggregate_start(call->aggregate, window->rows);
	}
	MemoryContextSwitchTo(caller);
}

static void
stop_reading(VectorWindow *window)
{
	MemoryContextReset(window->context);
	window->rows = NULL;
	batch_memory_release(&window->node.memory);
	expr_scope_rewind(window->scope);
}

static uint32
window_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorWindow *window = vector_node_of(VectorWindow, source);
	VectorNode *node = &window->node;
	MemoryContext caller;
	uint32		count;

	if (window->is_done)
		return 0;
	if (window->rows == NULL)
		start_reading(window);
	caller = batch_memory_begin(&window->memory);

	/*
	 * An aggregate cannot take back rows, so an error would lose the results
	 * before it.
	 */
	count = window_rows_next(window->rows, may_stop && window->may_fail ? 1 :
							 Min(limit, window->memory.limit), may_stop);
	for (int i = 0; i < window->call_count && count > 0; i++)
	{
		if (window->calls[i].aggregate != NULL)
			window->calls[i].results = frame_aggregate_compute(window->calls[i].aggregate,
															   may_stop || window->skips_rows);
	}
	MemoryContextSwitchTo(caller);
	if (node->state.ss.ps.instrument != NULL)
		node->peak_memory = Max(node->peak_memory,
								MemoryContextMemAllocated(window->context, true));
	node->spilled.partitions = node->spilled.bytes > 0;
	window->is_done = count == 0;
	if (window->is_done)
	{
		block_store_discard(window->rows->store);
		stop_reading(window);
	}
	return count;
}

static WordColumn
window_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	VectorWindow *window = vector_node_of(VectorWindow, source);
	WindowRows *stored = window->rows;
	WindowCall *call;
	Word	   *values;

	if (column < window->spec.width)
	{
		StoredRows	batch = window_rows_source(stored, &stored->cursor, NULL, stored->first);

		return batch.source.fetch(&batch.source, column, rows, count, attempt);
	}
	call = &window->calls[column - window->spec.width];
	if (call->aggregate != NULL)
		return word_select(lake_current_arena(), &call->results, rows, count);
	if (call->value != NULL)
		return fetch_values(stored, call, rows, count, attempt);
	values = palloc_array(Word, count);
	for (uint32 i = 0; i < count; i++)
		values[i] = compute_rank(call, &stored->places[rows[i]], stored->first + rows[i]);
	return (WordColumn) {values, NULL, GENERATION_PERMANENT};
}

/*
 * Passes down a filter on a partition key.  Like agg_add_filter(), discards
 * incomplete partitions.
 */
static bool
window_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	WindowSpec *spec = &vector_node_of(VectorWindow, source)->spec;
	const List *keys = list_nth(vector_node_plan(spec->node)->custom_private, WINDOW_PRIVATE_KEYS);
	bool		is_key = false;
	List	   *columns = NIL;

	for (int i = 0; i < spec->partition_key_count; i++)
	{
		const OrderKey *key = &spec->keys[i];
		const List *items = list_nth(keys, i);
		Oid			equal = get_equality_op_for_ordering_op(list_nth_oid(items, ORDER_KEY_OPERATOR),
															NULL);

		is_key |= key->column == column && op_hashjoinable(equal, key->type->base) &&
			!vector_type_create_key(key->type->base, equal,
									key->support.ssup_collation)->calls_operator;
	}
	if (!is_key || !batch_source_add_filter(spec->input, column, filter))
		return false;
	for (int i = 0; i < spec->width; i++)
		columns = lappend(columns, vector_expr_for_column(i));
	spec->input = projection_create(expr_scope_create(&spec->node->state.ss, 0), spec->input,
									list_make1(runtime_filter_as_qual(filter, column)), columns);
	return true;
}

/* ---- setup ---- */

/* Prepares the calls of in_range(value, base, offset, sub, less) for an edge of the frame. */
static void
set_up_range(VectorWindow *window, const List *ranges, bool is_end)
{
	WindowSpec *spec = &window->spec;
	const List *items = list_nth(ranges, is_end);
	bool		descends = spec->keys[spec->partition_key_count].support.ssup_reverse;
	FunctionCallInfo call = palloc0(SizeForFunctionCallInfo(5));
	FmgrInfo   *function = palloc(sizeof *function);

	fmgr_info(linitial_oid(list_nth(items, WINDOW_RANGE_FUNCTION)), function);
	InitFunctionCallInfoData(*call, function, 5, InvalidOid, NULL, NULL);
	call->args[2].value = list_nth_node(Const, items, WINDOW_RANGE_OFFSET)->constvalue;
	call->args[3].value = BoolGetDatum(!descends);
	call->args[4].value = BoolGetDatum(is_end != descends);
	spec->in_range[is_end] = call;
	spec->next_boundary = Max(spec->next_boundary, BOUNDARY_PEERS);
	window->may_fail = true;
	window->skips_rows |= is_end;
}

static void
set_up_spec(VectorWindow *window, const List *private)
{
	WindowSpec *spec = &window->spec;
	const List *frame = list_nth(private, WINDOW_PRIVATE_FRAME);

	spec->node = &window->node;
	spec->input = plan_source_create(&window->node, 0);
	spec->width = list_length(vector_node_plan(&window->node)->custom_scan_tlist) -
		window->call_count;
	spec->types = vector_node_types(&window->node, spec->width);
	spec->keys = order_keys_create(&window->node, list_nth(private, WINDOW_PRIVATE_KEYS));
	spec->key_count = list_length(list_nth(private, WINDOW_PRIVATE_KEYS));
	spec->partition_key_count = intVal(list_nth(private, WINDOW_PRIVATE_PARTITION_KEYS));
	spec->start = list_nth_int(frame, WINDOW_FRAME_START);
	spec->start_offset = list_nth_int(frame, WINDOW_FRAME_START_OFFSET);
	spec->end = list_nth_int(frame, WINDOW_FRAME_END);
	spec->end_offset = list_nth_int(frame, WINDOW_FRAME_END_OFFSET);
	spec->rows_after = Max(Max(spec->start_offset, spec->end_offset), 0);
	spec->next_boundary = spec->end == FRAME_EDGE_PARTITION ? BOUNDARY_PARTITION :
		spec->end == FRAME_EDGE_PEERS ? BOUNDARY_PEERS : BOUNDARY_NONE;
	window->skips_rows = spec->start_offset > 0 || spec->end_offset < 0;
	if (spec->start == FRAME_EDGE_RANGE)
		set_up_range(window, list_nth(private, WINDOW_PRIVATE_RANGES), false);
	if (spec->end == FRAME_EDGE_RANGE)
		set_up_range(window, list_nth(private, WINDOW_PRIVATE_RANGES), true);
	/* PostgreSQL's node compares keys with these operators. */
	for (int i = 0; i < spec->key_count; i++)
	{
		const List *key = list_nth(list_nth(private, WINDOW_PRIVATE_KEYS), i);
		Oid			less = list_nth_oid(key, ORDER_KEY_OPERATOR);

		privilege_check_execute(get_opcode(get_equality_op_for_ordering_op(less, NULL)));
	}
}

static void
set_up_call(VectorWindow *window, WindowCall *call, const List *items, const List *args)
{
	WindowSpec *spec = &window->spec;
	ListCell   *cell;

	privilege_check_execute(list_nth_node(WindowFunc, items, WINDOW_CALL_FUNCTION)->winfnoid);
	call->kind = intVal(list_nth(items, WINDOW_CALL_KIND));
	call->parameter = intVal(list_nth(items, WINDOW_CALL_PARAMETER));
	if (call->kind >= WINDOW_COUNT)
	{
		call->aggregate = frame_aggregate_create(window->scope, items, args);
		foreach(cell, args)
			window->may_fail |= !IsA(lfirst(cell), Var) && !IsA(lfirst(cell), Const);
	}
	else if (call->kind >= WINDOW_LEAD)
	{
		call->value = vector_expr_compile(window->scope, linitial(args));
		if (list_length(args) > 2)
			call->fallback = vector_expr_compile(window->scope, lthird(args));
	}
	else if (call->kind >= WINDOW_PERCENT_RANK)
		spec->next_boundary = BOUNDARY_PARTITION;
	if (call->kind == WINDOW_LEAD)
	{
		spec->rows_before = Max(spec->rows_before, -call->parameter);
		spec->rows_after = Max(spec->rows_after, call->parameter);
	}
}

static void
window_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorWindow *window = (VectorWindow *) state;
	const List *private = vector_node_plan(&window->node)->custom_private;
	const List *functions = list_nth(private, WINDOW_PRIVATE_FUNCTIONS);

	vector_node_begin(&window->node, eflags);
	window->node.source = (BatchSource) {window_next, window_fetch, NULL, window_add_filter};
	window->node.is_streaming = true;
	window->scope = expr_scope_create(&state->ss, 0);
	window->call_count = list_length(functions);
	window->calls = palloc0_array(WindowCall, window->call_count);
	set_up_spec(window, private);
	for (int i = 0; i < window->call_count; i++)
		set_up_call(window, &window->calls[i], list_nth(functions, i),
					list_nth(vector_node_exprs(&window->node), i));
	window->context = AllocSetContextCreate(CurrentMemoryContext, "lake window",
											ALLOCSET_DEFAULT_SIZES);
}

static void
window_rescan(CustomScanState *state)
{
	VectorWindow *window = (VectorWindow *) state;

	stop_reading(window);
	window->is_done = false;
	batch_source_rewind(window->spec.input);
	vector_node_rescan(&window->node);
}

static void
window_end(CustomScanState *state)
{
	MemoryContextDelete(((VectorWindow *) state)->context);
	vector_node_end(state);
}

static void
window_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorNode *node = (VectorNode *) state;
	const WindowSpec *spec = &((VectorWindow *) state)->spec;

	order_keys_explain(node, "Partition Key", spec->keys, 0, spec->partition_key_count, ancestors,
					   es);
	order_keys_explain(node, "Order Key", spec->keys, spec->partition_key_count,
					   spec->key_count - spec->partition_key_count, ancestors, es);
	vector_node_explain(state, ancestors, es);
}

void
window_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_WINDOW_NAME,
		.BeginCustomScan = window_begin,
		.EndCustomScan = window_end,
		.ReScanCustomScan = window_rescan,
		.ExplainCustomScan = window_explain
	};

	vector_node_register(&methods, sizeof(VectorWindow));
}
