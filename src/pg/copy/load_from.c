/*
 * CREATE TABLE ... WITH (load_from = 'url').
 *
 * The rows are loaded by a COPY.  Unlike a foreign table, it reads every file
 * anyway, so all records take part in the inference.  Starting again after a
 * misfit would save that pass, but not every catalog can undo the creation.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/defrem.h"
#include "foreign/foreign.h"
#include "nodes/makefuncs.h"
#include "parser/parse_coerce.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/config/option_value.h"
#include "pg/copy/copy_reader.h"
#include "pg/copy/load_from.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_inference.h"
#include "pg/datum/typemap.h"
#include "pg/functions/load/new_table.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"
#include "plain_files/dataset.h"

#define FILE_PARAMETERS \
	"format|compression|header|delimiter|quote|escape|null|encoding|" LINE_OPTIONS "|" \
	SPELLING_OPTIONS

struct LoadFrom
{
	CopyStmt   *copy;
	CopyTarget *target;
	FileList	files;
	bool		is_inferred;
};

/*
 * The table's own server reads the files if it can.  A directory has the
 * format of its first file.
 */
static void
find_files(LoadFrom *load, const char *table_server)
{
	const char *location = name_to_lake(load->copy->filename);
	bool		is_allowed = copy_target_is_allowed(get_foreign_server_oid(table_server, false),
													location);
	LakeServerOptions server;
	ObjectStore *store = copy_target_server(location, is_allowed ? table_server : NULL, &server);
	CopyFileFormat format;

	load->files = committed_files_list(lake_current_arena(), store, location, false, NULL);
	if (load->files.count == 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FILE),
				errmsg("no file with data matches \"%s\"", load->copy->filename));
	if ((format = copy_target_file_type(load->files.files[0].location).format) != COPY_FILE_UNKNOWN)
		options_set_default(&load->copy->options, "format", copy_target_format_name(format));
	options_set_default(&load->copy->options, "server", GetForeignServer(server.oid)->servername);
	load->target = copy_target_parse(load->copy);
}

static char **
layout_keys(const TextLayout *layout)
{
	char	  **keys = palloc_array(char *, layout->column_count);

	for (int i = 0; i < layout->column_count; i++)
		keys[i] = pstrdup(layout->columns[i].key);
	return keys;
}

/* Appends columns for the fields of a schema that a layout lacks. */
static void
add_fields(TextLayout *layout, const LakeSchema *schema)
{
	TextColumn *columns = palloc_array(TextColumn, layout->column_count + schema->field_count);
	char	  **keys = palloc_array(char *, schema->field_count);
	char	  **names;
	int		   *known;

	for (int i = 0; i < layout->column_count; i++)
		columns[i] = layout->columns[i];
	layout->columns = columns;
	for (int i = 0; i < schema->field_count; i++)
		keys[i] = pstrdup(name_from_lake(schema->fields[i].name));
	known = column_names_match_keys(keys, schema->field_count,
									layout_keys(layout), layout->column_count);
	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeType *type = schema->fields[i].type;
		int32		typmod = -1;
		Oid			oid = type->kind == LAKE_UNKNOWN ?
			TEXTOID : typemap_default_type(type, &typmod);

		if (!OidIsValid(oid))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("type %s of column \"%s\" is not supported",
						   name_from_lake(lake_type_text(lake_current_arena(), type)), keys[i]),
					errhint("Declare the other columns of the table."));
		if (known[i] < 0)
			columns[layout->column_count++] = (TextColumn) {NULL, keys[i], oid, typmod};
	}
	names = column_names_choose(layout_keys(layout), layout->column_count);
	for (int i = 0; i < layout->column_count; i++)
		columns[i].name = names[i];
}

/* The name of a .tsv file implies tabs, but a header with another delimiter contradicts it. */
static void
check_tabs(const TextLayout *layout, const char *location)
{
	if (layout->column_count == 1 && layout->has_header &&
		strpbrk(layout->columns[0].key, DELIMITERS) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header of file \"%s\" has no tab", name_from_lake(location)),
				errdetail("It would name one column, \"%s\".", layout->columns[0].key),
				errhint("Set the option delimiter."));
}

/* Samples CSV or JSON files, and passes what was detected on to the COPY. */
static const TextLayout *
text_layout(LoadFrom *load, int sample_size, List *declared)
{
	bool		is_json = load->target->format == COPY_FILE_JSON;
	bool		implies_tabs = !is_json &&
		copy_target_file_type(load->files.files[0].location).has_tabs &&
		options_find_local(load->copy->options, "delimiter") == NULL;
	TextLayout *layout;

	if (!is_json && load->target->format != COPY_FILE_CSV)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot infer columns from files in format %s",
					   copy_target_format_name(load->target->format)),
				errhint("Declare the columns of the table."));
	if (implies_tabs)
		options_set_default(&load->copy->options, "delimiter", "\t");
	layout = text_infer(load->target->store, load->files, sample_size, is_json, load->copy->options,
						declared);
	if (implies_tabs && declared == NIL)
		check_tabs(layout, load->files.files[0].location);
	load->copy->options = layout->options;
	options_set_default(&load->copy->options, "encoding", "UTF8");
	add_fields(layout, &dataset_of_directories(lake_current_arena(), load->files)->schema);
	return layout;
}

static const TextLayout *
parquet_layout(const LoadFrom *load)
{
	TextLayout *layout = palloc0(sizeof *layout);

	add_fields(layout, &copy_input_open(load->target, NIL)->dataset->schema);
	return layout;
}

/*
 * Adds the inferred columns to the statement.  Returns the option that gives
 * COPY their names in the files, which need not be valid column names.
 */
