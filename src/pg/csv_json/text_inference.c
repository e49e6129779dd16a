/*
 * Inferring the layout and the columns of CSV and JSON files.
 *
 * The first file decides the delimiter and whether there is a header.  The types come from the
 * first lines of evenly spaced files.  If those show a decimal comma or an order of dates, they are
 * read again with it.
 */
#include "postgres.h"

#include "commands/defrem.h"
#include "utils/builtins.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/csv_dialect.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/json_fields.h"
#include "pg/csv_json/spelling_evidence.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_inference.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* The files share these limits, but each gets at least 1/MAX_SHARES of them. */
#define SAMPLE_LINES	32000
#define SAMPLE_BYTES	(32 << 20)
#define MAX_SHARES		32

/* Lines that are not data, although they have the width of the others */
typedef enum LabelKind
{
	LABEL_TOTALS,
	LABEL_UNITS,
	LABEL_HEADER
} LabelKind;

#define LABEL_KINDS 3

typedef struct ColumnSample
{
	Witness    *labels[LABEL_KINDS];	/* the first of each, which evidence
										 * omits */
	TypeEvidence evidence;
	SpellingEvidence spelling;
	JsonTokenType token;		/* JSON: the kind of its values */
	bool		needs_jsonb;
} ColumnSample;

typedef struct TextSample
{
	LakeArena  *arena;
	bool		is_json;
	List	   *options;
	EvidenceSource source;
	int64		max_lines;		/* for each file */
	int64		max_bytes;
	bool		has_header;
	int			count;
	char	   *keys[MaxHeapAttributeNumber];	/* NULL without a header */
	ColumnSample columns[MaxHeapAttributeNumber];
	BytesMap	by_key;
} TextSample;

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
add_text(TextSample *sample, ColumnSample *column, const char *text)
{
	const char *plain = spelling_evidence_add(&column->spelling, &sample->source, text);

	inferred_type_add(&column->evidence, plain, sample->is_json);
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
	if (column->needs_jsonb)
		column->spelling.kinds[SPELLED_DATE].is_excluded = true;
	else if (token != JSON_TOKEN_STRING)
		inferred_type_add(&column->evidence, json_member_text(member), false);
	else
	{
		column->spelling.kinds[SPELLED_NUMBER].is_excluded = true;
		add_text(sample, column, json_member_text(member));
	}
}

/* Returns the column of each field of a header, and adds those that are new. */
static int *
add_header(TextSample *sample, const TextFile *file)
{
	int			known = sample->count;
	char	  **names = column_names_of_header(file->fields, file->field_count);
	int		   *columns = column_names_match_keys(names, file->field_count, sample->keys, known);

	for (int i = 0; i < file->field_count; i++)
	{
		if (columns[i] < 0)
			columns[i] = add_column(sample, names[i], strlen(names[i])) - sample->columns;
	}
	if (known > 0 && sample->count == known + file->field_count)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header has no column in common with other files"),
				errhint("Check the options header, delimiter and skip."));
	return columns;
}

/* Does a line repeat the header, as in files that were concatenated? */
static bool
repeats_header(const TextSample *sample, const TextFile *file, const int *columns, int width)
{
	if (columns == NULL || file->field_count != width)
		return false;
	for (int i = 0; i < width; i++)
	{
		if (!strings_equal(file->fields[i], sample->keys[columns[i]]))
			return false;
	}
	return true;
}

/* Sets a value aside for check_labels().  Returns false if it need not be text. */
static bool
add_label(TextSample *sample, ColumnSample *column, LabelKind kind, const char *text)
{
	TypeEvidence alone = {0};

	inferred_type_add(&alone, text, false);
	if (text[strspn(text, " ")] == '\0' || inferred_type_is_special(text) ||
		inferred_type_of_values(&alone) != TEXTOID)
		return false;
	if (column->labels[kind] == NULL)
	{
		column->labels[kind] = lake_alloc(sample->arena, sizeof(Witness));
		*column->labels[kind] = (Witness) {lake_strdup(sample->arena, text),
										   sample->source.location,
										   text_file_line(sample->source.file)};
	}
	return true;
}

