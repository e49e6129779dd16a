/*
 * Rewrites subqueries in expressions as joins.
 *
 * PostgreSQL does this only for EXISTS, NOT EXISTS and IN at the top of WHERE.  It runs any
 * other subquery once for each row, unless it can hash its result in memory.  Without an
 * index, that takes quadratic time.  This file decides where a rewrite cannot be noticed.
 *
 * Levels are rewritten from the top down, because a subquery that has become a join is
 * no longer correlated.  One that still is runs many times, so we leave it alone.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/evaluation.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/vector/rewrite/grouped_join.h"
#include "pg/vector/rewrite/sublink.h"
#include "pg/vector/rewrite/subquery_build.h"

/* For a page of this many rows, prefetching or repeating a subquery beats computing all keys. */
#define FEW_ROWS 100

/* A copy of FROM includes the copies for earlier subqueries, so their size can double. */
#define MAX_COPIED_SUBQUERIES 6

/*
 * The most joins in one level.  Further subqueries are left alone, because the planner's work grows
 * with the square of that number.
 */
#define MAX_JOINS 32

typedef struct Rewrite
{
	QueryLevel	level;
	int			depth;			/* the number of levels above it */
	bool		is_read_to_end; /* will all rows of the level be fetched? */
	List	   *conjuncts;		/* of WHERE */
	int			current;		/* the one being rewritten, or their number */
	int			joins;			/* added so far */
	int			aggregate_joins;	/* those among them that aggregate */
	Query	   *filtered;		/* FROM and WHERE, once they are finished */
} Rewrite;

/* Where in the query an expression is */
typedef struct Place
{
	Rewrite    *rewrite;
	bool		is_grouped;		/* can it no longer refer to a table? */
	bool		is_conditional; /* might it be skipped for a row? */
	bool		ignores_null;	/* is NULL as good as false? */
} Place;

/* ---- the rows that evaluate a subquery ---- */

/* Returns a copy of FROM and WHERE, without the conjunct that is being rewritten. */
static Query *
copy_input(const Rewrite *rewrite)
{
	const Query *query = rewrite->level.query;
	Query	   *copy = subquery_create();
	List	   *quals = NIL;
	ListCell   *cell;

	foreach(cell, rewrite->conjuncts)
	{
		int			index = foreach_current_index(cell);

		/* A later subquery might rely on this one to discard rows. */
		if (index < rewrite->current ||
			(index > rewrite->current && !(checkExprHasSubLink(lfirst(cell)) &&
										   evaluation_can_fail(&rewrite->level, lfirst(cell)))))
			quals = lappend(quals, lfirst(cell));
	}
	copy->jointree = copyObject(makeFromExpr(query->jointree->fromlist,
											 (Node *) make_ands_explicit(quals)));
	compat_copy_range_table(copy, query);
	copy->hasSubLinks = true;
	return copy;
}

/* Returns the argument "callers" of grouped_join_aggregate(). */
static Query *
copy_callers(const Place *place)
{
	const Rewrite *rewrite = place->rewrite;
	const Query *query = rewrite->level.query;
	bool		is_output = rewrite->filtered != NULL && !query_is_grouped(query);
	Query	   *copy;
	bool		is_repeatable;

	if (place->is_conditional || !rewrite->is_read_to_end ||
		(query->limitCount != NULL &&
		 (is_output || (query->sortClause == NIL && !query_is_grouped(query)))))
		return NULL;

	/*
	 * A parent need not use all columns.  A condition can also be tested on
	 * rows that a later join discards, and their groups will be missing.
	 */
	if (rewrite->filtered != NULL ? rewrite->level.parent != NULL :
		rewrite->aggregate_joins >= MAX_COPIED_SUBQUERIES ||
		evaluation_needs_groups(&rewrite->level, list_nth(rewrite->conjuncts, rewrite->current)))
		return NULL;
	copy = rewrite->filtered != NULL ? copyObject(rewrite->filtered) : copy_input(rewrite);
	copy->cteList = query->cteList;
	is_repeatable = evaluation_is_repeatable(rewrite->level.parent, copy);
	copy->cteList = NIL;
	return is_repeatable ? copy : NULL;
}

/* ---- IN and NOT IN ---- */

