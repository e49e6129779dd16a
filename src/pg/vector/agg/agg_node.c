/*
 * The executor node for vectorized hash aggregation and DISTINCT.
 *
 * This file sets the node up and returns its groups; agg_pass.c computes them.
 * An aggregate is finalized when it is first fetched, so HAVING or a LIMIT can
 * discard groups without finalizing their other aggregates.
 */
#include "postgres.h"

#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"

#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/agg/agg_input.h"
#include "pg/vector/agg/agg_local.h"
#include "pg/vector/agg/agg_node.h"
#include "pg/vector/agg/agg_pass.h"
#include "pg/vector/agg/count_bound.h"
#include "pg/vector/agg/top_groups.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_node.h"
#include "pg/vector/expr/projection.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/runtime_filter.h"

#define agg_of_groups(source) ((VectorAgg *) ((char *) (source) - offsetof(VectorAgg, all_groups)))

static int
output_count(const VectorAgg *agg)
{
	return list_length(vector_node_exprs(&agg->node));
}

/* ---- returning groups ---- */

static uint32
groups_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorAgg  *agg = agg_of_groups(source);

	agg->first_group += agg->group_count;
	agg->group_count = 0;
	while (!agg->is_done &&
		   (agg->groups == NULL || agg->first_group == agg->groups->keys.records.count))
	{
		agg->is_done = !agg_next_pass(agg);
		agg->first_group = 0;
	}
	if (agg->is_done)
	{
		MemoryContextReset(agg->run_context);
		return 0;
	}
	MemoryContextSwitchTo(batch_memory_begin(&agg->node.memory));
	for (int i = 0; i < output_count(agg); i++)
		agg->outputs[i].results.values = NULL;
	agg->group_count = Min(limit, agg->groups->keys.records.count - agg->first_group);
	return agg->group_count;
}

static WordColumn
finish_output(VectorAgg *agg, const AggOutput *output, const uint32 *rows, uint32 count)
{
	const RecordArray groups = agg->groups->keys.records;
	uint8	  **states = palloc(count * sizeof *states);

	for (uint32 i = 0; i < count; i++)
		states[i] = record_state(&groups, agg->first_group + rows[i]);
	return accumulator_finish(&output->input->accumulator, &output->result, states, count,
							  agg->value_context);
}

static WordColumn
groups_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	VectorAgg  *agg = agg_of_groups(source);
	AggOutput  *output;

	if (column < agg->input_width)
	{
		uint32	   *ids = palloc(count * sizeof *ids);

		for (uint32 i = 0; i < count; i++)
			ids[i] = agg->first_group + rows[i];
		return record_array_column(lake_current_arena(), &agg->groups->keys.records,
								   agg->stored_index[column], ids, count);
	}
	output = &agg->outputs[column - agg->input_width];
	if (output->input->collector != NULL)
		return collector_fetch(output->input->collector, output->collected, agg->first_group, rows,
							   count, attempt);
	if (output->results.values == NULL)
	{
		MemoryContext caller;

		if (count < agg->group_count / 4)
			return finish_output(agg, output, rows, count);
		caller = MemoryContextSwitchTo(agg->node.memory.context);
		output->results = finish_output(agg, output, word_all_rows(), agg->group_count);
		MemoryContextSwitchTo(caller);
	}
	return word_select(lake_current_arena(), &output->results, rows, count);
}

static uint32
agg_next(BatchSource *source, uint32 limit, bool may_stop)
{
	source = vector_node_of(VectorAgg, source)->output;
	return source->next(source, limit, may_stop);
}

static WordColumn
agg_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	source = vector_node_of(VectorAgg, source)->output;
	return source->fetch(source, column, rows, count, attempt);
}

/* Returns a source of those groups that satisfy quals. */
static BatchSource *
filter_groups(VectorAgg *agg, ExprScope *scope, List *quals)
{
	List	   *columns = NIL;

	for (int i = 0; i < list_length(vector_node_plan(&agg->node)->custom_scan_tlist); i++)
		columns = lappend(columns, vector_expr_for_column(i));
	return projection_create(scope, agg->output, quals, columns);
}

