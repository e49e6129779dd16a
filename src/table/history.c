/*
 * Ancestry, time lookups and other history queries, built on HistoryOps.
 */
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/sort.h"
#include "base/text.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "table/segment.h"

/* ---- snapshots and refs ---- */

const LakeSnapshot *
table_find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					int64_t id)
{
	const HistoryOps *history = table->format->history;
	const LakeSnapshot *snapshot = history->find_snapshot(arena, table, store, id);
	const LakeTable *segment;
	LakeArena  *holder;

	if (snapshot != NULL || history->segments == NULL)
		return snapshot;

	/* A caller that walks through many segments must not keep them all open. */
	holder = lake_arena_create(arena, "lake history segment");
	segment = segment_open_for(holder, table, store, id);
	if (segment != NULL)
		snapshot = history->find_snapshot(arena, segment, store, id);
	lake_arena_destroy(holder);
	return snapshot;
}

bool
table_lists_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t id)
{
	return table->format->history->find_snapshot(arena, table, store, id) != NULL;
}

void
table_check_snapshot(LakeArena *arena, ObjectStore *store, const LakeTable *table,
					 const LakeSnapshot *target, const LakeSnapshot *trusted)
{
	const HistoryOps *history = table->format->history;

	format_require(table->format, history->check_snapshot != NULL,
				   "restoring snapshots");
	history->check_snapshot(arena, store, table, target, trusted);
}

SnapshotIterator *
table_snapshots(LakeArena *arena, const LakeTable *table, ObjectStore *store)
{
	return table->format->history->snapshots(arena, table, store, true);
}

const SnapshotInfo *
snapshot_iterator_next(SnapshotIterator *iterator, LakeArena *arena)
{
	SnapshotInfo *info = lake_alloc(arena, sizeof *info);

	lake_check_interrupts();
	return iterator->next(iterator, arena, info) ? info : NULL;
}

bool
snapshot_has_operation(const SnapshotInfo *info, const char *operation)
{
	return info->operation != NULL && strcmp(info->operation, operation) == 0;
}

const char *
snapshot_summary_value(const SnapshotInfo *info, const char *key)
{
	return pairs_get(info->summary, (size_t) info->summary_count, key);
}

static bool
parse_text_id(const char *text, int64_t *id)
{
	return text != NULL && snapshot_parse_id(text_as_bytes(text), id);
}

const char *
snapshot_author(const SnapshotInfo *info)
{
	static const char *const keys[] = {SUMMARY_USER, "trino_user"};

	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++)
	{
		const char *user = snapshot_summary_value(info, keys[i]);

		if (user != NULL && user[0] != '\0')
			return user;
	}
	return NULL;
}

bool
snapshot_summary_id(const SnapshotInfo *info, const char *key, int64_t *id)
{
	return parse_text_id(snapshot_summary_value(info, key), id);
}

int64_t
snapshot_builds_on(const SnapshotInfo *info)
{
	int64_t		id;

	if (snapshot_summary_id(info, SUMMARY_RESTORED_ID, &id))
		return id;
	return info->has_parent ? info->parent_id : -1;
}

const char *
summary_numbered_key(LakeArena *arena, const char *key, int number)
{
	return number == 1 ? key : lake_printf(arena, "%s.%d", key, number);
}

static bool
next_range(const SnapshotInfo *info, const char *first_key, const char *last_key, int *position,
		   CommitRange *range)
{
	size_t		length = strlen(first_key);

	while (*position < info->summary_count)
	{
		const KeyValue *entry = &info->summary[(*position)++];
		const char *last;
		char		key[64];

		lake_check_interrupts();
		if (strncmp(entry->key, first_key, length) != 0 ||
			!parse_text_id(entry->value, &range->first_id))
			continue;
		snprintf(key, sizeof key, "%s%.16s", last_key, entry->key + length);

		/* It comes next, unless a catalog has reordered the entries. */
		last = *position < info->summary_count && strcmp(entry[1].key, key) == 0 ?
			entry[1].value : snapshot_summary_value(info, key);
		if (!parse_text_id(last, &range->last_id))
			range->last_id = range->first_id;
		return true;
	}
	return false;
}

bool
snapshot_next_reverted(const SnapshotInfo *info, int *position, CommitRange *range)
{
	return next_range(info, SUMMARY_REVERTED_ID, SUMMARY_REVERTED_THROUGH_ID, position, range);
}

bool
snapshot_next_picked(const SnapshotInfo *info, int *position, CommitRange *range)
{
	return next_range(info, SUMMARY_SOURCE_ID, SUMMARY_SOURCE_THROUGH_ID, position, range);
}

