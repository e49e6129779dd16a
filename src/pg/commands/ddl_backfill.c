/*
 * Writing the values of a new column into the existing rows.
 *
 * This corresponds to the rewrite of a heap table.  It is an UPDATE that bypasses
 * rules and triggers.
 */
#include "postgres.h"

#include "catalog/heap.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "parser/analyze.h"
#include "parser/parse_coerce.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/commands/column_field.h"
#include "pg/commands/ddl_backfill.h"
#include "pg/util/compat.h"

/* Returns the subcommand of this type for a column, or NULL. */
static const AlterTableCmd *
find_subcommand(const Node *statement, AlterTableType type, const char *column)
{
	ListCell   *cell;

	if (!IsA(statement, AlterTableStmt))
		return NULL;
	foreach(cell, ((const AlterTableStmt *) statement)->cmds)
	{
		const AlterTableCmd *command = lfirst(cell);

		if (command->subtype == type &&
			strcmp(type == AT_AddColumn ? castNode(ColumnDef, command->def)->colname :
				   command->name, column) == 0)
			return command;
	}
	return NULL;
}

/* Returns the default in an ADD COLUMN clause, or else that of the type. */
static Node *
declared_default(const ColumnDefinition *column, const ColumnDef *clause)
{
	Node	   *expression = get_typdefault(column->type_oid);
	ListCell   *cell;

	foreach(cell, clause->constraints)
	{
		Constraint *constraint = lfirst_node(Constraint, cell);

		if (constraint->contype == CONSTR_DEFAULT)
			return cookDefault(make_parsestate(NULL), copyObject(constraint->raw_expr),
							   column->type_oid, column->typmod, clause->colname, '\0');
	}
	if (expression == NULL)
		return NULL;
	return coerce_to_target_type(NULL, expression, exprType(expression), column->type_oid,
								 column->typmod, COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);
}

Node *
ddl_backfill_expression(const TableChange *change, int index, const Node *statement)
{
	const ColumnDefinition *column = &change->after.columns[index];
	const AlterTableCmd *add = find_subcommand(statement, AT_AddColumn, column->key.attribute);
	Node	   *expression;
	Node	   *bare;

	/* SET DEFAULT in the same command applies only to future rows. */
	if (add != NULL && find_subcommand(statement, AT_ColumnDefault, column->key.attribute) != NULL)
		expression = declared_default(column, castNode(ColumnDef, add->def));
	else
		expression = column_default_expression(change->relid, index + 1);
	bare = strip_implicit_coercions(expression);
	if (column->generation == NULL && bare != NULL && IsA(bare, Const) &&
		((Const *) bare)->constisnull)
		return NULL;
	return expression;
}

void
ddl_backfill(Oid relid, List *targets)
{
	StringInfoData sql;
	Query	   *query;
	QueryDesc  *desc;
	ListCell   *cell;

	initStringInfo(&sql);
	appendStringInfo(&sql, "UPDATE ONLY %s SET", ddl_quoted_name(relid));
	foreach(cell, targets)
		appendStringInfo(&sql, "%s %s = DEFAULT", cell == list_head(targets) ? "" : ",",
						 quote_identifier(lfirst_node(TargetEntry, cell)->resname));
	query = parse_analyze_fixedparams(linitial_node(RawStmt, pg_parse_query(sql.data)),
									  sql.data, NULL, 0, NULL);
	query->targetList = targets;

	ddl_push_snapshot();
	desc = CreateQueryDesc(pg_plan_query(query, sql.data, 0, NULL), sql.data,
						   GetActiveSnapshot(), InvalidSnapshot, None_Receiver, NULL, NULL, 0);
	ExecutorStart(desc, EXEC_FLAG_SKIP_TRIGGERS);
	castNode(ModifyTableState, desc->planstate)->resultRelInfo->ri_TrigDesc = NULL;
	compat_executor_run(desc);
	ExecutorFinish(desc);
	ExecutorEnd(desc);
	FreeQueryDesc(desc);
	PopActiveSnapshot();
}
