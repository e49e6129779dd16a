/*
 * Boolean and conditional vector expressions.
 *
 * Each keeps a list of the positions whose result is still open, and evaluates
 * its next argument only for those.  A branch that is not taken therefore
 * cannot raise an error.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/expr_branch.h"

typedef struct BranchExpr
{
	VectorExpr	expr;
	List	   *args;			/* for CASE, the results */
	List	   *conditions;		/* of CASE */
	bool		flag;			/* true for OR and for IS NULL */
} BranchExpr;

/* A result that is assembled from several branches */
typedef struct Branching
{
	BatchSource *source;
	BatchAttempt *attempt;
	const uint32 *rows;			/* the source row at each position */
	uint32	   *open;			/* positions without a final result */
	uint32		open_count;
	Word	   *values;
	bool	   *nulls;
	bool		has_nulls;
	uint64		generation;
} Branching;

static Branching
begin_branching(BatchSource *source, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	check_stack_depth();
	return (Branching) {
		.source = source,
		.attempt = attempt,
		.rows = rows,
		.open = memcpy(palloc(count * sizeof(uint32)), word_all_rows(), count * sizeof(uint32)),
		.open_count = count,
		.values = palloc0(count * sizeof(Word)),
		.nulls = palloc0(count),
		.generation = GENERATION_PERMANENT
	};
}

static WordColumn
finish_branching(const Branching *state)
{
	return (WordColumn) {state->values, state->has_nulls ? state->nulls : NULL, state->generation};
}

static WordColumn
eval_at(const Branching *state, VectorExpr *expr, const uint32 *positions, uint32 count)
{
	return expr->eval(expr, state->source,
					  word_select_rows(lake_current_arena(), state->rows, positions, count), count,
					  state->attempt);
}

/* Evaluates expr at count positions, and makes that their result. */
static void
take_branch(Branching *state, VectorExpr *expr, const uint32 *positions, uint32 count)
{
	WordColumn	column;

	if (count == 0)
		return;
	column = eval_at(state, expr, positions, count);
	for (uint32 i = 0; i < count; i++)
	{
		state->values[positions[i]] = column.values[i];
		state->nulls[positions[i]] = word_is_null(&column, i);
	}
	state->has_nulls |= column.nulls != NULL;
	if (state->generation == GENERATION_PERMANENT)
		state->generation = column.generation;
	else if (column.generation != GENERATION_PERMANENT && column.generation != state->generation)
		state->generation = GENERATION_NONE;
}

/* AND and OR continue after a NULL, since a later argument may decide. */
static WordColumn
eval_and_or(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	const BranchExpr *self = (BranchExpr *) expr;
	Word		decisive = self->flag;
	Branching	state = begin_branching(source, rows, count, attempt);

	for (int arg = 0; arg < list_length(self->args) && state.open_count > 0; arg++)
	{
		WordColumn	column = eval_at(&state, list_nth(self->args, arg), state.open,
									 state.open_count);
		uint32		left = 0;

		for (uint32 i = 0; i < state.open_count; i++)
		{
			uint32		position = state.open[i];
			bool		is_null = word_is_null(&column, i);
			bool		decides = !is_null && column.values[i] == decisive;

			state.nulls[position] = !decides && (state.nulls[position] || is_null);
			state.values[position] = state.nulls[position] ? 0 : column.values[i];
			state.open[left] = position;
			left += !decides;
		}
		state.open_count = left;
		state.has_nulls |= column.nulls != NULL;
	}
	return finish_branching(&state);
}

static WordColumn
eval_argument(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			  BatchAttempt *attempt)
{
	VectorExpr *arg = linitial(((BranchExpr *) expr)->args);

	check_stack_depth();
	return arg->eval(arg, source, rows, count, attempt);
}

static WordColumn
eval_not(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		 BatchAttempt *attempt)
{
	WordColumn	arg = eval_argument(expr, source, rows, count, attempt);
	Word	   *values = palloc(count * sizeof *values);

	for (uint32 i = 0; i < count; i++)
		values[i] = arg.values[i] == 0 && !word_is_null(&arg, i);
	return (WordColumn) {values, arg.nulls, GENERATION_PERMANENT};
}

static WordColumn
eval_null_test(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			   BatchAttempt *attempt)
{
	WordColumn	arg = eval_argument(expr, source, rows, count, attempt);
	bool		wants_null = ((BranchExpr *) expr)->flag;
	Word	   *values = palloc(count * sizeof *values);

	for (uint32 i = 0; i < count; i++)
		values[i] = word_is_null(&arg, i) == wants_null;
	return (WordColumn) {values, NULL, GENERATION_PERMANENT};
}

static WordColumn
eval_case(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
		  BatchAttempt *attempt)
{
	const BranchExpr *self = (BranchExpr *) expr;
	Branching	state = begin_branching(source, rows, count, attempt);
	uint32	   *taken = palloc(count * sizeof *taken);

	for (int arm = 0; arm < list_length(self->conditions) && state.open_count > 0; arm++)
	{
		WordColumn	condition = eval_at(&state, list_nth(self->conditions, arm), state.open,
										state.open_count);
		uint32		taken_count = 0;
		uint32		left = 0;

		for (uint32 i = 0; i < state.open_count; i++)
		{
			taken[taken_count] = state.open[left] = state.open[i];
			taken_count += condition.values[i] != 0;
			left += condition.values[i] == 0;
		}
		state.open_count = left;
		take_branch(&state, list_nth(self->args, arm), taken, taken_count);
	}
	take_branch(&state, llast(self->args), state.open, state.open_count);
	return finish_branching(&state);
}

static WordColumn
eval_coalesce(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			  BatchAttempt *attempt)
{
	Branching	state = begin_branching(source, rows, count, attempt);
	ListCell   *cell;

	foreach(cell, ((BranchExpr *) expr)->args)
	{
		uint32		left = 0;

		take_branch(&state, lfirst(cell), state.open, state.open_count);
		for (uint32 i = 0; i < state.open_count; i++)
		{
			uint32		position = state.open[i];

			state.open[left] = position;
			left += state.nulls[position];
		}
		state.open_count = left;
	}
	state.has_nulls = state.open_count > 0;
	return finish_branching(&state);
}

static VectorExpr *
create(BranchExpr branch)
{
	return memcpy(palloc(sizeof branch), &branch, sizeof branch);
}

VectorExpr *
branch_boolean_create(BoolExprType op, List *args)
{
	return create((BranchExpr) {{op == NOT_EXPR ? eval_not : eval_and_or}, args, NIL,
								op == OR_EXPR});
}

VectorExpr *
branch_null_test_create(bool wants_null, VectorExpr *arg)
{
	return create((BranchExpr) {{eval_null_test}, list_make1(arg), NIL, wants_null});
}

VectorExpr *
branch_case_create(List *conditions, List *results)
{
	return create((BranchExpr) {{eval_case}, results, conditions});
}

VectorExpr *
branch_coalesce_create(List *args)
{
	return create((BranchExpr) {{eval_coalesce}, args});
}