/*
 * A filter on a key concerns whole groups, provided that it cannot tell apart values that the
 * key's operator considers equal.  But a scan may omit only some of their rows.  The join would
 * discard such a group, yet an expression could fail on its aggregates first, so we do that here.
 */
static bool
agg_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	VectorAgg  *agg = vector_node_of(VectorAgg, source);
	int			index = column < agg->input_width ? agg->stored_index[column] : -1;

	if (index < 0 || index >= agg->key_count ||
		intVal(vector_node_private(&agg->node, VECTOR_PRIVATE_BOUND)) != 0 ||
		((const VectorType *) agg->stored_types[index])->calls_operator ||
		!batch_source_add_filter(agg->input, column, filter))
		return false;
	agg->output = filter_groups(agg, expr_scope_create(&agg->node.state.ss, 0),
								list_make1(runtime_filter_as_qual(filter, column)));
	return true;
}

/* ---- setup ---- */

static void
store_column(VectorAgg *agg, int column, const WordType *type)
{
	if (agg->stored_index[column] < 0)
		agg->stored_index[column] = agg->stored_count;
	agg->stored_columns[agg->stored_count] = column;
	agg->stored_types[agg->stored_count++] = type;
}

/* Columns other than keys are returned if they depend on the keys. */
static void
set_up_columns(VectorAgg *agg)
{
	const List *keys = vector_node_private(&agg->node, VECTOR_PRIVATE_KEY_COLUMNS);
	const List *operators = vector_node_private(&agg->node, VECTOR_PRIVATE_KEY_OPERATORS);
	Bitmapset  *returned = vector_node_output_columns(&agg->node);
	int			width = agg->input_width;

	agg->key_count = list_length(keys);
	agg->extended_width = width;
	agg->input_types = palloc(sizeof *agg->input_types * width);
	agg->stored_index = palloc(sizeof *agg->stored_index * width);
	agg->stored_columns = palloc(sizeof *agg->stored_columns * (width + agg->key_count));
	agg->stored_types = palloc(sizeof *agg->stored_types * (width + agg->key_count));
	for (int i = 0; i < width; i++)
	{
		Node	   *column = (Node *) vector_node_attribute(&agg->node, i);

		agg->input_types[i] = &vector_type_create(exprType(column))->words;
		agg->stored_index[i] = -1;
	}
	for (int i = 0; i < agg->key_count; i++)
	{
		Node	   *key = (Node *) vector_node_attribute(&agg->node, list_nth_int(keys, i));

		store_column(agg, list_nth_int(keys, i),
					 &vector_type_create_key(exprType(key), list_nth_oid(operators, i),
											 exprCollation(key))->words);
	}
	for (int i = 0; i < width; i++)
	{
		if (agg->stored_index[i] < 0 && bms_is_member(i, returned))
			store_column(agg, i, agg->input_types[i]);
	}
}

/*
 * Replaces unused input columns with NULLs.  Spills and exchanges write every input column, which
 * would evaluate for each row the keys that we compute only for the returned groups; see
 * computed_keys().
 */
static void
omit_unused_columns(VectorAgg *agg)
{
	Bitmapset  *arguments = vector_node_references(vector_node_exprs(&agg->node));
	ExprScope  *scope = expr_scope_create(&agg->node.state.ss, 0);
	List	   *columns = NIL;
	bool		has_unused = false;

	for (int i = 0; i < agg->input_width; i++)
	{
		Oid			type = exprType((Node *) vector_node_attribute(&agg->node, i));

		if (agg->stored_index[i] >= 0 || bms_is_member(i, arguments))
			columns = lappend(columns, vector_expr_for_column(i));
		else
		{
			Const	   *null = makeNullConst(type, -1, InvalidOid);

			columns = lappend(columns, vector_expr_compile(scope, (Expr *) null));
			has_unused = true;
		}
	}
	if (has_unused)
		agg->input = projection_create(scope, agg->input, NIL, columns);
}

