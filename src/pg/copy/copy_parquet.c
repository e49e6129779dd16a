/*
 * Converting the rows of Parquet files for COPY FROM.
 *
 * A value is converted exactly if a foreign table could read it as the
 * column's type.  Otherwise its text goes to the column's input function.
 * This happens row by row, so that an error names its row.
 */
#include "postgres.h"

#include "utils/float.h"
#include "utils/guc.h"

#include "data/read/task_reader.h"
#include "pg/config/guc.h"
#include "pg/copy/copy_parquet.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/dataset.h"

typedef struct CopiedColumn
{
	Form_pg_attribute attribute;
	ColumnConverter *converter; /* NULL if the field has only nulls */
	FmgrInfo	output;			/* zeros unless the value is passed as text */
	const LakeVector *vector;
} CopiedColumn;

struct CopyParquet
{
	CopyFromState parser;
	CopyInput  *input;
	CopiedColumn *columns;
	TaskReader *reader;
	LakeBatch	batch;
	uint32		row;			/* the next one in the batch's selection */
	int64		bytes_read;		/* by the store, at the last batch */
};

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

	/* Unannotated strings would turn into hexadecimal digits. */
	if (!is_exact && declaration != NULL && !typemap_is_readable(field->type, type, typmod) &&
		strncmp(declaration, "bytea", 5) != 0)
	{
		type = typemap_default_type(field->type, &typmod);
		getTypeOutputInfo(type, &output, &is_varlena);
		fmgr_info(output, &column->output);
	}
	column->converter = column_converter_create(CurrentMemoryContext, field->type, type, typmod,
												NameStr(column->attribute->attname));

	/* Unlike column_converter_validate(), check domains as the current user. */
	foreach_ptr(ColumnConverter, part, column->converter->domain_parts)
		part->validated_types = list_make1_oid(TEXTOID);
}

/* If files spell a column's name differently, the rows of some would silently get nulls. */
static void
check_spellings(const LakeSchema *schema, const LakeField **fields, int count)
{
	for (const LakeField *other = schema->fields;
		 other < schema->fields + schema->field_count; other++)
	{
		const LakeField *match = NULL;

		CHECK_FOR_INTERRUPTS();
		for (int i = 0; i < count && match != other; i++)
		{
			if (pg_strcasecmp(fields[i]->name, other->name) == 0)
				match = fields[i];
		}
		if (match != NULL && match != other)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("the files have both a column \"%s\" and a column \"%s\"",
						   name_from_lake(match->name), name_from_lake(other->name)),
					errhint("Load the files separately."));
	}
}

CopyParquet *
copy_parquet_create(CopyFromState parser, CopyInput *input, const char **names, bool is_exact)
{
	const LakeSchema *schema = &input->dataset->schema;
	LakeType	row = {
		.kind = LAKE_STRUCT, .field_count = schema->field_count, .fields = schema->fields
	};
	int			count = list_length(parser->attnumlist);
	const LakeField **fields = palloc_array(const LakeField *, count);
	CopyParquet *rows = palloc(sizeof *rows);
	TaskReaderOptions options = {
		.store = input->store, .schema = schema, .column_count = count, .columns = fields,
		.name_mapping = input->dataset->table.name_mapping,
		.truncate_nanoseconds = lake_truncate_nanoseconds
	};

	if (is_exact && count < schema->field_count)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("the files have %d columns, but only %d were inferred",
					   schema->field_count, count),
				errhint("Declare the columns of the table."));
	*rows = (CopyParquet) {parser, input, palloc0_array(CopiedColumn, count)};
	for (int i = 0; i < count; i++)
	{
		int			index = struct_field_index(&row, names[i]);

		if (index < 0)
			ereport(ERROR,
					errcode(ERRCODE_UNDEFINED_COLUMN),
					errmsg("column \"%s\" does not exist in the Parquet data", names[i]),
					errhint("List the columns to load after the name of the table."));
		fields[i] = &schema->fields[index];
		rows->columns[i].attribute = TupleDescAttr(parser->rel->rd_att,
												   list_nth_int(parser->attnumlist, i) - 1);
		choose_conversion(&rows->columns[i], fields[i], is_exact);
	}
	if (input->files.count > 1)
		check_spellings(schema, fields, count);
	rows->reader = task_reader_create(lake_current_arena(), &options);
	return rows;
}

void
copy_parquet_begin(CopyParquet *rows)
{
	rows->bytes_read = rows->input->store->counters.bytes_read;
	task_reader_begin(rows->reader,
					  &rows->input->dataset->tasks[list_length(rows->input->names) - 1]);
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
				column->vector = task_reader_column(rows->reader, i);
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
