/*
 * CREATE TABLE ... WITH (load_from = 'url').
 *
 * The rows are loaded by a COPY.  Unlike a foreign table, it reads every file
 * anyway, so all of them take part in the inference.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/defrem.h"
#include "foreign/foreign.h"
#include "nodes/makefuncs.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "compute/hive_partition.h"
#include "pg/config/option_value.h"
#include "pg/copy/copy_reader.h"
#include "pg/copy/load_from.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_inference.h"
#include "pg/datum/typemap.h"
#include "pg/functions/load/new_table.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"
#include "plain_files/dataset.h"

#define FILE_PARAMETERS "format|compression|header|delimiter|quote|escape|null|encoding"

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

/* Only the reader of Parquet files passes these values to COPY, and they must not be lost. */
static void
reject_directory_columns(const LoadFrom *load)
{
	size_t		root = strlen(file_pattern_root(lake_current_arena(), load->target->location));

	for (int i = 0; i < load->files.count; i++)
	{
		const char *path = load->files.files[i].location;
		const char *key;

		path += Min(root, strlen(path));
		if (hive_next_partition(lake_current_arena(), &path, &key, &(LakeValue) {0}))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("load_from cannot take column \"%s\" from the directories of %s files",
						   name_from_lake(key), copy_target_format_name(load->target->format)),
					errhint("Create a foreign table for the files, and use CREATE TABLE AS."));
	}
}

/* Samples CSV or JSON files, and passes what was detected on to the COPY. */
static const TextLayout *
text_layout(LoadFrom *load, List *declared)
{
	bool		is_json = load->target->format == COPY_FILE_JSON;
	const TextLayout *layout;

	if (!is_json && load->target->format != COPY_FILE_CSV)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot infer columns from files in format %s",
					   copy_target_format_name(load->target->format)),
				errhint("Declare the columns of the table."));
	if (!is_json && copy_target_file_type(load->files.files[0].location).has_tabs)
		options_set_default(&load->copy->options, "delimiter", "\t");
	layout = text_infer(load->target->store, load->files, INT_MAX, is_json, load->copy->options,
						declared);
	options_set_default(&load->copy->options, "encoding", "UTF8");
	if (!is_json)
	{
		options_set_default(&load->copy->options, COPY_STRICT_OPTION, "true");
		options_set_default(&load->copy->options, "header", layout->has_header ? "true" : "false");
		options_set_default(&load->copy->options, "delimiter", psprintf("%c", layout->delimiter));
	}
	return layout;
}

static const TextLayout *
parquet_layout(const LoadFrom *load)
{
	const LakeSchema *schema = &copy_input_open(load->target, NIL)->dataset->schema;
	TextLayout *layout = palloc0(sizeof *layout);
	char	  **keys = palloc_array(char *, schema->field_count);
	char	  **names;

	for (int i = 0; i < schema->field_count; i++)
		keys[i] = pstrdup(name_from_lake(schema->fields[i].name));
	names = text_file_column_names(keys, schema->field_count);
	layout->column_count = schema->field_count;
	layout->columns = palloc_array(TextColumn, schema->field_count);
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
		layout->columns[i] = (TextColumn) {names[i], keys[i], oid, typmod};
	}
	return layout;
}

/*
 * Adds the inferred columns to the statement.  COPY is also given their names
 * in the files, which need not be valid column names.
 */
static void
add_columns(LoadFrom *load, CreateStmt *statement, const TextLayout *layout)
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
	load->copy->options = lappend(load->copy->options,
								  makeDefElem(COPY_INFERRED_OPTION, (Node *) keys, -1));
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
	if (load->target->format != COPY_FILE_PARQUET)
		reject_directory_columns(load);
	load->is_inferred = statement->inhRelations == NIL;
	foreach_ptr(const Node, element, statement->tableElts)
		load->is_inferred &= IsA(element, Constraint);
	if (load->is_inferred)
		add_columns(load, statement, load->target->format == COPY_FILE_PARQUET ?
					parquet_layout(load) : text_layout(load, NIL));
	return load;
}

/*
 * Returns the declared columns in the order of a header that names only those.  Otherwise returns
 * NIL, which matches them by position, provided that the header does not contradict that.
 */
static List *
match_header(LoadFrom *load, TupleDesc desc)
{
	List	   *declared = NIL;
	List	   *matched = NIL;
	const char *moved = NULL;
	const TextLayout *layout;

	foreach_int(attnum, CopyGetAttnums(desc, NULL, NIL))
		declared = lappend(declared, NameStr(TupleDescAttr(desc, attnum - 1)->attname));
	layout = text_layout(load, declared);
	for (int i = 0; layout->has_header && i < layout->column_count; i++)
	{
		char	   *match = NULL;

		foreach_ptr(char, name, declared)
		{
			if ((match == NULL ? pg_strcasecmp : strcmp) (name, layout->columns[i].name) == 0)
				match = name;
		}
		if (match == NULL)
			continue;
		matched = lappend(matched, makeString(match));
		if (i >= list_length(declared) || match != list_nth(declared, i))
			moved = match;
	}
	if (list_length(matched) == layout->column_count)
		return matched;
	if (moved != NULL)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("column \"%s\" has another position in the header", moved),
				errhint("Declare all columns of the file, either with their names or in their order."));
	return NIL;
}

void
load_from_run(const UtilityCall *call, LoadFrom *load, Oid relid)
{
	CommandCounterIncrement();
	if (!load->is_inferred && load->target->format == COPY_FILE_CSV)
		load->copy->attlist = match_header(load,
										   lookup_rowtype_tupdesc_copy(get_rel_type_id(relid), -1));
	load->copy->relation = makeRangeVar(ddl_schema_name(get_rel_namespace(relid)),
										get_rel_name(relid), -1);
	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
	utility_run(call, load->copy, PROCESS_UTILITY_SUBCOMMAND);
	PopActiveSnapshot();
}
