/*
 * Skipping the clauses that only tune the storage of a heap table or an index.
 *
 * They change no result, and existing schemas are full of them.  They are still validated, so that
 * a script that works on lake tables also works on heap tables.
 */
#include "postgres.h"

#include "access/nbtree.h"
#include "access/reloptions.h"
#include "access/toast_compression.h"
#include "catalog/pg_tablespace.h"
#include "commands/tablespace.h"
#include "miscadmin.h"
#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/table_syntax/storage_clause.h"
#include "pg/table_syntax/utility_call.h"
#include "pg/util/compat.h"

static void
report_skipped(const char *clause)
{
	ereport(NOTICE, errmsg("skipping %s, because it has no effect on lake tables", clause));
}

/* ---- storage parameters ---- */

bool
storage_clause_is_parameter(const DefElem *parameter)
{
	static const char *const prefixes[] = {
		"autovacuum_", "fillfactor", "log_autovacuum_", "oids", "parallel_workers", "toast",
		"user_catalog_table", "vacuum_"
	};

	if (parameter->defnamespace != NULL)
		return strcmp(parameter->defnamespace, "toast") == 0;
	for (int i = 0; i < lengthof(prefixes); i++)
	{
		if (strncmp(parameter->defname, prefixes[i], strlen(prefixes[i])) == 0)
			return true;
	}
	return false;
}

static const char *
parameter_name(const DefElem *parameter)
{
	return parameter->defnamespace == NULL ? parameter->defname :
		psprintf("%s.%s", parameter->defnamespace, parameter->defname);
}

static void
report_parameters(List *parameters)
{
	foreach_node(DefElem, parameter, parameters)
		report_skipped(psprintf("storage parameter \"%s\"", parameter_name(parameter)));
}

static void
skip_parameters(List *parameters, bool is_create, bool is_reset)
{
	/* The declared type of this argument differs between versions. */
	void	   *namespaces = (char *[]) HEAP_RELOPT_NAMESPACES;
	Datum		heap = transformRelOptions(0, parameters, NULL, namespaces, is_create, is_reset);
	Datum		toast = transformRelOptions(0, parameters, "toast", namespaces, is_create,
											is_reset);

	(void) heap_reloptions(RELKIND_RELATION, heap, true);
	(void) heap_reloptions(RELKIND_TOASTVALUE, toast, true);
	report_parameters(parameters);
}

/* CREATE TABLE accepts table options in WITH (...), so its users expect them in SET (...) too. */
static void
skip_altered_parameters(List *parameters, bool is_reset)
{
	foreach_node(DefElem, parameter, parameters)
	{
		if (!storage_clause_is_parameter(parameter))
			utility_reject(psprintf("%s (%s)",
									is_reset ? "RESET" : "SET", parameter_name(parameter)),
						   "Use ALTER TABLE ... OPTIONS (...) for options, and lake.set_properties() or lake.unset_properties() for table properties.");
	}
	skip_parameters(parameters, false, is_reset);
}

/* ---- tablespaces and columns ---- */

static void
skip_tablespace(const char *name)
{
	Oid			tablespace = get_tablespace_oid(name, false);

	if (tablespace != MyDatabaseTableSpace &&
		!DatumGetBool(DirectFunctionCall2(has_tablespace_privilege_id, ObjectIdGetDatum(tablespace),
										  CStringGetTextDatum("CREATE"))))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLESPACE, name);
	if (tablespace == GLOBALTABLESPACE_OID)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("only shared relations can be placed in pg_global tablespace"));
	report_skipped("TABLESPACE");
}

static void
skip_compression(Oid type, const char *method)
{
	bool		is_default = strcmp(method, "default") == 0;

	if (!is_default && !TypeIsToastable(type))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("column data type %s does not support compression", format_type_be(type)));
	if (!is_default && !CompressionMethodIsValid(CompressionNameToMethod(method)))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("invalid compression method \"%s\"", method));
	report_skipped("COMPRESSION");
}

/*
 * The server validates and records STORAGE for a foreign table.  It would record COMPRESSION too,
 * but reject the ALTER FOREIGN TABLE that pg_dump writes for it.
 */
static void
skip_in_column(ColumnDef *column)
{
	Oid			type = column->compression == NULL ? InvalidOid :
		LookupTypeNameOid(NULL, column->typeName, true);

	if (compat_has_storage_clause(column))
		report_skipped("STORAGE");
	/* Serial and unknown types are left to the server. */
	if (!OidIsValid(type))
		return;
	skip_compression(type, column->compression);
	column->compression = NULL;
}

static Oid
column_type(Oid relid, const char *name)
{
	AttrNumber	attnum = get_attnum(relid, name);

	if (attnum <= 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("column \"%s\" of relation \"%s\" does not exist",
					   name, get_rel_name(relid)));
	return get_atttype(relid, attnum);
}

/* ---- statements ---- */

void
storage_clause_skip_in_create(CreateStmt *statement)
{
	List	   *parameters = NIL;

	if (statement->tablespacename != NULL)
		skip_tablespace(statement->tablespacename);
	statement->tablespacename = NULL;
	foreach_node(DefElem, parameter, statement->options)
	{
		if (storage_clause_is_parameter(parameter))
			parameters = lappend(parameters, parameter);
	}
	skip_parameters(parameters, true, false);
	foreach_ptr(Node, element, statement->tableElts)
	{
		if (IsA(element, ColumnDef))
			skip_in_column((ColumnDef *) element);
	}
}

/* Returns true if nothing is left of the subcommand. */
static bool
skip_command(AlterTableCmd *command, Oid relid)
{
	switch (command->subtype)
	{
		case AT_SetRelOptions:
		case AT_ResetRelOptions:
			skip_altered_parameters((List *) command->def, command->subtype == AT_ResetRelOptions);
			return true;
		case AT_SetTableSpace:
			skip_tablespace(command->name);
			return true;
		case AT_SetCompression:
			skip_compression(column_type(relid, command->name), strVal(command->def));
			return true;
		case AT_ClusterOn:
		case AT_DropCluster:
			report_skipped(command->subtype == AT_ClusterOn ? "CLUSTER ON" : "SET WITHOUT CLUSTER");
			return true;
		case AT_AddColumn:
			skip_in_column(castNode(ColumnDef, command->def));
			return false;
		default:
			return false;
	}
}

void
storage_clause_skip_in_alter(AlterTableStmt *statement, Oid relid)
{
	ListCell   *cell;

	foreach(cell, statement->cmds)
	{
		if (skip_command(lfirst(cell), relid))
			statement->cmds = foreach_delete_current(statement->cmds, cell);
	}
}

void
storage_clause_skip_in_key(const Constraint *key)
{
	(void) btoptions(transformRelOptions(0, key->options, NULL, NULL, false, false), true);
	report_parameters(key->options);
	if (key->indexspace != NULL)
		skip_tablespace(key->indexspace);
}
