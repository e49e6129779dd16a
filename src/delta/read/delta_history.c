/*
 * The history of a Delta table, in which each version is a snapshot.
 *
 * A version's time is the one in its commit if the table has in-commit timestamps.
 * Otherwise it is the modification time of the commit file, raised where necessary
 * so that times increase, as in Spark.
 */
#include <stdckdint.h>
#include <string.h>
#include <time.h>

#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "base/text.h"
#include "delta/log/checkpoint_reader.h"
#include "delta/log/file_stats.h"
#include "delta/read/delta_changes.h"
#include "delta/read/delta_history.h"
#include "delta/read/delta_scan.h"
#include "io/file.h"
#include "runtime/array.h"
#include "table/lineage/copied_rows.h"

/* ---- summaries ---- */

typedef struct Summarizer
{
	ActionVisitor base;
	const char *location;
	BytesPool	pool;
	LAKE_ARRAY(DeltaAction) files;
	CommitSummary *summary;
} Summarizer;

/* Returns the number in a member of an object, which may be quoted, or -1. */
static int64_t
number_in(LakeBytes object, const char *key)
{
	LakeBytes	value = commit_info_member(object, key);
	int64_t		number;

	if (token_is_string(value))
		value = (LakeBytes) {value.data + 1, value.len - 2};
	return json_scan_int64(value, &number) && number >= 0 ? number : -1;
}

int64_t
commit_info_version(LakeArena *arena, LakeBytes info, const char *key, int number)
{
	lake_check_interrupts();
	return number_in(commit_info_member(info, DELTA_SUMMARY_MEMBER),
					 summary_numbered_key(arena, key, number));
}

bool
commit_info_picks(LakeArena *arena, LakeBytes info, int64_t first, int64_t last)
{
	int64_t		listed;

	for (int i = 1; (listed = commit_info_version(arena, info, SUMMARY_SOURCE_ID, i)) >= 0; i++)
	{
		int64_t		through = commit_info_version(arena, info, SUMMARY_SOURCE_THROUGH_ID, i);

		if (listed <= last && (listed >= first || through >= first))
			return true;
	}
	return false;
}

int64_t
commit_info_reverted_through(LakeArena *arena, LakeBytes info, int number)
{
	int64_t		last = commit_info_version(arena, info, SUMMARY_REVERTED_THROUGH_ID, number);

	return last >= 0 ? last : commit_info_version(arena, info, SUMMARY_REVERTED_ID, number);
}

bool
commit_info_reverts(LakeArena *arena, LakeBytes info, int64_t first, int64_t last)
{
	int64_t		listed;

	for (int i = 1; (listed = commit_info_version(arena, info, SUMMARY_REVERTED_ID, i)) >= 0; i++)
	{
		if (listed <= last && commit_info_reverted_through(arena, info, i) >= first)
			return true;
	}
	return false;
}

bool
commit_info_restores(LakeBytes info, int64_t *target)
{
	*target = number_in(commit_info_member(info, DELTA_SUMMARY_MEMBER), SUMMARY_RESTORED_ID);
	if (*target >= 0)
		return true;
	if (!token_is(commit_info_member(info, "operation"), "\"RESTORE\""))
		return false;
	*target = number_in(commit_info_member(info, "operationParameters"), "version");
	return true;
}

static void
collect_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	Summarizer *state = (Summarizer *) visitor;
	DeltaAction copy = action_copy(&state->pool, action);

	(void) scratch;
	if (action->kind == ACTION_COMMIT_INFO)
		state->summary->info = copy.body;
	else if (action->uri == NULL)
		state->summary->changes_definition = true;
	else
		lake_array_append(&state->files, copy);
}

static int64_t
deleted_rows(const Summarizer *state, const DeltaAction *action)
{
	return action->vector.data == NULL ? 0 :
		vector_descriptor_parse(state->pool.arena, state->location, action->vector)->record_count;
}

