/*
 * Compatibility wrappers for PostgreSQL 15 through 18.
 *
 * Tests of PG_VERSION_NUM belong in this file.  Other code is written against
 * the newest API, and calls a compat_ wrapper where older versions differ.
 */
#ifndef LAKE_COMPAT_H
#define LAKE_COMPAT_H

#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_database.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "commands/explain.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/plannodes.h"
#include "nodes/parsenodes.h"
#include "optimizer/optimizer.h"
#include "optimizer/pathnode.h"
#include "optimizer/paths.h"
#include "parser/analyze.h"
#include "parser/parse_relation.h"
#include "parser/parse_type.h"
#include "pgstat.h"
#include "rewrite/rewriteHandler.h"
#include "utils/acl.h"
#include "utils/backend_status.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/lsyscache.h"
#include "utils/pg_locale.h"
#include "utils/rel.h"

#if PG_VERSION_NUM < 150000 || PG_VERSION_NUM >= 190000
#error "lakefdw needs PostgreSQL 15, 16, 17 or 18"
#endif

/* These macros were added in PostgreSQL 16. */
#ifndef palloc_array
#define palloc_array(type, count) ((type *) palloc(sizeof(type) * (count)))
#define palloc0_array(type, count) ((type *) palloc0(sizeof(type) * (count)))
#endif

