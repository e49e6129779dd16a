/*
 * Discarding groups under ORDER BY with LIMIT.
 *
 * A heap has the sort keys of the best groups so far.  Only a group that enters it is
 * returned, so few of them are finalized and become rows.  The sort above the node
 * then makes the actual choice.
 */
#include "postgres.h"

#include "lib/binaryheap.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/datum.h"
#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/top_groups.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/sort/order_key.h"

/* If the keys in the heap are larger than this, all further groups are accepted. */
#define MAX_HEAP_BYTES ((Size) 8 << 20)

typedef struct SortValue
{
	Word		word;
	bool		is_null;
} SortValue;

typedef struct TopGroups
{
	VectorExpr	expr;
	ExprScope  *scope;
	VectorExpr **exprs;			/* of the keys */
	OrderKey   *keys;
	int			key_count;
	int			bound;
	MemoryContext context;		/* for the heap and its entries */
	binaryheap *heap;			/* of SortValue arrays, with the worst on top */
} TopGroups;

static inline int
compare_values(OrderKey *key, SortValue a, SortValue b)
{
	return order_key_apply(key, a.word, a.is_null, b.word, b.is_null);
}

static int
compare_entries(Datum a, Datum b, void *arg)
{
	TopGroups  *self = arg;
	int			order = 0;

	for (int i = 0; i < self->key_count && order == 0; i++)
		order = compare_values(&self->keys[i], ((SortValue *) DatumGetPointer(a))[i],
							   ((SortValue *) DatumGetPointer(b))[i]);
	return order;
}

/* Adds a copy of an entry to the heap, if it belongs there. */
static bool
offer_entry(TopGroups *self, const SortValue *entry)
{
	bool		is_full = self->heap->bh_size == self->bound;
	SortValue   *copy;
	MemoryContext caller;

	CHECK_FOR_INTERRUPTS();
	if (is_full && compare_entries(PointerGetDatum(entry), binaryheap_first(self->heap), self) >= 0)
		return false;
	copy = is_full ? (SortValue *) DatumGetPointer(binaryheap_first(self->heap)) :
		MemoryContextAlloc(self->context, sizeof *copy * self->key_count);
	caller = MemoryContextSwitchTo(self->context);
	for (int i = 0; i < self->key_count; i++)
	{
		const VectorType *type = self->keys[i].type;

		if (is_full && !copy[i].is_null && vector_type_is_pointer(type, copy[i].word))
			pfree(word_to_pointer(copy[i].word));
		copy[i] = entry[i];
		if (!copy[i].is_null && vector_type_is_pointer(type, copy[i].word))
			copy[i].word = (Word) datumCopy((Datum) copy[i].word, false, type->length);
	}
	MemoryContextSwitchTo(caller);
	if (is_full)
		binaryheap_replace_first(self->heap, PointerGetDatum(copy));
	else
		binaryheap_add(self->heap, PointerGetDatum(copy));
	return true;
}

/* Returns the rows that their first key does not rule out, and updates *count. */
static const uint32 *
find_candidates(TopGroups *self, const WordColumn *column, uint32 *count)
{
	uint32	   *rows = palloc(*count * sizeof *rows);
	uint32		found = 0;
	SortValue	worst;

	if (self->heap->bh_size < self->bound)
		return word_all_rows();
	worst = *(SortValue *) DatumGetPointer(binaryheap_first(self->heap));
	for (uint32 i = 0; i < *count; i++)
	{
		SortValue	value = {column->values[i], word_is_null(column, i)};

		rows[found] = i;
		found += (value.word == worst.word && value.is_null == worst.is_null ? 0 :
				  compare_values(self->keys, value, worst)) < (self->key_count > 1);
	}
	*count = found;
	return rows;
}

static WordColumn
eval_top_groups(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
				BatchAttempt *attempt)
{
	TopGroups  *self = (TopGroups *) expr;
	WordColumn *columns = palloc(sizeof *columns * self->key_count);
	SortValue   *entry = palloc(sizeof *entry * self->key_count);
	Word	   *accepted = palloc0(count * sizeof *accepted);
	WordColumn	result = {accepted, NULL, GENERATION_PERMANENT};
	int			rejected = count;
	const uint32 *candidates;

	if (self->heap == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(self->context);

		self->heap = binaryheap_allocate(self->bound, compare_entries, self);
		MemoryContextSwitchTo(caller);
	}
	columns[0] = self->exprs[0]->eval(self->exprs[0], source, rows, count, attempt);
	if (attempt->is_abandoned)
		return result;
	candidates = find_candidates(self, columns, &count);
	columns[0] = word_select(lake_current_arena(), columns, candidates, count);
	rows = word_select_rows(lake_current_arena(), rows, candidates, count);
	for (int i = 1; i < self->key_count && count > 0; i++)
		columns[i] = self->exprs[i]->eval(self->exprs[i], source, rows, count, attempt);
	if (attempt->is_abandoned)
		return result;
	for (uint32 row = 0; row < count; row++)
	{
		for (int i = 0; i < self->key_count; i++)
			entry[i] = (SortValue) {columns[i].values[row], word_is_null(&columns[i], row)};
		accepted[candidates[row]] = self->context->mem_allocated > MAX_HEAP_BYTES ||
			offer_entry(self, entry);
		rejected -= accepted[candidates[row]];
	}
	/* "Rows Removed by Filter" is about HAVING alone. */
	InstrCountFiltered1(self->scope->node, -rejected);
	return result;
}

VectorExpr *
top_groups_create(ExprScope *scope, const List *keys, const List *clauses, int bound)
{
	TopGroups  *self = palloc(sizeof *self);

	*self = (TopGroups) {{eval_top_groups}, scope, NULL, NULL, list_length(keys), bound};
	self->exprs = palloc(sizeof *self->exprs * self->key_count);
	self->keys = palloc0(sizeof *self->keys * self->key_count);
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake top groups",
										  ALLOCSET_SMALL_MINSIZE, ALLOCSET_SMALL_INITSIZE,
										  MAX_HEAP_BYTES / 16);
	for (int i = 0; i < self->key_count; i++)
	{
		const SortGroupClause *clause = list_nth_node(SortGroupClause, clauses, i);
		Node	   *expr = list_nth(keys, i);

		self->exprs[i] = vector_expr_compile(scope, (Expr *) expr);
		order_key_init(&self->keys[i], i, exprType(expr), clause->sortop, exprCollation(expr),
					   clause->nulls_first);
	}
	return &self->expr;
}

void
top_groups_rewind(VectorExpr *qual)
{
	MemoryContextReset(((TopGroups *) qual)->context);
	((TopGroups *) qual)->heap = NULL;
}

int64
top_groups_min_count(const VectorExpr *qual)
{
	const TopGroups *self = (const TopGroups *) qual;
	const SortValue *worst;

	if (self->heap == NULL || self->heap->bh_size < self->bound ||
		self->keys[0].kind != ORDER_INTEGER || !self->keys[0].support.ssup_reverse)
		return 0;
	worst = (const SortValue *) DatumGetPointer(binaryheap_first(self->heap));
	/* Only further keys can decide a tie in favor of a new group. */
	return worst->word + (self->key_count == 1);
}