/* Adds a line.  columns is the result of add_header() for width fields, or NULL. */
static void
add_fields(TextSample *sample, const TextFile *file, const int *columns, int width)
{
	LabelKind	kind = text_file_may_have_units(file) ? LABEL_UNITS : LABEL_TOTALS;

	if (repeats_header(sample, file, columns, width))
		kind = LABEL_HEADER;
	if (columns == NULL)
	{
		bool		may_widen = sample->count == 0 || file->pads_lines;

		while (may_widen && sample->count < file->field_count)
			add_column(sample, NULL, 0);
		width = sample->count;
	}
	text_file_check_width(file, width);
	for (int i = 0; i < Min(width, file->field_count); i++)
	{
		ColumnSample *column = &sample->columns[columns != NULL ? columns[i] : i];
		const char *text = file->fields[i];

		if (text == NULL ||
			((kind != LABEL_TOTALS || text_file_is_total(text)) &&
			 add_label(sample, column, kind, text)))
			continue;
		add_text(sample, column, text);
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
	MemoryContext caller = CurrentMemoryContext;
	int64		lines = sample->max_lines;
	int64		bytes = sample->max_bytes;
	int		   *columns = NULL;
	int			width = 0;

	error_context_stack = &callback;
	sample->source.file = file;
	if (sample->has_header && text_file_next_header(file))
	{
		columns = add_header(sample, file);
		width = file->field_count;
	}
	MemoryContextSwitchTo(line_context);
	for (; lines > 0 && bytes > 0 && text_file_next(file, true); lines--)
	{
		if (sample->is_json)
			json_record_visit(file->line, file->line_len, add_member, sample);
		else
			add_fields(sample, file, columns, width);
		if (!sample->has_header)
			file->width = sample->count;
		bytes -= file->line_len;
		MemoryContextReset(line_context);
	}
	error_context_stack = callback.previous;
	MemoryContextSwitchTo(caller);
}

static Oid
choose_type(const ColumnSample *column, bool is_json, int32 *typmod)
{
	Oid			type = inferred_type_choose(&column->evidence, typmod);
	SpelledKind kind;

	if (!text_spelling_kind(type, &kind))
		return type;

	/*
	 * 2.50 looks plain, but is not a number in a file that has decimal
	 * commas.
	 */
	if (column->spelling.kinds[kind].is_excluded)
		type = TEXTOID;
	else if (!is_json && inferred_type_loses_digits(&column->evidence))
		type = NUMERICOID;
	else
		return type;
	*typmod = -1;
	return type;
}

static TextLayout *
make_layout(const TextSample *sample)
{
	TextLayout *layout = palloc0(sizeof *layout);
	char	  **names = column_names_choose(sample->keys, sample->count);

	if (sample->count == 0)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("cannot infer columns from files without data"));
	layout->has_header = sample->has_header;
	layout->options = sample->options;
	layout->column_count = sample->count;
	layout->columns = palloc_array(TextColumn, sample->count);
	for (int i = 0; i < sample->count; i++)
	{
		TextColumn *column = &layout->columns[i];

		*column = (TextColumn) {names[i], sample->keys[i] != NULL ? sample->keys[i] : names[i],
								JSONBOID, -1};
		if (!sample->columns[i].needs_jsonb)
			column->type = choose_type(&sample->columns[i], sample->is_json, &column->typmod);
	}
	return layout;
}

static bool
has_header(List *options)
{
	foreach_node(DefElem, option, options)
	{
		if (strcmp(option->defname, "header") == 0)
			return defGetBoolean(option);
	}
	return false;
}

static TextSample *
sample_files(ObjectStore *store, FileList files, int sample_size, bool is_json, List *options,
			 List *declared)
{
	TextSample *sample = palloc0(sizeof *sample);
	bool		reads_all = sample_size == TEXT_SAMPLE_ALL;
	int			count = reads_all ? files.count : Min(files.count, sample_size);

	sample->arena = lake_current_arena();
	sample->is_json = is_json;
	sample->options = options;
	sample->max_lines = reads_all ? PG_INT64_MAX : SAMPLE_LINES / Min(count, MAX_SHARES);
	sample->max_bytes = reads_all ? PG_INT64_MAX : SAMPLE_BYTES / Min(count, MAX_SHARES);
	bytes_map_init(&sample->by_key, sample->arena);
	for (int64 i = 0; i < count; i++)
	{
		const MatchedFile *source = &files.files[i == 0 ? 0 : i * (files.count - 1) / (count - 1)];
		LakeErrorContext error_context;
		MemoryContext caller;
		TextFile   *file;

		if (!is_json && count == 1)
			source = csv_dialect_choose_file(store, files, options);
		lake_context_push(&error_context, "sampling file", source->location);
		if (!is_json && sample->count == 0)
		{
			DeclaredFields fields = {declared, list_length(declared)};

			sample->options = csv_dialect_detect(store, source, options, &fields);
			sample->has_header = has_header(sample->options);
		}
		sample->source = (EvidenceSource) {text_spelling_of(sample->options), CurrentMemoryContext,
										   source->location};
		caller = MemoryContextSwitchTo((MemoryContext) lake_arena_create(NULL, "lake sample"));
		file = text_file_open(store, source, is_json, sample->options);
		if (declared != NIL)
			text_file_ignore_empty_rows(file);
		sample_lines(sample, file);
		MemoryContextDelete(MemoryContextSwitchTo(caller));
		lake_context_pop(&error_context);
	}
	return sample;
}

