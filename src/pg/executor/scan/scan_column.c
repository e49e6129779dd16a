/*
 * Converts columns in batches without failing on rows that are never used.
 *
 * A value may have no equivalent in its column's declared type.  When a batch
 * fails for that reason, the error is discarded and the rest of the run is
 * converted one row at a time, so that only a row that is read can raise it.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "pg/datum/converter.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/to_datum_nested.h"
#include "pg/datum/typemap.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/scan_document.h"
#include "pg/util/try.h"
#include "types/vector.h"

/*
 * A run ends early when its Datums take this much memory.  Even a small file
 * can repeat a large dictionary entry in every row.
 */
#define RUN_BYTES ((Size) 16 << 20)

/* The most list elements that are converted without their arrays */
#define MAX_ELEMENTS 16384

/* The source of the values to convert */
typedef struct ColumnInput
{
	TaskReader *reader;
	int			index;			/* column index in the reader */
	const uint32 *selection;	/* batch row for each of column->values */
	MemoryContext context;		/* for Datums */
	Size		budget;			/* for them; 0 for the rest of RUN_BYTES */
	const LakeVector *vector;	/* if not NULL, replaces the reader's column */
	bool		skips_domain;	/* does the caller check the column's domain? */
} ColumnInput;

/* Returns how many bytes of RUN_BYTES are still available. */
static Size
bytes_left(MemoryContext context)
{
	Size		used = MemoryContextMemAllocated(context, true);

	return used < RUN_BYTES ? RUN_BYTES - used : 0;
}

/* Implements convert() with the column's converter. */
static uint32
convert_vector(const ScanColumn *column, const ColumnInput *input, const uint32 *selection,
			   uint32 count, Size budget, Datum *values, bool *nulls)
{
	const LakeVector *vector = input->vector != NULL ? input->vector :
		task_reader_column_rows(input->reader, input->index, selection, count);

	if (input->skips_domain)
		count = column_converter_convert_base(column->converter, vector, selection, count, budget,
											  input->context, values, nulls);
	else
		count = column_converter_convert(column->converter, vector, selection, count, budget,
										 input->context, values, nulls);
	if (unlikely(column->extract != NULL))
		scan_extract_members(column, values, nulls, count);
	return count;
}

/*
 * Converts up to count values, starting at index "first".  Returns the number
 * converted, which is smaller if the memory limit is reached.
 */
static uint32
convert(ScanColumn *column, const ColumnInput *input, uint32 first,
		uint32 count)
{
	const uint32 *selection = input->selection + first;
	MemoryContext caller = MemoryContextSwitchTo(input->context);
	Size		budget = input->budget > 0 ? input->budget : bytes_left(input->context);
	Datum	   *values = column->values + first;
	bool	   *nulls = column->nulls + first;

	if (column->document != NULL)
		count = scan_document_compute(column, selection, count, budget, values, nulls);
	else
		count = convert_vector(column, input, selection, count, budget, values, nulls);
	MemoryContextSwitchTo(caller);
	return count;
}

typedef struct ConvertRequest
{
	ScanColumn *column;
	const ColumnInput *input;
	uint32		first;
	uint32		count;
	uint32		done;
} ConvertRequest;

/* lake_try callback */
static void
run_request(void *arg)
{
	ConvertRequest *request = arg;

	request->done = convert(request->column, request->input, request->first, request->count);
}

/* Implements try_convert() for input functions that may hold resources. */
static uint32
try_in_subtransaction(ScanColumn *column, const ColumnInput *input, uint32 first,
					  uint32 count)
{
	ConvertRequest request = {column, input, first, count};
	MemoryContext caller;
	ErrorData  *error;

	if (IsInParallelMode())
		return 0;
	caller = MemoryContextSwitchTo(input->context);
	/* COMMIT runs the queries of holdable cursors and deferred triggers. */
	error = lake_try_in_commit(run_request, &request);
	MemoryContextSwitchTo(caller);
	if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION)
		ReThrowError(error);
	return request.done;
}

