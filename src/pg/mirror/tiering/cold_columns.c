/*
 * Applying changes of a tiered source's columns and key to the cold rows.
 *
 * Cold rows cannot be copied again.  A refresh that gave a retyped column a new field would lose
 * their values, and one with a new key would not find the old copies of the source's rows.
 *
 * 1. If a command changes values, the same ALTER TABLE runs on the lake table in the same
 * transaction.  If that fails, so does the command.
 *
 * 2. Only cold rows are converted.  The lake's other rows may be outdated, and could fail.
 *
 * 3. Before a key is given up, it deletes the rows below the boundary that are not cold.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/json_writer.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_cast.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/pending/open_relation.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

[[noreturn]] static void
refuse_in_copy(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change the cold rows of mirror \"%s\" because this database might be a copy",
				   get_rel_name(mirror->target)),
			errhint("In a test copy, call lake.drop_mirror() to alter only the source.  If the original database is no longer in use, call lake.claim_catalog()."));
}

[[noreturn]] static void
refuse_until_refresh(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change the cold rows of mirror \"%s\"", get_rel_name(mirror->target)),
			errdetail("Its lake table does not match its last refresh."),
			errhint("Call lake.refresh_mirrors(), and retry the transaction."));
}

/*
 * Gives the lake table the foreign table's present columns, and then calls function(arg) as the
 * mirror's owner and writer.  Raises 55000 in a copy of the database, or if the lake table does not
 * match the last refresh.
 */
static void
change_lake(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	const char *path = pstrdup(namespace_search_path);
	SavedIdentity caller;

	Assert(mirror_has_cold_rows(mirror));
	if (!mirror_may_write(mirror))
		refuse_in_copy(mirror);
	privilege_check_owner(mirror->target);
	caller = mirror_become_owner(mirror);

	/* A cast to regclass must find the same table as for the source's rows. */
	setting_override("search_path", path);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());

	/*
	 * After a rollback by another engine, some cold rows could miss the
	 * change.
	 */
	if (!refresh_is_latest(mirror, &state))
		refuse_until_refresh(mirror);
	(void) mirror_evolve(mirror);
	ddl_push_snapshot();
	cold_rows_change(mirror, function, arg);
	PopActiveSnapshot();
	PopActiveSnapshot();
	identity_restore(&caller);
	CommandCounterIncrement();
}

/* ---- the rows that are not cold ---- */

/* Can the statement drop a column of the queue, or change its values? */
static bool
alters_key(const Mirror *mirror, const Node *statement)
{
	bool		result = false;
	ListCell   *cell;

	if (!IsA(statement, AlterTableStmt) || ((AlterTableStmt *) statement)->objtype != OBJECT_TABLE)
		return false;
	foreach(cell, ((AlterTableStmt *) statement)->cmds)
	{
		const AlterTableCmd *command = lfirst(cell);

		result |= command->name != NULL && get_attnum(mirror->queue, command->name) > 0 &&
			AlterTableGetLockLevel(list_make1(lfirst(cell))) == AccessExclusiveLock &&
			command->subtype != AT_ColumnDefault;
	}
	return result;
}

/*
 * Queues the keys of the old rows ahead of the statement, since it may change them in the source
 * but not in the lake.
 */
