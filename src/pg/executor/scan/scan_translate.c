/*
 * Evaluating the operands of a scan's quals, and translating a qual into a predicate.
 *
 * A predicate compares columns with literals, so the scan must compute each operand before it reads
 * a row.  PostgreSQL might never have evaluated that expression.  If it fails, we therefore
 * postpone the error where that is safe (pushdown/early_error.c), and the qual gets no exact
 * predicate.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "executor/nodeSubplan.h"
#include "nodes/nodeFuncs.h"

#include "compute/predicate.h"
#include "pg/executor/scan/changelog_input.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/pushdown/early_error.h"
#include "pg/pushdown/evaluation.h"
#include "pg/pushdown/quals/quals.h"
#include "pg/util/compat.h"

/* ---- values ---- */

/* Like equal(), but faster for parameters, of which a scan can have thousands. */
static bool
is_same_value(const Expr *a, const Expr *b)
{
	if (IsA(a, Param) && IsA(b, Param) && ((Param *) a)->paramid != ((Param *) b)->paramid)
		return false;
	return equal(a, b);
}

/*
 * Returns the state of an expression, initializing it on first use.  The translation of a qual may
 * build the expression each time, so its address means nothing, and we keep a copy.
 */
static ScanValue *
value_state(LakeScan *scan, Expr *expr)
{
	ListCell   *cell;
	ScanValue  *value;
	MemoryContext old_context;

	foreach(cell, scan->values)
	{
		value = lfirst(cell);
		if (is_same_value(value->expr, expr))
			return value;
	}
	old_context = MemoryContextSwitchTo(scan->context);
	value = palloc(sizeof *value);
	value->expr = copyObject(expr);
	value->state = ExecInitExpr(value->expr, &scan->node->ss.ps);
	scan->values = lappend(scan->values, value);
	MemoryContextSwitchTo(old_context);
	return value;
}

bool
scan_has_unknown_param(Node *node, void *arg)
{
	const LakeScan *scan = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXEC ||
			scan->node->ss.ps.state->es_param_list_info == NULL;
	return expression_tree_walker(node, scan_has_unknown_param, arg);
}

/* The arguments and the result of compute_value() */
typedef struct ValueRequest
{
	ExprContext *econtext;
	ExprState  *state;
	Datum	   *value;
	bool	   *is_null;
} ValueRequest;

/* Evaluates the expression of a ValueRequest.  This is an early_try callback. */
static void
compute_value(void *arg)
{
	ValueRequest *request = arg;

	*request->value = ExecEvalExprSwitchContext(request->state, request->econtext,
												request->is_null);
}

/* Tree walker that finds an initplan that has yet to run.  arg is the ExprContext. */
static bool
awaits_initplan(Node *node, void *arg)
{
	const ExprContext *econtext = arg;

	if (node != NULL && IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		return econtext->ecxt_param_exec_vals[((Param *) node)->paramid].execPlan != NULL;
	return expression_tree_walker(node, awaits_initplan, arg);
}

/*
 * Evaluates an expression before any row needs it.  Returns false if that fails, which
 * postpones the error until one does.
 *
 * A plan cannot continue after an error.  But plan_is_pushable() has made sure that guarded
 * initplans cannot fail, and an index scan would run the others just as early.
 */
static bool
evaluate_early(LakeScan *scan, Expr *expr, bool is_guarded, Datum *value, bool *is_null)
{
	ValueRequest request = {scan->node->ss.ps.ps_ExprContext, NULL, value, is_null};
	Bitmapset  *parameters = NULL;
	ScanValue  *entry;

	if (scan->explain_only && scan_has_unknown_param((Node *) expr, scan))
		return false;
	entry = value_state(scan, expr);
	if ((request.state = entry->state) == NULL)
		return false;
	if (awaits_initplan((Node *) expr, request.econtext) &&
		(is_guarded || !evaluation_has_branches((Node *) expr)))
	{
		(void) scan_collect_parameters((Node *) expr, &parameters);
		ExecSetParamPlanMulti(parameters, request.econtext);
	}
	if (IsA(expr, Param) || awaits_initplan((Node *) expr, request.econtext) ||
		(!is_guarded && !early_can_try((Node *) expr)))
		compute_value(&request);
	else if (!early_try((Node *) expr, compute_value, &request))
	{
		/* Another function can have left a half-finished query in its cache. */
		if (!early_is_builtin((Node *) expr))
			entry->state = NULL;
		return false;
	}
	return true;
}

bool
scan_value(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	return evaluate_early(arg, expr, false, value, is_null);
}

/* Implements PushScope.guarded_value. */
static bool
scan_guarded_value(void *arg, Expr *expr, Datum *value, bool *is_null)
{
	return evaluate_early(arg, expr, true, value, is_null);
}

PushScope
scan_push_scope(LakeScan *scan)
{
	return (PushScope)
	{
		.varno = scan->feed != NULL ? INDEX_VAR : ((Scan *) scan->node->ss.ps.plan)->scanrelid,
			.value = scan_value,
			.value_arg = scan,
			.guarded_value = scan_guarded_value
	};
}

bool
scan_collect_parameters(Node *node, void *arg)
{
	Bitmapset **parameters = arg;

	if (node == NULL)
		return false;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_EXEC)
		*parameters = bms_add_member(*parameters, ((Param *) node)->paramid);
	return expression_tree_walker(node, scan_collect_parameters, arg);
}

/* ---- predicates ---- */

PushResult
scan_translate_qual(LakeScan *scan, LakeArena *arena, Expr *clause, bool may_widen,
					Predicate **predicate)
{
	PushScope	scope = scan_push_scope(scan);

	scope.arena = arena;
	scope.relation = scan->feed != NULL ? scan_feed_relation(scan) : scan->version.relation;
	scope.may_widen = may_widen;
	return pushdown_qual(&scope, clause, predicate);
}

const Predicate *
scan_conjunction(LakeArena *arena, Predicate **children, int count)
{
	const Predicate *predicate =
		predicate_normalize(arena, predicate_combine(arena, PREDICATE_AND, children, count));

	return predicate->op == PREDICATE_TRUE ? NULL : predicate;
}
