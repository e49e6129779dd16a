/*
 * The running threshold of ORDER BY ... LIMIT, min and max.
 *
 * The values form a binary heap whose root is the one that sorts last.  Leaving
 * a value out is always safe, because the threshold then excludes fewer rows.
 */
#include <math.h>
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "compute/predicate.h"
#include "compute/predicate_term.h"
#include "compute/top_n.h"
#include "runtime/interrupts.h"
#include "types/batch.h"

/* A string is left out if "limit" strings of its length would exceed this. */
#define MAX_BYTES ((size_t) 16 << 20)

struct TopN
{
	LakeArena  *arena;			/* holds the heap and its bytes */
	TopNOrder	order;
	bool		keeps_ties;
	bool		is_final;
	uint32_t	limit;
	uint32_t	count;
	LakeValue  *heap;			/* allocated on first use */
	/* Workspace for top_n_filter(). */
	uint32_t	passed[BATCH_MAX_ROWS];
	LakeInt128	gathered[BATCH_MAX_ROWS];
};

/* Returns a negative result if a sorts before b, and a positive one if after. */
static int
compare(const TopNOrder *order, const LakeValue *a, const LakeValue *b)
{
	if (a->is_null || b->is_null)
		return order->nulls_first ? b->is_null - a->is_null : a->is_null - b->is_null;
	return order->descending ? lake_value_compare(order->type, b, a) :
		lake_value_compare(order->type, a, b);
}

/* ---- files and row groups ---- */

/* As in predicate_may_match(), inverted bounds are ignored. */
static bool
has_reliable_bounds(const LakeType *type, const LakeBounds *bounds)
{
	return !bounds->has_lower || !bounds->has_upper ||
		lake_value_compare(type, &bounds->lower, &bounds->upper) <= 0;
}

void
top_n_best(const TopNOrder *order, const LakeBounds *bounds, TopNBest *best)
{
	bool		is_all_null = bounds->null_count >= 0 && bounds->null_count == bounds->value_count;

	best->is_known = true;
	if (is_all_null || (order->nulls_first && bounds->null_count != 0))
		best->value = (LakeValue) {.is_null = true};
	else if (order->descending && value_form(order->type) == VALUE_FLOAT && bounds->nan_count != 0)
		best->value = (LakeValue) {.d = (double) NAN};
	else
	{
		best->is_known = has_reliable_bounds(order->type, bounds) &&
			(order->descending ? bounds->has_upper : bounds->has_lower);
		best->value = order->descending ? bounds->upper : bounds->lower;
		best->value.is_null = false;
	}
}

int
top_n_compare(const TopNOrder *order, const TopNBest *a, const TopNBest *b)
{
	return a->is_known && b->is_known ? compare(order, &a->value, &b->value) :
		a->is_known - b->is_known;
}

/* The argument of top_n_sort(), for its comparator */
static const TopNOrder *sort_order;

static int
compare_best(const void *left, const void *right)
{
	const TopNBest *a = left;
	const TopNBest *b = right;
	int			result = top_n_compare(sort_order, a, b);

	return result != 0 ? result : a->index - b->index;
}

void
top_n_sort(const TopNOrder *order, TopNBest *items, int count)
{
	sort_order = order;
	lake_sort(items, (size_t) count, sizeof *items, compare_best);
}

/* ---- the heap ---- */

TopN *
top_n_create(LakeArena *arena, const TopNOrder *order, uint32_t limit, bool keeps_ties)
{
	TopN	   *top = lake_alloc_raw(arena, sizeof *top);

	top->arena = lake_arena_create(arena, "top-N values");
	top->order = *order;
	top->keeps_ties = keeps_ties;
	top_n_reset(top, limit);
	return top;
}

const TopNOrder *
top_n_order(const TopN *top)
{
	return &top->order;
}

uint32_t
top_n_limit(const TopN *top)
{
	return top->limit;
}

void
top_n_reset(TopN *top, uint32_t limit)
{
	lake_arena_reset(top->arena);
	top->heap = NULL;
	top->count = 0;
	top->limit = limit;
	top->is_final = false;
}

void
top_n_finish(TopN *top)
{
	top->is_final = true;
}

bool
top_n_is_final(const TopN *top)
{
	return top->is_final;
}

const LakeValue *
top_n_threshold(const TopN *top)
{
	return top->count > 0 && top->count == top->limit ? &top->heap[0] : NULL;
}

static void
append(TopN *top, const LakeValue *value)
{
	uint32_t	at = top->count;

	if (top->heap == NULL)
		top->heap = lake_alloc_raw(top->arena, top->limit * sizeof *top->heap);
	for (; at > 0 && compare(&top->order, &top->heap[(at - 1) / 2], value) < 0; at = (at - 1) / 2)
		top->heap[at] = top->heap[(at - 1) / 2];
	top->heap[at] = *value;
	top->count++;
}

static void
replace_root(TopN *top, const LakeValue *value)
{
	LakeValue  *heap = top->heap;
	uint32_t	at = 0;

	if (!heap[0].is_null && lake_type_has_bytes(top->order.type))
		lake_free(top->arena, (void *) heap[0].bytes.data);
	for (uint32_t child = 1; child < top->count; child = 2 * at + 1)
	{
		if (child + 1 < top->count && compare(&top->order, &heap[child + 1], &heap[child]) > 0)
			child++;
		if (compare(&top->order, &heap[child], value) <= 0)
			break;
		heap[at] = heap[child];
		at = child;
	}
	heap[at] = *value;
}