/* A file that is both removed and added has only had its deletion vector replaced. */
static void
count_files(const Summarizer *state, const DeltaAction *actions, size_t count)
{
	CommitSummary *summary = state->summary;
	BytesMap	by_uri[2];

	bytes_map_init(&by_uri[ACTION_ADD], state->pool.arena);
	bytes_map_init(&by_uri[ACTION_REMOVE], state->pool.arena);
	for (size_t i = 0; i < count; i++)
	{
		if (bytes_map_find(&by_uri[actions[i].kind], text_as_bytes(actions[i].uri)) == NULL)
			bytes_map_add(&by_uri[actions[i].kind], text_as_bytes(actions[i].uri),
						  (void *) &actions[i]);
	}
	for (size_t i = 0; i < count; i++)
	{
		const DeltaAction *action = &actions[i];
		bool		is_add = action->kind == ACTION_ADD;
		const DeltaAction *other = bytes_map_find(&by_uri[is_add ? ACTION_REMOVE : ACTION_ADD],
												  text_as_bytes(action->uri));

		lake_check_interrupts();
		summary->changes_data |= action->changes_data;
		if (other == NULL)
		{
			summary->adds_rows |= is_add;
			summary->removes_rows |= !is_add;
			summary->files[action->kind]++;
			delta_add_total(&summary->bytes[action->kind], action->size);
			delta_add_total(&summary->records[action->kind], stats_row_count(action->stats));
		}
		else if (is_add)
		{
			int64_t		more = deleted_rows(state, action) - deleted_rows(state, other);

			summary->removes_rows = true;
			summary->adds_rows |= more < 0;
			delta_add_total(&summary->deleted_positions, more < 0 ? 0 : more);
		}
	}
}

bool
delta_summarize(LakeArena *arena, const DeltaTable *table, ObjectStore *store, int64_t version,
				CommitSummary *summary)
{
	Summarizer	state = {
		.base = {FILE_ACTIONS | HEADER_ACTIONS | ACTION_BIT(ACTION_COMMIT_INFO), collect_action},
		.location = table->base.location, .summary = summary
	};

	*summary = (CommitSummary) {0};
	bytes_pool_init(&state.pool, arena);
	lake_array_init(&state.files, arena);
	if (!delta_read_commit(arena, table, store, version, &state.base))
		return false;
	count_files(&state, state.files.items,
				state.files.count);
	return true;
}

static void
add_entry(LakeBuffer *pairs, const char *key, const char *value)
{
	KeyValue	pair = {key, value};

	buffer_append(pairs, &pair, sizeof pair);
}

/* An absent counter means zero, so an unknown one is NULL. */
static void
add_number(LakeBuffer *pairs, const char *key, int64_t number)
{
	if (number != 0)
		add_entry(pairs, key, number < 0 ? NULL :
				  lake_printf(pairs->arena, "%lld", (long long) number));
}

/* Adds a scanned value, if it is a string. */
static void
add_string(LakeBuffer *pairs, const char *key, LakeBytes value)
{
	if (token_is_string(value))
		add_entry(pairs, key, token_cstring(pairs->arena, value, key));
}

/* Adds the target of another engine's RESTORE, which is unknown if it was given as a time. */
static void
add_restored_version(LakeBuffer *pairs, LakeBytes info)
{
	LakeBytes	version = commit_info_member(commit_info_member(info, "operationParameters"),
											 "version");

	if (!token_is(commit_info_member(info, "operation"), "\"RESTORE\""))
		return;
	if (version.data == NULL)
		add_entry(pairs, SUMMARY_RESTORED_ID, "unknown");
	else if (token_is_string(version))
		add_string(pairs, SUMMARY_RESTORED_ID, version);
	else
		add_entry(pairs, SUMMARY_RESTORED_ID,
				  lake_strndup(pairs->arena, (const char *) version.data, version.len));
}

/* Returns SnapshotInfo.label. */
static const char *
label_commit(const CommitSummary *commit, int64_t version)
{
	bool		has_files = commit->adds_rows || commit->removes_rows;

	if (version == 0)
		return "create";
	if (token_is(commit_info_member(commit->info, "operation"), "\"RESTORE\""))
		return "restore";
	return has_files ? NULL : commit->changes_definition ? "alter" : "no-op";
}

/* Returns the Iceberg operation that corresponds to a commit. */
static const char *
commit_operation(const CommitSummary *commit)
{
	if (!commit->changes_data)
		return "replace";
	if (!commit->removes_rows)
		return "append";
	return commit->adds_rows ? "overwrite" : "delete";
}

