/*
 * Rewrites of CTEs that have several references, which PostgreSQL computes in full.
 *
 * A CTE that merely scans a lake table is inlined.  Reading the files again costs little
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
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/evaluation.h"
#include "pg/pushdown/query_level.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/rewrite/shared_cte.h"
#include "pg/vector/rewrite/subquery_build.h"

/* The spool of a CTE with conditions can be much smaller than its table. */
#define MAX_FILTERED_SCANS 3

typedef struct Reference
{
	const char *name;			/* of the CTE */
	const Query *query;
	int			rtindex;
} Reference;

/* The search for the references to the CTEs of a level */
typedef struct ReferenceSearch
{
	Index		depth;			/* below that level */
	List	   *references;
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
	node = expression_strip_base_casts(node);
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

/* ---- inlining ---- */

/* Expression walker that finds a user-defined function, or a string or the like. */
static bool
find_expensive(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if ((IsA(node, Var) && !get_typbyval(exprType(node)) && exprType(node) != NUMERICOID) ||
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

/* Does a query only scan a lake table, or a version of one? */
static bool
is_cheap(const Query *query, bool may_filter)
{
	const RangeTblEntry *rte = list_length(query->rtable) == 1 ? linitial(query->rtable) : NULL;
	ListCell   *cell;

	if (rte == NULL || rte->rtekind != RTE_RELATION || rte->securityQuals != NIL ||
		(rte->tablesample != NULL && rte->relkind != RELKIND_FOREIGN_TABLE) ||
		query->hasAggs || query->hasWindowFuncs ||
		query->hasTargetSRFs || query->hasSubLinks || query->groupClause != NIL ||
		query->groupingSets != NIL || query->havingQual != NULL || query->distinctClause != NIL ||
		query->sortClause != NIL || query->limitCount != NULL || query->limitOffset != NULL ||
		query->rowMarks != NIL)
		return false;
	foreach(cell, qual_conjuncts(query->jointree->quals))
	{
		if (!may_filter || !is_single_operator(lfirst(cell)))
			return false;
	}
	foreach(cell, query->targetList)
	{
		Node	   *expr = (Node *) lfirst_node(TargetEntry, cell)->expr;

		if (as_column(expr) == NULL && find_expensive(expr, NULL))
			return false;
	}
	return rewrite_reads_lake((Node *) rte);
}

/* ---- finding the conditions of the references ---- */

/*
 * Returns copies of the comparisons on a relation in WHERE, with range table index 1.  They
 * also reject the rows that an outer join adds if the relation loses some.
 */
static List *
find_comparisons(const Query *query, int rtindex)
{
	List	   *comparisons = NIL;
	ListCell   *cell;

	/* The join condition of a MERGE can look like a WHERE clause. */
	if (query->commandType != CMD_SELECT)
		return NIL;
	foreach(cell, qual_conjuncts(query->jointree->quals))
	{
		Var		   *column = compared_column(lfirst(cell));

		/* Another collation could tell apart the rows of one group. */
		if (column == NULL || column->varno != rtindex ||
			exprInputCollation(lfirst(cell)) != column->varcollid)
			continue;
		/* The reference may be in a branch that is not taken. */
		if (evaluation_needs_guard(NULL, lfirst(cell)))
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

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, find_references, arg);
	foreach_ptr(const RangeTblEntry, rte, ((Query *) node)->rtable)
	{
		Reference	reference = {rte->ctename, (Query *) node, foreach_current_index(rte) + 1};

		if (rte->rtekind == RTE_CTE && rte->ctelevelsup == search->depth)
			search->references = lappend_copy(search->references, reference);
	}
	search->depth++;
	query_tree_walker((Query *) node, find_references, arg, QTW_IGNORE_JOINALIASES);
	search->depth--;
	return false;
}

/*
 * Returns a condition on a column that every reference implies, or NULL.  "comparisons" has a list
 * for each reference.
 */
static Expr *
common_condition(const List *comparisons, AttrNumber attnum)
{
	List	   *alternatives = NIL;
	ListCell   *reference;
	ListCell   *cell;

	foreach(reference, comparisons)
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

static bool is_safe_output(const Query *query, AttrNumber attnum);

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

/* Can an expression be evaluated for the rows that its query filters out? */
static bool
is_safe(const Query *query, Node *expr)
{
	const Var  *column = as_column(strip_date_function(expr));
	const RangeTblEntry *rte;

	check_stack_depth();
	if (column == NULL)
		return IsA(expr, Const);
	rte = rt_fetch(column->varno, query->rtable);
	if (rte->rtekind == RTE_SUBQUERY)
		return is_safe_output(rte->subquery, column->varattno);
	if (compat_group_expressions(rte) != NIL)
		return is_safe(query, list_nth(compat_group_expressions(rte), column->varattno - 1));
	return rte->rtekind == RTE_RELATION;
}

static bool
is_safe_output(const Query *query, AttrNumber attnum)
{
	if (query->setOperations == NULL)
		return is_safe(query, (Node *) get_tle_by_resno(query->targetList, attnum)->expr);
	foreach_ptr(const RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind == RTE_SUBQUERY && !is_safe_output(rte->subquery, attnum))
			return false;
	}
	return true;
}

/* ---- the rewrite ---- */

static void
restrict_cte(CommonTableExpr *cte, const List *references)
{
	List	   *comparisons = NIL;
	List	   *conditions = NIL;
	Query	   *restricted;

	foreach_ptr(const Reference, reference, references)
	{
		if (strcmp(reference->name, cte->ctename) == 0)
			comparisons = lappend(comparisons,
								  find_comparisons(reference->query, reference->rtindex));
	}
	for (AttrNumber attnum = 1; attnum <= list_length(cte->ctecoltypes); attnum++)
	{
		Expr	   *condition = common_condition(comparisons, attnum);

		if (condition != NULL && is_safe_output((Query *) cte->ctequery, attnum))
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
	ReferenceSearch search = {0};

	if (query->cteList != NIL)
		find_references((Node *) query, &search);
	foreach_ptr(CommonTableExpr, cte, query->cteList)
	{
		if (cte->ctematerialized != CTEMaterializeDefault || cte->cterefcount < 2 ||
			cte->cterecursive || ((Query *) cte->ctequery)->commandType != CMD_SELECT ||
			query_has_side_effects((Query *) cte->ctequery))
			continue;
		if (is_cheap((Query *) cte->ctequery, cte->cterefcount <= MAX_FILTERED_SCANS))
			cte->ctematerialized = CTEMaterializeNever;
		else
			restrict_cte(cte, search.references);
	}
}
