/*
 * The LakeVectorUnnest node, which repeats each input row for the elements of an array, or
 * for the elements or keys of a jsonb value.
 *
 * Its scan tuple has the input's columns and then its own outputs: the element or some of its
 * attributes, and perhaps its number.  Its only expression is the array.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/datum/jsonb_elements.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/array_elements.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/expr/vector_type.h"
#include "pg/vector/node/plan_source.h"
#include "pg/vector/node/unnest_node.h"
#include "pg/vector/node/vector_node.h"

typedef struct UnnestOutput
{
	AttrNumber	member;			/* see UNNEST_PRIVATE_OUTPUTS */
	VectorType *type;
	WordColumn	values;			/* for all elements of the list */
} UnnestOutput;

typedef struct VectorUnnest
{
	VectorNode	node;
	BatchSource *input;
	BatchReader reader;
	ExprScope  *scope;
	Oid			function;		/* that the node replaces */
	VectorExpr *array;
	int			first_output;	/* column number */
	List	   *outputs;		/* UnnestOutputs; the ordinality is not first */
	VectorType *type;			/* of the elements */
	TupleDesc	members;		/* of composite elements, if any are outputs */
	ElementList list;			/* for the reader's slice */
	uint32		first;			/* of its elements, those of the current batch */
	uint32		end;
} VectorUnnest;

/* Sets the list and the outputs without building arrays.  Returns false if the input cannot. */
static bool
fetch_elements(VectorUnnest *self, uint32 count)
{
	foreach_ptr(UnnestOutput, output, self->outputs)
	{
		if (output->member == UNNEST_ORDINALITY)
			continue;
		if (!batch_source_fetch_elements(self->input, vector_expr_column(self->array),
										 output->member, self->reader.rows, count, &self->list))
			return false;
		output->values = self->list.elements;
	}
	return true;
}

/* Returns an attribute of each of the list's composite elements. */
static WordColumn
extract_member(const VectorUnnest *self, const UnnestOutput *output)
{
	Datum	   *values = palloc_array(Datum, self->list.count);
	bool	   *nulls = palloc(self->list.count);

	for (uint32 i = 0; i < self->list.count; i++)
	{
		HeapTupleData tuple = {};

		CHECK_FOR_INTERRUPTS();
		if ((nulls[i] = word_is_null(&self->list.elements, i)))
			continue;
		tuple.t_data = DatumGetHeapTupleHeader(self->list.elements.values[i]);
		tuple.t_len = HeapTupleHeaderGetDatumLength(tuple.t_data);
		values[i] = heap_getattr(&tuple, output->member, self->members, &nulls[i]);
	}
	return vector_type_column(output->type, values, nulls, self->list.count);
}

/* Sets the list and the outputs from the values of the expression. */
static void
compute_elements(VectorUnnest *self, uint32 count)
{
	BatchReader *reader = &self->reader;
	WordColumn	arrays = self->array->eval(self->array, self->input, reader->rows, count,
										   &reader->attempt);

	if (jsonb_elements_is_supported(self->function))
		self->list = array_elements_of_jsonb(self->function, self->type, &arrays, count,
											 &reader->attempt);
	else
		self->list = array_elements(self->type, &arrays, count, &reader->attempt);
	foreach_ptr(UnnestOutput, output, self->outputs)
		output->values = output->member > 0 ? extract_member(self, output) : self->list.elements;
}

/* Returns the number of each element within its array. */
static WordColumn
number_elements(const ElementList *list)
{
	Word	   *numbers = palloc_array(Word, list->count);

	for (uint32 i = 0; i < list->count; i++)
		numbers[i] = i > 0 && list->rows[i] == list->rows[i - 1] ? numbers[i - 1] + 1 : 1;
	return (WordColumn) {numbers, NULL, GENERATION_PERMANENT};
}

static uint32
unnest_next(BatchSource *source, uint32 limit, bool may_stop)
{
	VectorUnnest *self = vector_node_of(VectorUnnest, source);
	BatchReader *reader = &self->reader;
	bool		reads_lists = !may_stop && !jsonb_elements_is_supported(self->function);

	while (self->end == self->list.count)
	{
		MemoryContext caller = batch_memory_begin(reader->memory);
		uint32		count = batch_reader_begin(reader, self->input, may_stop);

		self->first = self->end = self->list.count = 0;
		if (count > 0 && !(reads_lists && fetch_elements(self, count)))
			compute_elements(self, count);
		foreach_ptr(UnnestOutput, output, self->outputs)
		{
			if (output->member == UNNEST_ORDINALITY)
				output->values = number_elements(&self->list);
		}
		batch_reader_end(reader);
		MemoryContextSwitchTo(caller);
		if (count == 0)
		{
			expr_scope_rewind(self->scope);
			batch_memory_release(reader->memory);
			return 0;
		}
	}
	self->first = self->end;
	self->end = Min(self->first + limit, self->list.count);
	return self->end - self->first;
}