/* operationParameters is left out, because its predicates can reveal values. */
static void
describe_commit(LakeArena *arena, const CommitSummary *commit, SnapshotInfo *info)
{
	LakeBytes	own = commit_info_member(commit->info, DELTA_SUMMARY_MEMBER);
	LakeBuffer	pairs;
	JsonScan	scan;
	LakeBytes	key;
	LakeBytes	value;

	info->operation = commit_operation(commit);
	info->label = label_commit(commit, info->id);
	buffer_init(&pairs, arena);
	add_number(&pairs, "added-data-files", commit->files[ACTION_ADD]);
	add_number(&pairs, "added-records", commit->records[ACTION_ADD]);
	add_number(&pairs, "added-files-size", commit->bytes[ACTION_ADD]);
	add_number(&pairs, "deleted-data-files", commit->files[ACTION_REMOVE]);
	add_number(&pairs, "deleted-records", commit->records[ACTION_REMOVE]);
	add_number(&pairs, "removed-files-size", commit->bytes[ACTION_REMOVE]);
	add_number(&pairs, "added-position-deletes", commit->deleted_positions);
	/* Without any counter, the changes would be taken for unknown. */
	if (pairs.len == 0)
		add_entry(&pairs, "added-data-files", "0");
	add_string(&pairs, "delta.operation", commit_info_member(commit->info, "operation"));
	add_string(&pairs, "engine-name", commit_info_member(commit->info, "engineInfo"));
	if (own.len > 0 && own.data[0] == '{')
	{
		json_scan_begin_object(&scan, own);
		while (json_scan_next_member(&scan, &key, &value))
			add_string(&pairs, lake_strndup(arena, (const char *) key.data, key.len), value);
	}
	else
		add_restored_version(&pairs, commit->info);
	info->summary = (const KeyValue *) (void *) pairs.data;
	info->summary_count = (int) (pairs.len / sizeof(KeyValue));
}

/* ---- the timeline ---- */

/* The versions that the log can reconstruct */
typedef struct Timeline
{
	const DeltaTable *table;
	ObjectStore *store;
	size_t		count;			/* at least 1 */
	SnapshotLogEntry *entries;	/* with file times; see entry_time() */
	int64_t		first_timed;	/* the first version with an in-commit
								 * timestamp */
} Timeline;

static void
append_version(LakeBuffer *entries, int64_t version, int64_t time_ms)
{
	const SnapshotLogEntry *last = entries->len == 0 ? NULL :
		(const SnapshotLogEntry *) (void *) (entries->data + entries->len) - 1;
	SnapshotLogEntry entry = {time_ms, version};

	if (last != NULL && last->snapshot_id >= version)
		return;
	if (last != NULL && time_ms <= last->timestamp_ms && last->timestamp_ms < INT64_MAX)
		entry.timestamp_ms = last->timestamp_ms + 1;
	buffer_append(entries, &entry, sizeof entry);
}

static Timeline
read_timeline(LakeArena *arena, const DeltaTable *table, ObjectStore *store)
{
	LogListing	listing = log_list_all(arena, store, &table->log);
	Timeline	timeline = {.table = table, .store = store, .first_timed = INT64_MAX};
	int64_t		last = delta_committed_version(table);
	int64_t		reached = -1;
	LakeBuffer	entries;

	buffer_init(&entries, arena);
	for (size_t i = 0, j = 0; i < listing.commit_count && listing.commits[i].version <= last; i++)
	{
		const LogCommit *commit = &listing.commits[i];

		for (; j < listing.checkpoint_count &&
			 listing.checkpoints[j].version <= commit->version; j++)
		{
			reached = listing.checkpoints[j].version;
			if (reached < commit->version)
				append_version(&entries, reached, listing.checkpoints[j].modified_ms);
		}
		if (commit->version > reached + 1)
			continue;
		reached = commit->version;
		append_version(&entries, reached, commit->modified_ms);
	}
	append_version(&entries, table->snapshot.id, table->snapshot.timestamp_ms);
	timeline.entries = (SnapshotLogEntry *) (void *) entries.data;
	timeline.count = entries.len / sizeof *timeline.entries;
	if (definition_has_commit_times(table->definition))
		timeline.first_timed = definition_number(table->definition,
												 "delta.inCommitTimestampEnablementVersion", 0);
	return timeline;
}

typedef struct TimeFinder
{
	ActionVisitor base;
	int64_t		time_ms;
} TimeFinder;

static void
find_time(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	(void) scratch;
	(void) json_scan_int64(commit_info_member(action->body, "inCommitTimestamp"),
						   &((TimeFinder *) visitor)->time_ms);
}