/*
 * Only groups that satisfy HAVING count towards the bound.  Our parent tests it again,
 * for the few that remain.
 */
static void
set_up_bound(VectorAgg *agg)
{
	const CustomScan *plan = vector_node_plan(&agg->node);
	const List *clauses = vector_node_private(&agg->node, VECTOR_PRIVATE_BOUND_CLAUSES);
	const List *keys = list_nth(plan->custom_exprs, VECTOR_EXPRS_BOUND_KEYS);
	int			bound = intVal(vector_node_private(&agg->node, VECTOR_PRIVATE_BOUND));
	ExprScope  *scope;
	List	   *quals;
	const Var  *first;
	int			output;

	agg->output = &agg->all_groups;
	if (clauses == NIL)
	{
		agg->enough_groups = bound;
		return;
	}
	scope = expr_scope_create(&agg->node.state.ss, 0);
	quals = vector_expr_compile_list(scope, vector_node_quals(&agg->node));
	agg->top_groups = top_groups_create(scope, keys, clauses, bound);
	agg->output = filter_groups(agg, scope, lappend(quals, agg->top_groups));
	first = linitial(keys);
	output = IsA(first, Var) ? first->varattno - 1 - agg->input_width : -1;
	if (output >= 0)
		agg->count_bound = count_bound_create(agg, &agg->outputs[output]);
}

static void
create_exchange(VectorAgg *agg, const List *keys, const WordType *const *key_types)
{
	BatchSource *input = agg->input;
	List	   *state_types = NIL;

	if ((agg->local = agg_local_create(agg)) != NULL)
		input = agg_local_source(agg->local);
	for (int i = agg->input_width; i < agg->extended_width; i++)
		state_types = lappend(state_types, unconstify(WordType *, agg->input_types[i]));
	agg->exchange = exchange_create(&agg->node, input, agg->input_width, keys, key_types,
									state_types);
}

static void
set_up_group_exchange(VectorAgg *agg)
{
	List	   *keys = NIL;

	for (int i = 0; i < agg->key_count; i++)
		keys = lappend(keys, vector_node_var(&agg->node, agg->stored_columns[i]));
	create_exchange(agg, keys, agg->stored_types);
}

/*
 * Each DISTINCT aggregate gets partitions of its own, by its argument.  Those have no value
 * in common, so their partial states can be combined.  The other aggregates go with the first.
 */
static void
set_up_value_exchange(VectorAgg *agg)
{
	const WordType **types = palloc(sizeof *types * agg->distinct_count);
	Bitmapset **kept = palloc0(sizeof *kept * agg->distinct_count);
	List	   *keys = NIL;

	foreach_ptr(AggInput, input, agg->inputs)
	{
		if (input->distinct == NULL)
			continue;
		input->exchange_key = list_length(keys);
		types[input->exchange_key] = input->distinct->types[0];
		keys = list_concat(keys, linitial(input->exprs));
	}
	create_exchange(agg, keys, types);
	foreach_ptr(const AggInput, input, agg->inputs)
	{
		Bitmapset  *used = vector_node_references(input->exprs);

		for (int i = 0; i < agg->input_width; i++)
		{
			if (agg->stored_index[i] >= 0 || bms_is_member(i, used))
				kept[input->exchange_key] = bms_add_member(kept[input->exchange_key],
														   agg->exchange->positions[i]);
		}
	}
	shared_source_separate_keys(agg->exchange->shared, kept);
}