/* Tree mutator that moves the test of a SubLink into the query arg. */
static Node *
move_test(Node *node, void *arg)
{
	if (node == NULL)
		return NULL;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_SUBLINK)
		return (Node *) copyObject(get_tle_by_resno(((Query *) arg)->targetList,
													((Param *) node)->paramid)->expr);
	node = expression_tree_mutator(node, move_test, arg);
	if (IsA(node, Var))
		((Var *) node)->varlevelsup++;
	return node;
}

/*
 * Returns a copy of a subquery with a condition, which is like the link's test.  If it is
 * correlated, is_plain_comparison() must hold.
 */
static Query *
filter_subquery(const QueryLevel *level, const SubLink *link, Node *condition)
{
	Query	   *query = (Query *) copyObject(link->subselect);

	/*
	 * The planner makes a join of an EXISTS only if the correlation is in its
	 * own WHERE.
	 */
	if (query_is_correlated(query))
	{
		query->jointree->quals = make_and_qual(query->jointree->quals, move_test(condition, query));
		return query;
	}

	/*
	 * OFFSET 0 keeps the condition from computing a column for rows that are
	 * discarded.
	 */
	if (evaluation_can_fail(level, (Node *) query))
		subquery_add_fence(query);
	query = subquery_wrap(query, "list");
	query->jointree->quals = move_test(condition, query);
	return query;
}

/* Is this ANY or ALL of a subquery that is correlated only in WHERE, where its test can go? */
static bool
is_plain_comparison(const QueryLevel *level, const SubLink *link)
{
	Query	   *query = (Query *) link->subselect;
	Query		tables = *query;

	tables.jointree = makeFromExpr(query->jointree->fromlist, NULL);
	return (link->subLinkType == ANY_SUBLINK || link->subLinkType == ALL_SUBLINK) &&
		query_is_correlated(query) && !query_is_correlated(&tables) &&
		!query_is_grouped(query) && !query->hasWindowFuncs && !query->hasTargetSRFs &&
		query->cteList == NIL && !checkExprHasSubLink(link->testexpr) &&
		level_lacks_indexes(level, query) && evaluation_is_repeatable(level, query) &&
		!evaluation_can_fail(level, (Node *) link);
}

/* Is a subquery compared by hashable operators with columns of the level? */
static bool
is_hashable_in(const SubLink *link)
{
	if (link->subLinkType != ANY_SUBLINK || checkExprHasSubLink(link->testexpr) ||
		contain_windowfuncs(link->testexpr) || contain_aggs_of_level(link->testexpr, 0) ||
		expression_returns_set(link->testexpr))
		return false;

	/*
	 * Like hashed subplans, we rely on such operators to be NULL only for
	 * NULL inputs.
	 */
	foreach_ptr(const OpExpr, clause, qual_conjuncts(link->testexpr))
	{
		if (!IsA(clause, OpExpr) || !contain_var_clause(linitial(clause->args)) ||
			!op_hashjoinable(clause->opno, exprType(linitial(clause->args))) ||
			!op_strict(clause->opno))
			return false;
	}
	return true;
}

static bool
is_sublink(Node *node, const QueryLevel *level)
{
	return IsA(node, SubLink);
}

static bool
nests_two_sublinks(Node *node, const QueryLevel *level)
{
	return IsA(node, SubLink) && level_contains(level, ((SubLink *) node)->subselect, is_sublink);
}

static bool
nests_three_sublinks(Node *node, const QueryLevel *level)
{
	return IsA(node, SubLink) &&
		level_contains(level, ((SubLink *) node)->subselect, nests_two_sublinks);
}

/*
 * May a link's subquery be run several times, to look for NULLs?  The copies are rewritten
 * in turn, so without a limit on nesting, the plan would grow exponentially.
 */
static bool
can_copy_subquery(const QueryLevel *level, const SubLink *link)
{
	return !level_contains(level, link->subselect, nests_three_sublinks) &&
		evaluation_is_repeatable(level, (Query *) link->subselect);
}

/* Returns a condition that is true if any operand on one side of the test is NULL. */
static Node *
any_operand_is_null(const SubLink *link, int side)
{
	List	   *tests = NIL;
	ListCell   *cell;

	foreach(cell, qual_conjuncts(link->testexpr))
		tests = lappend(tests, make_null_test(copyObject(list_nth(lfirst_node(OpExpr, cell)->args,
																  side)), IS_NULL));
	return list_length(tests) == 1 ? linitial(tests) : make_orclause(tests);
}

