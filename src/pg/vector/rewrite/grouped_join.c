/*
 * Replacing a correlated subquery with a left join to its result for all keys.
 *
 *		SELECT (SELECT f(sum(i.x)) FROM i WHERE i.k = o.k) FROM o
 *
 * becomes
 *
 *		SELECT f(CASE WHEN g.k IS NOT NULL THEN g.sum END)
 *		FROM o LEFT JOIN (SELECT k, sum(x) FROM i GROUP BY k) g ON g.k = o.k
 *
 * The CASE supplies the aggregate's value for no rows.  It also keeps the planner from
 * making this an inner join, after which it could evaluate f() for groups that no row of "o"
 * asks for.  If the aggregation itself can fail, a semi join restricts it to the keys of "o".
 *
 * If "o" has few rows, the hash table is built from them, and the run-time filter passes
 * through the aggregation to the scan of "i".
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_aggregate.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_clause.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/evaluation.h"
#include "pg/util/compat.h"
#include "pg/vector/rewrite/grouped_join.h"
#include "pg/vector/rewrite/subquery_build.h"

typedef struct GroupedJoin
{
	const QueryLevel *outer;
	QueryLevel	inner;			/* the grouped subquery, whose keys come first */
	List	   *clauses;		/* for each key: outer expression = inner expression */
	List	   *outer_keys;
	Index		varno;			/* of the subquery; the join is the next entry */
} GroupedJoin;

/* ---- finding the keys ---- */

static bool
has_only_level(Node *expr, int level)
{
	return contain_vars_of_level(expr, level) && !contain_vars_of_level(expr, 1 - level);
}

/* Adds one side of an equality to GROUP BY.  A value on the other matches at most one group. */
static TargetEntry *
group_by_operand(Query *query, const OpExpr *clause, int side)
{
	SortGroupClause *group = makeNode(SortGroupClause);
	Node	   *key = copyObject(list_nth(clause->args, side));
	Oid			operators[2];
	TargetEntry *entry;

	if (exprCollation(key) != clause->inputcollid)
		key = (Node *) makeRelabelType((Expr *) key, exprType(key), exprTypmod(key),
									   clause->inputcollid, COERCE_IMPLICIT_CAST);
	entry = query_add_column(query, key);
	get_compatible_hash_operators(clause->opno, &operators[0], &operators[1]);
	group->tleSortGroupRef = assignSortGroupRef(entry, query->targetList);
	group->eqop = operators[side];
	group->sortop = get_ordering_op_for_equality_op(group->eqop, false);
	group->hashable = true;
	query->groupClause = lappend(query->groupClause, group);
	return entry;
}

/* Makes a grouping key of a conjunct of WHERE.  Returns false if it is not suitable. */
static bool
add_key(GroupedJoin *join, OpExpr *clause)
{
	Node	   *key;
	Oid			left;
	Oid			right;

	if (!IsA(clause, OpExpr) || list_length(clause->args) != 2 ||
		checkExprHasSubLink((Node *) clause) || contain_aggs_of_level((Node *) clause, 1))
		return false;
	if (has_only_level(linitial(clause->args), 0))
		clause = (OpExpr *) make_opclause(get_commutator(clause->opno), BOOLOID, false,
										  lsecond(clause->args), linitial(clause->args),
										  InvalidOid, clause->inputcollid);
	key = lsecond(clause->args);
	if (!has_only_level(linitial(clause->args), 1) || !has_only_level(key, 0) ||
		!OidIsValid(get_commutator(clause->opno)) ||
		exprType(key) == RECORDOID ||
		!op_hashjoinable(clause->opno, exprType(key)) || !op_strict(clause->opno) ||
		!get_compatible_hash_operators(clause->opno, &left, &right))
		return false;
	group_by_operand(join->inner.query, clause, 1);
	IncrementVarSublevelsUp(linitial(clause->args), -1, 1);
	join->outer_keys = lappend(join->outer_keys, linitial(clause->args));
	join->clauses = lappend(join->clauses, clause);
	return true;
}

/* Makes a copy of the subquery that returns its distinct keys, unless that can fail. */
static bool
begin_join(GroupedJoin *join, const QueryLevel *level, const Query *subquery)
{
	Query	   *query;
	List	   *quals = NIL;
	ListCell   *cell;

	if (subquery->setOperations != NULL ||
		(subquery->groupClause != NIL && !(subquery->hasAggs && query_has_one_group(subquery))) ||
		subquery->groupingSets != NIL || subquery->havingQual != NULL ||
		subquery->hasWindowFuncs || subquery->hasTargetSRFs || subquery->limitOffset != NULL ||
		subquery->jointree->quals == NULL)
		return false;
	query = copyObject(unconstify(Query *, subquery));
	*join = (GroupedJoin) {level, {query, level}};
	join->varno = list_length(level->query->rtable) + 1;
	query->targetList = query->sortClause = query->distinctClause = query->windowClause = NIL;
	compat_remove_group_clauses(query);
	query->hasDistinctOn = false;
	query->limitCount = NULL;
	/* This extracts a correlation that each arm of an OR repeats. */
	foreach(cell,
			qual_conjuncts((Node *) canonicalize_qual((Expr *) query->jointree->quals, false)))
	{
		if (!contain_vars_of_level(lfirst(cell), 1))
			quals = lappend(quals, lfirst(cell));
		else if (!add_key(join, lfirst(cell)))
			return false;
	}

	/*
	 * The equalities rejected NULLs, which lets the planner simplify outer joins.  Without
	 * that, it would refuse a FULL JOIN that it can neither hash nor merge.
	 */
	foreach(cell, query->targetList)
		quals = lappend(quals, make_null_test(copyObjectImpl(lfirst_node(TargetEntry, cell)->expr),
											  IS_NOT_NULL));
	query->jointree->quals = (Node *) make_ands_explicit(quals);
	return join->clauses != NIL && !query_is_correlated(query) &&
		!evaluation_can_fail(level, (Node *) query);
}

