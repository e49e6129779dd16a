/*
 * Inferring the layout and the columns of CSV and newline-delimited JSON files.
 *
 * The first file decides the delimiter and whether there is a header.  The types come from the
 * first lines of evenly spaced files.
 */
#include "postgres.h"

#include "commands/defrem.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/json_fields.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_inference.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The files share these limits, but each gets at least 1/MAX_SHARES of them. */
#define SAMPLE_LINES	32000
#define SAMPLE_BYTES	(32 << 20)
#define MAX_SHARES		32

#define DELIMITER_LINES 100

typedef struct ColumnSample
{
	TypeEvidence evidence;
	bool		repeats_first;	/* CSV: does the first line's value recur? */
	JsonTokenType token;		/* JSON: the kind of its values */
	bool		needs_jsonb;
} ColumnSample;

typedef struct TextSample
{
	LakeArena  *arena;
	bool		is_json;
	List	   *options;
	int			shares;
	bool		has_header;
	int			count;
	char	   *keys[MaxHeapAttributeNumber];	/* for CSV, the first line */
	ColumnSample columns[MaxHeapAttributeNumber];
	BytesMap	by_key;
} TextSample;

/* ---- the delimiter ---- */

typedef struct DelimiterTrial
{
	ObjectStore *store;
	const MatchedFile *source;
	List	   *options;
	int			width;			/* of the first line */
	int			lines;
	int			split_lines;	/* those with several fields */
	bool		is_ragged;
} DelimiterTrial;

static void
try_delimiter(void *arg)
{
	DelimiterTrial *trial = arg;
	TextFile   *file = text_file_open(trial->store, trial->source, false, trial->options);

	for (int i = 0; i < DELIMITER_LINES && text_file_next(file); i++)
	{
		if (file->line_len == 0)
			continue;
		if (trial->lines++ == 0)
			trial->width = file->field_count;
		trial->split_lines += file->field_count > 1;
		trial->is_ragged |= file->field_count != trial->width;
	}
}

/*
 * Returns the options with the delimiter that yields the most columns.  Failing that, one that
 * splits most lines is chosen, so that a malformed file is not read as a single column.
 */
static List *
add_delimiter(ObjectStore *store, const MatchedFile *source, List *options)
{
	static char *const delimiters[] = {",", "\t", ";", "|"};
	const char *null = options_find_local(options, "null");
	List	   *best = NIL;
	int			best_score = -1;
	int			fitting = 0;

	for (int i = 0; i < lengthof(delimiters); i++)
	{
		DefElem    *option = makeDefElem("delimiter", (Node *) makeString(delimiters[i]), -1);
		DelimiterTrial trial = {store, source, lappend(list_copy(options), option)};
		MemoryContext caller =
			MemoryContextSwitchTo((MemoryContext) lake_arena_create(NULL, "lake sample"));
		bool		fits = (null == NULL || strstr(null, delimiters[i]) == NULL) &&
			lake_try_data(try_delimiter, &trial) && !trial.is_ragged && trial.width > 1;
		int			score = fits ? DELIMITER_LINES + trial.width :
			trial.width > 1 || trial.split_lines > trial.lines / 2 ? trial.split_lines : 0;

		MemoryContextDelete(MemoryContextSwitchTo(caller));
		fitting += fits;
		if (score > best_score)
		{
			best = trial.options;
			best_score = score;
		}
	}
	if (fitting > 1)
		ereport(NOTICE,
				errmsg("assuming that the delimiter is \"%s\"",
					   options_find_local(best, "delimiter")),
				errhint("If that is wrong, set the option delimiter."));
	return best;
}

/* ---- the header ---- */

static bool
looks_like_value(const char *text)
{
	return isdigit((unsigned char) text[strspn(text, " +-.$")]) ||
		options_is_word("true|false|True|False|TRUE|FALSE|NA|N/A|n/a|NaN|null|NULL|None|\\N|-|?",
						text);
}

/* The evidence must cover all lines but the first. */
static bool
detect_header(const TextSample *sample, List *declared)
{
	int			names = 0;
	int			values = 0;
	int			matches = 0;
	int32		typmod;
	bool		has_header;

	foreach_node(DefElem, option, sample->options)
	{
		if (strcmp(option->defname, "header") == 0)
			return (option->arg != NULL && pg_strcasecmp(defGetString(option), "match") == 0) ||
				defGetBoolean(option);
	}
	for (int i = 0; i < sample->count; i++)
	{
		if (sample->keys[i] == NULL || sample->keys[i][0] == '\0')
			continue;
		foreach_ptr(char, name, declared)
			matches += pg_strcasecmp(name, sample->keys[i]) == 0;
		if (sample->columns[i].repeats_first || looks_like_value(sample->keys[i]))
			values++;
		else if (inferred_type_choose(&sample->columns[i].evidence, &typmod) != TEXTOID)
			names++;
	}
	if (matches >= sample->count || (names > 0 && values == 0))
		return true;
	has_header = names + matches >= Max(values, declared != NIL);
	ereport(NOTICE,
			has_header ? errmsg("assuming that the first line is a header") :
			errmsg("assuming that the first line is data"),
			errhint("If that is wrong, set the option header."));
	return has_header;
}

/* ---- the columns ---- */

static ColumnSample *
add_column(TextSample *sample, const void *key, size_t len)
{
	if (sample->count == MaxHeapAttributeNumber)
		ereport(ERROR,
				errcode(ERRCODE_TOO_MANY_COLUMNS),
				errmsg("files can have at most %d columns", MaxHeapAttributeNumber));
	sample->keys[sample->count] = key == NULL ? NULL : lake_strndup(sample->arena, key, len);
	return &sample->columns[sample->count++];
}

