/*
 * What maintenance can do to a table, and when each action is worthwhile.
 */
#include "postgres.h"

#include <math.h>

#include "access/genam.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_foreign_table.h"
#include "commands/vacuum.h"
#include "nodes/makefuncs.h"
#include "postmaster/autovacuum.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/holds.h"
#include "pg/datum/value_from_datum.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/expire_snapshots.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/purge_rule.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/transaction/metadata_change.h"
#include "pg/transaction/rewrite_files.h"
#include "pg/transaction/rewrite_manifests.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"
#include "runtime/array.h"
#include "table/history.h"

/* The maximum that a commit copies again after a conflict, while writers wait */
#define MAX_REPLAN_BYTES	(INT64CONST(16) << 20)

/* A task copies one file group, which must fit in the time limit of a step. */
#define MAX_GROUP_BYTES		(INT64CONST(2) << 30)
#define MAX_GROUP_FILES		1000

/* The most that a task copies while a client waits, and the time in which tasks may begin */
#define BRIEF_BYTES			(INT64CONST(128) << 20)
#define BRIEF_MS			2000

/* Equality delete files can be removed only by rewriting their data files. */
#define MAX_DELETE_FILES	100

/* The worker lets this fraction of the snapshots, or this time, accumulate. */
#define EXPIRY_FRACTION		0.1
#define EXPIRY_DELAY_MS		(SECS_PER_HOUR * 1000)

/*
 * Each snapshot adds about 100 bytes to every commit.  The excess is removed when a table has this
 * multiple of its limit.
 */
#define SNAPSHOT_THRESHOLD	1.5

/* Returns one task for the whole table, or NIL. */
static List *
whole_table_if(bool is_due)
{
	return is_due ? list_make1(palloc0(sizeof(MaintenanceTask))) : NIL;
}

/* Returns the pg_class row of a locked table. */
static FormData_pg_class
class_row(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	FormData_pg_class row = *rel->rd_rel;

	table_close(rel, NoLock);
	return row;
}

/* ---- compaction ---- */

static RewriteOptions
rewrite_options(const LakeRelation *relation, RewriteKind kind)
{
	RewriteOptions options = rewrite_files_defaults(relation, kind);

	options.is_incremental = true;
	options.max_group_bytes = Max(MAX_GROUP_BYTES, options.max_bytes);
	options.max_group_files = MAX_GROUP_FILES;
	options.delete_file_threshold = MAX_DELETE_FILES;
	options.max_replan_bytes = MAX_REPLAN_BYTES;
	if (kind == REWRITE_DATA)
	{
		options.sort_order = rewrite_files_write_options(relation)->sort_order;
		options.purge = purge_rule(relation);
	}
	return options;
}

/* Does the plan have another group in the same partition after the one at index? */
static bool
partition_continues(const RewritePlan *plan, int index)
{
	const FileGroup *group = &plan->groups[index];

	return index + 1 < plan->group_count && group[1].partition.len == group->partition.len &&
		memcmp(group[1].partition.data, group->partition.data, group->partition.len) == 0;
}

/*
 * Returns the tasks for each file group.  Concurrent deletes
 * can defeat a large group every time.  To bound the number of files even then,
 * the smallest ones are first merged in groups that a commit can copy again.
 *
 * Partitions with little to copy share a task, up to that size.  Otherwise each would wait for
 * its own reads and its own commit, which rewrites the same manifests again.
 */
static List *
plan_rewrite(const LakeRelation *relation, RewriteKind kind)
{
	RewriteOptions options = rewrite_options(relation, kind);
	const RewritePlan *plan = rewrite_files_plan(relation, &options);
	List	   *tasks = NIL;
	MaintenanceTask *shared = NULL;
	int64		shared_files = 0;

	for (int i = 0; i < plan->group_count; i++)
	{
		const FileGroup *group = &plan->groups[i];
		LakeBytes  *key = unconstify(LakeBytes *, &group->partition);
		MaintenanceTask task = {list_make1(key), group->bytes};
		MaintenanceTask tiny = {task.partitions, .max_files = MAX_GROUP_FILES, .only_tiny = true};

		/* The last group also takes the files that arrive in the meantime. */
		if (partition_continues(plan, i))
			task.max_files = group->file_count;
		else if (shared != NULL && task.bytes <= MAX_REPLAN_BYTES - shared->bytes &&
				 shared_files + group->file_count <= MAX_GROUP_FILES)
		{
			shared->partitions = lappend(shared->partitions, key);
			shared->bytes += task.bytes;
			shared_files += group->file_count;
			continue;
		}
		if (kind == REWRITE_DATA && task.bytes > MAX_REPLAN_BYTES)
			tasks = lappend_copy(tasks, tiny);
		tasks = lappend_copy(tasks, task);
		shared = task.max_files == 0 ? llast(tasks) : NULL;
		shared_files = group->file_count;
	}
	return tasks != NIL ? tasks : whole_table_if(plan->dangling_count > 0);
}

