/*
 * The tree of a table's snapshots, annotated for display in a history graph.
 *
 * Metadata is untrusted: timestamps can decrease, parents can have expired,
 * and parent links can form a cycle.  We treat a snapshot as no older than its
 * parent, so that sorting newest first never puts a parent before its child.
 * The work is O(n log n), and summary details are kept only for the snapshots
 * that will be displayed.
 *
 * Iceberg spec, "Snapshots", "Snapshot References" and "Optional Snapshot
 * Summary Fields".
 */
#include <string.h>

#include "base/sort.h"
#include "runtime/array.h"
#include "table/graph/history_tree.h"
#include "table/lineage/history_view.h"

#include <errno.h>
#include <stdckdint.h>
#include <stdlib.h>

/* Per-snapshot working state for sorting. */
typedef struct Lineage
{
	const SnapshotInfo *info;
	size_t		parent;			/* position in the index, or HISTORY_NONE */
	size_t		root;			/* position of the oldest retained ancestor */
	size_t		depth;			/* 1 for a root; 0 if not computed yet */
	bool		is_circular;
	int64_t		time_ms;		/* latest timestamp of it and its ancestors */
} Lineage;

/* Depth of a snapshot on the current path; reaching one indicates a cycle. */
#define DEPTH_PENDING	SIZE_MAX

/* ---- sorting ---- */

/*
 * Computes root, depth and time_ms for start and its unvisited ancestors, and
 * breaks any cycle.  path is workspace with one element per snapshot.
 */
static void
trace_lineage(Lineage *lineages, size_t start, size_t *path)
{
	size_t		length = 0;
	size_t		at = start;

	while (at != HISTORY_NONE && lineages[at].depth == 0)
	{
		lineages[at].depth = DEPTH_PENDING;
		path[length++] = at;
		at = lineages[at].parent;
	}
	if (at != HISTORY_NONE && lineages[at].depth == DEPTH_PENDING)
	{
		lineages[path[length - 1]].parent = HISTORY_NONE;
		lineages[path[length - 1]].is_circular = true;
		at = HISTORY_NONE;
	}
	while (length > 0)
	{
		Lineage    *lineage = &lineages[path[--length]];

		lineage->root = path[length];
		lineage->depth = 1;
		lineage->time_ms = lineage->info->timestamp_ms;
		if (at != HISTORY_NONE)
		{
			lineage->root = lineages[at].root;
			lineage->depth += lineages[at].depth;
			if (lineage->time_ms < lineages[at].time_ms)
				lineage->time_ms = lineages[at].time_ms;
		}
		at = path[length];
	}
}

/* Orders snapshots newest first, and children before their parents. */
static int
compare_lineages(const void *a, const void *b)
{
	const Lineage *left = a;
	const Lineage *right = b;

	if (left->time_ms != right->time_ms)
		return left->time_ms < right->time_ms ? 1 : -1;
	if (left->depth != right->depth)
		return left->depth < right->depth ? 1 : -1;
	if (left->info->sequence_number != right->info->sequence_number)
		return left->info->sequence_number < right->info->sequence_number ?
			1 : -1;
	return (left->info->id < right->info->id) -
		(left->info->id > right->info->id);
}

/* Creates the sorted nodes.  Returns the node index for each index entry. */
static size_t *
make_nodes(LakeArena *arena, const SnapshotIndex *index,
		   HistoryTree *tree)
{
	size_t		count = index->count;
	Lineage    *lineages = lake_alloc_array(arena, count, sizeof *lineages);
	size_t	   *map = lake_alloc_array(arena, count, sizeof *map);
	HistoryNode *nodes = lake_alloc_array(arena, count, sizeof *nodes);

	for (size_t i = 0; i < count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];
		const SnapshotInfo *parent = !info->has_parent ? NULL :
			snapshot_index_find(index, info->parent_id);

		lineages[i].info = info;
		lineages[i].parent = parent == NULL ? HISTORY_NONE :
			(size_t) (parent - index->snapshots);
	}
	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		trace_lineage(lineages, i, map);
	}
	if (count > 0)
		lake_sort(lineages, count, sizeof *lineages, compare_lineages);
	for (size_t i = 0; i < count; i++)
		map[lineages[i].info - index->snapshots] = i;
	for (size_t i = 0; i < count; i++)
	{
		nodes[i].info = lineages[i].info;
		nodes[i].parent = lineages[i].parent == HISTORY_NONE ? HISTORY_NONE :
			map[lineages[i].parent];
		nodes[i].root = map[lineages[i].root];
		nodes[i].marks = lineages[i].is_circular ? HISTORY_IS_CIRCULAR : 0;
		nodes[i].left_main_ms = HISTORY_NEVER;
	}
	lake_free(arena, lineages);
	tree->count = count;
	tree->nodes = nodes;
	return map;
}

