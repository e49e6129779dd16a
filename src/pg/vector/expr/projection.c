/*
 * A batch source that filters another one and computes expressions on it.
 */
#include "postgres.h"

#include "executor/instrument.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/projection.h"
#include "pg/vector/expr/vector_expr.h"

typedef struct Projection
{
	BatchSource source;
	ExprScope  *scope;
	BatchSource *input;
	List	   *quals;
	List	   *exprs;
	const uint32 *rows;			/* the input row of each row of the batch */

	/* If there are quals: the input's rows that satisfy them */
	BatchMemory memory;
	BatchReader reader;
	uint32	   *accepted;
	uint32		accepted_count;
	uint32		returned_count;
} Projection;

/* Reads input until some rows satisfy the quals, or to its end. */
static void
accept_rows(Projection *self, bool may_stop)
{
	uint32		count;

	self->accepted_count = self->returned_count = 0;
	do
	{
		MemoryContext caller = batch_memory_begin(&self->memory);
		uint32		passed;

		count = batch_reader_begin(&self->reader, self->input, may_stop);
		self->accepted = memcpy(palloc(count * sizeof(uint32)), self->reader.rows,
								count * sizeof(uint32));
		passed = vector_expr_filter(self->quals, self->input, self->accepted, count,
									&self->reader.attempt);
		if (batch_reader_end(&self->reader))
		{
			self->accepted_count = passed;
			InstrCountFiltered1(self->scope->node, count - passed);
		}
		MemoryContextSwitchTo(caller);
	} while (count > 0 && self->accepted_count == 0);
}

static uint32
projection_next(BatchSource *source, uint32 limit, bool may_stop)
{
	Projection *self = (Projection *) source;
	uint32		count;

	if (self->quals == NIL)
		count = self->input->next(self->input, limit, may_stop);
	else
	{
		if (self->returned_count == self->accepted_count)
			accept_rows(self, may_stop);
		count = Min(limit, self->accepted_count - self->returned_count);
		self->rows = self->accepted + self->returned_count;
		self->returned_count += count;
	}
	if (count == 0)
	{
		expr_scope_rewind(self->scope);
		batch_memory_release(&self->memory);
	}
	return count;
}

static WordColumn
projection_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
				 BatchAttempt *attempt)
{
	Projection *self = (Projection *) source;
	VectorExpr *expr = list_nth(self->exprs, column);

	return expr->eval(expr, self->input,
					  word_select_rows(lake_current_arena(), self->rows, rows, count), count,
					  attempt);
}

static bool
projection_fetch_elements(BatchSource *source, int column, AttrNumber member, const uint32 *rows,
						  uint32 count, ElementList *result)
{
	Projection *self = (Projection *) source;

	rows = word_select_rows(lake_current_arena(), self->rows, rows, count);
	return batch_source_fetch_elements(self->input,
									   vector_expr_column(list_nth(self->exprs, column)),
									   member, rows, count, result);
}

static bool
projection_fetch_cast(BatchSource *source, int column, Oid type, const uint32 *rows, uint32 count,
					  WordColumn *result)
{
	Projection *self = (Projection *) source;

	rows = word_select_rows(lake_current_arena(), self->rows, rows, count);
	return batch_source_fetch_cast(self->input, vector_expr_column(list_nth(self->exprs, column)),
								   type, rows, count, result);
}

static void
projection_rewind(BatchSource *source)
{
	Projection *self = (Projection *) source;

	self->accepted_count = self->returned_count = 0;
	batch_reader_rewind(&self->reader);
	expr_scope_rewind(self->scope);
	batch_source_rewind(self->input);
}

static bool
projection_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	Projection *self = (Projection *) source;
	int			input_column = vector_expr_column(list_nth(self->exprs, column));

	return input_column >= 0 && batch_source_add_filter(self->input, input_column, filter);
}

BatchSource *
projection_create(ExprScope *scope, BatchSource *input, List *quals, List *exprs)
{
	Projection *self = palloc0(sizeof *self);

	self->source = (BatchSource)
	{
		projection_next, projection_fetch, projection_rewind, projection_add_filter,
			projection_fetch_elements, projection_fetch_cast
	};
	self->scope = scope;
	self->input = input;
	self->quals = quals;
	self->exprs = exprs;
	self->rows = word_all_rows();
	batch_memory_init(&self->memory);
	self->reader.memory = &self->memory;
	return &self->source;
}
