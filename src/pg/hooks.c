/*
 * The server hooks that the extension uses.
 *
 * Each hook is installed once, here, so that the order of its steps is written
 * down instead of following from the order of initialization.  The hooks run for
 * every statement of the server, so a step must return at once if no lake table
 * is involved.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "optimizer/paths.h"
#include "optimizer/plancat.h"
#include "optimizer/planner.h"
#include "storage/ipc.h"
#include "tcop/utility.h"
#include "utils/lsyscache.h"
#include "utils/selfuncs.h"
#include "utils/snapmgr.h"

#include "io/http/http.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/past_places.h"
#include "pg/config/guc.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/alter_server.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/executor/modify/hash_join_keys.h"
#include "pg/executor/modify/statement_start.h"
#include "pg/executor/modify/upsert.h"
#include "pg/executor/scan/cursor_sort.h"
#include "pg/executor/scan/scan.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scroll_cursor.h"
#include "pg/executor/scan/sort_link.h"
#include "pg/functions/inspect/files_scan.h"
#include "pg/hooks.h"
#include "pg/maintenance/client_lease.h"
#include "pg/maintenance/worker_schedule.h"
#include "pg/merge/merge_execute.h"
#include "pg/merge/merge_keys.h"
#include "pg/merge/merge_plan.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/ddl/lock_order.h"
#include "pg/mirror/ddl/mirror_hooks.h"
#include "pg/mirror/ddl/transparent_command.h"
#include "pg/mirror/log/log_clock.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/scan/mirror_path.h"
#include "pg/mirror/scan/scan_mirror.h"
#include "pg/mirror/scan/source_path.h"
#include "pg/mirror/tiering/cold_columns.h"
#include "pg/mirror/tiering/set_tiering.h"
#include "pg/mirror/tiering/write_statement.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/cold_constraints.h"
#include "pg/mirror/transparent/dump_access.h"
#include "pg/mirror/transparent/early_validation.h"
#include "pg/mirror/transparent/expand_tables.h"
#include "pg/mirror/transparent/recheck_node.h"
#include "pg/mirror/transparent/reference_recall.h"
#include "pg/mirror/transparent/run_checks.h"
#include "pg/mirror/transparent/source_limit.h"
#include "pg/mirror/transparent/whole_table.h"
#include "pg/mirror/undo/local_revert.h"
#include "pg/mirror/undo/past_table.h"
#include "pg/mirror/undo/revert_transactions.h"
#include "pg/mirror/undo/row_changes.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/statement.h"
#include "pg/planner/changelog_join.h"
#include "pg/planner/hooks/call_owner.h"
#include "pg/planner/hooks/member_placeholders.h"
#include "pg/planner/hooks/merge_join.h"
#include "pg/planner/hooks/planner_hook.h"
#include "pg/planner/hooks/query_tables.h"
#include "pg/planner/hooks/row_marks.h"
#include "pg/planner/hooks/statistics.h"
#include "pg/planner/hooks/vector_hooks.h"
#include "pg/planner/not_null.h"
#include "pg/planner/whole_row.h"
#include "pg/relation/pin.h"
#include "pg/relation/planned_version.h"
#include "pg/relation/replica.h"
#include "pg/stats/commit_stats.h"
#include "pg/stats/io_stats.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/table_syntax/hook_chain.h"
#include "pg/table_syntax/table_statements.h"
#include "pg/transaction/key_lock.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat_heap.h"
#include "pg/util/extension_objects.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/malloc_tuning.h"
#include "pg/util/user_code.h"

/* What was installed before us, or else the server's standard function */
static planner_hook_type next_planner;
static ExecutorStart_hook_type next_executor_start;
static ExecutorRun_hook_type next_executor_run;
static ExecutorFinish_hook_type next_executor_finish;
static ExecutorEnd_hook_type next_executor_end;
static ProcessUtility_hook_type next_process_utility;

/* What was installed before us, or NULL */
static shmem_request_hook_type next_shmem_request;
static shmem_startup_hook_type next_shmem_startup;
static ExecutorCheckPerms_hook_type next_check_permissions;
static object_access_hook_type next_object_access;
static build_simple_rel_hook_type next_relation_info;
static get_relation_stats_hook_type next_relation_stats;
static set_rel_pathlist_hook_type next_relation_paths;
static set_join_pathlist_hook_type next_join_paths;
static create_upper_paths_hook_type next_upper_paths;
static emit_log_hook_type next_emit_log;
static needs_fmgr_hook_type next_needs_fmgr;
static fmgr_hook_type next_fmgr;

