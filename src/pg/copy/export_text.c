/*
 * Converting the rows of a query to lines of JSON or CSV.
 *
 * The server's CSV writer cannot be given rows, so a split export needs this one.  It follows
 * "CSV Format" in the manual of COPY.
 */
#include "postgres.h"

#include "commands/copy.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "pg/copy/export_text.h"
#include "pg/util/compat.h"

struct CsvExport
{
	TupleDesc	desc;
	CopyFormatOptions options;
	FmgrInfo   *functions;
	bool	   *is_quoted;		/* by FORCE_QUOTE */
};

char *
export_json_line(TupleDesc desc, TupleTableSlot *slot)
{
	HeapTuple	row = heap_form_tuple(desc, slot->tts_values, slot->tts_isnull);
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
	{
		Oid			function;
		bool		is_varlena;

		getTypeOutputInfo(TupleDescAttr(desc, i)->atttypid, &function, &is_varlena);
		fmgr_info(function, &csv->functions[i]);
	}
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