/* ---- the join ---- */

/* Returns a column of the grouped subquery, as it is seen above the join. */
static Expr *
joined_column(const GroupedJoin *join, TargetEntry *entry)
{
	Var		   *column = makeVarFromTargetEntry(join->varno, entry);

	compat_set_nulling_join(column, join->varno + 1);
	return (Expr *) column;
}

static Expr *
has_group(const GroupedJoin *join)
{
	Expr	   *key = joined_column(join, linitial(join->inner.query->targetList));

	return (Expr *) make_null_test((Node *) key, IS_NOT_NULL);
}

static Node *
join_condition(GroupedJoin *join, Index varno)
{
	ListCell   *cell;

	foreach(cell, join->clauses)
		lsecond(lfirst_node(OpExpr, cell)->args) =
			makeVarFromTargetEntry(varno, list_nth(join->inner.query->targetList,
												   foreach_current_index(cell)));
	return (Node *) make_ands_explicit(join->clauses);
}

static void
finish_join(GroupedJoin *join)
{
	Query	   *query = join->outer->query;
	JoinExpr   *expr = makeNode(JoinExpr);
	RangeTblEntry *rte = makeNode(RangeTblEntry);

	expr->jointype = JOIN_LEFT;
	expr->larg = (Node *) makeFromExpr(query->jointree->fromlist, NULL);
	expr->rarg = (Node *) subquery_add(query, join->inner.query, "subquery");
	expr->quals = join_condition(join, join->varno);
	expr->rtindex = join->varno + 1;
	rte->rtekind = RTE_JOIN;
	rte->jointype = JOIN_LEFT;
	rte->eref = makeAlias("unnamed_join", NIL);
	query->rtable = lappend(query->rtable, rte);
	query->jointree->fromlist = list_make1(expr);
}

Node *
grouped_join_exists(const QueryLevel *level, const Query *subquery)
{
	GroupedJoin join;

	if (subquery->hasAggs || (subquery->limitCount != NULL && query_constant_limit(subquery) < 1) ||
		!begin_join(&join, level, subquery) || evaluation_can_fail(level, (Node *) join.outer_keys))
		return NULL;
	finish_join(&join);
	return (Node *) has_group(&join);
}

/* ---- aggregates ---- */

/* Tree walker that finds what cannot be evaluated above the join, or in each group. */
static bool
find_unsupported(Node *node, void *arg)
{
	const Aggref *aggregate = (Aggref *) node;

	if (node == NULL)
		return false;
	if (!IsA(node, Aggref))
		return IsA(node, SubLink) || IsA(node, GroupingFunc) ||
			(IsA(node, Var) && ((Var *) node)->varlevelsup == 0) ||
			expression_tree_walker(node, find_unsupported, arg);
	/* We must know the result for no rows. */
	return aggregate->agglevelsup != 0 || aggregate->aggfnoid >= FirstGenbkiObjectId ||
		aggregate->aggkind == AGGKIND_HYPOTHETICAL ||
		(!evaluation_ignores_order(aggregate) && level_has_ordered_input(arg));
}

/* Tree mutator that replaces each aggregate with its result for no rows. */
static Node *
replace_with_empty(Node *node, void *arg)
{
	const Aggref *aggregate = (Aggref *) node;

	if (node == NULL || !IsA(node, Aggref))
		return expression_tree_mutator(node, replace_with_empty, arg);
	if (aggregate->aggfnoid == F_COUNT_ || aggregate->aggfnoid == F_COUNT_ANY ||
		aggregate->aggfnoid == F_REGR_COUNT)
		return (Node *) makeConst(INT8OID, -1, InvalidOid, sizeof(int64), Int64GetDatum(0), false,
								  FLOAT8PASSBYVAL);
	return (Node *) makeNullConst(aggregate->aggtype, -1, aggregate->aggcollid);
}

/* Returns CASE WHEN the key has a group THEN value ELSE otherwise END. */
static Node *
choose_by_group(const GroupedJoin *join, Expr *value, Node *otherwise)
{
	CaseExpr   *result = makeNode(CaseExpr);
	CaseWhen   *when = makeNode(CaseWhen);

	when->expr = has_group(join);
	when->result = value;
	result->casetype = exprType((Node *) value);
	result->casecollid = exprCollation((Node *) value);
	result->args = list_make1(when);
	result->defresult = (Expr *) otherwise;
	result->location = when->location = -1;
	return (Node *) result;
}

