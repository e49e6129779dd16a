/*
 * Compatibility wrappers for privileges and for the roles that a query uses.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_PRIVILEGE_H
#define LAKE_COMPAT_PRIVILEGE_H

#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/pathnodes.h"
#include "parser/parse_relation.h"
#include "utils/acl.h"

/* Makes a query on one table use the privileges and the user mapping of a role. */
static inline void
compat_set_query_user(Query *query, Oid role)
{
#if PG_VERSION_NUM >= 160000
	linitial_node(RTEPermissionInfo, query->rteperminfos)->checkAsUser = role;
#else
	linitial_node(RangeTblEntry, query->rtable)->checkAsUser = role;
#endif
}

/* Requires a role to have a privilege on a whole relation that we added to the query. */
static inline void
compat_require_privilege(Query *query, RangeTblEntry *rte, AclMode privilege, Oid role)
{
#if PG_VERSION_NUM >= 160000
	RTEPermissionInfo *info = addRTEPermissionInfo(&query->rteperminfos, rte);
#else
	RangeTblEntry *info = rte;
#endif

	info->requiredPerms = privilege;
	info->checkAsUser = role;
}

/* Gives a plan the range table of a query, with its permission checks. */
static inline void
compat_set_plan_tables(PlannedStmt *plan, const Query *query)
{
	plan->rtable = query->rtable;
#if PG_VERSION_NUM >= 160000
	plan->permInfos = query->rteperminfos;
#endif
}

/* Checks the role's EXECUTE privilege on a function. */
static inline AclResult
compat_function_aclcheck(Oid function, Oid role)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(ProcedureRelationId, function, role, ACL_EXECUTE);
#else
	return pg_proc_aclcheck(function, role, ACL_EXECUTE);
#endif
}

/*
 * Requires SELECT privilege on columns of a relation that we added to the
 * query.  view_owner is the role to check, or InvalidOid for the current
 * user.  In PostgreSQL 15, the rewriter has already stored that role in the
 * range table entry, whatever its kind.
 */
static inline void
compat_require_select(Query *query, RangeTblEntry *rte, Bitmapset *columns,
					  Oid view_owner)
{
#if PG_VERSION_NUM >= 160000
	RTEPermissionInfo *info = addRTEPermissionInfo(&query->rteperminfos, rte);

	info->requiredPerms = ACL_SELECT;
	info->selectedCols = columns;
	info->checkAsUser = view_owner;
#else
	rte->requiredPerms = ACL_SELECT;
	rte->selectedCols = columns;
#endif
}

/*
 * Copies checkAsUser to a range table entry derived from another one.  Since
 * PostgreSQL 16, that field is in RTEPermissionInfo instead.
 */
static inline void
compat_copy_reader(RangeTblEntry *rte, const RangeTblEntry *from)
{
#if PG_VERSION_NUM < 160000
	rte->checkAsUser = from->checkAsUser;
#endif
}

/* Runs the executor's permission check for one relation; error on failure. */
static inline void
compat_check_permissions(const Query *query, RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 160000
	RangeTblEntry alone = *rte;

	if (rte->perminfoindex == 0)
		return;
	alone.perminfoindex = 1;
	ExecCheckPermissions(list_make1(&alone),
						 list_make1(getRTEPermissionInfo(query->rteperminfos,
														 rte)), true);
#else
	ExecCheckRTPerms(list_make1(rte), true);
#endif
}

/* The role that a relation is accessed as; InvalidOid for the current user. */
static inline Oid
compat_check_as_user(const Query *query, RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 160000
	return getRTEPermissionInfo(query->rteperminfos, rte)->checkAsUser;
#else
	return rte->checkAsUser;
#endif
}

/* Like compat_check_as_user(), for a range table entry of a finished plan. */
static inline Oid
compat_plan_user(const PlannedStmt *plan, Index rtindex)
{
	RangeTblEntry *rte = list_nth(plan->rtable, rtindex - 1);
#if PG_VERSION_NUM >= 160000
	ListCell   *cell;

	if (rte->perminfoindex != 0)
		return getRTEPermissionInfo(plan->permInfos, rte)->checkAsUser;
	foreach(cell, plan->appendRelations)
	{
		const AppendRelInfo *member = lfirst(cell);

		if (member->child_relid == rtindex)
			return compat_plan_user(plan, member->parent_relid);
	}
	return InvalidOid;
#else
	return rte->checkAsUser;
#endif
}

/* The privileges that a finished plan requires on a range table entry. */
static inline AclMode
compat_plan_privileges(const PlannedStmt *plan, RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 160000
	return rte->perminfoindex == 0 ? 0 : getRTEPermissionInfo(plan->permInfos, rte)->requiredPerms;
#else
	return rte->requiredPerms;
#endif
}