/* ---- reachability and refs ---- */

/* Maps snapshot ids to positions in HistoryTree.nodes. */
typedef struct NodeMap
{
	const SnapshotIndex *index;
	const size_t *positions;
} NodeMap;

static size_t
find_node(const NodeMap *map, int64_t id)
{
	const SnapshotInfo *info = snapshot_index_find(map->index, id);

	return info == NULL ? HISTORY_NONE :
		map->positions[info - map->index->snapshots];
}

/* Marks a snapshot and its ancestors, stopping at one already marked. */
static void
mark_lineage(HistoryNode *nodes, size_t at, unsigned mark)
{
	while (at != HISTORY_NONE && (nodes[at].marks & mark) == 0)
	{
		nodes[at].marks |= mark;
		at = nodes[at].parent;
	}
}

/*
 * Marks the snapshots that have been on main according to the snapshot log,
 * including any rolled back since.  left_main_ms is taken from the next log
 * entry.
 */
static void
mark_main_history(LakeArena *arena, const HistoryView *view, const NodeMap *map, HistoryTree *tree)
{
	size_t		count;
	const SnapshotLogEntry *log = view_log(arena, view, &count);

	log = timeline_from_log(arena, log, &count);
	for (size_t i = 0; i < count; i++)
	{
		size_t		at = find_node(map, log[i].snapshot_id);

		if (at == HISTORY_NONE)
			continue;
		mark_lineage(tree->nodes, at, HISTORY_WAS_MAIN);
		if (i + 1 < count)
			tree->nodes[at].left_main_ms = log[i + 1].timestamp_ms;
	}
	/* A snapshot that was succeeded by its child did not leave main then. */
	for (size_t i = 0; i < tree->count; i++)
	{
		const HistoryNode *node = &tree->nodes[i];

		if ((node->marks & HISTORY_WAS_MAIN) != 0 &&
			node->parent != HISTORY_NONE)
			tree->nodes[node->parent].left_main_ms = HISTORY_NEVER;
	}
}

typedef struct NodeRef
{
	const SnapshotRef *ref;
	size_t		position;
} NodeRef;

static bool
is_main(const SnapshotRef *ref)
{
	return strcmp(ref->name, "main") == 0;
}

/* Orders refs by node, then as main, branches and tags, then by name. */
static int
compare_refs(const void *a, const void *b)
{
	const NodeRef *left = a;
	const NodeRef *right = b;

	if (left->position != right->position)
		return left->position > right->position ? 1 : -1;
	if (is_main(left->ref) != is_main(right->ref))
		return is_main(left->ref) ? -1 : 1;
	if (left->ref->is_tag != right->ref->is_tag)
		return left->ref->is_tag ? 1 : -1;
	return strcmp(left->ref->name, right->ref->name);
}

/* Attaches each ref to its node and marks the snapshots it reaches. */
static void
attach_refs(LakeArena *arena, const LakeTable *table, const NodeMap *map,
			HistoryTree *tree)
{
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(arena, table, &count);
	NodeRef    *node_refs = lake_alloc_array(arena, count, sizeof *node_refs);
	const SnapshotRef **sorted = lake_alloc_array(arena, count, sizeof *sorted);

	for (size_t i = 0; i < count; i++)
	{
		node_refs[i].ref = &refs[i];
		node_refs[i].position = find_node(map, refs[i].snapshot_id);
		if (is_main(&refs[i]))
			tree->main_head = node_refs[i].position;
		mark_lineage(tree->nodes, node_refs[i].position,
					 is_main(&refs[i]) ? HISTORY_IS_MAIN : HISTORY_IS_REFERENCED);
	}
	if (count > 0)
		lake_sort(node_refs, count, sizeof *node_refs, compare_refs);
	for (size_t i = 0; i < count; i++)
	{
		HistoryNode *node;

		sorted[i] = node_refs[i].ref;
		if (node_refs[i].position == HISTORY_NONE)
			continue;
		node = &tree->nodes[node_refs[i].position];
		if (node->ref_count++ == 0)
			node->refs = &sorted[i];
	}
	lake_free(arena, node_refs);
}