void
cold_columns_prepare(const Mirror *mirror, const Node *statement)
{
	ddl_analyze_using((AlterTableStmt *) statement);
	if (!mirror->has_key || !alters_key(mirror, statement))
		return;
	(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
	mirror_queue_old_rows(mirror, mirror->source);
	CommandCounterIncrement();
}

/*
 * Deletes the rows that are not cold from the lake table of the Mirror arg: those that are not
 * below the boundary, and those whose keys are queued.
 */
static void
delete_hot_rows(void *arg)
{
	const Mirror *mirror = arg;
	Boundary	boundary = mirror_latest_boundary(mirror);
	QueryScope	scope = {0};
	SavedIdentity caller = mirror_writer_become(mirror);

	(void) refresh_delete_hot_rows(mirror, &boundary, &scope, "true");

	/* The transaction's snapshot may not see all entries. */
	if (mirror->has_key)
	{
		PushCopiedSnapshot(GetLatestSnapshot());
		(void) refresh_delete_keys(mirror, &scope, mirror_table_sql(&scope, mirror->queue));
		PopActiveSnapshot();
	}
	identity_restore(&caller);
}

bool
cold_columns_isolate(const Mirror *mirror, const Node *statement, bool converts)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	TimeSpan	old = {DT_NOBEGIN, boundary.value};
	bool		has_old_rows;

	/*
	 * Reject a damaged key.  What is left of it would match other cold rows.
	 */
	if (mirror_key_is_damaged(mirror))
		mirror_check(mirror);
	if (!alters_key(mirror, statement))
		mirror_queue_old_rows(mirror, mirror->source);
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	has_old_rows = mirror->has_key &&
		mirror_queue_has_span(mirror, &boundary, old, GetActiveSnapshot());

	/* A recalled row is queued now, and would undo another engine's change. */
	if (has_old_rows && mirror->is_transparent && mirror_may_write(mirror))
	{
		MirrorState state = mirror_state_read(mirror->target, NULL);

		if (refresh_find_version(mirror, &state).match != VERSION_MATCHES)
			refuse_until_refresh(mirror);
	}
	PopActiveSnapshot();
	if (converts || has_old_rows)
		change_lake(mirror, delete_hot_rows, unconstify(Mirror *, mirror));
	return converts || has_old_rows;
}

void
cold_columns_finish(Oid target)
{
	const Mirror *mirror = refresh_lock(target);

	CommandCounterIncrement();
	(void) refresh_embedded(mirror, GetLatestSnapshot(), (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN});
}

/* ---- columns ---- */

/* Runs an AlterTableStmt. */
static void
run_alter(void *statement)
{
	utility_run(&(UtilityCall) {.source = ""}, statement, PROCESS_UTILITY_QUERY);
}

/*
 * Runs ALTER TABLE on the foreign table so that it changes the lake's rows too.  The subcommands
 * must hold OIDs and analyzed expressions, since another role could redirect a name.
 */
static void
alter_lake(const Mirror *mirror, List *commands)
{
	RangeVar   *name = makeRangeVar(ddl_schema_name(get_rel_namespace(mirror->target)),
									get_rel_name(mirror->target), -1);
	AlterTableStmt statement = {
		.type = T_AlterTableStmt, .relation = name, .cmds = commands, .objtype = OBJECT_TABLE
	};

	change_lake(mirror, run_alter, copyObjectImpl(&statement));
	if (linitial_node(AlterTableCmd, commands)->subtype == AT_AlterColumnType)
		key_summary_keep(mirror->target, NIL);
}

static AlterTableCmd *
make_command(AlterTableType type, char *column, void *definition)
{
	AlterTableCmd command = {
		.type = T_AlterTableCmd, .subtype = type, .name = column, .def = definition
	};

	return copyObjectImpl(&command);
}

/* Returns an option of a foreign table's column, or NULL. */
static const char *
column_option(Oid relid, const char *column, const char *option)
{
	return options_find(GetForeignColumnOptions(relid, get_attnum(relid, column)), option);
}

/*
 * Expression mutator: adapts an expression on the source to the foreign table, whose columns have
 * the base types of the source's domains.  Raises 0A000 for tableoid.
 */
static Node *
relabel_columns(Node *node, void *arg)
{
	Var		   *column = (Var *) expression_tree_mutator(node, relabel_columns, arg);

	if (node == NULL || !IsA(node, Var))
		return (Node *) column;
	if (column->varattno == TableOidAttributeNumber)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot compute the values of cold rows from tableoid"),
				errhint("Move the cold rows back first with lake.stop_tiering()."));
	column->vartype = getBaseTypeAndTypmod(column->vartype, &column->vartypmod);
	if (column->vartype == exprType(node))
		return (Node *) column;
	return (Node *) makeRelabelType((Expr *) column, exprType(node), exprTypmod(node),
									column->varcollid, COERCE_IMPLICIT_CAST);
}

