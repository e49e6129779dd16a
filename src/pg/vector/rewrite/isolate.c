/*
 * Preparing the correlated subqueries of a statement for decorrelation.
 *
 * The planner keeps no text of a subquery in an expression.  So each is moved into the FROM clause
 * of a trivial query, where lookup_path.c finds it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "nodes/nodeFuncs.h"

#include "pg/util/compat.h"
#include "pg/vector/rewrite/decorrelate.h"
#include "pg/vector/rewrite/isolate.h"
#include "pg/vector/rewrite/subquery_build.h"

typedef struct Isolation
{
	QueryLevel	level;
	List	   *joined;			/* its SubLinks that the planner makes joins
								 * of */
} Isolation;

/* Appends the EXISTS and NOT EXISTS in a join tree that will become joins. */
static List *
find_joined_sublinks(List *links, const Node *item)
{
	Node	   *quals = NULL;

	check_stack_depth();
	if (IsA(item, JoinExpr))
	{
		links = find_joined_sublinks(links, ((JoinExpr *) item)->larg);
		links = find_joined_sublinks(links, ((JoinExpr *) item)->rarg);
		quals = ((JoinExpr *) item)->quals;
	}
	else if (IsA(item, FromExpr))
	{
		foreach_ptr(const Node, member, ((FromExpr *) item)->fromlist)
			links = find_joined_sublinks(links, member);
		quals = ((FromExpr *) item)->quals;
	}
	foreach_ptr(Node, qual, qual_conjuncts(quals))
	{
		Node	   *test = is_notclause(qual) ? (Node *) get_notclausearg(qual) : qual;
		SubLink    *link = (SubLink *) test;

		if (IsA(link, SubLink) && link->subLinkType == EXISTS_SUBLINK &&
			query_is_joinable_exists((Query *) link->subselect))
			links = lappend(links, link);
	}
	return links;
}

/*
 * Does an EXISTS depend on the hashed subplan of convert_EXISTS_to_ANY(), which isolating it
 * prevents?  A key that is not prefetched costs a whole scan, unless the rescan cache can find it
 * in the columns of a single table.
 */
static bool
needs_hashed_subplan(const Query *subquery)
{
	bool		is_searchable = list_length(subquery->rtable) == 1 &&
		linitial_node(RangeTblEntry, subquery->rtable)->rtekind == RTE_RELATION;

	foreach_ptr(OpExpr, test, qual_conjuncts(subquery->jointree->quals))
	{
		Node	   *outer = qual_outer_operand((Node *) test);
		Node	   *inner;

		if (!expression_is_correlated((Node *) test))
			continue;
		if (outer == NULL)
			return false;
		inner = list_nth(test->args, outer == linitial(test->args));
		if (IsA(inner, RelabelType))
			inner = (Node *) ((RelabelType *) inner)->arg;
		is_searchable &= IsA(inner, Var);
	}
	return !is_searchable && query_is_joinable_exists(subquery);
}

/*
 * As the planner does for EXISTS, drops whatever does not affect whether there is a row.  Returns
 * NULL if the ordinary plan is better: it may be hashed, or stop at the first of many rows.
 */
static Query *
simplify_exists(Query *subquery)
{
	if (subquery->hasAggs || subquery->havingQual != NULL)
		return subquery;
	if (query_is_grouped(subquery) || subquery->hasWindowFuncs || subquery->hasTargetSRFs ||
		subquery->setOperations != NULL || subquery->limitOffset != NULL ||
		(subquery->limitCount != NULL && query_constant_limit(subquery) < 1) ||
		needs_hashed_subplan(subquery))
		return NULL;
	subquery = copyObject(subquery);
	subquery->targetList = subquery->sortClause = subquery->distinctClause = NIL;
	subquery->windowClause = NIL;
	subquery->hasDistinctOn = false;
	subquery->limitCount = make_bigint(1);
	subquery->limitOption = LIMIT_OPTION_COUNT;
	return subquery;
}

/* Replaces *subquery and returns true, if it can be decorrelated. */
static bool
isolate(const QueryLevel *parent, Query **subquery, bool is_exists)
{
	Query	   *query = is_exists ? simplify_exists(*subquery) : *subquery;

	if (query == NULL || !query_is_correlated(query) ||
		!decorrelate_is_possible(&(QueryLevel) {query, parent}))
		return false;
	if (query_is_simple(query))
		subquery_add_fence(query);
	*subquery = subquery_wrap(query, "subquery");
	return true;
}

/* Returns true if nothing within the link's subquery is left to do. */
static bool
isolate_sublink(const QueryLevel *parent, SubLink *link)
{
	Query	   *query = (Query *) link->subselect;

	/*
	 * These stop at the first row that decides, which is often one of very
	 * many.
	 */
	if ((link->subLinkType == ANY_SUBLINK || link->subLinkType == ALL_SUBLINK) &&
		query->limitCount == NULL && !query_is_grouped(query))
		return false;
	if (query->setOperations == NULL)
		return isolate(parent, (Query **) &link->subselect, link->subLinkType == EXISTS_SUBLINK);
	foreach_ptr(RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind == RTE_SUBQUERY)
			isolate(&(QueryLevel) {query, parent}, &rte->subquery, false);
	}
	return false;
}

/* Tree walker.  arg is the Isolation of the enclosing level, if there is one. */
static bool
isolate_below(Node *node, void *arg)
{
	const Isolation *parent = arg;
	Isolation	self = {{(Query *) node, parent != NULL ? &parent->level : NULL}};

	if (node == NULL || (IsA(node, CommonTableExpr) && ((CommonTableExpr *) node)->cterecursive))
		return false;
	if (IsA(node, SubLink) && !list_member_ptr(parent->joined, node) &&
		isolate_sublink(&parent->level, (SubLink *) node))
		return isolate_below(((SubLink *) node)->testexpr, arg);
	if (!IsA(node, Query))
		return expression_tree_walker(node, isolate_below, arg);
	self.joined = find_joined_sublinks(NIL, (Node *) self.level.query->jointree);
	return query_tree_walker(self.level.query, isolate_below, &self, QTW_IGNORE_JOINALIASES);
}

void
isolate_subqueries(Query *statement)
{
	isolate_below((Node *) statement, NULL);
}
