/*
 * Returning the first rows of a sorted cursor without sorting all of them.
 *
 * The LakeCursorSort node runs the Sort below it in passes.  At first it sets a bound, as a Limit
 * would, so that the scans skip files, row groups and pages (scan_top_n.c).  If the cursor moves
 * beyond those rows, it runs the Sort again with a greater bound, and finally without one.
 *
 * Invariants:
 *
 * 1. The prefix has exactly the rows whose keys precede those of the boundary, which is the last
 * row of the latest bounded pass.  The next pass supplies all others, so no row is lost or
 * repeated, however each pass orders ties.
 *
 * 2. Each pass finds the same rows, even after a SET.  So the scans compute nothing mutable.
 *
 * 3. The prefix is stored, and the last pass is a single Sort.  So a cursor that moves backward, or
 * is rewound for WITH HOLD, finds the rows in the same order.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/planmain.h"
#include "parser/parsetree.h"
#include "utils/sortsupport.h"
#include "utils/tuplestore.h"

#include "compute/top_n.h"
#include "pg/executor/scan/cursor_sort.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/pushdown/plan_private.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

#define CURSOR_SORT_NAME "LakeCursorSort"

#define FIRST_BOUND 1024

/* Each bound is this many times the last, and at most this fraction of the expected rows. */
#define GROWTH_FACTOR 8

typedef struct CursorSort
{
	CustomScanState state;
	SortState  *sort;
	SortSupport keys;
	int			key_count;
	Tuplestorestate *prefix;
	int64		prefix_rows;
	TupleTableSlot *stored;		/* a row from a tuplestore */
	TupleTableSlot *boundary;	/* empty before the first pass */
	int64		bound;			/* of the latest pass */
	bool		is_last_pass;
	bool		has_all_rows;	/* in the prefix? */
	int64		position;		/* of the current row, counting from 1 */
	bool		is_at_end;		/* is that position after the last row? */
} CursorSort;

/* What the scans below the Sort have done so far */
typedef struct ScanProgress
{
	double		rows_scanned;
	bool		ignores_bound;	/* is any of them not linked to the Sort? */
} ScanProgress;

/* ---- passes ---- */

static int
compare_with_boundary(CursorSort *self, TupleTableSlot *row)
{
	int			order = 0;

	if (TupIsNull(self->boundary))
		return 1;
	for (int i = 0; i < self->key_count && order == 0; i++)
	{
		bool		is_null;
		bool		limit_is_null;
		Datum		value = slot_getattr(row, self->keys[i].ssup_attno, &is_null);
		Datum		limit = slot_getattr(self->boundary, self->keys[i].ssup_attno, &limit_is_null);

		order = ApplySortComparator(value, is_null, limit, limit_is_null, &self->keys[i]);
	}
	return order;
}

/* Returns the Sort's next row that is not in the prefix, or NULL. */
static TupleTableSlot *
next_new_row(CursorSort *self)
{
	for (;;)
	{
		TupleTableSlot *row = ExecProcNode(&self->sort->ss.ps);

		if (TupIsNull(row))
			return NULL;
		if (compare_with_boundary(self, row) >= 0)
			return row;
	}
}

/* Adds the scans of a plan that is_lake_column() has accepted. */
static void
add_progress(const PlanState *node, ScanProgress *progress)
{
	check_stack_depth();
	if (IsA(node, ForeignScanState))
	{
		const LakeScan *scan = ((ForeignScanState *) node)->fdw_state;

		progress->rows_scanned += scan_counters(scan).rows_scanned;
		progress->ignores_bound |= scan->top_n == NULL;
	}
	else
	{
		for (int i = 0; i < ((AppendState *) node)->as_nplans; i++)
			add_progress(((AppendState *) node)->appendplans[i], progress);
	}
}

/*
 * Returns the bound of the next pass, or -1 for none.  If the scans have skipped little, another
 * bounded pass would read the whole table once more.
 */
static int64
next_bound(const CursorSort *self)
{
	int64		bound = self->bound == 0 ? FIRST_BOUND : self->bound * GROWTH_FACTOR;
	double		affordable = self->sort->ss.ps.plan->plan_rows / GROWTH_FACTOR;
	ScanProgress progress = {0};

	add_progress(outerPlanState(self->sort), &progress);
	if (progress.ignores_bound || progress.rows_scanned > 2 * affordable ||
		bound > Min(affordable, TOP_N_MAX_LIMIT))
		return -1;
	return bound;
}

static void
move_to_prefix(CursorSort *self, Tuplestorestate *rows)
{
	while (tuplestore_gettupleslot(rows, true, false, self->stored))
	{
		tuplestore_puttupleslot(self->prefix, self->stored);
		self->prefix_rows++;
	}
	tuplestore_clear(rows);
}