/*
 * Gives a column the USING clause of the source's subcommand, as cold_columns_prepare() has
 * analyzed it.  In the foreign table, the text of the clause could resolve to other functions.  So
 * this raises 40001 if the clause has not been analyzed.
 */
static void
copy_using(ColumnDef *column, const ColumnDef *original, Oid target)
{
	if (original->constraints != NIL)
		ddl_set_using(column, relabel_columns(linitial(original->constraints), NULL),
					  lsecond(original->constraints), target);
	else if (original->raw_default != NULL)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent change of table \"%s\"",
					   get_rel_name(target)));
}

/* Retypes all listed columns in one command, because each USING clause must read the old row. */
void
cold_columns_retype(const Mirror *mirror, const TableChange *change, const List *indexes,
					const Node *statement)
{
	List	   *commands = NIL;

	foreach_int(index, indexes)
	{
		ColumnDef  *column = mirror_define_column(mirror->source,
												  change->after.columns[index].key.attribute);
		const AlterTableCmd *original = ddl_find_subcommand(statement, AT_AlterColumnType,
															column->colname);

		if (original == NULL)
			continue;
		copy_using(column, castNode(ColumnDef, original->def), mirror->target);
		commands = lappend(commands, make_command(AT_AlterColumnType, column->colname, column));
		if (!column_allows_lake_type(change->after.columns[index].type_oid,
									 column_option(mirror->target, column->colname, "lake_type")))
		{
			DefElem    *option = makeDefElemExtended(NULL, "lake_type", NULL, DEFELEM_DROP, -1);

			commands = lappend(commands, make_command(AT_AlterColumnGenericOptions,
													  column->colname, list_make1(option)));
		}
	}
	if (commands != NIL)
		alter_lake(mirror, commands);
}

/*
 * Returns the expression that fills a new column, or NULL.  If it is the same for all rows, it is
 * evaluated to a Const as the current user, as for a heap table.  That happens in a restricted
 * operation, which keeps its functions from changing the mirror.
 */
static Node *
new_column_value(const TableChange *change, int index, const Node *statement)
{
	Node	   *value = ddl_backfill_expression(change, index, statement);
	const char *path = pstrdup(namespace_search_path);
	SavedIdentity caller;

	if (value == NULL || contain_volatile_functions(value) || contain_var_clause(value))
		return value;
	caller = identity_restrict(GetUserId());
	setting_override("search_path", path);
	value = (Node *) evaluate_expr(expression_planner((Expr *) value), exprType(value),
								   exprTypmod(value), exprCollation(value));
	identity_restore(&caller);
	return value;
}

/*
 * Returns an expression's value as the JSON of an Iceberg default, or NULL if
 * it has no such form.
 */
static const char *
constant_json(Node *value, const LakeType *type)
{
	static const LakeType string = {.kind = LAKE_STRING};
	static const LakeType wide = {.kind = LAKE_DOUBLE};
	bool		is_decimal = type->kind == LAKE_DECIMAL;
	const char *text;
	LakeJson   *json;

	if (!IsA(value, Const))
		return NULL;

	/*
	 * Evaluate a decimal as a string.  Spark cannot read a decimal default,
	 * but never sees this one.
	 */
	json = column_evaluate_default(value, is_decimal ? &string : type);
	if (json == NULL)
		return NULL;

	/* A real must keep its value if the column is widened later. */
	text = json_to_cstring(lake_current_arena(), column_widen_default(json, type, &wide));
	return is_decimal && strstr(text, "NaN") != NULL ? NULL : text;
}

