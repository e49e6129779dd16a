/*
 * Reading the records of a CSV or JSON file.
 *
 * COPY's parser reads CSV.  For JSON, it only lends its buffers and its data source.
 */
#include "postgres.h"

#include "commands/copy.h"
#include "commands/copyfrom_internal.h"
#include "commands/defrem.h"
#include "commands/progress.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/fast_line.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/util/compat.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"

/* COPY keeps two copies of a line and up to a pointer per byte, in arrays that grow by doubling. */
#define LINE_EXPANSION (2 * (2 + sizeof(char *)))

/* COPY's callback has no argument. */
static TextFile *current_file;

/*
 * Selects the options for COPY's parser, which rejects unknown ones.  The
 * encoding is always given, or the result would depend on client_encoding.
 */
static List *
copy_options(List *options)
{
	List	   *result = NIL;
	const char *format = options_find_local(options, "format");

	foreach_node(DefElem, option, options)
	{
		if (options_is_word("delimiter|quote|escape|null", option->defname) ||
			(strcmp(option->defname, "encoding") == 0 && text_file_utf16(options) == NULL))
			result = lappend(result, option);
	}
	options_set_default(&result, "format", strings_equal(format, "text") ? "text" : "csv");
	options_set_default(&result, "encoding", "UTF8");
	return result;
}

const char *
text_file_utf16(List *options)
{
	const char *name = options_find_local(options, "encoding");

	if (name == NULL || pg_strncasecmp(name, "UTF", 3) != 0)
		return NULL;
	name += strlen("UTF");
	name += *name == '-' || *name == '_';
	if (pg_strcasecmp(name, "16LE") == 0)
		return "UTF-16LE";
	if (pg_strcasecmp(name, "16BE") == 0)
		return "UTF-16BE";
	return strcmp(name, "16") == 0 ? "UTF-16" : NULL;
}

bool
text_file_keeps_unused_rows(List *options)
{
	return strings_equal(options_find_local(options, "null"), "");
}

void
text_file_check_options(List *options)
{
	ProcessCopyOptions(NULL, NULL, true, copy_options(options));
	(void) text_file_skipped_lines(options);
	(void) text_spelling_of(options);
}

int
text_file_skipped_lines(List *options)
{
	const char *value = options_find_local(options, "skip");
	int			count = value == NULL ? 0 : pg_strtoint32(value);

	if (count < 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must not be negative", "skip"));
	return count;
}

FileStream *
text_file_decode(LakeArena *arena, ObjectStore *store, const MatchedFile *source, LakeCodec codec,
				 List *options)
{
	FileStream *stream = file_stream_open(arena, store, source->location, source->size, codec);
	const char *utf16 = text_file_utf16(options);

	if (utf16 != NULL)
		file_stream_convert(stream, utf16);
	return stream;
}

static LakeCodec
choose_codec(const MatchedFile *source, List *options)
{
	const char *name = options_find_local(options, "compression");

	if (name == NULL)
		return file_stream_codec(source->location);
	return strcmp(name, "none") == 0 ? CODEC_NONE : codec_from_property("compression", name, false);
}

FileStream *
text_file_stream(LakeArena *arena, ObjectStore *store, const MatchedFile *source, List *options)
{
	return text_file_decode(arena, store, source, choose_codec(source, options), options);
}

int
text_file_strip_bom(char *buffer, int len)
{
	if (len >= 3 && memcmp(buffer, UTF8_BOM, 3) == 0)
		memmove(buffer, buffer + 3, len -= 3);
	return len;
}

/*
 * COPY's data source callback.  The parser's buffers grow with the longest
 * line, so charge for them here, before a file without newlines can exhaust
 * memory.
 */
static int
read_data(void *buffer, int min_size, int max_size)
{
	TextFile   *file = current_file;
	CopyFromState copy = file->copy;
	int			len = file_stream_read(file->stream, buffer, max_size);

	if (!file->has_begun && copy->file_encoding == PG_UTF8)
		len = text_file_strip_bom(buffer, len);
	file->has_begun = true;
	if (copy->line_buf.len > file->longest_line)
	{
		lake_arena_charge(file->arena, (copy->line_buf.len - file->longest_line) * LINE_EXPANSION);
		file->longest_line = copy->line_buf.len;
	}

	/*
	 * COPY adds len and reports the sum, in a counter of the enclosing
	 * command.
	 */
	copy->bytes_processed = MyBEEntry->st_progress_param[PROGRESS_COPY_BYTES_PROCESSED] - len;
	return len;
}

void
text_file_attach(TextFile *file, CopyFromState copy, bool is_json, List *options)
{
	file->copy = copy;
	file->is_json = is_json;
	if (!compat_copy_is_csv(&copy->opts) || text_file_keeps_unused_rows(options))
		file->empty_rows = EMPTY_ROWS_KEEP;
	foreach_node(DefElem, option, options)
	{
		if (strcmp(option->defname, "null_padding") == 0)
			file->pads_lines = defGetBoolean(option);
		if (strcmp(option->defname, "skip_empty_rows") == 0)
			file->empty_rows = defGetBoolean(option) ? EMPTY_ROWS_SKIP : EMPTY_ROWS_KEEP;
	}

	/* A part of a character could be mistaken for a backslash. */
	if (is_json && !PG_VALID_BE_ENCODING(copy->file_encoding))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("encoding \"%s\" is not supported for JSON files",
					   pg_encoding_to_char(copy->file_encoding)),
				errhint("Convert the files to UTF-8."));
}

