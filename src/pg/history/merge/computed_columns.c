/*
 * Computing generated columns and volatile defaults for restored and merged rows.
 *
 * A row that combines two versions has the generated values of neither.  A row that was absent
 * during ADD COLUMN needs the value that the command would have given it.  If that is the same for
 * all rows, fill_values.c supplies it instead.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/datum/from_datum.h"
#include "pg/datum/to_datum.h"
#include "pg/history/merge/computed_columns.h"
#include "pg/history/merge/fill_values.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"

/* A column that an expression reads */
typedef struct ComputedInput
{
	int			attribute;		/* zero-based */
	const LakeVector *vector;
	ColumnConverter *converter;
} ComputedInput;

/* Returns the index of a column's field in computed->columns, or -1. */
static int
find_index(const ComputedColumns *computed, const LakeColumn *column)
{
	for (int i = 0; column->field != NULL && i < computed->columns.count; i++)
	{
		if (computed->columns.fields[i]->id == column->field->id)
			return i;
	}
	return -1;
}

const ComputedColumns *
computed_columns_find(const LakeRelation *relation, RowColumns columns)
{
	ComputedColumns *computed = palloc(sizeof *computed);

	*computed = (ComputedColumns) {relation, columns};
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];
		int			index = find_index(computed, column);

		if (index >= 0 && get_attgenerated(relation->relid, column->attnum) != '\0')
			computed->generated = bms_add_member(computed->generated, index);
		else if (index >= 0 && fill_value_varies(relation, column->field))
			computed->filled = bms_add_member(computed->filled, index);
	}
	return computed;
}

Bitmapset *
computed_columns_missing(const ComputedColumns *computed, const TaskReader *reader)
{
	Bitmapset  *missing = NULL;

	for (int i = 0; i < computed->columns.count; i++)
	{
		bool		is_computed = bms_is_member(i, computed->generated) ||
			bms_is_member(i, computed->filled);

		if (is_computed && task_reader_lacks_column(reader, i))
			missing = bms_add_member(missing, i);
	}
	return missing;
}

const LakeField *
computed_columns_find_newer(const ComputedColumns *computed, const Bitmapset *which,
							int64 snapshot_id)
{
	for (int i = -1; (i = bms_next_member(which, i)) >= 0;)
	{
		if (lake_schema_find_id(relation_snapshot_schema(computed->relation, snapshot_id),
								computed->columns.fields[i]->id) == NULL)
			return computed->columns.fields[i];
	}
	return NULL;
}

/*
 * Returns a ComputedInput for each column that an expression reads.  Raises an error for a metadata
 * column, which has no vector.
 */
static List *
list_inputs(const ComputedColumns *computed, Node *expression, const LakeVector **vectors)
{
	Bitmapset  *used = NULL;
	List	   *inputs = NIL;

	pull_varattnos(expression, 1, &used);
	for (int i = 0; i < computed->relation->column_count; i++)
	{
		const LakeColumn *column = &computed->relation->columns[i];
		ComputedInput *input;
		int			index;

		if (!bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, used))
			continue;
		index = find_index(computed, column);
		if (index < 0)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot compute a generated column from metadata column \"%s\"",
						   column->name));
		input = palloc(sizeof *input);
		input->attribute = i;
		input->vector = vectors[index];
		input->converter = column_converter_create(CurrentMemoryContext,
												   computed->columns.fields[index]->type,
												   column->type_oid, column->typmod, column->name);
		inputs = lappend(inputs, input);
	}
	return inputs;
}

/* Evaluates an expression for one row of its inputs, and appends the result to "out". */
static void
compute_value(ExprState *expression, ExprContext *context, List *inputs, uint32 row,
			  const DatumWriter *writer, VectorBuilder *out)
{
	MemoryContext caller = MemoryContextSwitchTo(context->ecxt_per_tuple_memory);
	TupleTableSlot *slot = context->ecxt_scantuple;
	Datum		value;
	bool		is_null;

	foreach_ptr(const ComputedInput, input, inputs)
		(void) column_converter_convert(input->converter, input->vector, &row, 1, MaxAllocSize,
										CurrentMemoryContext, &slot->tts_values[input->attribute],
										&slot->tts_isnull[input->attribute]);
	value = ExecEvalExpr(expression, context, &is_null);
	datum_writer_put(writer, value, is_null, out);
	MemoryContextSwitchTo(caller);
	ResetExprContext(context);
}

/*
 * Replaces a column's vector by one with the values of its default or generation expression.  Rows
 * that are not selected become null.  A column that is not generated keeps the values that it
 * already has.
 */
static void
compute_column(const ComputedColumns *computed, const LakeColumn *column, Node *expression,
			   EState *estate, const LakeVector **vectors, const LakeBatch *batch)
{
	int			index = find_index(computed, column);
	LakeField  *field = unconstify(LakeField *, computed->columns.fields[index]);
	const LakeSchema schema = {.field_count = 1, .fields = field};
	RowBuffer  *values = row_buffer_create(lake_current_arena(), &schema);
	const DatumWriter *writer = datum_writer_create(field->type, false, column->type_oid,
													column->typmod, column->name);
	ExprState  *state = ExecPrepareExpr((Expr *) expression, estate);
	List	   *inputs = list_inputs(computed, expression, vectors);
	const LakeVector *const *result;

	for (uint32 row = 0, next = 0; row < batch->row_count; row++)
	{
		VectorBuilder *out = row_buffer_column(values, 0);
		bool		is_selected = next < batch->selected_count && batch->selection[next] == row;

		CHECK_FOR_INTERRUPTS();
		if (!is_selected)
			vector_append_null(out);
		else if (!bms_is_member(index, computed->generated) &&
				 !vector_is_null(vectors[index], row))
			vector_append_copy(out, vectors[index], row);
		else
			compute_value(state, GetPerTupleExprContext(estate), inputs, row, writer, out);
		row_buffer_end_row(values);
		next += is_selected;
	}
	(void) row_buffer_batch(values, 0, &result);
	vectors[index] = result[0];
}

void
computed_columns_apply(const ComputedColumns *computed, const Bitmapset *which,
					   const LakeVector **vectors, const LakeBatch *batch)
{
	const LakeRelation *relation = computed->relation;
	Relation	rel = table_open(relation->relid, NoLock);
	SavedIdentity caller = identity_reduce(rel->rd_rel->relowner);
	EState	   *estate = CreateExecutorState();
	TupleTableSlot *slot = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(rel)),
													&TTSOpsVirtual);

	/* Defaults come first, since a generated column may read one. */
	const Bitmapset *passes[] = {bms_difference(which, computed->generated), computed->generated};

	GetPerTupleExprContext(estate)->ecxt_scantuple = ExecStoreAllNullTuple(slot);
	slot->tts_tableOid = relation->relid;
	for (int pass = 0; pass < lengthof(passes); pass++)
	{
		for (int i = 0; i < relation->column_count; i++)
		{
			int			index = find_index(computed, &relation->columns[i]);
			Node	   *expression;

			if (index < 0 || !bms_is_member(index, passes[pass]) || !bms_is_member(index, which))
				continue;
			expression = build_column_default(rel, i + 1);
			if (expression != NULL)
				compute_column(computed, &relation->columns[i], expression, estate, vectors, batch);
		}
	}
	FreeExecutorState(estate);
	identity_restore(&caller);
	table_close(rel, NoLock);
}