/*
 * Adds a column in a copy of the database, which may not write to the lake.  Its constant value
 * becomes the option missing_value, which scans return until the first refresh writes it
 * (evolve.c).  Raises 55000 for any other value.  Migrations are rehearsed in such copies, and most
 * only add a column.
 */
static void
add_in_copy(const Mirror *mirror, const char *name, Node *value)
{
	AttrNumber	attnum;
	const LakeField *field;
	const char *json;

	mirror_copy_column(mirror, name);
	if (value == NULL)
		return;
	attnum = get_attnum(mirror->target, name);
	field = lake_relation_open(mirror->target, &(LakeOpen) {0})->columns[attnum - 1].field;
	json = constant_json(value, field->type);
	if (json == NULL)
		refuse_in_copy(mirror);
	ddl_store_column_options(mirror->target, attnum,
							 ddl_with_option(NIL, "missing_value", name_from_lake(json)));
}

void
cold_columns_add(const Mirror *mirror, const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *added = &change->after.columns[index];
	ColumnDef  *column = mirror_define_column(mirror->source, added->key.attribute);
	List	   *commands = list_make1(make_command(AT_AddColumn, NULL, column));
	AlterTableCmd *fill = make_command(AT_CookedColumnDefault, NULL, NULL);

	if (!mirror_may_write(mirror))
	{
		add_in_copy(mirror, column->colname, new_column_value(change, index, statement));
		return;
	}
	fill->num = ((Form_pg_class) GETSTRUCT(system_cached_row(RELOID, mirror->target)))->relnatts +
		1;
	if (added->is_stored && added->generation == NULL)
		fill->def = new_column_value(change, index, statement);
	alter_lake(mirror, fill->def != NULL ? lappend(commands, fill) : commands);
	if (fill->def != NULL)
		alter_lake(mirror, list_make1(make_command(AT_ColumnDefault, column->colname, NULL)));
}

void
cold_columns_generate(const Mirror *mirror, const TableChange *change, int index)
{
	ColumnDef  *column = mirror_define_column(mirror->source,
											  change->after.columns[index].key.attribute);
	Node	   *expression = column_default_expression(mirror->source, index + 1);
	List	   *names = NIL;

	for (AttrNumber attnum = 1; attnum <= change->column_count; attnum++)
		names = lappend(names, makeString(get_attname(mirror->source, attnum, false)));
	ddl_set_using(column, relabel_columns(expression, NULL), names, mirror->target);
	alter_lake(mirror, list_make1(make_command(AT_AlterColumnType, column->colname, column)));
}

/* ---- writing to new columns ---- */

/*
 * If a table is a mirror whose rows the user can write, adds or widens the
 * fields that DDL has left to the next refresh, and returns whether it may
 * have.  The server has not checked privileges yet.
 */
static bool
add_new_fields(Oid target)
{
	bool		lacks_fields = false;
	const Mirror *mirror;
	MirrorState state;
	SavedIdentity caller;

	if (XactReadOnly || !is_lake_foreign_table(target) || mirror_writer_of(target) != NULL)
		return false;
	mirror = mirror_get(target);
	if (mirror == NULL || mirror->phase == MIRROR_DETACHED)
		return false;

	/* Only a restore writes to a plain mirror, before its first refresh. */
	if (mirror->phase == MIRROR_PLAIN && mirror_state_read(target, NULL).is_copied)
		return false;
	if (!privilege_is_owner(target, GetUserId()))
		return false;
	foreach_ptr(const String, name, mirror_columns(target))
		lacks_fields |= column_option(target, name->sval, "field_id") == NULL;

	/* Every change of a type leaves this mark. */
	foreach_ptr(const StaleRows, stale, mirror_state_read(target, NULL).stale)
		lacks_fields |= stale->kind == MIRROR_NO_ROWS;
	if (!lacks_fields || (mirror = refresh_lock(target)) == NULL)
		return false;
	state = mirror_state_read(target, NULL);
	caller = mirror_writer_become(mirror);
	ddl_push_snapshot();
	if (refresh_is_latest(mirror, &state) && mirror_evolve(mirror))
		mirror_state_mark_stale(target, MIRROR_ALL_ROWS, true);
	PopActiveSnapshot();
	identity_restore(&caller);
	CommandCounterIncrement();
	return true;
}

