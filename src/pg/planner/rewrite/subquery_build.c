/*
 * Nesting queries in new ones.
 */
#include "postgres.h"

#include "nodes/makefuncs.h"
#include "rewrite/rewriteManip.h"

#include "pg/planner/rewrite/subquery_build.h"

Query *
subquery_create(void)
{
	Query	   *query = makeNode(Query);

	query->commandType = CMD_SELECT;
	query->canSetTag = true;
	query->jointree = makeFromExpr(NIL, NULL);
	return query;
}

RangeTblRef *
subquery_add(Query *query, Query *subquery, const char *alias)
{
	RangeTblEntry *rte = makeNode(RangeTblEntry);
	RangeTblRef *reference = makeNode(RangeTblRef);
	List	   *names = NIL;
	ListCell   *cell;

	foreach(cell, subquery->targetList)
	{
		const TargetEntry *entry = lfirst(cell);

		if (!entry->resjunk)
			names = lappend(names, makeString(entry->resname != NULL ? entry->resname : "column"));
	}
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = subquery;
	rte->eref = makeAlias(alias, names);
	query->rtable = lappend(query->rtable, rte);
	reference->rtindex = list_length(query->rtable);
	return reference;
}

Query *
subquery_wrap(Query *query, const char *alias)
{
	Query	   *result = subquery_create();
	ListCell   *cell;

	IncrementVarSublevelsUp((Node *) query, 1, 1);
	result->jointree->fromlist = list_make1(subquery_add(result, query, alias));
	foreach(cell, query->targetList)
	{
		TargetEntry *entry = lfirst(cell);

		if (!entry->resjunk)
			result->targetList = lappend(result->targetList,
										 makeTargetEntry((Expr *) makeVarFromTargetEntry(1, entry),
														 entry->resno, entry->resname, false));
	}
	return result;
}
