/*
 * Converting the rows of Parquet files for COPY FROM.
 *
 * A value is converted exactly if a foreign table could read it as the
 * column's type.  Otherwise its text goes to the column's input function.
 * This happens row by row, so that an error names its row.
 */
#include "postgres.h"

#include "parser/parse_coerce.h"
#include "pgtime.h"
#include "utils/float.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "data/column/column_map.h"
#include "data/read/task_reader.h"
#include "pg/config/guc.h"
#include "pg/copy/copy_parquet.h"
#include "pg/csv_json/column_names.h"
#include "pg/datum/adapters/duration.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/relation/column_binding.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/dataset.h"

typedef struct CopiedColumn
{
	Form_pg_attribute attribute;
	ColumnConverter *converter; /* NULL if the field is absent or null */
	int			position;		/* among the columns of the task reader */
	FmgrInfo	output;			/* zeros unless the value is passed as text */
	const LakeVector *vector;
} CopiedColumn;

struct CopyParquet
{
	CopyFromState parser;
	CopyInput  *input;
	char	   *const *names;
	bool		is_exact;
	bool		binds_each_file;
	CopiedColumn *columns;
	TaskReader *reader;
	LakeBatch	batch;
	uint32		row;			/* the next one in the batch's selection */
	int64		bytes_read;		/* by the store, at the last batch */
};

/* Looks through arrays and domains. */
static Oid
scalar_type(Oid type)
{
	while (OidIsValid(get_base_element_type(type)))
		type = get_base_element_type(type);
	return getBaseType(type);
}

/* Are these dates or times in strings?  A converter would ignore TimeZone and DateStyle. */
static bool
is_time_as_text(const LakeType *stored, Oid type)
{
	if (stored->kind == LAKE_LIST)
		stored = stored->fields[0].type;
	type = scalar_type(type);
	if (type_is_multirange(type))
		type = get_multirange_range(type);
	if (type_is_range(type))
		type = get_range_subtype(type);
	return stored->kind == LAKE_STRING && TypeCategory(type) == TYPCATEGORY_DATETIME;
}

/* Deeper in a value, only a converter could parse such strings.  Our exports never have them. */
static void
reject_nested_times(const LakeType *stored, Oid type, const char *name)
{
	TupleDesc	desc;

	while (stored->kind == LAKE_LIST)
		stored = stored->fields[0].type;
	type = scalar_type(type);
	if (stored->kind == LAKE_STRING &&
		(type == DATEOID || type == TIMESTAMPOID || type == TIMESTAMPTZOID))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot convert the nested strings of \"%s\" to dates or timestamps", name),
				errhint("Load them as text, and then cast them."));
	if (!lake_type_is_nested(stored) || !type_is_rowtype(type))
		return;
	desc = lookup_rowtype_tupdesc_copy(type, -1);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const LakeField *member = binding_find_member(stored, NameStr(attribute->attname));

		if (!attribute->attisdropped && member != NULL)
			reject_nested_times(member->type, attribute->atttypid, name);
	}
}

/*
 * Converts a field directly to the column's type if possible, and otherwise
 * through the text of its default type.  is_exact rules out the latter,
 * because an input function may round.
 */
static void
choose_conversion(CopiedColumn *column, const LakeField *field, bool is_exact)
{
	const char *declaration = typemap_declaration(lake_current_arena(), field->type);
	Oid			type = column->attribute->atttypid;
	int32		typmod = column->attribute->atttypmod;
	Oid			output;
	bool		is_varlena;

	if (field->type->kind == LAKE_UNKNOWN)
		return;
	duration_reject_numbers(field->type, type, NameStr(column->attribute->attname));

	/* Unannotated strings would turn into hexadecimal digits. */
	if (!is_exact && declaration != NULL && strncmp(declaration, "bytea", 5) != 0 &&
		(!typemap_is_readable(field->type, type, typmod) || is_time_as_text(field->type, type)))
	{
		type = typemap_default_type(field->type, &typmod);
		getTypeOutputInfo(type, &output, &is_varlena);
		fmgr_info(output, &column->output);
	}
	else if (lake_type_is_nested(field->type))
		reject_nested_times(field->type, type, NameStr(column->attribute->attname));
	column->converter = column_converter_create(CurrentMemoryContext, field->type, type, typmod,
												NameStr(column->attribute->attname));

	/* Unlike column_converter_validate(), check domains as the current user. */
	foreach_ptr(ColumnConverter, part, column->converter->domain_parts)
		part->validated_types = list_make1_oid(TEXTOID);
}

