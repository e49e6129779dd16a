/*
 * Rewrites of CTEs that have several references, which PostgreSQL computes in full.
 *
 * A CTE that merely scans lake tables is inlined.  Reading the files again costs little
 * more than reading a spool, and each reference can then skip files and use workers.
 *
 * Any other CTE is still computed once.  But if every reference compares a column with
 * constants, we add the disjunction of those conditions to the CTE, and the planner pushes
 * it down as far as it can.  Unlike inlining, this never repeats any work.
 *
 * A query may rely on a materialized CTE to filter out the rows on which an expression
 * would fail.  Neither rewrite may let such an expression run before the filter.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/planner/rewrite/rewrite_scope.h"
#include "pg/planner/rewrite/shared_cte.h"
#include "pg/planner/rewrite/subquery_build.h"
#include "pg/util/compat.h"

/* The spool of a CTE with conditions can be much smaller than its table. */
#define MAX_FILTERED_SCANS 3

/* The search for the references to a CTE */
typedef struct ReferenceSearch
{
	const char *name;
	Index		depth;			/* below the level that defines it */
	List	   *conditions;		/* for each reference, a list of comparisons */
} ReferenceSearch;

/* ---- comparisons with constants ---- */

/* Expression walker that finds anything that can vary within a statement. */
static bool
find_variable(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var) || IsA(node, SubLink) || IsA(node, Aggref) || IsA(node, GroupingFunc) ||
		(IsA(node, Param) && ((Param *) node)->paramkind != PARAM_EXTERN))
		return true;
	return expression_tree_walker(node, find_variable, arg);
}

static bool
is_constant(Node *node)
{
	return !find_variable(node, NULL) && !contain_volatile_functions(node);
}

static Var *
as_column(Node *node)
{
	if (IsA(node, RelabelType) && exprType((Node *) ((RelabelType *) node)->arg) == VARCHAROID &&
		exprType(node) == TEXTOID)
		node = (Node *) ((RelabelType *) node)->arg;
	return IsA(node, Var) && ((Var *) node)->varlevelsup == 0 && ((Var *) node)->varattno > 0 ?
		(Var *) node : NULL;
}

static bool
is_comparison(Oid operator)
{
	RegProcedure estimator = operator < FirstGenbkiObjectId ? get_oprrest(operator) : InvalidOid;

	return estimator == F_EQSEL || estimator == F_NEQSEL || estimator == F_SCALARLTSEL ||
		estimator == F_SCALARLESEL || estimator == F_SCALARGTSEL || estimator == F_SCALARGESEL;
}

/* Returns the column that a clause compares with constants, which rejects NULL, or NULL. */
static Var *
compared_column(Node *clause)
{
	const OpExpr *test = (OpExpr *) clause;
	const ScalarArrayOpExpr *list = (ScalarArrayOpExpr *) clause;

	if (IsA(clause, ScalarArrayOpExpr))
		return list->useOr && is_comparison(list->opno) && is_constant(lsecond(list->args)) ?
			as_column(linitial(list->args)) : NULL;
	if (!IsA(clause, OpExpr) || list_length(test->args) != 2 || !is_comparison(test->opno))
		return NULL;
	if (is_constant(lsecond(test->args)))
		return as_column(linitial(test->args));
	return is_constant(linitial(test->args)) ? as_column(lsecond(test->args)) : NULL;
}

static List *
add_conjuncts(List *list, Node *clause)
{
	ListCell   *cell;

	check_stack_depth();
	if (!is_andclause(clause))
		return clause != NULL ? lappend(list, clause) : list;
	foreach(cell, ((BoolExpr *) clause)->args)
		list = add_conjuncts(list, lfirst(cell));
	return list;
}

/* ---- inlining ---- */

