/*
 * Moves the selection of struct members from a query's target list to the scan.
 *
 * A scan normally outputs only Vars, so "sum((attrs).qty)" would make it build
 * the whole struct.  It also outputs the placeholders that can be evaluated on
 * its relation alone, so we wrap each selection in one.  The nodes above the
 * scan then see a plain Var, and member_columns.c does the rest.
 *
 * build_simple_rel_hook runs just before the planner determines the columns
 * that each relation must output.
 */
#include "postgres.h"

#include "nodes/nodeFuncs.h"
#include "optimizer/placeholder.h"
#include "parser/parsetree.h"

#include "pg/planner/changelog_query.h"
#include "pg/planner/member_placeholders.h"
#include "pg/planner/plan.h"
#include "pg/planner/rel_info.h"
#include "pg/pushdown/struct_member.h"
#include "pg/util/compat.h"

typedef struct Wrapping
{
	PlannerInfo *root;
	RelOptInfo *rel;
	Oid			relid;
	List	   *placeholders;	/* those created so far */
} Wrapping;

/* Equal expressions must get equal placeholders, for GROUP BY. */
static Node *
wrap_member(Wrapping *wrapping, Node *member)
{
	Node	   *expr = copyObject(member);
	PlaceHolderVar *result = NULL;
	MemberPath	path;
	Relids		outer_joins;
	ListCell   *cell;

	(void) member_path_match(expr, wrapping->rel->relid, &path);
	outer_joins = compat_take_nulling_rels(path.column);
	foreach(cell, wrapping->placeholders)
	{
		if (equal(lfirst_node(PlaceHolderVar, cell)->phexpr, expr))
			result = lfirst(cell);
	}
	if (result == NULL)
	{
		result = make_placeholder_expr(wrapping->root, (Expr *) expr,
									   bms_make_singleton(wrapping->rel->relid));
		wrapping->placeholders = lappend(wrapping->placeholders, result);
	}
	result = copyObject(result);
	compat_set_nulling_rels(result, outer_joins);
	return (Node *) result;
}

/* Tree mutator.  arg is a Wrapping. */
static Node *
wrap_members(Node *node, void *arg)
{
	Wrapping   *wrapping = arg;
	MemberPath	path;

	/* The planner has other copies of placeholders, which must remain equal. */
	if (node == NULL || IsA(node, PlaceHolderVar))
		return node;
	/* It also has pointers to the Aggrefs. */
	if (IsA(node, Aggref))
	{
		Aggref	   *aggregate = (Aggref *) node;

		aggregate->args = (List *) wrap_members((Node *) aggregate->args, arg);
		aggregate->aggfilter = (Expr *) wrap_members((Node *) aggregate->aggfilter, arg);
		return node;
	}
	if (member_path_match(node, wrapping->rel->relid, &path) &&
		member_path_is_column(plan_open(wrapping->root, wrapping->rel, wrapping->relid)->relation,
							  &path))
		return wrap_member(wrapping, node);
	return expression_tree_mutator(node, wrap_members, arg);
}

/*
 * Window functions have been collected by now, and grouping sets replace
 * columns with NULL above the scan, so such queries are left alone.
 */
static bool
may_wrap(const PlannerInfo *root, const RelOptInfo *rel)
{
	const Query *query = root->parse;
	Expr	   *from;
	Expr	   *to;

	return (query->commandType == CMD_SELECT || query->commandType == CMD_INSERT) &&
		root->rowMarks == NIL && !query->hasWindowFuncs && query->groupingSets == NIL &&
		rel->reloptkind == RELOPT_BASEREL &&
		!changelog_bounds(planner_rt_fetch(rel->relid, root), &from, &to);
}

void
member_placeholders_add(PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel)
{
	Wrapping	wrapping = {root, rel, relid};

	if (is_parent || !plan_is_lake_rel(rel) || !may_wrap(root, rel))
		return;
	foreach_ptr(TargetEntry, entry, root->processed_tlist)
		entry->expr = (Expr *) wrap_members((Node *) entry->expr, &wrapping);
	root->parse->havingQual = wrap_members(root->parse->havingQual, &wrapping);
}