static Node *
make_exists(const QueryLevel *level, const SubLink *link, Node *condition)
{
	return query_make_sublink(EXISTS_SUBLINK, NULL, filter_subquery(level, link, condition));
}

/*
 * If "x IN (SELECT y FROM s)" is not true, this returns whether it is NULL:
 *
 *		(x IS NULL OR EXISTS (SELECT FROM s WHERE y IS NULL)) AND EXISTS (SELECT FROM s)
 *
 * These stop at their first row, and the statistics of files usually answer the first.
 */
static Node *
make_unknown(const QueryLevel *level, const SubLink *link)
{
	List	   *nulls = list_make2(any_operand_is_null(link, 0),
								   make_exists(level, link, any_operand_is_null(link, 1)));

	return make_and_qual((Node *) make_orclause(nulls), make_exists(level, link, NULL));
}

/* Returns the value of an IN after adding a join, or NULL if that is not possible. */
static Node *
rewrite_in(const QueryLevel *level, const SubLink *link, bool ignores_null)
{
	Node	   *found;

	if (!is_hashable_in(link) || query_is_correlated((Query *) link->subselect) ||
		!(ignores_null || (IsA(link->testexpr, OpExpr) && can_copy_subquery(level, link))))
		return NULL;
	found = grouped_join_exists(level, filter_subquery(level, link, link->testexpr));
	if (found == NULL || ignores_null)
		return found;
	return (Node *) make_orclause(list_make2(found, make_and_qual(make_unknown(level, link),
																  makeBoolConst(false, true))));
}

/* Returns a conjunct for "NOT link", of which the planner makes an anti join, or NULL. */
static Node *
rewrite_not_in(const QueryLevel *level, const SubLink *link)
{
	Node	   *test = make_boolean_test(link->testexpr, IS_NOT_FALSE);
	Expr	   *no_match;
	Node	   *inner_null;
	Node	   *outer_null;

	if (!is_hashable_in(link) || !can_copy_subquery(level, link))
		return NULL;
	no_match = make_notclause((Expr *) make_exists(level, link, link->testexpr));
	if (IsA(link->testexpr, OpExpr) && !query_is_correlated((Query *) link->subselect))
		return (Node *) make_andclause(list_make2(no_match,
												  make_notclause((Expr *) make_unknown(level,
																					   link))));

	/*
	 * With several columns, the others can still tell two rows apart.  As in
	 * a hashed subplan, a row with a NULL is compared with all of the other
	 * side.
	 */
	inner_null = make_exists(level, link, make_and_qual(any_operand_is_null(link, 1), test));
	outer_null = make_and_qual(any_operand_is_null(link, 0), make_exists(level, link, test));
	return (Node *) make_andclause(list_make3(no_match, make_notclause((Expr *) inner_null),
											  make_notclause((Expr *) outer_null)));
}

/* Returns a conjunct with EXISTS for "link" or "NOT link", given is_plain_comparison(). */
static Node *
rewrite_comparison(const QueryLevel *level, const SubLink *link, bool is_negated)
{
	bool		is_any = link->subLinkType == ANY_SUBLINK;
	Node	   *test = link->testexpr;
	Node	   *result = is_negated ? rewrite_not_in(level, link) : NULL;

	if (result != NULL)
		return result;
	if (is_any != is_negated)
		return make_exists(level, link, is_any ? test : make_boolean_test(test, IS_FALSE));
	result = make_exists(level, link, make_boolean_test(test, is_any ? IS_NOT_FALSE : IS_NOT_TRUE));
	return (Node *) make_notclause((Expr *) result);
}

/* ---- expressions ---- */

static Node *
rewrite_aggregate_subquery(const Place *place, const Query *subquery)
{
	const QueryLevel *level = &place->rewrite->level;
	QueryLevel	inner = {unconstify(Query *, subquery), level};
	bool		needs_callers = evaluation_needs_guard(&inner, (Node *) subquery->targetList);
	Node	   *value = grouped_join_aggregate(level, subquery,
											   needs_callers ? copy_callers(place) : NULL);

	if (value == NULL && !needs_callers)
		value = grouped_join_aggregate(level, subquery, copy_callers(place));
	place->rewrite->aggregate_joins += value != NULL;
	return value;
}

/* The planner can move a level's output into the expressions of its ancestors. */
static bool
is_guarded(const Place *place)
{
	const QueryLevel *level = place->rewrite->filtered ? place->rewrite->level.parent : NULL;

	for (; level != NULL; level = level->parent)
	{
		const Query *query = level->query;

		if (evaluation_has_branches((Node *) list_make3(query->targetList, query->jointree,
														query->havingQual)))
			return true;
	}
	return place->is_conditional;
}

