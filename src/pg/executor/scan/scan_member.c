/*
 * The columns of a scan that are members of structs.
 *
 * A member is normally read like a top-level column.  But the lake table may
 * have lost it since the query was planned, or another version may be read.  The
 * whole column is converted then, and the original expression is applied to it.
 *
 * A member of a jsonb column that is stored as text is found in that text, which is
 * many times faster than building the jsonb value.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/builtins.h"

#include "base/text.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/to_jsonb.h"
#include "pg/executor/scan/json_route.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/pushdown/struct_member.h"

/* Results are remembered for short entries of a dictionary, during one call. */
#define REMEMBERED_ENTRIES	256
#define REMEMBERED_BYTES	4096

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
	{
		field = member_path_field(scan->version.relation, &path);
		if (member_path_is_in_text(scan->version.relation, &path))
			column->json_route = json_route_for_keys(path.names);
	}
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

/* Returns the reader's column for a member.  Those of one document share it. */
static int
find_input(const LakeScan *scan, const ScanColumn *column)
{
	int			next = 0;

	for (int i = 0; i < scan->binding.column_count; i++)
	{
		const ScanColumn *other = &scan->binding.columns[i];

		if (column->json_route != NULL && other->source->field == column->source->field)
			return other->input;
		next = Max(next, other->input + 1);
	}
	return next;
}

void
scan_member_bind(LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	ListCell   *cell;

	if (!scan_has_members(scan))
		return;
	foreach(cell, plan->fdw_scan_tlist)
	{
		Node	   *expr = (Node *) lfirst_node(TargetEntry, cell)->expr;
		ScanColumn *column;

		/* The table can have gained columns since the list was built. */
		if (IsA(expr, Var) || IsA(expr, Const))
			continue;
		column = palloc0(sizeof *column);
		if (!bind_member(scan, expr, column))
			continue;
		column->attribute = foreach_current_index(cell);
		column->input = find_input(scan, column);
		column->values = palloc(sizeof(Datum) * SCAN_RUN_ROWS);
		column->nulls = palloc(sizeof(bool) * SCAN_RUN_ROWS);
		scan->binding.columns[scan->binding.column_count++] = *column;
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

/* The search of a longer document could delay a cancel. */
#define MAX_SEARCHED_BYTES (256 * 1024)

/* Sets one value of a column from a row that is not NULL. */
static void
search_document(ScanColumn *column, uint32 index, const LakeVector *vector, uint32 row)
{
	LakeBytes	document = *(const LakeBytes *) vector_value(vector, row);
	LakeBytes	field;

	CHECK_FOR_INTERRUPTS();
	if (document.len == 0 || document.len > MAX_SEARCHED_BYTES || !text_is_valid(document) ||
		!json_route_find(column->json_route, document, &field, &column->nulls[index]))
	{
		column_converter_convert(column->converter, vector, &row, 1, MaxAllocSize,
								 CurrentMemoryContext, &column->values[index],
								 &column->nulls[index]);
		scan_member_extract(column, index, 1);
	}
	else if (!column->nulls[index])
		column->values[index] =
			PointerGetDatum(cstring_to_text_with_len((const char *) field.data, field.len));
}

uint32
scan_member_search(ScanColumn *column, const LakeVector *vector, const uint32 *selection,
				   uint32 first, uint32 count, Size budget)
{
	Size		limit = CurrentMemoryContext->mem_allocated + Min(budget, MaxAllocSize);
	uint32		seen[REMEMBERED_ENTRIES];	/* by code, a position in
											 * selection */
	uint32		i = 0;

	memset(seen, -1, sizeof seen);
	for (; i < count && (i == 0 || CurrentMemoryContext->mem_allocated <= limit); i++)
	{
		uint32		row = selection[i];
		uint32	   *earlier;

		column->values[first + i] = 0;
		column->nulls[first + i] = true;
		if (vector_is_null(vector, row))
			continue;
		earlier = vector->dict == NULL ? NULL : &seen[vector->codes[row] % REMEMBERED_ENTRIES];
		if (earlier != NULL && *earlier < i &&
			vector->codes[selection[*earlier]] == vector->codes[row])
		{
			column->values[first + i] = column->values[first + *earlier];
			column->nulls[first + i] = column->nulls[first + *earlier];
			continue;
		}
		search_document(column, first + i, vector, row);
		if (earlier != NULL &&
			((const LakeBytes *) vector_value(vector, row))->len <= REMEMBERED_BYTES)
			*earlier = i;
	}
	return i;
}
