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

#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/tablecmds.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"

#include "pg/commands/column_field.h"
#include "pg/commands/ddl_backfill.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/util/identity.h"

/* Calls function(arg) as a change of cold rows, once the lake table has the present columns. */
static void
change_lake(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);

	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());

	/* The next refresh would roll the change back. */
	if (!refresh_is_in_lake(mirror, &state))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot change the cold rows of mirror \"%s\"", get_rel_name(mirror->target)),
				errdetail("Its lake table does not match its last refresh."),
				errhint("Call lake.refresh_mirrors(), and retry the transaction."));
	(void) mirror_evolve(mirror);
	ddl_push_snapshot();
	mirror_writer_run(&(MirrorWriter) {mirror, MIRROR_COLD_CHANGE}, function, arg);
	PopActiveSnapshot();
	PopActiveSnapshot();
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

/* Afterwards, the source may no longer have the keys that the lake has. */
void
cold_columns_prepare(const Mirror *mirror, const Node *statement)
{
	if (!mirror->has_key || !alters_key(mirror, statement))
		return;
	(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
	mirror_queue_old_rows(mirror, mirror->source);
	CommandCounterIncrement();
}

static void
delete_hot_rows(void *arg)
{
	const Mirror *mirror = arg;
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Boundary	boundary = boundary_of(mirror, &state);
	QueryScope	scope = {0};
	SavedIdentity caller = refresh_become_owner(mirror);

	(void) refresh_delete_hot_rows(mirror, &boundary, &scope, "true");

	/* The transaction's snapshot may not see all entries. */
	if (mirror->has_key)
	{
		PushCopiedSnapshot(GetLatestSnapshot());
		(void) refresh_delete_keys(mirror, &scope, internal_table(&scope, mirror->queue));
		PopActiveSnapshot();
	}
	identity_restore(&caller);
}

bool
cold_columns_isolate(const Mirror *mirror, const Node *statement, bool always)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Boundary	boundary = boundary_of(mirror, &state);
	bool		is_needed;

	/* What is left of the key would match other cold rows. */
	if (mirror_key_is_damaged(mirror))
		mirror_check(mirror);
	if (!alters_key(mirror, statement))
		mirror_queue_old_rows(mirror, mirror->source);
	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	is_needed = always ||
		(mirror->has_key &&
		 mirror_queue_has_span(mirror, &boundary, (TimeSpan) {MIN_TIMESTAMP, boundary.value},
							   GetActiveSnapshot()));
	PopActiveSnapshot();
	if (is_needed)
		change_lake(mirror, delete_hot_rows, unconstify(Mirror *, mirror));
	return is_needed;
}

void
cold_columns_finish(Oid target)
{
	const Mirror *mirror = refresh_lock(target);

	CommandCounterIncrement();
	(void) refresh_embedded(mirror, GetLatestSnapshot(), (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN});
}

/* ---- columns ---- */

/* Returns the parse tree of ALTER TABLE for the foreign table. */
static AlterTableStmt *
parse_alter(const Mirror *mirror, const char *actions)
{
	const char *sql = psprintf("ALTER TABLE %s %s", ddl_quoted_name(mirror->target), actions);

	return castNode(AlterTableStmt, ddl_parse(sql));
}

/* As for the source, the user's role and search_path apply. */
static void
run_alter(void *statement)
{
	const char *path = pstrdup(namespace_search_path);
	SavedIdentity caller = identity_restrict();

	setting_override("search_path", path);
	utility_run(&(UtilityCall) {.source = ""}, statement, PROCESS_UTILITY_QUERY);
	identity_restore(&caller);
}

static char *
definition_sql(const TableChange *change, int index)
{
	const char *name = change->after.columns[index].key.attribute;

	return mirror_describe_columns(change->relid, list_make1(makeString(pstrdup(name))));
}

static char *
retype_sql(const TableChange *change, int index)
{
	const char *name = quote_identifier(change->after.columns[index].key.attribute);

	return psprintf("ALTER %s TYPE%s", name, definition_sql(change, index) + strlen(name));
}

static char *
expression_sql(const TableChange *change, Node *expression)
{
	return deparse_expression(expression, deparse_context_for("s", change->relid), false, false);
}

/* One command changes them all, because each USING clause reads the old row. */
void
cold_columns_retype(const Mirror *mirror, const TableChange *change, const List *indexes,
					const Node *statement)
{
	AlterTableStmt *alter = NULL;
	List	   *commands = NIL;
	ListCell   *cell;

	foreach(cell, indexes)
	{
		const char *name = change->after.columns[lfirst_int(cell)].key.attribute;
		const AlterTableCmd *original = ddl_find_subcommand(statement, AT_AlterColumnType, name);

		if (original == NULL)
			continue;
		alter = parse_alter(mirror, retype_sql(change, lfirst_int(cell)));
		castNode(ColumnDef, linitial_node(AlterTableCmd, alter->cmds)->def)->raw_default =
			copyObject(castNode(ColumnDef, original->def)->raw_default);
		commands = list_concat(commands, alter->cmds);
	}
	if (alter == NULL)
		return;
	alter->cmds = commands;
	change_lake(mirror, run_alter, alter);
}

void
cold_columns_add(const Mirror *mirror, const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *column = &change->after.columns[index];
	const char *action = psprintf("ADD %s", definition_sql(change, index));
	Node	   *value = !column->is_stored || column->generation != NULL ? NULL :
		ddl_backfill_expression(change, index, statement);

	if (value != NULL)
		action = psprintf("%s DEFAULT (%s)", action, expression_sql(change, value));
	change_lake(mirror, run_alter, parse_alter(mirror, action));
	if (value != NULL)
		change_lake(mirror, run_alter,
					parse_alter(mirror, psprintf("ALTER %s DROP DEFAULT",
												 quote_identifier(column->key.attribute))));
}

void
cold_columns_generate(const Mirror *mirror, const TableChange *change, int index)
{
	const char *value = expression_sql(change, column_default_expression(change->relid, index + 1));

	change_lake(mirror, run_alter,
				parse_alter(mirror, psprintf("%s USING %s", retype_sql(change, index), value)));
}
