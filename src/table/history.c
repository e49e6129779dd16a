/*
 * Ancestry, time lookups and other history queries, built on HistoryOps.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_scan.h"
#include "base/key_set.h"
#include "base/sort.h"
#include "base/text.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "table/history.h"

/* ---- snapshots and refs ---- */

const LakeSnapshot *
table_find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					int64_t id)
{
	return table->format->history->find_snapshot(arena, table, store, id);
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
snapshot_starts_empty(const SnapshotInfo *info)
{
	const char *added = snapshot_summary_value(info, "added-data-files");
	const char *deleted = snapshot_summary_value(info, "deleted-data-files");
	const char *total = snapshot_summary_value(info, "total-data-files");

	if (info->has_parent || total == NULL)
		return !info->has_parent && info->sequence_number == 1;
	return (deleted == NULL || strcmp(deleted, "0") == 0) &&
		strcmp(added == NULL ? "0" : added, total) == 0;
}

static bool
is_own_commit(const SnapshotInfo *info)
{
	const char *engine = snapshot_summary_value(info, "engine-name");

	return engine != NULL && strcmp(engine, SUMMARY_OWN_ENGINE) == 0;
}

/* Returns the entry of the snapshot log that a snapshot superseded when it was made, or NULL. */
static const SnapshotLogEntry *
find_superseded(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const SnapshotInfo *info)
{
	size_t		count;
	const SnapshotLogEntry *log = table->format->history->snapshot_log(arena, table, store, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (log[i].snapshot_id == info->id)
			return i > 0 && log[i - 1].timestamp_ms <= info->timestamp_ms ? &log[i - 1] : NULL;
	}
	return NULL;
}

bool
table_state_before(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				   const SnapshotInfo *info, int64_t *id)
{
	const SnapshotLogEntry *superseded;
	int64_t		files;

	*id = info->has_parent ? info->parent_id : -1;
	if (!snapshot_starts_empty(info))
		return info->has_parent;
	if (info->sequence_number == 1 || table->format->history->refs == history_linear_refs)
		return true;
	superseded = find_superseded(arena, table, store, info);

	/*
	 * We replace no tables, but a rollback to the empty table starts again
	 * without files.  If we have added some, a replacement that left no
	 * snapshot lies in between.
	 */
	if (is_own_commit(info))
		return superseded == NULL ||
			(snapshot_summary_id(info, "total-data-files", &files) && files == 0);
	if (superseded != NULL)
		*id = superseded->snapshot_id;

	/* Staging and cherry-picking never replace a table either. */
	return superseded != NULL || snapshot_summary_value(info, "wap.id") != NULL ||
		snapshot_summary_value(info, SUMMARY_SOURCE_ID) != NULL;
}

bool
table_was_empty_before(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					   const SnapshotInfo *info)
{
	int64_t		id;

	return table_state_before(arena, table, store, info, &id) && id == -1;
}

bool
snapshot_keeps_row_ids(const SnapshotInfo *info)
{
	return is_own_commit(info) || snapshot_summary_value(info, "iceberg-version") != NULL;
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
			__builtin_mul_overflow(wrapped, 10, &wrapped) ||
			__builtin_add_overflow(wrapped, (uint64_t) (c - '0'), &wrapped))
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

/* ---- changes between snapshots ---- */

typedef struct Ancestor
{
	int64_t		id;
	int64_t		parent_id;		/* -1 if there is none */
	bool		is_rewrite;
} Ancestor;

COMPARE_BY_NUMBER(compare_ids, Ancestor, id);

/* Looks up snapshots by id.  Unless the iterator can seek, they are all read in advance. */
typedef struct AncestorFinder
{
	SnapshotIterator *iterator;
	LakeArena  *scratch;
	LAKE_ARRAY(Ancestor) sorted;
} AncestorFinder;

static bool
read_ancestor(AncestorFinder *finder, Ancestor *ancestor)
{
	const SnapshotInfo *info;

	lake_arena_reset(finder->scratch);
	info = snapshot_iterator_next(finder->iterator, finder->scratch);
	if (info != NULL)
		*ancestor = (Ancestor) {info->id, info->has_parent ? info->parent_id : -1,
								snapshot_has_operation(info, "replace")};
	return info != NULL;
}

/* The finder will know at least the descendants of "from". */
static AncestorFinder
begin_finder(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t from)
{
	AncestorFinder finder = {
		table_snapshots(arena, table, store), lake_arena_create(arena, "snapshot"), {.arena = arena}
	};
	Ancestor	ancestor;

	if (from != -1 && finder.iterator->skip_to != NULL)
		finder.iterator->skip_to(finder.iterator, from);
	while (finder.iterator->seek == NULL && read_ancestor(&finder, &ancestor))
		lake_array_append(&finder.sorted, ancestor);
	lake_sort(finder.sorted.items, finder.sorted.count, sizeof ancestor, compare_ids);
	return finder;
}

static bool
find_ancestor(AncestorFinder *finder, int64_t id, Ancestor *ancestor)
{
	const Ancestor *found;

	if (finder->iterator->seek != NULL)
		return finder->iterator->seek(finder->iterator, id) && read_ancestor(finder, ancestor);
	ancestor->id = id;
	found = finder->sorted.count == 0 ? NULL :
		bsearch(ancestor, finder->sorted.items, finder->sorted.count, sizeof *found, compare_ids);
	if (found != NULL)
		*ancestor = *found;
	return found != NULL;
}

SnapshotLineage
table_lineage(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			  int64_t from, int64_t to)
{
	SnapshotLineage lineage = {.is_complete = true, .end_id = to};
	AncestorFinder finder = begin_finder(arena, table, store, from);
	KeySet	   *visited = key_set_create(arena);
	LAKE_ARRAY(Ancestor) path = {.arena = arena};
	LineageStep *steps;
	LineageStep *rewrites;
	Ancestor	ancestor;

	for (int64_t id = to; id != from; id = ancestor.parent_id)
	{
		/* Reaching a snapshot twice means that the parents form a cycle. */
		lineage.is_complete = id != -1 && find_ancestor(&finder, id, &ancestor) &&
			key_set_add(visited, (LakeBytes) {(const uint8_t *) &id, sizeof id}) == path.count;
		if (!lineage.is_complete)
			break;
		lineage.end_id = id;
		lake_array_append(&path, ancestor);
	}
	lineage.steps = steps = lake_alloc_array(arena, path.count + 1, sizeof *steps);
	lineage.rewrites = rewrites = lake_alloc_array(arena, path.count + 1, sizeof *steps);
	while (path.count > 0)
	{
		LineageStep *step;

		ancestor = path.items[--path.count];
		step = ancestor.is_rewrite ? &rewrites[lineage.rewrite_count++] : &steps[lineage.count++];
		*step = (LineageStep) {ancestor.parent_id, ancestor.id};
	}
	return lineage;
}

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