/* A correlated subquery on local tables can use their indexes, so it stays. */
static Node *
rewrite_sublink(const Place *place, SubLink *link)
{
	const QueryLevel *level = &place->rewrite->level;
	Query	   *subquery = (Query *) link->subselect;
	Node	   *result = NULL;

	if (place->is_grouped || place->rewrite->joins >= MAX_JOINS ||
		(is_guarded(place) && evaluation_needs_guard(level, (Node *) link)))
		return (Node *) link;
	if (link->subLinkType == ANY_SUBLINK && level_lacks_indexes(level->parent, level->query))
		result = rewrite_in(level, link, place->ignores_null);
	else if (link->subLinkType == EXISTS_SUBLINK && level_lacks_indexes(level, subquery))
		result = grouped_join_exists(level, subquery);
	else if (link->subLinkType == EXPR_SUBLINK && level_lacks_indexes(level, subquery))
		result = rewrite_aggregate_subquery(place, subquery);
	place->rewrite->joins += result != NULL;
	return result != NULL ? result : (Node *) link;
}

/* The parser casts the literal in "2 * avg(x)" with a function. */
static bool
is_constant(Node *node)
{
	return IsA(node, Const) ||
		(IsA(node, FuncExpr) && ((FuncExpr *) node)->funcid == F_NUMERIC_INT4 &&
		 IsA(linitial(((FuncExpr *) node)->args), Const));
}

/* Moves arithmetic with constants into an aggregate subquery.  It is slow on averages. */
static Node *
absorb_constants(Node *node)
{
	OpExpr	   *op = (OpExpr *) node;
	Oid			function = IsA(node, OpExpr) ? get_opcode(op->opno) : InvalidOid;
	int			side;
	SubLink    *link;
	TargetEntry *entry;

	check_stack_depth();
	if (function != F_NUMERIC_MUL && function != F_NUMERIC_ADD && function != F_NUMERIC_SUB)
		return node;
	side = is_constant(linitial(op->args));
	if (!is_constant(list_nth(op->args, 1 - side)))
		return node;
	link = (SubLink *) absorb_constants(list_nth(op->args, side));
	if (!IsA(link, SubLink) || !((Query *) link->subselect)->hasAggs ||
		!query_is_correlated((Query *) link->subselect))
		return node;
	entry = linitial(((Query *) link->subselect)->targetList);
	if (entry->ressortgroupref != 0)
		return node;
	link = copyObject(link);
	op = copyObject(op);
	entry = linitial(((Query *) link->subselect)->targetList);
	lfirst(list_nth_cell(op->args, side)) = entry->expr;
	entry->expr = (Expr *) op;
	return (Node *) link;
}

/* Tree mutator.  arg is the Place of the node. */
static Node *
rewrite_expr(Node *node, void *arg)
{
	Place		below = *(Place *) arg;

	if (node == NULL)
		return NULL;
	if (!below.is_grouped)
		node = absorb_constants(node);
	if (IsA(node, SubLink))
		return rewrite_sublink(arg, (SubLink *) node);
	/* Direct arguments are evaluated after grouping. */
	if (IsA(node, Aggref))
		below = (Place) {below.rewrite, ((Aggref *) node)->aggdirectargs != NIL,
						 ((Aggref *) node)->aggfilter != NULL};
	else if (IsA(node, CoalesceExpr))
		below.is_conditional |= checkExprHasSubLink((Node *)
													list_copy_tail(((CoalesceExpr *) node)->args,
																   1));
	else
		below.is_conditional |= !(IsA(node, List) || IsA(node, TargetEntry) || IsA(node, OpExpr) ||
								  IsA(node, FuncExpr) || IsA(node, RelabelType) ||
								  IsA(node, NullTest));
	below.ignores_null &= IsA(node, List) || is_andclause(node) || is_orclause(node);
	return expression_tree_mutator(node, rewrite_expr, &below);
}

