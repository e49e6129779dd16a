/*
 * Vector expressions that compare their arguments to choose a result: GREATEST, LEAST and NULLIF.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/float.h"
#include "utils/fmgrprotos.h"

#include "pg/util/compat.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_choice.h"
#include "pg/vector/expr/vector_type.h"

typedef struct ExtremeExpr
{
	VectorExpr	expr;
	List	   *args;
	DatumKind	kind;
	bool		is_least;
} ExtremeExpr;

static pg_attribute_always_inline bool
is_less(DatumKind kind, Word a, Word b)
{
	if (kind == DATUM_DOUBLE)
		return float8_lt(word_to_double(a), word_to_double(b));
	if (kind != DATUM_NUMERIC || packed_align(&a, &b))
		return a < b;
	return DatumGetBool(DirectFunctionCall2(numeric_lt, numeric_word_to_datum(a),
											numeric_word_to_datum(b)));
}

/* NULLs are ignored.  Of equal values, such as 1.0 and 1.00, PostgreSQL returns the first. */
static WordColumn
eval_extreme(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	const ExtremeExpr self = *(ExtremeExpr *) expr;
	Word	   *values = palloc0(count * sizeof *values);
	bool	   *nulls = memset(palloc(count), true, count);
	WordColumn	result = {values, nulls, GENERATION_PERMANENT};

	check_stack_depth();
	foreach_ptr(VectorExpr, arg, self.args)
	{
		WordColumn	column = arg->eval(arg, source, rows, count, attempt);
		const Word *lower = self.is_least ? column.values : values;
		const Word *upper = self.is_least ? values : column.values;

		if (attempt->is_abandoned)
			return word_null_column();
		for (uint32 i = 0; i < count; i++)
		{
			if (word_is_null(&column, i))
				continue;
			if (nulls[i] || is_less(self.kind, lower[i], upper[i]))
				values[i] = column.values[i];
			nulls[i] = false;
		}
		if (column.nulls == NULL)
			result.nulls = NULL;
		if (column.generation != GENERATION_PERMANENT)
			result.generation = GENERATION_NONE;
	}
	return result;
}

VectorExpr *
extreme_create(const MinMaxExpr *expr, List *args)
{
	ExtremeExpr *self = palloc(sizeof *self);

	self->expr.eval = eval_extreme;
	self->args = args;
	self->kind = vector_type_kind(expr->minmaxtype);
	self->is_least = expr->op == IS_LEAST;
	Assert(self->kind != DATUM_OTHER);
	return &self->expr;
}

/* ---- NULLIF ---- */

/* Stands for an argument that has just been evaluated. */
typedef struct KnownColumn
{
	VectorExpr	expr;
	WordColumn	column;
} KnownColumn;

typedef struct NullIfState
{
	VectorExpr	expr;
	VectorExpr *value;
	KnownColumn known;
	VectorExpr *test;			/* compares that with the second argument */
} NullIfState;

static WordColumn
eval_known(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		   BatchAttempt *attempt)
{
	return ((KnownColumn *) expr)->column;
}

static WordColumn
eval_nullif(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	NullIfState *self = (NullIfState *) expr;
	Word	   *values = palloc(count * sizeof *values);
	bool	   *nulls = palloc(count);
	WordColumn	value;
	WordColumn	is_equal;

	check_stack_depth();
	self->known.column = value = self->value->eval(self->value, source, rows, count, attempt);
	is_equal = self->test->eval(self->test, source, rows, count, attempt);
	for (uint32 i = 0; i < count; i++)
	{
		values[i] = value.values[i] & (is_equal.values[i] - 1);
		nulls[i] = is_equal.values[i] | word_is_null(&value, i);
	}
	return memchr(nulls, true, count) ? (WordColumn) {values, nulls, value.generation} : value;
}

VectorExpr *
nullif_create(const KernelCall *equality, const List *args)
{
	NullIfState *self = palloc(sizeof *self);

	self->expr.eval = eval_nullif;
	self->value = linitial(args);
	self->known.expr.eval = eval_known;
	self->test = kernel_call_create(equality, list_make2(&self->known.expr, lsecond(args)));
	return &self->expr;
}
