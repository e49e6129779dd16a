/*
 * IMPORT FOREIGN SCHEMA, and CREATE FOREIGN TABLE without columns.
 *
 * Both derive column definitions from a lake table's schema.  Each column is
 * bound by field id, so that it follows renames in the lake.  A column that
 * PostgreSQL cannot represent, for example because of an unsupported type or a
 * conflict with a system column, is skipped with a notice.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/heap.h"
#include "commands/defrem.h"
#include "foreign/fdwapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "pg/catalog/registry.h"
#include "pg/config/selector.h"
#include "pg/csv_json/text_detection.h"
#include "pg/csv_json/text_format.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/ddl_directories.h"
#include "pg/ddl/import.h"
#include "pg/ddl/import_default.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/relation.h"
#include "pg/relation/seen_columns.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "types/type.h"

/* The PostgreSQL definition of a lake column. */
typedef struct ImportColumn
{
	const char *name;			/* attribute name, possibly truncated */
	const char *lake_name;		/* in the database's encoding */
	const char *type;			/* SQL type with modifiers */
	bool		not_null;
	int32		field_id;
	const LakeField *field;
} ImportColumn;

/* ---- schema to columns ---- */

/* Truncates a name to NAMEDATALEN - 1 bytes, as the parser would. */
static char *
truncate_name(const char *name)
{
	int			len = pg_mbcliplen(name, (int) strlen(name), NAMEDATALEN - 1);

	return pnstrdup(name, len);
}

/*
 * Returns the name of a field's column.  That of a system column gets a
 * number, as in text files.
 */
static const char *
column_name(const LakeSchema *schema, const LakeField *field)
{
	const char *name = truncate_name(binding_unescape_name(name_from_lake(field->name)));
	int64		number = field->id;

	if (SystemAttributeByName(name) == NULL)
		return name;
	do
		name = psprintf("%s_" INT64_FORMAT, field->name, number++);
	while (lake_schema_find_name(schema, name) != NULL);
	return name;
}

/* Does one of the columns already have this name? */
static bool
is_taken(const ImportColumn *columns, int count, const char *name)
{
	for (int i = 0; i < count; i++)
	{
		if (strcmp(columns[i].name, name) == 0)
			return true;
	}
	return false;
}

/* Returns the reason why a column cannot be imported, or NULL if it can. */
static const char *
reason_to_skip(const ImportColumn *column, const ImportColumn *others,
			   int other_count, const LakeField *field)
{
	if (column->type == NULL)
		return psprintf("lake type %s is not supported",
						name_from_lake(lake_type_text(lake_arena_of(CurrentMemoryContext),
													  field->type)));
	if (other_count >= MaxHeapAttributeNumber)
		return psprintf("tables can have at most %d columns", MaxHeapAttributeNumber);
	if (column->name[0] == '\0')
		return "its name is empty";
	if (is_taken(others, other_count, column->name))
		return "its truncated name conflicts with another column";
	return NULL;
}

/*
 * Returns the schema prefix for a type name.  Names that are not SQL keywords
 * need one, or a type earlier in search_path could shadow them.
 */
static const char *
type_schema(const char *type)
{
	static const char *const names[] = {
		"bytea", "date", "jsonb", "text", "timestamptz", "uuid"
	};
	size_t		len = strcspn(type, "[(");

	for (size_t i = 0; i < lengthof(names); i++)
	{
		if (strlen(names[i]) == len && strncmp(names[i], type, len) == 0)
			return "pg_catalog.";
	}
	return "";
}

/* Returns the recorded or else the default type as SQL, or NULL if unsupported. */
static const char *
column_type(const LakeTable *table, const LakeField *field, const char *table_name)
{
	const char *type = recorded_type_declaration(table, field, table_name);

	if (type != NULL)
		return type;
	type = typemap_declaration(lake_current_arena(), field->type);
	return type == NULL ? NULL : psprintf("%s%s", type_schema(type), type);
}

/* Raises 0A000 if a column, at any depth, has durations in only some of its files. */
static void
reject_mixed_durations(const LakeType *type, const char *column)
{
	if (type->kind == LAKE_UNSUPPORTED && type->duration_unit != 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column \"%s\" has durations in only some files", column),
				errdetail("Its type is %s.", name_from_lake(type->name)),
				errhint("Create a foreign table for each kind of files, or declare only the other columns."));
	for (int i = 0; lake_type_is_nested(type) && i < type->field_count; i++)
		reject_mixed_durations(type->fields[i].type, column);
}