static DefElem *
add_columns(CreateStmt *statement, const TextLayout *layout)
{
	List	   *keys = NIL;

	for (const TextColumn *column = layout->columns;
		 column < layout->columns + layout->column_count; column++)
	{
		statement->tableElts = lappend(statement->tableElts,
									   makeColumnDef(column->name, column->type, column->typmod,
													 InvalidOid));
		keys = lappend(keys, makeString(pstrdup(column->key)));
	}
	return makeDefElem(COPY_INFERRED_OPTION, (Node *) keys, -1);
}

LoadFrom *
load_from_prepare(CreateStmt *statement)
{
	LoadFrom   *load = palloc0(sizeof *load);
	const char *server = NULL;
	List	   *others = NIL;

	load->copy = makeNode(CopyStmt);
	load->copy->is_from = true;
	foreach_node(DefElem, parameter, statement->options)
	{
		const char *name = parameter->defnamespace == NULL ? parameter->defname : "";
		char	   *value = parameter->arg == NULL ? "true" : defGetString(parameter);

		if (strcmp(name, "server") == 0)
			server = value;
		if (strcmp(name, "load_from") == 0 && load->copy->filename != NULL)
			errorConflictingDefElem(parameter, NULL);
		else if (strcmp(name, "load_from") == 0)
			load->copy->filename = value;
		else if (options_is_word(FILE_PARAMETERS, name))
			load->copy->options = lappend(load->copy->options,
										  makeDefElem(parameter->defname,
													  (Node *) makeString(value), -1));
		else
			others = lappend(others, parameter);
	}
	if (load->copy->filename == NULL)
		return NULL;
	statement->options = others;
	find_files(load, new_table_server(server));
	load->is_inferred = statement->inhRelations == NIL;
	foreach_ptr(const Node, element, statement->tableElts)
		load->is_inferred &= IsA(element, Constraint);
	if (load->is_inferred)
	{
		const TextLayout *layout = load->target->format == COPY_FILE_PARQUET ?
			parquet_layout(load) : text_layout(load, TEXT_SAMPLE_ALL, NIL);

		load->copy->options = lappend(load->copy->options, add_columns(statement, layout));
	}
	return load;
}

/*
 * Raises an error if the first line, which was taken for a header with other names, would also be a
 * valid row, because only columns of text have a word in it.
 */
static void
check_renaming_header(TupleDesc desc, const TextLayout *layout)
{
	int			index = 0;

	foreach_int(attnum, CopyGetAttnums(desc, NULL, NIL))
	{
		const char *key = layout->columns[index++].key;

		if (TypeCategory(TupleDescAttr(desc, attnum - 1)->atttypid) != TYPCATEGORY_STRING &&
			key[strspn(key, "0123456789")] != '\0')
			return;
	}
	ereport(ERROR,
			errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
			errmsg("first line could be a header or data"),
			errdetail("Its first field is \"%s\".", layout->columns[0].name),
			errhint("Set the option header to true or false."));
}

/*
 * Limits the COPY to the declared columns that the files have, so that the others get their
 * defaults.  A table with as many columns as the files may rename them instead, provided that the
 * header does not contradict that.  Returns the option that gives COPY their names in the files.
 */
static DefElem *
choose_columns(LoadFrom *load, TupleDesc desc)
{
	char	  **names = palloc_array(char *, desc->natts);
	List	   *declared = NIL;
	List	   *keys = NIL;
	const TextLayout *layout;
	int		   *positions;
	int			count = 0;
	bool		detects_header = options_find_local(load->copy->options, "header") == NULL;

	foreach_int(attnum, CopyGetAttnums(desc, NULL, NIL))
	{
		names[count] = NameStr(TupleDescAttr(desc, attnum - 1)->attname);
		declared = lappend(declared, names[count++]);
	}
	layout = text_layout(load, INT_MAX, declared);
	positions = column_names_match(names, count, layout_keys(layout), layout->column_count);
	for (int i = 0; layout->has_header && i < count; i++)
	{
		if (positions[i] >= 0)
			load->copy->attlist = lappend(load->copy->attlist, makeString(names[i]));
	}
	if (!layout->has_header || list_length(load->copy->attlist) == Min(count, layout->column_count))
		return makeDefElem(COPY_STRICT_OPTION, NULL, -1);

	/* Both sides have names left.  Unless these are renamed, COPY fails. */
	load->copy->attlist = NIL;
	if (detects_header && count == layout->column_count)
		check_renaming_header(desc, layout);
	for (int i = 0; count == layout->column_count && i < count; i++)
	{
		if (positions[i] >= 0 && positions[i] != i)
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("column \"%s\" has another position in the header", names[i]),
					errhint("Declare the columns either with the names or in the order of the file."));
		keys = lappend(keys, makeString(pstrdup(layout->columns[i].key)));
	}
	return makeDefElem(COPY_STRICT_OPTION, (Node *) keys, -1);
}

void
load_from_run(const UtilityCall *call, LoadFrom *load, Oid relid)
{
	CommandCounterIncrement();
	if (!load->is_inferred && load->target->format == COPY_FILE_CSV)
	{
		TupleDesc	desc = lookup_rowtype_tupdesc_copy(get_rel_type_id(relid), -1);
		DefElem    *keys = choose_columns(load, desc);

		load->copy->options = lappend(load->copy->options, keys);
	}
	load->copy->relation = makeRangeVar(ddl_schema_name(get_rel_namespace(relid)),
										get_rel_name(relid), -1);
	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
	utility_run(call, load->copy, PROCESS_UTILITY_SUBCOMMAND);
	PopActiveSnapshot();
}
