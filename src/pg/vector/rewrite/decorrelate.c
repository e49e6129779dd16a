/*
 * Turning a correlated subquery into a query that computes it for a set of keys.
 *
 *		SELECT x FROM i WHERE i.k = o.k AND i.t < o.t ORDER BY t DESC LIMIT 3
 *
 * becomes
 *
 *		SELECT id, x
 *		FROM (SELECT d.id, x, row_number() OVER (PARTITION BY d.id ORDER BY t DESC) AS n
 *			  FROM outer_keys d, i WHERE i.k = d.k AND i.t < d.t) s
 *		WHERE n <= 3 ORDER BY id, n
 *
 * The keys are joined in at the bottom, and their number is added to each grouping, window and
 * DISTINCT.  Using the number, and not the values, keeps NULL a valid key, and 1.0 apart from 1.00.
 *
 * Only one level is converted.  Its own subqueries now refer to the keys, and get their turn when
 * the result is planned.
 */
#include "postgres.h"

#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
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
#include "pg/vector/plan/prefetch_plan.h"
#include "pg/vector/rewrite/decorrelate.h"
#include "pg/vector/rewrite/subquery_build.h"

/* ---- the forms that can be converted ---- */

static bool
is_plain_aggregation(const Query *query)
{
	return query_is_grouped(query) && query->groupClause == NIL;
}

/* The OFFSET 0 of subquery_add_fence() does not count. */
static bool
has_offset(const Query *query)
{
	const Const *offset = (Const *) query->limitOffset;

	return offset != NULL &&
		!(IsA(offset, Const) && !offset->constisnull && DatumGetInt64(offset->constvalue) == 0);
}

/* Counts the items in FROM that read the lake, except subqueries that are converted separately. */
static int
count_lake_scans(const QueryLevel *level)
{
	int			count = 0;

	check_stack_depth();
	foreach_ptr(RangeTblEntry, rte, level->query->rtable)
	{
		QueryLevel	below = {rte->subquery, level};

		if (rte->rtekind == RTE_SUBQUERY && query_is_correlated(rte->subquery))
			count += query_is_simple(rte->subquery) ? count_lake_scans(&below) : 0;
		else
			count += level_reads_lake(level, rte);
	}
	return count;
}

/* Can the keys be joined to the left input of a join instead of to its result? */
static bool
passes_keys(const Node *item)
{
	return IsA(item, JoinExpr) &&
		(((JoinExpr *) item)->jointype == JOIN_INNER || ((JoinExpr *) item)->jointype == JOIN_LEFT);
}

/* Is there a correlated ON clause that will not have the keys in scope? */
static bool
has_distant_reference(const Node *item, bool is_leftmost)
{
	const JoinExpr *join = (JoinExpr *) item;

	check_stack_depth();
	if (IsA(item, FromExpr))
	{
		foreach_ptr(const Node, member, ((FromExpr *) item)->fromlist)
		{
			if (has_distant_reference(member, is_leftmost && foreach_current_index(member) == 0))
				return true;
		}
	}
	if (!IsA(item, JoinExpr))
		return false;
	is_leftmost &= passes_keys(item);
	return (!is_leftmost && expression_is_correlated(join->quals)) ||
		has_distant_reference(join->larg, is_leftmost) || has_distant_reference(join->rarg, false);
}

/* Returns the expressions that must be the same for all rows of a query. */
static Node *
fixed_expressions(const Query *query)
{
	List	   *result = list_make2(query->limitCount, query->limitOffset);

	foreach_ptr(const WindowClause, window, query->windowClause)
		result = lappend(lappend(result, window->startOffset), window->endOffset);
	foreach_ptr(const RangeTblEntry, rte, query->rtable)
		result = lappend(result, rte->tablesample);
	return (Node *) result;
}

/* Does a subquery only tell whether there is a row? */
static bool
is_existence_test(const Query *subquery)
{
	foreach_ptr(const TargetEntry, entry, subquery->targetList)
	{
		if (!IsA(entry->expr, Const))
			return false;
	}
	return query_constant_limit(subquery) == 1 && query_is_joinable_exists(subquery);
}

/* Does WHERE require an outer reference to equal a value of the subquery's own rows? */
static bool
is_matched(const Query *subquery, const Node *reference)
{
	foreach_ptr(Node, qual, qual_conjuncts(subquery->jointree->quals))
	{
		if (equal(strip_implicit_coercions(qual_outer_operand(qual)), reference))
			return true;
	}
	return false;
}

