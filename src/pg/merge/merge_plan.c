/*
 * Planning a MERGE whose target is a lake table.
 *
 * The planner rejects MERGE on a foreign table.  So we let it build the join,
 * and then present the query as an UPDATE that assigns nothing.  That provides
 * the row identity, the old row, and the locks of any other UPDATE.  The FDW
 * callbacks recognize such a query by its list of MERGE actions.
 *
 * The expressions of the actions pass through the planner as the RETURNING
 * list, which likewise refers to both the target row and the row of the join.
 */
#include "postgres.h"

#include "access/table.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/prep.h"
#include "tcop/tcopprot.h"
#include "utils/rel.h"

#include "pg/merge/merge_analyze.h"
#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_plan.h"
#include "pg/util/compat.h"

/*
 * Adds *offset to the IDs of the subqueries in SET (a, b) = (SELECT ...).  The
 * parser numbers them per action, but they must be unique in the query.
 */
static bool
renumber_subqueries(Node *node, int *offset)
{
	if (node == NULL)
		return false;
	if (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_MULTIEXPR)
		((Param *) node)->paramid += *offset << 16;
	if (IsA(node, SubLink) && ((SubLink *) node)->subLinkType == MULTIEXPR_SUBLINK)
		((SubLink *) node)->subLinkId += *offset;
	return expression_tree_walker(node, renumber_subqueries, offset);
}

/* Appends an expression, which may be NULL, to the RETURNING list. */
static void
put_expression(Query *query, void *expr)
{
	int			resno = list_length(query->returningList) + 1;

	if (resno > PG_INT16_MAX)
		ereport(ERROR,
				errcode(ERRCODE_STATEMENT_TOO_COMPLEX),
				errmsg("MERGE statement has too many assignments"));
	if (expr != NULL)
		query->returningList = lappend(query->returningList,
									   makeTargetEntry(expr, resno, NULL, false));
}

/* Removes and returns the planned form of what put_expression() was given. */
static void *
take_expression(List **planned, void *expr)
{
	if (expr == NULL)
		return NULL;
	expr = linitial_node(TargetEntry, *planned)->expr;
	*planned = list_delete_first(*planned);
	return expr;
}

/* Copies the query's actions to the plan, and their expressions to RETURNING. */
static void
put_expressions(MergePlan *plan, Query *query)
{
	int			subqueries = 0;
	ListCell   *cell;
	ListCell   *entry;

	put_expression(query, plan->has_source);
	foreach(cell, plan->keys)
		put_expression(query, ((MergeKey *) lfirst(cell))->values);
	foreach(cell, query->mergeActionList)
	{
		MergeAction *original = lfirst(cell);
		MergeAction *action = copyObject(original);

		original->qual = NULL;
		original->targetList = NIL;
		action->updateColnos = extract_update_targetlist_colnos(action->targetList);
		renumber_subqueries((Node *) action->targetList, &subqueries);
		subqueries += list_length(action->targetList) - list_length(action->updateColnos);
		put_expression(query, action->qual);
		foreach(entry, action->targetList)
			put_expression(query, lfirst_node(TargetEntry, entry)->expr);
		plan->actions = lappend(plan->actions, action);
	}
}

/* Replaces the plan's expressions, in the order of put_expressions(). */
static void
take_expressions(MergePlan *plan, List *planned)
{
	ListCell   *cell;
	ListCell   *item;

	plan->has_source = take_expression(&planned, plan->has_source);
	foreach(cell, plan->keys)
	{
		MergeKey   *key = lfirst(cell);

		key->values = take_expression(&planned, key->values);
	}
	foreach(cell, plan->actions)
	{
		MergeAction *action = lfirst(cell);

		action->qual = take_expression(&planned, action->qual);
		foreach(item, action->targetList)
		{
			TargetEntry *entry = lfirst(item);

			entry->expr = take_expression(&planned, entry->expr);
		}
	}
}

/* DELETE triggers may read any column, which the scan of an UPDATE ignores. */
static void
request_deleted_row(Query *query)
{
	RangeTblEntry *target = linitial(query->rtable);
	Relation	rel = table_open(target->relid, NoLock);

	if (rel->trigdesc != NULL &&
		(rel->trigdesc->trig_delete_before_row || rel->trigdesc->trig_delete_after_row))
		put_expression(query, makeWholeRowVar(target, MERGE_TARGET_VARNO, 0, false));
	table_close(rel, NoLock);
}

MergePlan *
merge_plan(Query *query, const char *source, ParamListInfo params)
{
	MergePlan  *plan = palloc0(sizeof *plan);
	ModifyTable *node;

	plan->keys = merge_keys_extract(query);
	transform_MERGE_to_join(query);
	/* The condition remains only if NOT MATCHED BY SOURCE needs it. */
	plan->has_source = copyObject(*compat_merge_condition(query));
	*compat_merge_condition(query) = NULL;
	put_expressions(plan, query);
	request_deleted_row(query);
	query->commandType = CMD_UPDATE;

	plan->statement = pg_plan_query(query, source, 0, params);
	node = (ModifyTable *) plan->statement->planTree;
	if (!IsA(node, ModifyTable) || node->mergeActionLists == NIL)
		elog(ERROR, "unexpected plan for MERGE");
	if (node->returningLists != NIL)
		take_expressions(plan, linitial(node->returningLists));
	node->returningLists = NIL;
	node->plan.targetlist = NIL;
	plan->statement->hasReturning = false;
	return plan;
}
