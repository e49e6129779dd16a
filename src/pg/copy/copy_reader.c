/*
 * Turning the input of a COPY FROM into rows of its table, in any format.
 *
 * The server's parser splits the lines of CSV and text, and is restarted for each file or chunk.
 * The rules of text_rows.h then apply, unless the command must mean what it does in PostgreSQL.
 * For JSON and Parquet, the parser only lends its buffers, input functions and defaults.
 */
#include "postgres.h"

#include "commands/progress.h"
#include "mb/pg_wchar.h"
#include "nodes/makefuncs.h"

#include "pg/config/option_value.h"
#include "pg/copy/copy_parquet.h"
#include "pg/copy/copy_reader.h"
#include "pg/copy/copy_survey.h"
#include "pg/csv_json/date_input.h"
#include "pg/csv_json/fast_input.h"
#include "pg/csv_json/fast_line.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"

/*
 * A long row is held as a line, as fields, as values and as a tuple.  Each
 * delimiter adds a pointer.
 */
#define ROW_EXPANSION(format)	(4 + ((format) <= COPY_FILE_CSV ? sizeof(char *) : 0))

/* The assumed memory of an input function for each element of a value, such as an array or jsonb */
#define ELEMENT_BYTES 128

/* What convert_fields() needs for nearly all values of a column */
typedef struct CopyField
{
	int			index;			/* of the attribute */
	int32		typmod;
	FastParser	parser;			/* NULL if each value needs convert_field() */
} CopyField;

/* copy_data_source_cb.  It has no argument, and a static variable would break when COPYs nest. */
static int
read_bytes(void *buffer, int min_bytes, int max_bytes)
{
	CopyReader *reader = error_context_stack->arg;
	CopyChunk  *chunk = &reader->chunk;
	Size		length;

	if (error_context_stack->callback != copy_reader_describe)
		elog(ERROR, "unexpected error context in COPY FROM");
	CHECK_FOR_INTERRUPTS();
	if ((length = Min(max_bytes, chunk->length)) > 0)
	{
		memcpy(buffer, chunk->data, length);
		chunk->data += length;
		chunk->length -= length;
	}
	else if (chunk->is_open_ended)
		length = copy_input_read(reader->input, buffer, max_bytes);
	if (reader->may_have_bom)
		length = text_file_strip_bom(buffer, length);
	reader->may_have_bom = false;
	if (reader->input == NULL)
		return length;
	if (reader->input->target != NULL)
		lake_arena_expect(reader->input->arena, reader->row_bytes * ROW_EXPANSION(reader->format));
	if (!compat_copy_is_binary(&reader->parser->opts))
		reader->row_bytes = reader->parser->line_buf.len;
	reader->row_bytes += length;

	/* The server adds the length, and reports the sum. */
	reader->parser->bytes_processed = reader->input->position - length;
	pgstat_progress_update_param(PROGRESS_COPY_BYTES_PROCESSED, reader->input->position);
	return length;
}

/*
 * Calls the function in fn_extra, in the context fn_mcxt.  The estimate covers what that context
 * does not see, such as the memory of libxml2.
 */
static Datum
call_within_budget(FunctionCallInfo fcinfo, const char *data, Size length)
{
	MemoryContext caller = MemoryContextSwitchTo(fcinfo->flinfo->fn_mcxt);
	Size		elements = 0;
	Datum		value;

	for (Size i = 0; i < length; i++)
		elements += (data[i] == ',') | (data[i] == ' ') | (data[i] == '[') | (data[i] == '{') |
			(data[i] == '<');
	lake_arena_expect(lake_current_arena(), length + elements * ELEMENT_BYTES);
	fcinfo->flinfo = fcinfo->flinfo->fn_extra;
	value = FunctionCallInvoke(fcinfo);
	MemoryContextSwitchTo(caller);
	return value;
}

static Datum
budgeted_input(PG_FUNCTION_ARGS)
{
	const char *text = PG_GETARG_CSTRING(0);

	return call_within_budget(fcinfo, text, text == NULL ? 0 : strlen(text));
}

static Datum
budgeted_receive(PG_FUNCTION_ARGS)
{
	StringInfo	bytes = (StringInfo) PG_GETARG_POINTER(0);

	return bytes == NULL ?
		call_within_budget(fcinfo, NULL, 0) : call_within_budget(fcinfo, bytes->data, bytes->len);
}

