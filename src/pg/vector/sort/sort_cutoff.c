/*
 * Discarding the rows of a vector node that a Sort with a LIMIT above it would discard.
 *
 * We collect the sort keys of the rows that the node returns, and from time to time keep only the
 * first N.  The last of those is the cutoff.  A row that does not precede it is dropped before its
 * other columns are fetched.  If the first key comes from a lake scan on the probe side of joins,
 * that scan skips files and rows by the cutoff too.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "utils/memutils.h"

#include "kernel/sort/column_buffer.h"
#include "kernel/word_cache.h"
#include "pg/pushdown/evaluation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/join_node.h"
#include "pg/vector/sort/memory_sort.h"
#include "pg/vector/sort/sort_cutoff.h"

typedef struct SortCutoff
{
	RowFilter	filter;
	const SortState *sort;
	ExprScope  *scope;
	List	   *exprs;			/* compiled, for each key */
	List	   *fallible;		/* compiled outputs that could raise an error */
	OrderKey   *keys;
	const WordType **types;
	int			key_count;
	WordCache  *verdicts;		/* of test_first_key() */

	MemoryContext context;		/* for the buffer; NULL until it is needed */
	ColumnBuffer buffer;		/* row N - 1 is the cutoff, if there is one */
	TopNCutoff	cutoff;
} SortCutoff;

/* A CachedFunction that tells which values of the first key do not follow the cutoff's. */
static WordColumn
test_first_key(void *arg, const WordColumn *column, uint32 count, LakeArena *value_arena)
{
	SortCutoff *self = arg;
	Word		limit = self->buffer.columns[0].values[self->sort->bound - 1];
	bool		limit_is_null = self->cutoff.is_null;
	Word	   *passes = palloc_array(Word, count);

	for (uint32 i = 0; i < count; i++)
		passes[i] = order_key_apply(self->keys, column->values[i], word_is_null(column, i), limit,
									limit_is_null) <= 0;
	return (WordColumn) {passes, NULL, GENERATION_PERMANENT};
}

static int
compare_with_cutoff(SortCutoff *self, const WordColumn *keys, uint32 row)
{
	if (!self->cutoff.is_known)
		return -1;
	return order_keys_compare(self->keys, self->key_count, keys, row, self->buffer.columns,
							  self->sort->bound - 1);
}

static void
begin_buffer(SortCutoff *self)
{
	self->context = AllocSetContextCreate(GetMemoryChunkContext(self), "lake top-N keys",
										  ALLOCSET_DEFAULT_SIZES);
	lake_arena_exempt(lake_arena_of(self->context), SIZE_MAX);
	column_buffer_init(&self->buffer, lake_arena_of(self->context), self->types, self->key_count);
}

static void
add_keys(SortCutoff *self, const WordColumn *keys, const uint32 *rows, uint32 count)
{
	column_buffer_add(&self->buffer,
					  word_select_all(lake_current_arena(), keys, self->key_count, rows, count),
					  0, count);
}

/* Reduces the buffer to its first N rows, in order. */
static void
tighten(SortCutoff *self)
{
	uint32		bound = self->sort->bound;
	MemoryContext old_context = self->context;
	ColumnBuffer old = self->buffer;
	MemoryContext caller = MemoryContextSwitchTo(old_context);
	uint32	   *order = palloc_array(uint32, old.count);

	Assert(old.count >= bound);
	for (uint32 i = 0; i < old.count; i++)
		order[i] = i;
	memory_sort(self->keys, self->key_count, old.columns, order, old.count);
	begin_buffer(self);
	for (uint32 done = 0; done < bound; done += VECTOR_ROWS)
		add_keys(self, old.columns, order + done, Min(bound - done, VECTOR_ROWS));

	MemoryContextSwitchTo(self->context);
	self->cutoff.is_known = true;
	self->cutoff.is_null = word_is_null(&self->buffer.columns[0], bound - 1);
	self->cutoff.value = vector_type_datum(self->keys[0].type,
										   self->buffer.columns[0].values[bound - 1]);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(old_context);
	word_cache_clear(self->verdicts);
}