/* Returns the importable columns, and emits a notice for each other one. */
static ImportColumn *
list_columns(const LakeTable *table, const LakeSchema *schema, const char *table_name,
			 int *count)
{
	ImportColumn *columns;
	int			n = 0;

	columns = palloc_extended(sizeof(ImportColumn) * schema->field_count,
							  MCXT_ALLOC_HUGE);
	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];
		ImportColumn *column = &columns[n];
		const char *reason;

		CHECK_FOR_INTERRUPTS();
		column->lake_name = name_from_lake(field->name);
		column->name = column_name(table->schema, field);
		column->type = column_type(table, field, table_name);
		column->not_null = field->required;
		column->field_id = field->id;
		column->field = field;
		reject_mixed_durations(field->type, column->lake_name);
		reason = reason_to_skip(column, columns, n, field);
		if (reason == NULL)
			n++;
		else
			ereport(NOTICE,
					errmsg("skipping column \"%s\" of lake table \"%s\": %s",
						   column->lake_name, table_name, reason));
	}
	*count = n;
	return columns;
}

/* ---- IMPORT FOREIGN SCHEMA ---- */

static void
append_option(StringInfo sql, const char *name, const char *value)
{
	appendStringInfo(sql, "%s %s", quote_identifier(name),
					 quote_literal_cstr(value));
}

/* Appends a column definition, with its options, NOT NULL and DEFAULT. */
static void
append_column(StringInfo sql, const ImportColumn *column)
{
	const char *expression = import_default_expression(column->field, column->type);

	appendStringInfo(sql, "%s %s OPTIONS (", quote_identifier(column->name), column->type);
	append_option(sql, "column_name", column->lake_name);
	if (column->field->type->is_inferred)
		appendStringInfo(sql, ", inferred_type '%s'", column->type);
	appendStringInfo(sql, ", field_id '%d')", column->field_id);
	if (column->not_null)
		appendStringInfoString(sql, " NOT NULL");
	if (expression != NULL)
		appendStringInfo(sql, " DEFAULT %s", expression);
}

/* The state of one IMPORT FOREIGN SCHEMA */
typedef struct Import
{
	bool		is_limited;		/* has LIMIT TO named the tables? */
	List	   *statements;
	List	   *local_names;	/* of those statements */
} Import;

/* The only statement of the IMPORT that import_create() is running, or NULL */
static char *prepared_statement = NULL;

/* Returns a schema without the fields that a predecessor of the foreign table may have hidden. */
static const LakeSchema *
without_hidden_fields(const LakeTable *table, const LakeSchema *schema, const SeenColumns *former)
{
	const FieldVerdict *verdicts = seen_columns_judge(former, table, schema);
	LakeSchema *shown = palloc0(sizeof *shown);

	shown->fields = palloc_array(LakeField, schema->field_count + 1);
	for (int i = 0; i < schema->field_count; i++)
	{
		if (verdicts[i] == FIELD_IS_NEW || verdicts[i] == FIELD_WAS_SHOWN)
			shown->fields[shown->field_count++] = schema->fields[i];
	}
	return shown;
}

/* Returns the columns to import for a target. */
static ImportColumn *
list_target_columns(const LakeTable *table, const LakeSchema *schema, const ImportTarget *target,
					int *count)
{
	ImportColumn *columns;

	foreach_ptr(const SeenColumns, former, target->limits)
		schema = without_hidden_fields(table, schema, former);
	columns = list_columns(table, schema, target->name, count);

	/* An empty list would stand for all columns. */
	if (*count == 0 && target->limits != NIL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("all columns of lake table \"%s\" may have been hidden", target->name),
				errhint("Use IMPORT FOREIGN SCHEMA to add the table."));
	return columns;
}