/* A small archive can hold a value whose input function would allocate gigabytes. */
static void
apply_budget(FmgrInfo *function, Oid type, CopyFileFormat format, MemoryContext context)
{
	type = getBaseType(type);
	if (format == COPY_FILE_UNKNOWN || get_typlen(type) > 0 ||
		type == TEXTOID || type == VARCHAROID ||
		type == BPCHAROID || type == BYTEAOID || type == NUMERICOID || type == JSONOID)
		return;
	function->fn_extra = memcpy(palloc(sizeof *function), function, sizeof *function);
	function->fn_mcxt = context;
	function->fn_addr = format == COPY_FILE_BINARY ? budgeted_receive : budgeted_input;
}

static void
prepare_columns(CopyReader *reader, List *keys)
{
	CopyFromState parser = reader->parser;
	int			count = list_length(parser->attnumlist);

	reader->keys = palloc_array(char *, count);
	reader->fields = palloc_array(CopyField, count);
	for (int i = 0; i < count; i++)
	{
		int			index = list_nth_int(parser->attnumlist, i) - 1;
		Form_pg_attribute attribute = TupleDescAttr(parser->rel->rd_att, index);
		FmgrInfo   *function = &parser->in_functions[index];

		reader->fields[i] = (CopyField) {index, attribute->atttypmod};
		if (!parser->opts.force_null_flags[index] &&
			(!reader->is_inferred || attribute->atttypid == TEXTOID))
			reader->fields[i].parser = fast_input_parser(function->fn_oid);
		reader->keys[i] = i < list_length(keys) ?
			strVal(list_nth(keys, i)) : NameStr(attribute->attname);
		fast_input_install(function);
		apply_budget(function, attribute->atttypid, reader->format, reader->value_context);
	}
}

/* Does the command need the server's own assignment of fields to columns? */
static bool
is_positional(const CopyReader *reader)
{
	return compat_copy_has_long_header(&reader->parser->opts) ||
		options_find_local(reader->options, "default") != NULL || reader->parser->attnumlist == NIL;
}

static void
use_date_order(CopyReader *reader, const Spelling *spelling)
{
	CopyFromState parser = reader->parser;

	foreach_int(attnum, parser->attnumlist)
		date_input_install(&parser->in_functions[attnum - 1],
						   TupleDescAttr(parser->rel->rd_att, attnum - 1)->atttypid, spelling);
}

/* Would a null for an attribute fail?  A trigger, also one of a partition, could replace it. */
static bool
rejects_null(CopyFromState parser, int index)
{
	Relation	rel = parser->rel;

	return TupleDescAttr(rel->rd_att, index)->attnotnull &&
		!parser->opts.force_notnull_flags[index] &&
		rel->rd_rel->relkind != RELKIND_PARTITIONED_TABLE &&
		(rel->trigdesc == NULL || !rel->trigdesc->trig_insert_before_row);
}

void
copy_reader_use_text_rows(CopyReader *reader)
{
	CopyFromState parser = reader->parser;
	const char *delimiter = options_find_local(reader->options, "delimiter");
	int			count = list_length(parser->attnumlist);

	if (reader->format != COPY_FILE_JSON && is_positional(reader))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("DEFAULT and a HEADER of several lines cannot be used with the options of lakefdw"),
				errhint("Use SKIP to omit leading lines."));
	if (delimiter != NULL)
		parser->opts.delim = pstrdup(delimiter);
	parser->opts.header_line = COPY_HEADER_FALSE;
	text_file_attach(&reader->file, parser, reader->format == COPY_FILE_JSON, reader->options);
	reader->text = text_rows_create(&reader->file, count, reader->keys, reader->options);
	reader->text->rejects_unknown = reader->is_inferred;
	for (int i = 0; i < count; i++)
	{
		int			index = list_nth_int(parser->attnumlist, i) - 1;
		Oid			type = TupleDescAttr(parser->rel->rd_att, index)->atttypid;

		text_rows_request(reader->text, i, type, reader->is_inferred);
		if (rejects_null(parser, index))
			text_rows_require(reader->text, i, type);
	}
	use_date_order(reader, &reader->text->spelling.known);
}

/* Gives the option header, whose value the server has parsed, the form that text_rows.h needs. */
static void
normalize_header(CopyReader *reader)
{
	int			header = reader->parser->opts.header_line;
	ListCell   *cell;

	if (compat_copy_has_long_header(&reader->parser->opts))
		return;
	reader->options = list_copy(reader->options);
	foreach(cell, reader->options)
	{
		char	   *value = header == COPY_HEADER_MATCH ? "match" :
			header == COPY_HEADER_FALSE ? "false" : "true";

		if (strcmp(lfirst_node(DefElem, cell)->defname, "header") == 0)
			lfirst(cell) = makeDefElem("header", (Node *) makeString(value), -1);
	}
}