/*
 * A LIMIT without ORDER BY stops at the first matches, whereas a join finds all.  Unless it reads
 * one table whose rows match one key each, that takes quadratic time if a value is very common.
 */
static bool
may_find_too_much(const QueryLevel *level)
{
	Query	   *subquery = level->query;

	if (subquery->limitCount == NULL || subquery->sortClause != NIL ||
		query_is_grouped(subquery) || is_existence_test(subquery))
		return false;
	foreach_ptr(const Node, reference, decorrelate_find_references(subquery))
	{
		if (!is_matched(subquery, reference))
			return true;
	}
	return count_lake_scans(level) > 1;
}

/*
 * Tree walker that finds an aggregate such as array_agg() without ORDER BY.  Sorting the groups of
 * all keys together would shuffle the rows of each, which a sort for one key often leaves alone.
 */
static bool
collects_in_scan_order(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Aggref))
		return ((Aggref *) node)->aggorder == NIL && ((Aggref *) node)->aggdistinct == NIL &&
			!evaluation_ignores_order((Aggref *) node);
	return expression_tree_walker(node, collects_in_scan_order, arg);
}

/*
 * Tree walker that finds an equality of a local time and an instant, or its negation.  As a join
 * clause, PostgreSQL could merge on it, which loses rows next to the times that the clocks skip.
 */
static bool
equates_time_types(Node *node, void *arg)
{
	Oid			function;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, equates_time_types, arg, 0);
	function = IsA(node, OpExpr) ? get_opcode(((OpExpr *) node)->opno) : InvalidOid;
	return function == F_TIMESTAMP_EQ_TIMESTAMPTZ || function == F_TIMESTAMPTZ_EQ_TIMESTAMP ||
		function == F_TIMESTAMP_NE_TIMESTAMPTZ || function == F_TIMESTAMPTZ_NE_TIMESTAMP ||
		expression_tree_walker(node, equates_time_types, arg);
}

bool
decorrelate_is_possible(const QueryLevel *level)
{
	Query	   *query = level->query;
	Node	   *fixed = fixed_expressions(query);

	if (query->setOperations != NULL || query->cteList != NIL || query->groupingSets != NIL ||
		query->hasTargetSRFs || query->limitOption == LIMIT_OPTION_WITH_TIES ||
		expression_is_correlated(fixed) || checkExprHasSubLink(fixed) ||
		has_distant_reference((Node *) query->jointree, true) ||
		(query->groupClause != NIL && collects_in_scan_order((Node *) query->targetList, NULL)))
		return false;

	/* A key that the first query omits must be one that has matched no rows. */
	if (is_plain_aggregation(query) &&
		(query->havingQual != NULL || has_offset(query) ||
		 (query->limitCount != NULL && query_constant_limit(query) < 1)))
		return false;

	/* The second query, with its "WHERE false", must not be converted again. */
	return !(query->jointree->quals != NULL && IsA(query->jointree->quals, Const)) &&
		count_lake_scans(level) > 0 && !evaluation_needs_input_order(level) &&
		!query_has_side_effects(query) && !may_find_too_much(level) &&
		!equates_time_types((Node *) query, NULL);
}

/* ---- outer references ---- */

typedef struct References
{
	List	   *list;
	int			nesting;		/* of the current query within the subquery */
	Index		varno;			/* of the keys, for replace_references() */
	int			keys_level;		/* how far they are above the subquery */
} References;

/* Returns a copy of a node as the subquery's top level would have it, if it is a reference. */
static Node *
as_reference(Node *node, int nesting)
{
	if (node_levels_up(node) <= nesting)
		return NULL;
	node = copyObject(node);
	IncrementVarSublevelsUp(node, -nesting, nesting + 1);
	return node;
}

/* Tree walker that fills in the References arg.  Returns true for anything unreadable. */
static bool
find_references(Node *node, void *arg)
{
	References *search = arg;
	const RangeTblEntry *rte = (RangeTblEntry *) node;
	Node	   *outer;
	bool		has_failed;

	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return rte->rtekind == RTE_NAMEDTUPLESTORE ||
			(rte->rtekind == RTE_CTE && (int) rte->ctelevelsup > search->nesting);
	if ((outer = as_reference(node, search->nesting)) != NULL)
	{
		search->list = list_append_unique(search->list, outer);
		return false;
	}
	if (!IsA(node, Query))
		return expression_tree_walker(node, find_references, arg);
	search->nesting++;
	has_failed = query_tree_walker((Query *) node, find_references, arg, QTW_EXAMINE_RTES_BEFORE);
	search->nesting--;
	return has_failed;
}