TextFile *
text_file_open(ObjectStore *store, const MatchedFile *source, bool is_json, List *options)
{
	TextFile   *file = palloc0(sizeof *file);
	Relation	stand_in = palloc0(sizeof *stand_in);
	bool		tracks_activities = pgstat_track_activities;

	file->arena = lake_current_arena();
	file->stream = text_file_stream(file->arena, store, source, options);
	stand_in->rd_rel = palloc0(sizeof *stand_in->rd_rel);
	stand_in->rd_att = CreateTemplateTupleDesc(1);
	TupleDescInitEntry(stand_in->rd_att, 1, "line", TEXTOID, -1, 0);
	TupleDescFinalize(stand_in->rd_att);

	/* Keep the progress report of an enclosing command, such as ANALYZE. */
	PG_TRY();
	{
		pgstat_track_activities = false;
		file->copy = BeginCopyFrom(NULL, stand_in, NULL, NULL, false, read_data, NIL,
								   copy_options(options));
	}
	PG_FINALLY();
	{
		pgstat_track_activities = tracks_activities;
	}
	PG_END_TRY();
	text_file_attach(file, file->copy, is_json, options);
	file->copy->cur_lineno = text_file_skipped_lines(options);
	file_stream_skip_lines(file->stream, file->copy->cur_lineno);
	return file;
}

void
text_file_ignore_empty_rows(TextFile *file)
{
	if (file->empty_rows == EMPTY_ROWS_DEFAULT)
		file->empty_rows = EMPTY_ROWS_SKIP;
}

/*
 * COPY accepts quotes anywhere in a field.  It would drop those of the unquoted values 5" and 6",
 * and join all lines between them.  RFC 4180, section 2, forbids such fields.
 */
static void
check_quotes(const char *line, const CopyFormatOptions *options)
{
	char		quote = options->quote[0];
	char		escape = options->escape[0];

	for (const char *at = line; (at = strchr(at, quote)) != NULL; at++)
	{
		bool		begins_field = at == line || at[-1] == options->delim[0];

		for (at++; *at != '\0'; at++)
		{
			if (*at == escape && (at[1] == quote || at[1] == escape))
				at++;
			else if (*at == quote)
				break;
		}
		if (!begins_field || *at == '\0' || (at[1] != '\0' && at[1] != options->delim[0]))
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("quote found in the middle of a CSV field"),
					errhint("Check the options delimiter, quote and escape. Spark's files need escape '\\'. If no field is quoted, set quote to an unused character."));
	}
}

/* Before PostgreSQL 18, COPY takes the line "\." of a CSV file for the end of the data. */
static void
restore_end_marker(TextFile *file)
{
	CopyFromState copy = file->copy;

	if (strncmp(copy->input_buf + copy->input_buf_index - 1, "\r\n", 2) == 0)
		copy->input_buf_index++;
	appendStringInfoString(&copy->line_buf, "\\.");
	file->fields = &copy->line_buf.data;
	file->field_count = 1;
}

/*
 * Reads a line of CSV or of COPY's text format.  Files that were concatenated
 * or edited mix their line ends, so the parser must forget the previous one.
 * It then cannot count quoted newlines, and we do.
 */
static bool
read_line(TextFile *file)
{
	CopyFromState copy = file->copy;
	uint64		line = copy->cur_lineno + 1;

	if (!compat_copy_is_csv(&copy->opts))
		return NextCopyFromRawFields(copy, &file->fields, &file->field_count);
	if (fast_line_read(copy, file->field_count))
	{
		file->fields = copy->raw_fields;
		return true;
	}
	copy->eol_type = EOL_UNKNOWN;
	if (!NextCopyFromRawFields(copy, &file->fields, &file->field_count))
	{
		if (copy->input_reached_eof)
			return false;
		restore_end_marker(file);
	}
	for (const char *at = copy->line_buf.data; (at = strchr(at, '\n')) != NULL; at++)
		line++;
	copy->cur_lineno = line;
	check_quotes(copy->line_buf.data, &copy->opts);
	return true;
}