void
copy_reader_open(CopyReader *reader, const CopyTarget *target)
{
	CopyFormatOptions *options = &reader->parser->opts;

	reader->input = copy_input_open(target, reader->parser->attnumlist);
	if (reader->format == COPY_FILE_PARQUET)
		use_date_order(reader, &reader->spelling.known);
	if (reader->format == COPY_FILE_PARQUET || reader->format == COPY_FILE_BINARY ||
		(target->location == NULL && !reader->is_strict))
		return;
	if (!reader->is_strict && is_positional(reader))
	{
		/* Otherwise a header in another order would swap columns. */
		if (options->header_line == COPY_HEADER_TRUE)
			options->header_line = COPY_HEADER_MATCH;
		use_date_order(reader, &reader->spelling.known);
		return;
	}
	if (!reader->is_inferred)
		reader->options = copy_survey(reader);
	reader->input->skipped_lines = text_file_skipped_lines(reader->options);
	copy_reader_use_text_rows(reader);
	copy_survey_enable(reader);
}

bool
copy_reader_is_insert_option(const DefElem *option)
{
	return options_is_word("freeze|on_error|log_verbosity|reject_limit", option->defname);
}

static bool
format_has_option(CopyFileFormat format, const DefElem *option)
{
	if (format == COPY_FILE_JSON)
		return copy_reader_is_insert_option(option) || strcmp(option->defname, "encoding") == 0;
	return format != COPY_FILE_PARQUET || strcmp(option->defname, "freeze") == 0;
}

/* Notes lakefdw's own options, and returns the others.  Sets *keys from the internal ones. */
static List *
split_options(CopyReader *reader, List **keys)
{
	CopyFileFormat format = reader->format;
	List	   *others = NIL;

	foreach_node(DefElem, option, reader->options)
	{
		const char *name = option->defname;

		if (options_is_word(COPY_INFERRED_OPTION "|" COPY_STRICT_OPTION, name) &&
			(option->arg == NULL || IsA(option->arg, List)))
		{
			reader->is_strict = true;
			reader->is_inferred |= strcmp(name, COPY_INFERRED_OPTION) == 0;
			*keys = (List *) option->arg;
		}
		else if ((format <= COPY_FILE_CSV && options_is_word(LINE_OPTIONS, name)) ||
				 ((format <= COPY_FILE_CSV || format == COPY_FILE_JSON) &&
				  options_is_word(SPELLING_OPTIONS, name)) ||
				 (format == COPY_FILE_PARQUET && strcmp(name, "date_order") == 0))
			reader->is_strict = true;
		else if (!format_has_option(format, option))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("COPY option \"%s\" cannot be used with format %s", name,
						   copy_target_format_name(format)));
		else if (strcmp(name, "encoding") == 0 && format != COPY_FILE_UNKNOWN &&
				 format != COPY_FILE_BINARY && text_file_utf16(reader->options) != NULL)
			others = lappend(others, makeDefElem("encoding", (Node *) makeString("UTF8"), -1));
		else
			others = lappend(others, option);
	}
	return others;
}

CopyReader *
copy_reader_create(ParseState *pstate, Relation rel, CopyFileFormat format, List *columns,
				   List *options)
{
	/* The server reads a header at once, before any file is open. */
	static const char binary_header[19] = "PGCOPY\n\377\r\n";
	CopyReader *reader = palloc(sizeof *reader);
	ErrorContextCallback context = {error_context_stack, copy_reader_describe, reader};
	List	   *keys = NIL;
	List	   *parser_options;

	*reader = (CopyReader) {format, columns, options, .is_strict = format == COPY_FILE_JSON,
							.chunk = {.data = binary_header, .length = sizeof binary_header}};
	parser_options = split_options(reader, &keys);
	error_context_stack = &context;
	reader->parser = BeginCopyFrom(pstate, rel, NULL, NULL, false, read_bytes, columns,
								   parser_options);
	error_context_stack = context.previous;
	if (format == COPY_FILE_JSON && reader->parser->opts.file_encoding < 0)
		reader->parser->file_encoding = PG_UTF8;

	/* This keeps the error context from quoting a value. */
	if (format == COPY_FILE_PARQUET)
		compat_copy_set_binary(&reader->parser->opts);
	reader->econtext = CreateStandaloneExprContext();
	reader->value_context = budgeted_context_create();
	prepare_columns(reader, keys);
	reader->uses_fast_line = compat_copy_is_csv(&reader->parser->opts) &&
		!reader->parser->opts.convert_selectively &&
		options_find_local(options, "default") == NULL &&
		options_find_local(options, "log_verbosity") == NULL;
	reader->spelling = text_spelling_of(options);
	normalize_header(reader);
	return reader;
}

