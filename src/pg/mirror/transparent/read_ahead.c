/*
 * Reading the input of an INSERT in batches, so that a callback sees its rows before it does.
 *
 * The plan stays as it is, since few statements need this.  Instead, the running node that supplies
 * the rows gets another function for returning the next.
 */
#include "postgres.h"

#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/mirror/transparent/read_ahead.h"
#include "pg/util/compat.h"

typedef struct ReadAhead
{
	ExecProcNodeMtd next_input; /* the node's own function */
	BatchCallback callback;
	void	   *arg;
	MemoryContext context;		/* owns the batch */
	List	   *rows;			/* HeapTuples */
	int			position;		/* of the next one */
	bool		is_exhausted;	/* is this the last batch? */
	TupleTableSlot *stored;		/* for one of the rows */
	TupleTableSlot *result;		/* of the kind that the node returns */
} ReadAhead;

/* Could a function see or change what the statement has done so far?  Common defaults cannot. */
static bool
depends_on_order(Oid function, void *arg)
{
	return func_volatile(function) == PROVOLATILE_VOLATILE && function != F_NEXTVAL &&
		function != F_GEN_RANDOM_UUID && function != F_CLOCK_TIMESTAMP;
}

/* Tree walker: looks for such a function. */
static bool
has_ordered_call(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, has_ordered_call, NULL, 0);
	return check_functions_in_node(node, depends_on_order, NULL) ||
		expression_tree_walker(node, has_ordered_call, NULL);
}

bool
read_ahead_is_safe(Query *query)
{
	return query->canSetTag && !has_ordered_call((Node *) query, NULL);
}

/* Replaces the batch by the next rows of a node, up to work_mem, and calls the callback. */
static void
read_batch(ReadAhead *self, PlanState *input)
{
	MemoryContext caller = CurrentMemoryContext;

	ExecClearTuple(self->stored);
	MemoryContextReset(self->context);
	self->rows = NIL;
	self->position = 0;
	while (!self->is_exhausted && self->context->mem_allocated < work_mem * (Size) 1024)
	{
		TupleTableSlot *row = self->next_input(input);

		self->is_exhausted = TupIsNull(row);
		MemoryContextSwitchTo(self->context);
		if (!self->is_exhausted)
			self->rows = lappend(self->rows, ExecCopySlotHeapTuple(row));
		MemoryContextSwitchTo(caller);
	}
	MemoryContextSwitchTo(self->context);
	self->callback(self->rows, self->stored, self->arg);
	MemoryContextSwitchTo(caller);
}

/* Implements ExecProcNode. */
static TupleTableSlot *
next_row(PlanState *input)
{
	ReadAhead  *self = write_statement_active()->read_ahead;

	if (self->position == list_length(self->rows) && !self->is_exhausted)
		read_batch(self, input);
	if (self->position == list_length(self->rows))
		return NULL;
	ExecStoreHeapTuple(list_nth(self->rows, self->position++), self->stored, false);
	return ExecCopySlot(self->result, self->stored);
}

void
read_ahead_begin(WriteStatement *statement, BatchCallback callback, void *arg)
{
	EState	   *estate = statement->query->estate;
	PlanState  *input = outerPlanState(castNode(ModifyTableState, statement->query->planstate));
	TupleDesc	desc = ExecGetResultType(input);
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ReadAhead  *self = palloc0(sizeof *self);

	self->next_input = input->ExecProcNode;
	self->callback = callback;
	self->arg = arg;
	self->context = AllocSetContextCreate(estate->es_query_cxt, "rows read ahead",
										  ALLOCSET_SMALL_SIZES);
	self->stored = ExecInitExtraTupleSlot(estate, desc, &TTSOpsHeapTuple);
	self->result = ExecInitExtraTupleSlot(estate, desc, ExecGetResultSlotOps(input, NULL));
	statement->read_ahead = self;
	input->ExecProcNode = next_row;
	MemoryContextSwitchTo(caller);
}
