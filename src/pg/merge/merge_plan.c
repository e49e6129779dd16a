/*
 * Planning a MERGE whose target is a lake table.
 *
 * The planner rejects MERGE on a foreign table.  So we let it build the join,
 * and then present the query as an UPDATE that assigns nothing.  That provides
 * the row identity, the old row, and the locks of any other UPDATE.  The FDW
 * callbacks recognize such a query by its list of MERGE actions.
 *
 * The expressions of the actions pass through the planner in the RETURNING
 * list, which likewise refers to both the target row and the row of the join, and
 * is translated for each partition.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/prep.h"
#include "parser/parsetree.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"

#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_plan.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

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

/* Makes references to the row of the join use the inner tuple. */
static bool
use_inner_tuple(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var) && ((Var *) node)->varno == OUTER_VAR)
		((Var *) node)->varno = INNER_VAR;
	return expression_tree_walker(node, use_inner_tuple, arg);
}

/* Removes and returns the planned form of what put_expression() was given. */
static void *
take_expression(List **planned, void *expr)
{
	if (expr == NULL)
		return NULL;
	expr = linitial_node(TargetEntry, *planned)->expr;
	*planned = list_delete_first(*planned);
	(void) use_inner_tuple(expr, NULL);
	return expr;
}

/* Copies the query's actions to model, and their expressions to RETURNING. */
static void
put_expressions(MergeTarget *model, const List *keys, Query *query)
{
	int			subqueries = 0;
	ListCell   *cell;
	ListCell   *entry;

	put_expression(query, model->has_source);
	foreach(cell, keys)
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
		model->actions = lappend(model->actions, action);
	}
}

/*
 * Returns a copy of model with the expressions of a planned RETURNING list, which
 * are in the order of put_expressions().  The keys are the same in every list.
 */
static MergeTarget *
take_expressions(const MergeTarget *model, const List *keys, List *planned)
{
	MergeTarget *target = palloc0(sizeof *target);
	ListCell   *cell;
	ListCell   *item;

	target->returning = list_truncate(list_copy(planned), list_length(model->returning));
	planned = list_copy_tail(planned, list_length(model->returning));
	target->has_source = take_expression(&planned, model->has_source);
	foreach(cell, keys)
	{
		MergeKey   *key = lfirst(cell);

		key->values = take_expression(&planned, key->values);
	}
	target->actions = copyObject(model->actions);
	foreach(cell, target->actions)
	{
		MergeAction *action = lfirst(cell);

		action->qual = take_expression(&planned, action->qual);
		foreach(item, action->targetList)
		{
			TargetEntry *entry = lfirst(item);

			entry->expr = take_expression(&planned, entry->expr);
		}
	}
	return target;
}

/* Checks a result relation, and gives the UPDATE actions its attribute numbers. */
static void
adapt_to_partition(MergeTarget *target, Oid relid, Oid parent)
{
	ListCell   *cell;
	ListCell   *item;

	if (get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE && !is_lake_foreign_table(relid))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot execute lake.merge() on relation \"%s\"", get_rel_name(relid)),
				errdetail("The partition is a foreign table of another wrapper."));
	foreach(cell, target->actions)
	{
		MergeAction *action = lfirst(cell);

		if (action->commandType != CMD_UPDATE)
			continue;
		foreach(item, action->updateColnos)
			lfirst_int(item) = get_attnum(relid, get_attname(parent, lfirst_int(item), false));
	}
}

MergePlan *
merge_plan(Query *query, const char *source, ParamListInfo params)
{
	MergePlan  *plan = palloc0(sizeof *plan);
	Oid			parent = rt_fetch(query->resultRelation, query->rtable)->relid;
	MergeTarget model = {0};
	ModifyTable *node;

	plan->keys = merge_keys_extract(query);
	transform_MERGE_to_join(query);
	/* The condition remains only if NOT MATCHED BY SOURCE needs it. */
	model.has_source = copyObject(*compat_merge_condition(query));
	model.returning = list_copy(query->returningList);
	*compat_merge_condition(query) = NULL;
	put_expressions(&model, plan->keys, query);
	query->commandType = CMD_UPDATE;

	plan->statement = pg_plan_query(query, source, 0, params);
	node = (ModifyTable *) plan->statement->planTree;
	if (!IsA(node, ModifyTable) || node->mergeActionLists == NIL)
		elog(ERROR, "unexpected plan for MERGE");
	for (int i = 0; i < list_length(node->resultRelations); i++)
	{
		MergeTarget *target = take_expressions(&model, plan->keys, node->returningLists == NIL ?
											   NIL : list_nth(node->returningLists, i));

		target->rtindex = list_nth_int(node->resultRelations, i);
		adapt_to_partition(target, rt_fetch(target->rtindex, plan->statement->rtable)->relid,
						   parent);
		plan->targets = lappend(plan->targets, target);
	}
	node->returningLists = NIL;
	node->plan.targetlist = NIL;
	plan->statement->hasReturning = false;
	return plan;
}