/* Appends the next JSON record to line_buf, as the file encodes it, or returns false. */
static bool
collect_json(TextFile *file)
{
	CopyFromState copy = file->copy;
	bool		is_complete = false;

	copy->cur_lineno = file->json.newlines + 1;
	while (!is_complete && file->json.error == NULL)
	{
		LakeBytes	input;
		LakeBytes	piece;

		if (RAW_BUF_BYTES(copy) == 0)
		{
			copy->raw_buf_index = 0;
			if ((copy->raw_buf_len = copy->data_source_cb(copy->raw_buf, 1, RAW_BUF_SIZE)) == 0)
				return !file->is_partial && json_stream_finish(&file->json);
		}
		input = (LakeBytes) {(uint8 *) copy->raw_buf + copy->raw_buf_index, RAW_BUF_BYTES(copy)};
		is_complete = json_stream_next(&file->json, &input, &piece);
		copy->raw_buf_index = copy->raw_buf_len - input.len;
		copy->cur_lineno = file->json.line;
		appendBinaryStringInfo(&copy->line_buf, (const char *) piece.data, piece.len);
	}
	return is_complete;
}

static bool
read_json(TextFile *file)
{
	CopyFromState copy = file->copy;
	StringInfo	line = &copy->line_buf;
	bool		is_found;
	char	   *text;

	copy->line_buf_valid = false;
	resetStringInfo(line);
	is_found = collect_json(file);
	if (file->json.error != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
				errmsg("invalid input syntax for type %s", "json"),
				errdetail_internal("%s", file->json.error));
	if ((text = pg_any_to_server(line->data, line->len, copy->file_encoding)) != line->data)
	{
		resetStringInfo(line);
		appendStringInfoString(line, text);
		pfree(text);
	}
	copy->line_buf_valid = true;
	return is_found;
}

static inline bool
has_only_delimiters(const TextFile *file)
{
	char		accepted[] = {file->copy->opts.delim[0], file->is_spaced ? ' ' : '\0', '\0'};

	return strspn(file->line, accepted) == file->line_len;
}

/* Does a line hold no row?  Raises an error if that is unclear; see EmptyRows. */
static inline bool
is_blank(const TextFile *file, bool follows_empty)
{
	const char *line = file->line;

	if (line[0] != '\0' && line[0] != ' ' && line[0] != file->copy->opts.delim[0])
		return false;
	if (file->field_count <= 1)
		return strspn(line, " ") == file->line_len;
	if (!has_only_delimiters(file))
		return false;
	if (file->empty_rows != EMPTY_ROWS_DEFAULT)
		return file->empty_rows == EMPTY_ROWS_SKIP;
	if (file->width > 0 && file->field_count != file->width && !file->pads_lines)
		return true;
	if (!follows_empty && !file->excludes_null_rows)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("line has only delimiters"),
				errdetail("It could be an empty row of a spreadsheet, or a row of nulls."),
				errhint("Set the option skip_empty_rows to true to omit such lines, or to false to read them as rows."));
	return !follows_empty;
}

/* Removes the space after each delimiter. */
static void
remove_spaces(TextFile *file)
{
	for (int i = 1; i < file->field_count; i++)
	{
		char	   *field = file->fields[i];

		if (field == NULL || field[0] != ' ')
			continue;
		file->fields[i] = strcmp(field + 1, file->copy->opts.null_print) == 0 ? NULL : field + 1;
	}
}

bool
text_file_next(TextFile *file, bool skips_blank)
{
	file->column = NULL;
	for (bool follows_empty = false;; follows_empty = file->line_len == 0)
	{
		CHECK_FOR_INTERRUPTS();
		current_file = file;
		if (!(file->is_json ? read_json(file) : read_line(file)))
			return false;
		file->line = file->copy->line_buf.data;
		file->line_len = file->copy->line_buf.len;
		if (skips_blank && is_blank(file, follows_empty))
			continue;
		if (!(file->is_inline && file->line_len == 2 && strcmp(file->line, "\\.") == 0))
			break;
	}
	if (file->is_spaced)
		remove_spaces(file);
	return true;
}