/*
 * Returns 0 if some value cannot be converted.
 *
 * Catching the error usually needs no subtransaction, because a conversion holds no
 * resource other than memory when it raises a data exception.  That is not
 * true of reading the file, which is therefore done first, nor of domain
 * constraints, which can call any function and must not see rows that the
 * query filters out.
 */
static uint32
try_convert(ScanColumn *column, const ColumnInput *input, uint32 first,
			uint32 count)
{
	ConvertRequest request = {column, input, first, count};

	if (column_converter_checks_domains(column->converter) && !input->skips_domain)
		return 0;
	if (column->document != NULL)
		scan_document_load(column);
	else
		(void) task_reader_column_rows(input->reader, input->index, NULL, 0);
	if (column->converter->has_resources)
		return try_in_subtransaction(column, input, first, count);
	return lake_try_data(run_request, &request) ? request.done : 0;
}

/* Returns valid input for a type that needs more than zeros, or NULL. */
static const char *
placeholder_input(Oid type)
{
	switch (type)
	{
		case BITOID:
		case JSONBOID:
		case JSONOID:
		case JSONPATHOID:
		case NUMERICOID:
		case TSQUERYOID:
		case TSVECTOROID:
		case VARBITOID:
		case XMLOID:
			return "0";
		case CIDROID:
		case INETOID:
			return "::";
		case PATHOID:
		case POLYGONOID:
			return "((0,0))";
		default:
			return type_is_range(type) ? "empty" : type_is_multirange(type) ? "{}" : NULL;
	}
}

/* Nothing is known about the values of an extension's type. */
static bool
has_placeholder(const ScanColumn *column, Oid type)
{
	if (column->converter->embedding != NULL)
		return false;
	return column->converter->text_form == NULL || placeholder_input(type) != NULL ||
		type_is_enum(type) || OidIsValid(typemap_element_oid(type)) ||
		(type < FirstGenbkiObjectId && get_typlen(type) > 0);
}

/* Returns some value of a type for which has_placeholder() holds. */
static Datum
placeholder_value(Oid type)
{
	int16		length = get_typlen(type);
	const char *input = placeholder_input(type);
	void	   *zeros;

	if (get_typbyval(type))
		return (Datum) 0;
	if (input != NULL)
	{
		Oid			function;
		Oid			io_param;

		getTypeInputInfo(type, &function, &io_param);
		return OidInputFunctionCall(function, pstrdup(input), io_param, -1);
	}
	if (type_is_array(type))
		return PointerGetDatum(construct_empty_array(get_element_type(type)));
	if (type_is_rowtype(type))
	{
		TupleDesc	desc = lookup_rowtype_tupdesc_copy(type, -1);
		bool	   *nulls = memset(palloc(desc->natts), true, desc->natts);

		zeros = palloc0(desc->natts * sizeof(Datum));
		return HeapTupleGetDatum(heap_form_tuple(desc, zeros, nulls));
	}
	zeros = palloc0(Max(length, VARHDRSZ));
	if (length < 0)
		SET_VARSIZE(zeros, VARHDRSZ);
	return PointerGetDatum(zeros);
}

/*
 * Stands in for an unconvertible value of an unused column.  It is never
 * stored, but UPDATE checks the row against the NOT NULL constraints.  Returns
 * false if no value of the type is known.
 */
static bool
set_placeholder(LakeScan *scan, ScanColumn *column, uint32 row)
{
	TupleDesc	desc = RelationGetDescr(scan->node->ss.ss_currentRelation);
	Form_pg_attribute form = TupleDescAttr(desc, column->source->attnum - 1);
	MemoryContext caller;

	if (form->attnotnull && !has_placeholder(column, getBaseType(form->atttypid)))
		return false;
	caller = MemoryContextSwitchTo(scan->cursor.context);
	column->nulls[row] = !form->attnotnull;
	column->values[row] = form->attnotnull ?
		placeholder_value(getBaseType(form->atttypid)) : (Datum) 0;
	MemoryContextSwitchTo(caller);
	return true;
}