bool
snapshot_summary_is_visible(const char *key, bool shows_partitions)
{
	static const char prefix[] = "partitions.";

	return strcmp(key, SUMMARY_READS) != 0 &&
		(shows_partitions || strncmp(key, prefix, strlen(prefix)) != 0);
}

bool
snapshot_parse_id(LakeBytes value, int64_t *id)
{
	uint64_t	wrapped = 0;

	if (json_scan_int64(value, id))
		return true;
	if (value.len == 0)
		return false;
	for (size_t i = 0; i < value.len; i++)
	{
		uint8_t		c = value.data[i];

		if (c < '0' || c > '9' ||
			ckd_mul(&wrapped, wrapped, 10) ||
			ckd_add(&wrapped, wrapped, (uint64_t) (c - '0')))
			return false;
	}
	memcpy(id, &wrapped, sizeof *id);
	return true;
}

/* Is id among the snapshots of a range?  Returns if_expired if unknown. */
static bool
range_contains(const SnapshotIndex *index, CommitRange range, int64_t id, bool if_expired)
{
	int64_t		at = range.last_id;

	for (size_t passed = 0; at != id && at != range.first_id; passed++)
	{
		const SnapshotInfo *info = snapshot_index_find(index, at);

		lake_check_interrupts();
		if (info == NULL || !info->has_parent || passed == index->count)
			return if_expired;
		at = info->parent_id;
	}
	return at == id;
}

bool
snapshot_reverts_any(const SnapshotIndex *index, const SnapshotInfo *info, CommitRanges ranges)
{
	CommitRange theirs;

	for (int position = 0; snapshot_next_reverted(info, &position, &theirs);)
	{
		for (int i = 0; i < ranges.count; i++)
		{
			CommitRange ours = ranges.items[i];

			if (range_contains(index, ours, theirs.last_id, true) ||
				range_contains(index, theirs, ours.last_id,
							   snapshot_index_find(index, ours.last_id) == NULL))
				return true;
		}
	}
	return false;
}

const SnapshotRef *
snapshot_refs_find(const SnapshotRef *refs, size_t count, const char *name)
{
	lake_check_interrupts();
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(refs[i].name, name) == 0)
			return &refs[i];
	}
	return NULL;
}

const SnapshotRef *
history_linear_refs(LakeArena *arena, const LakeTable *table, size_t *count)
{
	SnapshotRef *ref = lake_alloc(arena, sizeof *ref);

	*count = table->current_snapshot != NULL;
	if (*count > 0)
		*ref = (SnapshotRef) {"main", false, table->current_snapshot->id, -1, -1, -1};
	return ref;
}

const SnapshotRef *
table_find_ref(LakeArena *arena, const LakeTable *table, const char *name)
{
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(arena, table, &count);

	return snapshot_refs_find(refs, count, name);
}

/* ---- the snapshot index ---- */

COMPARE_BY_NUMBER(compare_snapshots, SnapshotInfo, id);

const SnapshotIndex *
snapshot_index_build(LakeArena *arena, SnapshotIterator *iterator)
{
	SnapshotIndex *index = lake_alloc(arena, sizeof *index);
	SnapshotInfo info = {0};
	LAKE_ARRAY(SnapshotInfo) infos;

	lake_array_init(&infos, arena);
	while (iterator->next(iterator, arena, &info))
	{
		lake_check_interrupts();
		lake_array_append(&infos, info);
		memset(&info, 0, sizeof info);
	}
	index->count = infos.count;
	lake_sort(infos.items, index->count, sizeof info, compare_snapshots);
	index->snapshots = infos.items;
	return index;
}

const SnapshotIndex *
table_snapshot_index(LakeArena *arena, const LakeTable *table, ObjectStore *store)
{
	const HistoryOps *history = table->format->history;

	return snapshot_index_build(arena,
								history->snapshots(arena, table, store, false));
}

const SnapshotInfo *
snapshot_index_find(const SnapshotIndex *index, int64_t id)
{
	SnapshotInfo wanted = {.id = id};

	if (index->count == 0)
		return NULL;
	return bsearch(&wanted, index->snapshots, index->count, sizeof wanted,
				   compare_snapshots);
}

