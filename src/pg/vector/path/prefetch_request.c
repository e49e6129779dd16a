/*
 * Finding the subqueries of a finished plan that could be prefetched.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"

#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/planner/hooks/query_tables.h"
#include "pg/pushdown/early_error.h"
#include "pg/util/compat.h"
#include "pg/vector/path/prefetch_request.h"
#include "pg/vector/plan/prefetch_plan.h"
#include "pg/vector/rewrite/subquery_build.h"

/* Each branch of a CASE has a guard for all earlier ones, which must not add up without bound. */
#define MAX_GUARDS 32

typedef struct RequestSearch
{
	const PlannedStmt *statement;
	List	   *guards;			/* of the current expression */
	bool		lacks_guard;
	List	  **requests;		/* to which its subqueries are added */
	List	  **input_requests; /* likewise, within an aggregate or window
								 * function */
} RequestSearch;

bool
plan_is_custom(const Plan *plan, const char *prefix)
{
	return IsA(plan, CustomScan) &&
		strncmp(((const CustomScan *) plan)->methods->CustomName, prefix, strlen(prefix)) == 0;
}

bool
is_plan_column(const Node *node)
{
	return IsA(node, Var) || IsA(node, Aggref) || IsA(node, WindowFunc) || IsA(node, GroupingFunc);
}

/* Adds a request for each lookup in a plan whose key consists of the given parameters. */
static void
request_lookups(const RequestSearch *search, Plan *plan, const List *ids, const List *values)
{
	PrefetchRequest *request;

	check_stack_depth();
	if (plan == NULL)
		return;
	if (!plan_is_custom(plan, LOOKUP_NAME))
	{
		foreach_ptr(Plan, child, child_plans(plan))
			request_lookups(search, child, ids, values);
		return;
	}
	request = palloc(sizeof *request);
	*request = (PrefetchRequest) {(CustomScan *) plan, NIL, search->guards, search->lacks_guard};
	foreach_node(Param, param, (List *) list_nth(request->lookup->custom_private,
												 LOOKUP_PRIVATE_KEY))
	{
		int			position = 0;

		while (position < list_length(ids) && list_nth_int(ids, position) != param->paramid)
			position++;
		if (position == list_length(ids) || !is_plan_column(list_nth(values, position)))
			return;
		request->key = lappend(request->key, list_nth(values, position));
	}
	*search->requests = lappend(*search->requests, request);
}

/* Adds a guard, unless evaluating it early and twice could be noticed.  It may fail. */
static void
add_guard(RequestSearch *search, Node *guard)
{
	Bitmapset  *parameters = NULL;

	scan_collect_parameters(guard, &parameters);
	if (list_length(search->guards) < MAX_GUARDS && parameters == NULL &&
		!contain_subplans(guard) && !contain_volatile_functions(guard) &&
		!contain_agg_clause(guard) && !contain_window_function(guard) && early_is_builtin(guard))
		search->guards = lappend(list_copy(search->guards), guard);
	else
		search->lacks_guard = true;
}

static bool find_subqueries(Node *node, void *arg);

/* Searches operands that are evaluated in turn, for as long as each passes a test. */
static void
search_operands(RequestSearch search, const List *operands, Node *(*make_test) (Node *operand))
{
	foreach_ptr(Node, operand, operands)
	{
		find_subqueries(operand, &search);
		if (operand != llast(operands))
			add_guard(&search, make_test(operand));
	}
}

static Node *
is_true(Node *operand)
{
	return make_boolean_test(operand, IS_TRUE);
}

static Node *
is_not_true(Node *operand)
{
	return make_boolean_test(operand, IS_NOT_TRUE);
}

static Node *
is_not_false(Node *operand)
{
	return make_boolean_test(operand, IS_NOT_FALSE);
}

static Node *
is_null(Node *operand)
{
	return make_null_test(operand, IS_NULL);
}