/* ---- shared memory; these hooks run only if the library is preloaded ---- */

static void
lake_shmem_request(void)
{
	if (next_shmem_request != NULL)
		next_shmem_request();
	commit_stats_request_memory();
	io_stats_request_memory();
	key_lock_request_memory();
	worker_schedule_request_memory();
	client_lease_request_memory();
	log_clock_request_memory();
}

static void
lake_shmem_startup(void)
{
	if (next_shmem_startup != NULL)
		next_shmem_startup();
	commit_stats_attach_memory();
	io_stats_attach_memory();
	key_lock_attach_memory();
	worker_schedule_attach_memory();
	client_lease_attach_memory();
	log_clock_attach_memory();
}

/* ---- planner ---- */

static PlannedStmt *
plan_once(COMPAT_PLANNER_PARAMETERS)
{
	return vector_hooks.plan(next_planner, COMPAT_PLANNER_ARGUMENTS);
}

static PlannedStmt *
plan_rewritten(COMPAT_PLANNER_PARAMETERS)
{
	return not_null_plan(plan_once, COMPAT_PLANNER_ARGUMENTS);
}

/*
 * A declared cursor may be scrolled, or be asked for the position of its scan.  An internal query
 * must not be planned while it runs, since it then has another identity.
 */
static bool
may_prefetch(const char *text, int options)
{
	return (options & (CURSOR_OPT_FAST_PLAN | CURSOR_OPT_SCROLL)) == 0 &&
		!identity_forbids_user_code() && text != NULL && strcmp(text, INTERNAL_QUERY_TEXT) != 0;
}

static PlannedStmt *
rewrite_and_plan(COMPAT_PLANNER_PARAMETERS)
{
	bool		is_cursor = (options & CURSOR_OPT_FAST_PLAN) != 0;
	bool		may_scroll = is_cursor && !(options & CURSOR_OPT_NO_SCROLL);
	bool		is_volatile = is_cursor && contain_volatile_functions((Node *) query);
	Expansion	expansion;
	bool		prefetches;
	PlannedStmt *plan;

	/* After a SET, a repeated scan could return other rows. */
	may_scroll = may_scroll && (is_volatile || !contain_mutable_functions((Node *) query));
	expansion = expand_transparent_tables(query);

	/*
	 * Skip our rewrites if there are checks, which they could turn into
	 * joins.
	 */
	prefetches = !expansion.has_checks &&
		vector_hooks.rewrite(query, !expansion.is_page && may_prefetch(text, options));
	plan = expansion_plan(&expansion, plan_rewritten, COMPAT_PLANNER_ARGUMENTS);
	vector_hooks.finish_plan(query, plan, prefetches);
	if (is_cursor && !is_volatile)
		cursor_sort_plan(plan);
	if (may_scroll)
		scroll_cursor_plan(plan, is_volatile);
	return plan;
}

static PlannedStmt *
lake_planner(COMPAT_PLANNER_PARAMETERS)
{
	if (query->commandType == CMD_MERGE || query->hasModifyingCTE)
		merge_plan_prepare(query);
	return plan_query(rewrite_and_plan, COMPAT_PLANNER_ARGUMENTS);
}

/* Implements LakeSourceTest. */
static bool
has_rows_in_lake(PlannerInfo *root, const RangeTblEntry *rte)
{
	return (lake_use_mirrors && source_has_usable_mirror(rte->relid)) ||
		member_placeholders_starts_in_lake(root, rte);
}

/* Lets the scan of a table that is read from the lake compute the members that the query uses. */
static void
add_member_placeholders(PlannerInfo *root, const RangeTblEntry *rte, RelOptInfo *rel)
{
	if (plan_is_lake_rel(rel) && !rte->inh)
		member_placeholders_add(root, rte->relid, rel, NULL);
	else if (rte->relkind == RELKIND_PARTITIONED_TABLE ||
			 (rte->relkind == RELKIND_RELATION && lake_use_mirrors))
		member_placeholders_add(root, rte->relid, rel, has_rows_in_lake);
}