/* Loops that declare their variable, added in PostgreSQL 17.  The outer loop is its scope. */
#if PG_VERSION_NUM < 170000
#define compat_foreach(type, var, list, value) \
	for (type var = 0, *var##__once = (void *) 1; var##__once != NULL; var##__once = NULL) \
		for (ForEachState var##__state = {(list), 0}; \
			 var##__state.i < list_length(var##__state.l) && (var = (value), true); \
			 var##__state.i++)
#define compat_cell(var) list_nth_cell(var##__state.l, var##__state.i)
#define foreach_ptr(type, var, list) compat_foreach(type *, var, list, lfirst(compat_cell(var)))
#define foreach_int(var, list) compat_foreach(int, var, list, lfirst_int(compat_cell(var)))
#define foreach_oid(var, list) compat_foreach(Oid, var, list, lfirst_oid(compat_cell(var)))
#define foreach_node(type, var, list) \
	compat_foreach(type *, var, list, lfirst_node(type, compat_cell(var)))
#endif

#if PG_VERSION_NUM >= 160000
#include "varatt.h"
#endif
#if PG_VERSION_NUM >= 180000
#include "commands/explain_format.h"
#include "commands/explain_state.h"
#endif

/* The local part of a process's virtual transaction ID */
#if PG_VERSION_NUM >= 170000
#define compat_local_xid(process) ((process)->vxid.lxid)
#else
#define compat_local_xid(process) ((process)->lxid)
#endif

/* Arguments of foreign paths that were added in PostgreSQL 17 and 18, and that we do not use */
#if PG_VERSION_NUM >= 170000
#define COMPAT_NO_RESTRICTINFO NIL,
#else
#define COMPAT_NO_RESTRICTINFO
#endif
#if PG_VERSION_NUM >= 180000
#define COMPAT_NO_DISABLED_NODES 0,
#else
#define COMPAT_NO_DISABLED_NODES
#endif

/* Creates an unsorted foreign scan path. */
static inline ForeignPath *
compat_foreignscan_path(PlannerInfo *root, RelOptInfo *rel, double rows, Cost startup_cost,
						Cost total_cost, Relids required_outer)
{
	return create_foreignscan_path(root, rel, NULL, rows, COMPAT_NO_DISABLED_NODES startup_cost,
								   total_cost, NIL, required_outer, NULL,
								   COMPAT_NO_RESTRICTINFO NIL);
}

/* Creates an unsorted, unparameterized foreign join path. */
static inline ForeignPath *
compat_foreign_join_path(PlannerInfo *root, RelOptInfo *rel, double rows,
						 Cost startup_cost, Cost total_cost,
						 Path *fdw_outerpath, List *fdw_private)
{
	return create_foreign_join_path(root, rel, NULL, rows, COMPAT_NO_DISABLED_NODES startup_cost,
									total_cost, NIL, NULL, fdw_outerpath,
									COMPAT_NO_RESTRICTINFO fdw_private);
}

/* Creates a foreign path that returns the only row of an upper relation. */
static inline ForeignPath *
compat_foreign_upper_path(PlannerInfo *root, RelOptInfo *rel, Cost startup_cost, Cost total_cost,
						  List *fdw_private)
{
	return create_foreign_upper_path(root, rel,
									 rel->reltarget, 1, COMPAT_NO_DISABLED_NODES startup_cost,
									 total_cost, NIL, NULL, COMPAT_NO_RESTRICTINFO fdw_private);
}

/*
 * Returns the base relations of a foreign scan.  Since PostgreSQL 16,
 * fs_relids also includes outer joins.
 */
static inline Bitmapset *
compat_scan_relids(const ForeignScan *scan)
{
#if PG_VERSION_NUM >= 160000
	return scan->fs_base_relids;
#else
	return scan->fs_relids;
#endif
}

/* Counts the disabled nodes below a path, which PostgreSQL 18 keeps apart from costs. */
static inline void
compat_add_disabled_nodes(Path *path, const Path *input)
{
#if PG_VERSION_NUM >= 180000
	path->disabled_nodes += input->disabled_nodes;
#endif
}

/* Returns that count.  Before PostgreSQL 18, it is part of the path's cost. */
static inline int
compat_disabled_nodes(const Path *path)
{
#if PG_VERSION_NUM >= 180000
	return path->disabled_nodes;
#else
	return 0;
#endif
}

/* Creates a Subquery Scan path without an order or parameters. */
static inline Path *
compat_subqueryscan_path(PlannerInfo *root, RelOptInfo *rel, Path *input)
{
#if PG_VERSION_NUM >= 160000
	return (Path *) create_subqueryscan_path(root, rel, input, false, NIL, NULL);
#else
	return (Path *) create_subqueryscan_path(root, rel, input, NIL, NULL);
#endif
}

/* Returns the clauses that equivalence classes imply for an inner join of two relations. */
static inline List *
compat_join_equalities(PlannerInfo *root, RelOptInfo *outer, RelOptInfo *inner)
{
	Relids		both = bms_union(outer->relids, inner->relids);

#if PG_VERSION_NUM >= 160000
	return generate_join_implied_equalities(root, both, outer->relids, inner, NULL);
#else
	return generate_join_implied_equalities(root, both, outer->relids, inner);
#endif
}

/* Does EXPLAIN qualify column names? PostgreSQL 18 has a range table entry for GROUP BY. */
static inline bool
compat_explain_uses_prefix(const ExplainState *es)
{
#if PG_VERSION_NUM >= 180000
	return es->rtable_size > 1 || es->verbose;
#else
	return list_length(es->rtable) > 1 || es->verbose;
#endif
}

/* The keys of GROUP BY.  Since PostgreSQL 16, redundant ones are omitted. */
static inline List *
compat_group_clause(const PlannerInfo *root)
{
#if PG_VERSION_NUM >= 160000
	return root->processed_groupClause;
#else
	return root->parse->groupClause;
#endif
}

/* Returns the operator by which a pathkey sorts values of a type, or InvalidOid. */
static inline Oid
compat_pathkey_operator(const PathKey *key, Oid type)
{
#if PG_VERSION_NUM >= 180000
	return get_opfamily_member_for_cmptype(key->pk_opfamily, type, type, key->pk_cmptype);
#else
	return get_opfamily_member(key->pk_opfamily, type, type, key->pk_strategy);
#endif
}

/* The run conditions of a window, which were part of its clause before PostgreSQL 17 */
static inline List *
compat_run_conditions(const WindowAggPath *path)
{
#if PG_VERSION_NUM >= 170000
	return path->runCondition;
#else
	return path->winclause->runCondition;
#endif
}

/* Creates a path that computes the functions of another's window over a different input. */
static inline WindowAggPath *
compat_copy_windowagg_path(PlannerInfo *root, const WindowAggPath *model, Path *input,
						   List *functions)
{
#if PG_VERSION_NUM >= 170000
	return create_windowagg_path(root, model->path.parent, input, model->path.pathtarget, functions,
								 model->runCondition, model->winclause, model->qual,
								 model->topwindow);
#else
	return create_windowagg_path(root, model->path.parent, input, model->path.pathtarget, functions,
								 model->winclause, model->qual, model->topwindow);
#endif
}

/* Is this subcommand SET EXPRESSION (PostgreSQL 17 and later)? */
static inline bool
compat_is_set_expression(const AlterTableCmd *command)
{
#if PG_VERSION_NUM >= 170000
	return command->subtype == AT_SetExpression;
#else
	return false;
#endif
}

/* Is this a virtual generated column (PostgreSQL 18 and later)? */
static inline bool
compat_is_virtual_generated(Form_pg_attribute attribute)
{
#if PG_VERSION_NUM >= 180000
	return attribute->attgenerated == ATTRIBUTE_GENERATED_VIRTUAL;
#else
	return false;
#endif
}

/* Returns the expressions of an RTE_GROUP entry (PostgreSQL 18 and later), or else NIL. */
static inline List *
compat_group_expressions(const RangeTblEntry *rte)
{
#if PG_VERSION_NUM >= 180000
	return rte->groupexprs;
#else
	return NIL;
#endif
}

/* Replaces the virtual columns in an expression whose Vars have varno 1. */
static inline Expr *
compat_expand_virtual_columns(Expr *expression, Relation rel)
{
#if PG_VERSION_NUM >= 180000
	return (Expr *) expand_generated_columns_in_expr((Node *) expression, rel, 1);
#else
	return expression;
#endif
}

/*
 * Returns the column of a pg_constraint tuple for NOT NULL, or else InvalidAttrNumber.
 * There are no such tuples before PostgreSQL 18.
 */
static inline AttrNumber
compat_not_null_column(HeapTuple constraint)
{
#if PG_VERSION_NUM >= 180000
	if (((Form_pg_constraint) GETSTRUCT(constraint))->contype == CONSTRAINT_NOTNULL)
		return extractNotNullColumn(constraint);
#endif
	return InvalidAttrNumber;
}

#if PG_VERSION_NUM >= 180000
#define compat_store_default(rel, attnum, expr) StoreAttrDefault(rel, attnum, expr, true)
#else
#define compat_store_default(rel, attnum, expr) StoreAttrDefault(rel, attnum, expr, true, false)
#endif

/* Returns all parameters, and their number in *count.  Defining another invalidates the array. */
static inline struct config_generic **
compat_settings(int *count)
{
#if PG_VERSION_NUM >= 160000
	return get_guc_variables(count);
#else
	*count = GetNumConfigOptions();
	return get_guc_variables();
#endif
}

/* Returns where an existing parameter got its current value. */
static inline GucSource
compat_setting_source(const char *name)
{
#if PG_VERSION_NUM >= 160000
	return find_option(name, false, false, ERROR)->source;
#else
	struct config_generic **setting = get_guc_variables();

	while (pg_strcasecmp((*setting)->name, name) != 0)
		setting++;
	return (*setting)->source;
#endif
}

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

/*
 * Keeps the planner from simplifying null tests on the relation's NOT NULL
 * columns, as it does in PostgreSQL 17 and later.
 */
static inline void
compat_forget_not_null(RelOptInfo *rel)
{
#if PG_VERSION_NUM >= 170000
	rel->notnullattnums = NULL;
#endif
}

/* Does the collation sort in byte order? */
static inline bool
compat_collation_is_c(Oid collation)
{
#if PG_VERSION_NUM >= 180000
	return pg_newlocale_from_collation(collation)->collate_is_c;
#else
	return lc_collate_is_c(collation);
#endif
}

/* PostgreSQL 18 added a parameter to a slot's copy_minimal_tuple method. */
#if PG_VERSION_NUM >= 180000
#define COMPAT_EXTRA_PARAMETER , Size extra
#define COMPAT_EXTRA_ARGUMENT , extra
#else
#define COMPAT_EXTRA_PARAMETER
#define COMPAT_EXTRA_ARGUMENT
#endif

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

/* Replaces join alias Vars with references to the join's inputs. */
static inline Node *
compat_flatten_join_alias_vars(PlannerInfo *root, Node *node)
{
#if PG_VERSION_NUM >= 160000
	return flatten_join_alias_vars(root, root->parse, node);
#else
	return flatten_join_alias_vars(root->parse, node);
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

/* Checks the role's USAGE privilege on a schema. */
static inline AclResult
compat_namespace_usage_aclcheck(Oid namespace_oid, Oid role)
{
#if PG_VERSION_NUM >= 160000
	return object_aclcheck(NamespaceRelationId, namespace_oid, role,
						   ACL_USAGE);
#else
	return pg_namespace_aclcheck(namespace_oid, role, ACL_USAGE);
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

/* Parts of CREATE TABLE that older versions do not have */
#if PG_VERSION_NUM >= 160000
#define compat_has_storage_clause(column) ((column)->storage_name != NULL)
#else
#define compat_has_storage_clause(column) false
#endif
#if PG_VERSION_NUM >= 180000
#define compat_is_without_overlaps(constraint) ((constraint)->without_overlaps)
#define compat_not_null_constraints(statement) ((statement)->nnconstraints)
#else
#define compat_is_without_overlaps(constraint) false
#define compat_not_null_constraints(statement) NIL
#endif

/* Runs a started query to completion. */
static inline void
compat_executor_run(QueryDesc *query)
{
#if PG_VERSION_NUM >= 180000
	ExecutorRun(query, ForwardScanDirection, 0);
#else
	ExecutorRun(query, ForwardScanDirection, 0, true);
#endif
}

/* The signature of ExecutorRun_hook, which lost a parameter in PostgreSQL 18 */
#if PG_VERSION_NUM >= 180000
#define COMPAT_EXECUTOR_RUN_PARAMETERS QueryDesc *query, ScanDirection direction, uint64 count
#define COMPAT_EXECUTOR_RUN_ARGUMENTS query, direction, count
#else
#define COMPAT_EXECUTOR_RUN_PARAMETERS \
	QueryDesc *query, ScanDirection direction, uint64 count, bool once
#define COMPAT_EXECUTOR_RUN_ARGUMENTS query, direction, count, once
#endif

/* The states of a result relation's CHECK constraints, renamed in PostgreSQL 18 */
#if PG_VERSION_NUM >= 180000
#define compat_check_states(result) ((result)->ri_CheckConstraintExprs)
#else
#define compat_check_states(result) ((result)->ri_ConstraintExprs)
#endif

/* Since PostgreSQL 18, a row of pg_constraint can be NOT ENFORCED. */
#if PG_VERSION_NUM >= 180000
#define compat_is_enforced(form) ((form)->conenforced)
#else
#define compat_is_enforced(form) true
#endif

/* If an UPDATE computes no generated column, PostgreSQL 18 would decide again for each row. */
static inline void
compat_keep_generated_columns(ResultRelInfo *result)
{
#if PG_VERSION_NUM >= 180000
	if (result->ri_GeneratedExprsU == NULL)
		result->ri_GeneratedExprsU =
			palloc0_array(ExprState *, RelationGetDescr(result->ri_RelationDesc)->natts);
#endif
}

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

/* When ANALYZE last ran on the table, or 0 if that is not known. */
static inline TimestampTz
compat_last_analyze_time(Oid relid)
{
	const PgStat_StatTabEntry *entry = pgstat_fetch_stat_tabentry(relid);

#if PG_VERSION_NUM >= 160000
	return entry == NULL ? 0 : entry->last_analyze_time;
#else
	return entry == NULL ? 0 : entry->analyze_timestamp;
#endif
}

/* The match kind of a MergeWhenClause or MergeAction */
#if PG_VERSION_NUM >= 170000
#define COMPAT_MATCH_KIND(node) ((node)->matchKind)
#else
typedef enum MergeMatchKind
{
	MERGE_WHEN_MATCHED,
	MERGE_WHEN_NOT_MATCHED_BY_SOURCE,
	MERGE_WHEN_NOT_MATCHED_BY_TARGET
} MergeMatchKind;

#define COMPAT_MATCH_KIND(node) \
	((node)->matched ? MERGE_WHEN_MATCHED : MERGE_WHEN_NOT_MATCHED_BY_TARGET)
#endif

/* Creates the action for a WHEN clause, without its expressions. */
static inline MergeAction *
compat_make_merge_action(const MergeWhenClause *clause)
{
	MergeAction *action = makeNode(MergeAction);

#if PG_VERSION_NUM >= 170000
	action->matchKind = clause->matchKind;
#else
	action->matched = clause->matched;
#endif
	action->commandType = clause->commandType;
	action->override = clause->override;
	return action;
}

/* MERGE has RETURNING and can change views since PostgreSQL 17. */
#if PG_VERSION_NUM >= 170000
#define COMPAT_MERGE_INTO_VIEW true
#else
#define COMPAT_MERGE_INTO_VIEW false
#endif

/* Analyzes the RETURNING clause of a MERGE, if it has one. */
static inline void
compat_analyze_merge_returning(ParseState *pstate, MergeStmt *statement, Query *query)
{
#if PG_VERSION_NUM >= 180000
	transformReturningClause(pstate, query, statement->returningClause, EXPR_KIND_MERGE_RETURNING);
#elif PG_VERSION_NUM >= 170000
	query->returningList = transformReturningList(pstate, statement->returningList,
												  EXPR_KIND_MERGE_RETURNING);
#endif
}

/* The command of the action that a MERGE is performing, or CMD_MERGE if unknown. */
static inline CmdType
compat_current_merge_command(const ModifyTableState *node)
{
#if PG_VERSION_NUM >= 170000
	return node->mt_merge_action->mas_action->commandType;
#else
	return CMD_MERGE;
#endif
}

/* Returns the MergeActionStates of a result relation that have a target row. */
static inline List *
compat_target_row_actions(const ResultRelInfo *result)
{
#if PG_VERSION_NUM >= 170000
	return list_concat_copy(result->ri_MergeActions[MERGE_WHEN_MATCHED],
							result->ri_MergeActions[MERGE_WHEN_NOT_MATCHED_BY_SOURCE]);
#else
	return result->ri_matchedMergeAction;
#endif
}

/* The qual that tells a matched row from one that is not matched by source, or NULL */
#if PG_VERSION_NUM >= 170000
#define compat_merge_has_source(result) ((result)->ri_MergeJoinCondition)
#else
#define compat_merge_has_source(result) NULL
#endif

/*
 * Prepares a result relation of an UPDATE for MERGE.  PostgreSQL 15 has one array of
 * generation expressions, in which an UPDATE omits those that only an INSERT needs.
 */
static inline void
compat_begin_merge_result(ResultRelInfo *result, EState *estate)
{
#if PG_VERSION_NUM < 160000
	result->ri_GeneratedExprs = NULL;
	ExecInitStoredGenerated(result, estate, CMD_MERGE);
#endif
}

/*
 * Keeps PostgreSQL 18 from omitting the result relations whose scans it prunes at startup.
 * The query gets a copy of its PlannedStmt, which may be cached.
 */
static inline void
compat_keep_result_relations(QueryDesc *query, const ModifyTable *node)
{
#if PG_VERSION_NUM >= 180000
	PlannedStmt *copy = palloc(sizeof *copy);

	*copy = *query->plannedstmt;
	copy->unprunableRelids = bms_copy(copy->unprunableRelids);
	foreach_int(rtindex, node->resultRelations)
		copy->unprunableRelids = bms_add_member(copy->unprunableRelids, rtindex);
	query->plannedstmt = copy;
#endif
}

/*
 * Computes the RETURNING list for an UPDATE or DELETE action.  new is NULL for the
 * latter.
 */
static inline TupleTableSlot *
compat_merge_returning(ModifyTableState *node, ResultRelInfo *result, MergeActionState *action,
					   TupleTableSlot *old, TupleTableSlot *new, TupleTableSlot *plan_slot)
{
	ProjectionInfo *projection = result->ri_projectReturning;
	ExprContext *econtext = projection->pi_exprContext;

#if PG_VERSION_NUM >= 170000
	node->mt_merge_action = action;
#endif
#if PG_VERSION_NUM >= 180000
	econtext->ecxt_oldtuple = old;
	econtext->ecxt_newtuple = new != NULL ? new : ExecGetAllNullSlot(node->ps.state, result);
	projection->pi_state.flags &= ~(EEO_FLAG_OLD_IS_NULL | EEO_FLAG_NEW_IS_NULL);
	if (new == NULL)
		projection->pi_state.flags |= EEO_FLAG_NEW_IS_NULL;
#endif
	econtext->ecxt_scantuple = new != NULL ? new : old;
	econtext->ecxt_outertuple = plan_slot;
	return ExecProject(projection);
}

/* The field of a MERGE query that holds its ON condition. */
static inline Node **
compat_merge_condition(Query *query)
{
#if PG_VERSION_NUM >= 170000
	return &query->mergeJoinCondition;
#else
	return &query->jointree->quals;
#endif
}

/* Gives a query the range table that its analysis has built. */
static inline void
compat_set_range_table(Query *query, const ParseState *pstate)
{
	query->rtable = pstate->p_rtable;
#if PG_VERSION_NUM >= 160000
	query->rteperminfos = pstate->p_rteperminfos;
#endif
}

/* Sets the range table and the derived fields of an analyzed MERGE. */
static inline void
compat_finish_merge(Query *query, const ParseState *pstate)
{
	compat_set_range_table(query, pstate);
#if PG_VERSION_NUM >= 170000
	query->mergeTargetRelation = query->resultRelation;
#else
	for (int i = 0; i < list_length(query->mergeActionList); i++)
		query->mergeUseOuterJoin |=
			list_nth_node(MergeAction, query->mergeActionList, i)->commandType == CMD_INSERT;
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

/* Keeps the permission checks of range table entries taken from another query. */
static inline void
compat_copy_permissions(Query *query, const Query *from)
{
#if PG_VERSION_NUM >= 160000
	query->rteperminfos = list_copy(from->rteperminfos);
#endif
}

/* Fires a foreign table's BEFORE ROW UPDATE triggers; false skips the row. */
static inline bool
compat_before_update_triggers(ModifyTableState *node, ResultRelInfo *result,
							  HeapTuple old, TupleTableSlot *slot)
{
	EPQState   *epq = &node->mt_epqstate;

#if PG_VERSION_NUM >= 180000
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL, NULL, true);
#elif PG_VERSION_NUM >= 160000
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL, NULL);
#else
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL);
#endif
}

/* Fires a foreign table's BEFORE ROW DELETE triggers; false skips the row. */
static inline bool
compat_before_delete_triggers(ModifyTableState *node, ResultRelInfo *result, HeapTuple old)
{
	EPQState   *epq = &node->mt_epqstate;

#if PG_VERSION_NUM >= 180000
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL, NULL, NULL, true);
#elif PG_VERSION_NUM >= 160000
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL, NULL, NULL);
#else
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL);
#endif
}