static WordColumn
unnest_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
			 BatchAttempt *attempt)
{
	VectorUnnest *self = vector_node_of(VectorUnnest, source);
	const UnnestOutput *output;
	WordColumn	elements;

	if (column < self->first_output)
	{
		rows = word_select_rows(lake_current_arena(), self->list.rows + self->first, rows, count);
		rows = word_select_rows(lake_current_arena(), self->reader.rows, rows, count);
		return self->input->fetch(self->input, column, rows, count, attempt);
	}
	output = list_nth(self->outputs, column - self->first_output);
	elements = word_column_from(output->values, self->first);
	return word_select(lake_current_arena(), &elements, rows, count);
}

static bool
unnest_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	VectorUnnest *self = vector_node_of(VectorUnnest, source);

	return column < self->first_output && batch_source_add_filter(self->input, column, filter);
}

/* Adds the next output.  The composite type may have been altered since the plan was made. */
static void
add_output(VectorUnnest *self, AttrNumber member)
{
	UnnestOutput *output = palloc0_object(UnnestOutput);
	int			column = self->first_output + list_length(self->outputs);
	Oid			type = exprType((Node *) vector_node_attribute(&self->node, column));

	if (member > 0 && self->members == NULL)
		self->members = lookup_rowtype_tupdesc_copy(self->type->base, -1);
	if (member > 0 && TupleDescAttr(self->members, member - 1)->atttypid != type)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("attribute %d of type %s has wrong type", member,
					   format_type_be(self->type->base)));
	output->member = member;
	output->type = vector_type_create(type);
	self->outputs = lappend(self->outputs, output);
}

static void
unnest_begin(CustomScanState *state, EState *estate, int eflags)
{
	VectorUnnest *self = (VectorUnnest *) state;
	const List *members;
	Node	   *array;

	vector_node_begin(&self->node, eflags);
	self->function = intVal(vector_node_private(&self->node, UNNEST_PRIVATE_FUNCTION));
	privilege_check_execute(self->function);
	self->node.source = (BatchSource) {unnest_next, unnest_fetch, NULL, unnest_add_filter};
	self->node.is_streaming = true;
	self->input = plan_source_create(&self->node, 0);
	self->reader.memory = &self->node.memory;
	self->scope = expr_scope_create(&state->ss, 0);
	array = linitial(vector_node_exprs(&self->node));
	self->array = vector_expr_compile(self->scope, (Expr *) array);
	self->type = vector_type_create(jsonb_elements_is_supported(self->function) ?
									get_func_rettype(self->function) :
									get_base_element_type(exprType(array)));
	members = vector_node_private(&self->node, UNNEST_PRIVATE_OUTPUTS);
	self->first_output = list_length(vector_node_plan(&self->node)->custom_scan_tlist) -
		list_length(members);
	foreach_int(member, members)
		add_output(self, member);
}

static void
unnest_rescan(CustomScanState *state)
{
	VectorUnnest *self = (VectorUnnest *) state;

	self->first = self->end = self->list.count = 0;
	batch_reader_rewind(&self->reader);
	expr_scope_rewind(self->scope);
	batch_source_rewind(self->input);
	vector_node_rescan(&self->node);
}

static void
unnest_explain(CustomScanState *state, List *ancestors, ExplainState *es)
{
	VectorNode *node = (VectorNode *) state;

	vector_node_explain_quals(node, "Array", vector_node_exprs(node), ancestors, es);
	vector_node_explain(state, ancestors, es);
}

void
unnest_node_init(void)
{
	static const CustomExecMethods methods = {
		.CustomName = VECTOR_UNNEST_NAME,
		.BeginCustomScan = unnest_begin,
		.EndCustomScan = vector_node_end,
		.ReScanCustomScan = unnest_rescan,
		.ExplainCustomScan = unnest_explain
	};

	vector_node_register(&methods, sizeof(VectorUnnest));
}
