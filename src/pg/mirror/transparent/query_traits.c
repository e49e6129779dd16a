/*
 * What keeps a part of a statement from being evaluated a second time, before the statement.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_class.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"

#include "pg/mirror/transparent/query_traits.h"
#include "pg/util/compat.h"

typedef struct TraitWalk
{
	QueryTraits traits;
	Index		depth;			/* of the node, below the level that was given */
	const List *policies;		/* of the last range table entry */
} TraitWalk;

static bool
is_volatile(Oid function, void *arg)
{
	return func_volatile(function) == PROVOLATILE_VOLATILE;
}

/* Adds the traits of a range table entry, and notes its policies so that the walk skips them. */
static void
note_entry(TraitWalk *walk, const RangeTblEntry *rte)
{
	walk->policies = rte->securityQuals;
	if (rte->rtekind == RTE_CTE && rte->ctelevelsup >= walk->depth)
	{
		walk->traits.uses_cte = true;

		/*
		 * Inside a recursive query, its work table changes like an outer
		 * value.
		 */
		walk->traits.uses_outer_level |= rte->self_reference && rte->ctelevelsup > walk->depth;
	}

	/* TABLESAMPLE is random, but on a foreign table it selects a version. */
	walk->traits.has_effects |= rte->tablesample != NULL && rte->relkind != RELKIND_FOREIGN_TABLE;
}

/* Tree walker: adds the traits of a node to the TraitWalk arg. */
static bool
find_traits(Node *node, void *arg)
{
	TraitWalk  *walk = arg;
	QueryTraits *traits = &walk->traits;

	if (node == NULL || node == (const Node *) walk->policies)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		note_entry(walk, (RangeTblEntry *) node);
		return false;
	}
	if (IsA(node, Query))
	{
		Query	   *query = (Query *) node;

		traits->has_effects |= query->hasForUpdate || query->commandType != CMD_SELECT;
		traits->has_limit |= query->limitCount != NULL || query->limitOffset != NULL ||
			query->hasDistinctOn;
		walk->depth++;
		query_tree_walker(query, find_traits, walk, QTW_EXAMINE_RTES_BEFORE);
		walk->depth--;
		return false;
	}
	if (IsA(node, Var))
	{
		traits->uses_own_level |= ((Var *) node)->varlevelsup == walk->depth;
		traits->uses_outer_level |= ((Var *) node)->varlevelsup > walk->depth;
	}
	traits->has_effects |= IsA(node, NextValueExpr) ||
		check_functions_in_node(node, is_volatile, NULL);
	return expression_tree_walker(node, find_traits, walk);
}

QueryTraits
query_traits(Node *node)
{
	TraitWalk	walk = {0};

	if (node != NULL && IsA(node, RangeTblEntry))
		range_table_entry_walker((RangeTblEntry *) node, find_traits, &walk,
								 QTW_EXAMINE_RTES_BEFORE);
	else
		find_traits(node, &walk);
	return walk.traits;
}

List *
query_conjuncts(Node *qual)
{
	List	   *parts = NIL;

	if (qual == NULL || !is_andclause(qual))
		return qual == NULL ? NIL : list_make1(qual);
	foreach_ptr(Node, part, ((BoolExpr *) qual)->args)
		parts = list_concat(parts, query_conjuncts(part));
	return parts;
}

typedef struct CtidWalk
{
	Index		rtindex;
	Index		depth;
} CtidWalk;

/*
 * Tree walker: returns true if the entry's ctid is used other than as an operand of "=".  arg is a
 * CtidWalk.
 */
static bool
find_ctid(Node *node, void *arg)
{
	CtidWalk   *walk = arg;
	List	   *operands = NIL;

	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_ctid,
								 (&(CtidWalk) {walk->rtindex, walk->depth + 1}), 0);
	if (IsA(node, Var))
		return ((Var *) node)->varno == walk->rtindex &&
			((Var *) node)->varlevelsup == walk->depth &&
			((Var *) node)->varattno == SelfItemPointerAttributeNumber;
	if (IsA(node, OpExpr) && ((OpExpr *) node)->opno == TIDEqualOperator)
		operands = ((OpExpr *) node)->args;
	if (IsA(node, ScalarArrayOpExpr) && ((ScalarArrayOpExpr *) node)->opno == TIDEqualOperator)
		operands = ((ScalarArrayOpExpr *) node)->args;
	foreach_ptr(Node, operand, operands)
	{
		if (!IsA(operand, Var) && find_ctid(operand, walk))
			return true;
	}
	return operands == NIL && expression_tree_walker(node, find_ctid, walk);
}

bool
query_only_equates_ctid(Query *query, Index rtindex)
{
	return !query_tree_walker(query, find_ctid, &(CtidWalk) {rtindex}, 0);
}

typedef struct CteWalk
{
	Index		depth;			/* number of query levels around the node */
	int			levels;
} CteWalk;

/* Tree walker: adds walk->levels to each reference to an outer CTE.  arg is a CteWalk. */
static bool
lower_references(Node *node, void *arg)
{
	CteWalk    *walk = arg;

	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		RangeTblEntry *rte = (RangeTblEntry *) node;

		/* The outermost level has left its own CTEs behind. */
		if (rte->rtekind == RTE_CTE && rte->ctelevelsup + 1 >= walk->depth)
			rte->ctelevelsup += walk->levels;
		return false;
	}
	if (!IsA(node, Query))
		return expression_tree_walker(node, lower_references, walk);
	walk->depth++;
	query_tree_walker((Query *) node, lower_references, walk, QTW_EXAMINE_RTES_BEFORE);
	walk->depth--;
	return false;
}

void
query_lower_cte_references(Query *query, int levels)
{
	Assert(query->cteList == NIL);
	lower_references((Node *) query, &(CteWalk) {0, levels});
}
