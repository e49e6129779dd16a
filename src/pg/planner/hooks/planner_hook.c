/*
 * Finds the calls of lake.at and lake.changes in FROM and has them converted.
 *
 * The planner hook sees the complete query, so it checks privileges even in
 * parts that the planner goes on to discard.  But it cannot see the query
 * that loads the library, nor the bodies of SQL functions that the planner
 * inlines.  The support function of the two functions converts those calls,
 * and the calls in row-level security policies.
 */
#include "postgres.h"

#include "access/table.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "nodes/supportnodes.h"
#include "optimizer/cost.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/config/guc.h"
#include "pg/pending/open_relation.h"
#include "pg/planner/changelog_query.h"
#include "pg/planner/hooks/call_owner.h"
#include "pg/planner/hooks/planner_hook.h"
#include "pg/planner/hooks/query_tables.h"
#include "pg/planner/rel_info.h"
#include "pg/planner/time_travel.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"

PG_FUNCTION_INFO_V1(lakefdw_call_support);

/* Is plan_query() running, and will it therefore restore constraint_exclusion? */
static bool is_planning = false;

/* Returns the entry's call of lake.at or lake.changes, or NULL if none. */
static const FuncExpr *
find_call(const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_FUNCTION)
		return NULL;
	foreach_ptr(const RangeTblFunction, part, rte->functions)
	{
		const FuncExpr *call = (const FuncExpr *) part->funcexpr;

		if (call != NULL && IsA(call, FuncExpr) &&
			time_travel_identify(call->funcid) != FUNCTION_OTHER)
			return call;
	}
	return NULL;
}

/* Does such a call read the history of an ordinary table?  Its arguments can be in any order. */
static bool
reads_source(const FuncExpr *call)
{
	foreach_ptr(const Node, argument, call->args)
	{
		if (OidIsValid(replica_source_with_history(exprType(argument))))
			return true;
	}
	return false;
}

/* Converts a range table entry in which find_call() has found a call. */
static void
convert_entry(Query *query, RangeTblEntry *rte, Index varno, Oid view_owner)
{
	const FuncExpr *call = find_call(rte);

	if (is_planning)
		constraint_exclusion = CONSTRAINT_EXCLUSION_OFF;
	if (time_travel_identify(call->funcid) == FUNCTION_CHANGES)
		changelog_convert_call(rte, call, view_owner);
	else
		time_travel_convert_call(query, rte, varno, call, view_owner);
}

typedef struct QueryWalk
{
	Oid			view_owner;		/* applies to calls that have not been marked */
	List	  **tables;			/* of ExpectedTable; NULL to collect none */
} QueryWalk;

/* Converts the calls in a query, and collects its tables.  arg is a QueryWalk. */
static bool
convert_calls(Node *node, void *arg)
{
	const QueryWalk *walk = arg;
	Oid			view_owner = walk->view_owner;
	List	  **tables = walk->tables;
	Query	   *query = (Query *) node;

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, convert_calls, arg);
	if (query_has_forbidden_view(query))
		tables = NULL;
	if (tables != NULL)
		*tables = query_tables_to_plan(*tables, query);
	foreach_ptr(RangeTblEntry, rte, query->rtable)
	{
		const FuncExpr *call = find_call(rte);

		if (call != NULL && reads_source(call))
		{
			if (time_travel_identify(call->funcid) == FUNCTION_AT)
				source_history.convert_at(rte, call);
		}
		else if (call != NULL && !call_is_in_policy(call))
			convert_entry(query, rte, foreach_current_index(rte) + 1,
						  call_owner(call, view_owner));

		/*
		 * A query that is derived from another has its calls converted
		 * already; those entries have a tablesample.
		 */
		if (rte->relkind == RELKIND_FOREIGN_TABLE && rte->tablesample != NULL)
			constraint_exclusion = CONSTRAINT_EXCLUSION_OFF;
		if (rte->rtekind == RTE_SUBQUERY)
		{
			Oid			below = OidIsValid(rte->relid) ?
				call_owner_of_view(rte->relid) : view_owner;

			convert_calls((Node *) rte->subquery, &(QueryWalk) {below, tables});
		}
	}
	return query_tree_walker(query, convert_calls, (&(QueryWalk) {view_owner, tables}),
							 QTW_IGNORE_RT_SUBQUERIES |
							 QTW_IGNORE_JOINALIASES);
}

/* What plan_query() changes for the duration of one statement */
typedef struct PlannerState
{
	bool		is_planning;
	bool		reads_lake;
	int			constraint_exclusion;
} PlannerState;

static void
set_state(const PlannerState *state)
{
	is_planning = state->is_planning;
	plan_reads_lake = state->reads_lake;
	constraint_exclusion = state->constraint_exclusion;
}

typedef struct PlannerCall
{
	planner_hook_type planner;
	Query	   *query;
	const char *text;
	int			options;
	ParamListInfo parameters;
#if PG_VERSION_NUM >= 190000
	struct ExplainState *explain;
#endif
	PlannedStmt *result;
} PlannerCall;