void
top_n_add(TopN *top, const LakeValue *value)
{
	const LakeValue *threshold = top_n_threshold(top);
	LakeValue	copy = *value;

	if (top->limit == 0 || top->is_final ||
		(threshold != NULL && compare(&top->order, value, threshold) >= 0))
		return;
	if (!value->is_null && lake_type_has_bytes(top->order.type))
	{
		if (top->limit > 1 && value->bytes.len > MAX_BYTES / top->limit)
			return;
		copy.bytes = bytes_copy(top->arena, value->bytes);
	}
	if (threshold == NULL)
		append(top, &copy);
	else
		replace_root(top, &copy);
}

static void
add_row(TopN *top, const LakeVector *vector, uint32_t row)
{
	LakeValue	value = {.is_null = true};

	if (!vector_is_null(vector, row))
		lake_value_from_slot(top->order.type, vector_value(vector, row), &value);
	if (!value.is_null && lake_type_has_bytes(top->order.type))
		lake_check_long_value(value.bytes.len);
	top_n_add(top, &value);
}

void
top_n_add_rows(TopN *top, const LakeVector *vector, const uint32_t *selection, uint32_t count)
{
	/* In sorted data, the best values are at one end or the other. */
	for (uint32_t i = 0; i < count; i++)
		add_row(top, vector, selection[i % 2 == 0 ? i / 2 : count - 1 - i / 2]);
}

/* ---- filtering ---- */

bool
top_n_may_qualify(const TopN *top, const TopNBest *best)
{
	const LakeValue *threshold = top_n_threshold(top);

	return threshold == NULL || !best->is_known ||
		compare(&top->order, &best->value, threshold) < (top->keeps_ties ? 1 : 0);
}

/* Keeps the elements of an array of values that pass a non-NULL threshold. */
static uint32_t
filter_values(TopN *top, VectorLayout layout, const void *values, uint32_t *selection,
			  uint32_t count)
{
	Predicate	leaf = {.type = top->order.type, .value_count = 1, .values = &top->heap[0]};
	PredicateTerm term;

	if (top->order.descending)
		leaf.op = top->keeps_ties ? PREDICATE_GE : PREDICATE_GT;
	else
		leaf.op = top->keeps_ties ? PREDICATE_LE : PREDICATE_LT;
	predicate_term_init(&term, top->arena, &leaf, layout);
	return term.filter(&term, values, selection, count);
}

#define GATHER(width) \
	for (uint32_t i = 0; i < count; i++) \
	{ \
		uint32_t	row = selection[i]; \
		if (vector_is_null(vector, row)) \
			continue; \
		memcpy((char *) top->gathered + i * (size_t) (width), \
			   from + (codes != NULL ? codes[row] : row) * (size_t) (width), width); \
		top->passed[found++] = i; \
	}

/*
 * Copies the values of the selected rows to the same indexes of top->gathered.
 * Lists the indexes of non-NULL ones in top->passed, and returns their number.
 */
static uint32_t
gather(TopN *top, const LakeVector *vector, const uint32_t *selection, uint32_t count)
{
	const char *from = vector->dict != NULL ? vector->dict->values : vector->values;
	const uint32_t *codes = vector->dict != NULL ? vector->codes : NULL;
	uint32_t	found = 0;

	switch (vector_layout_width(vector->layout))
	{
		case 1:
			GATHER(1);
			break;
		case 4:
			GATHER(4);
			break;
		case 8:
			GATHER(8);
			break;
		default:
			GATHER(16);
			break;
	}
	return found;
}

uint32_t
top_n_filter(TopN *top, const LakeVector *vector, uint32_t *selection, uint32_t count)
{
	static const TopNBest null = {.is_known = true,.value.is_null = true};
	const LakeValue *threshold = top_n_threshold(top);
	uint32_t	passed;
	uint32_t	next = 0;
	uint32_t	kept = 0;

	if (threshold == NULL)
		return count;
	/* The filters compare a whole batch without checking for interrupts. */
	if (!threshold->is_null && lake_type_has_bytes(top->order.type) &&
		threshold->bytes.len > LAKE_SHORT_VALUE)
		return count;
	if (!threshold->is_null && vector->nulls == NULL && vector->dict == NULL)
		return filter_values(top, vector->layout, vector->values, selection, count);
	passed = gather(top, vector, selection, count);
	if (!threshold->is_null)
		passed = filter_values(top, vector->layout, top->gathered, top->passed, passed);
	else if (top->order.nulls_first)
		passed = 0;
	if (vector->nulls == NULL || !top_n_may_qualify(top, &null))
	{
		for (uint32_t i = 0; i < passed; i++)
			selection[i] = selection[top->passed[i]];
		return passed;
	}
	for (uint32_t i = 0; i < count; i++)
	{
		bool		has_passed = next < passed && top->passed[next] == i;

		next += has_passed;
		if (has_passed || vector->nulls[selection[i]] != 0)
			selection[kept++] = selection[i];
	}
	return kept;
}