static int64
run_rewrite(const LakeRelation *relation, const MaintenanceTask *task, RewriteKind kind)
{
	RewriteOptions options = rewrite_options(relation, kind);
	KeySet	   *partitions = task->partitions == NIL ? NULL : key_set_create(lake_current_arena());
	RewriteResult result;

	foreach_ptr(const LakeBytes, key, task->partitions)
		(void) key_set_add(partitions, *key);
	options.partitions = partitions;
	if (task->max_files > 0)
		options.max_files = task->max_files;
	if (task->only_tiny)
	{
		options.max_group_bytes = MAX_REPLAN_BYTES;
		options.min_bytes = Min(options.min_bytes, MAX_REPLAN_BYTES / options.min_input_files);
	}
	result = rewrite_files(relation, &options);
	return result.rewritten_data_files + result.removed_delete_files;
}

static List *
plan_data(const LakeRelation *relation, bool is_automatic)
{
	return relation->table->forbids_compaction ? NIL : plan_rewrite(relation, REWRITE_DATA);
}

static int64
run_data(const LakeRelation *relation, const MaintenanceTask *task)
{
	return run_rewrite(relation, task, REWRITE_DATA);
}

static List *
plan_deletes(const LakeRelation *relation, bool is_automatic)
{
	return relation->table->forbids_compaction ? NIL :
		plan_rewrite(relation, REWRITE_POSITION_DELETES);
}

static int64
run_deletes(const LakeRelation *relation, const MaintenanceTask *task)
{
	return run_rewrite(relation, task, REWRITE_POSITION_DELETES);
}

static List *
plan_manifests(const LakeRelation *relation, bool is_automatic)
{
	PurgeRule	purge = purge_rule(relation);
	bool		has_purge_age = purge.end_sequence > 0 && purge.day_of_week == EVERY_DAY;

	return whole_table_if(rewrite_manifests_is_worthwhile(relation) ||
						  (has_purge_age &&
						   rewrite_manifests_erases_values(relation, purge.end_sequence)));
}

static int64
run_manifests(const LakeRelation *relation, const MaintenanceTask *task)
{
	return rewrite_manifests(relation).rewritten;
}

/* ---- statistics ---- */

static double
summary_number(const SnapshotInfo *info, const char *key)
{
	const char *value = snapshot_summary_value(info, key);

	return value == NULL ? 0 : strtod(value, NULL);
}