/* Builds the CREATE FOREIGN TABLE statement for one lake table. */
static char *
create_statement(const LakeTable *table, const LakeSchema *schema,
				 const ImportTarget *target)
{
	StringInfoData sql;
	ImportColumn *columns;
	int			count;

	columns = list_target_columns(table, schema, target, &count);
	initStringInfo(&sql);
	appendStringInfo(&sql, "CREATE FOREIGN TABLE %s (",
					 quote_identifier(target->local_name));
	for (int i = 0; i < count; i++)
	{
		appendStringInfoString(&sql, i == 0 ? "" : ", ");
		append_column(&sql, &columns[i]);
	}
	appendStringInfo(&sql, ") SERVER %s OPTIONS (",
					 quote_identifier(target->server_name));
	if (target->format != NULL)
	{
		append_option(&sql, "format", target->format);
		appendStringInfoString(&sql, ", ");
		append_option(&sql, "location", name_from_lake(target->location));
	}
	else
	{
		append_option(&sql, "namespace", target->name_space);
		appendStringInfoString(&sql, ", ");
		append_option(&sql, "table", target->name);
	}
	if (table->uuid != NULL)
	{
		appendStringInfoString(&sql, ", ");
		append_option(&sql, "table_uuid", name_from_lake(table->uuid));
	}
	foreach_ptr(DefElem, option, target->version)
	{
		appendStringInfoString(&sql, ", ");
		append_option(&sql, option->defname, defGetString(option));
	}
	appendStringInfoChar(&sql, ')');
	return sql.data;
}

typedef struct ImportAttempt
{
	const ImportTarget *target;
	char	   *sql;			/* the resulting CREATE FOREIGN TABLE */
	const LakeTable *table;		/* what that was made from */
} ImportAttempt;

LakeTableOptions *
import_options(const ImportTarget *target)
{
	LakeTableOptions *options = palloc0(sizeof *options);

	options->name_space = name_to_lake(target->name_space);
	options->table = name_to_lake(target->name);
	options->format = target->format;
	options->location = target->location;
	options_get_selector(target->version, &options->selector);
	return options;
}

static const LakeTable *
open_target(const ImportTarget *target, LakeVersion *version)
{
	return lake_table_open(target->server_oid, import_options(target), GetUserId(), version);
}

static const char *
uuid_of(const LakeTable *table)
{
	return table->uuid == NULL ? "" : table->uuid;
}

const char *
import_open(ImportTarget *target)
{
	LakeVersion version;

	target->table = open_target(target, &version);
	target->schema = version.schema;
	return uuid_of(target->table);
}

const char *
import_uuid(const ImportTarget *target)
{
	ImportTarget copy = *target;

	return import_open(&copy);
}

/* lake_try callback: opens the lake table and builds its statement. */
static void
import_table(void *arg)
{
	ImportAttempt *attempt = arg;
	LakeVersion version = {.schema = attempt->target->schema};
	const LakeTable *table = attempt->target->table != NULL ? attempt->target->table :
		open_target(attempt->target, &version);

	if (attempt->target->uuid != NULL && strcmp(attempt->target->uuid, uuid_of(table)) != 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lake table \"%s\" was replaced concurrently", attempt->target->name));
	attempt->table = table;
	attempt->sql = create_statement(table, version.schema, attempt->target);
	directories_record_import(attempt->target->server_oid, import_options(attempt->target), table);
}

/* Returns the statement, or NULL with a warning if the table is skipped. */
static char *
try_import_table(const ImportTarget *target)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext,
											   "lake import",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	ImportAttempt attempt = {.target = target};
	ErrorData  *error = lake_try(import_table, &attempt);
	char	   *sql = NULL;

	MemoryContextSwitchTo(caller);
	if (error == NULL)
		sql = pstrdup(attempt.sql);
	else if (target->import->is_limited || error_concerns_server(error))
		ReThrowError(error);
	else
		ereport(WARNING,
				errcode(error->sqlerrcode),
				errmsg("skipping lake table \"%s\": %s", target->name,
					   error->message),
				error->hint == NULL ? 0 : errhint("%s", error->hint));
	MemoryContextDelete(work);
	return sql;
}

/* Records that a new foreign table leaves out what its predecessors did. */
static void
record_limits(Oid relid, const LakeTable *table, const List *limits)
{
	SeenColumns *seen = seen_columns_read(relid, seen_columns_keys(relid));

	seen->is_complete = false;
	seen = seen_columns_advance(seen, table, table->schema, NULL);
	foreach_ptr(const SeenColumns, former, limits)
		seen_columns_inherit(seen, former);
	seen_columns_store(relid, seen);
}

