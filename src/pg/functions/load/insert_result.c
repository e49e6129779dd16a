/*
 * Filling the table of CREATE TABLE AS.
 *
 * The new table could hide one that the query refers to.  So the query is analyzed first, and
 * the INSERT is built around it by hand.
 */
#include "postgres.h"

#include "access/table.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_relation.h"
#include "utils/rel.h"

#include "pg/functions/load/insert_result.h"
#include "pg/util/compat.h"

/* Adjusts references to a WITH list that has moved one level up.  depth counts subqueries. */
static bool
follow_with_list(Node *node, void *arg)
{
	Index	   *depth = arg;

	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		RangeTblEntry *rte = (RangeTblEntry *) node;

		if (rte->rtekind == RTE_CTE && rte->ctelevelsup == *depth)
			rte->ctelevelsup++;
		return false;
	}
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, follow_with_list, &(Index) {*depth + 1},
								 QTW_EXAMINE_RTES_BEFORE);
	return expression_tree_walker(node, follow_with_list, depth);
}

Query *
insert_of_query(Oid relid, Query *query)
{
	ParseState *pstate = make_parsestate(NULL);
	Relation	rel = table_open(relid, RowExclusiveLock);
	Query	   *insert = makeNode(Query);
	RangeTblRef *from = makeNode(RangeTblRef);

	/* A data-modifying WITH clause is allowed only at the top level. */
	if (query->hasModifyingCTE)
	{
		insert->cteList = query->cteList;
		insert->hasModifyingCTE = true;
		insert->hasRecursive = query->hasRecursive;
		query->cteList = NIL;
		query->hasModifyingCTE = false;
		(void) query_tree_walker(query, follow_with_list, &(Index) {0}, QTW_EXAMINE_RTES_BEFORE);
	}
	insert->resultRelation = addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock, NULL,
														   false, false)->p_rtindex;
	from->rtindex = addRangeTableEntryForSubquery(pstate, query, makeAlias("*SELECT*", NIL),
												  false, false)->p_rtindex;
	compat_set_range_table(insert, pstate);
	insert->commandType = CMD_INSERT;
	insert->canSetTag = true;
	insert->jointree = makeFromExpr(list_make1(from), NULL);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel) && i < list_length(query->targetList);
		 i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		Var		   *var = makeVarFromTargetEntry(from->rtindex, list_nth(query->targetList, i));
		Node	   *value = coerce_to_target_type(pstate, (Node *) var, var->vartype,
												  column->atttypid, column->atttypmod,
												  COERCION_ASSIGNMENT, COERCE_IMPLICIT_CAST, -1);

		insert->targetList = lappend(insert->targetList,
									 makeTargetEntry((Expr *) value, i + 1, NULL, false));
	}
	table_close(rel, NoLock);
	return insert;
}
