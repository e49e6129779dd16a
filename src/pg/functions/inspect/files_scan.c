/*
 * Planning and executing calls of lake.files() and its relatives in FROM.
 *
 * PostgreSQL's function scan computes all columns, and stores all rows before it returns
 * one.  For a million files, that spills gigabytes.  The support function therefore tells
 * a call which columns the query uses, and a custom scan passes on each row as the function
 * returns it.  Lateral calls, ROWS FROM, WITH ORDINALITY and references to the whole row
 * keep the function scan.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "executor/instrument.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/supportnodes.h"
#include "optimizer/optimizer.h"
#include "optimizer/plancat.h"
#include "optimizer/restrictinfo.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/functions/inspect/files_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_files_support);

#define SCAN_NAME "LakeFiles"

typedef struct FilesScan
{
	CustomScanState base;
	SetExprState *call;
	MemoryContext arguments;
	bool		is_done;
} FilesScan;

/* ---- execution ---- */

static void
begin_scan(CustomScanState *node, EState *estate, int flags)
{
	FilesScan  *scan = (FilesScan *) node;
	Expr	   *call = linitial(castNode(CustomScan, node->ss.ps.plan)->custom_exprs);

	scan->call = ExecInitFunctionResultSet(call, node->ss.ps.ps_ExprContext, &node->ss.ps);
	scan->arguments = AllocSetContextCreate(CurrentMemoryContext, "lake files arguments",
											ALLOCSET_SMALL_SIZES);
}

/* Stores the function's next row in the scan slot.  Returns false at the end. */
static bool
next_row(FilesScan *scan, ExprContext *context)
{
	MemoryContext caller = MemoryContextSwitchTo(context->ecxt_per_tuple_memory);
	ExprDoneCond state;
	bool		is_null;
	Datum		row = ExecMakeFunctionResultSet(scan->call, context, scan->arguments,
												&is_null, &state);

	MemoryContextSwitchTo(caller);
	if (state == ExprEndResult)
		return false;
	context->ecxt_scantuple = scan->base.ss.ss_ScanTupleSlot;
	ExecStoreHeapTupleDatum(row, context->ecxt_scantuple);
	return true;
}

/* During EvalPlanQual, ExecScan() would take a node without a scanrelid for a join. */
static TupleTableSlot *
exec_scan(CustomScanState *node)
{
	FilesScan  *scan = (FilesScan *) node;
	PlanState  *state = &node->ss.ps;
	ExprContext *context = state->ps_ExprContext;

	while (!scan->is_done)
	{
		ResetExprContext(context);
		if (!next_row(scan, context))
			scan->is_done = true;
		else if (!ExecQual(state->qual, context))
			InstrCountFiltered1(node, 1);
		else
			return state->ps_ProjInfo == NULL ? context->ecxt_scantuple :
				ExecProject(state->ps_ProjInfo);
	}
	return NULL;
}

/* The executor ends the call when it rescans or frees the expression context. */
static void
reset_scan(CustomScanState *node)
{
	FilesScan  *scan = (FilesScan *) node;

	scan->is_done = false;
	MemoryContextReset(scan->arguments);
}

static Node *
create_scan(CustomScan *plan)
{
	static const CustomExecMethods methods = {
		.CustomName = SCAN_NAME,
		.BeginCustomScan = begin_scan,
		.ExecCustomScan = exec_scan,
		.EndCustomScan = reset_scan,
		.ReScanCustomScan = reset_scan
	};
	CustomScanState *node = (CustomScanState *) newNode(sizeof(FilesScan), T_CustomScanState);

	node->methods = &methods;
	return (Node *) node;
}

/* ---- planning ---- */

/* Returns one bit for each column that the query uses, or -1 if it uses the whole row. */
static int32
used_columns(const RelOptInfo *rel)
{
	Bitmapset  *used = NULL;
	int32		wanted = 0;
	ListCell   *cell;

	pull_varattnos((Node *) rel->reltarget->exprs, rel->relid, &used);
	foreach(cell, rel->baserestrictinfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, cell)->clause, rel->relid, &used);
	if (bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, used))
		return -1;
	for (int i = 0; i < rel->max_attr; i++)
		wanted |= bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, used) << i;
	return wanted;
}

/*
 * Appends the used columns to the arguments of a call that is alone in its FROM item.
 * The planner asks for its cost once the target lists and quals are known.
 * lake.table_health() uses this too, to skip its expensive columns.
 */
Datum
lakefdw_files_support(PG_FUNCTION_ARGS)
{
	const SupportRequestCost *request = (SupportRequestCost *) PG_GETARG_POINTER(0);
	const PlannerInfo *root = IsA(request, SupportRequestCost) ? request->root : NULL;

	for (int i = 1; root != NULL && i < root->simple_rel_array_size; i++)
	{
		const RelOptInfo *rel = root->simple_rel_array[i];
		const List *functions = rel == NULL ? NIL : root->simple_rte_array[i]->functions;
		FuncExpr   *call = (FuncExpr *) request->node;

		if (list_length(functions) == 1 &&
			linitial_node(RangeTblFunction, functions)->funcexpr == request->node)
			call->args = lappend(list_truncate(list_copy(call->args), get_func_nargs(call->funcid)),
								 makeConst(INT4OID, -1, InvalidOid, sizeof(int32),
										   Int32GetDatum(used_columns(rel)), false, true));
	}
	PG_RETURN_POINTER(NULL);
}

static Plan *
plan_scan(PlannerInfo *root, RelOptInfo *rel, CustomPath *path, List *target_list, List *clauses,
		  List *children)
{
	static const CustomScanMethods methods = {SCAN_NAME, create_scan};
	CustomScan *plan = makeNode(CustomScan);

	plan->scan.plan.targetlist = target_list;
	plan->scan.plan.qual = extract_actual_clauses(clauses, false);
	plan->custom_scan_tlist = build_physical_tlist(root, rel);
	plan->custom_exprs = path->custom_private;
	plan->methods = &methods;
	return &plan->scan.plan;
}

static bool
is_files_call(const Node *call)
{
	Oid			support = IsA(call, FuncExpr) && ((const FuncExpr *) call)->funcretset ?
		get_func_support(((const FuncExpr *) call)->funcid) : InvalidOid;
	FmgrInfo	function;

	if (!OidIsValid(support))
		return false;
	fmgr_info(support, &function);
	return function.fn_addr == lakefdw_files_support;
}

void
files_scan_add_path(RelOptInfo *rel, const RangeTblEntry *rte)
{
	static const CustomPathMethods methods = {SCAN_NAME, plan_scan};
	Node	   *call;
	CustomPath *path;

	if (list_length(rte->functions) != 1 || rte->funcordinality ||
		!bms_is_empty(rel->lateral_relids))
		return;
	call = linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	if (!is_files_call(call) || IS_DUMMY_REL(rel) || used_columns(rel) == -1)
		return;
	path = makeNode(CustomPath);
	path->path = *(Path *) linitial(rel->pathlist);
	path->path.type = T_CustomPath;
	path->path.pathtype = T_CustomScan;
	path->custom_private = list_make1(call);
	path->methods = &methods;
	rel->pathlist = list_make1(path);
}
