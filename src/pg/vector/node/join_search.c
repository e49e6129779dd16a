/*
 * Searching the table of a vector join by ranges or by the arms of an OR.
 *
 * This computes the words for a JoinIndex.  The index is only an optimization, since the
 * join quals include the search conditions.  Its words can therefore be rounded.  And if an
 * operand raises an error, which the quals might never reach, we do without the index.
 */
#include "postgres.h"

#include <math.h>

#include "catalog/pg_type.h"
#include "common/int.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "kernel/arithmetic.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/join_search.h"

#define PROBE_OPERAND 0
#define BUILD_OPERAND 1

/* Indexing a record and searching for a row cost about as much as testing this many pairs. */
#define PAIRS_PER_RECORD	8
#define PAIRS_PER_SEARCH	3

/* No time zone is this far from UTC. */
#define MAX_ZONE_USECS (7 * USECS_PER_DAY)

typedef struct Operand
{
	VectorExpr *expr;
	const VectorType *type;
	bool		matches_null;	/* of IS NOT DISTINCT FROM */

	/* For a range, the word is (value * factor + addend) ^ mask. */
	int64		factor;
	int64		addend;
	Word		mask;
} Operand;

struct JoinSearch
{
	BatchSource source;			/* the join's columns, for the operands */
	VectorJoin *join;
	JoinIndexKind kind;
	List	   *columns[2];		/* by side and index column: lists of Operands */
	bool		may_stop;

	MemoryContext context;		/* for the index */
	JoinIndex  *index;
	bool		has_failed;		/* to index the current table */
	uint64		probed_rows;	/* of the current table */
};

/* ---- setup ---- */

/* Tells how to make an operand of an inequality comparable with the other as an integer. */
static void
set_up_bound(Operand *operand, const OpExpr *clause, int side, int column)
{
	Oid			type = operand->type->base;
	Oid			other = getBaseType(exprType(list_nth(clause->args, 1 - side)));
	bool		probe_is_less = get_opname(clause->opno)[0] == '<';

	operand->factor = type == DATEOID && other != DATEOID ? USECS_PER_DAY : 1;
	if (other == TIMESTAMPTZOID && type != other)
		operand->addend = probe_is_less == (side == PROBE_OPERAND) ?
			-MAX_ZONE_USECS : MAX_ZONE_USECS;
	operand->mask = probe_is_less == (column == 0) ? -1 : 0;
}

static Operand *
create_operand(JoinSearch *self, Expr *condition, int side, int column)
{
	Operand    *operand = palloc0(sizeof *operand);
	OpExpr	   *clause;
	Oid			type;

	operand->matches_null = is_notclause(condition);
	clause = (OpExpr *) (operand->matches_null ? get_notclausearg(condition) : condition);
	type = exprType(list_nth(clause->args, side));
	operand->expr = vector_expr_compile(self->join->scope, list_nth(clause->args, side));
	operand->type = self->kind == JOIN_INDEX_RANGE ? vector_type_create(type) :
		vector_type_create_key(type, clause->opno, clause->inputcollid);
	if (self->kind == JOIN_INDEX_RANGE)
		set_up_bound(operand, clause, side, column);
	return operand;
}

/* Columns can run any code, so they need an ordinary attempt. */
static WordColumn
fetch_column(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	JoinSearch *self = (JoinSearch *) source;
	BatchAttempt ordinary = batch_attempt_begin(false, self->may_stop);
	BatchSource *join = &self->join->node.source;
	WordColumn	result = join->fetch(join, column, rows, count, &ordinary);

	attempt->is_abandoned |= ordinary.is_abandoned;
	return result;
}

JoinSearch *
join_search_create(VectorJoin *join, const List *conditions)
{
	JoinSearch *self;

	if (conditions == NIL)
		return NULL;
	self = palloc0(sizeof *self);
	self->source.fetch = fetch_column;
	self->join = join;
	self->kind = IsA(linitial(conditions), List) ? JOIN_INDEX_ANY_HASH : JOIN_INDEX_RANGE;
	for (int side = 0; side < lengthof(self->columns); side++)
	{
		for (int i = 0; i < list_length(conditions); i++)
		{
			Node	   *item = list_nth(conditions, i);
			List	   *clauses = IsA(item, List) ? (List *) item : list_make1(item);
			List	   *operands = NIL;
			ListCell   *cell;

			foreach(cell, clauses)
				operands = lappend(operands, create_operand(self, lfirst(cell), side, i));
			self->columns[side] = lappend(self->columns[side], operands);
		}
	}
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake join index",
										  ALLOCSET_DEFAULT_SIZES);
	return self;
}

/* ---- computing the words ---- */

/* Returns a float or numeric as a double.  Correct rounding preserves their order. */
static double
approximate(const VectorType *type, Word word)
{
	Word		result;

	if (type->kind != DATUM_NUMERIC)
		return type->base == FLOAT4OID ? DatumGetFloat4((Datum) word) : word_to_double(word);
	if (kernel_find(KERNEL_DOUBLE, KERNEL_FROM_DECIMAL) (&word, &word, &result, 1) == 1)
		return word_to_double(result);
	CHECK_FOR_INTERRUPTS();
	return DatumGetFloat8(DirectFunctionCall1(numeric_float8_no_overflow,
											  vector_type_datum(type, word)));
}

