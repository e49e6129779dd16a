/*
 * The TableFormat for Apache Hudi.
 *
 * The history consists of the commits of the active timeline, each the child of
 * the one that completed before it.
 */
#include <string.h>

#include "hudi/write/hudi_format.h"
#include "hudi/hudi_plan.h"
#include "hudi/hudi_table.h"
#include "hudi/hudi_time.h"
#include "hudi/write/hudi_instant.h"
#include "hudi/write/hudi_layout.h"
#include "hudi/write/hudi_publish.h"
#include "table/cleanup.h"
#include "table/history.h"

#define MAX_SUMMARY_ENTRIES 7

/* ---- choosing a snapshot ---- */

static const LakeSnapshot *
find_snapshot(LakeArena *arena, const LakeTable *base, ObjectStore *store, int64_t id)
{
	const HudiTable *table = (const HudiTable *) base;
	const HudiAction *commit = hudi_timeline_find(table->timeline, id);

	(void) arena, (void) store;
	lake_check_interrupts();

	/* The id of an old commit has no milliseconds. */
	if (commit == NULL && id > 0 && id <= INT64_MAX / 1000)
		commit = hudi_timeline_find(table->timeline, id * 1000);
	if (commit == NULL || commit->order < table->first_snapshot ||
		table->snapshots[commit->order].base.id != id)
		return NULL;
	return &table->snapshots[commit->order].base;
}

/*
 * Throws if the result depends on a commit whose time zone is unknown.  Archival
 * leaves gaps after savepoints, in which the table's state is unknown too.
 */
static const LakeSnapshot *
find_by_time(const HudiTable *table, int64_t time_us)
{
	const HudiSnapshot *found = NULL;
	bool		is_ambiguous = false;

	for (int i = table->timeline->commit_count - 1; i >= table->first_snapshot &&
		 found == NULL; i--)
	{
		const HudiSnapshot *snapshot = &table->snapshots[i];
		int64_t		earliest = snapshot->base.timestamp_ms;
		int64_t		latest = earliest;

		if (earliest == LAKE_UNKNOWN_TIME)
		{
			earliest = hudi_instant_time(snapshot->commit->completed) - HUDI_MAX_ZONE_OFFSET;
			latest = hudi_instant_time(snapshot->commit->completed) - HUDI_MIN_ZONE_OFFSET;
		}
		/* If a commit is certainly too late, so are its successors. */
		if (latest * 1000 <= time_us)
			found = snapshot;
		else
			is_ambiguous = earliest * 1000 <= time_us;
	}
	if (is_ambiguous)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Use a snapshot id. If the table's writers use UTC, set hoodie.table.timeline.timezone to UTC.",
						"cannot select a commit by time, because the time zone of the Hudi timeline is unknown");
	return found != NULL && found->commit->instant >= table->timeline->first_active ? &found->base :
		NULL;
}

static const char *
commit_location(LakeArena *arena, const HudiTable *table, const HudiSnapshot *snapshot)
{
	return lake_printf(arena, "%s/%s/%s", table->base.location, table->config->timeline_path,
					   snapshot->commit->file_name);
}

static const char *
history_hint(LakeArena *arena, const HudiTable *table)
{
	if (table->base.current_snapshot == NULL)
		return "The table has no commits.";
	return lake_printf(arena, "The active timeline has commits from instant %lld to %lld.",
					   (long long) table->snapshots[table->first_snapshot].base.id,
					   (long long) table->base.current_snapshot->id);
}

static LakeVersion
resolve(LakeArena *arena, const LakeTable *base, ObjectStore *store, const LakeSelector *selector)
{
	const HudiTable *table = (const HudiTable *) base;
	const LakeSnapshot *snapshot;

	if (selector->kind == LAKE_SELECT_REF && strcmp(selector->ref, "main") != 0)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, "A Hudi table has only the branch \"main\".",
						"branch or tag \"%s\" does not exist", selector->ref);
	if (selector->kind == LAKE_SELECT_REF || selector->kind == LAKE_SELECT_CURRENT)
		return (LakeVersion) {base->current_snapshot, base->schema, true};
	snapshot = selector->kind == LAKE_SELECT_TIME ? find_by_time(table, selector->time_us) :
		find_snapshot(arena, base, store, selector->snapshot_id);
	if (snapshot == NULL && selector->kind == LAKE_SELECT_TIME)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, history_hint(arena, table),
						"the table had no commit at that time, or it has been archived");
	if (snapshot == NULL)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, history_hint(arena, table),
						"snapshot %lld does not exist, or has been archived",
						(long long) selector->snapshot_id);
	return (LakeVersion) {snapshot, base->schemas[snapshot->schema_id], false};
}

/* ---- history ---- */

typedef struct CommitIterator
{
	SnapshotIterator base;
	const HudiTable *table;
	int			next;
} CommitIterator;

static void
add_summary(SnapshotInfo *info, KeyValue *pairs, const char *key, const char *value)
{
	pairs[info->summary_count].key = key;
	pairs[info->summary_count++].value = value;
}