/*
 * Clears and returns the outer joins that can null a Var.  PostgreSQL 15 does
 * not record them.
 */
static inline Bitmapset *
compat_take_nulling_rels(Var *var)
{
#if PG_VERSION_NUM >= 160000
	Bitmapset  *joins = var->varnullingrels;

	var->varnullingrels = NULL;
	return joins;
#else
	return NULL;
#endif
}

/* Sets the outer joins that can null a placeholder. */
static inline void
compat_set_nulling_rels(PlaceHolderVar *placeholder, Bitmapset *joins)
{
#if PG_VERSION_NUM >= 160000
	placeholder->phnullingrels = joins;
#endif
}

/* Is this a reference to OLD in a RETURNING list? */
static inline bool
compat_var_is_old(const Var *var)
{
#if PG_VERSION_NUM >= 180000
	return var->varreturningtype == VAR_RETURNING_OLD;
#else
	return false;
#endif
}

/* Notes that a column is seen above the outer join with this range table index. */
static inline void
compat_set_nulling_join(Var *column, Index join)
{
#if PG_VERSION_NUM >= 160000
	column->varnullingrels = bms_make_singleton(join);
#endif
}

/* Gives a query without GROUP BY a copy of the range table of another, with its privileges. */
static inline void
compat_copy_range_table(Query *to, const Query *from)
{
	to->rtable = copyObject(from->rtable);
	to->hasRowSecurity = from->hasRowSecurity;
#if PG_VERSION_NUM >= 160000
	to->rteperminfos = copyObject(from->rteperminfos);
#endif
#if PG_VERSION_NUM >= 180000
	foreach_node(RangeTblEntry, rte, to->rtable)
	{
		if (rte->rtekind == RTE_GROUP)
			*rte = (RangeTblEntry) {.type = T_RangeTblEntry, .rtekind = RTE_RESULT,
									.eref = makeAlias("*RESULT*", NIL)};
	}
#endif
}