static Word
bound_word(const Operand *operand, Word word)
{
	int64		result;

	if (operand->type->kind > DATUM_INT64)
	{
		double		value = approximate(operand->type, word);

		/* NaN is the greatest value, and the zeros are equal. */
		result = isnan(value) ? PG_INT64_MAX : word_from_double(fabs(value));
		return value < 0 ? -result : result;
	}
	if (pg_mul_s64_overflow(word, operand->factor, &result) ||
		pg_add_s64_overflow(result, operand->addend, &result))
		return word < 0 ? PG_INT64_MIN : PG_INT64_MAX;
	return result;
}

/* Computes a column of the index from its operands. */
static WordColumn
compute_column(JoinSearch *self, const List *operands, uint32 count, BatchAttempt *attempt)
{
	int			width = list_length(operands);
	WordColumn *values = palloc(sizeof *values * width);
	const WordType **types = palloc(sizeof *types * width);
	Word	   *words = palloc(count * sizeof *words);
	bool	   *nulls = palloc0(count);

	for (int i = 0; i < width && !attempt->is_abandoned; i++)
	{
		const Operand *operand = list_nth(operands, i);

		types[i] = &operand->type->words;
		values[i] = operand->expr->eval(operand->expr, &self->source, word_all_rows(), count,
										attempt);
		for (uint32 row = 0; values[i].nulls != NULL && !operand->matches_null && row < count;
			 row++)
			nulls[row] |= values[i].nulls[row];
	}
	if (attempt->is_abandoned)
		return word_null_column();
	if (self->kind == JOIN_INDEX_ANY_HASH)
		word_hash_rows(types, values, width, count, (uint64 *) words);
	for (uint32 row = 0; self->kind == JOIN_INDEX_RANGE && row < count; row++)
	{
		const Operand *operand = linitial(operands);

		words[row] = nulls[row] ? 0 : bound_word(operand, values->values[row]) ^ operand->mask;
	}
	return (WordColumn) {words, nulls, GENERATION_PERMANENT};
}

/* Computes the columns for one side of count rows of the join's batch, or returns NULL. */
static WordColumn *
compute_columns(JoinSearch *self, int side, uint32 count)
{
	WordColumn *columns = palloc(sizeof *columns * list_length(self->columns[side]));
	BatchAttempt attempt = batch_attempt_begin(false, true);

	attempt.holds_only_memory = true;
	self->join->has_probe_rows = side == PROBE_OPERAND;
	self->join->has_build_rows = side == BUILD_OPERAND;
	for (int i = 0; i < list_length(self->columns[side]); i++)
		columns[i] = compute_column(self, list_nth(self->columns[side], i), count, &attempt);
	return attempt.is_abandoned ? NULL : columns;
}

/* ---- the index ---- */

Size
join_search_size(const VectorJoin *join)
{
	const JoinSearch *self = join->search;

	return self == NULL ? 0 : join->table->keys.records.count *
		join_index_record_size(self->kind, list_length(self->columns[BUILD_OPERAND]));
}

void
join_search_reset(VectorJoin *join)
{
	JoinSearch *self = join->search;

	if (self == NULL)
		return;
	MemoryContextReset(self->context);
	self->index = NULL;
	self->has_failed = false;
	self->probed_rows = join->rejected_pairs = 0;
}

/* The pairs that the quals have rejected, and those of this batch, must pay for the index. */
static bool
wants_index(const JoinSearch *self)
{
	const VectorJoin *join = self->join;
	uint64		records = join->table->keys.records.count;
	uint64		pairs = join->rejected_pairs +
		join->matches.count * records / join->table->chain_count;

	return pairs > records * PAIRS_PER_RECORD + self->probed_rows * PAIRS_PER_SEARCH;
}

/* Returns NULL if the words of some record cannot be computed. */
static JoinIndex *
build_index(JoinSearch *self)
{
	VectorJoin *join = self->join;
	uint32		total = join->table->keys.records.count;
	LakeArena  *arena = lake_arena_of(self->context);
	BatchMemory memory;
	JoinIndex  *index;

	lake_arena_exempt(arena, SIZE_MAX);
	index = join_index_create(arena, self->kind, list_length(self->columns[BUILD_OPERAND]),
							  join_table_chains(join->table, arena), total);
	batch_memory_init(&memory);
	for (uint32 first = 0, count; first < total && index != NULL; first += count)
	{
		MemoryContext caller = batch_memory_begin(&memory);
		const WordColumn *columns;

		count = Min(total - first, memory.limit);
		for (uint32 i = 0; i < count; i++)
			join->build_rows[i] = first + i;
		columns = compute_columns(self, BUILD_OPERAND, count);
		if (columns != NULL)
			join_index_add(index, columns, count);
		else
			index = NULL;
		MemoryContextSwitchTo(caller);
	}
	batch_memory_release(&memory);
	join->node.peak_memory = Max(join->node.peak_memory,
								 join_table_size(join->table) + join_search_size(join));
	return index;
}

void
join_search_narrow(VectorJoin *join, bool may_stop)
{
	JoinSearch *self = join->search;
	JoinProbe  *matches = &join->matches;
	const WordColumn *columns;

	if (self == NULL || matches->count == 0)
		return;
	self->may_stop = may_stop;
	self->probed_rows += matches->count;
	if (self->index == NULL && !self->has_failed && wants_index(self))
		self->has_failed = (self->index = build_index(self)) == NULL;
	if (self->index == NULL)
		return;
	memcpy(join->probe_rows, matches->rows, matches->count * sizeof *matches->rows);
	columns = compute_columns(self, PROBE_OPERAND, matches->count);
	if (columns != NULL)
		join_probe_narrow(matches, self->index, columns);
}
