/*
 * Finding the expression that converts a column's values in ALTER COLUMN TYPE.
 *
 * PostgreSQL rejects USING as soon as the command reaches a foreign table, even through
 * a parent.  Without the clause, it only changes the catalog, and the new type would read
 * what the old one wrote.  That is not always the result of a cast: the interval '1 day'
 * is stored as P1D, and a cast to timestamp(0) rounds.
 *
 * Invariants:
 *
 * 1. Before the command, each USING clause is analyzed against the old row and moved to
 * a member of the parse tree that PostgreSQL ignores.  No other state is kept.
 *
 * 2. The other tables of the hierarchy get their new type first, with the clause, while
 * the lake tables are hidden.  The command itself then changes only the lake tables' type.
 * Meanwhile no DDL may run, since PostgreSQL would check it against the wrong hierarchy.
 *
 * 3. A field keeps its id only if a rewrite would store the values that it already has.
 */
#include "postgres.h"

#include "access/attmap.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "parser/parse_expr.h"
#include "parser/parse_relation.h"
#include "rewrite/rewriteManip.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/table/ddl_backfill.h"
#include "pg/ddl/table/ddl_cast.h"
#include "pg/pushdown/system_columns.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

/* The members of the list that takes the place of a USING clause */
enum
{
	USING_EXPRESSION,
	USING_NAMES,				/* of the target's columns, by attribute
								 * number */
	USING_TABLES				/* OIDs of the lake tables that it applies to */
};

/* Are the lake tables of a hierarchy hidden? */
static bool is_hiding = false;

/* ---- before the command ---- */

void
ddl_check_not_hiding(Node *statement, ProcessUtilityContext context)
{
	if (is_hiding && context != PROCESS_UTILITY_SUBCOMMAND &&
		GetCommandLogLevel(statement) == LOGSTMT_DDL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot execute %s while changing a column's type in the parent of a lake table",
					   CreateCommandName(statement)));
}

/* Returns the definition in an ALTER COLUMN TYPE subcommand that has USING, or NULL. */
static ColumnDef *
with_using(const AlterTableCmd *command)
{
	ColumnDef  *clause = (ColumnDef *) command->def;

	return command->subtype == AT_AlterColumnType && clause->raw_default != NULL ? clause : NULL;
}

/* Returns the list that takes the place of a subcommand's USING clause. */
static List *
analyze_using(Relation rel, const AlterTableCmd *command, List *tables)
{
	ParseState *pstate = make_parsestate(NULL);
	ParseNamespaceItem *item = addRangeTableEntryForRelation(pstate, rel, AccessShareLock, NULL,
															 false, true);
	AttrNumber	attnum = get_attnum(RelationGetRelid(rel), command->name);
	Node	   *expression;

	addNSItemToQuery(pstate, item, false, true, true);
	expression = transformExpr(pstate, copyObject(with_using(command)->raw_default),
							   EXPR_KIND_ALTER_COL_TRANSFORM);
	if (attnum > 0 && get_attgenerated(RelationGetRelid(rel), attnum))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_COLUMN_DEFINITION),
				errmsg("cannot specify USING when altering type of generated column"),
				errdetail("Column \"%s\" is a generated column.", command->name));
	assign_expr_collations(pstate, expression);
	return list_make3(compat_expand_virtual_columns((Expr *) expression, rel),
					  item->p_rte->eref->colnames, tables);
}

/* Runs those subcommands that pass a test, without firing event triggers. */
static void
run_subcommands(const AlterTableStmt *statement, bool (*is_wanted) (const AlterTableCmd *))
{
	AlterTableStmt *part = copyObjectImpl(statement);
	ListCell   *cell;

	foreach(cell, part->cmds)
	{
		if (!is_wanted(lfirst(cell)))
			part->cmds = foreach_delete_current(part->cmds, cell);
	}
	if (part->cmds == NIL)
		return;
	utility_run(&(UtilityCall) {.source = ""}, part, PROCESS_UTILITY_SUBCOMMAND);
	CommandCounterIncrement();
}