/* Adds up the rows that retained snapshots have changed since a time. */
static double
count_changes(const LakeRelation *relation, int64 since_ms)
{
	SnapshotIterator *snapshots = table_snapshots(lake_current_arena(), relation->table,
												  relation->store);
	LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake snapshot");
	const SnapshotInfo *info;
	double		changes = 0;

	/* Such a format reads a file for each snapshot. */
	if (snapshots->skip_to != NULL)
	{
		size_t		count;
		const SnapshotLogEntry *timeline = table_timeline(scratch, relation->table, relation->store,
														  &count);
		const SnapshotLogEntry *entry = timeline_entry_at(timeline, count, since_ms);

		snapshots->skip_to(snapshots, entry == NULL ? 0 : entry->snapshot_id);
	}
	while ((info = snapshot_iterator_next(snapshots, scratch)) != NULL)
	{
		if (info->timestamp_ms > since_ms && !snapshot_has_operation(info, "replace"))
			changes += Max(summary_number(info, "added-records"),
						   summary_number(info, "deleted-records") +
						   summary_number(info, "added-equality-deletes"));
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
	return changes;
}

/*
 * Applies autovacuum's threshold.  The row count also reveals position deletes,
 * and changes whose snapshots have expired.
 */
static List *
plan_analyze(const LakeRelation *relation, bool is_automatic)
{
	const LakeSnapshot *head = relation->snapshot;
	int64		since_ms = timestamp_to_unix_ms(compat_last_analyze_time(relation->relid));
	double		rows = Max(class_row(relation->relid).reltuples, 0);
	double		threshold = autovacuum_anl_thresh + autovacuum_anl_scale * rows;

	if (head == NULL || head->timestamp_ms <= since_ms || !pgstat_track_counts)
		return NIL;
	if (head->total_records >= 0 && head->total_equality_deletes <= 0 &&
		fabs(head->total_records - Max(head->total_position_deletes, 0) - rows) > threshold)
		return whole_table_if(true);
	return whole_table_if(count_changes(relation, since_ms) > threshold);
}

static int64
run_analyze(const LakeRelation *relation, const MaintenanceTask *task)
{
	VacuumStmt *statement = makeNode(VacuumStmt);

	/* As in autovacuum, statistics need the owner's functions. */
	bool		was_forbidden = identity_forbid_user_code(false);

	statement->rels = list_make1(makeVacuumRelation(NULL, relation->relid, NIL));
	PushActiveSnapshot(GetTransactionSnapshot());
	ExecVacuum(make_parsestate(NULL), statement, false);
	PopActiveSnapshot();
	(void) identity_forbid_user_code(was_forbidden);
	return 1;
}

/* ---- snapshot expiration ---- */

static void
keep_since(ExpiryRules *rules, int64 time_ms)
{
	if (rules->keep_since_ms == 0 || time_ms < rules->keep_since_ms)
		rules->keep_since_ms = time_ms;
}

/*
 * Keeps the snapshot that was current at a time.  Looking it up requires the
 * history since then to be complete.
 */
static void
keep_time(ExpiryRules *rules, const LakeRelation *relation, int64 time_ms)
{
	LakeArena  *arena = lake_current_arena();
	size_t		count;
	const SnapshotLogEntry *timeline = table_timeline(arena, relation->table,
													  relation->store, &count);
	const SnapshotLogEntry *entry = timeline_entry_at(timeline, count, time_ms);
	const SnapshotIndex *index = table_snapshot_index(arena, relation->table, relation->store);

	for (; entry != NULL && entry < timeline + count; entry++)
	{
		const SnapshotInfo *info = snapshot_index_find(index, entry->snapshot_id);

		if (info != NULL)
			keep_since(rules, info->timestamp_ms);
	}
}

/* Keeps the history against which open transactions will validate their changes. */
static void
keep_open_transactions(ExpiryRules *rules, const LakeRelation *relation)
{
	TimestampTz oldest = DT_NOEND;
	const SnapshotLogEntry *timeline;
	const SnapshotLogEntry *entry;
	size_t		count;

	for (int i = 1; i <= pgstat_fetch_stat_numbackends(); i++)
	{
		const PgBackendStatus *backend = &pgstat_get_local_beentry_by_index(i)->backendStatus;

		if (backend->st_databaseid == MyDatabaseId && backend->st_procpid != MyProcPid &&
			backend->st_backendType != B_AUTOVAC_WORKER && backend->st_xact_start_timestamp != 0)
			oldest = Min(oldest, backend->st_xact_start_timestamp);
	}
	timeline = table_timeline(lake_current_arena(), relation->table, relation->store, &count);
	if (oldest == DT_NOEND || count == 0)
		return;
	/* A snapshot becomes visible after its timestamp, so keep one more. */
	entry = timeline_entry_at(timeline, count, timestamp_to_unix_ms(oldest));
	entry = entry == NULL || entry == timeline ? timeline : entry - 1;
	keep_time(rules, relation, entry->timestamp_ms);
}

typedef struct VersionLookup
{
	const LakeRelation *relation;
	LakeSelector *selector;
} VersionLookup;

/* lake_try callback: sets the selector's snapshot_id. */
static void
look_up_version(void *arg)
{
	const VersionLookup *lookup = arg;
	const LakeSnapshot *snapshot = relation_resolve(lookup->relation, lookup->selector).snapshot;

	lookup->selector->snapshot_id = snapshot == NULL ? -1 : snapshot->id;
}

/* Treats lost history as gone, since a damaged segment must not stop the expiration. */
bool
maintenance_resolve_selection(const LakeRelation *relation, LakeSelector *selector)
{
	ErrorData  *error = lake_try(look_up_version, &(VersionLookup) {relation, selector});

	if (error != NULL && error->sqlerrcode != ERRCODE_UNDEFINED_OBJECT &&
		error->sqlerrcode != ERRCODE_UNDEFINED_FILE && error->sqlerrcode != ERRCODE_DATA_CORRUPTED)
		ReThrowError(error);
	return error == NULL;
}

/*
 * Sets selector->snapshot_id, if that is to be kept.  A segment's log can name a snapshot that is
 * elsewhere.
 */
static bool
find_selected(const LakeRelation *relation, LakeSelector *selector)
{
	if (table_property(lake_current_arena(), relation->table, PROPERTY_HISTORY_INDEX) == NULL)
		return selector->kind == LAKE_SELECT_SNAPSHOT;
	return maintenance_resolve_selection(relation, selector);
}

/*
 * Might the options of a foreign table, as a text array, select a version by ID or by time?  This
 * is much faster than parsing them, and is asked for every pair of tables.
 */
static bool
may_select_version(Datum options)
{
	const struct varlena *array = PG_DETOAST_DATUM_PACKED(options);

	return memmem(VARDATA_ANY(array), VARSIZE_ANY_EXHDR(array), "snapshot=",
				  strlen("snapshot=")) != NULL ||
		memmem(VARDATA_ANY(array), VARSIZE_ANY_EXHDR(array), "as_of=", strlen("as_of=")) != NULL;
}

List *
maintenance_find_selections(const LakeRelation *relation)
{
	SysScanDesc scan = system_scan_all(ForeignTableRelationId, NULL);
	List	   *selections = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_foreign_table form = (Form_pg_foreign_table) GETSTRUCT(tuple);
		bool		is_null;
		Datum		options = heap_getattr(tuple, Anum_pg_foreign_table_ftoptions,
										   RelationGetDescr(scan->heap_rel), &is_null);
		VersionSelection selection = {form->ftrelid};
		const char *key;

		if (!is_null && may_select_version(options) && is_lake_server(form->ftserver))
			options_get_selector(untransformRelOptions(options), &selection.selector);
		if (selection.selector.kind != LAKE_SELECT_SNAPSHOT &&
			selection.selector.kind != LAKE_SELECT_TIME)
			continue;
		key = lake_relation_key(form->ftrelid);
		if (key != NULL && strcmp(key, relation->key) == 0)
			selections = lappend_copy(selections, selection);
	}
	return selections;
}