/*
 * The first value requested from a run is converted alone, since its row may
 * be the only one that passes a join.  The second request converts the rest
 * of the run, unless the values are documents, which take too long to build for
 * rows that may be discarded.  Large values end the run early and shorten the following runs.
 */
static bool
convert_current(LakeScan *scan, ScanColumn *column, bool missing_ok)
{
	ColumnInput input = {
		.reader = scan->binding.reader,
		.index = column->input,
		.selection = scan->cursor.batch.selection + scan->cursor.run_first,
		.context = scan->cursor.context
	};
	uint32		row = scan->cursor.row - 1;
	uint32		done = 0;
	bool		ends_run;
	LakeErrorContext errctx;

	lake_context_push(&errctx, "scanning", scan->version.title);
	if (column->converted == 0)
		column->is_row_by_row = column->converter->builds_documents && column->document == NULL;
	else if (!column->is_row_by_row)
	{
		done = try_convert(column, &input, row, scan->cursor.row_count - row);
		column->is_row_by_row = done == 0;
	}
	ends_run = done > 0 || bytes_left(scan->cursor.context) == 0;
	if (done == 0)
		done = missing_ok ? try_convert(column, &input, row, 1) :
			convert(column, &input, row, 1);
	lake_context_pop(&errctx);
	if (done == 0)
		return false;
	column->converted = row + done;
	if (ends_run && column->converted < scan->cursor.row_count)
		scan->cursor.row_count = scan->cursor.run_rows = column->converted;
	return true;
}

void
scan_column_convert(LakeScan *scan, ScanColumn *column)
{
	if (!convert_current(scan, column, column->is_unused) &&
		!set_placeholder(scan, column, scan->cursor.row - 1))
		(void) convert_current(scan, column, false);
}

bool
scan_column_try(LakeScan *scan, ScanColumn *column)
{
	return convert_current(scan, column, true);
}

bool
scan_column_fetch(LakeScan *scan, const ScanColumn *column, const uint32 *rows, uint32 count,
				  int flags, Size *max_bytes, Datum *values, bool *nulls)
{
	ColumnInput input = {
		.reader = scan->binding.reader,
		.index = column->input,
		.selection = rows,
		.context = CurrentMemoryContext,
		.budget = Max(*max_bytes, 1),
		.skips_domain = (flags & FETCH_SKIP_DOMAIN) != 0
	};
	Size		before = MemoryContextMemAllocated(input.context, false);
	ScanColumn	target = *column;
	uint32		converted;

	target.values = values;
	target.nulls = nulls;
	CHECK_FOR_INTERRUPTS();
	converted = (flags & FETCH_MISSING_OK) ? try_convert(&target, &input, 0, count) :
		convert(&target, &input, 0, count);
	*max_bytes -= Min(*max_bytes,
					  Max(MemoryContextMemAllocated(input.context, false), before) - before);
	return converted == count;
}

/* Like scan_column_fetch(), but a single row of an unused column gets a placeholder if it must. */
static bool
fetch_for_whole_row(LakeScan *scan, ScanColumn *column, const uint32 *rows, uint32 count,
					bool missing_ok, Size *max_bytes)
{
	int			flags = missing_ok ? FETCH_MISSING_OK : 0;

	if (scan_column_fetch(scan, column, rows, count, column->is_unused ? FETCH_MISSING_OK : flags,
						  max_bytes, column->values, column->nulls))
		return true;
	return column->is_unused && count == 1 &&
		(set_placeholder(scan, column, 0) ||
		 scan_column_fetch(scan, column, rows, 1, flags, max_bytes, column->values, column->nulls));
}