/* DROP COLUMN also comes first in PostgreSQL, but USING can refer to that column. */
static bool
precedes_type(const AlterTableCmd *command)
{
	AlterTableType type = command->subtype;

	return type == AT_DropConstraint || type == AT_DropNotNull || type == AT_DropIdentity ||
		type == AT_DropExpression || (type == AT_ColumnDefault && command->def == NULL);
}

static bool
is_type(const AlterTableCmd *command)
{
	return command->subtype == AT_AlterColumnType;
}

/* Deletes the rows of pg_inherits that name a table's parents, and appends them to links. */
static List *
unlink_parents(Relation catalog, Oid relid, List *links)
{
	SysScanDesc scan = system_scan(InheritsRelationId, InheritsRelidSeqnoIndexId,
								   Anum_pg_inherits_inhrelid, relid, NULL);
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		links = lappend(links, heap_copytuple(tuple));
		CatalogTupleDelete(catalog, &tuple->t_self);
		CacheInvalidateRelcacheByRelid(((Form_pg_inherits) GETSTRUCT(tuple))->inhparent);
	}
	return links;
}

/* Invariant 2.  Removes the subcommands that had to run beforehand. */
static void
retype_other_tables(AlterTableStmt *statement, List *tables)
{
	Relation	catalog = table_open(InheritsRelationId, RowExclusiveLock);
	List	   *volatile links = NIL;
	ListCell   *cell;

	run_subcommands(statement, precedes_type);
	foreach(cell, tables)
		links = unlink_parents(catalog, lfirst_oid(cell), links);
	CommandCounterIncrement();
	is_hiding = true;
	PG_TRY();
	{
		run_subcommands(statement, is_type);
	}
	PG_FINALLY();
	{
		is_hiding = false;
	}
	PG_END_TRY();
	foreach(cell, links)
	{
		HeapTuple	tuple = lfirst(cell);

		CatalogTupleInsert(catalog, tuple);
		CacheInvalidateRelcacheByRelid(((Form_pg_inherits) GETSTRUCT(tuple))->inhparent);
	}
	CommandCounterIncrement();
	table_close(catalog, RowExclusiveLock);
	foreach(cell, statement->cmds)
	{
		if (precedes_type(lfirst(cell)))
			statement->cmds = foreach_delete_current(statement->cmds, cell);
	}
}

/* Locks the tables that a command reaches, and returns the lake tables among them. */
static List *
find_lake_tables(Oid relid, bool recurses)
{
	List	   *all = recurses ? find_all_inheritors(relid, AccessExclusiveLock, NULL) :
		list_make1_oid(relid);
	List	   *tables = NIL;
	ListCell   *child;

	foreach_oid(member, all)
	{
		if (!is_lake_foreign_table(member))
			continue;
		tables = lappend_oid(tables, member);
		foreach(child, find_inheritance_children(member, AccessExclusiveLock))
		{
			if (!is_lake_foreign_table(lfirst_oid(child)))
				ereport(ERROR,
						errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot apply USING to table \"%s\", which inherits from lake table \"%s\"",
							   get_rel_name(lfirst_oid(child)), get_rel_name(member)),
						errhint("Use NO INHERIT, alter both tables, and then use INHERIT."));
		}
	}
	return tables;
}

void
ddl_take_using(AlterTableStmt *statement)
{
	List	   *commands = NIL;
	List	   *clauses = NIL;
	List	   *tables;
	Oid			relid;
	MemoryContext caller;
	ListCell   *cell;

	foreach(cell, statement->cmds)
	{
		if (with_using(lfirst(cell)) != NULL)
			commands = lappend(commands, lfirst(cell));
	}
	relid = commands == NIL ? InvalidOid : AlterTableLookupRelation(statement, AccessExclusiveLock);
	tables = OidIsValid(relid) ? find_lake_tables(relid, statement->relation->inh) : NIL;
	if (tables == NIL)
		return;

	/*
	 * If the name came to mean another table, that one would lose the
	 * clauses.
	 */
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(statement));
	statement->relation->schemaname = ddl_schema_name(get_rel_namespace(relid));
	foreach(cell, commands)
	{
		Relation	rel = table_open(relid, NoLock);

		clauses = lappend(clauses, analyze_using(rel, lfirst(cell), list_copy(tables)));
		table_close(rel, NoLock);
	}
	MemoryContextSwitchTo(caller);
	if (!is_lake_foreign_table(relid))
		retype_other_tables(statement, tables);
	foreach(cell, commands)
	{
		ColumnDef  *clause = with_using(lfirst(cell));

		clause->constraints = list_nth(clauses, foreach_current_index(cell));
		clause->raw_default = NULL;
	}
}