/* Keeps the versions that foreign tables select by ID or by time. */
static void
keep_selected_versions(ExpiryRules *rules, const LakeRelation *relation)
{
	LAKE_ARRAY(int64_t) kept = {.arena = lake_current_arena()};
	LAKE_ARRAY(int64_t) times = {.arena = lake_current_arena()};

	foreach_ptr(VersionSelection, selection, maintenance_find_selections(relation))
	{
		LakeSelector *selector = &selection->selector;

		if (selector->kind == LAKE_SELECT_TIME)
		{
			keep_time(rules, relation, selector->time_us / 1000);
			lake_array_append(&times, selector->time_us / 1000);
		}
		if (find_selected(relation, selector))
			lake_array_append(&kept, selector->snapshot_id);
	}
	rules->kept = kept.items;
	rules->kept_count = (int) kept.count;
	rules->kept_times = times.items;
	rules->kept_time_count = times.count;
}

/* A table that another system maintains must keep the standard retention. */
static bool
limits_snapshots(const LakeRelation *relation)
{
	return relation->table->format->cleanup->limit_cutoff != NULL &&
		(managed_is_recorded(relation->options) ||
		 (catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) &&
		  maintenance_is_enabled(relation->table)));
}

/* Sets the rules for the excess snapshots, if the table has "factor" times its limit. */
static void
apply_limit(ExpiryRules *rules, const LakeRelation *relation, double factor)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	const CleanupOps *cleanup = table->format->cleanup;
	const char *setting = table_property(arena, table, PROPERTY_SNAPSHOT_LIMIT);
	int64_t		limit;

	/* See property_implied_limit(). */
	rules->saves_excess = catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) &&
		(setting != NULL || relation->is_replica ||
		 table_property(arena, table, PROPERTY_MAX_SNAPSHOT_AGE) == NULL);
	if (!rules->saves_excess || setting == NULL || !text_to_int64(setting, &limit) || limit < 1 ||
		limit > PG_INT32_MAX)
		limit = DEFAULT_SNAPSHOT_LIMIT;

	/* Frequent calls of lake.maintain() must not leave a tiny segment each. */
	if (rules->saves_excess)
		factor = SNAPSHOT_THRESHOLD;
	if (cleanup->limit_cutoff(arena, table, limit * factor, rules->saves_excess) != 0)
		rules->excess_before_ms = cleanup->limit_cutoff(arena, table, limit, rules->saves_excess);
}

/*
 * Returns the table's retention, limited to what its owner could expire by hand.
 * If snapshots aged from their commit, a mistake in a table that had been idle
 * would lose its parent within seconds, and could not be undone.
 */
static ExpiryRules
owner_rules(const LakeRelation *relation, double factor)
{
	ExpiryRules rules = {
		.now_ms = change_now(),
		.older_than_ms = EXPIRY_BY_PROPERTY,
		.ages_when_superseded = true
	};

	if (limits_snapshots(relation))
		apply_limit(&rules, relation, factor);
	if (!has_privs_of_role(class_row(relation->relid).relowner, relation->server->owner))
	{
		keep_since(&rules, expire_protected_since(&rules));
		rules.save_since_ms = rules.now_ms - MIN_EXPIRE_AGE_MS;
	}
	return rules;
}