/* Sets passes[positions[i]] for those of count rows of keys that the Sort may need. */
static void
admit_rows(SortCutoff *self, const WordColumn *keys, const uint32 *positions, uint32 count,
		   Word *passes)
{
	uint32	   *rows = palloc_array(uint32, count);
	uint32		found = 0;

	for (uint32 i = 0; i < count; i++)
	{
		rows[found] = i;
		passes[positions[i]] = compare_with_cutoff(self, keys, i) < 0;
		found += passes[positions[i]];
	}
	if (self->context == NULL)
		begin_buffer(self);
	/* If the keys are too large, the cutoff stays where it is. */
	if (found == 0 || column_buffer_size(&self->buffer) > (Size) work_mem * 1024)
		return;
	add_keys(self, keys, rows, found);
	if (self->buffer.count < 2 * self->sort->bound)
		return;
	tighten(self);
	/* The new cutoff can be one of these rows, so its ties must stay. */
	for (uint32 i = 0; i < found; i++)
		passes[positions[rows[i]]] = compare_with_cutoff(self, keys, rows[i]) <= 0;
}

/* EXPLAIN must not attribute the rows to the node's own quals, as our caller will. */
static void
count_removed(SortCutoff *self, const Word *passes, uint32 count)
{
	int			removed = 0;

	for (uint32 i = 0; i < count; i++)
		removed += !passes[i];
	self->filter.removed += removed;
	InstrCountFiltered1(self->scope->node, -removed);
}

static WordColumn
eval_cutoff(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	SortCutoff *self = (SortCutoff *) expr;
	LakeArena  *arena = lake_current_arena();
	Word	   *passes = palloc0_array(Word, count);
	WordColumn *keys = palloc_array(WordColumn, self->key_count);
	const uint32 *positions = word_all_rows();
	uint32		total = count;

	if (!self->sort->bounded || self->sort->bound < 1 || self->sort->bound > TOP_N_MAX_LIMIT)
	{
		for (uint32 i = 0; i < count; i++)
			passes[i] = true;
		return (WordColumn) {passes, NULL, GENERATION_PERMANENT};
	}
	/* A row's error must be raised even if we drop the row. */
	foreach_ptr(VectorExpr, output, self->fallible)
	{
		if (!attempt->is_abandoned)
			output->eval(output, source, rows, count, attempt);
	}
	for (int i = 0; i < self->key_count && count > 0 && !attempt->is_abandoned; i++)
	{
		VectorExpr *key = list_nth(self->exprs, i);

		keys[i] = key->eval(key, source, rows, count, attempt);
		if (i == 0 && self->cutoff.is_known && !attempt->is_abandoned)
		{
			uint32	   *kept = palloc_array(uint32, count);
			WordColumn	verdicts = self->keys[0].kind <= ORDER_DECIMAL ?
				test_first_key(self, keys, count, arena) :
				word_cache_apply(self->verdicts, arena, keys, count);

			count = word_true_rows(&verdicts, word_all_rows(), count, kept);
			keys[0] = word_select(arena, &keys[0], kept, count);
			rows = word_select_rows(arena, rows, kept, count);
			positions = kept;
		}
		batch_attempt_charge_copy(attempt, self->types[i], &keys[i], count);
	}
	if (count > 0 && !attempt->is_abandoned)
		admit_rows(self, keys, positions, count, passes);
	if (self->scope->node->ps.instrument != NULL && !attempt->is_abandoned)
		count_removed(self, passes, total);
	return (WordColumn) {passes, NULL, GENERATION_PERMANENT};
}

static void
rewind_cutoff(RowFilter *filter)
{
	SortCutoff *self = (SortCutoff *) filter;

	if (self->context != NULL)
		MemoryContextDelete(self->context);
	self->context = NULL;
	self->cutoff.is_known = false;
	expr_scope_rewind(self->scope);
}

/* ---- setup ---- */