void
cold_columns_start_copy(const CopyStmt *statement)
{
	if (statement->is_from && session_restores_dump() &&
		add_new_fields(RangeVarGetRelid(statement->relation, RowExclusiveLock, false)))
		GetActiveSnapshot()->curcid = GetCurrentCommandId(false);
}

void
cold_columns_start_query(QueryDesc *query)
{
	foreach_int(rti, compat_result_relations(query->plannedstmt))
	{
		const RangeTblEntry *rte = rt_fetch(rti, query->plannedstmt->rtable);

		if (rte->relkind != RELKIND_FOREIGN_TABLE || !add_new_fields(rte->relid))
			continue;

		/* Only a later command sees the new version of the lake table. */
		PushCopiedSnapshot(query->snapshot);
		UpdateActiveSnapshotCommandId();
		UnregisterSnapshot(query->snapshot);
		query->snapshot = RegisterSnapshot(GetActiveSnapshot());
		PopActiveSnapshot();
	}
}

/* ---- dropped and required columns ---- */

/* Does any cold row pass a test of a column?  test is the SQL that follows the column's name. */
static bool
has_cold_row(const Mirror *mirror, const char *name, const char *test)
{
	return cold_rows_count(mirror, &(QueryScope) {0},
						   psprintf("%s %s LIMIT 1", quote_identifier(name), test)) > 0;
}

char *
cold_columns_set_aside(const Mirror *mirror, const char *name)
{
	char	   *unused = makeObjectName(name, NULL, "dropped");

	for (int i = 1;
		 get_attnum(mirror->target, unused) != 0 || get_attnum(mirror->source, unused) != 0; i++)
		unused = makeObjectName(name, NULL, psprintf("dropped%d", i));
	mirror_rename_column(mirror, name, unused);
	return unused;
}

typedef struct DroppedColumn
{
	const Mirror *mirror;
	const char *name;
} DroppedColumn;

/*
 * lake_try callback: drops the DroppedColumn arg if it is null in all cold rows.  The caller
 * ignores errors, because an outage must not prevent DROP COLUMN.
 */
static void
drop_if_empty(void *arg)
{
	const DroppedColumn *column = arg;

	if (!has_cold_row(column->mirror, column->name, "IS DISTINCT FROM NULL"))
		mirror_drop_column(column->mirror, column->name, DROP_RESTRICT);
}

void
cold_columns_release(const Mirror *mirror, const char *name)
{
	(void) lake_try(drop_if_empty, &(DroppedColumn) {mirror, name});
	if (get_attnum(mirror->target, name) == InvalidAttrNumber)
		return;

	/* The lake's copies of hot rows still have their values. */
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	ereport(NOTICE,
			errmsg("the values of cold rows remain in column \"%s\" of mirror \"%s\"",
				   name, get_rel_name(mirror->target)),
			errhint("To discard them, run ALTER TABLE %s DROP COLUMN %s.",
					ddl_quoted_name(mirror->target), quote_identifier(name)));
}

void
cold_columns_check_not_null(const Mirror *mirror, const char *name)
{
	if (has_cold_row(mirror, name, "IS NOT DISTINCT FROM NULL"))
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("column \"%s\" of relation \"%s\" contains null values",
					   name, get_rel_name(mirror->source)),
				errdetail("They are in cold rows, which an UPDATE of the source does not reach."),
				errhint("Fill them with UPDATE %1$s SET %2$s = ... WHERE %2$s IS NULL.",
						ddl_quoted_name(mirror->target), quote_identifier(name)));
}