void
copy_reader_describe(void *arg)
{
	const CopyReader *reader = arg;
	CopyFromState parser = reader->parser;

	if (reader->chunk.name == NULL)
		return;
	CopyFromErrorCallback(parser);
	copy_input_describe(unconstify(char *, reader->chunk.name));
	if (reader->format <= COPY_FILE_CSV || reader->format == COPY_FILE_JSON ||
		(reader->format == COPY_FILE_PARQUET && geterrcode() == ERRCODE_DATETIME_FIELD_OVERFLOW &&
		 parser->cur_attval != NULL))
		text_file_hint();
	if (reader->text != NULL)
		text_file_hint_label(&reader->file, parser->cur_attval);
	if (reader->format <= COPY_FILE_CSV && !reader->is_inferred && parser->cur_lineno == 1 &&
		parser->cur_attval != NULL && isalpha((unsigned char) parser->cur_attval[0]) &&
		ERRCODE_TO_CATEGORY(geterrcode()) == ERRCODE_DATA_EXCEPTION)
		errhint("If the first line contains the names of the columns, specify HEADER.");
}

void
copy_reader_begin(CopyReader *reader, const CopyChunk *chunk, const FieldMap *map)
{
	CopyFromState parser = reader->parser;
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(reader));

	if (reader->format == COPY_FILE_PARQUET && reader->parquet == NULL)
		reader->parquet = copy_parquet_create(parser, reader->input, reader->keys,
											  reader->is_inferred);
	reader->chunk = *chunk;
	reader->may_have_bom = !chunk->is_continuation && parser->file_encoding == PG_UTF8 &&
		(reader->format == COPY_FILE_CSV || reader->format == COPY_FILE_JSON);
	parser->raw_reached_eof = parser->input_reached_eof = parser->input_reached_error =
		parser->line_buf_valid = false;
	parser->raw_buf_index = parser->raw_buf_len = parser->input_buf_index =
		parser->input_buf_len = 0;
	parser->cur_attname = parser->cur_attval = NULL;
	parser->cur_lineno = chunk->lines;
	parser->eol_type = chunk->line_end;
	if (reader->text != NULL)
	{
		reader->file.json = chunk->json;
		reader->file.is_partial = chunk->is_partial;
		reader->file.is_inline = chunk->name[0] == '\0';
		text_rows_begin(reader->text, name_to_lake(chunk->name));
		if (chunk->is_continuation)
			text_rows_resume(reader->text, map);
	}
	else if (reader->format == COPY_FILE_PARQUET)
		copy_parquet_begin(reader->parquet);
	else if (reader->format == COPY_FILE_BINARY)
		ReceiveCopyBinaryHeader(parser);
	MemoryContextSwitchTo(caller);
}

bool
copy_reader_map_fields(CopyReader *reader, const CopyChunk *chunk, FieldMap *map)
{
	MemoryContext caller;

	if (reader->text == NULL)
		return true;
	copy_reader_begin(reader, chunk, NULL);
	caller = MemoryContextSwitchTo(reader->econtext->ecxt_per_tuple_memory);
	if (!reader->text->map.is_known)
		(void) text_rows_next(reader->text);
	MemoryContextSwitchTo(caller);
	ResetExprContext(reader->econtext);
	*map = reader->text->map;
	return map->is_known;
}

/* Applies FORCE_NULL and FORCE_NOT_NULL to the input for an attribute. */
static inline const char *
forced_input(const CopyFormatOptions *options, int index, const char *text)
{
	if (text == NULL)
		return options->force_notnull_flags[index] ? options->null_print : NULL;
	return options->force_null_flags[index] && strcmp(text, options->null_print) == 0 ? NULL : text;
}

static void
evaluate_defaults(CopyReader *reader, Datum *values, bool *nulls)
{
	CopyFromState parser = reader->parser;

	parser->cur_attname = parser->cur_attval = NULL;
	for (int i = 0; i < parser->num_defaults; i++)
		values[parser->defmap[i]] = ExecEvalExpr(compat_copy_default(parser, i), reader->econtext,
												 &nulls[parser->defmap[i]]);
}