/* Returns the condition of a WHEN clause in a form that is valid outside its CASE. */
static Node *
make_condition(const CaseExpr *expr, const CaseWhen *when)
{
	CaseExpr   *test;
	CaseWhen   *match;

	if (expr->arg == NULL)
		return (Node *) when->expr;
	match = makeNode(CaseWhen);
	match->expr = when->expr;
	match->result = (Expr *) makeBoolConst(true, false);
	test = makeNode(CaseExpr);
	test->casetype = BOOLOID;
	test->arg = expr->arg;
	test->args = list_make1(match);
	test->defresult = (Expr *) makeBoolConst(false, false);
	test->location = match->location = -1;
	return (Node *) test;
}

static void
search_case(RequestSearch search, const CaseExpr *expr)
{
	find_subqueries((Node *) expr->arg, &search);
	foreach_ptr(const CaseWhen, when, expr->args)
	{
		Node	   *condition = make_condition(expr, when);
		RequestSearch branch = search;

		find_subqueries((Node *) when->expr, &search);
		add_guard(&branch, is_true(condition));
		find_subqueries((Node *) when->result, &branch);
		add_guard(&search, is_not_true(condition));
	}
	find_subqueries((Node *) expr->defresult, &search);
}

/* Expression walker.  arg is the RequestSearch. */
static bool
find_subqueries(Node *node, void *arg)
{
	RequestSearch search = *(RequestSearch *) arg;
	const SubPlan *subplan = (SubPlan *) node;

	if (!contain_subplans(node))
		return false;
	if (IsA(node, SubPlan))
		request_lookups(&search, list_nth(search.statement->subplans, subplan->plan_id - 1),
						subplan->parParam, subplan->args);
	if (is_plan_column(node))
	{
		search.requests = search.input_requests;
		search.guards = NIL;
		search.lacks_guard = false;
		if (IsA(node, Aggref) && ((Aggref *) node)->aggfilter != NULL)
		{
			search_operands(search, list_make2(((Aggref *) node)->aggfilter,
											   ((Aggref *) node)->args), is_true);
			return false;
		}
	}
	if (IsA(node, CaseExpr))
		search_case(search, (CaseExpr *) node);
	else if (IsA(node, CoalesceExpr))
		search_operands(search, ((CoalesceExpr *) node)->args, is_null);
	else if (is_andclause(node) || is_orclause(node))
		search_operands(search, ((BoolExpr *) node)->args,
						is_orclause(node) ? is_not_true : is_not_false);
	else
		expression_tree_walker(node, find_subqueries, &search);
	return false;
}

List *
prefetch_requests_on_inputs(const PlannedStmt *statement, Plan *plan)
{
	List	   *requests = NIL;
	List	   *others = NIL;
	RequestSearch search = {statement, .requests = &others, .input_requests = &requests};
	List	   *ids = NIL;
	List	   *values = NIL;

	find_subqueries((Node *) list_make2(plan->qual, plan->targetlist), &search);
	search.requests = &requests;
	if (plan_is_custom(plan, VECTOR_NAME_PREFIX))
		find_subqueries(list_nth(((CustomScan *) plan)->custom_exprs, VECTOR_EXPRS_OTHERS),
						&search);
	if (IsA(plan, HashJoin))
		find_subqueries((Node *) ((HashJoin *) plan)->hashkeys, &search);
	if (IsA(plan, Hash))
		find_subqueries((Node *) ((Hash *) plan)->hashkeys, &search);
	if (IsA(plan, HashJoin) || IsA(plan, MergeJoin) || IsA(plan, NestLoop))
		find_subqueries((Node *) ((Join *) plan)->joinqual, &search);
	if (!IsA(plan, NestLoop))
		return requests;
	foreach_ptr(const NestLoopParam, param, ((NestLoop *) plan)->nestParams)
	{
		ids = lappend_int(ids, param->paramno);
		values = lappend(values, param->paramval);
	}
	request_lookups(&search, plan->righttree, ids, values);
	return requests;
}

List *
prefetch_requests_in(const PlannedStmt *statement, Node *expr)
{
	List	   *requests = NIL;
	List	   *others = NIL;
	RequestSearch search = {statement, .requests = &requests, .input_requests = &others};

	find_subqueries(expr, &search);
	return requests;
}