/* Returns the names of a schema's fields in the database encoding. */
static char **
field_names(const LakeSchema *schema)
{
	char	  **names = palloc_array(char *, schema->field_count);

	for (int i = 0; i < schema->field_count; i++)
		names[i] = pstrdup(name_from_lake(schema->fields[i].name));
	return names;
}

/* Returns the index of each column's field, or -1.  The schema can be that of one file. */
static int *
match_fields(const CopyParquet *rows, const LakeSchema *schema)
{
	const LakeSchema *all = &rows->input->dataset->schema;
	int			count = list_length(rows->parser->attnumlist);
	char	  **keys = field_names(schema);
	int		   *matches = column_names_match(rows->names, count, keys, schema->field_count);

	/*
	 * If other files show that two names are distinct, neither stands in for
	 * the other.
	 */
	for (int i = 0; i < count; i++)
	{
		if (matches[i] >= 0 && strcmp(rows->names[i], keys[matches[i]]) != 0 &&
			lake_schema_find_name(all, name_to_lake(rows->names[i])) != NULL &&
			lake_schema_find_name(all, schema->fields[matches[i]].name) != NULL)
			matches[i] = -1;
	}
	return matches;
}

/* Raises an error if a file that lacks a column has a field without one that looks like it. */
static void
check_renamed(const CopyParquet *rows, int index, const LakeSchema *schema, const int *matches)
{
	for (int i = 0; i < schema->field_count; i++)
	{
		const char *field = name_from_lake(schema->fields[i].name);
		bool		is_lost = column_names_look_alike(rows->names[index], field) &&
			!column_names_are_similar(rows->names[index], field);

		for (int j = 0; is_lost && j < list_length(rows->parser->attnumlist); j++)
			is_lost = matches[j] != i;
		if (is_lost)
			column_names_report_unmatched(rows->names[index], field);
	}
}

/*
 * Returns the field to read for a column.  A string takes a directory's value as it is, since ""
 * and "null" are null in the number or date type that the other directories may suggest.
 */
static const LakeField *
field_for_column(const LakeField *field, Form_pg_attribute attribute)
{
	static const LakeType string_type = {.kind = LAKE_STRING};
	TYPCATEGORY category = TypeCategory(attribute->atttypid);
	LakeField  *copy;

	if (!field->is_untyped || (category != TYPCATEGORY_STRING && category != TYPCATEGORY_ENUM))
		return field;
	copy = palloc(sizeof *copy);
	*copy = *field;
	copy->type = &string_type;
	return copy;
}

/* Sets up the columns and the reader for the files of a dataset, in the current memory context. */
static void
bind_dataset(CopyParquet *rows, const Dataset *dataset)
{
	CopyFromState parser = rows->parser;
	int			count = list_length(parser->attnumlist);
	const int  *matches = match_fields(rows, &dataset->schema);
	const LakeSchema *all = &rows->input->dataset->schema;
	const int  *overall = match_fields(rows, all);
	const LakeField **fields = palloc_array(const LakeField *, count);
	TaskReaderOptions options = {
		.store = rows->input->store, .schema = &dataset->schema, .columns = fields,
		.name_mapping = dataset->table.name_mapping,
		.truncate_nanoseconds = lake_truncate_nanoseconds
	};

	rows->columns = palloc0_array(CopiedColumn, count);
	for (int i = 0; i < count; i++)
	{
		CopiedColumn *column = &rows->columns[i];

		column->attribute = TupleDescAttr(parser->rel->rd_att,
										  list_nth_int(parser->attnumlist, i) - 1);
		if (matches[i] < 0)
		{
			check_renamed(rows, i, &dataset->schema, matches);
			continue;
		}
		column->position = options.column_count++;
		fields[column->position] =
			field_for_column(&dataset->schema.fields[matches[i]], column->attribute);
		if (overall[i] >= 0)
			fields[column->position] = duration_field(fields[column->position],
													  all->fields[overall[i]].type,
													  column->attribute->atttypid);
		choose_conversion(column, fields[column->position], rows->is_exact);
	}
	rows->reader = task_reader_create(lake_current_arena(), &options);
}