/* Expression walker that finds a subquery, or a computation on strings or the like. */
static bool
find_expensive(Node *node, void *arg)
{
	if (node == NULL || IsA(node, Const))
		return false;
	if (IsA(node, SubLink) ||
		(IsA(node, Var) && !get_typbyval(exprType(node)) && exprType(node) != NUMERICOID) ||
		(IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid >= FirstGenbkiObjectId) ||
		(IsA(node, OpExpr) && ((OpExpr *) node)->opno >= FirstGenbkiObjectId))
		return true;
	return expression_tree_walker(node, find_expensive, arg);
}

/* The planner orders conditions by cost, so no other runs before that of one operator. */
static bool
is_single_operator(Node *clause)
{
	if (IsA(clause, NullTest))
		return as_column((Node *) ((NullTest *) clause)->arg) != NULL;
	return as_column(clause) != NULL ||
		(IsA(clause, OpExpr) && compared_column(clause) != NULL &&
		 !contain_mutable_functions((Node *) ((OpExpr *) clause)->args));
}

/* Does a query only scan tables?  node is its FROM item, or one of its set operations. */
static bool
is_cheap(const Query *query, Node *node, bool may_filter)
{
	const RangeTblEntry *rte;
	const Query *subquery;
	ListCell   *cell;

	check_stack_depth();
	if (IsA(node, SetOperationStmt))
		return ((SetOperationStmt *) node)->op == SETOP_UNION && ((SetOperationStmt *) node)->all &&
			is_cheap(query, ((SetOperationStmt *) node)->larg, may_filter) &&
			is_cheap(query, ((SetOperationStmt *) node)->rarg, may_filter);
	if (IsA(node, RangeTblRef))
	{
		rte = rt_fetch(((RangeTblRef *) node)->rtindex, query->rtable);
		if (rte->rtekind == RTE_SUBQUERY)
			return query->jointree->quals == NULL &&
				is_cheap(query, (Node *) rte->subquery, may_filter);
		return rte->rtekind == RTE_RELATION && rte->securityQuals == NIL &&
			rte->tablesample == NULL && rewrite_reads_lake((Node *) rte);
	}
	subquery = (const Query *) node;
	if (!IsA(node, Query) || subquery->hasAggs || subquery->hasWindowFuncs ||
		subquery->hasTargetSRFs || subquery->groupClause != NIL || subquery->groupingSets != NIL ||
		subquery->havingQual != NULL || subquery->distinctClause != NIL ||
		subquery->sortClause != NIL || subquery->limitCount != NULL ||
		subquery->limitOffset != NULL || subquery->rowMarks != NIL || subquery->cteList != NIL)
		return false;
	if (subquery->setOperations != NULL)
		return is_cheap(subquery, subquery->setOperations, may_filter);
	foreach(cell, add_conjuncts(NIL, subquery->jointree->quals))
	{
		if (!may_filter || !is_single_operator(lfirst(cell)))
			return false;
	}
	foreach(cell, subquery->targetList)
	{
		Node	   *expr = (Node *) lfirst_node(TargetEntry, cell)->expr;

		if (as_column(expr) == NULL && find_expensive(expr, NULL))
			return false;
	}
	return list_length(subquery->jointree->fromlist) == 1 &&
		is_cheap(subquery, linitial(subquery->jointree->fromlist), may_filter);
}

/* ---- finding the conditions of the references ---- */

/*
 * Adds the conjuncts without which the rows of a relation have no effect on a join tree.
 * Returns false if the tree does not contain the relation.
 */
static bool
add_filters(Node *node, int rtindex, List **filters)
{
	ListCell   *cell;

	check_stack_depth();
	if (IsA(node, JoinExpr))
	{
		const JoinExpr *join = (JoinExpr *) node;
		bool		is_left = add_filters(join->larg, rtindex, filters);

		if (!is_left && !add_filters(join->rarg, rtindex, filters))
			return false;
		if (join->jointype == JOIN_INNER || join->jointype == (is_left ? JOIN_RIGHT : JOIN_LEFT))
			*filters = add_conjuncts(*filters, join->quals);
		return true;
	}
	if (IsA(node, RangeTblRef))
		return ((RangeTblRef *) node)->rtindex == rtindex;
	foreach(cell, castNode(FromExpr, node)->fromlist)
	{
		if (add_filters(lfirst(cell), rtindex, filters))
		{
			*filters = add_conjuncts(*filters, ((FromExpr *) node)->quals);
			return true;
		}
	}
	return false;
}

