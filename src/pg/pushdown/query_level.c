/*
 * Inspecting the queries that are rewritten.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "nodes/pathnodes.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/query_level.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* Each subquery of a long chain of CTEs would search all earlier ones. */
#define MAX_SEARCHED_CTES 64

/* The CTEs to which a search has found references, by the test that applied to the reference */
typedef struct SearchedCtes
{
	List	   *by_test;
	List	   *by_cte_test;
} SearchedCtes;

typedef struct Search
{
	const QueryLevel *level;
	LevelTest	test;
	LevelTest	cte_test;		/* replaces it in a CTE that is not inlined */
	SearchedCtes *searched;
} Search;

/* Returns the CTE of this name that is defined "up" levels above *level, and moves there. */
static CommonTableExpr *
find_cte(const QueryLevel **level, const char *name, Index up)
{
	ListCell   *cell;

	while (up-- > 0)
		*level = (*level)->parent;
	foreach(cell, (*level)->query->cteList)
	{
		if (strcmp(lfirst_node(CommonTableExpr, cell)->ctename, name) == 0)
			return lfirst(cell);
	}
	elog(ERROR, "could not find CTE \"%s\"", name);
}

/* This follows SS_process_ctes(). */
static bool
is_inlined(const CommonTableExpr *cte)
{
	return (cte->ctematerialized == CTEMaterializeNever ||
			(cte->ctematerialized == CTEMaterializeDefault && cte->cterefcount == 1)) &&
		!cte->cterecursive && castNode(Query, cte->ctequery)->commandType == CMD_SELECT &&
		!contain_volatile_functions(cte->ctequery);
}

static bool search_tree(Node *node, void *arg);

/*
 * Searches the CTE to which an entry refers, unless that has been done.  Exponentially many paths
 * can lead to it.
 */
static bool
search_cte(const Search *search, const RangeTblEntry *rte)
{
	Search		within = *search;
	CommonTableExpr *cte = find_cte(&within.level, rte->ctename, rte->ctelevelsup);
	List	  **searched = search->test == search->cte_test ? &search->searched->by_cte_test :
		&search->searched->by_test;

	if (list_member_ptr(*searched, cte))
		return false;
	if (list_length(*searched) >= MAX_SEARCHED_CTES)
		return true;
	*searched = lappend(*searched, cte);
	CHECK_FOR_INTERRUPTS();
	if (is_inlined(cte))
		return search_tree(cte->ctequery, &within);
	if (search->cte_test == NULL)
		return false;
	within.test = search->cte_test;
	return cte->cterecursive || search_tree(cte->ctequery, &within);
}

static bool
search_tree(Node *node, void *arg)
{
	const Search *search = arg;

	if (node == NULL)
		return false;
	if (search->test(node, search->level))
		return true;
	if (IsA(node, Query))
	{
		QueryLevel	level = {(Query *) node, search->level};
		Search		below = *search;

		below.level = &level;
		return query_tree_walker((Query *) node, search_tree, &below, QTW_EXAMINE_RTES_BEFORE |
								 QTW_IGNORE_JOINALIASES | QTW_IGNORE_CTE_SUBQUERIES);
	}
	if (!IsA(node, RangeTblEntry))
		return expression_tree_walker(node, search_tree, arg);
	return ((RangeTblEntry *) node)->rtekind == RTE_CTE &&
		search_cte(search, (RangeTblEntry *) node);
}

bool
level_contains_with_ctes(const QueryLevel *level, Node *node, LevelTest test, LevelTest cte_test)
{
	SearchedCtes searched = {NIL, NIL};
	Search		search = {level, test, cte_test, &searched};
	bool		is_found;

	CHECK_FOR_INTERRUPTS();
	is_found = search_tree(node, &search);
	list_free(searched.by_test);
	list_free(searched.by_cte_test);
	return is_found;
}

bool
level_contains(const QueryLevel *level, Node *node, LevelTest test)
{
	return level_contains_with_ctes(level, node, test, NULL);
}

static bool
is_lake_entry(const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_RELATION)
		return false;
	if (rte->relkind == RELKIND_PARTITIONED_TABLE)
		return has_lake_partition(rte->relid);
	return rte->relkind == RELKIND_FOREIGN_TABLE && is_lake_foreign_table(rte->relid);
}

static bool
find_lake_table(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
		return is_lake_entry((RangeTblEntry *) node);
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, find_lake_table, arg,
								 QTW_EXAMINE_RTES_BEFORE | QTW_IGNORE_JOINALIASES);
	return expression_tree_walker(node, find_lake_table, arg);
}

