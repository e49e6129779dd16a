/*
 * Reading a CSV or JSON file of a foreign table as batches of rows.
 *
 * Each part of a task is one batch in memory, with the columns that the query needs.  From there
 * on, filters and vectorized nodes treat it like a batch of any other lake table.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"

#include "base/text.h"
#include "compute/hive_partition.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/date_input.h"
#include "pg/csv_json/fast_input.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/key_sample.h"
#include "pg/csv_json/text_rows.h"
#include "pg/csv_json/text_scan.h"
#include "pg/csv_json/text_survey.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/text_form.h"
#include "pg/util/compat.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"

/* A batch ends after this much input. */
#define BATCH_BYTES (4 << 20)

/* The assumed memory of an input function for a list of tiny elements, per byte */
#define INPUT_EXPANSION 64

typedef struct TextMerger
{
	TaskMerger	base;
	const TextTable *table;
	MatchedFile source;
	const LakeValue *partition;
} TextMerger;

typedef struct InputColumn
{
	const DeclaredColumn *declared;
	LakeValue	constant;		/* if the source is not SOURCE_CONTENTS */
	int			position;		/* among the values of a line */
	FmgrInfo	input;
	Oid			io_param;
	DatumWriter *writer;		/* NULL if the text is stored as it is */
} InputColumn;

typedef struct TextScan
{
	TaskParts	base;
	const TextTable *table;
	const TextMerger *merger;
	MemoryContext context;
	MemoryContext value_context;	/* for converting the values of a line */
	TextFile   *file;
	LakeSchema	schema;			/* of the batches */
	InputColumn *columns;		/* one for each of its fields */
	TextRows   *text;			/* NULL before the first batch */
	ObjectStore *store;
	int64		row_count;
} TextScan;

/* ---- columns ---- */

/* Can a record have a field for a column?  Without names, it has none for a directory. */
static bool
is_in_records(const TextTable *table, const DeclaredColumn *column)
{
	return column->source == SOURCE_CONTENTS ||
		(column->source == SOURCE_DIRECTORY && (table->is_json || table->has_header));
}

/*
 * Prepares to read a column.  Lake strings are in UTF-8, so in a UTF8
 * database, text needs no input function and gets no writer.
 */
static void
add_column(TextScan *scan, int index)
{
	const DeclaredColumn *declared = &scan->table->columns[index];
	const LakeField *field = &scan->table->dataset.schema.fields[index];
	InputColumn *column = &scan->columns[scan->schema.field_count];
	LakeValue	text = {.is_null = true};
	Oid			function;

	scan->schema.fields[scan->schema.field_count++] = *field;
	column->declared = declared;
	for (int i = 0; i < index; i++)
		column->position += is_in_records(scan->table, &scan->table->columns[i]);
	if (declared->source != SOURCE_CONTENTS)
	{
		if (declared->source == SOURCE_FILE_NAME)
			text = (LakeValue) {.bytes = text_as_bytes(scan->merger->base.path)};
		else if (declared->partition >= 0)
			text = scan->merger->partition[declared->partition];
		column->constant = hive_field_value(lake_current_arena(), field, &text,
											scan->merger->base.path);
		return;
	}
	if (GetDatabaseEncoding() == PG_UTF8 &&
		(declared->type == TEXTOID || (declared->type == JSONBOID && scan->table->is_json)))
		return;
	text_form_check_input(declared->type);
	getTypeInputInfo(declared->type, &function, &column->io_param);
	fmgr_info(function, &column->input);
	fast_input_install(&column->input);
	column->writer = datum_writer_create(field->type, false, declared->type, declared->typmod,
										 declared->name);
}

/*
 * Searches the current file for its spelling.  The options lack it if no value showed it when the
 * table was created.
 */
static List *
survey_file(void *arg, SpelledKind kind)
{
	const TextScan *scan = arg;
	const TextTable *table = scan->table;
	MatchedFile source = scan->merger->source;
	TextSurvey	survey = {
		scan->store, {1, &source}, table->is_json, table->options, scan->text->count,
		scan->text->keys
	};
	Oid		   *types = palloc_array(Oid, table->column_count);

	survey.types = types;
	for (int i = 0; i < table->column_count; i++)
	{
		if (is_in_records(table, &table->columns[i]))
			*types++ = table->columns[i].type;
	}
	return text_survey_all(&survey, kind);
}