/* Returns copies of the comparisons on a relation, in which it has range table index 1. */
static List *
find_comparisons(const Query *query, int rtindex)
{
	List	   *filters = NIL;
	List	   *comparisons = NIL;
	ListCell   *cell;

	/* The join condition of a MERGE can look like a WHERE clause. */
	if (query->commandType == CMD_SELECT)
		add_filters((Node *) query->jointree, rtindex, &filters);
	foreach(cell, filters)
	{
		Var		   *column = compared_column(lfirst(cell));

		/* Another collation could tell apart the rows of one group. */
		if (column == NULL || column->varno != rtindex ||
			exprInputCollation(lfirst(cell)) != column->varcollid)
			continue;
		comparisons = lappend(comparisons, copyObjectImpl(lfirst(cell)));
		column = compared_column(llast(comparisons));
		*column = *makeVar(1, column->varattno, column->vartype, column->vartypmod,
						   column->varcollid, 0);
	}
	return comparisons;
}

/* Tree walker that fills the ReferenceSearch arg. */
static bool
find_references(Node *node, void *arg)
{
	ReferenceSearch *search = arg;
	ListCell   *cell;

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, find_references, arg);
	foreach(cell, ((Query *) node)->rtable)
	{
		const RangeTblEntry *rte = lfirst(cell);

		if (rte->rtekind == RTE_CTE && rte->ctelevelsup == search->depth &&
			strcmp(rte->ctename, search->name) == 0)
			search->conditions = lappend(search->conditions,
										 find_comparisons((Query *) node,
														  foreach_current_index(cell) + 1));
	}
	search->depth++;
	query_tree_walker((Query *) node, find_references, arg, QTW_IGNORE_JOINALIASES);
	search->depth--;
	return false;
}

/* Returns a condition on a column that every reference implies, or NULL. */
static Expr *
common_condition(const ReferenceSearch *search, AttrNumber attnum)
{
	List	   *alternatives = NIL;
	ListCell   *reference;
	ListCell   *cell;

	foreach(reference, search->conditions)
	{
		List	   *conjuncts = NIL;

		foreach(cell, (List *) lfirst(reference))
		{
			if (compared_column(lfirst(cell))->varattno == attnum)
				conjuncts = lappend(conjuncts, lfirst(cell));
		}
		if (conjuncts == NIL)
			return NULL;
		alternatives = list_append_unique(alternatives, make_ands_explicit(conjuncts));
	}
	if (list_length(alternatives) > 1)
		return make_orclause(alternatives);
	return alternatives != NIL ? linitial(alternatives) : NULL;
}

/* ---- columns that cannot fail ---- */

static bool is_safe_output(List *levels, Query *query, AttrNumber attnum);

/* Skips the functions that take a field from a date or timestamp. */
static Node *
strip_date_function(Node *node)
{
	static const Oid functions[] = {
		F_EXTRACT_TEXT_DATE, F_EXTRACT_TEXT_TIMESTAMP, F_EXTRACT_TEXT_TIMESTAMPTZ,
		F_DATE_PART_TEXT_TIMESTAMP, F_DATE_PART_TEXT_TIMESTAMPTZ, F_DATE_TRUNC_TEXT_TIMESTAMP,
		F_DATE_TRUNC_TEXT_TIMESTAMPTZ, F_DATE_TIMESTAMP, F_DATE_TIMESTAMPTZ
	};
	const FuncExpr *call = (FuncExpr *) node;

	for (int i = 0; IsA(node, FuncExpr) && i < lengthof(functions); i++)
	{
		if (call->funcid == functions[i] &&
			(list_length(call->args) == 1 || IsA(linitial(call->args), Const)))
			return llast(call->args);
	}
	return node;
}

