/*
 * Returning the result of a revert, cherry-pick or merge as a row.
 *
 * The SQL functions have different result types, each with some of the same columns.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#include "pg/history/common/outcome.h"

TableOutcome
outcome_unchanged(const LakeRelation *relation)
{
	int64		id = relation->snapshot == NULL ? -1 : relation->snapshot->id;

	return (TableOutcome) {relation->relid, id, id, .source_id = -1};
}

void
outcome_count_rows(TableOutcome *outcome, const RowChange *change)
{
	outcome->added = row_change_added(change);
	outcome->removed = change->removals->count;
	outcome->combined = change->merged.combined;
}

/* Returns a bigint, or NULL for -1. */
static NullableDatum
number_or_null(int64 number)
{
	return (NullableDatum) {Int64GetDatum(number), number == -1};
}

/* Returns a text value, or NULL for a null pointer. */
static NullableDatum
text_or_null(const char *string)
{
	return (NullableDatum) {string == NULL ? 0 : CStringGetTextDatum(string), string == NULL};
}

/* Builds a tuple of the function's result type, taking each column from the outcome by name. */
static HeapTuple
form_row(FunctionCallInfo fcinfo, const TableOutcome *outcome)
{
	const struct
	{
		const char *name;
		NullableDatum datum;
	}			columns[] = {
		{"rel", {ObjectIdGetDatum(outcome->relid)}},
		{"action", text_or_null(outcome->action)},
		{"source_snapshot_id", number_or_null(outcome->source_id)},
		{"previous_snapshot_id", number_or_null(outcome->previous_id)},
		{"current_snapshot_id", number_or_null(outcome->current_id)},
		{"rows_added", number_or_null(outcome->added)},
		{"rows_removed", number_or_null(outcome->removed)},
		{"rows_combined", number_or_null(outcome->combined)},
		{"conflicts", number_or_null(outcome->conflicts)},
		{"detail", text_or_null(outcome->detail)}
	};
	Datum		values[lengthof(columns)];
	bool		nulls[lengthof(columns)];
	TupleDesc	desc;

	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");
	for (int i = 0; i < desc->natts; i++)
	{
		int			j = 0;

		while (namestrcmp(&TupleDescAttr(desc, i)->attname, columns[j].name) != 0)
		{
			if (++j == lengthof(columns))
				elog(ERROR, "unexpected result column %d", i + 1);
		}
		values[i] = columns[j].datum.value;
		nulls[i] = columns[j].datum.isnull;
	}
	return heap_form_tuple(BlessTupleDesc(desc), values, nulls);
}

Datum
outcome_row(FunctionCallInfo fcinfo, const TableOutcome *outcome)
{
	return HeapTupleGetDatum(form_row(fcinfo, outcome));
}

void
outcome_add(FunctionCallInfo fcinfo, const TableOutcome *outcome)
{
	const ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;

	tuplestore_puttuple(result->setResult, form_row(fcinfo, outcome));
}
