/*
 * Keeping DateStyle from deciding what the dates of a file mean.
 *
 * This covers the dates that spelling.h does not rewrite: nested ones, and unusual forms that only
 * the server can parse.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/datum.h"
#include "utils/typcache.h"

#include "pg/csv_json/date_input.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/util/compat_copy.h"

typedef struct DateInput
{
	FmgrInfo	function;
	const Spelling *spelling;
	bool		is_scalar;
	bool		is_by_value;
	int16		length;
} DateInput;

static bool
has_dates(Oid type)
{
	SpelledKind kind;
	TupleDesc	desc;

	check_stack_depth();
	type = getBaseType(type);
	if (type_is_array(type))
		return has_dates(get_element_type(type));
	if (type_is_multirange(type))
		return has_dates(get_multirange_range(type));
	if (type_is_range(type))
		return has_dates(get_range_subtype(type));
	if (get_typtype(type) != TYPTYPE_COMPOSITE)
		return text_spelling_kind(type, &kind) && kind == SPELLED_DATE;
	desc = lookup_rowtype_tupdesc_copy(type, -1);
	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped && has_dates(TupleDescAttr(desc, i)->atttypid))
			return true;
	}
	return false;
}

static Datum
call_in_order(FunctionCallInfo fcinfo, DateInput *input, int order)
{
	int			session_order = DateOrder;
	volatile Datum value;

	PG_TRY();
	{
		DateOrder = order;
		fcinfo->flinfo = &input->function;
		value = FunctionCallInvoke(fcinfo);
	}
	PG_FINALLY();
	{
		DateOrder = session_order;
	}
	PG_END_TRY();
	return value;
}

static Datum
ordered_input(PG_FUNCTION_ARGS)
{
	DateInput  *input = fcinfo->flinfo->fn_extra;
	const char *text = PG_GETARG_CSTRING(0);
	unsigned	readings = input->spelling->readings & READINGS_OF_DATES;
	Datum		value;
	Datum		other;

	fcinfo->flinfo = &input->function;
	if (text == NULL || (input->is_scalar && spelling_begins_with_year(text)))
		return FunctionCallInvoke(fcinfo);
	value = call_in_order(fcinfo, input, readings == READING_YMD ? DATEORDER_YMD :
						  readings == READING_DMY ? DATEORDER_DMY : DATEORDER_MDY);
	if (readings != READINGS_OF_DATES || compat_input_has_failed(fcinfo))
		return value;
	other = call_in_order(fcinfo, input, DATEORDER_DMY);
	if (!compat_input_has_failed(fcinfo) &&
		!datumIsEqual(value, other, input->is_by_value, input->length))
		text_spelling_report_ambiguous(SPELLED_DATE, text);
	return value;
}

void
date_input_install(FmgrInfo *function, Oid type, const Spelling *spelling)
{
	DateInput  *input;
	SpelledKind kind;

	if (!has_dates(type))
		return;
	input = palloc(sizeof *input);
	*input = (DateInput) {*function, spelling, text_spelling_kind(getBaseType(type), &kind)};
	get_typlenbyval(type, &input->length, &input->is_by_value);
	function->fn_addr = ordered_input;
	function->fn_extra = input;
}