/*
 * Can an expression be evaluated for rows that its query filters out?  levels has that
 * query, and then those around it.
 */
static bool
is_safe_expression(List *levels, Node *expr)
{
	const Var  *column = as_column(strip_date_function(expr));
	const RangeTblEntry *rte;
	ListCell   *cell;

	check_stack_depth();
	if (column == NULL)
		return IsA(expr, Const);
	rte = rt_fetch(column->varno, linitial_node(Query, levels)->rtable);
	if (rte->rtekind == RTE_SUBQUERY)
		return is_safe_output(levels, rte->subquery, column->varattno);
	if (rte->rtekind == RTE_JOIN)
		return is_safe_expression(levels, list_nth(rte->joinaliasvars, column->varattno - 1));
	if (compat_group_expressions(rte) != NIL)
		return is_safe_expression(levels,
								  list_nth(compat_group_expressions(rte), column->varattno - 1));
	if (rte->rtekind != RTE_CTE)
		return rte->rtekind == RTE_RELATION;
	if (rte->ctelevelsup >= list_length(levels))
		return false;
	levels = list_copy_tail(levels, rte->ctelevelsup);
	foreach(cell, linitial_node(Query, levels)->cteList)
	{
		const CommonTableExpr *cte = lfirst(cell);

		/* Stopping at shared CTEs keeps the search linear. */
		if (strcmp(cte->ctename, rte->ctename) == 0)
			return cte->cterefcount == 1 && !cte->cterecursive &&
				is_safe_output(levels, (Query *) cte->ctequery, column->varattno);
	}
	return false;
}

static bool
is_safe_output(List *levels, Query *query, AttrNumber attnum)
{
	const TargetEntry *entry = get_tle_by_resno(query->targetList, attnum);
	ListCell   *cell;

	if (query->commandType != CMD_SELECT || entry == NULL)
		return false;
	levels = lcons(query, list_copy(levels));
	if (query->setOperations == NULL)
		return is_safe_expression(levels, (Node *) entry->expr);
	foreach(cell, query->rtable)
	{
		const RangeTblEntry *rte = lfirst(cell);

		if (rte->rtekind == RTE_SUBQUERY && !is_safe_output(levels, rte->subquery, attnum))
			return false;
	}
	return true;
}

/* ---- the rewrite ---- */

static void
restrict_cte(Query *query, CommonTableExpr *cte)
{
	ReferenceSearch search = {cte->ctename};
	List	   *conditions = NIL;
	Query	   *restricted;

	find_references((Node *) query, &search);
	for (AttrNumber attnum = 1; attnum <= list_length(cte->ctecoltypes); attnum++)
	{
		Expr	   *condition = common_condition(&search, attnum);

		if (condition != NULL && is_safe_output(list_make1(query), (Query *) cte->ctequery, attnum))
			conditions = lappend(conditions, condition);
	}
	if (conditions == NIL)
		return;
	restricted = subquery_wrap((Query *) cte->ctequery, cte->ctename);
	restricted->jointree->quals = (Node *) make_ands_explicit(conditions);
	cte->ctequery = (Node *) restricted;
}

void
rewrite_shared_ctes(Query *query)
{
	ListCell   *cell;

	foreach(cell, query->cteList)
	{
		CommonTableExpr *cte = lfirst(cell);

		if (cte->ctematerialized != CTEMaterializeDefault || cte->cterefcount < 2 ||
			cte->cterecursive || ((Query *) cte->ctequery)->commandType != CMD_SELECT ||
			contain_volatile_functions(cte->ctequery))
			continue;
		if (is_cheap(query, cte->ctequery, cte->cterefcount <= MAX_FILTERED_SCANS))
			cte->ctematerialized = CTEMaterializeNever;
		else
			restrict_cte(query, cte);
	}
}
