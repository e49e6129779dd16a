/*
 * The columns of a scan that are members of structs or documents.
 *
 * A member of a struct is read like a top-level column, and scan_document.c finds one of a
 * document.  But the lake table may have changed since the query was planned, or another version
 * may be read.  The whole column is converted then, and the original expression is applied to it.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"

#include "pg/datum/to_datum.h"
#include "pg/datum/to_jsonb.h"
#include "pg/executor/scan/scan_document.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/domain_trust.h"
#include "pg/util/compat.h"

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

/* Makes a column read the field of a struct that a path selects. */
static void
bind_field(LakeScan *scan, const MemberPath *path, const LakeField *field, ScanColumn *column)
{
	LakeColumn *source = memcpy(palloc(sizeof *source), column->source, sizeof *source);
	DocumentPath names;

	source->field = field;
	source->type_oid = exprType(path->expr);
	source->typmod = exprTypmod(path->expr);
	source->collation = exprCollation(path->expr);
	(void) member_path_resolve(path, pushdown_constant, NULL, &names);
	for (int i = 0; i < names.count; i++)
		source->name = psprintf("%s.%s", source->name, (const char *) names.steps[i].key.data);
	column->source = source;
	column->input = scan_add_input(scan, field);
	if (path->use == MEMBER_TEXT && field->type->kind != LAKE_STRING)
		column->converter = json_text_converter_create(CurrentMemoryContext, field->type,
													   source->name);
	else
		column->converter = column_converter_create(CurrentMemoryContext, field->type,
													source->type_oid, source->typmod, source->name);
}

/* Sets up a column to compute an expression.  Returns false if its source has been dropped. */
static bool
bind_member(LakeScan *scan, const PushScope *scope, Node *expr, ScanColumn *column)
{
	const LakeRelation *relation = scan->version.relation;
	Index		varno = scan_varno(scan);
	Bitmapset  *attnums = NULL;
	const LakeColumn *source;
	const LakeField *field;
	MemberPath	path;
	bool		is_path = member_path_match(expr, &path);

	pull_varattnos(expr, varno, &attnums);
	source = &relation->columns[bms_singleton_member(attnums) +
								FirstLowInvalidHeapAttributeNumber - 1];
	binding_require_column(source);
	if (source->field == NULL)
		return false;
	column->source = source;
	if (is_path && (field = member_path_field(relation, varno, &path)) != NULL)
	{
		bind_field(scan, &path, field, column);
		return true;
	}
	column->extract = ExecInitExprWithParams((Expr *) replace_column(expr, NULL),
											 scan->node->ss.ps.state->es_param_list_info);
	column->converter = column_converter_create(CurrentMemoryContext, source->field->type,
												source->type_oid, source->typmod, source->name);
	if (is_path && member_path_document(relation, varno, &path) != NULL &&
		scan_document_bind(scan, scope, &path, column))
		column_converter_ignore_domains(column->converter);
	else
		column->input = scan_add_input(scan, source->field);
	return true;
}

void
scan_member_bind(LakeScan *scan, const PushScope *scope)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;

	if (!scan_has_members(scan))
		return;
	foreach_node(TargetEntry, entry, plan->fdw_scan_tlist)
	{
		ScanColumn	column = {.attribute = foreach_current_index(entry)};

		/* The table can have gained columns since the list was built. */
		if (IsA(entry->expr, Var) || IsA(entry->expr, Const) ||
			!bind_member(scan, scope, (Node *) entry->expr, &column))
			continue;
		if (relation_has_unchecked_domains(scan->version.relation))
			column_converter_check_all(column.converter);
		column.values = palloc(sizeof(Datum) * SCAN_RUN_ROWS);
		column.nulls = palloc(sizeof(bool) * SCAN_RUN_ROWS);
		scan->binding.columns[scan->binding.column_count++] = column;
	}
}
