/*
 * Reading the lines and fields of a CSV or newline-delimited JSON file.
 *
 * COPY's parser does the work.  It also finds the lines of JSON and converts their encoding, with
 * a delimiter and a quote that cannot occur there.
 */
#include "postgres.h"

#include "catalog/heap.h"
#include "commands/copy.h"
#include "commands/copyfrom_internal.h"
#include "commands/progress.h"
#include "mb/pg_wchar.h"
#include "parser/scansup.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/text_file.h"
#include "pg/util/compat.h"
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
copy_options(List *options, bool is_json)
{
	List	   *result = NIL;

	foreach_node(DefElem, option, options)
	{
		if (options_is_word(is_json ? "encoding" : "delimiter|quote|escape|null|encoding",
							option->defname))
			result = lappend(result, option);
	}
	options_set_default(&result, "format", "csv");
	options_set_default(&result, "encoding", "UTF8");
	if (is_json)
	{
		options_set_default(&result, "delimiter", "\1");
		options_set_default(&result, "quote", "\2");
	}
	return result;
}

void
text_file_check_options(List *options)
{
	ProcessCopyOptions(NULL, NULL, true, copy_options(options, false));
}

FileStream *
text_file_stream(LakeArena *arena, ObjectStore *store, const MatchedFile *source, List *options)
{
	const char *name = options_find_local(options, "compression");

	return file_stream_open(arena, store, source->location, source->size,
							name == NULL ? file_stream_codec(source->location) :
							strcmp(name, "none") == 0 ? CODEC_NONE :
							codec_from_property("compression", name, false));
}

int
text_file_strip_bom(char *buffer, int len)
{
	if (len >= 3 && memcmp(buffer, "\xEF\xBB\xBF", 3) == 0)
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

TextFile *
text_file_open(ObjectStore *store, const MatchedFile *source, bool is_json, List *options)
{
	TextFile   *file = palloc0(sizeof *file);
	Relation	stand_in = palloc0(sizeof *stand_in);
	bool		tracks_activities = pgstat_track_activities;

	file->arena = lake_current_arena();
	file->is_json = is_json;
	file->stream = text_file_stream(file->arena, store, source, options);
	stand_in->rd_rel = palloc0(sizeof *stand_in->rd_rel);
	stand_in->rd_att = CreateTemplateTupleDesc(1);
	TupleDescInitEntry(stand_in->rd_att, 1, "line", TEXTOID, -1, 0);

	/* Keep the progress report of an enclosing command, such as ANALYZE. */
	PG_TRY();
	{
		pgstat_track_activities = false;
		file->copy = BeginCopyFrom(NULL, stand_in, NULL, NULL, false, read_data, NIL,
								   copy_options(options, is_json));
	}
	PG_FINALLY();
	{
		pgstat_track_activities = tracks_activities;
	}
	PG_END_TRY();
	return file;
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

static bool
read_line(TextFile *file)
{
	CopyFromState copy = file->copy;

	CHECK_FOR_INTERRUPTS();
	current_file = file;
	if (!NextCopyFromRawFields(copy, &file->fields, &file->field_count))
	{
		if (copy->input_reached_eof)
			return false;

		/* Before PostgreSQL 18, COPY takes this line for the end of the data. */
		appendStringInfoString(&copy->line_buf, "\\.");
		file->fields = &copy->line_buf.data;
		file->field_count = 1;
	}
	file->line = copy->line_buf.data;
	file->line_len = copy->line_buf.len;
	return true;
}

bool
text_file_next(TextFile *file)
{
	file->column = NULL;
	do
	{
		if (!read_line(file))
			return false;
	} while (file->is_json ? strspn(file->line, " \t") == file->line_len :
			 file->line_len == 0 && file->width > 1);
	if (file->is_json)
		return true;
	check_quotes(file->line, &file->copy->opts);
	if (file->width > 0 && file->field_count != file->width)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg_plural("line has %d field instead of %d", "line has %d fields instead of %d",
							  file->field_count, file->field_count, file->width),
				errdetail("The delimiter is \"%s\".", file->copy->opts.delim));
	return true;
}

void
text_file_error_context(void *arg)
{
	const TextFile *file = arg;
	unsigned long long line = file->copy->cur_lineno;

	if (file->column == NULL)
		errcontext("line %llu", line);
	else
		errcontext("line %llu, column %s", line, file->column);
}

char	  **
text_file_column_names(char *const *fields, int count)
{
	char	  **names;
	BytesMap	taken;

	if (count > MaxHeapAttributeNumber)
		ereport(ERROR,
				errcode(ERRCODE_TOO_MANY_COLUMNS),
				errmsg("files can have at most %d columns", MaxHeapAttributeNumber));
	names = palloc_array(char *, count);
	bytes_map_init(&taken, lake_current_arena());
	for (int i = 0; i < count; i++)
	{
		const char *stem = fields[i] == NULL || fields[i][0] == '\0' ?
			psprintf("column%d", i + 1) : fields[i];
		int			len = strlen(stem);

		names[i] = len < NAMEDATALEN ?
			pstrdup(stem) : downcase_truncate_identifier(stem, len, false);
		for (int n = i + 1; bytes_map_find(&taken, text_as_bytes(names[i])) != NULL ||
			 SystemAttributeByName(names[i]) != NULL; n++)
			names[i] = psprintf("%.*s_%d",
								pg_mbcliplen(stem, len, NAMEDATALEN - sizeof "_9999"), stem, n);
		bytes_map_add(&taken, text_as_bytes(names[i]), names[i]);
	}
	return names;
}

int
text_file_find_name(const char *name, char *const *keys, int count)
{
	int			found = -1;

	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < count; i++)
	{
		if (strcmp(name, keys[i]) == 0)
			return i;
		if (pg_strcasecmp(name, keys[i]) == 0)
			found = found == -1 ? i : -2;
	}
	return Max(found, -1);
}