/* exprs are the Sort's keys, in terms of the node's scan tuple. */
static SortCutoff *
create_cutoff(const SortState *sort, VectorNode *node, const List *exprs)
{
	const Sort *plan = (const Sort *) sort->ss.ps.plan;
	SortCutoff *self = palloc0(sizeof *self);

	self->filter.qual.eval = eval_cutoff;
	self->filter.rewind = rewind_cutoff;
	self->sort = sort;
	self->scope = expr_scope_create(&node->state.ss, 0);
	self->exprs = vector_expr_compile_list(self->scope, exprs);
	self->key_count = plan->numCols;
	self->keys = palloc0_array(OrderKey, plan->numCols);
	self->types = palloc_array(const WordType *, plan->numCols);
	for (int i = 0; i < plan->numCols; i++)
	{
		order_key_init(&self->keys[i], i, exprType(list_nth(exprs, i)), plan->sortOperators[i],
					   plan->collations[i], plan->nullsFirst[i]);
		self->types[i] = &self->keys[i].type->words;
	}
	self->cutoff.type = self->keys[0].type->base;
	self->verdicts = word_cache_create(lake_current_arena(), 1, test_first_key, self);
	return self;
}

static Expr *
output_expr(const VectorNode *node, AttrNumber column)
{
	return get_tle_by_resno(node->state.ss.ps.plan->targetlist, column)->expr;
}

/* Does the node compute its quals and target list in batches? */
static bool
is_vectorized(const VectorNode *node)
{
	List	   *exprs = list_make2(node->state.ss.ps.plan->targetlist, vector_node_quals(node));
	Node	   *is_stable = vector_node_private(node, VECTOR_PRIVATE_STABLE_SUBPLANS);

	return vector_expr_is_supported((Node *) exprs, boolVal(is_stable));
}

/* Follows an output column of a plan through the probe sides of joins. */
static void
link_probe_scans(PlanState *plan, AttrNumber column, const ScanTopN *order)
{
	VectorNode *node;

	while ((node = vector_node_cast(plan)) != NULL)
	{
		const Var  *key = (const Var *) output_expr(node, column);
		List	   *exprs = list_make2(plan->plan->targetlist,
									   vector_node_plan(node)->custom_exprs);

		if (!IsA(key, Var) || !evaluation_can_skip(exprs, NULL))
			return;
		column = key->varattno;
		if ((plan = join_node_probe_plan(node, column - 1)) == NULL)
			return;
	}
	sort_link_column(plan, column, order);
}

void
sort_cutoff_link(const ScanTopN *order)
{
	const Sort *plan = (const Sort *) order->sort->ss.ps.plan;
	VectorNode *node = vector_node_cast(outerPlanState(order->sort));
	ScanTopN	scan_order = *order;
	List	   *exprs = NIL;
	List	   *fallible = NIL;
	SortCutoff *self;

	/*
	 * A worker does not see the Limit.  Its leader must link the same scans,
	 * since that changes the order of their files.
	 */
	if (node == NULL || !is_vectorized(node) ||
		!(order->is_limited || IsParallelWorker() ||
		  node->state.ss.ps.state->es_plannedstmt->parallelModeNeeded))
		return;
	for (int i = 0; i < plan->numCols; i++)
		exprs = lappend(exprs, output_expr(node, plan->sortColIdx[i]));
	/* The quals and the first key are computed for every row in any case. */
	foreach_ptr(TargetEntry, entry, node->state.ss.ps.plan->targetlist)
	{
		if (!evaluation_can_skip(list_make1(entry), linitial(exprs)))
			fallible = lappend(fallible, entry->expr);
	}
	/* A subplan must not be run through two expression states. */
	if (!vector_expr_is_supported((Node *) list_make2(exprs, fallible), false))
		return;
	self = create_cutoff(order->sort, node, exprs);
	self->fallible = vector_expr_compile_list(self->scope, fallible);
	node->row_filter = &self->filter;
	scan_order.cutoff = &self->cutoff;
	link_probe_scans(&node->state.ss.ps, plan->sortColIdx[0], &scan_order);
}