static int
count_expired(const LakeRelation *relation, const ExpiryRules *rules)
{
	const CleanupOps *cleanup = relation->table->format->cleanup;
	const Expiry *expiry = cleanup->find_expired(lake_current_arena(), relation->store,
												 relation->table,
												 holds_extend_rules(relation, rules));

	return expiry_count(expiry);
}

/* Expiration reads every manifest list, so the worker does it in batches. */
static List *
plan_expiry(const LakeRelation *relation, bool is_automatic)
{
	ExpiryRules rules = owner_rules(relation, is_automatic ? SNAPSHOT_THRESHOLD : 1);
	int			count;

	if (relation->store->is_managed ||
		!relation->table->format->cleanup->allows_deletion(relation->table) ||
		count_expired(relation, &rules) == 0)
		return NIL;
	keep_selected_versions(&rules, relation);
	keep_open_transactions(&rules, relation);
	count = count_expired(relation, &rules);
	if (is_automatic &&
		count < EXPIRY_FRACTION * table_snapshot_index(lake_current_arena(), relation->table,
													   relation->store)->count)
	{
		rules.now_ms -= EXPIRY_DELAY_MS;
		count = count_expired(relation, &rules);
	}
	return whole_table_if(count > 0);
}

static int64
run_expiry(const LakeRelation *relation, const MaintenanceTask *task)
{
	ExpiryRules rules = owner_rules(relation, 1);

	keep_selected_versions(&rules, relation);
	keep_open_transactions(&rules, relation);
	return expire_snapshots(relation, &rules);
}

/* ANALYZE is planned from the snapshots, so it precedes their expiration. */
const MaintenanceAction maintenance_actions[] = {
	{"rewrite_data_files", "file", true, plan_data, run_data, .adds_snapshot = true},
	{
		"rewrite_position_delete_files", "file", true, plan_deletes, run_deletes,
		.adds_snapshot = true
	},
	{"rewrite_manifests", "manifest", true, plan_manifests, run_manifests, .adds_snapshot = true},
	{"analyze", "table", false, plan_analyze, run_analyze},
	{"expire_snapshots", "snapshot", true, plan_expiry, run_expiry},
	{NULL}
};

bool
maintenance_is_due(const MaintenanceAction *action, const LakeRelation *relation)
{
	RewriteOptions options;

	if ((action->plan != plan_data && action->plan != plan_deletes) ||
		relation->table->forbids_compaction)
		return action->plan(relation, false) != NIL;
	options = rewrite_options(relation,
							  action->plan == plan_data ? REWRITE_DATA : REWRITE_POSITION_DELETES);
	return rewrite_files_has_work(relation, &options);
}

void
maintenance_compact_briefly(Oid relid)
{
	TimestampTz deadline = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), BRIEF_MS);
	const LakeRelation *relation = history_open_in_query(relid, InvalidOid);
	List	   *tasks = NIL;

	if (maintenance_is_enabled(relation->table))
		tasks = plan_data(relation, true);
	foreach_ptr(const MaintenanceTask, task, tasks)
	{
		if (GetCurrentTimestamp() > deadline)
			break;
		if (task->bytes <= BRIEF_BYTES && run_data(relation, task) > 0)
			relation = history_open_in_query(relid, InvalidOid);
	}
}

/* ---- eligibility ---- */

bool
maintenance_can_commit(const LakeTableOptions *options)
{
	return options_path(options) == NULL ||
		(options->location != NULL && registry_manages_by_path(options->format));
}

bool
maintenance_is_possible(const LakeTableOptions *options)
{
	const LakeSelector *selector = &options->selector;

	return maintenance_can_commit(options) &&
		(selector->kind == LAKE_SELECT_CURRENT ||
		 (selector->kind == LAKE_SELECT_REF && strcmp(selector->ref, "main") == 0));
}

bool
maintenance_is_enabled(const LakeTable *table)
{
	const char *value = !format_has_cleanup(table->format) ? NULL :
		table_property(lake_current_arena(), table, PROPERTY_MAINTENANCE);

	return value != NULL && pg_strcasecmp(value, "true") == 0;
}

void
maintenance_check_execute(const char *name)
{
	List	   *qualified = list_make2(makeString("lake"), makeString(pstrdup(name)));
	FuncCandidateList function = compat_functions_named(qualified);

	if (function != NULL &&
		compat_function_aclcheck(function->oid, GetUserId()) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FUNCTION, name);
}