/* ---- summaries ---- */

/* Parses a non-negative count; returns COUNT_UNKNOWN if it is invalid. */
static int64_t
read_count(const char *text)
{
	char	   *end;
	long long	count;

	if (text == NULL || text[0] < '0' || text[0] > '9')
		return COUNT_UNKNOWN;
	errno = 0;
	count = strtoll(text, &end, 10);
	return errno == 0 && *end == '\0' ? count : COUNT_UNKNOWN;
}

/* A summary key, and the sign with which it contributes to each total. */
typedef struct Counter
{
	const char *key;
	int			files_added;
	int			files_removed;
	int			rows_added;
	int			rows_removed;
} Counter;

static const Counter counters[] = {
	{"added-data-files", 1, 0, 0, 0},
	{"added-delete-files", 1, 0, 0, 0},
	{"deleted-data-files", 0, 1, 0, 0},
	{"removed-delete-files", 0, 1, 0, 0},
	{"added-records", 0, 0, 1, 0},
	{"deleted-records", 0, 0, 0, 1},
	/* A deletion vector includes the one it replaces, so use the net count. */
	{"added-position-deletes", 0, 0, 0, 1},
	{"removed-position-deletes", 0, 0, 0, -1},
	/* Each equality delete can remove any number of rows. */
	{"added-equality-deletes", 0, 0, 0, 0},
	/* These only show that the writer records counts, so absent means zero. */
	{"changed-partition-count", 0, 0, 0, 0},
	{"total-records", 0, 0, 0, 0}
};

static const Counter *
find_counter(const char *key)
{
	for (size_t i = 0; i < sizeof counters / sizeof counters[0]; i++)
	{
		if (strcmp(counters[i].key, key) == 0)
			return &counters[i];
	}
	return NULL;
}

/* Adds or subtracts count.  An unknown input or overflow yields unknown. */
static void
add_count(int64_t *total, int64_t count, int factor)
{
	if (factor == 0 || *total == COUNT_UNKNOWN)
		return;
	if (count == COUNT_UNKNOWN ||
		(factor > 0 ? ckd_add(total, *total, count) :
		 ckd_sub(total, *total, count)))
		*total = COUNT_UNKNOWN;
}

void
snapshot_count_changes(const SnapshotInfo *info,
					   ChangeCounts *counts)
{
	bool		has_counts = false;
	bool		has_equality_deletes = false;
	bool		is_replace = snapshot_has_operation(info, "replace");

	memset(counts, 0, sizeof *counts);
	for (int i = 0; i < info->summary_count; i++)
	{
		const Counter *counter = find_counter(info->summary[i].key);
		int64_t		count;

		if (counter == NULL)
			continue;
		count = read_count(info->summary[i].value);
		has_counts = true;
		if (strcmp(counter->key, "added-equality-deletes") == 0)
			has_equality_deletes = count != 0;
		add_count(&counts->files_added, count, counter->files_added);
		add_count(&counts->files_removed, count, counter->files_removed);
		add_count(&counts->rows_added, count, counter->rows_added);
		add_count(&counts->rows_removed, count, counter->rows_removed);
	}
	if (!has_counts)
		*counts = (ChangeCounts) {COUNT_UNKNOWN, COUNT_UNKNOWN,
								  COUNT_UNKNOWN, COUNT_UNKNOWN};
	/* By definition, a "replace" operation changes files but not rows. */
	if (is_replace)
		counts->rows_added = counts->rows_removed = 0;
	else if (has_equality_deletes)
		counts->rows_removed = COUNT_UNKNOWN;
	else if (counts->rows_removed != COUNT_UNKNOWN && counts->rows_removed < 0)
		counts->rows_removed = 0;
}

/* Returns a summary value, or NULL if it is absent or empty. */
static const char *
find_summary(const SnapshotInfo *info, const char *key)
{
	const char *value = snapshot_summary_value(info, key);

	return value == NULL || value[0] == '\0' ? NULL : value;
}

