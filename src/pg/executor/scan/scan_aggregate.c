/*
 * Computes the aggregates that are pushed down: count(*), min and max.
 *
 * Each takes one pass over the table, which usually reads no data.  count(*)
 * uses the row counts of files without deletes.  min and max begin with the
 * file that has the best bound.  Those bounds are not promised to be exact, so
 * the value comes from the Parquet statistics where they are, or else from the
 * rows.  It then excludes the other files; see scan_top_n.c.
 */
#include "postgres.h"

#include "common/int.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/sortsupport.h"

#include "data/column/vector_convert.h"
#include "pg/executor/scan/scan_aggregate.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/pushdown/min_max.h"

static Datum
count_rows(LakeScan *scan, NextRows next_rows)
{
	int64		count = 0;

	while (next_rows(scan))
	{
		if (scan->cursor.row_count > PG_INT64_MAX ||
			pg_add_s64_overflow(count, scan->cursor.row_count, &count))
			ereport(ERROR,
					errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
					errmsg("bigint out of range"));
	}
	return Int64GetDatum(count);
}

/* Prepares another pass, which reads one column, or none if attnum is 0. */
static void
begin_pass(LakeScan *scan, AttrNumber attnum)
{
	MemoryContext caller = MemoryContextSwitchTo(scan->context);

	scan_unbind(scan);
	scan->cursor.next_task = 0;
	list_free(scan->attnums);
	scan->attnums = attnum == 0 ? NIL : list_make1_int(attnum);
	MemoryContextSwitchTo(caller);
}

/* Converts the value that the threshold has found. */
static void
convert_threshold(LakeScan *scan, const TopN *top, NullableDatum *result)
{
	const LakeValue *value = top_n_threshold(top);
	const LakeType *type = top_n_order(top)->type;
	ScalarSlot	slot;
	LakeVector	vector = {.layout = lake_type_layout(type), .count = 1, .values = &slot};
	uint32		row = 0;
	LakeErrorContext errctx;

	if (value == NULL || value->is_null)
		return;
	vector_value_to_slot(type, value, &slot);
	lake_context_push(&errctx, "scanning", scan->version.title);
	column_converter_convert(scan->binding.columns[0].converter, &vector, &row, 1, MaxAllocSize,
							 CurrentMemoryContext, &result->value, &result->isnull);
	lake_context_pop(&errctx);
}

/* Compares the Datums of the current run with the result so far. */
static void
compare_run(LakeScan *scan, const Aggref *aggregate, SortSupport order, NullableDatum *result)
{
	ScanColumn *column = &scan->binding.columns[0];
	int16		length;
	bool		by_value;

	get_typlenbyval(aggregate->aggtype, &length, &by_value);
	while (scan->cursor.row < scan->cursor.row_count)
	{
		uint64		row = scan->cursor.row++;

		if (row >= column->converted)
			scan_column_convert(scan, column);
		if (ApplySortComparator(column->values[row], column->nulls[row],
								result->value, result->isnull, order) >= 0)
			continue;
		if (!result->isnull && !by_value)
			pfree(DatumGetPointer(result->value));
		result->value = datumCopy(column->values[row], by_value, length);
		result->isnull = false;
	}
}

static NullableDatum
find_min_max(LakeScan *scan, const Aggref *aggregate, NextRows next_rows)
{
	NullableDatum result = {.isnull = true};
	SortSupportData order = {.ssup_cxt = CurrentMemoryContext,
	.ssup_collation = aggregate->inputcollid};
	ScanTopN   *top = palloc0(sizeof *top);
	MinMaxCall	call;

	if (!min_max_match(aggregate, &call))
		elog(ERROR, "aggregate %u cannot be pushed down", aggregate->aggfnoid);
	PrepareSortSupportFromOrderingOp(call.sort_operator, &order);
	begin_pass(scan, call.attnum);
	top->key = call.argument;
	top->collation = aggregate->inputcollid;
	top->descending = call.is_max;
	scan->top_n = top;

	/* Rows arrive only if the column's lake type has changed since planning. */
	while (next_rows(scan))
	{
		if (scan->binding.column_count > 0)
			compare_run(scan, aggregate, &order, &result);
	}
	if (top->read.threshold != NULL)
		convert_threshold(scan, top->read.threshold, &result);
	scan->top_n = NULL;
	return result;
}

void
scan_aggregate(LakeScan *scan, NextRows next_rows)
{
	List	   *tlist = ((ForeignScan *) scan->node->ss.ps.plan)->fdw_scan_tlist;
	MemoryContext caller =
		MemoryContextSwitchTo(scan->node->ss.ps.ps_ExprContext->ecxt_per_tuple_memory);
	NullableDatum *results = palloc0(list_length(tlist) * sizeof *results);
	ListCell   *cell;

	foreach(cell, tlist)
	{
		const Aggref *aggregate = castNode(Aggref, lfirst_node(TargetEntry, cell)->expr);
		NullableDatum *result = &results[foreach_current_index(cell)];

		if (!aggregate->aggstar)
			*result = find_min_max(scan, aggregate, next_rows);
		else
		{
			if (list_length(tlist) > 1)
				begin_pass(scan, 0);
			result->value = count_rows(scan, next_rows);
		}
	}
	/* Binding clears the slot, so it is filled last. */
	for (int i = 0; i < list_length(tlist); i++)
	{
		scan->slot->tts_values[i] = results[i].value;
		scan->slot->tts_isnull[i] = results[i].isnull;
	}
	ExecStoreVirtualTuple(scan->slot);
	MemoryContextSwitchTo(caller);
}