/*
 * As part of an IMPORT, the statement gets that command's privilege checks and event
 * triggers.  On its own, it would load the table again, without overlapping requests.
 */
Oid
import_create(const ImportTarget *target, Oid schema_oid)
{
	const char *schema = ddl_schema_name(schema_oid);
	ImportAttempt attempt = {.target = target};
	const char *command = psprintf("IMPORT FOREIGN SCHEMA %s FROM SERVER %s INTO %s",
								   quote_identifier(truncate_name(target->name_space)),
								   quote_identifier(target->server_name), quote_identifier(schema));
	Oid			relid;

	import_table(&attempt);
	PG_TRY();
	{
		prepared_statement = attempt.sql;
		ddl_run(command);
	}
	PG_FINALLY();
	{
		prepared_statement = NULL;
	}
	PG_END_TRY();
	relid = ddl_created_table(schema_oid, target->local_name);
	if (target->limits != NIL)
		record_limits(relid, attempt.table, target->limits);
	return relid;
}

/* ---- import options ---- */

/*
 * Validates the options.  Returns the suffix for local names, or "" if there
 * is none, and stores the time travel options in *version.
 */
static const char *
read_options(ImportForeignSchemaStmt *stmt, List **version)
{
	const char *suffix = "";
	List	   *seen = NIL;
	LakeSelector selector;

	*version = NIL;
	foreach_node(DefElem, option, stmt->options)
	{
		const char *value;

		if (list_member(seen, makeString(option->defname)))
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_OBJECT),
					errmsg("option \"%s\" provided more than once",
						   option->defname));
		seen = lappend(seen, makeString(option->defname));
		if (strcmp(option->defname, "suffix") == 0)
			suffix = defGetString(option);
		else if (strcmp(option->defname, "as_of") == 0)
			*version = ddl_with_option(*version, "as_of",
									   selector_absolute_time(defGetString(option)));
		else if (selector_find_option(list_make1(option), &value) != LAKE_SELECT_CURRENT)
			*version = lappend(*version, option);
		else
			ereport(ERROR,
					errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
					errmsg("invalid option \"%s\"", option->defname),
					errhint("Valid options for IMPORT FOREIGN SCHEMA are %s.",
							"as_of, ref, snapshot, suffix"));
	}
	options_get_selector(*version, &selector);
	if (selector.kind == LAKE_SELECT_SNAPSHOT &&
		(stmt->list_type != FDW_IMPORT_SCHEMA_LIMIT_TO ||
		 list_length(stmt->table_list) != 1))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" requires LIMIT TO with exactly one table",
					   linitial_node(DefElem, *version)->defname),
				errdetail("A snapshot id belongs to one table."));
	if (strlen(suffix) >= NAMEDATALEN - 1)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("suffix \"%s\" is too long", suffix));
	return suffix;
}

/* Appends the suffix, truncating the name if needed so that both fit. */
static const char *
make_local_name(const char *name, const char *suffix)
{
	int			max_len = NAMEDATALEN - 1 - (int) strlen(suffix);
	int			len = pg_mbcliplen(name, (int) strlen(name), max_len);

	return psprintf("%.*s%s", len, name, suffix);
}

/* Applies LIMIT TO and EXCEPT, which refer to names without the suffix. */
static bool
is_wanted(const ImportTarget *target, ImportForeignSchemaStmt *stmt)
{
	return IsImportableForeignTable(truncate_name(target->name), stmt);
}

/*
 * Adds the local names to the LIMIT TO list, because PostgreSQL filters the
 * statements that we return against it.
 */
static void
limit_to_local_names(ImportForeignSchemaStmt *stmt, List *local_names)
{
	ListCell   *cell;

	if (stmt->list_type != FDW_IMPORT_SCHEMA_LIMIT_TO)
		return;
	foreach(cell, local_names)
		stmt->table_list = lappend(stmt->table_list,
								   makeRangeVar(NULL, lfirst(cell), -1));
}

/* ---- listing and importing tables ---- */