bool *
snapshot_index_ancestors(LakeArena *arena, const SnapshotIndex *index,
						 int64_t head)
{
	bool	   *visited = lake_alloc_array(arena, index->count + 1,
										   sizeof *visited);
	const SnapshotInfo *info = head == -1 ? NULL :
		snapshot_index_find(index, head);

	/* Stop at a visited snapshot, in case the parent links form a cycle. */
	while (info != NULL && !visited[info - index->snapshots])
	{
		visited[info - index->snapshots] = true;
		info = info->has_parent ? snapshot_index_find(index, info->parent_id) :
			NULL;
	}
	return visited;
}

const SnapshotInfo *const *
snapshot_index_lineage(LakeArena *arena, const SnapshotIndex *index,
					   int64_t head, size_t *count)
{
	bool	   *visited = lake_alloc_array(arena, index->count + 1,
										   sizeof *visited);
	const SnapshotInfo **lineage =
		lake_alloc_array(arena, index->count + 1, sizeof *lineage);
	const SnapshotInfo *info = snapshot_index_find(index, head);

	*count = 0;
	while (info != NULL && !visited[info - index->snapshots])
	{
		visited[info - index->snapshots] = true;
		lineage[(*count)++] = info;
		info = info->has_parent ? snapshot_index_find(index, info->parent_id) :
			NULL;
	}
	lake_free(arena, visited);
	return lineage;
}

/* ---- the timeline ---- */

/* Orders log entries by time, then by their position in the log. */
static int
compare_log_entries(const void *a, const void *b)
{
	const SnapshotLogEntry *left = *(const SnapshotLogEntry *const *) a;
	const SnapshotLogEntry *right = *(const SnapshotLogEntry *const *) b;

	if (left->timestamp_ms != right->timestamp_ms)
		return left->timestamp_ms > right->timestamp_ms ? 1 : -1;
	return (left > right) - (left < right);
}

/* Are the timestamps already strictly ascending? */
static bool
is_timeline(const SnapshotLogEntry *log, size_t count)
{
	for (size_t i = 1; i < count; i++)
	{
		if (log[i].timestamp_ms <= log[i - 1].timestamp_ms)
			return false;
	}
	return true;
}

const SnapshotLogEntry *
timeline_from_log(LakeArena *arena, const SnapshotLogEntry *log, size_t *count)
{
	const SnapshotLogEntry **sorted;
	SnapshotLogEntry *timeline;
	size_t		kept = 0;

	if (is_timeline(log, *count))
		return log;
	sorted = lake_alloc_array(arena, *count, sizeof *sorted);
	for (size_t i = 0; i < *count; i++)
		sorted[i] = &log[i];
	lake_sort(sorted, *count, sizeof *sorted, compare_log_entries);
	timeline = lake_alloc_array(arena, *count, sizeof *timeline);
	for (size_t i = 0; i < *count; i++)
	{
		if (kept == 0 ||
			sorted[i]->timestamp_ms != timeline[kept - 1].timestamp_ms)
			timeline[kept++] = *sorted[i];
	}
	lake_free(arena, sorted);
	*count = kept;
	return timeline;
}

const SnapshotLogEntry *
timeline_entry_at(const SnapshotLogEntry *timeline, size_t count,
				  int64_t timestamp_ms)
{
	size_t		low = LOWER_BOUND(size_t, i, count, timeline[i].timestamp_ms <= timestamp_ms);

	return low == 0 ? NULL : &timeline[low - 1];
}

const SnapshotLogEntry *
table_timeline(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			   size_t *count)
{
	const SnapshotLogEntry *log =
		table->format->history->snapshot_log(arena, table, store, count);

	return timeline_from_log(arena, log, count);
}

bool
table_log_has_gap(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				  const SnapshotLogEntry *entry, const SnapshotLogEntry *next)
{
	const HistoryOps *history = table->format->history;

	return history->log_has_gap != NULL && next->timestamp_ms > entry->timestamp_ms &&
		history->log_has_gap(arena, table, store, entry, next);
}

/* ---- changes between snapshots ---- */

const ChangePlan *
table_plan_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				   const LakeSnapshot *before, const LakeSnapshot *after,
				   const Predicate *predicate)
{
	const HistoryOps *history = table->format->history;

	format_require(table->format, history->plan_changes != NULL,
				   "reading changes");
	return history->plan_changes(arena, table, store, before, after, predicate);
}

const ChangePlan *
table_plan_step(LakeArena *arena, ChangeSeries *series, const LakeSnapshot *before,
				const LakeSnapshot *after)
{
	const HistoryOps *history = series->table->format->history;

	if (history->plan_step != NULL)
		return history->plan_step(arena, series, before, after);
	return table_plan_changes(arena, series->table, series->store, before, after,
							  series->predicate);
}
