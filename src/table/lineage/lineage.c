/*
 * Finding what a commit was built on, which may be in a segment.
 */
#include <stdlib.h>
#include <string.h>

#include "base/key_set.h"
#include "base/sort.h"
#include "runtime/array.h"
#include "table/lineage/history_view.h"
#include "table/lineage/lineage.h"

/* ---- the state before a commit ---- */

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

bool
snapshot_is_own(const SnapshotInfo *info)
{
	const char *engine = snapshot_summary_value(info, "engine-name");

	return engine != NULL && strcmp(engine, SUMMARY_OWN_ENGINE) == 0;
}

/* Returns the entry of the snapshot log that a snapshot superseded when it was made, or NULL. */
static const SnapshotLogEntry *
find_superseded(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const SnapshotInfo *info)
{
	const HistoryPeriod period = {info->timestamp_ms, info->timestamp_ms, false};
	const HistoryView *view = history_view(arena, table, store, period);
	size_t		count;
	const SnapshotLogEntry *log = view_log(arena, view, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (log[i].snapshot_id == info->id)
			return i > 0 && log[i - 1].snapshot_id != -1 &&
				log[i - 1].timestamp_ms <= info->timestamp_ms ? &log[i - 1] : NULL;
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
	if (snapshot_is_own(info))
		return superseded == NULL ||
			(snapshot_summary_id(info, "total-data-files", &files) && files == 0);
	if (superseded != NULL && table_log_has_gap(arena, table, store, superseded, superseded + 1))
		return false;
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
	return snapshot_is_own(info) || snapshot_summary_value(info, "iceberg-version") != NULL;
}

/* ---- the commits between two snapshots ---- */

typedef struct Ancestor
{
	int64_t		id;
	int64_t		parent_id;		/* -1 if there is none */
	bool		is_rewrite;
	StepTraits	traits;
} Ancestor;

COMPARE_BY_NUMBER(compare_ids, Ancestor, id);

/* Looks up snapshots by id.  Unless the iterator can seek, they are all read in advance. */
typedef struct AncestorFinder
{
	SnapshotIterator *iterator;
	LakeArena  *scratch;
	LAKE_ARRAY(Ancestor) sorted;
	const LakeTable *table;
	ObjectStore *store;
	int64_t		from;			/* see begin_finder() */
	LakeArena  *holder;			/* of the file that the iterator reads */
} AncestorFinder;

/* Only lakefdw and Iceberg's Java library are known to count all files that a commit removes. */
static bool
only_adds_files(const SnapshotInfo *info)
{
	if (!info->has_parent || snapshot_builds_on(info) != info->parent_id ||
		snapshot_summary_value(info, "deleted-data-files") != NULL ||
		snapshot_summary_value(info, "removed-delete-files") != NULL)
		return false;
	return snapshot_has_operation(info, "append") || snapshot_is_own(info) ||
		snapshot_summary_value(info, "iceberg-version") != NULL;
}

/* Returns a count in a snapshot's summary, or 0 if it has no valid one. */
static int64_t
summary_count(const SnapshotInfo *info, const char *key)
{
	int64_t		count;

	return snapshot_summary_id(info, key, &count) && count > 0 ? count : 0;
}

static bool
read_ancestor(AncestorFinder *finder, Ancestor *ancestor)
{
	const SnapshotInfo *info;

	lake_arena_reset(finder->scratch);
	info = snapshot_iterator_next(finder->iterator, finder->scratch);
	if (info == NULL)
		return false;
	ancestor->id = info->id;
	ancestor->parent_id = info->has_parent ? info->parent_id : -1;
	ancestor->is_rewrite = snapshot_has_operation(info, "replace");
	ancestor->traits.sequence_number = info->sequence_number;
	ancestor->traits.schema_id = info->schema_id;
	ancestor->traits.only_adds_files = only_adds_files(info);
	ancestor->traits.added_data_files = summary_count(info, "added-data-files");
	ancestor->traits.added_delete_files = summary_count(info, "added-delete-files");
	return true;
}

/* The finder will know at least the descendants of "from". */
static AncestorFinder
begin_finder(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t from)
{
	AncestorFinder finder = {
		table_snapshots(arena, table, store), lake_arena_create(arena, "snapshot"),
		{.arena = arena}, table, store, from, lake_arena_create(arena, "lake history segment")
	};
	Ancestor	ancestor;

	if (from != -1 && finder.iterator->skip_to != NULL)
		finder.iterator->skip_to(finder.iterator, from);
	while (finder.iterator->seek == NULL && read_ancestor(&finder, &ancestor))
		lake_array_append(&finder.sorted, ancestor);
	lake_sort(finder.sorted.items, finder.sorted.count, sizeof ancestor, compare_ids);
	return finder;
}

/* Moves the iterator to a snapshot in the metadata, or in a segment that is not too old. */
static bool
seek_elsewhere(AncestorFinder *finder, int64_t id)
{
	LakeArena  *holder = finder->holder;
	const LakeTable *file = finder->table;

	lake_arena_reset(holder);
	if (!table_lists_snapshot(holder, file, finder->store, id))
	{
		CommitRange start = {finder->from, -1};
		int64_t		since_ms = finder->from == -1 ? INT64_MIN :
			history_period_of(holder, file, finder->store, start).since_ms;
		const HistorySegment *segment =
			segments_find(table_segments(holder, file, finder->store, since_ms), id);

		if (segment != NULL && segment->until_ms >= since_ms)
			file = segment_open(holder, file, finder->store, segment);
	}
	finder->iterator = table_snapshots(holder, file, finder->store);
	return finder->iterator->seek(finder->iterator, id);
}

static bool
find_ancestor(AncestorFinder *finder, int64_t id, Ancestor *ancestor)
{
	const Ancestor *found;

	if (finder->iterator->seek != NULL)
		return (finder->iterator->seek(finder->iterator, id) || seek_elsewhere(finder, id)) &&
			read_ancestor(finder, ancestor);
	ancestor->id = id;
	found = finder->sorted.count == 0 ? NULL :
		bsearch(ancestor, finder->sorted.items, finder->sorted.count, sizeof *found, compare_ids);
	if (found != NULL)
		*ancestor = *found;
	return found != NULL;
}

SnapshotLineage
table_lineage_with_traits(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						  int64_t from, int64_t to, const StepTraits **traits)
{
	SnapshotLineage lineage = {.is_complete = true, .end_id = to};
	AncestorFinder finder = begin_finder(arena, table, store, from);
	KeySet	   *visited = key_set_create(arena);
	LAKE_ARRAY(Ancestor) path = {.arena = arena};
	LineageStep *steps;
	LineageStep *rewrites;
	StepTraits *step_traits;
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
	*traits = step_traits = lake_alloc_array(arena, path.count + 1, sizeof *step_traits);
	while (path.count > 0)
	{
		LineageStep *step;

		ancestor = path.items[--path.count];
		step_traits[lineage.count] = ancestor.traits;
		step = ancestor.is_rewrite ? &rewrites[lineage.rewrite_count++] : &steps[lineage.count++];
		*step = (LineageStep) {ancestor.parent_id, ancestor.id};
	}
	return lineage;
}

SnapshotLineage
table_lineage(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			  int64_t from, int64_t to)
{
	const StepTraits *traits;

	return table_lineage_with_traits(arena, table, store, from, to, &traits);
}