static void
lake_relation_info(COMPAT_SIMPLE_REL_PARAMETERS)
{
	const RangeTblEntry *rte = root->simple_rte_array[rel->relid];

	if (next_relation_info != NULL)
		next_relation_info(COMPAT_SIMPLE_REL_ARGUMENTS);
	if (rte->rtekind != RTE_RELATION)
		return;
	mirror_hide_indexes(rte->relid, rel);
	source_limit_share_cutoff(root, rel);
	whole_table_choose(root, rel);
	whole_table_estimate_source(root, rel);
	not_null_mask(root, rte->relid, rel);
	add_member_placeholders(root, rte, rel);
	plan_note_relation(root, rel);
	vector_hooks.note_relation(root, rel);
	row_marks_remove(root, rel);
	if (root->parse->commandType == CMD_MERGE)
		whole_row_add_to_merge(root, rte->relid, rel);
}

static bool
lake_column_stats(PlannerInfo *root, RangeTblEntry *rte, AttrNumber attnum,
				  VariableStatData *vardata)
{
	if (user_code_hides_statistics(vardata->atttype))
		return true;
	if (next_relation_stats != NULL && next_relation_stats(root, rte, attnum, vardata))
		return true;
	if (root->parse->commandType == CMD_MERGE && merge_keys_estimate(rte, vardata))
		return true;
	if (rte->rtekind == RTE_CTE || rte->rtekind == RTE_SUBQUERY ||
		rte->rtekind == RTE_NAMEDTUPLESTORE)
		return vector_hooks.column_stats(root, rte, attnum, vardata);
	return lake_relation_stats(root, rte, attnum, vardata);
}

static void
lake_relation_paths(PlannerInfo *root, RelOptInfo *rel, Index index, RangeTblEntry *rte)
{
	if (rte->rtekind == RTE_FUNCTION)
	{
		files_scan_add_path(rel, rte);
		past_table_pass_key(rel, rte);
	}
	else if (rte->rtekind == RTE_SUBQUERY && rte->inh)
	{
		whole_table_correct_cost(root, rel);
		source_limit_add_path(root, rel);
	}
	else if (lake_use_mirrors && rte->rtekind == RTE_RELATION)
		source_paths_add(root, rel, rte);
	vector_hooks.relation_paths(root, rel, rte);
	if (rte->rtekind == RTE_SUBQUERY)
		recheck_node_wrap_paths(root, rel, rte);
	if (next_relation_paths != NULL)
		next_relation_paths(root, rel, index, rte);
}

static void
lake_join_paths(PlannerInfo *root, RelOptInfo *joinrel, RelOptInfo *outer, RelOptInfo *inner,
				JoinType type, JoinPathExtraData *extra)
{
	merge_join_check_paths(root, joinrel, outer, inner, type, extra);
	if (next_join_paths != NULL)
		next_join_paths(root, joinrel, outer, inner, type, extra);
	if (compat_is_grouped_rel(joinrel))
		return;
	changelog_join_add_path(root, joinrel, outer, inner, type, extra);
	vector_hooks.join_paths(root, joinrel, outer, inner, type, extra);
}

static void
lake_upper_paths(PlannerInfo *root, UpperRelationKind stage, RelOptInfo *input,
				 RelOptInfo *output, void *extra)
{
	if (next_upper_paths != NULL)
		next_upper_paths(root, stage, input, output, extra);
	vector_hooks.upper_paths(root, stage, input, output, extra);
	if (stage == UPPERREL_FINAL && root->parse->onConflict != NULL)
		upsert_accept_target(root);
	if (stage == UPPERREL_FINAL && root->parse->commandType == CMD_MERGE)
		merge_plan_convert_paths(root, output);
}

/* ---- query cancels ---- */

/*
 * The rollback after a cancel must not wait for a stalled object store, but
 * transaction callbacks are not told the cause of an abort.  This hook sees the
 * cancels that end a top-level statement.
 */