CatalogEntry *
import_list(Catalog *catalog, const char *name_space, size_t *count)
{
	CatalogEntry *tables;

	/* A denied entry is imported like a table, which reports the denial. */
	catalog->access_guard = lake_try_access;
	if (!catalog->ops->list_tables(catalog, lake_current_arena(), name_to_lake(name_space), false,
								   &tables, count))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_SCHEMA),
				errmsg("namespace \"%s\" does not exist in %s",
					   name_space, name_from_lake(catalog->description)));
	return tables;
}

/*
 * Checks that a name is valid UTF-8, which a directory name need not be.  We
 * only warn, since an error would prevent importing the other tables.
 */
static bool
has_valid_name(const TableIdent *table)
{
	LakeBytes	name = {(const uint8 *) table->name, strlen(table->name)};

	if (text_is_valid(name))
		return true;
	lake_log(LAKE_LOG_WARNING,
			 "skipping lake table \"%s\": its name is not valid UTF-8",
			 table->name);
	return false;
}

ImportTarget *
import_target(const ForeignServer *server, const char *name_space, const CatalogEntry *entry)
{
	ImportTarget *target;

	if (!has_valid_name(&entry->ident))
		return NULL;
	target = palloc0(sizeof *target);
	target->server_oid = server->serverid;
	target->server_name = server->servername;
	target->name_space = name_space;
	target->name = name_from_lake(entry->ident.name);
	target->local_name = truncate_name(target->name);
	target->is_view = strcmp(entry->type, "VIEW") == 0;
	if (entry->directory != NULL)
	{
		target->format = text_to_lower(lake_current_arena(), entry->type);
		target->location = entry->directory;
	}
	return target;
}

/* Is the local name already in use?  Truncated names can collide. */
static bool
is_imported(List *local_names, const char *local_name)
{
	ListCell   *cell;

	foreach(cell, local_names)
	{
		if (strcmp(lfirst(cell), local_name) == 0)
			return true;
	}
	return false;
}

void
import_rehearse(void *target)
{
	LakeVersion version;

	(void) open_target(target, &version);
}

bool
import_is_remote(Catalog *catalog)
{
	return catalog_has(catalog, CATALOG_NEEDS_NETWORK) ||
		path_rules_have_remote(catalog->store->rules);
}

void
import_each(Catalog *catalog, List *tasks, void (*rehearse) (void *task),
			void (*perform) (void *task))
{
	lookahead_run(tasks, import_is_remote(catalog) ? rehearse : NULL, perform, -1,
				  &catalog->store->counters);
}

/* Adds the statement for the ImportTarget in arg, unless its table must be skipped. */
static void
add_target(void *arg)
{
	const ImportTarget *target = arg;
	Import	   *import = target->import;
	char	   *sql;

	CHECK_FOR_INTERRUPTS();
	if (is_imported(import->local_names, target->local_name))
	{
		ereport(NOTICE,
				errmsg("skipping lake table \"%s\": its truncated name conflicts with another table",
					   target->name));
		return;
	}
	sql = try_import_table(target);
	if (sql == NULL)
		return;
	import->statements = lappend(import->statements, sql);
	import->local_names = lappend(import->local_names, pstrdup(target->local_name));
}

List *
import_statements(ImportForeignSchemaStmt *stmt, Oid server_oid, Catalog **opened, List **left_out)
{
	List	   *version;
	const char *suffix = read_options(stmt, &version);
	const ForeignServer *server = GetForeignServer(server_oid);
	Import		import = {.is_limited = stmt->list_type == FDW_IMPORT_SCHEMA_LIMIT_TO};
	List	   *targets = NIL;
	Catalog    *catalog;
	CatalogEntry *tables;
	size_t		count;

	if (prepared_statement != NULL)
		return list_make1(prepared_statement);
	catalog = registry_open_server(server_oid, lake_server_store(server_oid, GetUserId()));
	tables = import_list(catalog, stmt->remote_schema, &count);
	for (size_t i = 0; i < count; i++)
	{
		ImportTarget *target = import_target(server, stmt->remote_schema, &tables[i]);

		CHECK_FOR_INTERRUPTS();
		if (target != NULL && !target->is_view && !is_wanted(target, stmt))
			*left_out = lappend(*left_out, target);
		if (target == NULL || !is_wanted(target, stmt))
			continue;
		selector_protect_main("import", name_from_lake(tables[i].ident.name));
		target->import = &import;
		target->version = version;
		target->local_name = make_local_name(target->name, suffix);
		if (target->is_view)
			ereport(NOTICE,
					errmsg("skipping view \"%s\": %s", target->name, IMPORT_VIEW_REASON));
		else
			targets = lappend(targets, target);
	}
	import_each(catalog, targets, import_rehearse, add_target);
	*opened = catalog;
	if (suffix[0] != '\0')
		limit_to_local_names(stmt, import.local_names);
	return import.statements;
}