List *
decorrelate_find_references(Query *subquery)
{
	References	search = {.nesting = -1};

	return find_references((Node *) subquery, &search) ? NIL : search.list;
}

/* Tree mutator that replaces the References arg with columns of the keys. */
static Node *
replace_references(Node *node, void *arg)
{
	References *search = arg;
	Node	   *outer = node == NULL ? NULL : as_reference(node, search->nesting);

	foreach_ptr(Node, known, search->list)
	{
		if (equal(known, outer))
			return (Node *) makeVar(search->varno, foreach_current_index(known) + 2,
									exprType(node), exprTypmod(node), exprCollation(node),
									search->nesting + search->keys_level);
	}
	Assert(outer == NULL);
	if (node == NULL || !IsA(node, Query))
		return expression_tree_mutator(node, replace_references, arg);
	search->nesting++;
	node = (Node *) query_tree_mutator((Query *) node, replace_references, arg, 0);
	search->nesting--;
	return node;
}

/* Returns a copy of a subquery that refers to the keys instead of to its outer query. */
static Query *
copy_with_keys(const Query *subquery, const List *references, Index varno, int keys_level)
{
	References	search = {unconstify(List *, references), -1, varno, keys_level};

	return (Query *) replace_references(copyObjectImpl(subquery), &search);
}

/* Adds the keys to the range table of a query, and returns a reference to them. */
static RangeTblRef *
add_keys(Query *query, const List *references)
{
	RangeTblEntry *rte = makeNode(RangeTblEntry);
	RangeTblRef *result = makeNode(RangeTblRef);

	rte->rtekind = RTE_NAMEDTUPLESTORE;
	rte->enrname = pstrdup(KEYS_RELATION_NAME);
	rte->eref = makeAlias(KEYS_RELATION_NAME, list_make1(makeString(pstrdup("id"))));
	rte->coltypes = list_make1_oid(INT4OID);
	rte->coltypmods = list_make1_int(-1);
	rte->colcollations = list_make1_oid(InvalidOid);
	foreach_ptr(const Node, reference, references)
	{
		rte->eref->colnames = lappend(rte->eref->colnames,
									  makeString(psprintf("key%d", list_length(rte->coltypes))));
		rte->coltypes = lappend_oid(rte->coltypes, exprType(reference));
		rte->coltypmods = lappend_int(rte->coltypmods, exprTypmod(reference));
		rte->colcollations = lappend_oid(rte->colcollations, exprCollation(reference));
	}
	query->rtable = lappend(query->rtable, rte);
	result->rtindex = list_length(query->rtable);
	return result;
}

/* ---- building the queries ---- */

static Node *
make_key_number(Index varno)
{
	return (Node *) makeVar(varno, 1, INT4OID, -1, InvalidOid, 0);
}

/* Returns a clause that groups or sorts by a column of type integer or bigint. */
static SortGroupClause *
make_integer_clause(Query *query, TargetEntry *entry)
{
	SortGroupClause *clause = makeNode(SortGroupClause);

	clause->tleSortGroupRef = assignSortGroupRef(entry, query->targetList);
	clause->sortop = exprType((Node *) entry->expr) == INT4OID ?
		Int4LessOperator : Int8LessOperator;
	clause->eqop = get_equality_op_for_ordering_op(clause->sortop, NULL);
	clause->hashable = true;
	return clause;
}

/* Returns "SELECT id FROM outer_keys". */
static Query *
select_keys(const List *references)
{
	Query	   *query = subquery_create();

	query->jointree->fromlist = list_make1(add_keys(query, references));
	query_add_column(query, make_key_number(1));
	return query;
}

/* Adds the first count columns of a query's last subquery to its output. */
static void
add_columns(Query *query, int count)
{
	const Query *input = llast_node(RangeTblEntry, query->rtable)->subquery;

	for (int i = 0; i < count; i++)
		query_add_column(query, (Node *) makeVarFromTargetEntry(list_length(query->rtable),
																list_nth(input->targetList, i)));
}

