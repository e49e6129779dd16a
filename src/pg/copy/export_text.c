/*
 * Converting the rows of a query to lines of JSON or CSV.
 *
 * The server's CSV writer cannot be given rows, so a split export needs this one.  It follows
 * "CSV Format" in the manual of COPY.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "commands/copy.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "pg/copy/export_text.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"

struct CsvExport
{
	TupleDesc	desc;
	CopyFormatOptions options;
	FmgrInfo   *functions;
	bool	   *is_quoted;		/* by FORCE_QUOTE */
};

struct JsonExport
{
	TupleDesc	desc;			/* has text for the columns with a function */
	FmgrInfo  **functions;		/* for each column that is written as a string */
};

static void
find_output(Oid type, FmgrInfo *output)
{
	Oid			function;
	bool		is_varlena;

	getTypeOutputInfo(type, &function, &is_varlena);
	fmgr_info(function, output);
}

static bool
has_geometry(Oid type)
{
	foreach_oid(part, typemap_contained_types(type))
	{
		if (extension_type_of(part) == EXTENSION_GEOMETRY)
			return true;
	}
	return false;
}

/* Geometries become strings, since PostGIS's cast to json rounds coordinates and drops measures. */
JsonExport *
export_json_create(TupleDesc desc)
{
	JsonExport *export = palloc(sizeof *export);

	export->desc = CreateTemplateTupleDesc(desc->natts);
	export->functions = palloc0_array(FmgrInfo *, desc->natts);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);

		if (has_geometry(attribute->atttypid))
		{
			export->functions[i] = palloc(sizeof(FmgrInfo));
			find_output(attribute->atttypid, export->functions[i]);
			TupleDescInitEntry(export->desc, i + 1, NameStr(attribute->attname), TEXTOID, -1, 0);
		}
		else
			TupleDescCopyEntry(export->desc, i + 1, desc, i + 1);
	}
	TupleDescFinalize(export->desc);
	BlessTupleDesc(export->desc);
	return export;
}

/*
 * Raises 0A000 if an anonymous row, or an array of such rows, contains a geometry.  Only the value
 * shows that, and by then its column can no longer become a string.
 */
static void
check_anonymous_rows(Datum value, Oid type, const char *column)
{
	bool		is_null;

	check_stack_depth();
	if (type == RECORDARRAYOID)
	{
		ArrayIterator rows = array_create_iterator(DatumGetArrayTypeP(value), 0, NULL);

		while (array_iterate(rows, &value, &is_null))
		{
			if (!is_null)
				check_anonymous_rows(value, RECORDOID, column);
		}
	}
	else if (type == RECORDOID)
	{
		HeapTupleHeader row = DatumGetHeapTupleHeader(value);
		TupleDesc	desc = lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(row),
												  HeapTupleHeaderGetTypMod(row));

		for (int i = 0; i < desc->natts; i++)
		{
			value = GetAttributeByNum(row, i + 1, &is_null);
			if (!is_null)
				check_anonymous_rows(value, TupleDescAttr(desc, i)->atttypid, column);
		}
		ReleaseTupleDesc(desc);
	}
	else if (type >= FirstNormalObjectId && has_geometry(type))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot export a geometry in an anonymous row of column \"%s\" to JSON",
					   column),
				errhint("Cast the geometry to text."));
}

static HeapTuple
form_row(const JsonExport *export, TupleTableSlot *slot)
{
	Datum	   *values = palloc_array(Datum, export->desc->natts);

	for (int i = 0; i < export->desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(export->desc, i);

		values[i] = slot->tts_values[i];
		if (!slot->tts_isnull[i] &&
			(column->atttypid == RECORDOID || column->atttypid == RECORDARRAYOID))
			check_anonymous_rows(values[i], column->atttypid, NameStr(column->attname));
		if (export->functions[i] != NULL && !slot->tts_isnull[i])
			values[i] = CStringGetTextDatum(OutputFunctionCall(export->functions[i], values[i]));
	}
	return heap_form_tuple(export->desc, values, slot->tts_isnull);
}

char *
export_json_line(const JsonExport *export, TupleTableSlot *slot)
{
	HeapTuple	row = form_row(export, slot);
	text	   *json = DatumGetTextPP(DirectFunctionCall1(row_to_json, HeapTupleGetDatum(row)));
	int			length = VARSIZE_ANY_EXHDR(json);
	char	   *line = memcpy(palloc0(length + 2), VARDATA_ANY(json), length);

	/* A json value can have line breaks, but only between its tokens. */
	for (char *at = line; (at = strpbrk(at, "\r\n")) != NULL;)
		*at = ' ';
	line[length] = '\n';
	return pg_server_to_any(line, length + 1, PG_UTF8);
}

CsvExport *
export_csv_create(TupleDesc desc, List *options)
{
	CsvExport  *csv = palloc0(sizeof *csv);

	ProcessCopyOptions(NULL, &csv->options, false, options);
	if (csv->options.file_encoding < 0)
		csv->options.file_encoding = pg_get_client_encoding();
	csv->desc = desc;
	csv->functions = palloc_array(FmgrInfo, desc->natts);
	csv->is_quoted = palloc0_array(bool, desc->natts);
	if (csv->options.force_quote_all || csv->options.force_quote != NIL)
	{
		foreach_int(attnum, CopyGetAttnums(desc, NULL, csv->options.force_quote))
			csv->is_quoted[attnum - 1] = true;
	}
	for (int i = 0; i < desc->natts; i++)
		find_output(TupleDescAttr(desc, i)->atttypid, &csv->functions[i]);
	return csv;
}

/* Appends a field, which may be NULL, and a delimiter. */
static void
append_field(const CsvExport *csv, StringInfo line, const char *text, bool is_quoted)
{
	const CopyFormatOptions *options = &csv->options;
	char		quote = options->quote[0];
	const char	special[] = {options->delim[0], quote, '\r', '\n', '\0'};

	if (text == NULL)
		appendStringInfoString(line, options->null_print);
	else if (is_quoted || strpbrk(text, special) != NULL ||
			 strcmp(text, options->null_print) == 0 ||
			 (csv->desc->natts == 1 && strcmp(text, "\\.") == 0))
	{
		appendStringInfoChar(line, quote);
		for (; *text != '\0'; text++)
		{
			if (*text == quote || *text == options->escape[0])
				appendStringInfoChar(line, options->escape[0]);
			appendStringInfoCharMacro(line, *text);
		}
		appendStringInfoChar(line, quote);
	}
	else
		appendStringInfoString(line, text);
	appendStringInfoChar(line, options->delim[0]);
}

static char *
end_line(const CsvExport *csv, StringInfo line)
{
	Assert(line->len > 0);
	line->data[line->len - 1] = '\n';
	return pg_server_to_any(line->data, line->len, csv->options.file_encoding);
}

const char *
export_csv_header(const CsvExport *csv)
{
	StringInfo	line = makeStringInfo();

	if (csv->options.header_line == COPY_HEADER_FALSE)
		return "";
	for (int i = 0; i < csv->desc->natts; i++)
		append_field(csv, line, NameStr(TupleDescAttr(csv->desc, i)->attname), false);
	return end_line(csv, line);
}

char *
export_csv_line(const CsvExport *csv, TupleTableSlot *slot)
{
	StringInfo	line = makeStringInfo();

	for (int i = 0; i < csv->desc->natts; i++)
	{
		const char *text = slot->tts_isnull[i] ?
			NULL : OutputFunctionCall(&csv->functions[i], slot->tts_values[i]);

		append_field(csv, line, text, csv->is_quoted[i]);
	}
	return end_line(csv, line);
}
