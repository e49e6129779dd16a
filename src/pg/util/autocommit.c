/*
 * Detection of single-statement transactions.
 *
 * Such a statement cannot depend on what earlier statements have read, so some
 * operations can be ordered after a concurrent commit instead of failing.
 */
#include "postgres.h"

#include "access/xact.h"
#include "tcop/pquery.h"
#include "utils/syscache.h"

#include "pg/util/autocommit.h"
#include "pg/util/compat.h"

/* The client's running statement, or NULL if the transaction has others. */
static const PlannedStmt *
sole_statement(void)
{
	if (IsTransactionBlock() || ActivePortal == NULL ||
		list_length(ActivePortal->stmts) != 1)
		return NULL;
#ifdef XACT_FLAGS_PIPELINING
	if (MyXactFlags & XACT_FLAGS_PIPELINING)
		return NULL;
#endif
	/* A portal with a name may be a cursor inside a function. */
	if (ActivePortal->name[0] != '\0')
		return NULL;
	return linitial(ActivePortal->stmts);
}

bool
autocommit_calls(Oid function, bool alone)
{
	const PlannedStmt *statement = sole_statement();
	uint32		hash = GetSysCacheHashValue1(PROCOID, ObjectIdGetDatum(function));
	bool		found = false;
	ListCell   *cell;

	if (statement == NULL || statement->commandType != CMD_SELECT)
		return false;
	/* A plan lists every function it calls that is not built in. */
	foreach_ptr(const PlanInvalItem, item, statement->invalItems)
	{
		if (item->cacheId == PROCOID && item->hashValue == hash)
			found = true;
		else if (alone)
			return false;
	}
	foreach(cell, statement->rtable)
	{
		if (alone && lfirst_node(RangeTblEntry, cell)->rtekind == RTE_RELATION)
			return false;
	}
	return found;
}

bool
autocommit_reads_one_table(void)
{
	const PlannedStmt *statement = sole_statement();

	return statement != NULL && statement->commandType == CMD_SELECT &&
		statement->invalItems == NIL &&
		list_length(statement->relationOids) == 1;
}

bool
autocommit_truncates(void)
{
	const PlannedStmt *statement = sole_statement();

	/* A BEFORE trigger that has written anything advances the command id. */
	return statement != NULL && statement->utilityStmt != NULL &&
		IsA(statement->utilityStmt, TruncateStmt) &&
		GetCurrentCommandId(false) == FirstCommandId;
}
