/*
 * Utility commands that lakefdw generates, and the names that they may use.
 *
 * Unlike a query, such a command cannot refer to a table by OID.  Locking the table is not
 * enough, because the owner of its schema could exchange that for another, and have the command
 * act on a relation that the caller has not checked.  We therefore lock the schema's name too.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/lake_objects.h"
#include "pg/util/sql_text.h"

/* A type's OID and modifier, disguised as a name in pg_catalog */
#define TYPE_PLACEHOLDER "type %u(%d)"

/* Locks a schema's row against renaming.  Returns false if the row was outdated. */
static bool
lock_schema_row(Oid schema)
{
	Relation	catalog = table_open(NamespaceRelationId, RowShareLock);
	TupleTableSlot *slot = table_slot_create(catalog, NULL);
	TM_FailureData failure;
	TM_Result	result;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;
	bool		is_locked;

	ScanKeyInit(&key, Anum_pg_namespace_oid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(schema));
	scan = systable_beginscan(catalog, NamespaceOidIndexId, true, NULL, 1, &key);
	tuple = systable_getnext(scan);
	if (!HeapTupleIsValid(tuple))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_SCHEMA),
				errmsg("schema with OID %u does not exist", schema));
	result = table_tuple_lock(catalog, &tuple->t_self, scan->snapshot, slot,
							  GetCurrentCommandId(false),
							  LockTupleKeyShare, LockWaitBlock,
							  TUPLE_LOCK_FLAG_LOCK_UPDATE_IN_PROGRESS, &failure);
	is_locked = result == TM_Ok || result == TM_SelfModified;

	/* The caches can lag behind a rename that has just committed. */
	if (result == TM_Ok)
	{
		const char *name = NameStr(((Form_pg_namespace) GETSTRUCT(tuple))->nspname);

		is_locked = get_namespace_oid(name, true) == schema &&
			strcmp(get_namespace_name(schema), name) == 0;
	}
	ExecDropSingleTupleTableSlot(slot);
	systable_endscan(scan);
	table_close(catalog, RowShareLock);
	return is_locked;
}

/*
 * Only recent minor releases lock a schema to rename it.  That lock comes first, because
 * waiting for it while holding the row could deadlock.  A read-only transaction runs no DDL,
 * and may be unable to lock a row.
 */
char *
ddl_schema_name(Oid schema)
{
	LockDatabaseObject(NamespaceRelationId, schema, 0, AccessShareLock);
	while (!XactReadOnly && !lock_schema_row(schema))
	{
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
		InvalidateCatalogSnapshot();
	}
	return get_namespace_name_or_temp(schema);
}

char *
ddl_quoted_name(Oid relid)
{
	return quote_qualified_identifier(ddl_schema_name(get_rel_namespace(relid)),
									  get_rel_name(relid));
}

char *
ddl_column_type(Oid type, int32 typmod)
{
	return psprintf("pg_catalog.\"" TYPE_PLACEHOLDER "\"%s", type, typmod,
					type_is_array(type) ? "[]" : "");
}

/* Replaces the results of ddl_column_type() in a list of table elements or subcommands. */
static void
bind_types(List *elements)
{
	foreach_ptr(Node, node, elements)
	{
		TypeName   *type;

		if (IsA(node, AlterTableCmd))
			node = ((AlterTableCmd *) node)->def;
		type = node != NULL && IsA(node, ColumnDef) ? ((ColumnDef *) node)->typeName : NULL;
		if (type != NULL && strcmp(strVal(linitial(type->names)), "pg_catalog") == 0 &&
			sscanf(strVal(llast(type->names)), TYPE_PLACEHOLDER, &type->typeOid, &type->typemod) ==
			2)
			type->names = NIL;
	}
}

Node *
ddl_parse(const char *sql)
{
	Node	   *statement = sql_text_parse_statement(&(SqlText) {0}, sql, "command");

	if (IsA(statement, CreateStmt) || IsA(statement, CreateForeignTableStmt))
		bind_types(((CreateStmt *) statement)->tableElts);
	else if (IsA(statement, AlterTableStmt))
		bind_types(((AlterTableStmt *) statement)->cmds);
	return statement;
}

void
utility_run(const UtilityCall *call, void *statement, ProcessUtilityContext context)
{
	PlannedStmt *wrapper = makeNode(PlannedStmt);
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext work = caller;

	/* pgaudit regards a command as running until its memory is freed. */
	Assert(context != PROCESS_UTILITY_TOPLEVEL);
	if (context == PROCESS_UTILITY_QUERY)
		work = AllocSetContextCreate(caller, "nested command", ALLOCSET_DEFAULT_SIZES);
	wrapper->commandType = CMD_UTILITY;
	wrapper->utilityStmt = statement;
	if (call->statement != NULL)
	{
		wrapper->stmt_location = call->statement->stmt_location;
		wrapper->stmt_len = call->statement->stmt_len;
	}
	injection_point("before-parse");
	MemoryContextSwitchTo(work);
	ProcessUtility(wrapper, call->source, work != caller, context, call->params, call->environment,
				   None_Receiver, NULL);
	MemoryContextSwitchTo(caller);
	if (work != caller)
		MemoryContextDelete(work);
}

void
ddl_run(const char *sql)
{
	ddl_run_parsed(sql, NULL);
}

void
ddl_run_parsed(const char *sql, void *statement)
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "internal command",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);
	ErrorContextCallback context;

	sql_text_push_context(&context, sql);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());
	utility_run(&(UtilityCall) {.source = sql}, statement != NULL ? statement : ddl_parse(sql),
				PROCESS_UTILITY_QUERY);
	PopActiveSnapshot();
	CommandCounterIncrement();
	error_context_stack = context.previous;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
}

Oid
ddl_created_table(Oid schema, const char *name)
{
	Oid			relid = get_relname_relid(name, schema);
	Relation	rel = try_table_open(relid, AccessShareLock);

	if (rel == NULL || rel->rd_createSubid == InvalidSubTransactionId ||
		!is_lake_foreign_table(relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" was renamed during its creation", name));
	table_close(rel, NoLock);
	return relid;
}