/* Extends the prefix by the rows of a bounded pass, unless it may have cut off their ties. */
static void
extend_prefix(CursorSort *self)
{
	Tuplestorestate *ties = tuplestore_begin_heap(false, false, work_mem);
	int64		count = self->prefix_rows;
	TupleTableSlot *row;

	for (; count < self->bound && (row = next_new_row(self)) != NULL; count++)
	{
		if (compare_with_boundary(self, row) > 0)
		{
			move_to_prefix(self, ties);
			ExecCopySlot(self->boundary, row);
		}
		tuplestore_puttupleslot(ties, row);
	}
	if (count < self->bound)
	{
		move_to_prefix(self, ties);
		self->is_last_pass = self->has_all_rows = true;
	}
	tuplestore_end(ties);
}

static void
next_pass(CursorSort *self)
{
	self->bound = next_bound(self);
	self->is_last_pass = self->bound < 0;
	ExecSetTupleBound(self->bound, &self->sort->ss.ps);
	if (self->sort->sort_Done)
		ExecReScan(&self->sort->ss.ps);
	if (!self->is_last_pass)
		extend_prefix(self);
}

/* ---- moving through the rows ---- */

/*
 * The prefix and the last pass behave like two cursors.  While the position is in one of them, the
 * other stands just outside its own rows.
 */

static TupleTableSlot *
step_forward(CursorSort *self)
{
	TupleTableSlot *row;

	if (self->is_at_end)
		return NULL;
	while (self->position == self->prefix_rows && !self->is_last_pass)
		next_pass(self);
	if (self->position++ > self->prefix_rows)
		row = ExecProcNode(&self->sort->ss.ps);
	else if (tuplestore_gettupleslot(self->prefix, true, false, self->stored))
		row = self->stored;
	else
		row = self->has_all_rows ? NULL : next_new_row(self);
	self->is_at_end = TupIsNull(row);
	return row;
}

static TupleTableSlot *
step_backward(CursorSort *self)
{
	TupleTableSlot *row = NULL;

	if (self->position == 0)
		return NULL;
	self->is_at_end = false;
	if (self->position-- > self->prefix_rows)
		row = ExecProcNode(&self->sort->ss.ps);
	if (self->position > self->prefix_rows)
		return row;
	(void) tuplestore_gettupleslot(self->prefix, false, false, self->stored);
	return self->stored;
}

static TupleTableSlot *
cursor_sort_exec(CustomScanState *state)
{
	if (ScanDirectionIsForward(state->ss.ps.state->es_direction))
		return step_forward((CursorSort *) state);
	return step_backward((CursorSort *) state);
}

/* ---- setup ---- */

static void
cursor_sort_begin(CustomScanState *state, EState *estate, int eflags)
{
	CursorSort *self = (CursorSort *) state;
	const CustomScan *plan = (CustomScan *) state->ss.ps.plan;
	Sort	   *sort = castNode(Sort, outerPlan(plan));
	TupleDesc	desc;

	outerPlanState(state) = ExecInitNode(&sort->plan, estate, eflags);
	self->sort = castNode(SortState, outerPlanState(state));
	self->key_count = intVal(linitial(plan->custom_private));
	self->keys = palloc0_array(SortSupportData, self->key_count);
	for (int i = 0; i < self->key_count; i++)
	{
		self->keys[i].ssup_cxt = CurrentMemoryContext;
		self->keys[i].ssup_collation = sort->collations[i];
		self->keys[i].ssup_nulls_first = sort->nullsFirst[i];
		self->keys[i].ssup_attno = sort->sortColIdx[i];
		PrepareSortSupportFromOrderingOp(sort->sortOperators[i], &self->keys[i]);
	}
	desc = ExecGetResultType(outerPlanState(state));
	self->stored = ExecInitExtraTupleSlot(estate, desc, &TTSOpsMinimalTuple);
	self->boundary = ExecInitExtraTupleSlot(estate, desc, &TTSOpsMinimalTuple);
	self->prefix = tuplestore_begin_heap(true, false, work_mem);

	/* Rows are returned in the slots that they come in. */
	state->ss.ps.resultopsset = true;
	state->ss.ps.resultopsfixed = false;
}

/* The node is never on the inner side of a join or in a subplan, so its rows stay the same. */
static void
cursor_sort_rescan(CustomScanState *state)
{
	CursorSort *self = (CursorSort *) state;

	tuplestore_rescan(self->prefix);
	self->position = 0;
	self->is_at_end = false;
	if (self->is_last_pass && !self->has_all_rows)
		ExecReScan(&self->sort->ss.ps);
}

static void
cursor_sort_end(CustomScanState *state)
{
	tuplestore_end(((CursorSort *) state)->prefix);
	ExecEndNode(outerPlanState(state));
}

