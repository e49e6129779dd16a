/*
 * The executor node that returns the prefetched rows of a correlated subquery.
 *
 * It is rescanned for each outer row, like the ordinary plan below it, which it runs if the key
 * has not been prefetched.  PostgreSQL's own code thus makes a value, an array or a truth value of
 * the rows, and raises an error for a second one.
 */
#include "postgres.h"

#include "executor/executor.h"

#include "pg/util/compat.h"
#include "pg/vector/node/lookup_node.h"
#include "pg/vector/node/subquery_results.h"
#include "pg/vector/node/vector_node.h"
#include "pg/vector/plan/prefetch_plan.h"

typedef struct Lookup
{
	CustomScanState state;
	bool		is_started;		/* has the current key been looked up? */
	SubqueryResults *results;	/* if they have that key */
	ResultRange range;
	TupleTableSlot *row;
} Lookup;

static SubqueryResults *
find_results(const CustomScanState *state)
{
	const List *private = ((CustomScan *) state->ss.ps.plan)->custom_private;

	return subquery_results_find(state->ss.ps.state,
								 intVal(list_nth(private, LOOKUP_PRIVATE_RESULTS)));
}

static void
start_key(Lookup *self)
{
	PlanState  *node = &self->state.ss.ps;
	const List *key = list_nth(((CustomScan *) node->plan)->custom_private, LOOKUP_PRIVATE_KEY);
	MemoryContext caller = MemoryContextSwitchTo(node->ps_ExprContext->ecxt_per_tuple_memory);

	self->is_started = true;
	self->results = find_results(&self->state);
	if (self->results != NULL && !subquery_results_look_up(self->results, key, &self->range))
		self->results = NULL;
	MemoryContextSwitchTo(caller);
}

static TupleTableSlot *
lookup_exec(CustomScanState *state)
{
	Lookup	   *self = (Lookup *) state;
	TupleTableSlot *slot = ExecClearTuple(state->ss.ss_ScanTupleSlot);
	TupleTableSlot *row;
	int			first;

	ResetExprContext(state->ss.ps.ps_ExprContext);
	if (!self->is_started)
		start_key(self);
	row = self->results == NULL ? ExecProcNode(linitial(state->custom_ps)) :
		subquery_results_next(self->results, &self->range, &self->row);
	if (TupIsNull(row))
		return NULL;

	/*
	 * A prefetched row starts with the number of its key, and lacks the junk
	 * columns.
	 */
	first = self->results != NULL;
	slot_getallattrs(row);
	for (int i = 0; i < slot->tts_tupleDescriptor->natts; i++)
	{
		slot->tts_isnull[i] = first + i >= row->tts_nvalid || row->tts_isnull[first + i];
		slot->tts_values[i] = slot->tts_isnull[i] ? (Datum) 0 : row->tts_values[first + i];
	}
	state->ss.ps.ps_ExprContext->ecxt_scantuple = ExecStoreVirtualTuple(slot);
	return state->ss.ps.ps_ProjInfo != NULL ? ExecProject(state->ss.ps.ps_ProjInfo) : slot;
}

static void
lookup_begin(CustomScanState *state, EState *estate, int eflags)
{
	CustomScan *plan = (CustomScan *) state->ss.ps.plan;

	vector_node_hide_windows(plan);
	state->custom_ps = list_make1(ExecInitNode(linitial(plan->custom_plans), estate, eflags));
}

static void
lookup_rescan(CustomScanState *state)
{
	((Lookup *) state)->is_started = false;
	vector_node_rescan_children(state);
}

static void
lookup_end(CustomScanState *state)
{
	ExecEndNode(linitial(state->custom_ps));
}

static void
lookup_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	if (es->analyze && find_results(state) != NULL)
		subquery_results_explain(find_results(state), es);
}

static Node *
create_state(CustomScan *plan)
{
	static const CustomExecMethods methods = {
		.CustomName = LOOKUP_NAME,
		.BeginCustomScan = lookup_begin,
		.ExecCustomScan = lookup_exec,
		.EndCustomScan = lookup_end,
		.ReScanCustomScan = lookup_rescan,
		.ExplainCustomScan = lookup_explain
	};
	CustomScanState *state = (CustomScanState *) newNode(sizeof(Lookup), T_CustomScanState);

	state->methods = &methods;
	return (Node *) state;
}

void
lookup_node_init(void)
{
	static const CustomScanMethods methods = {LOOKUP_NAME, create_state};

	RegisterCustomScanMethods(&methods);
}