/* The role that a scan accesses its table as. */
static inline Oid
compat_scan_user(const ForeignScanState *node)
{
	const ForeignScan *plan = (const ForeignScan *) node->ss.ps.plan;
#if PG_VERSION_NUM >= 160000
	Oid			user = plan->checkAsUser;
#else
	Oid			user = InvalidOid;

	for (int i = -1; (i = bms_next_member(plan->fs_relids, i)) >= 0;)
	{
		const RangeTblEntry *rte = exec_rt_fetch(i, node->ss.ps.state);

		if (rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_FOREIGN_TABLE)
			user = rte->checkAsUser;
	}
#endif
	return OidIsValid(user) ? user : GetUserId();
}

/* The role that a result relation is written as. */
static inline Oid
compat_result_user(ResultRelInfo *result, EState *estate)
{
#if PG_VERSION_NUM >= 160000
	return ExecGetResultRelCheckAsUser(result, estate);
#else
	/* A partition that rows are routed to has no range table entry. */
	Index		rtindex = result->ri_RangeTableIndex != 0 ? result->ri_RangeTableIndex :
		result->ri_RootResultRelInfo->ri_RangeTableIndex;
	Oid			user = exec_rt_fetch(rtindex, estate)->checkAsUser;

	return OidIsValid(user) ? user : GetUserId();
#endif
}

/* Checks the role's USAGE privilege on a foreign server. */
static inline AclResult
compat_server_usage_aclcheck(Oid server_oid, Oid role)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(ForeignServerRelationId, server_oid, role,
						   ACL_USAGE);
#else
	return pg_foreign_server_aclcheck(server_oid, role, ACL_USAGE);
#endif
}

/* Checks one of the role's privileges on a schema. */
static inline AclResult
compat_namespace_aclcheck(Oid namespace_oid, Oid role, AclMode mode)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(NamespaceRelationId, namespace_oid, role, mode);
#else
	return pg_namespace_aclcheck(namespace_oid, role, mode);
#endif
}

/* Does the role have the privileges of a schema's owner, or of the current database's? */
#if PG_VERSION_NUM >= 160000
#define compat_owns_namespace(schema, role) object_ownercheck(NamespaceRelationId, schema, role)
#define compat_owns_database(role) object_ownercheck(DatabaseRelationId, MyDatabaseId, role)
#else
#define compat_owns_namespace(schema, role) pg_namespace_ownercheck(schema, role)
#define compat_owns_database(role) pg_database_ownercheck(MyDatabaseId, role)
#endif

/*
 * Would member gain nothing if its code ran as role?  Attributes such as CREATEROLE are not
 * inherited, and since PostgreSQL 16 a membership need not allow SET ROLE.
 */
static inline bool
compat_can_act_as(Oid member, Oid role)
{
#if PG_VERSION_NUM >= 160000
	return has_privs_of_role(member, role) && member_can_set_role(member, role);
#else
	return has_privs_of_role(member, role);
#endif
}

/* Does the role own the table or, since PostgreSQL 17, hold MAINTAIN? */
static inline bool
compat_may_maintain(Oid relid, Oid role)
{
#if PG_VERSION_NUM >= 170000
	return object_ownercheck(RelationRelationId, relid, role) ||
		pg_class_aclcheck(relid, role, ACL_MAINTAIN) == ACLCHECK_OK;
#elif PG_VERSION_NUM >= 160000
	return object_ownercheck(RelationRelationId, relid, role);
#else
	return pg_class_ownercheck(relid, role);
#endif
}

/* The set of the target's columns that require INSERT privilege. */
static inline Bitmapset **
compat_inserted_columns(ParseNamespaceItem *target)
{
#if PG_VERSION_NUM >= 160000
	return &target->p_perminfo->insertedCols;
#else
	return &target->p_rte->insertedCols;
#endif
}

/* Likewise, for the columns that an UPDATE assigns. */
#if PG_VERSION_NUM >= 160000
#define compat_updated_columns(target) ((target)->p_perminfo->updatedCols)
#else
#define compat_updated_columns(target) ((target)->p_rte->updatedCols)
#endif

/* Keeps the permission checks of one range table entry that has moved to another query. */
static inline void
compat_move_permissions(Query *query, RangeTblEntry *rte, const Query *from)
{
#if PG_VERSION_NUM >= 160000
	if (rte->perminfoindex == 0)
		return;
	query->rteperminfos = lappend(query->rteperminfos,
								  copyObject(getRTEPermissionInfo(from->rteperminfos, rte)));
	rte->perminfoindex = list_length(query->rteperminfos);
#endif
}

/* Keeps the permission checks of range table entries taken from another query. */
static inline void
compat_copy_permissions(Query *query, const Query *from)
{
#if PG_VERSION_NUM >= 160000
	query->rteperminfos = list_copy(from->rteperminfos);
#endif
}

#endif							/* LAKE_COMPAT_PRIVILEGE_H */