void
ddl_analyze_using(AlterTableStmt *statement)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(statement));

	foreach_node(AlterTableCmd, command, statement->cmds)
	{
		Oid			relid = with_using(command) == NULL ? InvalidOid :
			AlterTableLookupRelation(statement, AccessExclusiveLock);
		Relation	rel;

		if (!OidIsValid(relid))
			continue;
		rel = table_open(relid, NoLock);
		with_using(command)->constraints = analyze_using(rel, command, NIL);
		table_close(rel, NoLock);
	}
	MemoryContextSwitchTo(caller);
}

void
ddl_set_using(ColumnDef *clause, Node *expression, List *names, Oid relid)
{
	clause->constraints = list_make3(expression, names, list_make1_oid(relid));
}

/* ---- after the command ---- */

/* Makes the Vars of a USING clause refer to the old columns of one of its tables. */
static Node *
translate_using(const TableChange *change, const List *saved)
{
	const List *names = list_nth(saved, USING_NAMES);
	AttrMap    *map = make_attrmap(list_length(names));
	bool		has_whole_row;
	Node	   *expression;

	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *column = &change->before.columns[i];

		for (int j = 0; column->is_stored && j < map->maplen; j++)
		{
			if (strcmp(strVal(list_nth(names, j)), column->key.attribute) == 0)
				map->attnums[j] = i + 1;
		}
	}
	expression = map_variable_attnos(list_nth(saved, USING_EXPRESSION), 1, 0, map, InvalidOid,
									 &has_whole_row);
	if (has_whole_row)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot convert whole-row table reference"),
				errdetail("USING expression contains a whole-row table reference."));
	system_columns_check_expression(change->name, expression);

	/* The table's name may have meant another one during the analysis. */
	foreach_node(Var, var, pull_var_clause(expression, 0))
	{
		if (var->varattno > 0 && var->vartype != change->before.columns[var->varattno - 1].type_oid)
			elog(ERROR, "USING expression does not match the columns of \"%s\"", change->name);
	}
	return expression;
}

static Node *
old_value(const TableChange *change, int index)
{
	const ColumnDefinition *column = &change->before.columns[index];

	return (Node *) makeVar(1, index + 1, column->type_oid, column->typmod, column->collation, 0);
}

/* Returns NULL if value is NULL, or if there is no such cast. */
static Node *
cast(Node *value, Oid type, int32 typmod, CoercionContext context)
{
	if (value != NULL)
		value = coerce_to_target_type(NULL, copyObject(value), exprType(value), type, typmod,
									  context, COERCE_IMPLICIT_CAST, -1);
	assign_expr_collations(make_parsestate(NULL), value);
	return value;
}

/* Is the column's USING clause absent, or just a cast to its new type? */
static bool
is_plain_cast(const TableChange *change, int index)
{
	const ColumnDefinition *column = &change->after.columns[index];
	Node	   *old = old_value(change, index);

	return column->using_clause == NULL || equal(column->using_clause, old) ||
		equal(column->using_clause, cast(old, column->type_oid, -1, COERCION_EXPLICIT)) ||
		equal(column->using_clause, cast(old, column->type_oid, column->typmod, COERCION_EXPLICIT));
}

void
ddl_find_using(TableChange *change, const Node *statement)
{
	for (int i = 0; i < change->column_count; i++)
	{
		ColumnDefinition *column = &change->after.columns[i];
		const AlterTableCmd *command = !column->is_stored ? NULL :
			ddl_find_subcommand(statement, AT_AlterColumnType, column->key.attribute);
		const List *saved = command == NULL ? NIL : castNode(ColumnDef, command->def)->constraints;

		if (saved == NIL || !list_member_oid(list_nth(saved, USING_TABLES), change->relid))
			continue;
		column->using_clause = translate_using(change, saved);
		if (equal(column->using_clause, old_value(change, i)))
			column->using_clause = NULL;
	}
}