/* Returns the time of a version, reading its commit if that has the time. */
static int64_t
entry_time(LakeArena *arena, const Timeline *timeline, size_t index)
{
	const SnapshotLogEntry *entry = &timeline->entries[index];
	TimeFinder	finder = {{ACTION_BIT(ACTION_COMMIT_INFO), find_time}, entry->timestamp_ms};

	if (entry->snapshot_id >= timeline->first_timed)
		(void) delta_read_commit(arena, timeline->table, timeline->store, entry->snapshot_id,
								 &finder.base);
	return finder.time_ms;
}

/* Returns the index of the first entry in [low, high) that is later than time_ms, or high. */
static size_t
search_time(LakeArena *arena, const Timeline *timeline, size_t low, size_t high, int64_t time_ms)
{
	return low + LOWER_BOUND(size_t, i, high > low ? high - low : 0,
							 entry_time(arena, timeline, low + i) <= time_ms);
}

static const char *
format_time(LakeArena *arena, int64_t time_ms)
{
	time_t		seconds = (time_t) (time_ms / 1000);
	struct tm	parts;
	char		text[64];

	if (time_ms < 0 || gmtime_r(&seconds, &parts) == NULL ||
		strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts) == 0)
		return lake_printf(arena, "%lld ms", (long long) time_ms);
	return lake_printf(arena, "%s.%03d+00", text, (int) (time_ms % 1000));
}

/* The two kinds of times are searched separately, since copying a table changes file times. */
static int64_t
version_at(LakeArena *arena, const Timeline *timeline, int64_t time_us)
{
	int64_t		time_ms = time_us / 1000 - (time_us % 1000 < 0);
	size_t		untimed = 0;
	size_t		end;

	while (untimed < timeline->count &&
		   timeline->entries[untimed].snapshot_id < timeline->first_timed)
		untimed++;
	end = search_time(arena, timeline, untimed, timeline->count, time_ms);
	if (end == untimed)
		end = search_time(arena, timeline, 0, untimed, time_ms);
	if (end == 0)
		lake_throw_hint(LAKE_ERROR_UNDEFINED,
						lake_printf(arena, "The oldest version in the log is %lld, from %s.",
									(long long) timeline->entries[0].snapshot_id,
									format_time(arena, entry_time(arena, timeline, 0))),
						"Delta table has no version as of %s", format_time(arena, time_ms));
	/* The version that was current may be one that the log has lost. */
	if (end < timeline->count &&
		timeline->entries[end].snapshot_id != timeline->entries[end - 1].snapshot_id + 1)
		lake_throw(LAKE_ERROR_UNDEFINED, "log of the Delta table has a gap at %s",
				   format_time(arena, time_ms));
	return timeline->entries[end - 1].snapshot_id;
}

int64_t
delta_version_as_of(LakeArena *arena, const DeltaTable *table, ObjectStore *store, int64_t time_ms)
{
	Timeline	timeline = read_timeline(arena, table, store);
	size_t		end = search_time(arena, &timeline, 0, timeline.count, time_ms);

	return end == 0 ? -1 : timeline.entries[end - 1].snapshot_id;
}

LakeVersion
delta_resolve(LakeArena *arena, const LakeTable *base, ObjectStore *store,
			  const LakeSelector *selector)
{
	const DeltaTable *table = delta_table(base);
	int64_t		version = selector->snapshot_id;
	const DeltaTable *found;

	if (selector->kind == LAKE_SELECT_REF && strcmp(selector->ref, "main") != 0)
		lake_throw_hint(LAKE_ERROR_UNDEFINED, "A Delta table has only the branch \"main\".",
						"branch or tag \"%s\" does not exist", selector->ref);
	if (selector->kind == LAKE_SELECT_CURRENT || selector->kind == LAKE_SELECT_REF)
		return (LakeVersion) {&table->snapshot, base->schema, true};
	if (selector->kind == LAKE_SELECT_TIME)
	{
		LakeArena  *scratch = lake_arena_create(arena, "Delta timeline");
		Timeline	timeline = read_timeline(scratch, table, store);

		version = version_at(scratch, &timeline, selector->time_us);
		lake_arena_destroy(scratch);
	}
	found = delta_find_version(arena, table, store, version);
	if (found == NULL)
		lake_throw_hint(LAKE_ERROR_UNDEFINED,
						lake_printf(arena, "The log has versions %lld to %lld.",
									(long long) read_timeline(arena, table,
															  store).entries[0].snapshot_id,
									(long long) table->snapshot.id),
						"Delta table has no version %lld", (long long) version);
	return (LakeVersion) {&found->snapshot, found->base.schema, false};
}