static void
add_member(void *arg, const JsonMember *member)
{
	TextSample *sample = arg;
	ColumnSample *column = bytes_map_find(&sample->by_key, member->key);
	JsonTokenType token = member->token == JSON_TOKEN_FALSE ? JSON_TOKEN_TRUE : member->token;

	if (column == NULL)
	{
		column = add_column(sample, member->key.data, member->key.len);
		bytes_map_add(&sample->by_key, text_as_bytes(sample->keys[sample->count - 1]), column);
	}
	if (token == JSON_TOKEN_NULL)
		return;

	/* As text, 1 and "1" would become equal. */
	column->needs_jsonb |= token == JSON_TOKEN_OBJECT_START || token == JSON_TOKEN_ARRAY_START ||
		(column->evidence.has_values && token != column->token);
	column->token = token;
	if (!column->needs_jsonb)
		inferred_type_add(&column->evidence, json_member_text(member), token == JSON_TOKEN_STRING);
}

static void
add_fields(TextSample *sample, char *const *fields)
{
	for (int i = 0; i < sample->count; i++)
	{
		if (fields[i] == NULL)
			continue;
		inferred_type_add(&sample->columns[i].evidence, fields[i], false);
		sample->columns[i].repeats_first |= strings_equal(fields[i], sample->keys[i]);
	}
}

/*
 * Takes the columns from the first file.  Later headers must be the same,
 * because values are sampled by position.
 */
static void
read_first_line(TextSample *sample, const TextFile *file)
{
	bool		is_first_file = sample->count == 0;

	for (int i = 0; i < file->field_count; i++)
	{
		if (is_first_file)
			add_column(sample, file->fields[i],
					   file->fields[i] == NULL ? 0 : strlen(file->fields[i]));
		else if (file->field_count != sample->count ||
				 !strings_equal(file->fields[i], sample->keys[i]))
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("header differs from that of the first file"),
					errhint("To read the columns that the files share, declare them in a foreign table with the option header."));
	}
}

/*
 * Samples the start of one file.  Each file gets a share of the limits, so
 * that the first cannot use them up.
 */
static void
sample_lines(TextSample *sample, TextFile *file)
{
	ErrorContextCallback callback = {error_context_stack, text_file_error_context, file};
	MemoryContext line_context = (MemoryContext) lake_arena_create(NULL, "lake line");
	MemoryContext caller = MemoryContextSwitchTo(line_context);
	int64		bytes = SAMPLE_BYTES / sample->shares;

	error_context_stack = &callback;
	if (!sample->is_json && (sample->count == 0 || sample->has_header) && text_file_next(file))
		read_first_line(sample, file);
	file->width = sample->count;
	for (int i = 0; i < SAMPLE_LINES / sample->shares && bytes > 0 && text_file_next(file); i++)
	{
		if (sample->is_json)
			json_line_visit(file->line, file->line_len, add_member, sample);
		else
			add_fields(sample, file->fields);
		bytes -= file->line_len;
		MemoryContextReset(line_context);
	}
	error_context_stack = callback.previous;
	MemoryContextSwitchTo(caller);
}

static TextLayout *
make_layout(const TextSample *sample)
{
	TextLayout *layout = palloc0(sizeof *layout);
	char	  **names = text_file_column_names(sample->is_json || sample->has_header ?
											   sample->keys : palloc0_array(char *, sample->count),
											   sample->count);

	if (sample->count == 0)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("cannot infer columns from files without data"));
	layout->has_header = sample->has_header;
	layout->delimiter = sample->is_json ?
		'\0' : options_find_local(sample->options, "delimiter")[0];
	layout->column_count = sample->count;
	layout->columns = palloc_array(TextColumn, sample->count);
	for (int i = 0; i < sample->count; i++)
	{
		TextColumn *column = &layout->columns[i];

		*column = (TextColumn) {names[i], sample->is_json ? sample->keys[i] : names[i],
								JSONBOID, -1};
		if (!sample->columns[i].needs_jsonb)
			column->type = inferred_type_choose(&sample->columns[i].evidence, &column->typmod);
	}
	return layout;
}

TextLayout *
text_infer(ObjectStore *store, FileList files, int sample_size, bool is_json, List *options,
		   List *declared)
{
	TextSample *sample = palloc0(sizeof *sample);
	int			count = Min(files.count, sample_size);

	sample->arena = lake_current_arena();
	sample->is_json = is_json;
	sample->options = options;
	sample->shares = Min(count, MAX_SHARES);
	bytes_map_init(&sample->by_key, sample->arena);
	for (int64 i = 0; i < count; i++)
	{
		const MatchedFile *source = &files.files[i == 0 ? 0 : i * (files.count - 1) / (count - 1)];
		bool		decides_layout = !is_json && sample->count == 0;
		LakeErrorContext error_context;
		MemoryContext caller;

		lake_context_push(&error_context, "sampling file", source->location);
		if (decides_layout && options_find_local(options, "delimiter") == NULL)
			sample->options = add_delimiter(store, source, options);
		caller = MemoryContextSwitchTo((MemoryContext) lake_arena_create(NULL, "lake sample"));
		sample_lines(sample, text_file_open(store, source, is_json, sample->options));
		MemoryContextDelete(MemoryContextSwitchTo(caller));
		lake_context_pop(&error_context);
		if (decides_layout && !(sample->has_header = detect_header(sample, declared)))
			add_fields(sample, sample->keys);
	}
	return make_layout(sample);
}