bool
rewrite_reads_lake(Node *node)
{
	return find_lake_table(node, NULL);
}

static bool
is_unindexed_table(Node *node, const QueryLevel *level)
{
	const RangeTblEntry *rte = (RangeTblEntry *) node;

	if (!IsA(node, RangeTblEntry))
		return false;
	if (rte->rtekind == RTE_CTE)
		return !is_inlined(find_cte(&level, rte->ctename, rte->ctelevelsup));
	return rewrite_reads_lake(node);
}

bool
level_lacks_indexes(const QueryLevel *level, Query *subquery)
{
	return level_contains(level, (Node *) subquery, is_unindexed_table);
}

static bool
is_lake_table(Node *node, const QueryLevel *level)
{
	return IsA(node, RangeTblEntry) && is_lake_entry((RangeTblEntry *) node);
}

bool
level_reads_lake(const QueryLevel *level, RangeTblEntry *rte)
{
	Node	   *item = rte->rtekind == RTE_SUBQUERY ? (Node *) rte->subquery : (Node *) rte;

	return level_contains(level, item, is_lake_table);
}

static bool
returns_ordered_rows(const QueryLevel *parent, Query *query)
{
	QueryLevel	level = {query, parent};

	check_stack_depth();
	return query->sortClause != NIL ||
		(!query->hasAggs && query->groupClause == NIL && level_has_ordered_input(&level));
}

/* Might a lateral item return several rows in a chosen order, as unnest() does? */
static bool
has_ordered_matches(const QueryLevel *level, const RangeTblEntry *rte)
{
	Query	   *query = rte->subquery;

	if (rte->rtekind != RTE_SUBQUERY)
		return true;
	if (query->setOperations == NULL && query->jointree->fromlist == NIL)
		return query->hasTargetSRFs;
	return query_constant_limit(query) != 1 && returns_ordered_rows(level, query);
}

bool
level_has_ordered_input(const QueryLevel *level)
{
	Node	   *item = level->query->setOperations;
	const RangeTblEntry *rte;
	const CommonTableExpr *cte;

	foreach_ptr(const RangeTblEntry, other, level->query->rtable)
	{
		if (other->lateral && has_ordered_matches(level, other))
			return true;
	}
	if (item == NULL)
		item = (Node *) level->query->jointree;
	while (!IsA(item, RangeTblRef))
	{
		if (IsA(item, FromExpr) && ((FromExpr *) item)->fromlist == NIL)
			return true;
		item = IsA(item, FromExpr) ? linitial(((FromExpr *) item)->fromlist) :
			IsA(item, JoinExpr) ? ((JoinExpr *) item)->larg : ((SetOperationStmt *) item)->larg;
	}
	rte = rt_fetch(((RangeTblRef *) item)->rtindex, level->query->rtable);
	if (rte->rtekind == RTE_SUBQUERY)
		return returns_ordered_rows(level, rte->subquery);
	if (rte->rtekind != RTE_CTE)
		return rte->rtekind != RTE_RELATION;
	cte = find_cte(&level, rte->ctename, rte->ctelevelsup);
	return cte->cterecursive || returns_ordered_rows(level, (Query *) cte->ctequery);
}

int
node_levels_up(const Node *node)
{
	switch (nodeTag(node))
	{
		case T_Var:
			return ((const Var *) node)->varlevelsup;
		case T_PlaceHolderVar:
			return ((const PlaceHolderVar *) node)->phlevelsup;
		case T_Aggref:
			return ((const Aggref *) node)->agglevelsup;
		case T_GroupingFunc:
			return ((const GroupingFunc *) node)->agglevelsup;
		default:
			return -1;
	}
}

/* Tree walker.  arg points to the number of queries that have been entered. */
static bool
find_outer_reference(Node *node, void *arg)
{
	Index		nesting = *(Index *) arg;

	if (node == NULL)
		return false;
	if (node_levels_up(node) >= (int) nesting)
		return true;
	if (!IsA(node, Query))
		return expression_tree_walker(node, find_outer_reference, arg);
	nesting++;
	return query_tree_walker((Query *) node, find_outer_reference, &nesting, 0);
}

bool
query_is_correlated(Query *query)
{
	Index		nesting = 0;

	return find_outer_reference((Node *) query, &nesting);
}

bool
expression_is_correlated(Node *expr)
{
	Index		nesting = 1;

	return find_outer_reference(expr, &nesting);
}

bool
query_is_grouped(const Query *query)
{
	return query->hasAggs || query->groupClause != NIL || query->groupingSets != NIL ||
		query->havingQual != NULL;
}