/* ---- HistoryOps ---- */

static const LakeSnapshot *
find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t id)
{
	const DeltaTable *found = delta_find_version(arena, delta_table(table), store, id);

	return found == NULL ? NULL : &found->snapshot;
}

#define COMMITS_AHEAD 64

typedef struct VersionIterator
{
	SnapshotIterator base;
	Timeline	timeline;
	bool		with_summaries;
	size_t		next;
	LakeArena  *ahead;			/* owns the prefetched commits */
	size_t		ahead_end;		/* index after them */
} VersionIterator;

/* Requests the next commits.  The first comes alone, since many callers want only one. */
static void
prefetch_commits(VersionIterator *iterator)
{
	const Timeline *timeline = &iterator->timeline;
	int64_t		first = timeline->entries[iterator->next].snapshot_id;
	int			count = iterator->ahead_end == 0 ? 1 : COMMITS_AHEAD;

	if (iterator->next < iterator->ahead_end ||
		(!iterator->with_summaries && first < timeline->first_timed))
		return;
	lake_arena_reset(iterator->ahead);
	iterator->ahead_end = iterator->next + (size_t) count;
	delta_prefetch_commits(iterator->ahead, timeline->table, timeline->store, first, count);
}

static bool
next_snapshot(SnapshotIterator *base, LakeArena *arena, SnapshotInfo *info)
{
	VersionIterator *iterator = (VersionIterator *) base;
	const Timeline *timeline = &iterator->timeline;
	CommitSummary commit;

	if (iterator->next == timeline->count)
		return false;
	prefetch_commits(iterator);
	info->id = timeline->entries[iterator->next].snapshot_id;
	info->timestamp_ms = entry_time(arena, timeline, iterator->next++);
	info->has_parent = info->id > 0;
	info->parent_id = info->id - 1;
	info->sequence_number = info->id + 1;
	info->schema_id = -1;
	if (iterator->with_summaries &&
		delta_summarize(arena, timeline->table, timeline->store, info->id, &commit))
	{
		info->manifest_list = log_commit_file(arena, &timeline->table->log, info->id);
		describe_commit(arena, &commit, info);
		/* A table can be created with files that are marked as unchanged. */
		if (info->id == 0)
			info->operation = "append";
	}
	return true;
}

static void
skip_to(SnapshotIterator *base, int64_t id)
{
	VersionIterator *iterator = (VersionIterator *) base;

	/* Keep the last one, so that a caller can name the oldest known ancestor. */
	while (iterator->next + 1 < iterator->timeline.count &&
		   iterator->timeline.entries[iterator->next].snapshot_id < id)
		iterator->next++;
}

static SnapshotIterator *
list_snapshots(LakeArena *arena, const LakeTable *table, ObjectStore *store, bool with_summaries)
{
	VersionIterator *iterator = lake_alloc(arena, sizeof *iterator);

	iterator->base = (SnapshotIterator) {.next = next_snapshot, .skip_to = skip_to};
	iterator->timeline = read_timeline(arena, delta_table(table), store);
	iterator->with_summaries = with_summaries;
	iterator->ahead = lake_arena_create(arena, "Delta commits");
	return &iterator->base;
}

static const SnapshotLogEntry *
snapshot_log(LakeArena *arena, const LakeTable *table, ObjectStore *store, size_t *count)
{
	Timeline	timeline = read_timeline(arena, delta_table(table), store);
	VersionIterator at = {.timeline = timeline, .ahead = lake_arena_create(arena, "Delta commits")};

	for (; at.next < timeline.count; at.next++)
	{
		prefetch_commits(&at);
		timeline.entries[at.next].timestamp_ms = entry_time(arena, &timeline, at.next);
	}
	lake_arena_destroy(at.ahead);
	*count = timeline.count;
	return timeline.entries;
}

typedef struct SchemaCollector
{
	ActionVisitor base;
	LakeBytes	protocol;		/* the current one */
	BytesPool	pool;
	BytesMap	seen;			/* by schemaString */
	LAKE_ARRAY(const LakeSchema *) schemas;
} SchemaCollector;

