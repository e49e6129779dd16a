/*
 * Planning a MERGE whose target is or contains a lake table.
 *
 * The planner handles such a MERGE until it creates the ModifyTable node, where it rejects
 * foreign tables.  So we label the finished path as an UPDATE that assigns nothing.  The
 * node keeps its list of MERGE actions, by which the executor's hooks recognize it.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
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

static void
prepare_statement(Query *query)
{
	const RangeTblEntry *target = rt_fetch(query->resultRelation, query->rtable);
	int			subqueries = 0;
	ListCell   *entry;

	if (!(target->inh && has_subclass(target->relid) ? has_lake_partition(target->relid) :
		  target->relkind == RELKIND_FOREIGN_TABLE && is_lake_foreign_table(target->relid)))
		return;
	foreach_ptr(MergeAction, action, query->mergeActionList)
	{
		action->targetList = copyObject(action->targetList);
		renumber_subqueries((Node *) action->targetList, &subqueries);
		foreach(entry, action->targetList)
			subqueries += lfirst_node(TargetEntry, entry)->resjunk;
	}
	merge_keys_add(query);
}

/* Only the top level of a query can have a WITH query that modifies data. */
void
merge_plan_prepare(Query *query)
{
	ListCell   *cell;

	foreach(cell, query->cteList)
	{
		Query	   *statement = castNode(Query, lfirst_node(CommonTableExpr, cell)->ctequery);

		if (statement->commandType == CMD_MERGE)
			prepare_statement(statement);
	}
	if (query->commandType == CMD_MERGE)
		prepare_statement(query);
}

/* Is any result relation a lake table?  If so, other foreign tables raise an error. */
static bool
has_lake_results(PlannerInfo *root, const List *results)
{
	Oid			other = InvalidOid;
	bool		found = false;
	ListCell   *cell;

	/*
	 * An inheritance parent receives the insertions, even if its rows are
	 * excluded.
	 */
	foreach(cell, lcons_int(root->parse->resultRelation, list_copy(results)))
	{
		const RangeTblEntry *rte = planner_rt_fetch(lfirst_int(cell), root);

		if (rte->relkind != RELKIND_FOREIGN_TABLE)
			continue;
		if (!is_lake_foreign_table(rte->relid))
			other = rte->relid;
		else if (foreach_current_index(cell) > 0)
			found = true;
	}
	if (found && OidIsValid(other))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot execute MERGE on relation \"%s\"", get_rel_name(other)),
				errdetail("This operation is not supported for the foreign tables of other wrappers."));
	return found;
}

void
merge_plan_convert_paths(PlannerInfo *root, RelOptInfo *final_rel)
{
	foreach_ptr(ModifyTablePath, path, final_rel->pathlist)
	{
		if (!IsA(path, ModifyTablePath) || !has_lake_results(root, path->resultRelations))
			continue;
		path->operation = CMD_UPDATE;
		while (list_length(path->updateColnosLists) < list_length(path->resultRelations))
			path->updateColnosLists = lappend(path->updateColnosLists, NIL);
	}
}

bool
merge_plan_is_converted(const Plan *plan)
{
	return plan != NULL && IsA(plan, ModifyTable) &&
		((const ModifyTable *) plan)->operation == CMD_UPDATE &&
		((const ModifyTable *) plan)->mergeActionLists != NIL;
}