/* Returns the number of fields that a column could match. */
static int
count_spellings(const char *column, char *const *fields, int field_count)
{
	int			count = 0;

	CHECK_FOR_INTERRUPTS();
	for (int i = 0; i < field_count; i++)
		count += column_names_fit(column, fields[i]);
	return count;
}

/* Does a field have another spelling of a column's name?  check_renamed() then needs each file. */
static bool
has_lookalike(const char *column, char *const *fields, int field_count)
{
	for (int i = 0; i < field_count; i++)
	{
		if (column_names_look_alike(column, fields[i]) && !column_names_fit(column, fields[i]))
			return true;
	}
	return false;
}

/* Raises an error if the values of a field may be meant for a column that no file has. */
static void
check_missing(const char *column, char *const *names, int count, const LakeSchema *schema)
{
	char	  **fields = field_names(schema);

	for (int i = 0; i < schema->field_count; i++)
	{
		bool		is_used = schema->fields[i].is_untyped;

		CHECK_FOR_INTERRUPTS();
		for (int j = 0; j < count && !is_used; j++)
			is_used = column_names_fit(names[j], fields[i]);
		if (!is_used)
			column_names_report_unmatched(column, fields[i]);
	}
}

/* Raises an error if some files have a field without a column in the place of a column's field. */
static void
check_replaced(const CopyParquet *rows, char *const *fields)
{
	const Dataset *dataset = rows->input->dataset;
	const LakeSchema *schema = &dataset->schema;
	int			count = list_length(rows->parser->attnumlist);
	const int  *matches = match_fields(rows, schema);

	for (int i = 0; i < schema->field_count; i++)
	{
		const char *location = NULL;
		const char *column = NULL;
		bool		is_used = false;

		CHECK_FOR_INTERRUPTS();
		for (int j = 0; j < count && !is_used; j++)
		{
			is_used = column_names_fit(rows->names[j], fields[i]);
			if (location != NULL || matches[j] < 0)
				continue;
			column = rows->names[j];
			location = dataset_find_renamed(dataset, schema->fields[matches[j]].id,
											schema->fields[i].id);
		}
		if (!is_used && location != NULL)
			column_names_report_renamed(column, fields[i], location);
	}
}

CopyParquet *
copy_parquet_create(CopyFromState parser, CopyInput *input, char *const *names, bool is_exact)
{
	const LakeSchema *schema = &input->dataset->schema;
	int			count = list_length(parser->attnumlist);
	CopyParquet *rows = palloc(sizeof *rows);
	bool		files_differ = input->dataset->has_mixed_types;
	char	  **fields = field_names(schema);
	List	   *missing = NIL;

	if (is_exact && count < schema->field_count)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("the files have %d columns, but only %d were inferred",
					   schema->field_count, count),
				errhint("Declare the columns of the table."));
	for (int i = 0; i < count; i++)
	{
		int			spellings = count_spellings(names[i], fields, schema->field_count);

		/*
		 * The schema may have combined the fields that these columns stand
		 * for.
		 */
		for (int j = 0; j < i && spellings == 1; j++)
		{
			if (pg_strcasecmp(names[i], names[j]) == 0)
				ereport(ERROR,
						errcode(ERRCODE_AMBIGUOUS_COLUMN),
						errmsg("columns \"%s\" and \"%s\" match the same column of the Parquet data",
							   names[j], names[i]),
						errhint("List the columns to load after the name of the table."));
		}
		files_differ |= spellings > 1 || has_lookalike(names[i], fields, schema->field_count);
		if (spellings == 0)
			missing = lappend(missing, names[i]);
	}
	foreach_ptr(char, name, missing)
		column_names_check_missing(name, fields, schema->field_count);
	if (missing != NIL)
		check_missing(linitial(missing), names, count, schema);

	/* Binding each file reads its footer once more. */
	*rows = (CopyParquet) {parser, input, names, is_exact, files_differ && !is_exact};
	check_replaced(rows, fields);
	if (!rows->binds_each_file)
		bind_dataset(rows, input->dataset);
	return rows;
}

/* Does a column's input function supply a time zone other than UTC? */
static bool
assumes_local_time(const CopiedColumn *column)
{
	Oid			type = scalar_type(column->attribute->atttypid);
	long		offset;

	return OidIsValid(column->output.fn_oid) && (type == TIMESTAMPTZOID || type == TIMETZOID) &&
		!(pg_get_timezone_offset(session_timezone, &offset) && offset == 0);
}

