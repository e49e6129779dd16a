/*
 * The columns of a scan that are members of structs.
 *
 * A member is normally read like a top-level column.  But the lake table may
 * have lost it since the query was planned, or another version may be read.  The
 * whole column is converted then, and the original expression is applied to it.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

#include "pg/datum/to_datum.h"
#include "pg/datum/to_jsonb.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/pushdown/struct_member.h"

bool
scan_has_members(const LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;

	return plan->scan.scanrelid != 0 && plan->fdw_scan_tlist != NIL &&
		!IsA(llast_node(TargetEntry, plan->fdw_scan_tlist)->expr, Var);
}

/* Tree mutator that replaces the column with the context's CASE value. */
static Node *
replace_column(Node *node, void *arg)
{
	CaseTestExpr *value;

	if (node == NULL || !IsA(node, Var))
		return expression_tree_mutator(node, replace_column, arg);
	value = makeNode(CaseTestExpr);
	value->typeId = exprType(node);
	value->typeMod = exprTypmod(node);
	return (Node *) value;
}

/* Sets the source and the converter of a column.  False if it is always NULL. */
static bool
bind_member(const LakeScan *scan, Node *expr, ScanColumn *column)
{
	Bitmapset  *attnums = NULL;
	LakeColumn *source = palloc(sizeof *source);
	const LakeField *field = NULL;
	MemberPath	path;
	ListCell   *cell;

	if (member_path_match(expr, scan_varno(scan), &path))
		field = member_path_field(scan->version.relation, &path);
	pull_varattnos(expr, scan_varno(scan), &attnums);
	*source = scan->version.relation->columns[bms_singleton_member(attnums) +
											  FirstLowInvalidHeapAttributeNumber - 1];
	if (source->field == NULL)
		return false;
	if (field == NULL)
		column->extract = ExecInitExpr((Expr *) replace_column(expr, NULL), NULL);
	else
	{
		source->field = field;
		source->type_oid = exprType(expr);
		source->typmod = exprTypmod(expr);
		source->collation = exprCollation(expr);
		foreach(cell, path.names)
			source->name = psprintf("%s.%s", source->name, (char *) lfirst(cell));
	}
	column->source = source;
	if (field != NULL && path.is_json && field->type->kind != LAKE_STRING)
		column->converter = json_text_converter_create(CurrentMemoryContext, field->type,
													   source->name);
	else
		column->converter = column_converter_create(CurrentMemoryContext, source->field->type,
													source->type_oid, source->typmod, source->name);
	return true;
}

void
scan_member_bind(LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	ListCell   *cell;

	if (!scan_has_members(scan))
		return;
	for_each_from(cell, plan->fdw_scan_tlist, scan->version.relation->column_count)
	{
		ScanColumn *column = &scan->binding.columns[scan->binding.column_count];

		if (!bind_member(scan, (Node *) lfirst_node(TargetEntry, cell)->expr, column))
			continue;
		column->attribute = foreach_current_index(cell);
		column->values = palloc(sizeof(Datum) * SCAN_RUN_ROWS);
		column->nulls = palloc(sizeof(bool) * SCAN_RUN_ROWS);
		scan->binding.column_count++;
	}
}

void
scan_member_extract(ScanColumn *column, uint32 first, uint32 count)
{
	ExprContext context = {.type = T_ExprContext, .ecxt_per_tuple_memory = CurrentMemoryContext};

	for (uint32 row = first; row < first + count; row++)
	{
		context.caseValue_datum = column->values[row];
		context.caseValue_isNull = column->nulls[row];
		column->values[row] = ExecEvalExpr(column->extract, &context, &column->nulls[row]);
	}
}