bool
scan_column_fetch_rows(LakeScan *scan, const uint32 *rows, uint32 count, bool missing_ok,
					   Size *max_bytes, Datum *tuples)
{
	TupleDesc	desc = RelationGetDescr(scan->node->ss.ss_currentRelation);
	int			column_count = scan->binding.column_count;
	ScanColumn *columns = palloc_array(ScanColumn, column_count);
	Datum	   *values = palloc0_array(Datum, desc->natts);
	bool	   *nulls = memset(palloc(desc->natts), true, desc->natts);

	for (int i = 0; i < column_count; i++)
	{
		columns[i] = scan->binding.columns[i];
		columns[i].values = palloc_array(Datum, count);
		columns[i].nulls = palloc(count);
		if (!fetch_for_whole_row(scan, &columns[i], rows, count, missing_ok, max_bytes))
			return false;
	}
	for (uint32 row = 0; row < count; row++)
	{
		HeapTuple	tuple;

		for (int i = 0; i < column_count; i++)
		{
			values[columns[i].attribute] = columns[i].values[row];
			nulls[columns[i].attribute] = columns[i].nulls[row];
		}
		tuple = heap_form_tuple(desc, values, nulls);

		/* Rows can share a large value, of which each tuple has a copy. */
		if (tuple->t_len > *max_bytes)
			return false;
		*max_bytes -= tuple->t_len;
		tuples[row] = PointerGetDatum(tuple->t_data);
	}
	return true;
}

/*
 * Moves from a vector of structs and its converter to those of one attribute.  Returns false if
 * the structs must be converted as a whole.
 */
static bool
enter_member(AttrNumber member, const LakeVector **vector, ColumnConverter **converter)
{
	const RowConverter *row = (*converter)->row;
	const LakeVector *structs = *vector;

	if (row == NULL || (*converter)->checks_domain ||
		(structs->nulls != NULL && memchr(structs->nulls, 1, structs->count) != NULL))
		return false;
	for (int i = 0; i < row->attribute_count; i++)
	{
		if (row->attributes[i].attribute != member - 1)
			continue;
		*vector = structs->children[row->attributes[i].field];
		*converter = row->attributes[i].converter;
		return !(*converter)->checks_domain;
	}
	return false;
}

int
scan_column_fetch_elements(LakeScan *scan, const ScanColumn *column, AttrNumber member,
						   const uint32 *rows, uint32 count, uint32 **owners, ScanColumn *target)
{
	const ColumnConverter *converter = column->converter;
	ColumnInput input = {scan->binding.reader, column->input,
	.context = CurrentMemoryContext, .budget = RUN_BYTES / 2};
	const LakeVector *lists;
	uint32	   *elements;
	uint64		total = 0;

	if (column->extract != NULL || converter->array == NULL || converter->checks_domain ||
		converter->type->kind != LAKE_LIST || converter->array->dimensions != 1)
		return -1;
	lists = task_reader_column_rows(input.reader, input.index, rows, count);
	for (uint32 i = 0; i < count; i++)
		total += lists->offsets[rows[i] + 1] - lists->offsets[rows[i]];
	if (total > MAX_ELEMENTS)
		return -1;
	input.vector = lists->children[0];
	target->converter = converter->array->element;
	if (member != 0 && !enter_member(member, &input.vector, &target->converter))
		return -1;
	input.selection = elements = palloc(total * sizeof *elements);
	target->values = palloc(total * sizeof *target->values);
	target->nulls = palloc(total);
	*owners = palloc(total * sizeof **owners);
	total = 0;
	for (uint32 i = 0; i < count; i++)
	{
		uint32		end = vector_is_null(lists, rows[i]) ? 0 : lists->offsets[rows[i] + 1];

		for (uint32 element = lists->offsets[rows[i]]; element < end; element++)
		{
			(*owners)[total] = i;
			elements[total++] = element;
		}
	}
	return total == 0 || try_convert(target, &input, 0, total) == total ? (int) total : -1;
}

uint32
scan_column_sample(ScanColumn *column, TaskReader *reader, int index,
				   const uint32 *selection, uint32 count, MemoryContext context)
{
	ColumnInput input = {reader, index, selection, context};
	uint32		done = try_convert(column, &input, 0, count);

	if (done > 0)
		return done;
	do
	{
		if (try_convert(column, &input, done, 1) == 0)
			column->nulls[done] = true;
	} while (++done < count && bytes_left(context) > 0);
	return done;
}