Node *
expression_strip_base_casts(Node *expr)
{
	while (IsA(expr, RelabelType))
	{
		Node	   *argument = (Node *) ((RelabelType *) expr)->arg;
		Oid			source = getBaseType(exprType(argument));
		Oid			target = exprType(expr);

		if ((source != target && !(source == VARCHAROID && target == TEXTOID)) ||
			exprCollation(argument) != exprCollation(expr))
			break;
		expr = argument;
	}
	return expr;
}

/* Is one operand the column, and the other a value of an outer level? */
static bool
pairs_with_outer_value(Node *column, Node *operand, Node *other)
{
	return equal(expression_strip_base_casts(operand), expression_strip_base_casts(column)) &&
		node_levels_up(expression_strip_base_casts(other)) > 0;
}

/* Does WHERE require a grouping column to equal an outer value, as in Django's subqueries? */
static bool
is_fixed_by_key(const Query *subquery, SortGroupClause *group)
{
	Node	   *column = get_sortgroupclause_expr(group, subquery->targetList);

	column = compat_flatten_group_exprs(subquery, column);
	foreach_ptr(const OpExpr, test, qual_conjuncts(subquery->jointree->quals))
	{
		if (!IsA(test, OpExpr) || !equality_ops_are_compatible(test->opno, group->eqop) ||
			!op_hashjoinable(test->opno, exprType(column)) ||
			test->inputcollid != exprCollation(column))
			continue;
		if (pairs_with_outer_value(column, linitial(test->args), lsecond(test->args)) ||
			pairs_with_outer_value(column, lsecond(test->args), linitial(test->args)))
			return true;
	}
	return false;
}

bool
query_has_one_group(const Query *subquery)
{
	foreach_ptr(SortGroupClause, group, subquery->groupClause)
	{
		if (!is_fixed_by_key(subquery, group))
			return false;
	}
	return query_is_grouped(subquery);
}

bool
query_is_simple(const Query *query)
{
	return !query_is_grouped(query) && !query->hasWindowFuncs && !query->hasTargetSRFs &&
		query->setOperations == NULL && query->cteList == NIL && query->sortClause == NIL &&
		query->distinctClause == NIL && query->limitCount == NULL && query->limitOffset == NULL;
}

/* This follows convert_EXISTS_sublink_to_join(). */
bool
query_is_joinable_exists(const Query *query)
{
	Query		tables = *query;

	tables.jointree = makeFromExpr(query->jointree->fromlist, NULL);
	tables.targetList = NIL;
	return !query->hasAggs && query->havingQual == NULL && query->groupingSets == NIL &&
		!query->hasWindowFuncs && !query->hasTargetSRFs && query->setOperations == NULL &&
		query->cteList == NIL && query->limitOffset == NULL &&
		(query->limitCount == NULL || query_constant_limit(query) > 0) &&
		!query_is_correlated(&tables);
}

static bool
find_row_mark(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, find_row_mark, arg);
	return ((Query *) node)->rowMarks != NIL ||
		query_tree_walker((Query *) node, find_row_mark, arg, QTW_IGNORE_JOINALIASES);
}

bool
query_has_side_effects(Query *query)
{
	return contain_volatile_functions((Node *) query) || find_row_mark((Node *) query, NULL);
}

int64
query_constant_limit(const Query *query)
{
	const Const *count = (Const *) eval_const_expressions(NULL, query->limitCount);

	return count != NULL && IsA(count, Const) && !count->constisnull &&
		query->limitOption != LIMIT_OPTION_WITH_TIES ? DatumGetInt64(count->constvalue) : -1;
}

Node *
qual_outer_operand(Node *qual)
{
	const OpExpr *test = (OpExpr *) qual;

	if (!IsA(test, OpExpr) || list_length(test->args) != 2 || checkExprHasSubLink(qual) ||
		!op_hashjoinable(test->opno, exprType(linitial(test->args))))
		return NULL;
	for (int side = 0; side < 2; side++)
	{
		Node	   *operand = list_nth(test->args, side);

		if (expression_is_correlated(operand) && !contain_vars_of_level(operand, 0) &&
			!expression_is_correlated(list_nth(test->args, 1 - side)))
			return operand;
	}
	return NULL;
}

List *
qual_conjuncts(Node *qual)
{
	List	   *result = NIL;
	ListCell   *cell;

	check_stack_depth();
	if (!is_andclause(qual))
		return qual == NULL ? NIL : list_make1(qual);
	foreach(cell, ((BoolExpr *) qual)->args)
		result = list_concat(result, qual_conjuncts(lfirst(cell)));
	return result;
}