static void
agg_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorAgg  *agg = (VectorAgg *) state;
	const CustomScan *plan = vector_node_plan(&agg->node);

	vector_node_begin(&agg->node, eflags);
	agg->node.source = (BatchSource) {agg_next, agg_fetch, NULL, agg_add_filter};
	agg->all_groups = (BatchSource) {groups_next, groups_fetch};
	agg->input = plan_source_create(&agg->node, 0);
	agg->input_width = list_length(plan->custom_scan_tlist) - output_count(agg);
	agg->is_grouped = intVal(vector_node_private(&agg->node, VECTOR_PRIVATE_MODE));
	agg->combines = boolVal(vector_node_private(&agg->node, VECTOR_PRIVATE_COMBINES));
	agg->scope = expr_scope_create(&state->ss, 0);
	agg->divides_values = plan->scan.plan.parallel_aware && output_count(agg) > 0 &&
		DO_AGGSPLIT_SKIPFINAL(castNode(Aggref, vector_node_attribute(&agg->node,
																	 agg->input_width))->aggsplit);
	set_up_columns(agg);
	/* Without grouping, there are no computed keys. */
	if (agg->is_grouped)
		omit_unused_columns(agg);
	agg_input_set_up(agg, output_count(agg));
	set_up_bound(agg);
	if (agg->divides_values)
		set_up_value_exchange(agg);
	else if (plan->scan.plan.parallel_aware)
		set_up_group_exchange(agg);
	for (int i = 0; i < lengthof(agg->spills); i++)
		agg->spilled[i] = vector_node_spill_source(&agg->spills[i]);
	agg->run_context = AllocSetContextCreate(CurrentMemoryContext, "lake aggregation",
											 ALLOCSET_DEFAULT_SIZES);
	agg->reader.memory = &agg->node.memory;
}

static void
agg_rescan(CustomScanState *state)
{
	VectorAgg  *agg = (VectorAgg *) state;

	MemoryContextReset(agg->run_context);
	agg->groups = NULL;
	agg->is_done = false;
	agg->first_group = agg->group_count = 0;
	batch_reader_rewind(&agg->reader);
	expr_scope_rewind(agg->scope);
	for (int i = 0; i < lengthof(agg->spills); i++)
	{
		agg->spills[i] = NULL;
		batch_source_rewind(agg->spilled[i]);
	}
	batch_source_rewind(agg->input);
	batch_source_rewind(agg->output);
	exchange_rewind(agg->exchange);
	if (agg->top_groups != NULL)
		top_groups_rewind(agg->top_groups);
	vector_node_rescan(&agg->node);
}

static void
agg_end(CustomScanState *state)
{
	MemoryContextDelete(((VectorAgg *) state)->run_context);
	vector_node_end(state);
}

/* ---- EXPLAIN ---- */

static void
agg_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorAgg  *agg = (VectorAgg *) state;
	int			bound = intVal(vector_node_private(&agg->node, VECTOR_PRIVATE_BOUND));
	List	   *keys = NIL;

	if (output_count(agg) > 0 && DO_AGGSPLIT_SKIPFINAL(agg->outputs[0].result.aggref->aggsplit))
		ExplainPropertyText("Partial Mode", "Partial", es);
	else if (agg->combines)
		ExplainPropertyText("Partial Mode", "Finalize", es);
	for (int i = 0; i < agg->key_count; i++)
		keys = lappend(keys, vector_node_attribute_text(&agg->node, agg->stored_columns[i],
														ancestors, es));
	if (keys != NIL)
		ExplainPropertyList("Group Key", keys, es);
	if (bound > 0)
		ExplainPropertyInteger("Groups Needed", NULL, bound, es);
	if (agg->rows_skipped > 0 && es->analyze && state->ss.ps.instrument != NULL)
		ExplainPropertyFloat("Rows Removed by Count", NULL,
							 agg->rows_skipped / Max(state->ss.ps.instrument->nloops, 1), 0, es);
	vector_node_explain(state, ancestors, es);
}

void
agg_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_AGG_NAME,
		.BeginCustomScan = agg_begin,
		.EndCustomScan = agg_end,
		.ReScanCustomScan = agg_rescan,
		.ExplainCustomScan = agg_explain
	};

	vector_node_register(&methods, sizeof(VectorAgg));
}