/* Returns the evidence of all columns. */
static SpellingEvidence
combine_spellings(const TextSample *sample, const TextLayout *layout)
{
	SpellingEvidence all = {0};

	for (int i = 0; i < sample->count; i++)
		spelling_evidence_merge(&all, &sample->columns[i].spelling, layout->columns[i].name);
	return all;
}

/* As text, a column of numbers and NA would compare as strings.  As numbers, it would lose NA. */
static void
check_null_markers(const TextSample *sample, const TextLayout *layout)
{
	for (int i = 0; i < sample->count; i++)
	{
		const TypeEvidence *evidence = &sample->columns[i].evidence;
		Oid			type = inferred_type_of_values(evidence);

		if (evidence->null_marker != NULL && type != TEXTOID &&
			sample->columns[i].labels[LABEL_UNITS] == NULL)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
					errmsg("value \"%s\" of column \"%s\" could be text or a missing value",
						   evidence->null_marker, layout->columns[i].name),
					errdetail("The other values of the column have type %s.", format_type_be(type)),
					errhint("Set the option null to '%s', or declare the columns.",
							evidence->null_marker));
	}
}

static int
hint_label(const Witness *label, LabelKind kind)
{
	if (kind == LABEL_TOTALS)
		return text_file_hint_totals();
	if (kind == LABEL_UNITS)
		return text_file_hint_units(label->line);
	return errhint("The line repeats the header. Remove it, or declare the columns as text.");
}

static void
report_label(const Witness *label, LabelKind kind, const TextColumn *column)
{
	LakeErrorContext error_context;

	lake_context_push(&error_context, "sampling file", label->location);
	ereport(ERROR,
			errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
			errmsg("value \"%s\" of column \"%s\" could be a label or data",
				   label->text, column->name),
			errdetail("The other values of the column have type %s.", format_type_be(column->type)),
			hint_label(label, kind),
			errcontext("line %llu, column %s", (unsigned long long) label->line, column->name));
}

/* A first row without digits is likely to be data if most of its words are in columns of text. */
static bool
has_units(const TextSample *sample, const TextLayout *layout)
{
	int			votes = 0;

	for (int i = 0; i < sample->count; i++)
	{
		if (sample->columns[i].labels[LABEL_UNITS] != NULL)
			votes += layout->columns[i].type != TEXTOID ? 1 : -1;
	}
	return votes > 0;
}

/* As data, a line of totals or units would add a row, and turn numbers into text. */
static void
check_labels(const TextSample *sample, TextLayout *layout)
{
	bool		are_units = has_units(sample, layout);

	for (int i = 0; i < sample->count; i++)
	{
		for (LabelKind kind = 0; kind < LABEL_KINDS; kind++)
		{
			if (sample->columns[i].labels[kind] == NULL || layout->columns[i].type == TEXTOID)
				continue;
			if (kind != LABEL_UNITS || are_units)
				report_label(sample->columns[i].labels[kind], kind, &layout->columns[i]);
			layout->columns[i].type = TEXTOID;
			layout->columns[i].typmod = -1;
		}
	}
}

TextLayout *
text_infer(ObjectStore *store, FileList files, int sample_size, bool is_json, List *options,
		   List *declared)
{
	TextSample *sample = sample_files(store, files, sample_size, is_json, options, declared);
	TextLayout *layout = make_layout(sample);
	SpellingEvidence all = combine_spellings(sample, layout);

	if (declared != NIL)
		return layout;

	/*
	 * A value that decides may come after the sample.  So may one that a
	 * decimal mark would decide, which then must not be taken from lists.
	 */
	if (sample_size != TEXT_SAMPLE_ALL &&
		(spelling_evidence_is_lacking(&all) || spelling_evidence_is_weak(&all)))
		return text_infer(store, files, TEXT_SAMPLE_ALL, is_json, sample->options, NIL);
	spelling_evidence_check(&all);
	layout->options = spelling_evidence_options(&all, sample->options);
	if ((all.kinds[SPELLED_NUMBER].refuted & READING_POINT) != 0 ||
		all.kinds[SPELLED_DATE].refuted != 0)
	{
		sample = sample_files(store, files, sample_size, is_json, layout->options, NIL);
		layout = make_layout(sample);
	}
	check_labels(sample, layout);
	check_null_markers(sample, layout);
	return layout;
}
