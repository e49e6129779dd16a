/*
 * Showing other extensions the rows that a function reads or changes without running a query.
 *
 * The permission hook expects a running statement, and pgaudit crashes without one, as in a
 * deferred trigger.  So we start the executor on an empty plan whose range table has the table.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/util/audit.h"
#include "pg/util/compat.h"

/* Our rules also accept ownership, or a grant on a parent, which the executor would refuse. */
static Oid
checked_role(Oid relid, AclMode access)
{
	Assert(access == ACL_SELECT || (access & ~ACL_CHANGE_ROWS) == 0);
	if (pg_class_aclmask(relid, GetUserId(), access, ACLMASK_ALL) == access)
		return GetUserId();
	return access == ACL_SELECT ? ROLE_PG_READ_ALL_DATA : ROLE_PG_WRITE_ALL_DATA;
}

static PlannedStmt *
make_plan(Oid relid, AclMode access)
{
	PlannedStmt *plan = makeNode(PlannedStmt);
	RangeTblEntry *rte = makeNode(RangeTblEntry);
	Query	   *query = makeNode(Query);

	rte->rtekind = RTE_RELATION;
	rte->relid = relid;
	rte->relkind = get_rel_relkind(relid);
	rte->rellockmode = AccessShareLock;
	rte->eref = makeAlias(get_rel_name(relid), NIL);
	query->rtable = list_make1(rte);
	compat_require_privilege(query, rte, access, checked_role(relid, access));
	compat_set_plan_tables(plan, query);
	plan->commandType = CMD_SELECT;
	plan->planTree = (Plan *) makeNode(Result);
	return plan;
}

void
audit_access(Oid relid, AclMode access)
{
	QueryDesc  *run;

	if (ExecutorCheckPerms_hook == NULL)
		return;
	Assert(ActiveSnapshotSet());
	run = CreateQueryDesc(make_plan(relid, access),
						  debug_query_string != NULL ? debug_query_string : "", GetActiveSnapshot(),
						  InvalidSnapshot, None_Receiver, NULL, NULL, 0);
	ExecutorStart(run, EXEC_FLAG_EXPLAIN_ONLY);
	ExecutorEnd(run);
	FreeQueryDesc(run);
}
