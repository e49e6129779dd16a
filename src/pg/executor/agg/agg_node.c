/*
 * The executor node for vectorized hash aggregation and DISTINCT.
 *
 * This file sets the node up and returns its groups; agg_pass.c computes them.
 * An aggregate is finalized when it is first fetched, so HAVING can discard a
 * whole batch of groups without finalizing the other aggregates.
 */
#include "postgres.h"

#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/memutils.h"

#include "pg/executor/agg/agg_node.h"
#include "pg/executor/agg/agg_pass.h"
#include "pg/executor/expr/vector_expr.h"
#include "pg/executor/vector/plan_source.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

static int
output_count(const VectorAgg *agg)
{
	return list_length(vector_node_exprs(&agg->node));
}

/* ---- returning groups ---- */

static uint32
agg_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorAgg  *agg = vector_node_of(VectorAgg, source);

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
agg_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count, BatchAttempt *attempt)
{
	VectorAgg  *agg = vector_node_of(VectorAgg, source);
	const RecordArray *groups = &agg->groups->keys.records;
	AggOutput  *output;

	if (column < agg->input_width)
	{
		uint32	   *ids = palloc(count * sizeof *ids);

		for (uint32 i = 0; i < count; i++)
			ids[i] = agg->first_group + rows[i];
		return record_array_column(lake_current_arena(), groups, agg->stored_index[column], ids,
								   count);
	}
	output = &agg->outputs[column - agg->input_width];
	if (output->results.values == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(agg->node.memory.context);

		output->results = accumulator_finish(&output->input->accumulator, output->aggref,
											 output->type, groups, agg->first_group,
											 agg->group_count, agg->value_context);
		MemoryContextSwitchTo(caller);
	}
	return word_select(lake_current_arena(), &output->results, rows, count);
}

/*
 * A filter on a key removes whole groups, provided that it cannot tell apart
 * values that the key's operator considers equal.
 */
static bool
agg_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	VectorAgg  *agg = vector_node_of(VectorAgg, source);
	int			index = column < agg->input_width ? agg->stored_index[column] : -1;

	return index >= 0 && index < agg->key_count &&
		!((const VectorType *) agg->stored_types[index])->calls_operator &&
		batch_source_add_filter(agg->input, column, filter);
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

static DistinctSet *
create_distinct_set(const Aggref *aggref)
{
	DistinctSet *set = palloc0(sizeof *set);
	Node	   *arg = (Node *) linitial_node(TargetEntry, aggref->args)->expr;

	set->types[0] = &word_type_plain;
	set->types[1] = &vector_type_create_key(exprType(arg),
											linitial_node(SortGroupClause,
														  aggref->aggdistinct)->eqop,
											exprCollation(arg))->words;
	return set;
}

/* Returns the AggInput for an aggregate, sharing an existing one if possible. */
static AggInput *
find_input(VectorAgg *agg, const Aggref *aggref, const List *exprs)
{
	AggregateKind kind = vector_aggregate_kind(aggref->aggfnoid);
	AggInput   *input;
	ListCell   *cell;

	foreach(cell, agg->inputs)
	{
		input = lfirst(cell);
		if (kind != AGGREGATE_OTHER && input->accumulator.kind == kind &&
			(input->distinct != NULL) == (aggref->aggdistinct != NIL) && equal(input->exprs, exprs))
			return input;
	}
	input = palloc0(sizeof *input);
	accumulator_init(&input->accumulator, aggref, agg->state_size);
	agg->state_size += input->accumulator.size;
	input->exprs = exprs;
	input->args = vector_expr_compile_list(agg->scope, linitial(exprs));
	input->arg_types = palloc(sizeof *input->arg_types * list_length(input->args));
	foreach(cell, (List *) linitial(exprs))
		input->arg_types[foreach_current_index(cell)] =
		&vector_type_create(exprType(lfirst(cell)))->words;
	input->filter = vector_expr_compile_list(agg->scope, lsecond(exprs));
	if (aggref->aggdistinct != NIL)
	{
		input->distinct = create_distinct_set(aggref);
		agg->distinct_count++;
	}
	agg->inputs = lappend(agg->inputs, input);
	return input;
}

static void
agg_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorAgg  *agg = (VectorAgg *) state;
	const CustomScan *plan = vector_node_plan(&agg->node);

	vector_node_begin(&agg->node, eflags);
	agg->node.source = (BatchSource) {agg_next, agg_fetch, NULL, agg_add_filter};
	agg->input = plan_source_create(&agg->node, 0);
	agg->input_width = list_length(plan->custom_scan_tlist) - output_count(agg);
	agg->is_grouped = intVal(vector_node_private(&agg->node, VECTOR_PRIVATE_MODE));
	agg->scope = expr_scope_create(&state->ss, 0);
	set_up_columns(agg);
	agg->outputs = palloc0(sizeof *agg->outputs * output_count(agg));
	for (int i = 0; i < output_count(agg); i++)
	{
		AggOutput  *output = &agg->outputs[i];

		output->aggref = castNode(Aggref, vector_node_attribute(&agg->node, agg->input_width + i));
		privilege_check_execute(output->aggref->aggfnoid);
		output->input = find_input(agg, output->aggref, list_nth(vector_node_exprs(&agg->node), i));
		output->type = vector_type_create(output->aggref->aggtype);
	}
	agg->spilled = vector_node_spill_source(&agg->spill);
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
	agg->spill = NULL;
	agg->is_done = false;
	agg->first_group = agg->group_count = 0;
	batch_reader_rewind(&agg->reader);
	expr_scope_rewind(agg->scope);
	batch_source_rewind(agg->spilled);
	batch_source_rewind(agg->input);
	vector_node_rescan(&agg->node);
}

static void
agg_end(CustomScanState *state)
{
	MemoryContextDelete(((VectorAgg *) state)->run_context);
	vector_node_end((VectorNode *) state);
}

static void
agg_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorAgg  *agg = (VectorAgg *) state;
	List	   *keys = NIL;

	if (output_count(agg) > 0 && DO_AGGSPLIT_SKIPFINAL(agg->outputs[0].aggref->aggsplit))
		ExplainPropertyText("Partial Mode", "Partial", es);
	for (int i = 0; i < agg->key_count; i++)
	{
		Node	   *key = (Node *) vector_node_attribute(&agg->node, agg->stored_columns[i]);
		Var		   *column = makeVar(INDEX_VAR, agg->stored_columns[i] + 1, exprType(key),
									 exprTypmod(key), exprCollation(key), 0);

		keys = lappend(keys, vector_node_deparse(&agg->node, (Node *) column, ancestors, es));
	}
	if (keys != NIL)
		ExplainPropertyList("Group Key", keys, es);
	vector_node_explain(&agg->node, ancestors, es);
}

static Node *
agg_create(CustomScan *plan)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_AGG_NAME,
		.BeginCustomScan = agg_begin,
		.ExecCustomScan = vector_node_exec,
		.EndCustomScan = agg_end,
		.ReScanCustomScan = agg_rescan,
		.ExplainCustomScan = agg_explain
	};

	return vector_node_create(sizeof(VectorAgg), &methods);
}

void
agg_node_init(void)
{
	static const CustomScanMethods methods = {VECTOR_AGG_NAME, agg_create};

	RegisterCustomScanMethods(&methods);
}
