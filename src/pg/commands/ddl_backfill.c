/*
 * Writing the values of a new column into the existing rows.
 *
 * This corresponds to the rewrite of a heap table.  It is an UPDATE that bypasses
 * rules, triggers and CHECK constraints; see ddl_check_constraints() for those.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/heap.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/analyze.h"
#include "parser/parse_coerce.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/commands/column_field.h"
#include "pg/commands/ddl_backfill.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_log.h"
#include "pg/planner/whole_row.h"
#include "pg/util/compat.h"

const AlterTableCmd *
ddl_find_subcommand(const Node *statement, AlterTableType type, const char *column)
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
	const AlterTableCmd *add = ddl_find_subcommand(statement, AT_AddColumn, column->key.attribute);
	Node	   *expression;
	Node	   *bare;

	/* SET DEFAULT in the same command applies only to future rows. */
	if (add != NULL && ddl_find_subcommand(statement, AT_ColumnDefault,
										   column->key.attribute) != NULL)
		expression = declared_default(column, castNode(ColumnDef, add->def));
	else
		expression = column_default_expression(change->relid, index + 1);
	bare = strip_implicit_coercions(expression);
	if (column->generation == NULL && bare != NULL && IsA(bare, Const) &&
		((Const *) bare)->constisnull)
		return NULL;
	return expression;
}

/*
 * The executor computes a generated column that depends on another target.  Do
 * not also evaluate its expression on the old row, where it could fail.
 */
static void
defer_generated_columns(Oid relid, List *targets)
{
	Bitmapset  *assigned = NULL;
	ListCell   *cell;

	foreach(cell, targets)
		assigned = bms_add_member(assigned, lfirst_node(TargetEntry, cell)->resno -
								  FirstLowInvalidHeapAttributeNumber);
	foreach(cell, targets)
	{
		TargetEntry *target = lfirst(cell);
		Node	   *value = (Node *) target->expr;
		Bitmapset  *inputs = NULL;

		if (!get_attgenerated(relid, target->resno))
			continue;
		pull_varattnos(column_default_expression(relid, target->resno), 1, &inputs);
		if (bms_overlap(inputs, assigned))
			target->expr = (Expr *) makeNullConst(exprType(value), exprTypmod(value),
												  exprCollation(value));
	}
}

/* ExecCheck() accepts every row if the expression's state is NULL. */
static void
disable_triggers_and_checks(ResultRelInfo *result)
{
	const TupleConstr *constraints = RelationGetDescr(result->ri_RelationDesc)->constr;

	result->ri_TrigDesc = NULL;
	if (constraints != NULL)
		compat_check_states(result) = palloc0_array(ExprState *, constraints->num_check);
}

void
ddl_backfill(Oid relid, List *targets)
{
	StringInfoData sql;
	Query	   *query;
	QueryDesc  *desc;
	ListCell   *cell;
	PendingTable *table;
	bool		only_copies;

	initStringInfo(&sql);
	appendStringInfo(&sql, "UPDATE ONLY %s SET", ddl_quoted_name(relid));
	foreach(cell, targets)
		appendStringInfo(&sql, "%s %s = DEFAULT", cell == list_head(targets) ? "" : ",",
						 quote_identifier(lfirst_node(TargetEntry, cell)->resname));
	query = parse_analyze_fixedparams(linitial_node(RawStmt, pg_parse_query(sql.data)),
									  sql.data, NULL, 0, NULL);
	defer_generated_columns(relid, targets);
	query->targetList = targets;
	query->querySource = QSRC_TABLE_REWRITE;

	ddl_push_snapshot();
	desc = CreateQueryDesc(pg_plan_query(query, sql.data, 0, NULL), sql.data,
						   GetActiveSnapshot(), InvalidSnapshot, None_Receiver, NULL, NULL, 0);
	ExecutorStart(desc, EXEC_FLAG_SKIP_TRIGGERS);
	disable_triggers_and_checks(castNode(ModifyTableState, desc->planstate)->resultRelInfo);
	table = pending_find(lake_relation_open(relid, &(LakeOpen) {.without_columns = true}));
	only_copies = table != NULL && pending_only_copies(table);
	compat_executor_run(desc);
	ExecutorFinish(desc);
	ExecutorEnd(desc);
	if (only_copies)
		pending_mark_copies(table);
	FreeQueryDesc(desc);
	PopActiveSnapshot();
}
