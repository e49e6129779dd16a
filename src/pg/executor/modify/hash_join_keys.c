/*
 * Passing the keys of a hash join to the target of an UPDATE or DELETE.
 *
 * Only vectorized joins have run-time filters, and a partitioned target has none.  Without a
 * filter, changing a few rows through a join would convert every row of the table.  So we
 * collect the keys while the server builds its hash table, and restrict the scan to them.
 *
 * Invariants:
 *
 * 1. The join discards the outer rows that have no match.
 *
 * 2. The join is never rescanned, so its keys cannot change.
 *
 * 3. The hash table is complete before the scan is asked for a row.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/clauses.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"

#include "pg/executor/modify/hash_join_keys.h"
#include "pg/executor/modify/key_list.h"
#include "pg/executor/modify/plan_filter.h"
#include "pg/executor/scan/scan.h"
#include "pg/util/compat.h"

typedef struct JoinKey
{
	ExprState  *value;			/* on a row of the inner side */
	KeyList    *list;
	List	   *scans;			/* those that the list applies to */
	List	   *columns;		/* the outer expression for each of them */
} JoinKey;

typedef struct JoinKeys
{
	const HashJoinState *node;
	MemoryContext context;		/* for the lists */
	ExprContext *econtext;
	int			count;
	JoinKey		keys[FLEXIBLE_ARRAY_MEMBER];
} JoinKeys;

/* Plan filter callback for the inner side.  Like the server, it stops at a null key. */
static bool
collect_keys(TupleTableSlot *slot, void *arg)
{
	JoinKeys   *join = arg;
	bool		is_null = false;

	join->econtext->ecxt_outertuple = slot;
	for (JoinKey *key = join->keys; key < join->keys + join->count && !is_null; key++)
	{
		Datum		value = ExecEvalExprSwitchContext(key->value, join->econtext, &is_null);

		if (!is_null && key->scans != NIL)
			key_list_add(key->list, value);
	}
	ResetExprContext(join->econtext);
	return false;
}

/* Plan filter callback for the outer side. */
static void
restrict_scans(void *arg)
{
	JoinKeys   *join = arg;
	MemoryContext caller;

	if (join->node->hj_HashTable == NULL)
		return;
	caller = MemoryContextSwitchTo(join->context);
	for (JoinKey *key = join->keys; key < join->keys + join->count; key++)
	{
		for (int i = 0; i < list_length(key->scans); i++)
			key_list_restrict(key->list, list_nth(key->scans, i), list_nth(key->columns, i));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(join->context);
}

/* Returns the target scans whose rows a node returns unchanged. */
static List *
find_target_scans(PlanState *node)
{
	const ForeignScanState *scan = (ForeignScanState *) node;
	List	   *scans = NIL;

	for (int i = 0; IsA(node, AppendState) && i < ((AppendState *) node)->as_nplans; i++)
		scans = list_concat(scans, find_target_scans(((AppendState *) node)->appendplans[i]));
	if (IsA(node, ForeignScanState) &&
		scan->fdwroutine->IterateForeignScan == lakeIterateForeignScan &&
		((LakeScan *) scan->fdw_state)->wants_tid)
		return list_make1(scan->fdw_state);
	return scans;
}

/* Tree mutator that replaces the Vars of a join with the outer target list, arg. */
static Node *
expand_outer_vars(Node *node, void *arg)
{
	if (node != NULL && IsA(node, Var))
		return (Node *) get_tle_by_resno(arg, ((Var *) node)->varattno)->expr;
	return expression_tree_mutator(node, expand_outer_vars, arg);
}

/* Creates a key's list, and finds the scans that it applies to. */
static void
begin_key(JoinKey *key, const OpExpr *clause, int key_count, const List *scans)
{
	key->list = key_list_create(exprType(get_rightop(clause)), clause->opno, clause->inputcollid,
								key_count, list_length(scans));
	foreach_ptr(LakeScan, scan, scans)
	{
		Node	   *output = expand_outer_vars(get_leftop(clause),
											   scan->node->ss.ps.plan->targetlist);
		Expr	   *column = scan_table_expression(scan, (Expr *) output);

		if (!key_list_applies(key->list, scan, column))
			continue;
		key->scans = lappend(key->scans, scan);
		key->columns = lappend(key->columns, column);
	}
}

static void
link_join(HashJoinState *node)
{
	const List *clauses = ((HashJoin *) node->js.ps.plan)->hashclauses;
	PlanState  *hash = innerPlanState(node);
	List	   *scans = find_target_scans(outerPlanState(node));
	bool		is_useful = false;
	JoinKeys   *join;
	MemoryContext caller;

	if (scans == NIL || node->hj_NullInnerTupleSlot != NULL || contain_subplans((Node *) clauses))
		return;
	join = palloc0(offsetof(JoinKeys, keys) + list_length(clauses) * sizeof(JoinKey));
	join->node = node;
	join->count = list_length(clauses);
	join->context = AllocSetContextCreate(CurrentMemoryContext, "lake join keys",
										  ALLOCSET_DEFAULT_SIZES);
	for (int i = 0; i < join->count; i++)
	{
		if (!op_strict(list_nth_node(OpExpr, clauses, i)->opno))
			return;
		join->keys[i].value = ExecInitExpr(list_nth(((Hash *) hash->plan)->hashkeys, i), hash);
		caller = MemoryContextSwitchTo(join->context);
		begin_key(&join->keys[i], list_nth(clauses, i), join->count, scans);
		MemoryContextSwitchTo(caller);
		is_useful |= join->keys[i].scans != NIL;
	}
	if (!is_useful)
		return;
	join->econtext = CreateExprContext(hash->state);
	plan_filter_install(outerPlanState(hash), NULL, collect_keys, join);
	plan_filter_install(outerPlanState(node), restrict_scans, NULL, join);

	/*
	 * The join would otherwise fetch an outer row first, to see if there is
	 * any.
	 */
	node->hj_OuterNotEmpty = true;
}

/* Links the joins of a plan, except on the inner side of nested loops and merge joins. */
static void
link_joins(PlanState *node)
{
	check_stack_depth();
	for (; node != NULL; node = outerPlanState(node))
	{
		for (int i = 0; IsA(node, AppendState) && i < ((AppendState *) node)->as_nplans; i++)
			link_joins(((AppendState *) node)->appendplans[i]);
		if (!IsA(node, HashJoinState))
			continue;
		link_join((HashJoinState *) node);
		link_joins(innerPlanState(node));
	}
}

static void
link_statement(ModifyTableState *node)
{
	MemoryContext caller = MemoryContextSwitchTo(node->ps.state->es_query_cxt);

	/* A MERGE knows its keys with any kind of join. */
	if (node->operation == CMD_UPDATE || node->operation == CMD_DELETE)
		link_joins(outerPlanState(node));
	MemoryContextSwitchTo(caller);
}

void
hash_join_keys_link(QueryDesc *query)
{
	ListCell   *cell;

	if (IsA(query->planstate, ModifyTableState) &&
		((ModifyTableState *) query->planstate)->canSetTag)
		link_statement((ModifyTableState *) query->planstate);
	foreach(cell, query->estate->es_auxmodifytables)
		link_statement(lfirst(cell));
}