void
ddl_find_lake_types(TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		ColumnDefinition *after = &change->after.columns[i];

		if (before->is_stored && !ddl_retypes_column(change, i) &&
			ddl_sets_option(before->options, after->options, "lake_type"))
			after->using_clause = old_value(change, i);
	}
}

void
ddl_reject_using(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (change->after.columns[i].conversion != NULL || is_plain_cast(change, i))
			continue;
		if (change->after.error != NULL)
			ReThrowError(change->after.error);
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot apply USING to column \"%s\" of foreign table \"%s\"",
					   change->after.columns[i].key.attribute, change->name),
				errdetail("The values in the lake table would not be recomputed."),
				change->after.parsed.shares_schema ? 0 :
				errhint("Set the option schema_changes to 'lake' to change the lake table too."));
	}
}

bool
ddl_only_relabels(Node *expression)
{
	Expr	   *node = expression_planner((Expr *) expression);

	while (IsA(node, RelabelType) || IsA(node, CoerceToDomain))
		node = IsA(node, RelabelType) ?
			((RelabelType *) node)->arg : ((CoerceToDomain *) node)->arg;
	return IsA(node, Var);
}

/*
 * Invariant 3, for a cast whose lake type is a promotion of the field's.  A cast that can
 * only succeed or fail is left to ddl_check_rows().  So are the changes that repair a
 * column whose values the old type cannot read.
 */
static bool
keeps_stored_values(TableChange *change, int index, Node *expression)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const LakeType *type = change->after.columns[index].field->type;
	Oid			from = getBaseType(before->type_oid);
	Oid			to = getBaseType(exprType(expression));

	if (!typemap_is_readable(type, before->type_oid, before->typmod) ||
		((from == JSONOID || type_is_enum(from)) && exprType(expression) == TEXTOID))
		return true;
	if (ddl_only_relabels(expression) && to != BPCHAROID && to != BPCHARARRAYOID &&
		!typemap_uses_text_form(type, from) && !typemap_uses_text_form(type, to))
		return true;

	/* A cast to halfvec rounds. */
	if (extension_type_is_embedding(type, to) && extension_type_of(to) == EXTENSION_HALFVEC)
		return from == to;
	while (type->kind == LAKE_LIST)
		type = type->fields[0].type;
	if (type->kind == LAKE_STRING || type->kind == LAKE_TIME || type->kind == LAKE_TIMESTAMP ||
		type->kind == LAKE_TIMESTAMPTZ)
		return !ddl_conversion_changes_values(change, index, expression);
	return !lake_type_is_nested(type);
}

void
ddl_choose_conversion(TableChange *change, int index, bool is_promotable)
{
	ColumnDefinition *column = &change->after.columns[index];
	Node	   *clause = column->using_clause;
	Node	   *expression = cast(clause != NULL ? clause : old_value(change, index),
								  column->type_oid, column->typmod, COERCION_ASSIGNMENT);

	/*
	 * Without a cast, a column can still be declared as another type that
	 * reads its field.
	 */
	if (expression == NULL && clause == NULL && is_promotable)
		return;
	if (expression == NULL)
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				clause != NULL ?
				errmsg("result of USING clause for column \"%s\" cannot be cast automatically to type %s",
					   column->key.attribute, format_type_be(column->type_oid)) :
				errmsg("column \"%s\" cannot be cast automatically to type %s",
					   column->key.attribute, format_type_be(column->type_oid)),
				clause != NULL ? errhint("You might need to add an explicit cast.") :
				errhint("You might need to specify \"USING %s::%s\".",
						quote_identifier(column->key.attribute),
						format_type_with_typemod(column->type_oid, column->typmod)));
	if (!is_promotable || !is_plain_cast(change, index) ||
		!keeps_stored_values(change, index, expression))
		column->conversion = expression;
}
