/*
 * A table's snapshots as a tree, the newest first: which follows which, where
 * refs lead, and what has become of those that no ref leads to.
 *
 * Metadata is what anybody may have written: clocks go back, parents have
 * expired or go in a circle.  A snapshot counts as no older than its parent, so
 * that the order by time never has a parent before its child.  Every step is
 * linear but for sorting; what takes long to read, the summaries, is read of the
 * snapshots that are shown.
 *
 * Iceberg spec, "Snapshots" and "Snapshot References"; reference, "Snapshot
 * summary".
 */
#include <string.h>

#include "io/store.h"
#include "table/format.h"
#include "table/history.h"
#include "table/history_tree.h"

#include <errno.h>
#include <stdlib.h>

/* a snapshot of the index, while the order is made */
typedef struct Lineage
{
	const SnapshotInfo *info;
	size_t		parent;			/* place in the index, or HISTORY_NONE */
	size_t		root;			/* the oldest that is left of what it follows */
	size_t		depth;			/* from there; 0: unknown */
	bool		is_circular;
	int64_t		time_ms;		/* its own, or that of what it follows */
} Lineage;

/* of a snapshot that is being looked at: to meet it again is a circle */
#define DEPTH_PENDING	SIZE_MAX

/* ---- the order ---- */

/* path: room for all places; the oldest of a chain is known first */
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

/* places of the index's snapshots among the nodes, which are made */
static size_t *
make_nodes(LakeArena *arena, const SnapshotIndex *index,
		   HistoryTree *tree)
{
	size_t		count = index->count;
	Lineage    *lineages = lake_alloc_array(arena, count, sizeof *lineages);
	size_t	   *places = lake_alloc_array(arena, count, sizeof *places);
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
		trace_lineage(lineages, i, places);
	}
	if (count > 0)
		qsort(lineages, count, sizeof *lineages, compare_lineages);
	for (size_t i = 0; i < count; i++)
		places[lineages[i].info - index->snapshots] = i;
	for (size_t i = 0; i < count; i++)
	{
		nodes[i].info = lineages[i].info;
		nodes[i].parent = lineages[i].parent == HISTORY_NONE ? HISTORY_NONE :
			places[lineages[i].parent];
		nodes[i].root = places[lineages[i].root];
		nodes[i].marks = lineages[i].is_circular ? HISTORY_IS_CIRCULAR : 0;
		nodes[i].left_main_ms = HISTORY_NEVER;
	}
	lake_free(arena, lineages);
	tree->count = count;
	tree->nodes = nodes;
	return places;
}

/* ---- what has become of them ---- */

typedef struct Places
{
	const SnapshotIndex *index;
	const size_t *places;
} Places;

static size_t
find_place(const Places *places, int64_t id)
{
	const SnapshotInfo *info = snapshot_index_find(places->index, id);

	return info == NULL ? HISTORY_NONE :
		places->places[info - places->index->snapshots];
}

/* a snapshot and all that it follows; those behind a marked one are marked */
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
 * What main had once, by the log: some of it is rolled back.  The time is that
 * of the entry which took its place.
 */
static void
mark_past(LakeArena *arena, const LakeTable *table, ObjectStore *store,
		  const Places *places, HistoryTree *tree)
{
	size_t		count;
	const SnapshotLogEntry *log = table_timeline(arena, table, store, &count);

	for (size_t i = 0; i < count; i++)
	{
		size_t		at = find_place(places, log[i].snapshot_id);

		if (at == HISTORY_NONE)
			continue;
		mark_lineage(tree->nodes, at, HISTORY_WAS_MAIN);
		if (i + 1 < count)
			tree->nodes[at].left_main_ms = log[i + 1].timestamp_ms;
	}
	/* only the last one of a chain was left; others were followed */
	for (size_t i = 0; i < tree->count; i++)
	{
		const HistoryNode *node = &tree->nodes[i];

		if ((node->marks & HISTORY_WAS_MAIN) != 0 &&
			node->parent != HISTORY_NONE)
			tree->nodes[node->parent].left_main_ms = HISTORY_NEVER;
	}
}