static void
lake_emit_log(ErrorData *error)
{
	if (error->elevel >= ERROR && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		http_note_cancel();
	if (next_emit_log != NULL)
		next_emit_log(error);
}

/*
 * An error context callback, under which statements run.  It also sees the
 * cancels that an exception handler catches.  It adds no context.
 */
static void
watch_for_cancel(void *arg)
{
	if (geterrcode() == ERRCODE_QUERY_CANCELED)
		http_note_cancel();
}

/* ---- executor ---- */

typedef struct StartCall
{
	QueryDesc  *query;
	int			eflags;
} StartCall;

static void
call_executor_start(void *arg)
{
	const StartCall *call = arg;

	next_executor_start(call->query, call->eflags);
}

/* Likewise, for pg_dump's query on a transparent table. */
static void
start_dump_query(void *arg)
{
	int			restrictions = dump_access_begin(true);

	PG_TRY();
	{
		call_executor_start(arg);
	}
	PG_FINALLY();
	{
		dump_access_end(restrictions);
	}
	PG_END_TRY();
}

/* Starts the executor far enough for statement_start() to evaluate subqueries. */
static void
start_plan(QueryDesc *query, int eflags)
{
	uint64		scans_before = scans_begun;
	List	   *tables = eflags & EXEC_FLAG_EXPLAIN_ONLY ? NIL :
		query_tables_to_run(query->plannedstmt);
	bool		is_dump = dump_access_admits_plan(query->plannedstmt);

	lake_relations_expect(tables, is_dump ? start_dump_query : call_executor_start,
						  &(StartCall) {query, eflags});
	if (scans_begun != scans_before)
		sort_link_scans(query, vector_hooks.link_sort);
}

static bool
may_be_cursor(const QueryDesc *query)
{
	return query->operation == CMD_SELECT && !query->plannedstmt->hasModifyingCTE;
}

/* Implements PrepareRows. */
static bool
prepare_rows(QueryDesc *query)
{
	return write_checks_start(query) && cold_rows_are_current(query);
}

/*
 * Does a plan read one of the extension's views?  Their tables are small, but the planner's
 * estimates for them can be so high that JIT compilation takes far longer than the query.
 */
static bool
reads_own_view(const PlannedStmt *statement)
{
	foreach_oid(relid, statement->relationOids)
	{
		if (get_rel_relkind(relid) == RELKIND_VIEW && extension_has_table(relid))
			return true;
	}
	return false;
}

static void
lake_executor_start(QueryDesc *query, int eflags)
{
	uint64		scans_before = scans_begun;
	uint64		bypassed_before = scans_bypassed;
	bool		may_merge = query->operation == CMD_MERGE || query->plannedstmt->hasModifyingCTE;

	if ((eflags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
	{
		cold_columns_start_query(query);
		transparency_check_snapshot(query);
		write_statement_begin(query);
	}

	/* Workers cannot tell that a mirror's queue lags behind its source. */
	pending_scan_disable_workers(query,
								 query->plannedstmt->parallelModeNeeded && mirror_any_queue_lags());
	/* The planner hook would miss the statement that loads the library. */
	if (query->plannedstmt->jitFlags != 0 && reads_own_view(query->plannedstmt))
		query->plannedstmt->jitFlags = 0;
	if (query->plannedstmt->jitFlags != 0)
		vector_hooks.revise_jit(query->plannedstmt);
	if (may_merge)
		merge_before_start(query);
	statement_start(query, eflags, start_plan, prepare_rows);
	write_statement_started(query);
	if (!may_be_cursor(query))
		transaction_log_note_writer(query->estate);
	planned_version_forget_all();
	if (may_merge)
		merge_after_start(query, eflags);
	/* A statement that starts before the first change sees no pending rows. */
	if (!dlist_is_empty(&pending_tables))
		statement_register(query->estate);
	if (scans_begun != scans_before)
	{
		pending_scan_disable_workers(query, scans_bypassed != bypassed_before);
		scroll_cursor_start(query);
		hash_join_keys_link(query);
		malloc_tune_for_scans();
	}

	/*
	 * A rollback to a savepoint must not undo the recalls of a cursor that
	 * survives it.
	 */
	if (may_be_cursor(query) && write_statement_of(query) != NULL)
	{
		PushActiveSnapshot(query->snapshot);
		write_checks_finish(query);
		PopActiveSnapshot();
	}
}

static void
lake_executor_run(COMPAT_EXECUTOR_RUN_PARAMETERS)
{
	ErrorContextCallback watch = {error_context_stack, watch_for_cancel};
	bool		is_pushed = statement_push_snapshot(query);

	vector_hooks.before_run(query, count);
	error_context_stack = &watch;
	if (!query->already_executed && !may_be_cursor(query))
		write_checks_finish(query);
	if (ScanDirectionIsBackward(direction))
		scroll_cursor_reverse(query);
	next_executor_run(COMPAT_EXECUTOR_RUN_ARGUMENTS);
	error_context_stack = watch.previous;
	if (is_pushed)
		PopActiveSnapshot();
}

static void
lake_executor_finish(QueryDesc *query)
{
	bool		is_pushed = statement_push_snapshot(query);
	uint64		batches_before = pending_check_count;

	next_executor_finish(query);
	pending_check_run(batches_before);
	if (is_pushed)
		PopActiveSnapshot();
}

static void
lake_executor_end(QueryDesc *query)
{
	next_executor_end(query);
	write_statement_end(query);
	xact_end_statement();
}

static bool
lake_check_permissions(COMPAT_CHECK_PERMS_PARAMETERS)
{
	if (next_check_permissions != NULL && !next_check_permissions(COMPAT_CHECK_PERMS_ARGUMENTS))
		return false;
	reference_recall_prepare(range_table);
	return true;
}

/* ---- utility commands ---- */

/* The object access hook and the planner cannot tell which command calls them. */
static pg_noinline void
run_next_utility(UtilityCall *call, bool is_read_only_tree)
{
	const Node *statement = call->statement->utilityStmt;
	bool		was_dropping = before_drop_is_active;
	const AlterTableStmt *outer = early_validation_command;

	early_validation_command = IsA(statement, AlterTableStmt) ? (const AlterTableStmt *) statement :
		NULL;
	before_drop_is_active = IsA(statement, DropStmt) || IsA(statement, DropOwnedStmt);
	PG_TRY();
	{
		hook_chain_run(next_process_utility, call, is_read_only_tree);
	}
	PG_FINALLY();
	{
		before_drop_is_active = was_dropping;
		early_validation_command = outer;
	}
	PG_END_TRY();
}

static bool
runs_our_script(const Node *statement)
{
	if (IsA(statement, CreateExtensionStmt))
		return strcmp(((const CreateExtensionStmt *) statement)->extname, "lakefdw") == 0;
	return IsA(statement, AlterExtensionStmt) &&
		strcmp(((const AlterExtensionStmt *) statement)->extname, "lakefdw") == 0;
}

static void
lake_process_utility(PlannedStmt *statement, const char *query, bool is_read_only_tree,
					 ProcessUtilityContext context, ParamListInfo params,
					 QueryEnvironment *environment, DestReceiver *receiver,
					 QueryCompletion *completion)
{
	ErrorContextCallback watch = {error_context_stack, watch_for_cancel};
	UtilityCall call = {statement, query, context, params, environment, completion, receiver};
	uint64		batches_before = pending_check_count;
	bool		is_reassign = IsA(statement->utilityStmt, ReassignOwnedStmt);
	bool		is_lock = IsA(statement->utilityStmt, LockStmt);
	bool		is_set_constraints = IsA(statement->utilityStmt, ConstraintsSetStmt);
	bool		is_update = runs_our_script(statement->utilityStmt);
	const char *following = ddl_following_command;

	/* A constraint's function can run DDL, which must not skip our checks. */
	if (following != NULL && following != query)
	{
		PG_TRY();
		{
			ddl_following_command = NULL;
			lake_process_utility(statement, query, is_read_only_tree, context, params, environment,
								 receiver, completion);
		}
		PG_FINALLY();
		{
			ddl_following_command = following;
		}
		PG_END_TRY();
		return;
	}
	error_context_stack = &watch;
	ddl_protect_main_from(statement->utilityStmt);
	lock_order_lock_transparent(statement->utilityStmt);
	if (IsTransactionBlock() || context == PROCESS_UTILITY_QUERY)
		lock_order_prepare(statement->utilityStmt);
	if (IsA(statement->utilityStmt, CopyStmt))
		cold_columns_start_copy((CopyStmt *) statement->utilityStmt);
	if (IsA(statement->utilityStmt, TruncateStmt))
		before_drop_note_change(statement->utilityStmt);
	if (IsA(statement->utilityStmt, ExplainStmt))
	{
		/* EXPLAIN copies its snapshot for each query that rules produce. */
		pin_share_with_copies();
		io_stats_begin_statement();
	}
	transparent_command_run(&call, is_read_only_tree, run_next_utility);
	pending_check_run(batches_before);
	if (is_set_constraints)
		pending_check_set_constraints((ConstraintsSetStmt *) statement->utilityStmt);
	if (is_lock)
		table_statement_lock_views((LockStmt *) statement->utilityStmt);
	/* An update before the restart would stop all lake tables until then. */
	if (is_update)
		extension_check_library();
	/* This command fires no event trigger. */
	if (is_reassign && extension_is_supported())
		dropped_tables_reassign((ReassignOwnedStmt *) statement->utilityStmt);
	/* COPY and TRUNCATE can use other wrappers without calling ExecutorEnd. */
	xact_end_statement();
	error_context_stack = watch.previous;
}

static void
lake_object_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (next_object_access != NULL)
		next_object_access(access, class_id, object_id, sub_id, arg);
	identity_objects_created += access == OAT_POST_CREATE;
	alter_server_object_accessed(access, class_id, object_id);
	call_owner_object_accessed(access, class_id, object_id);
	past_places_object_accessed(access, class_id, object_id, sub_id);
	if (access == OAT_FUNCTION_EXECUTE)
		identity_check_volatility(object_id);
	if (access == OAT_DROP)
		before_drop_object(class_id, object_id, sub_id, ((ObjectAccessDrop *) arg)->dropflags);
	if (access == OAT_DROP && class_id == RelationRelationId)
		mirror_before_drop(object_id, sub_id, ((ObjectAccessDrop *) arg)->dropflags);
}

/* This also prevents inlining, after which lake_fmgr() would not see the call. */
static bool
lake_needs_fmgr(Oid function)
{
	return identity_must_watch(function) || expansion_forbids_inlining(function) ||
		(next_needs_fmgr != NULL && next_needs_fmgr(function));
}

static void
lake_fmgr(FmgrHookEventType event, FmgrInfo *info, Datum *arg)
{
	if (event != FHET_ABORT)
		identity_watch_function(info->fn_oid, event == FHET_START);
	if (next_fmgr != NULL)
		next_fmgr(event, info, arg);
}

#define INSTALL_HOOK(hook, function, next, standard) \
	((next) = (hook) != NULL ? (hook) : (standard), (hook) = (function))

void
hooks_install(void)
{
	static const ReplicaScanHooks mirror_scan = {
		mirror_path_prepare, mirror_path_complete, scan_mirror_begin, scan_is_bypassed,
		scan_mirror_end
	};
	static const SourceHistoryHooks reading = {past_table_convert, row_changes_list};
	static const LocalUndoHooks undoing = {
		revert_transactions_of_table, revert_transactions_list_conflicts, undo_set_of_range,
		undo_set_has_changes, local_revert_apply
	};

	replica_scan = mirror_scan;
	source_history = reading;
	local_undo = undoing;
	tiering_verify_keys = cold_constraints_verify_keys;
	mirror_hooks_install();
	transparency_init();
	hook_chain_init();
	INSTALL_HOOK(shmem_request_hook, lake_shmem_request, next_shmem_request, NULL);
	INSTALL_HOOK(shmem_startup_hook, lake_shmem_startup, next_shmem_startup, NULL);
	INSTALL_HOOK(planner_hook, lake_planner, next_planner, standard_planner);
	INSTALL_HOOK(build_simple_rel_hook, lake_relation_info, next_relation_info, NULL);
	INSTALL_HOOK(get_relation_stats_hook, lake_column_stats, next_relation_stats, NULL);
	INSTALL_HOOK(set_rel_pathlist_hook, lake_relation_paths, next_relation_paths, NULL);
	INSTALL_HOOK(set_join_pathlist_hook, lake_join_paths, next_join_paths, NULL);

	/*
	 * Join searches cannot be combined, so another extension's takes
	 * precedence.
	 */
	if (join_search_hook == NULL)
		join_search_hook = vector_hooks.join_search;
	INSTALL_HOOK(create_upper_paths_hook, lake_upper_paths, next_upper_paths, NULL);
	INSTALL_HOOK(emit_log_hook, lake_emit_log, next_emit_log, NULL);
	INSTALL_HOOK(ExecutorStart_hook, lake_executor_start, next_executor_start,
				 standard_ExecutorStart);
	INSTALL_HOOK(ExecutorRun_hook, lake_executor_run, next_executor_run, standard_ExecutorRun);
	INSTALL_HOOK(ExecutorFinish_hook, lake_executor_finish, next_executor_finish,
				 standard_ExecutorFinish);
	INSTALL_HOOK(ExecutorEnd_hook, lake_executor_end, next_executor_end, standard_ExecutorEnd);
	if (!COMPAT_CHECKS_REFERENCES_BY_QUERY)
		INSTALL_HOOK(ExecutorCheckPerms_hook, lake_check_permissions, next_check_permissions, NULL);
	INSTALL_HOOK(ProcessUtility_hook, lake_process_utility, next_process_utility,
				 standard_ProcessUtility);
	INSTALL_HOOK(object_access_hook, lake_object_access, next_object_access, NULL);
	INSTALL_HOOK(needs_fmgr_hook, lake_needs_fmgr, next_needs_fmgr, NULL);
	INSTALL_HOOK(fmgr_hook, lake_fmgr, next_fmgr, NULL);
}