static void
summarize(LakeArena *arena, const HudiSnapshot *snapshot, SnapshotInfo *info)
{
	KeyValue   *pairs = lake_alloc_array(arena, MAX_SUMMARY_ENTRIES, sizeof *pairs);
	const HudiWrite *sums = &snapshot->written;

	info->summary = pairs;
	add_summary(info, pairs, "hudi.action", snapshot->commit->kind);
	if (!snapshot->has_metadata)
		return;
	add_summary(info, pairs, "hudi.operation", snapshot->operation);
	add_summary(info, pairs, "added-data-files",
				lake_printf(arena, "%lld", (long long) snapshot->written_files));
	add_summary(info, pairs, "added-files-size",
				lake_printf(arena, "%lld", (long long) sums->size));
	add_summary(info, pairs, "added-records",
				lake_printf(arena, "%lld", (long long) sums->inserts));
	add_summary(info, pairs, "deleted-records",
				lake_printf(arena, "%lld", (long long) sums->deletes));
	add_summary(info, pairs, "hudi.updated-records",
				lake_printf(arena, "%lld", (long long) sums->updates));
}

static bool
next_snapshot(SnapshotIterator *base, LakeArena *arena, SnapshotInfo *info)
{
	CommitIterator *iterator = (CommitIterator *) base;
	const HudiTable *table = iterator->table;
	const HudiSnapshot *snapshot;

	if (iterator->next == table->timeline->commit_count)
		return false;
	snapshot = &table->snapshots[iterator->next++];
	info->id = snapshot->base.id;
	info->parent_id = snapshot->base.parent_id;
	info->has_parent = info->parent_id != -1;
	info->sequence_number = snapshot->base.sequence_number;
	info->timestamp_ms = snapshot->base.timestamp_ms;
	info->schema_id = snapshot->base.schema_id;
	info->manifest_list = commit_location(arena, table, snapshot);
	info->operation = snapshot->base.operation;
	summarize(arena, snapshot, info);
	return true;
}

static SnapshotIterator *
list_snapshots(LakeArena *arena, const LakeTable *table, ObjectStore *store, bool with_summaries)
{
	CommitIterator *iterator = lake_alloc(arena, sizeof *iterator);

	(void) store, (void) with_summaries;
	iterator->base.next = next_snapshot;
	iterator->table = (const HudiTable *) table;
	iterator->next = iterator->table->first_snapshot;
	return &iterator->base;
}

static const SnapshotLogEntry *
snapshot_log(LakeArena *arena, const LakeTable *base, ObjectStore *store, size_t *count)
{
	const HudiTable *table = (const HudiTable *) base;
	const HudiSnapshot *snapshots = table->snapshots + table->first_snapshot;
	SnapshotLogEntry *log;

	(void) store;
	*count = (size_t) (table->timeline->commit_count - table->first_snapshot);
	log = lake_alloc_array(arena, *count, sizeof *log);
	for (size_t i = 0; i < *count; i++)
		log[i] = (SnapshotLogEntry) {snapshots[i].base.timestamp_ms, snapshots[i].base.id};
	return log;
}

/* Opening the table has read all commits, so only data files remain to be prefetched. */
static size_t
prefetch_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				 const LineageStep *steps, size_t count)
{
	(void) arena, (void) table, (void) store, (void) steps;
	return count;
}

static const HistoryOps history_ops = {
	.find_snapshot = find_snapshot,
	.snapshots = list_snapshots,
	.snapshot_log = snapshot_log,
	.refs = history_linear_refs,
	.plan_changes = hudi_plan_changes,
	.prefetch_changes = prefetch_changes
};

/* ---- properties ---- */

static const KeyValue *
list_properties(LakeArena *arena, const LakeTable *table, int *count)
{
	const Properties *properties = ((const HudiTable *) table)->config->properties;

	(void) arena;
	*count = properties->count;
	return properties->items;
}

static const PropertyOps property_ops = {.list = list_properties};

/* ---- writing ---- */

/* A replace commit can remove the file groups of any table. */
static void
check_truncate(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			   const LakeSnapshot *snapshot)
{
	(void) arena, (void) store, (void) table, (void) snapshot;
}

/* Hudi has no table properties for this.  A retry reuses the instant and its files. */
static RetryPolicy
retry_policy(const LakeTable *table)
{
	(void) table;
	return (RetryPolicy) {.retries = 100, .min_wait_ms = 10, .max_wait_ms = 1000,
						  .total_ms = 1800000};
}

const TableFormat hudi_format = {
	.name = "hudi",
	.binds_by_name = true,
	.has_record_keys = true,
	.history = &history_ops,
	.cleanup = &cleanup_read_only,
	.properties = &property_ops,
	.open = hudi_open,
	.resolve = resolve,
	.plan = hudi_plan,
	.estimate = hudi_estimate,
	.estimate_samples_files = true,
	.totals = hudi_totals,
	.list_files = hudi_list_files,
	.check_truncate = check_truncate,
	.write_options = hudi_write_options,
	.retry_policy = retry_policy,
	.commit_create = hudi_commit_create,
	.commit_build = hudi_commit_build,
	.commit_updates = hudi_commit_updates,
	.commit_validate = hudi_commit_validate,
	.commit_copy = hudi_commit_copy,
	.plan_inserted = hudi_plan_inserted,
	.commit_evidence = hudi_commit_evidence,
	.match_evidence = hudi_match_evidence,
	.search_files = hudi_search_timeline
};