static void
collect_schema(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	SchemaCollector *collector = (SchemaCollector *) visitor;
	LakeBytes	text;
	const LakeSchema *schema;

	(void) scratch;
	if (!json_scan_member(action->body, "schemaString", &text) ||
		bytes_map_find(&collector->seen, text) != NULL)
		return;
	bytes_map_add(&collector->seen, bytes_pool_copy(&collector->pool, text), collector);
	schema = &definition_parse(collector->pool.arena, collector->protocol,
							   action->body)->schema->logical;
	lake_array_append(&collector->schemas, schema);
}

/* This reads every commit, and the oldest checkpoint for what preceded them. */
static const LakeSchema *const *
list_schemas(LakeArena *arena, const LakeTable *base, ObjectStore *store, int *count)
{
	const DeltaTable *table = delta_table(base);
	LogListing	listing = log_list_all(arena, store, &table->log);
	LakeArena  *ahead = lake_arena_create(arena, "Delta commits");
	SchemaCollector collector = {
		.base = {ACTION_BIT(ACTION_METADATA), collect_schema},
		.protocol = table->definition->protocol_json
	};

	bytes_pool_init(&collector.pool, arena);
	bytes_map_init(&collector.seen, arena);
	lake_array_init(&collector.schemas, arena);
	lake_array_append(&collector.schemas, base->schema);
	if (listing.checkpoint_count > 0 &&
		listing.checkpoints[0].version <= delta_committed_version(table))
		checkpoint_read(arena, store, base->location, &listing.checkpoints[0], &collector.base);
	for (size_t i = 0; i < listing.commit_count &&
		 listing.commits[i].version <= delta_committed_version(table); i++)
	{
		if (i % COMMITS_AHEAD == 0)
		{
			lake_arena_reset(ahead);
			delta_prefetch_commits(ahead, table, store, listing.commits[i].version, COMMITS_AHEAD);
		}
		(void) delta_read_commit(arena, table, store, listing.commits[i].version, &collector.base);
	}
	lake_arena_destroy(ahead);
	*count = (int) collector.schemas.count;
	return collector.schemas.items;
}

/*
 * Returns the copies of an overwrite with a predicate.  For that, delta-rs counts only the new
 * rows, so the others in the added files are copies.
 */
static int64_t
count_uncounted_rows(const CommitSummary *commit, const ChangePlan *plan)
{
	int64_t		new_rows = number_in(commit_info_member(commit->info, "operationMetrics"),
									 "num_added_rows");
	int64_t		count = 0;

	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		const ScanTask *task = plan->files[i].task;

		if (task->record_count < 0 || task->delete_count > 0 ||
			ckd_add(&count, count, task->record_count))
			return COPIED_UNKNOWN;
	}
	return new_rows >= 0 && count > new_rows ? count - new_rows : COPIED_UNKNOWN;
}

/* Spark and delta-rs count the copied rows in operationMetrics. */
static int64_t
count_copies(LakeArena *arena, const LakeTable *table, ObjectStore *store, const SnapshotInfo *info,
			 const ChangePlan *plan)
{
	static const char *const metrics[] = {"numCopiedRows", "numTargetRowsCopied", "num_copied_rows",
	"num_target_rows_copied"};
	CommitSummary commit;
	LakeBytes	operation;

	/* Our own commits are named after the last of their statements. */
	if (!delta_summarize(arena, delta_table(table), store, info->id, &commit) ||
		commit_info_member(commit.info, DELTA_SUMMARY_MEMBER).data != NULL)
		return COPIED_UNKNOWN;
	operation = commit_info_member(commit.info, "operation");
	if (token_is(operation, "\"DELETE\""))
		return COPIED_ALL;
	for (size_t i = 0; i < sizeof metrics / sizeof *metrics; i++)
	{
		int64_t		count = number_in(commit_info_member(commit.info, "operationMetrics"),
									  metrics[i]);

		if (count >= 0)
			return count;
	}
	if (!token_is(operation, "\"WRITE\""))
		return COPIED_UNKNOWN;
	return commit_info_member(commit_info_member(commit.info, "operationParameters"),
							  "predicate").data == NULL ? 0 : count_uncounted_rows(&commit, plan);
}

const HistoryOps delta_history_ops = {
	.find_snapshot = find_snapshot,
	.snapshots = list_snapshots,
	.snapshot_log = snapshot_log,
	.refs = history_linear_refs,
	.plan_changes = delta_plan_changes,
	.plan_step = delta_plan_step,
	.prefetch_changes = delta_prefetch_changes,
	.check_snapshot = delta_check_snapshot,
	.schemas = list_schemas,
	.count_copies = count_copies,
	.type_widens = delta_type_widens
};