static void
call_planner(void *arg)
{
	PlannerCall *call = arg;

#if PG_VERSION_NUM >= 190000
	call->result = call->planner(call->query, call->text, call->options, call->parameters,
								 call->explain);
#else
	call->result = call->planner(call->query, call->text, call->options, call->parameters);
#endif
}

/*
 * CHECK constraints are verified only for the current rows, so constraint exclusion
 * could skip rows of other versions.  convert_entry() and plan_note_relation() turn it off
 * when they find a table that is read in another version.
 */
PlannedStmt *
plan_query(planner_hook_type planner, COMPAT_PLANNER_PARAMETERS)
{
	List	   *tables = NIL;
	PlannerState outer = {is_planning, plan_reads_lake, constraint_exclusion};
	PlannedStmt *volatile plan;

	PG_TRY();
	{
		PlannerCall call = {planner, COMPAT_PLANNER_ARGUMENTS};

		set_state(&(PlannerState) {true, false, constraint_exclusion});
		convert_calls((Node *) query, &(QueryWalk) {InvalidOid, &tables});
		lake_relations_expect(tables, call_planner, &call);
		plan = call.result;
	}
	PG_CATCH();
	{
		set_state(&outer);
		PG_RE_THROW();
	}
	PG_END_TRY();
	set_state(&outer);
	return plan;
}

bool
plan_query_is_running(void)
{
	return is_planning;
}

/* Has a locked table a validated CHECK constraint?  The planner ignores the others. */
static bool
has_validated_check(Oid relid)
{
	Relation	table = table_open(relid, NoLock);
	const TupleConstr *constraints = RelationGetDescr(table)->constr;
	bool		found = false;

	for (int i = 0; constraints != NULL && i < constraints->num_check; i++)
		found |= constraints->check[i].ccvalid;
	table_close(table, NoLock);
	return found;
}

/*
 * Does a table have CHECK constraints that the planner must not rely on, because other engines can
 * violate them?  Those of an inheritance child are exempt, since they are its partition bounds.
 * A parent is also scanned as its own child, but has no bounds.
 */
static bool
has_unreliable_checks(const PlannerInfo *root, const RelOptInfo *rel)
{
	const AppendRelInfo *info = IS_OTHER_REL(rel) ? root->append_rel_array[rel->relid] : NULL;
	Oid			relid = root->simple_rte_array[rel->relid]->relid;
	bool		is_child = info != NULL && OidIsValid(info->parent_reloid) &&
		info->parent_reloid != relid;

	return (!is_child || get_rel_relispartition(relid)) && has_validated_check(relid);
}

void
plan_note_relation(const PlannerInfo *root, RelOptInfo *rel)
{
	if (!is_planning || !plan_is_lake_rel(rel))
		return;
	plan_reads_lake = true;
	if ((IS_OTHER_REL(rel) || constraint_exclusion == CONSTRAINT_EXCLUSION_ON) &&
		(guc_selects_version() || has_unreliable_checks(root, rel)))
		constraint_exclusion = CONSTRAINT_EXCLUSION_OFF;
}

/*
 * The support function of lake.at, lake.changes and lake_private.at_pin.
 *
 * preprocess_function_rtes() simplifies the functions in FROM in range table
 * order, before it pulls up subqueries.  So the request is for the first entry
 * that still has a call; if there is none, the call is in a target list.
 *
 * The caller expects that entry to remain a function.  We therefore convert a
 * copy, redirect all references to the copy, and leave a constant in the
 * original, which is then unused.
 */
Datum
lakefdw_call_support(PG_FUNCTION_ARGS)
{
	SupportRequestSimplify *request =
		(SupportRequestSimplify *) PG_GETARG_POINTER(0);
	Query	   *query;

	if (!IsA(request, SupportRequestSimplify) || request->root == NULL ||
		request->root->parse == NULL)
		PG_RETURN_POINTER(NULL);
	if (time_travel_identify(request->fcall->funcid) == FUNCTION_OTHER)
		PG_RETURN_POINTER(time_travel_unwrap_selector(request->root,
													  request->fcall));
	/* It is too late to include cold rows, so let the function be called. */
	if (reads_source(request->fcall))
		PG_RETURN_POINTER(NULL);
	query = request->root->parse;
	foreach_ptr(RangeTblEntry, rte, query->rtable)
	{
		Index		varno = list_length(query->rtable) + 1;
		const FuncExpr *call = find_call(rte);
		Oid			owner;

		if (call == NULL || reads_source(call))
			continue;
		owner = call_is_in_policy(call) ?
			call_owner_in_policy(request->root, call) :
			call_owner(call, InvalidOid);
		ChangeVarNodes((Node *) query, foreach_current_index(rte) + 1, varno,
					   0);
		query->rtable = lappend(query->rtable, copyObject(rte));
		convert_entry(query, llast(query->rtable), varno, owner);
		PG_RETURN_POINTER(makeNullConst(request->fcall->funcresulttype, -1,
										InvalidOid));
	}
	PG_RETURN_POINTER(NULL);
}