/* Renamed in PostgreSQL 16 */
#if PG_VERSION_NUM < 160000
#define pgstat_get_local_beentry_by_index(index) pgstat_fetch_stat_local_beentry(index)
#endif

/*
 * Prepares the state of a RETURNING list as the executor has prepared a copy of it, except
 * that OLD is the given row unless that is NULL.
 */
static inline void
compat_set_old_row(ExprState *state, const ExprState *copy, ExprContext *econtext,
				   TupleTableSlot *old)
{
#if PG_VERSION_NUM >= 180000
	const int	null_flags = EEO_FLAG_OLD_IS_NULL | EEO_FLAG_NEW_IS_NULL;

	state->flags = (state->flags & ~null_flags) | (old != NULL ? 0 : copy->flags & null_flags);
	if (old != NULL)
		econtext->ecxt_oldtuple = old;
#endif
}

/* Does this session hold a lock in exactly this mode? */
#if PG_VERSION_NUM >= 170000
#define compat_holds_lock(tag, mode) LockHeldByMe(tag, mode, false)
#else
#define compat_holds_lock(tag, mode) LockHeldByMe(tag, mode)
#endif

/* The signature of MemoryContextMethods.alloc */
#if PG_VERSION_NUM >= 170000
#define COMPAT_ALLOC_PARAMETERS	MemoryContext context, Size size, int flags
#define COMPAT_ALLOC_ARGUMENTS	context, size, flags
#else
#define COMPAT_ALLOC_PARAMETERS	MemoryContext context, Size size
#define COMPAT_ALLOC_ARGUMENTS	context, size
#endif

#endif							/* LAKE_COMPAT_H */