typedef struct PlacedRef
{
	const SnapshotRef *ref;
	size_t		place;
} PlacedRef;

static bool
is_main(const SnapshotRef *ref)
{
	return strcmp(ref->name, "main") == 0;
}

/* by snapshot; main, then branches, then tags, by name */
static int
compare_refs(const void *a, const void *b)
{
	const PlacedRef *left = a;
	const PlacedRef *right = b;

	if (left->place != right->place)
		return left->place > right->place ? 1 : -1;
	if (is_main(left->ref) != is_main(right->ref))
		return is_main(left->ref) ? -1 : 1;
	if (left->ref->is_tag != right->ref->is_tag)
		return left->ref->is_tag ? 1 : -1;
	return strcmp(left->ref->name, right->ref->name);
}

static void
place_refs(LakeArena *arena, const LakeTable *table, const Places *places,
		   HistoryTree *tree)
{
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(arena, table, &count);
	PlacedRef  *placed = lake_alloc_array(arena, count, sizeof *placed);
	const SnapshotRef **sorted = lake_alloc_array(arena, count, sizeof *sorted);

	for (size_t i = 0; i < count; i++)
	{
		placed[i].ref = &refs[i];
		placed[i].place = find_place(places, refs[i].snapshot_id);
		if (is_main(&refs[i]))
			tree->main_head = placed[i].place;
		mark_lineage(tree->nodes, placed[i].place,
					 is_main(&refs[i]) ? HISTORY_IS_MAIN : HISTORY_IS_REFERENCED);
	}
	if (count > 0)
		qsort(placed, count, sizeof *placed, compare_refs);
	for (size_t i = 0; i < count; i++)
	{
		HistoryNode *node;

		sorted[i] = placed[i].ref;
		if (placed[i].place == HISTORY_NONE)
			continue;
		node = &tree->nodes[placed[i].place];
		if (node->ref_count++ == 0)
			node->refs = &sorted[i];
	}
	lake_free(arena, placed);
}

/* ---- summaries ---- */

/* a count, of which there are no negative ones; COUNT_UNKNOWN: it is none */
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

/* what summaries count, and how it adds up */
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
	/* a vector replaces the older one of its file, and goes with that */
	{"added-position-deletes", 0, 0, 0, 1},
	{"removed-position-deletes", 0, 0, 0, -1},
	/* each key may have deleted any number of rows */
	{"added-equality-deletes", 0, 0, 0, 0},
	/* no change, but there whatever has changed: who counts at all writes it */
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

/* a number that is not known makes the total so */
static void
add_count(int64_t *total, int64_t count, int factor)
{
	if (factor == 0 || *total == COUNT_UNKNOWN)
		return;
	if (count == COUNT_UNKNOWN ||
		(factor > 0 ? __builtin_add_overflow(*total, count, total) :
		 __builtin_sub_overflow(*total, count, total)))
		*total = COUNT_UNKNOWN;
}

