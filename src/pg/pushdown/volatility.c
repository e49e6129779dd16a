/*
 * Deciding whether a part of a query may be evaluated early.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/fmgroids.h"
#include "utils/syscache.h"

#include "pg/pushdown/volatility.h"
#include "pg/util/compat.h"

/* Compiled functions that run queries, such as query_to_xml(), are parallel unsafe. */
static bool
is_arbitrary(Oid function, void *arg)
{
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc form;
	bool		result;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	form = (Form_pg_proc) GETSTRUCT(tuple);
	result = form->provolatile == PROVOLATILE_VOLATILE && function != F_NEXTVAL &&
		(form->proparallel == PROPARALLEL_UNSAFE ||
		 (form->prolang != INTERNALlanguageId && form->prolang != ClanguageId));
	ReleaseSysCache(tuple);
	return result;
}

static bool
contains_arbitrary(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, contains_arbitrary, arg, 0);
	return check_functions_in_node(node, is_arbitrary, arg) ||
		expression_tree_walker(node, contains_arbitrary, arg);
}

Volatility
volatility_of(Node *node)
{
	if (!contain_volatile_functions(node))
		return VOLATILITY_NONE;
	return contains_arbitrary(node, NULL) ? VOLATILITY_ARBITRARY : VOLATILITY_GENERATOR;
}

Volatility
volatility_of_subqueries(const PlannerInfo *root)
{
	List	   *queries = NIL;
	ListCell   *cell;

	foreach(cell, root->glob->subroots)
		queries = lappend(queries, lfirst_node(PlannerInfo, cell)->parse);
	return volatility_of((Node *) queries);
}