static Node *
create_state(CustomScan *plan)
{
	static const CustomExecMethods methods = {
		.CustomName = CURSOR_SORT_NAME,
		.BeginCustomScan = cursor_sort_begin,
		.ExecCustomScan = cursor_sort_exec,
		.EndCustomScan = cursor_sort_end,
		.ReScanCustomScan = cursor_sort_rescan
	};
	CustomScanState *state = (CustomScanState *) newNode(sizeof(CursorSort), T_CustomScanState);

	state->methods = &methods;
	return (Node *) state;
}

static const CustomScanMethods scan_methods = {CURSOR_SORT_NAME, create_state};

void
cursor_sort_init(void)
{
	RegisterCustomScanMethods(&scan_methods);
}

bool
is_cursor_sort(const Plan *plan)
{
	return IsA(plan, CustomScan) && ((const CustomScan *) plan)->methods == &scan_methods;
}

/* ---- planning ---- */

/*
 * Does a plan only scan lake tables, and return one of their columns at this position?  The scan of
 * a mirror is excluded, because it cannot be repeated apart from that of its queue.
 */
static bool
is_lake_column(const Plan *plan, AttrNumber column)
{
	const ForeignScan *scan = (const ForeignScan *) plan;
	const Expr *expr = get_tle_by_resno(plan->targetlist, column)->expr;

	check_stack_depth();
	if (contain_mutable_functions((Node *) list_make2(plan->targetlist, plan->qual)))
		return false;
	if (IsA(plan, Append))
	{
		foreach_ptr(const Plan, member, ((const Append *) plan)->appendplans)
		{
			if (!is_lake_column(member, column))
				return false;
		}
		return true;
	}
	if (IsA(expr, RelabelType))
		expr = ((const RelabelType *) expr)->arg;
	return IsA(plan, ForeignScan) && IsA(expr, Var) && OidIsValid(scan->fs_server) &&
		is_lake_server(scan->fs_server) && list_nth(scan->fdw_private, LAKE_PRIVATE_REPLICA) == NIL;
}

/* Returns a copy of a target list whose entries refer to the same columns of varno. */
static List *
refer_to_columns(const List *tlist, int varno)
{
	List	   *result = NIL;

	foreach_node(TargetEntry, entry, tlist)
	{
		TargetEntry *copy = flatCopyTargetEntry(entry);

		copy->expr = (Expr *) makeVarFromTargetEntry(varno, entry);
		result = lappend(result, copy);
	}
	return result;
}

/* Returns a LakeCursorSort above a Sort, or the Sort itself if that is of no use. */
static Plan *
add_node(Sort *sort)
{
	int			key_count = 0;
	CustomScan *node;

	while (key_count < sort->numCols &&
		   is_lake_column(outerPlan(sort), sort->sortColIdx[key_count]))
		key_count++;
	if (key_count == 0 || sort->plan.plan_rows < FIRST_BOUND * GROWTH_FACTOR)
		return &sort->plan;
	node = makeNode(CustomScan);
	node->scan.plan = sort->plan;
	node->scan.plan.type = T_CustomScan;
	node->scan.plan.initPlan = NIL;
	node->scan.plan.targetlist = refer_to_columns(sort->plan.targetlist, INDEX_VAR);
	outerPlan(node) = &sort->plan;
	node->custom_scan_tlist = refer_to_columns(sort->plan.targetlist, OUTER_VAR);
	node->custom_private = list_make1(makeInteger(key_count));
	node->flags = CUSTOMPATH_SUPPORT_BACKWARD_SCAN;
	node->methods = &scan_methods;
	return &node->scan.plan;
}

/* Adds nodes to the inputs of a plan that it reads only once, and only as far as it needs. */
static Plan *
add_nodes(Plan *plan)
{
	List	   *members = NIL;
	ListCell   *cell;

	check_stack_depth();
	switch (nodeTag(plan))
	{
		case T_Sort:
			return add_node((Sort *) plan);
		case T_NestLoop:
		case T_ProjectSet:
		case T_Result:
		case T_Unique:
		case T_WindowAgg:
			if (outerPlan(plan) != NULL)
				outerPlan(plan) = add_nodes(outerPlan(plan));
			break;
		case T_SubqueryScan:
			((SubqueryScan *) plan)->subplan = add_nodes(((SubqueryScan *) plan)->subplan);
			break;
		case T_Append:
			members = ((Append *) plan)->appendplans;
			break;
		case T_MergeAppend:
			members = ((MergeAppend *) plan)->mergeplans;
			break;
		default:
			break;
	}
	foreach(cell, members)
		lfirst(cell) = add_nodes(lfirst(cell));
	return plan;
}

void
cursor_sort_plan(PlannedStmt *statement)
{
	if (statement->commandType == CMD_SELECT && statement->rowMarks == NIL &&
		cursor_tuple_fraction < 1)
		statement->planTree = add_nodes(statement->planTree);
}