static void
begin_file(TextScan *scan)
{
	const TextTable *table = scan->table;
	char	  **keys = palloc_array(char *, table->column_count);
	int			count = 0;

	for (int i = 0; i < table->column_count; i++)
	{
		if (is_in_records(table, &table->columns[i]))
			keys[count++] = table->columns[i].key;
	}
	if (!table->is_json && options_find_local(table->options, "header") == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("format \"csv\" requires option \"header\""));
	scan->text = text_rows_create(scan->file, count, keys, table->options);
	scan->text->spelling.survey = survey_file;
	scan->text->spelling.survey_arg = scan;
	for (int i = 0, position = 0; i < table->column_count; i++)
	{
		const DeclaredColumn *column = &table->columns[i];

		if (column->is_not_null && column->source == SOURCE_CONTENTS)
			text_rows_require(scan->text, position, column->type);
		position += is_in_records(table, column);
	}
	for (int i = 0; i < scan->schema.field_count; i++)
	{
		const DeclaredColumn *column = scan->columns[i].declared;

		if (scan->columns[i].writer != NULL)
			date_input_install(&scan->columns[i].input, column->type, &scan->text->spelling.known);
		if (column->source == SOURCE_CONTENTS)
			text_rows_request(scan->text, scan->columns[i].position, column->type,
							  column->is_inferred);
		else if (is_in_records(table, column))
			text_rows_request(scan->text, scan->columns[i].position, TEXTOID, false);
	}
	text_rows_begin(scan->text, scan->merger->source.location);
}

/* ---- rows ---- */

/*
 * Converts one field.  An inferred type was chosen from a sample, so check
 * that the input function will not silently change this value.
 */
static inline void
append_value(InputColumn *column, char *text, VectorBuilder *out)
{
	const DeclaredColumn *declared = column->declared;

	if (text == NULL)
		vector_append_null(out);
	else if (column->writer == NULL)
		vector_append_bytes(out, text_as_bytes(text));
	else
	{
		if (declared->is_inferred)
			inferred_type_check(text, declared->type, declared->typmod);
		else if (column->writer->text_form != NULL || lake_type_is_nested(column->writer->type))
			lake_arena_expect(lake_current_arena(), strlen(text) * INPUT_EXPANSION);
		datum_writer_put(column->writer, InputFunctionCall(&column->input, text,
														   column->io_param, declared->typmod),
						 false, out);
	}
}

/*
 * Appends a value that comes from the path.  A field may repeat it, but cannot take precedence as
 * it does in COPY, because queries skip files by the values of their directories.
 */
static void
append_constant(const TextScan *scan, const InputColumn *column, const LakeType *type,
				VectorBuilder *out)
{
	if (is_in_records(scan->table, column->declared) &&
		text_rows_overrides_directory(scan->text, column->position))
	{
		const char *field = scan->text->values[column->position];
		LakeValue	text = {.is_null = field == NULL};
		LakeValue	value;

		if (field != NULL)
			text.bytes = text_as_bytes(name_to_lake(field));
		if (!hive_parse_value(lake_current_arena(), type, &text, &value) ||
			value.is_null != column->constant.is_null ||
			(!value.is_null && lake_value_compare(type, &value, &column->constant) != 0))
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("field \"%s\" does not agree with the directory of its file",
						   column->declared->key),
					errhint("To read the field, remove it from the table option directory_columns."));
	}
	vector_append_value(out, type, &column->constant);
}

static void
append_row(TextScan *scan, RowBuffer *rows)
{
	TextFile   *file = scan->file;
	VectorBuilder *out = row_buffer_columns(rows);

	for (int i = 0; i < scan->schema.field_count; i++)
	{
		InputColumn *column = &scan->columns[i];

		file->column = column->declared->name;
		if (column->declared->source == SOURCE_CONTENTS)
		{
			file->value = scan->text->values[column->position];
			append_value(column, text_rows_input(scan->text, column->position), &out[i]);
			file->value = NULL;
		}
		else
			append_constant(scan, column, scan->schema.fields[i].type, &out[i]);
	}
	row_buffer_end_row(rows);
}

/* Raises an error if the values of a column may be under another key in the finished file. */
static void
check_keys(const TextScan *scan)
{
	TextTable  *table = unconstify(TextTable *, scan->table);
	const Dataset *dataset = &table->dataset;

	if (!table->is_json)
		return;
	text_rows_check_any_key(scan->text);
	if (!key_sample_is_needed(scan->text))
		return;
	if (table->key_sample == NULL)
		table->key_sample = key_sample_create(dataset->table.arena);
	if (key_sample_is_incomplete(table->key_sample, scan->text))
	{
		FileList	files = {dataset->task_count, palloc_array(MatchedFile, dataset->task_count)};

		for (int i = 0; i < files.count; i++)
			files.files[i] = (MatchedFile) {dataset->tasks[i].path, dataset->tasks[i].size};
		key_sample_complete(table->key_sample, scan->text,
							&(TextSurvey) {scan->store, files, true, table->options});
	}
	key_sample_check(table->key_sample, scan->text, scan->merger->source.location);
}

