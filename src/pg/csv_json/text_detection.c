/*
 * Completing the definition of a new foreign table on CSV or JSON files.
 *
 * All that is detected becomes an option, so that neither new files nor a restore can change it.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "pg/config/option_value.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/text_detection.h"
#include "pg/csv_json/text_format.h"
#include "pg/csv_json/text_inference.h"
#include "pg/csv_json/text_scan.h"
#include "pg/csv_json/text_survey.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"

static void
add_option(StringInfo sql, const TextTable *table, const char *name, const char *value)
{
	if (value != NULL && options_find_local(table->options, name) == NULL)
		appendStringInfo(sql, ", OPTIONS (ADD %s %s)", name, quote_literal_cstr(value));
}

static void
add_column(StringInfo sql, const TextColumn *column, bool is_in_files)
{
	const char *name = quote_identifier(column->name);
	const LakeType *type = typemap_lake_type(lake_current_arena(), column->type,
											 column->typmod, 0, name);

	if (column->key[0] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("a foreign table cannot have a column for an empty key"),
				errhint("Declare the other columns, or use load_from."));
	appendStringInfo(sql, ", ADD COLUMN %s %s",
					 name, ddl_column_type(column->type, column->typmod));
	if (strcmp(column->name, column->key) != 0)
		appendStringInfo(sql, " OPTIONS (column_name %s)", quote_literal_cstr(column->key));
	if (type->kind == LAKE_LONG || type->kind == LAKE_DOUBLE ||
		(is_in_files && (type->kind != LAKE_STRING || strcmp(column->key, TEXT_FILE_COLUMN) == 0)))
		appendStringInfo(sql, ", ALTER COLUMN %s OPTIONS (ADD inferred_type '%s')", name,
						 typemap_declaration(lake_current_arena(), type));
}

/* A directory supplies a column unless the files have one of that name. */
static void
add_directories(StringInfo sql, const TextTable *table, const TextLayout *layout, bool adds_columns)
{
	const LakePartitionSpec *spec = &table->dataset.spec;
	StringInfo	names = makeStringInfo();
	int			declared = 0;

	/*
	 * Without a header, only their number tells that the files have all
	 * columns.
	 */
	for (int i = 0; i < table->column_count; i++)
		declared += table->columns[i].source != SOURCE_FILE_NAME;
	for (int i = 0; i < spec->field_count; i++)
	{
		const char *name = name_from_lake(spec->fields[i].name);
		TextColumn	column = {name, name};
		bool		is_in_files = !table->is_json && !layout->has_header &&
			declared == layout->column_count && spec->fields[i].source_id <= MaxHeapAttributeNumber;

		for (int j = 0; j < layout->column_count; j++)
			is_in_files |= pg_strcasecmp(name, layout->columns[j].key) == 0;
		if (is_in_files || !text_format_takes_directory(table->options, name, true))
			continue;
		appendStringInfo(names, "%s%s", names->len > 0 ? ", " : "", quote_identifier(name));
		if (!adds_columns)
			continue;
		column.name = column_names_choose((char *const *) &name, 1)[0];
		column.type = typemap_scalar(spec->fields[i].source_type, &column.typmod);
		add_column(sql, &column, false);
	}
	add_option(sql, table, "directory_columns", names->data);
}

/*
 * Returns the options with the spelling of the declared columns.  Rejects a misspelled column,
 * which a query of one JSON file could not tell from a rare key.
 */
static List *
survey_declared(const TextTable *table, ObjectStore *store, FileList files, List *options)
{
	char	  **keys = palloc_array(char *, table->column_count);
	Oid		   *types = palloc_array(Oid, table->column_count);
	TextSurvey	survey = {store, files, table->is_json, options, 0, keys, types, true};

	for (int i = 0; i < table->column_count; i++)
	{
		if (table->columns[i].source == SOURCE_FILE_NAME)
			continue;
		keys[survey.count] = table->columns[i].key;
		types[survey.count++] = table->columns[i].type;
	}
	return text_survey(&survey);
}

char *
text_detect(const LakeTable *lake_table, ObjectStore *store, int sample_size, bool adds_columns)
{
	const TextTable *table = (const TextTable *) lake_table;
	const Dataset *dataset = &table->dataset;
	FileList	files = {dataset->task_count, palloc_array(MatchedFile, dataset->task_count)};
	StringInfo	sql = makeStringInfo();
	List	   *declared = NIL;
	TextLayout *layout;

	for (int i = 0; i < files.count; i++)
		files.files[i] = (MatchedFile) {dataset->tasks[i].path, dataset->tasks[i].size};
	for (int i = 0; !adds_columns && i < table->column_count; i++)
		declared = lappend(declared, table->columns[i].key);
	layout = text_infer(store, files, adds_columns ? sample_size : 1, table->is_json,
						table->options, declared);
	if (!adds_columns)
		layout->options = survey_declared(table, store, files, layout->options);
	foreach_node(DefElem, option, layout->options)
		add_option(sql, table, option->defname, strVal(option->arg));
	for (int i = 0; adds_columns && i < layout->column_count; i++)
		add_column(sql, &layout->columns[i], true);
	add_directories(sql, table, layout, adds_columns);
	return sql->data + strspn(sql->data, ", ");
}