/* Converts any value of the command's column i.  Returns false if ON_ERROR must handle it. */
static bool
convert_field(CopyReader *reader, int i, Datum *value, bool *is_null)
{
	CopyFromState parser = reader->parser;
	int			index = reader->fields[i].index;
	Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(parser->rel), index);
	TextRows   *text = reader->text;

	parser->cur_attname = NameStr(attribute->attname);
	parser->cur_attval = text != NULL ? text->values[i] : parser->raw_fields[i];
	if (text != NULL)
		parser->cur_attval = text_rows_input(text, i);
	parser->cur_attval = forced_input(&parser->opts, index, parser->cur_attval);
	*is_null = parser->cur_attval == NULL;
	if (reader->is_inferred)
		inferred_type_check(parser->cur_attval, attribute->atttypid, attribute->atttypmod);
	return compat_copy_input(parser, index, attribute->atttypmod, value);
}

/*
 * Does what NextCopyFrom() does with the fields of the current line.  A fast parser accepts only
 * values that have one reading, so their spelling needs no separate check.
 */
static void
convert_fields(CopyReader *reader, Datum *values, bool *nulls)
{
	CopyFromState parser = reader->parser;
	TextRows   *text = reader->text;
	char	   *const *inputs = text != NULL ? text->values : parser->raw_fields;
	PlainPoints points = text != NULL ? text_spelling_plain_points(&text->spelling) : POINTS_ALL;
	int			count = list_length(parser->attnumlist);
	bool		has_error = false;

	for (int i = 0; i < count; i++)
	{
		const CopyField *field = &reader->fields[i];
		int			index = field->index;

		if (field->parser != NULL && inputs[i] != NULL &&
			field->parser(inputs[i], field->typmod, points, &values[index]))
			nulls[index] = false;
		else if (!convert_field(reader, i, &values[index], &nulls[index]))
		{
			if (!compat_copy_recover(parser, index, field->typmod, !has_error))
				return;
			nulls[index] = has_error = true;
		}
	}
	evaluate_defaults(reader, values, nulls);
}

static bool
read_row(CopyReader *reader, Datum *values, bool *nulls)
{
	CopyFromState parser = reader->parser;

	memset(nulls, true, RelationGetNumberOfAttributes(parser->rel));
	if (reader->parquet != NULL)
	{
		if (!copy_parquet_next(reader->parquet, reader->value_context, values, nulls))
			return false;
		evaluate_defaults(reader, values, nulls);
	}
	else if (reader->text != NULL)
	{
		if (!text_rows_next(reader->text))
		{
			copy_survey_check_keys(reader);
			return false;
		}
		convert_fields(reader, values, nulls);
	}
	else if (reader->uses_fast_line && fast_line_read(parser, list_length(parser->attnumlist)))
		convert_fields(reader, values, nulls);
	else
		return NextCopyFrom(parser, reader->econtext, values, nulls);
	return true;
}

bool
copy_reader_next(CopyReader *reader, Datum *values, bool *nulls)
{
	MemoryContext caller = MemoryContextSwitchTo(reader->econtext->ecxt_per_tuple_memory);
	bool		is_found;

	ResetExprContext(reader->econtext);
	MemoryContextReset(reader->value_context);
	reader->row_bytes = 0;
	is_found = read_row(reader, values, nulls);
	MemoryContextSwitchTo(caller);

	/* Before version 18, the server would ignore the rest of the file. */
	if (!is_found && reader->format == COPY_FILE_CSV && !reader->parser->input_reached_eof &&
		(reader->chunk.name[0] != '\0' || INPUT_BUF_BYTES(reader->parser) > 0 ||
		 read_bytes(&(char) {0}, 1, 1) > 0))
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("end-of-copy marker found in CSV file"),
				errhint("Quote a value that consists of \"\\.\"."));
	return is_found;
}

void
copy_reader_finish(CopyReader *reader, KeyUsage *usage)
{
	ErrorContextCallback context = {error_context_stack, copy_input_describe};

	if (reader->text == NULL || reader->input->names == NIL)
		return;
	context.arg = llast(reader->input->names);
	error_context_stack = &context;
	text_rows_add_usage(reader->text, usage);
	key_usage_check(usage, reader->text->count, reader->keys);
	error_context_stack = context.previous;
}