/*
 * Reads the next lines.  Their bytes are limited as well as their number, so
 * that long lines do not exhaust the memory budget.
 */
static void
read_batch(TextScan *scan, RowBuffer *rows)
{
	ErrorContextCallback callback = {error_context_stack, text_file_error_context, scan->file};
	MemoryContext caller = MemoryContextSwitchTo(scan->context);
	int64		bytes = 0;

	error_context_stack = &callback;
	if (scan->text == NULL)
		begin_file(scan);
	MemoryContextSwitchTo(scan->value_context);
	for (int i = 0; i < BATCH_MAX_ROWS && bytes < BATCH_BYTES; i++)
	{
		if (!text_rows_next(scan->text))
		{
			check_keys(scan);
			break;
		}
		append_row(scan, rows);
		bytes += scan->file->line_len;
		scan->row_count++;
		MemoryContextReset(scan->value_context);
	}
	error_context_stack = callback.previous;
	MemoryContextSwitchTo(caller);
}

static bool
next_part(TaskParts *parts, LakeArena *arena, TaskPart *part)
{
	TextScan   *scan = (TextScan *) parts;

	part->rows = row_buffer_create(arena, &scan->schema);
	part->first_position = scan->row_count;
	PG_TRY();
	{
		read_batch(scan, part->rows);
	}
	PG_CATCH();
	{
		/* Any part of the error can quote a value, even its context. */
		if (!redaction_is_active() || !text_form_is_input_error(geterrcode()))
			PG_RE_THROW();
		MemoryContextSwitchTo(scan->context);
		FlushErrorState();
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("file contains a line that cannot be read"),
				errdetail("The reason is shown only to roles that can read the whole table."));
	}
	PG_END_TRY();
	return scan->row_count > part->first_position;
}

/* ---- tasks ---- */

static TextScan *
scan_create(const TextMerger *merger, ObjectStore *store)
{
	TextScan   *scan = palloc0(sizeof *scan);
	const TextTable *table = merger->table;

	scan->base.next = next_part;
	scan->table = table;
	scan->merger = merger;
	scan->store = store;
	scan->context = CurrentMemoryContext;
	scan->value_context = budgeted_context_create();
	scan->file = text_file_open(store, &merger->source, table->is_json, table->options);
	scan->schema.fields = palloc_array(LakeField, table->column_count);
	scan->columns = palloc0_array(InputColumn, table->column_count);
	return scan;
}

static TaskParts *
open_task(const ScanTask *task, LakeArena *arena, const TaskReaderOptions *options)
{
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) arena);
	TextScan   *scan = scan_create((const TextMerger *) task->merger, options->store);
	const TextTable *table = scan->table;
	bool	   *is_added = palloc0_array(bool, table->column_count);

	for (int i = 0; i < options->column_count; i++)
	{
		int			index = lake_fields_find_member(table->dataset.schema.fields,
													table->column_count, options->columns[i]->id);

		if (index < 0 || is_added[index])
			continue;
		add_column(scan, index);
		is_added[index] = true;
	}
	MemoryContextSwitchTo(caller);
	return &scan->base;
}

/* These files record no row count, so scan the whole file without any columns. */
static int64_t
count_rows(const TaskMerger *merger, LakeArena *arena, ObjectStore *store)
{
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) arena);
	TextScan   *scan = scan_create((const TextMerger *) merger, store);
	LakeArena  *batch = lake_arena_create(arena, "lake batch");
	LakeErrorContext error_context;
	TaskPart	part;

	lake_context_push(&error_context, "reading data file", merger->path);
	while (next_part(&scan->base, batch, &part))
		lake_arena_reset(batch);
	lake_context_pop(&error_context);
	MemoryContextSwitchTo(caller);
	return scan->row_count;
}

const TaskMerger *
text_scan_merger(const TextTable *table, const ScanTask *task)
{
	TextMerger *merger = palloc(sizeof *merger);

	*merger = (TextMerger) {{open_task, count_rows, task->path}, table, {task->path, task->size},
							task->partition};
	return &merger->base;
}