/* Spark stores UTC as INT96, and Impala local time.  A wrong guess would shift every value. */
static void
reject_int96(const CopyInput *input, const ScanTask *task, const char *name)
{
	const FileSchema *file = file_schema_open(input->arena, input->store, task->path, task->size,
											  "data file", NULL, false);

	for (int i = 0; i < file->field_count; i++)
	{
		const ParquetField *leaf = file->fields[i];

		while (leaf->shape == PARQUET_LIST)
			leaf = leaf->children[0];
		if (leaf->shape == PARQUET_PRIMITIVE && leaf->physical == PARQUET_INT96 &&
			column_names_fit(name, name_from_lake(file->fields[i]->name)))
			ereport(ERROR,
					errcode(ERRCODE_DATATYPE_MISMATCH),
					errmsg("time zone of INT96 column \"%s\" is unknown", name),
					errhint("If the values are in UTC, as Spark writes them, set TimeZone to UTC.  Otherwise use the type timestamp without time zone."));
	}
}

void
copy_parquet_begin(CopyParquet *rows)
{
	CopyInput  *input = rows->input;
	int			index = list_length(input->names) - 1;
	const ScanTask *task = &input->dataset->tasks[index];

	if (rows->binds_each_file)
	{
		MemoryContext caller = MemoryContextSwitchTo((MemoryContext) input->arena);
		Dataset    *own = dataset_of_file(input->arena, input->store, input->files.files[index]);

		bind_dataset(rows, own);
		task = own->tasks;
		MemoryContextSwitchTo(caller);
	}
	for (int i = 0; i < list_length(rows->parser->attnumlist); i++)
	{
		if (assumes_local_time(&rows->columns[i]))
			reject_int96(input, task, rows->names[i]);
	}
	if (task_reader_peek(rows->reader) != task)
	{
		for (int i = 0; i < (rows->binds_each_file ? 1 : (int) input->files.count - index); i++)
			task_reader_declare(rows->reader, task + i, NULL);
	}
	rows->bytes_read = input->store->counters.bytes_read;
	task_reader_advance(rows->reader, task);
}

/* A setting for display must not round the values that are loaded. */
static char *
exact_text(FmgrInfo *output, Datum value)
{
	int			level;
	char	   *text;

	if (extra_float_digits > 0)
		return OutputFunctionCall(output, value);
	level = NewGUCNestLevel();
	(void) set_config_option("extra_float_digits", "1", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, 0, false);
	text = OutputFunctionCall(output, value);
	AtEOXact_GUC(true, level);
	return text;
}

bool
copy_parquet_next(CopyParquet *rows, MemoryContext text_context, Datum *values, bool *nulls)
{
	CopyFromState parser = rows->parser;
	MemoryContext caller = CurrentMemoryContext;

	parser->cur_lineno++;
	if (rows->row == rows->batch.selected_count)
	{
		int64		bytes_read = rows->input->store->counters.bytes_read;

		rows->input->position = Min(rows->input->position + bytes_read - rows->bytes_read,
									rows->input->file_end);
		rows->bytes_read = bytes_read;
		rows->row = rows->batch.selected_count = 0;
		if (!task_reader_next(rows->reader, &rows->batch))
		{
			rows->input->position = rows->input->file_end;
			return false;
		}
	}
	for (int i = 0; i < list_length(parser->attnumlist); i++)
	{
		CopiedColumn *column = &rows->columns[i];
		int			index = column->attribute->attnum - 1;

		parser->cur_attname = NameStr(column->attribute->attname);
		if (column->converter != NULL)
		{
			if (rows->row == 0)
				column->vector = task_reader_column(rows->reader, column->position);
			converter_convert(column->converter, column->vector, &rows->batch.selection[rows->row],
							  1, SIZE_MAX, CurrentMemoryContext, &values[index], &nulls[index]);
			if (!OidIsValid(column->output.fn_oid))
				continue;
		}
		MemoryContextSwitchTo(text_context);
		parser->cur_attval = nulls[index] ? NULL : exact_text(&column->output, values[index]);
		MemoryContextSwitchTo(caller);
		(void) compat_copy_input(parser, index, column->attribute->atttypmod, &values[index]);
	}
	rows->row++;
	return true;
}
