/*
 * Finding the transparent tables of a statement, before it is planned.
 *
 * Views, rules and policies have been expanded by then.  But the planner itself inlines SQL
 * functions in FROM, where no hook sees them.  So a function that reads a transparent table is
 * inlined here.
 */
#include "postgres.h"

#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/optimizer.h"
#include "replication/walsender.h"
#include "utils/syscache.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/expand_tables.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/mirror/transparent/write_check.h"
#include "pg/mirror/transparent/written_tables.h"
#include "pg/util/compat.h"

typedef struct ExpandWalk
{
	Expansion	result;
	ParamListInfo parameters;
	List	   *outer;			/* the Querys around the current node */
	int			tables;			/* transparent ones seen so far */
} ExpandWalk;

static bool expand_node(Node *node, void *arg);

static bool
calls_sql_function(const RangeTblEntry *rte)
{
	const FuncExpr *call;

	if (rte->rtekind != RTE_FUNCTION || list_length(rte->functions) != 1)
		return false;
	call = (const FuncExpr *) linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	return IsA(call, FuncExpr) && call->funcretset &&
		GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang,
						ObjectIdGetDatum(call->funcid)) == SQLlanguageId;
}

/* Does what preprocess_function_rtes() would, if the function's body has a transparent table. */
static void
expand_function(ExpandWalk *walk, Query *query, RangeTblEntry *rte)
{
	PlannerInfo root = {.type = T_PlannerInfo, .parse = query};
	RangeTblEntry call = *rte;
	int			tables_before = walk->tables;
	Query	   *body;

	if (walk->result.inlined == NULL)
	{
		walk->result.inlined = makeNode(PlannerGlobal);
		walk->result.inlined->boundParams = walk->parameters;
	}
	root.glob = walk->result.inlined;
	call.functions = (List *) eval_const_expressions(&root, (Node *) rte->functions);
	body = compat_inline_function(&root, &call);
	if (body == NULL)
		return;
	expand_node((Node *) body, walk);
	if (walk->tables == tables_before)
		return;
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = body;
	rte->functions = NIL;
}

/* Tree walker that works from the bottom up, so that a check copies finished subqueries. */
static bool
expand_node(Node *node, void *arg)
{
	ExpandWalk *walk = arg;
	Query	   *query = (Query *) node;
	int			own_tables = 0;

	if (node == NULL || !IsA(node, Query))
		return expression_tree_walker(node, expand_node, walk);
	check_stack_depth();
	walk->outer = lappend(walk->outer, query);
	query_tree_walker(query, expand_node, walk, QTW_IGNORE_JOINALIASES);
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (calls_sql_function(rte))
			expand_function(walk, query, rte);
		own_tables += tier_union_mirror(rte) != NULL;
	}
	walk->outer = list_delete_last(walk->outer);
	walk->tables += own_tables;
	if (own_tables > 0)
		replace_read_tables(query);
	if (walk->tables > 0)
		walk->result.has_checks |= write_checks_add(query, walk->outer);
	return false;
}

static bool
starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/*
 * Is this a query by which the server checks a foreign key or carries out its action?  It names a
 * partitioned table without ONLY.  The triggers that an action fires run in the same security
 * context, so only the text tells their queries apart.
 */
static bool
is_constraint_query(const char *text)
{
	if (text == NULL)
		return false;
	if (starts_with(text, "SELECT fk.\""))
		return strstr(text, " pk ON ( pk.\"") != NULL;
	return InNoForceRLSOperation() && strstr(text, " WHERE ") != NULL &&
		strstr(text, " OPERATOR(") != NULL &&
		(starts_with(text, "SELECT 1 FROM ") || starts_with(text, "UPDATE ") ||
		 starts_with(text, "DELETE FROM "));
}

Expansion
expand_transparent_tables(Query *statement, const char *text, ParamListInfo parameters)
{
	ExpandWalk	walk = {.parameters = parameters};

	walk.result.is_skipped = !transparency_is_in_use();

	/*
	 * The initial copy of a subscription must agree with the changes that
	 * follow.
	 */
	if (!walk.result.is_skipped && !am_walsender && !is_constraint_query(text))
		expand_node((Node *) statement, &walk);
	return walk.result;
}

void
expansion_finish(const Expansion *expansion, PlannedStmt *plan)
{
	/*
	 * The planner may have waited for a table of an inlined function to
	 * become transparent.
	 */
	if (expansion->is_skipped && transparency_is_in_use())
		plan->transientPlan = true;
	if (expansion->inlined == NULL)
		return;
	plan->invalItems = list_concat(plan->invalItems, expansion->inlined->invalItems);
	plan->dependsOnRole |= expansion->inlined->dependsOnRole;
}