/* ---- columns of an existing foreign table ---- */

const char *
import_column_type(const LakeTable *table, const LakeField *field, const char *table_name,
				   const char **name)
{
	const LakeSchema schema = {.field_count = 1, .fields = unconstify(LakeField *, field)};
	int			count;
	const ImportColumn *column = list_columns(table, &schema, table_name, &count);

	if (count == 0)
		return NULL;
	*name = column->name;
	return column->type;
}

char *
import_column_definition(const LakeTable *table, const LakeField *field,
						 const char *table_name, const char **name)
{
	LakeField	copy = *field;
	const LakeSchema schema = {.field_count = 1, .fields = &copy};
	int			count;
	const ImportColumn *column = list_columns(table, &schema, table_name, &count);
	StringInfoData sql;

	if (count == 0)
		return NULL;
	initStringInfo(&sql);
	append_column(&sql, column);
	*name = column->name;
	return sql.data;
}

/*
 * Builds the actions of ALTER FOREIGN TABLE that add the lake table's columns,
 * or returns NULL if none can be imported.
 */
static char *
add_columns_actions(Oid relid)
{
	LakeTableOptions options;
	const LakeTable *table;
	LakeVersion version;
	StringInfoData sql;
	ImportColumn *columns;
	char	   *name = get_rel_name(relid);
	int			count;

	options_get_table(relid, &options);
	table = lake_table_open(GetForeignServerIdByRelId(relid), &options,
							GetUserId(), &version);
	columns = list_columns(table, version.schema, name, &count);
	if (count == 0)
		return NULL;
	initStringInfo(&sql);
	for (int i = 0; i < count; i++)
	{
		appendStringInfoString(&sql, i == 0 ? "ADD COLUMN " :
							   ", ADD COLUMN ");
		append_column(&sql, &columns[i]);
	}
	if (table->uuid != NULL)
		appendStringInfo(&sql, ", OPTIONS (%s table_uuid %s)",
						 options.table_uuid == NULL ? "ADD" : "SET",
						 quote_literal_cstr(name_from_lake(table->uuid)));
	return sql.data;
}

/* ---- CSV and JSON files ---- */

static bool
has_text_format(List *options)
{
	const char *format = options_find(options, "format");

	return format != NULL && format_is_text(registry_format(format));
}

static char *
text_actions(Oid relid, bool adds_columns)
{
	const LakeSelector current = {LAKE_SELECT_CURRENT};
	const LakeOpen how = {.selector = &current, .without_columns = true};
	const LakeRelation *relation = lake_relation_open(relid, &how);
	char	   *sql = text_detect(relation->table, relation->store, relation->options->sample_files,
								  adds_columns);

	return sql[0] == '\0' ? NULL : sql;
}

static void
record_layout(void *relid)
{
	ddl_follow_lake(*(Oid *) relid, false, text_actions(*(Oid *) relid, false));
}

void
import_layout(Oid relid)
{
	List	   *options = GetForeignTable(relid)->options;
	bool		is_csv = strings_equal(options_find(options, "format"), csv_format.name);

	if (is_csv && options_find(options, "header") == NULL)
		record_layout(&relid);
	else if ((is_csv && options_find(options, "delimiter") == NULL) ||
			 (has_text_format(options) && options_find(options, "directory_columns") == NULL))
	{
		ErrorData  *error = lake_try(record_layout, &relid);

		/* The files are readable, and show that a column is misspelled. */
		if (error != NULL && error->sqlerrcode == ERRCODE_UNDEFINED_COLUMN)
			ReThrowError(error);
	}
}

void
import_columns(Oid relid)
{
	char	   *sql = has_text_format(GetForeignTable(relid)->options) ? text_actions(relid, true) :
		add_columns_actions(relid);

	if (sql != NULL)
		ddl_follow_lake(relid, false, sql);
}