/* Summary keys that identify the writer's job, in order of preference. */
static const struct
{
	const char *engine;			/* prefix for the value, or NULL */
	const char *key;
}			job_keys[] = {
	{NULL, SUMMARY_APPLICATION},
	{"trino", "trino_query_id"},
	{"spark", "spark.app.id"},
	{"flink", "flink.job-id"},
	{NULL, "engine-name"},
	{NULL, "app-id"}
};

/* Copies at most HISTORY_MAX_TEXT bytes of text, which may be NULL. */
static const char *
copy_truncated(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL :
		lake_strndup(arena, text, strnlen(text, HISTORY_MAX_TEXT));
}

static const char *
find_job(LakeArena *arena, const SnapshotInfo *info)
{
	for (size_t i = 0; i < sizeof job_keys / sizeof job_keys[0]; i++)
	{
		const char *job = find_summary(info, job_keys[i].key);

		if (job != NULL)
			return job_keys[i].engine == NULL ? copy_truncated(arena, job) :
				lake_printf(arena, "%s %.*s", job_keys[i].engine,
							HISTORY_MAX_TEXT, job);
	}
	return NULL;
}

static CommitRanges
read_ranges(LakeArena *arena, const SnapshotInfo *info,
			bool (*next) (const SnapshotInfo *, int *, CommitRange *))
{
	LAKE_ARRAY(CommitRange) ranges;
	CommitRange range;

	lake_array_init(&ranges, arena);
	for (int position = 0; next(info, &position, &range);)
		lake_array_append(&ranges, range);
	return (CommitRanges) {(int) ranges.count, ranges.items};
}

/*
 * Marks the snapshots that a revert undoes.  It has no effect if it has been
 * reverted itself, or on the snapshots of main if it is not there.
 */
static void
mark_reverted(const NodeMap *map, HistoryTree *tree, const HistoryNode *revert)
{
	for (int i = 0; (revert->marks & HISTORY_IS_REVERTED) == 0 &&
		 i < revert->details->reverted.count; i++)
	{
		size_t		first = find_node(map, revert->details->reverted.items[i].first_id);

		for (size_t at = find_node(map, revert->details->reverted.items[i].last_id);
			 at < tree->shown && at <= first; at = tree->nodes[at].parent)
		{
			lake_check_interrupts();
			if ((tree->nodes[at].marks & ~revert->marks & HISTORY_IS_MAIN) == 0)
				tree->nodes[at].marks |= HISTORY_IS_REVERTED;
		}
	}
}

/* Applies the reverts, newest first, except those that a later restore has undone. */
static void
mark_all_reverted(const NodeMap *map, HistoryTree *tree)
{
	for (size_t i = 0; i < tree->shown; i++)
	{
		const HistoryNode *node = &tree->nodes[i];

		if (node->details == NULL)
			continue;
		mark_reverted(map, tree, node);
		if (node->details->restored > i && (node->marks & HISTORY_IS_REVERTED) == 0)
			i = node->details->restored - 1;
	}
}

static void
mark_sources(const NodeMap *map, HistoryTree *tree, const HistoryDetails *details,
			 CommitRange range)
{
	unsigned	mark = details->merged_branch != NULL ? HISTORY_IS_MERGED : HISTORY_IS_CHERRYPICKED;

	for (size_t at = find_node(map, range.last_id); at < tree->shown;
		 at = tree->nodes[at].parent)
	{
		lake_check_interrupts();
		tree->nodes[at].marks |= mark;
		if (tree->nodes[at].info->id == range.first_id)
			break;
	}
}

void
history_read_origin(LakeArena *arena, const SnapshotInfo *info, HistoryDetails *details)
{
	details->merged_branch = copy_truncated(arena, find_summary(info, SUMMARY_MERGED_BRANCH));
	details->published_wap_id = copy_truncated(arena, find_summary(info, "published-wap-id"));
	details->picked = read_ranges(arena, info, snapshot_next_picked);
	details->reverted = read_ranges(arena, info, snapshot_next_reverted);
}