/*
 * Tree mutator that moves the target of the subquery above the join.  The aggregates stay
 * below, and so does arithmetic on them that cannot fail, which is then done once per group.
 */
static Node *
pull_up_target(Node *node, void *arg)
{
	GroupedJoin *join = arg;

	if (node == NULL)
		return NULL;
	if (!IsA(node, Aggref) &&
		!(IsA(node, OpExpr) && exprType(node) == NUMERICOID && contain_aggs_of_level(node, 0) &&
		  !contain_vars_of_level(node, 1) && !evaluation_can_fail(&join->inner, node)))
	{
		if (IsA(node, Var))
			((Var *) node)->varlevelsup--;
		return expression_tree_mutator(node, pull_up_target, arg);
	}
	return choose_by_group(join, joined_column(join, query_add_column(join->inner.query, node)),
						   replace_with_empty(node, NULL));
}

/* ---- subqueries that can fail ---- */

/* Tree walker for a query that goes two levels down.  arg points to the depth within it. */
static bool
move_cte_references(Node *node, void *arg)
{
	RangeTblEntry *rte = (RangeTblEntry *) node;
	Index		below = *(Index *) arg + 1;

	if (node != NULL && IsA(node, Query))
		return query_tree_walker((Query *) node, move_cte_references, &below,
								 QTW_EXAMINE_RTES_BEFORE);
	if (node == NULL || !IsA(node, RangeTblEntry))
		return expression_tree_walker(node, move_cte_references, arg);
	if (rte->rtekind == RTE_CTE && rte->ctelevelsup >= *(Index *) arg)
		rte->ctelevelsup += 2;
	return false;
}

/* Adds the condition "(inner keys) IN (SELECT DISTINCT outer keys FROM callers)". */
static void
restrict_keys(GroupedJoin *join, Query *callers)
{
	FromExpr   *from = join->inner.query->jointree;
	Node	   *test = NULL;
	Index		nesting = 0;
	ListCell   *cell;

	foreach(cell, join->clauses)
	{
		OpExpr	   *clause = copyObject(lfirst_node(OpExpr, cell));
		Node	   *key = linitial(clause->args);
		Param	   *column = makeNode(Param);

		column->paramkind = PARAM_SUBLINK;
		column->paramid = group_by_operand(callers, clause, 0)->resno;
		column->paramtype = exprType(key);
		column->paramtypmod = exprTypmod(key);
		column->paramcollid = clause->inputcollid;
		column->location = -1;
		test = make_and_qual(test, (Node *)
							 make_opclause(get_commutator(clause->opno), BOOLOID, false,
										   lsecond(clause->args), (Expr *) column, InvalidOid,
										   clause->inputcollid));
	}
	query_tree_walker(callers, move_cte_references, &nesting, QTW_EXAMINE_RTES_BEFORE);
	from->quals = make_and_qual(from->quals, query_make_sublink(ANY_SUBLINK, test, callers));
	join->inner.query->hasSubLinks = true;
}

/*
 * Does a key come from a local table?  No run-time filter reaches that, so its join with the lake
 * table would be computed for all keys, however few are needed.
 */
static bool
has_local_key(const GroupedJoin *join)
{
	const Query *query = join->inner.query;

	foreach_node(Var, column, pull_vars_of_level((Node *) query->targetList, 0))
	{
		RangeTblEntry *rte = rt_fetch(column->varno, query->rtable);

		if (rte->rtekind == RTE_SUBQUERY ? !level_lacks_indexes(&join->inner, rte->subquery) :
			rte->rtekind == RTE_RELATION && !level_reads_lake(&join->inner, rte))
			return true;
	}
	return false;
}

Node *
grouped_join_aggregate(const QueryLevel *level, const Query *subquery, Query *callers)
{
	GroupedJoin join;
	Node	   *target = (Node *) linitial_node(TargetEntry, subquery->targetList)->expr;
	Node	   *result;

	/* Any further columns must be the grouping columns, which WHERE has fixed. */
	if (!subquery->hasAggs || subquery->limitCount != NULL ||
		(list_length(subquery->targetList) > 1 &&
		 (subquery->groupClause == NIL || subquery->sortClause != NIL)) ||
		!begin_join(&join, level, subquery) || find_unsupported(target, &join.inner) ||
		has_local_key(&join))
		return NULL;
	result = pull_up_target(copyObject(target), &join);
	if (query_is_correlated(join.inner.query))
		return NULL;
	if (callers != NULL)
		restrict_keys(&join, callers);
	else if (evaluation_can_fail(&join.inner, (Node *) join.inner.query->targetList) ||
			 evaluation_can_fail(level, (Node *) join.outer_keys))
		return NULL;
	finish_join(&join);
	if (subquery->groupClause == NIL)
		return result;

	/* With GROUP BY, a key that matches nothing has no row. */
	return choose_by_group(&join, (Expr *) result,
						   (Node *) makeNullConst(exprType(result), exprTypmod(result),
												  exprCollation(result)));
}