static Query *
build_semi_join(const Query *subquery, const List *references)
{
	Query	   *query = select_keys(references);

	foreach_ptr(const TargetEntry, entry, subquery->targetList)
	{
		if (!entry->resjunk)
			query_add_column(query, (Node *) copyObject(entry->expr));
	}
	query->jointree->quals = query_make_sublink(EXISTS_SUBLINK, NULL,
												copy_with_keys(subquery, references, 1, 1));
	query->hasSubLinks = true;
	return query;
}

/* Returns the query for keys that match no rows.  Its columns can still depend on the key. */
static Query *
build_empty_groups(const Query *subquery, const List *references)
{
	Query	   *query = select_keys(references);
	Query	   *empty = copy_with_keys(subquery, references, 1, 1);

	empty->jointree->quals = makeBoolConst(false, false);
	query->jointree->fromlist = lappend(query->jointree->fromlist,
										subquery_add(query, empty, "subquery"));
	llast_node(RangeTblEntry, query->rtable)->lateral = true;
	add_columns(query, ExecCleanTargetListLength(empty->targetList));
	return query;
}

/* Joins the keys to the leftmost table, so that the ON clauses above it can refer to them. */
static void
join_keys(Query *query, const List *references)
{
	Node	  **item = (Node **) &linitial(query->jointree->fromlist);

	while (passes_keys(*item) || IsA(*item, FromExpr))
		item = IsA(*item, FromExpr) ? (Node **) &linitial(((FromExpr *) *item)->fromlist) :
			&((JoinExpr *) *item)->larg;
	foreach_ptr(RangeTblEntry, rte, query->rtable)
		rte->lateral |= rte->rtekind == RTE_SUBQUERY ? query_is_correlated(rte->subquery) :
			rte->rtekind == RTE_FUNCTION || rte->rtekind == RTE_VALUES ||
			rte->rtekind == RTE_TABLEFUNC;
	*item = (Node *) makeFromExpr(list_make2(add_keys(query, references), *item), NULL);
}

/*
 * Returns the subquery for all keys, without its LIMIT.  Its sort keys become output columns,
 * and the number of the key is the last one.
 */
static Query *
build_rows(const Query *subquery, const List *references)
{
	Index		varno = list_length(subquery->rtable) + 1;
	Query	   *query = copy_with_keys(subquery, references, varno, 0);
	TargetEntry *key;
	SortGroupClause *by_key;

	join_keys(query, references);
	/* The key determines these columns, but HAVING may refer to them. */
	if (query_has_one_group(subquery) && query->havingQual == NULL)
		compat_remove_group_clauses(query);
	foreach_ptr(TargetEntry, entry, query->targetList)
		entry->resjunk = false;
	key = query_add_column(query, make_key_number(varno));
	by_key = make_integer_clause(query, key);
	if (query_is_grouped(subquery))
		compat_add_group_clause(query, copyObject(by_key), key);
	foreach_ptr(WindowClause, window, query->windowClause)
		window->partitionClause = lcons(copyObject(by_key), window->partitionClause);
	if (query->distinctClause != NIL)
		query->distinctClause = lcons(copyObject(by_key), query->distinctClause);
	query->sortClause = query->hasDistinctOn && query->sortClause != NIL ?
		lcons(by_key, query->sortClause) : NIL;
	query->limitCount = query->limitOffset = NULL;
	return query;
}

/*
 * Returns a query on the result of build_rows() that has the number of the key first.  Sets *order
 * to the subquery's ORDER BY in terms of that query.
 */
static Query *
select_rows(const Query *subquery, Query *rows, List **order)
{
	Query	   *query = subquery_create();

	query->jointree->fromlist = list_make1(subquery_add(query, rows, "subquery"));
	query_add_column(query, (Node *) makeVarFromTargetEntry(1, llast(rows->targetList)));
	add_columns(query, list_length(subquery->targetList));
	*order = copyObject(subquery->sortClause);
	foreach_ptr(SortGroupClause, key, *order)
	{
		AttrNumber	column = get_sortgroupclause_tle(key, subquery->targetList)->resno;

		key->tleSortGroupRef = assignSortGroupRef(list_nth(query->targetList, column),
												  query->targetList);
	}
	foreach_ptr(const TargetEntry, entry, subquery->targetList)
		list_nth_node(TargetEntry, query->targetList, entry->resno)->resjunk = entry->resjunk;
	return query;
}