bool
text_file_next_header(TextFile *file)
{
	EmptyRows	below_header = file->empty_rows;
	bool		is_found;

	/* Only a spreadsheet has a line of delimiters above its header. */
	if (below_header == EMPTY_ROWS_DEFAULT)
		file->empty_rows = EMPTY_ROWS_KEEP;
	file->is_spaced = false;
	while ((is_found = text_file_next(file, true)) && below_header == EMPTY_ROWS_DEFAULT &&
		   has_only_delimiters(file))
		file->excludes_null_rows = true;
	file->empty_rows = below_header;
	if (!is_found)
		return false;
	file->header_line = text_file_line(file);
	file->width = file->field_count;
	file->is_spaced = file->field_count > 1;
	for (int i = 1; i < file->field_count; i++)
		file->is_spaced &= file->fields[i] != NULL && file->fields[i][0] == ' ';
	return true;
}

uint64
text_file_line(const TextFile *file)
{
	return file->copy->cur_lineno;
}

bool
text_file_hint_delimiter(const char *text, const char *delimiter)
{
	const char *other = strpbrk(text, DELIMITERS);

	if (other == NULL || *other == delimiter[0])
		return false;
	if (*other == '\t')
		errhint("If the fields are separated by tabs, set the option delimiter to a tab.");
	else
		errhint("If the fields are separated by \"%c\", set the option delimiter to that.", *other);
	return true;
}

/* Adds the hint for a line of the wrong width.  null_padding would load a comment as a row. */
static int
hint_width(const TextFile *file, bool is_short)
{
	if (file->line[0] == '#')
		return errhint("Comments are skipped only above the header. Remove the line if it is one.");
	if (file->field_count == 1 && text_file_hint_delimiter(file->line, file->copy->opts.delim))
		return 0;
	if (is_short)
		return errhint("To accept short lines and trailing delimiters, set the option null_padding.");
	return errhint("If the file begins with a title, set the option skip to the number of its lines. Otherwise check the options delimiter and quote.");
}

void
text_file_check_width(const TextFile *file, int width)
{
	int			used = file->field_count;

	while (used > width && (file->fields[used - 1] == NULL || file->fields[used - 1][0] == '\0'))
		used--;
	if (file->pads_lines ? used > width : file->field_count != width)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg_plural("line has %d field instead of %d", "line has %d fields instead of %d",
							  file->field_count, file->field_count, width),
				errdetail("The delimiter is \"%s\".", file->copy->opts.delim),
				hint_width(file, used <= width));
}

bool
text_file_is_total(const char *value)
{
	static const char *const labels[] = {
		"total", "totals", "subtotal", "grand total", "sum", "summe", "gesamt", "gesamtsumme",
		"gesamtergebnis", "ergebnis", "zwischensumme", "somme", "sous-total", "totale", "totaal"
	};

	value += strspn(value, " ");
	if (strchr("tsgezTSGEZ", value[0]) == NULL)
		return false;
	for (int i = 0; i < lengthof(labels); i++)
	{
		size_t		length = strlen(labels[i]);

		if (pg_strncasecmp(value, labels[i], length) == 0 && strchr(" :", value[length]) != NULL)
			return true;
	}
	return false;
}

bool
text_file_may_have_units(const TextFile *file)
{
	return file->header_line > 0 && text_file_line(file) == file->header_line + 1 &&
		file->field_count > 1 && strpbrk(file->line, "0123456789") == NULL;
}

int
text_file_hint_totals(void)
{
	return errhint("If the line has totals, remove it. To load it as a row, declare the column as text.");
}

int
text_file_hint_units(uint64 line)
{
	return errhint("If the line has units, remove it, or declare the columns in the order of the file and set the option header to false and skip to %llu.",
				   (unsigned long long) line);
}

void
text_file_hint_label(const TextFile *file, const char *value)
{
	if (value == NULL || file->is_json ||
		(geterrcode() != ERRCODE_INVALID_TEXT_REPRESENTATION &&
		 geterrcode() != ERRCODE_INVALID_DATETIME_FORMAT))
		return;
	if (text_file_is_total(value))
		text_file_hint_totals();
	else if (text_file_may_have_units(file) && !inferred_type_is_special(value))
		text_file_hint_units(text_file_line(file));
}

void
text_file_hint(void)
{
	if (geterrcode() == ERRCODE_CHARACTER_NOT_IN_REPERTOIRE)
		errhint("Set the option encoding to that of the file, such as WIN1252, LATIN1 or UTF16.");
	if (geterrcode() == ERRCODE_DATETIME_FIELD_OVERFLOW)
		errhint("If the date is valid, set the option date_order to DMY, MDY or YMD.");
}

void
text_file_error_context(void *arg)
{
	const TextFile *file = arg;
	unsigned long long line = file->copy->cur_lineno;

	text_file_hint();
	text_file_hint_label(file, file->value);
	if (file->column == NULL)
		errcontext("line %llu", line);
	else
		errcontext("line %llu, column %s", line, file->column);
}