void
snapshot_count_changes(const SnapshotInfo *info,
					  ChangeCounts *counts)
{
	bool		has_counts = false;
	bool		has_equality_deletes = false;
	bool		is_replace = info->operation != NULL &&
		strcmp(info->operation, "replace") == 0;

	memset(counts, 0, sizeof *counts);
	for (int i = 0; i < info->summary_count; i++)
	{
		const Counter *counter = find_counter(info->summary[2 * i]);
		int64_t		count;

		if (counter == NULL)
			continue;
		count = read_count(info->summary[2 * i + 1]);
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
	/* files alone, by its definition */
	if (is_replace)
		counts->rows_added = counts->rows_removed = 0;
	else if (has_equality_deletes)
		counts->rows_removed = COUNT_UNKNOWN;
	else if (counts->rows_removed != COUNT_UNKNOWN && counts->rows_removed < 0)
		counts->rows_removed = 0;
}

/* NULL: the summary does not say it */
static const char *
find_summary(const SnapshotInfo *info, const char *key)
{
	const char *value = snapshot_summary_value(info, key);

	return value == NULL || value[0] == '\0' ? NULL : value;
}

/* who made it, by the keys that engines write; the first that is there */
static const char *const user_keys[] = {"lakefdw.user", "trino_user"};

static const struct
{
	const char *engine;			/* NULL: the value says enough */
	const char *key;
}			job_keys[] = {
	{NULL, "lakefdw.application-name"},
	{"trino", "trino_query_id"},
	{"spark", "spark.app.id"},
	{"flink", "flink.job-id"},
	{NULL, "engine-name"},
	{NULL, "app-id"}
};

/* more than a label shows, since a summary may have any size */
static const char *
copy_start(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL :
		lake_strndup(arena, text, strnlen(text, HISTORY_MAX_TEXT));
}

static const char *
find_user(const SnapshotInfo *info)
{
	const char *user = NULL;

	for (size_t i = 0; user == NULL &&
		 i < sizeof user_keys / sizeof user_keys[0]; i++)
		user = find_summary(info, user_keys[i]);
	return user;
}

static const char *
find_job(LakeArena *arena, const SnapshotInfo *info)
{
	for (size_t i = 0; i < sizeof job_keys / sizeof job_keys[0]; i++)
	{
		const char *job = find_summary(info, job_keys[i].key);

		if (job != NULL)
			return job_keys[i].engine == NULL ? copy_start(arena, job) :
				lake_printf(arena, "%s %.*s", job_keys[i].engine,
							HISTORY_MAX_TEXT, job);
	}
	return NULL;
}

static const HistoryDetails *
read_details(LakeArena *arena, const SnapshotInfo *info,
			 const Places *places, HistoryTree *tree)
{
	HistoryDetails *details = lake_alloc(arena, sizeof *details);
	const char *source = find_summary(info, "source-snapshot-id");
	LakeBytes	digits = {(const uint8_t *) source,
	source == NULL ? 0 : strlen(source)};

	details->operation = copy_start(arena, info->operation);
	snapshot_count_changes(info, &details->counts);
	details->user = copy_start(arena, find_user(info));
	details->job = copy_start(arena, find_job(arena, info));
	details->wap_id = copy_start(arena, find_summary(info, "wap.id"));
	details->published_wap_id =
		copy_start(arena, find_summary(info, "published-wap-id"));
	details->has_source = snapshot_parse_id(digits, &details->source_id);
	if (details->has_source)
	{
		size_t		place = find_place(places, details->source_id);

		if (place != HISTORY_NONE)
			tree->nodes[place].marks |= HISTORY_IS_PICKED;
	}
	return details;
}

static void
read_shown(LakeArena *arena, SnapshotIterator *walk, const Places *places,
		   HistoryTree *tree)
{
	LakeArena  *each = lake_arena_create(arena, "snapshot");
	size_t		left = tree->shown;

	while (left > 0)
	{
		const SnapshotInfo *info = snapshot_iterator_next(walk, each);
		size_t		place;

		if (info == NULL)
			break;
		place = find_place(places, info->id);
		if (place < tree->shown)
		{
			tree->nodes[place].details = read_details(arena, info, places,
													  tree);
			left--;
		}
		lake_arena_reset(each);
	}
	lake_arena_destroy(each);
}

const HistoryTree *
history_tree_create(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					size_t limit)
{
	HistoryTree *tree = lake_alloc(arena, sizeof *tree);
	Places		places = {.index = table_snapshot_index(arena, table, store)};

	places.places = make_nodes(arena, places.index, tree);
	tree->shown = limit < tree->count ? limit : tree->count;
	tree->main_head = HISTORY_NONE;
	place_refs(arena, table, &places, tree);
	mark_past(arena, table, store, &places, tree);
	read_shown(arena, table_snapshots(arena, table, store), &places, tree);
	return tree;
}