/* Returns COALESCE(value, otherwise), for a bigint whose expression may be missing. */
static Node *
make_default(Node *value, int64 otherwise)
{
	CoalesceExpr *result = makeNode(CoalesceExpr);

	if (value == NULL)
		return make_bigint(otherwise);
	result->coalescetype = INT8OID;
	result->args = list_make2(copyObject(value), make_bigint(otherwise));
	result->location = -1;
	return (Node *) result;
}

/* Returns the condition that a row's number is within the subquery's OFFSET and LIMIT. */
static Node *
make_within_limit(const Query *subquery, Expr *number)
{
	Oid			greater = get_commutator(Int8LessOperator);
	Node	   *offset = make_default(subquery->limitOffset, 0);
	Node	   *end = subquery->limitCount == NULL ? NULL :
		(Node *) makeFuncExpr(F_INT8PL, INT8OID,
							  list_make2(copyObject(offset), subquery->limitCount),
							  InvalidOid, InvalidOid, COERCE_EXPLICIT_CALL);
	Expr	   *is_before_end = make_opclause(get_negator(greater), BOOLOID, false, number,
											  (Expr *) make_default(end, PG_INT64_MAX),
											  InvalidOid, InvalidOid);

	if (!has_offset(subquery))
		return (Node *) is_before_end;
	return make_and_qual((Node *) is_before_end,
						 (Node *) make_opclause(greater, BOOLOID, false, copyObject(number),
												(Expr *) offset, InvalidOid, InvalidOid));
}

/* Returns an OFFSET that skips no rows, but fails if the subquery's LIMIT or OFFSET would. */
static Node *
make_limit_check(const Query *subquery)
{
	MinMaxExpr *least = makeNode(MinMaxExpr);

	least->minmaxtype = INT8OID;
	least->op = IS_LEAST;
	least->args = list_make3(make_bigint(0), make_default(subquery->limitCount, 0),
							 make_default(subquery->limitOffset, 0));
	least->location = -1;
	return (Node *) least;
}

/* Applies the subquery's LIMIT and OFFSET to each key in the result of select_rows(). */
static Query *
limit_rows(const Query *subquery, Query *rows, List *order)
{
	Query	   *query = subquery_create();
	WindowClause *window = makeNode(WindowClause);
	WindowFunc *call = makeNode(WindowFunc);
	Expr	   *number;
	TargetEntry *last;

	foreach_ptr(TargetEntry, entry, rows->targetList)
		entry->resjunk = false;
	window->partitionClause = list_make1(make_integer_clause(rows, linitial(rows->targetList)));
	window->orderClause = order;
	window->frameOptions = FRAMEOPTION_DEFAULTS;
	window->winref = 1;
	*call = (WindowFunc) {{T_WindowFunc}, F_ROW_NUMBER, INT8OID, .winref = 1, .location = -1};
	rows->windowClause = list_make1(window);
	rows->hasWindowFuncs = true;
	number = (Expr *) makeVarFromTargetEntry(1, query_add_column(rows, (Node *) call));

	query->jointree = makeFromExpr(list_make1(subquery_add(query, rows, "numbered")),
								   make_within_limit(subquery, number));
	add_columns(query, 1 + ExecCleanTargetListLength(subquery->targetList));
	query->limitOffset = make_limit_check(subquery);
	query->limitOption = LIMIT_OPTION_COUNT;
	if (query_constant_limit(subquery) == 1)
		return query;
	last = query_add_column(query, (Node *) copyObject(number));
	last->resjunk = true;
	query->sortClause = list_make1(make_integer_clause(query, linitial(query->targetList)));
	query->sortClause = lappend(query->sortClause, make_integer_clause(query, last));
	return query;
}

List *
decorrelate_subquery(const Query *subquery, const List *references)
{
	Query	   *query;
	List	   *order;

	if (is_existence_test(subquery))
		return list_make1(build_semi_join(subquery, references));
	query = select_rows(subquery, build_rows(subquery, references), &order);
	if (is_plain_aggregation(subquery))
		return list_make2(query, build_empty_groups(subquery, references));
	if (subquery->limitCount != NULL || has_offset(subquery))
		return list_make1(limit_rows(subquery, query, order));
	if (!query_has_one_group(subquery))
		query->sortClause = lcons(make_integer_clause(query, linitial(query->targetList)), order);
	return list_make1(query);
}
