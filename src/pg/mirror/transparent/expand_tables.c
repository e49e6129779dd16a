/*
 * Finding the transparent tables of a statement, before it is planned.
 *
 * Views, rules and policies have been expanded by then.  But the planner itself inlines SQL
 * functions in FROM, where no hook sees them.  So a function that reads a transparent table is
 * inlined here.  The planner may inline no function that could not be, as it otherwise might once
 * it has simplified the arguments.
 */
#include "postgres.h"

#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "optimizer/cost.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_access.h"
#include "pg/mirror/transparent/early_validation.h"
#include "pg/mirror/transparent/expand_tables.h"
#include "pg/mirror/transparent/source_limit.h"
#include "pg/mirror/transparent/upsert_recall.h"
#include "pg/mirror/transparent/write_check.h"
#include "pg/mirror/transparent/written_tables.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"
#include "pg/util/user_code.h"

typedef struct ExpandWalk
{
	Expansion	result;
	List	   *outer;			/* the Querys around the current node */
	List	   *functions;		/* the OIDs of those that are being inlined */
	int			tables;			/* transparent ones seen so far */
} ExpandWalk;

static bool expand_node(Node *node, void *arg);

/* Returns the set-returning SQL function that an entry calls, or InvalidOid. */
static Oid
sql_function_of(const RangeTblEntry *rte)
{
	const FuncExpr *call;
	Oid			language;

	if (rte->rtekind != RTE_FUNCTION || list_length(rte->functions) != 1)
		return InvalidOid;
	call = (const FuncExpr *) linitial_node(RangeTblFunction, rte->functions)->funcexpr;
	if (!IsA(call, FuncExpr) || !call->funcretset)
		return InvalidOid;
	language = GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(call->funcid));
	return language == SQLlanguageId ? call->funcid : InvalidOid;
}

/*
 * Returns a copy of an entry's only function, with its arguments in order and its defaults filled
 * in.  They are not simplified, since the call may be in a branch that never runs.
 */
static List *
with_all_arguments(const List *functions)
{
	RangeTblFunction *copy = copyObjectImpl(linitial(functions));
	FuncExpr   *call = (FuncExpr *) copy->funcexpr;

	call->args = expand_function_arguments(call->args, false, call->funcresulttype,
										   system_cached_row(PROCOID, call->funcid));
	return list_make1(copy);
}

/*
 * Inlines an SQL function in FROM, as preprocess_function_rtes() would, if its body has a
 * transparent table.  A function that cannot be inlined is recorded as declined.
 */
static void
expand_function(ExpandWalk *walk, Query *query, RangeTblEntry *rte)
{
	PlannerInfo root = {.type = T_PlannerInfo, .parse = query};
	RangeTblEntry call = *rte;
	int			tables_before = walk->tables;
	Oid			function = sql_function_of(rte);
	Query	   *body;

	if (walk->result.inlined == NULL)
		walk->result.inlined = makeNode(PlannerGlobal);
	root.glob = walk->result.inlined;
	call.functions = with_all_arguments(rte->functions);
	body = list_member_oid(walk->functions, function) ? NULL : compat_inline_function(&root, &call);
	if (body == NULL)
	{
		walk->result.declined = lappend_oid(walk->result.declined, function);
		return;
	}
	walk->functions = lappend_oid(walk->functions, function);
	expand_node((Node *) body, walk);
	walk->functions = list_delete_last(walk->functions);
	if (walk->tables == tables_before)
		return;

	/* The functions stay, since they give the type of the whole row. */
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = body;
	rte->functions = call.functions;
}

/*
 * Replaces the transparent tables that a query level reads, and adds checks for those that it
 * changes.  Its subqueries come first, so that a check copies them in their final form.
 */
static void
expand_query(ExpandWalk *walk, Query *query)
{
	int			own_tables = 0;
	bool		returns_ctid = false;

	check_stack_depth();
	walk->outer = lappend(walk->outer, query);
	query_tree_walker(query, expand_node, walk, QTW_IGNORE_JOINALIASES);
	foreach_node(RangeTblEntry, rte, query->rtable)
	{
		if (OidIsValid(sql_function_of(rte)))
			expand_function(walk, query, rte);
		if (rte->rtekind == RTE_RELATION && rte->enrname == NULL)
			transparency_check_attached(rte->relid, query->commandType == CMD_INSERT);
		own_tables += tier_union_mirror(rte) != NULL;
	}
	walk->outer = list_delete_last(walk->outer);
	walk->tables += own_tables;
	if (own_tables > 0)
	{
		returns_ctid = lock_rows_chosen_by_ctid(query, walk->outer);
		if (source_limit_add_cutoff(query) && walk->outer == NIL)
			walk->result.is_page = true;
		replace_read_tables(query);
	}
	upsert_recall_add(query);
	if (walk->tables > 0)
		walk->result.has_checks |= write_checks_add(query, walk->outer, returns_ctid);
}

/* Tree walker: calls expand_query() for each Query.  arg is an ExpandWalk. */
static bool
expand_node(Node *node, void *arg)
{
	if (node == NULL || !IsA(node, Query))
		return expression_tree_walker(node, expand_node, arg);
	expand_query(arg, (Query *) node);
	return false;
}

Expansion
expand_transparent_tables(Query *statement)
{
	ExpandWalk	walk = {0};

	if (!transparency_is_in_use())
		return (Expansion) {.is_skipped = true};
	early_validation_skip(statement);
	walk.result.is_plain_dump = dump_access_admits_query(statement);
	walk.result.copied_table = dump_access_copied_table(statement);
	expand_node((Node *) statement, &walk);
	return walk.result;
}

/* The functions that the statements which are being planned must not inline */
static List *declined_functions = NIL;

bool
expansion_forbids_inlining(Oid function)
{
	return list_member_oid(declined_functions, function);
}

/* Calls the planner, with the state that an expansion needs. */
static PlannedStmt *
plan_expanded(const Expansion *expansion, planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	List	   *outer = declined_functions;
	List	   *hidden = OidIsValid(expansion->copied_table) ?
		user_code_hide(expansion->copied_table) : NIL;
	int			restrictions = dump_access_begin(expansion->is_plain_dump);
	PlannedStmt *volatile plan;

	/* plan_query() restores this setting. */
	if (hidden != NIL)
		constraint_exclusion = CONSTRAINT_EXCLUSION_OFF;
	PG_TRY();
	{
		declined_functions = expansion->declined;
		plan = planner(COMPAT_PLANNER_ARGUMENTS);
	}
	PG_FINALLY();
	{
		declined_functions = outer;
		dump_access_end(restrictions);
		user_code_reveal(hidden);
	}
	PG_END_TRY();
	return plan;
}

PlannedStmt *
expansion_plan(const Expansion *expansion, planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	bool		needs_state = expansion->declined != NIL || expansion->is_plain_dump ||
		OidIsValid(expansion->copied_table);
	PlannedStmt *plan = needs_state ? plan_expanded(expansion, planner, COMPAT_PLANNER_ARGUMENTS) :
		planner(COMPAT_PLANNER_ARGUMENTS);

	/*
	 * Do not keep the plan if the planner has waited for a table to become
	 * transparent.
	 */
	if (expansion->is_skipped && transparency_is_in_use())
		plan->transientPlan = true;
	if (expansion->inlined != NULL)
	{
		plan->invalItems = list_concat(plan->invalItems, expansion->inlined->invalItems);
		plan->dependsOnRole |= expansion->inlined->dependsOnRole;
	}
	return plan;
}