/* Extracts a summary's details, and marks the sources of a cherry-pick or merge. */
static const HistoryDetails *
read_details(LakeArena *arena, const SnapshotInfo *info, const char *key,
			 const NodeMap *map, HistoryTree *tree)
{
	HistoryDetails *details = lake_alloc(arena, sizeof *details);
	int64_t		restored_id;

	details->operation = copy_truncated(arena, info->operation);
	details->label = info->label;
	snapshot_count_changes(info, &details->counts);
	details->user = copy_truncated(arena, snapshot_author(info));
	details->message = copy_truncated(arena, find_summary(info, SUMMARY_MESSAGE));
	details->job = copy_truncated(arena, find_job(arena, info));
	details->wap_id = copy_truncated(arena, find_summary(info, "wap.id"));
	details->value = key == NULL ? NULL : copy_truncated(arena, snapshot_summary_value(info, key));
	if (snapshot_summary_id(info, SUMMARY_RESTORED_ID, &restored_id))
		details->restored = find_node(map, restored_id);
	history_read_origin(arena, info, details);
	for (int i = 0; i < details->picked.count; i++)
		mark_sources(map, tree, details, details->picked.items[i]);
	return details;
}

/* Sets the details of the nodes that will be displayed. */
static void
read_shown(LakeArena *arena, SnapshotIterator *iterator, const char *key, const NodeMap *map,
		   HistoryTree *tree)
{
	LakeArena  *scratch = lake_arena_create(arena, "snapshot");
	size_t		left = tree->shown;

	while (left > 0)
	{
		const SnapshotInfo *info = snapshot_iterator_next(iterator, scratch);
		size_t		position;

		if (info == NULL)
			break;
		position = find_node(map, info->id);
		if (position < tree->shown)
		{
			tree->nodes[position].details = read_details(arena, info, key, map,
														 tree);
			left--;
		}
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(scratch);
}

/* Returns a period with more than "limit" snapshots, and counts those in earlier segments. */
static HistoryPeriod
choose_period(LakeArena *arena, const LakeTable *table, ObjectStore *store, size_t limit,
			  size_t *earlier)
{
	SegmentList segments = table_segments(arena, table, store, INT64_MIN);
	HistoryPeriod period = {INT64_MAX, INT64_MAX, false};
	size_t		count = 0;

	if (segments.count > 0)
	{
		const SnapshotIndex *recent = table_snapshot_index(arena, table, store);
		int64_t		end_ms = segments.items[segments.count - 1].until_ms;

		/* The others may be copies. */
		for (size_t i = 0; i < recent->count; i++)
			count += recent->snapshots[i].timestamp_ms >= end_ms;
	}
	for (size_t i = segments.count; i-- > 0;)
	{
		const HistorySegment *segment = &segments.items[i];

		if (count <= limit)
			period.since_ms = segment->until_ms;
		if (segment->until_ms < period.since_ms)
			*earlier += segment->count;
		count += segment->count;
	}
	return period;
}

/* Returns the newest events, up to the limit, without those that precede an omitted snapshot. */
static HistoryEvents
choose_events(const HistoryTree *tree, const HistoryGraphOptions *options)
{
	HistoryEvents events = options->events;

	while (events.count > options->limit ||
		   (events.count > 0 && tree->shown < tree->count &&
			events.items->timestamp_ms <= tree->nodes[tree->shown].info->timestamp_ms))
	{
		events.items++;
		events.count--;
	}
	return events;
}

const HistoryEvent *
history_next_event(const HistoryTree *tree, size_t index, size_t *position)
{
	const HistoryEvent *event;

	if (*position == tree->events.count)
		return NULL;
	event = &tree->events.items[tree->events.count - 1 - *position];
	if (index < tree->shown && event->timestamp_ms <= tree->nodes[index].info->timestamp_ms)
		return NULL;
	(*position)++;
	return event;
}

const HistoryTree *
history_tree_create(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					const HistoryGraphOptions *options)
{
	HistoryTree *tree = lake_alloc(arena, sizeof *tree);
	HistoryPeriod period = choose_period(arena, table, store, options->limit, &tree->earlier);
	const HistoryView *view = history_view(arena, table, store, period);
	NodeMap		map = {.index = view_index(arena, view)};

	map.positions = make_nodes(arena, map.index, tree);
	tree->shown = options->limit < tree->count ? options->limit : tree->count;
	tree->main_head = HISTORY_NONE;
	attach_refs(arena, table, &map, tree);
	mark_main_history(arena, view, &map, tree);
	read_shown(arena, view_snapshots(arena, view), options->summary_key, &map, tree);
	mark_all_reverted(&map, tree);
	tree->events = choose_events(tree, options);
	return tree;
}