static Node *
rewrite_conjunct(Rewrite *rewrite, Node *qual)
{
	const QueryLevel *level = &rewrite->level;
	Place		place = {rewrite, .ignores_null = true};
	const SubLink *link = (SubLink *) (is_notclause(qual) ? (Node *) get_notclausearg(qual) : qual);
	Node	   *result;

	if (!IsA(link, SubLink) || link->subLinkType == EXPR_SUBLINK)
		return level->query->commandType == CMD_SELECT && checkExprHasSubLink(qual) ?
			rewrite_expr(qual, &place) : qual;
	if (is_plain_comparison(level, link))
		return rewrite_comparison(level, link, is_notclause(qual));

	/*
	 * The planner itself makes joins of EXISTS, NOT EXISTS and an
	 * uncorrelated IN.
	 */
	if (is_notclause(qual) && !query_is_correlated((Query *) link->subselect) &&
		level_lacks_indexes(level->parent, level->query) &&
		(result = rewrite_not_in(level, link)) != NULL)
		return result;
	return qual;
}

/* ---- levels ---- */

static void
rewrite_output(Rewrite *rewrite)
{
	Query	   *query = rewrite->level.query;
	Place		place = {rewrite, query_is_grouped(query)};
	int64		limit = query_constant_limit(query);
	bool		has_few_rows = limit >= 0 && limit <= FEW_ROWS && !place.is_grouped;

	if (!checkExprHasSubLink((Node *) list_make2(query->targetList, query->havingQual)))
		return;
	rewrite->filtered = copy_input(rewrite);
	foreach_ptr(TargetEntry, entry, query->targetList)
	{
		/*
		 * Unless it is a sort key, a column is computed only for the rows
		 * within LIMIT.
		 */
		if (!has_few_rows || entry->ressortgroupref != 0)
			entry->expr = (Expr *) rewrite_expr((Node *) entry->expr, &place);
	}
	query->havingQual = rewrite_expr(query->havingQual, &place);
}

static void
rewrite_level(Rewrite *rewrite)
{
	Query	   *query = rewrite->level.query;

	/*
	 * After a concurrent update of a local row, a join would not look for its
	 * new key.
	 */
	if (!query->hasSubLinks || query->jointree->fromlist == NIL ||
		(query->commandType != CMD_SELECT &&
		 !((query->commandType == CMD_UPDATE || query->commandType == CMD_DELETE) &&
		   is_lake_foreign_table(rt_fetch(query->resultRelation, query->rtable)->relid))) ||
		evaluation_needs_input_order(&rewrite->level) || query_has_side_effects(query))
		return;
	rewrite->conjuncts = qual_conjuncts(query->jointree->quals);
	for (; rewrite->current < list_length(rewrite->conjuncts); rewrite->current++)
	{
		ListCell   *cell = list_nth_cell(rewrite->conjuncts, rewrite->current);

		lfirst(cell) = rewrite_conjunct(rewrite, lfirst(cell));
	}
	if (rewrite->conjuncts != NIL)
		query->jointree->quals = (Node *) make_ands_explicit(rewrite->conjuncts);
	if (query->commandType == CMD_SELECT)
		rewrite_output(rewrite);
}

/* Does a level pass on all rows of its only input? */
static bool
reads_all_rows(const Query *query)
{
	return !query->hasSubLinks && query->jointree->quals == NULL && query->havingQual == NULL &&
		list_length(query->jointree->fromlist) == 1 &&
		IsA(linitial(query->jointree->fromlist), RangeTblRef) && list_length(query->cteList) <= 1 &&
		(query->limitCount == NULL || query->sortClause != NIL);
}

/* Tree walker.  arg is the Rewrite of the enclosing level, if there is one. */
static bool
rewrite_levels(Node *node, void *arg)
{
	const Rewrite *parent = arg;
	Rewrite		rewrite = {{(Query *) node, parent != NULL ? &parent->level : NULL}};

	if (node == NULL || (IsA(node, CommonTableExpr) && ((CommonTableExpr *) node)->cterecursive))
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, rewrite_levels, arg);
	rewrite.depth = parent != NULL ? parent->depth + 1 : 0;
	if (rewrite.depth >= MAX_SUBQUERY_DEPTH || query_is_correlated((Query *) node))
		return false;
	rewrite.is_read_to_end = parent == NULL ||
		(parent->is_read_to_end && reads_all_rows(parent->level.query));
	rewrite_level(&rewrite);
	return query_tree_walker((Query *) node, rewrite_levels, &rewrite, QTW_IGNORE_JOINALIASES);
}

void
rewrite_sublinks(Query *statement)
{
	rewrite_levels((Node *) statement, NULL);
}
