/*
 * Checking a revert against the history of its branch.
 *
 * The rows that a range removed must return only once, so the range must not
 * have been undone by another revert or by a rollback.  In a format whose history
 * is linear, a rollback is a commit, and one commit holds all reverts and
 * cherry-picks of a transaction, under keys with suffixes.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/text.h"
#include "table/revert_path.h"

#define ROLLBACK_HINT "Use lake.rollback_to_snapshot() to return to its parent."

/* A RevertPath, with an index */
typedef struct IndexedPath
{
	RevertPath	path;
	BytesMap	by_id;			/* to PathCommit */
} IndexedPath;

static LakeBytes
id_key(const int64_t *id)
{
	return (LakeBytes) {(const uint8_t *) id, sizeof *id};
}

int
revert_path_find(const RevertPath *path, int64_t id)
{
	const PathCommit *commit = bytes_map_find(&((const IndexedPath *) path)->by_id, id_key(&id));

	return commit == NULL ? -1 : (int) (commit - path->commits);
}

/* Like revert_path_find(), for a decimal id. */
static int
find_text(const RevertPath *path, const char *text)
{
	int64_t		id;

	return text != NULL && snapshot_parse_id(text_as_bytes(text), &id) ? revert_path_find(path, id) : -1;
}

static const char *
copy_text(LakeArena *arena, const char *text)
{
	return text == NULL ? NULL : lake_strdup(arena, text);
}

static void
copy_info(LakeArena *arena, SnapshotInfo *copy, const SnapshotInfo *info)
{
	const char **summary = lake_alloc_array(arena, 2 * (size_t) info->summary_count + 1, sizeof *summary);

	for (int i = 0; i < 2 * info->summary_count; i++)
		summary[i] = copy_text(arena, info->summary[i]);
	*copy = *info;
	copy->manifest_list = copy_text(arena, info->manifest_list);
	copy->operation = copy_text(arena, info->operation);
	copy->summary = summary;
}

static void
read_reverted(LakeArena *arena, const RevertPath *path, PathCommit *commit)
{
	LakeBuffer	spans;
	RevertedRange range;

	buffer_init(&spans, arena);
	for (int position = 0; snapshot_next_reverted(&commit->info, &position, &range);)
	{
		CommitSpan	span = {revert_path_find(path, range.first_id), revert_path_find(path, range.last_id)};

		buffer_append(&spans, &span, sizeof span);
	}
	commit->reverted = (CommitSpan *) (void *) spans.data;
	commit->reverted_count = (int) (spans.len / sizeof(CommitSpan));
}

RevertPath *
revert_path_read(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t head_id)
{
	IndexedPath *indexed = lake_alloc(arena, sizeof *indexed);
	RevertPath *path = &indexed->path;
	LakeArena  *work = lake_arena_create(arena, "lake history");
	LakeArena  *scratch = lake_arena_create(work, "lake snapshot");
	size_t		count;
	const SnapshotInfo *const *lineage = snapshot_index_lineage(work, table_snapshot_index(work, table, store),
																head_id, &count);
	SnapshotIterator *iterator = table_snapshots(work, table, store);
	const SnapshotInfo *info;

	path->count = (int) count;
	path->commits = lake_alloc_array(arena, count + 1, sizeof *path->commits);
	bytes_map_init(&indexed->by_id, arena);
	for (size_t i = 0; i < count; i++)
	{
		PathCommit *commit = &path->commits[count - 1 - i];

		commit->info.id = lineage[i]->id;
		commit->base_id = lineage[i]->has_parent ? lineage[i]->parent_id : -1;
		if (revert_path_find(path, commit->info.id) < 0)
			bytes_map_add(&indexed->by_id, id_key(&commit->info.id), commit);
	}
	while ((info = snapshot_iterator_next(iterator, scratch)) != NULL)
	{
		int			index = revert_path_find(path, info->id);

		if (index >= 0)
		{
			copy_info(arena, &path->commits[index].info, info);
			read_reverted(arena, path, &path->commits[index]);
		}
		lake_arena_reset(scratch);
	}
	lake_arena_destroy(work);
	return path;
}

/* ---- checking the range ---- */

static bool
is_rollback(const PathCommit *commit)
{
	return snapshot_summary_value(&commit->info, SUMMARY_RESTORED_ID) != NULL;
}

/* Does the commit bring back or remove the rows of other commits? */
static bool
is_undo(const PathCommit *commit)
{
	return is_rollback(commit) || commit->reverted_count > 0 ||
		snapshot_summary_value(&commit->info, SUMMARY_SOURCE_ID) != NULL;
}

static bool
is_not_append(const PathCommit *commit)
{
	return !snapshot_has_operation(&commit->info, "append");
}

/* Is there a commit from first to last that passes the test? */
static bool
any_commit(const RevertPath *path, int first, int last, bool (*test) (const PathCommit *))
{
	for (int i = first; i <= last; i++)
	{
		lake_check_interrupts();
		if (test(&path->commits[i]))
			return true;
	}
	return false;
}

/* Has the commit reverted any of a span? */
static bool
has_reverted(const PathCommit *commit, CommitSpan span)
{
	for (int i = 0; i < commit->reverted_count; i++)
	{
		if (commit->reverted[i].first <= span.last && commit->reverted[i].last >= span.first)
			return true;
	}
	return false;
}

/* Might the commit have reverted this snapshot, which need not be on the path? */
static bool
has_reverted_id(const RevertPath *path, const PathCommit *commit, int64_t id)
{
	int			index = revert_path_find(path, id);
	RevertedRange range;

	for (int position = 0; snapshot_next_reverted(&commit->info, &position, &range);)
	{
		if (range.first_id == range.last_id ? id == range.first_id :
			revert_path_find(path, range.first_id) <= index && index <= revert_path_find(path, range.last_id))
			return true;
	}
	return false;
}

/* Has a later commit cherry-picked a snapshot that the range reverted? */
static bool
is_reapplied(const RevertPath *path, const PathCommit *later)
{
	for (int entry = 0; entry < later->info.summary_count; entry++)
	{
		const char *key = later->info.summary[2 * entry];
		int64_t		source;

		lake_check_interrupts();
		if (strncmp(key, SUMMARY_SOURCE_ID, strlen(SUMMARY_SOURCE_ID)) != 0 ||
			!snapshot_summary_id(&later->info, key, &source))
			continue;
		for (int i = path->range.first; i <= path->range.last; i++)
		{
			if (has_reverted_id(path, &path->commits[i], source))
				return true;
		}
	}
	return false;
}

/* Returns the part of a span that follows the range. */
static CommitSpan
after_range(const RevertPath *path, CommitSpan span)
{
	if (span.first <= path->range.last)
		span.first = path->range.last + 1;
	return span;
}

static bool
has_reverted_later(const RevertPath *path, const PathCommit *commit, bool (*test) (const PathCommit *))
{
	for (int i = 0; i < commit->reverted_count; i++)
	{
		CommitSpan	span = after_range(path, commit->reverted[i]);

		if (any_commit(path, span.first, span.last, test))
			return true;
	}
	return false;
}

/* Might a later commit have returned the rows that the revert would return? */
static RevertObstacle
check_later_commits(LakeArena *arena, const RevertPath *path)
{
	bool		has_rollback = any_commit(path, path->range.first, path->range.last, is_rollback);
	bool		removes_rows = any_commit(path, path->range.first, path->range.last, is_not_append);
	RevertObstacle obstacle = {0};

	for (int i = path->range.last + 1; i < path->count && obstacle.detail == NULL; i++)
	{
		const PathCommit *later = &path->commits[i];
		long long	id = later->info.id;

		if (is_reapplied(path, later))
			obstacle.detail = lake_printf(arena, "It is a revert, and snapshot %lld has cherry-picked the reverted commit again.", id);
		else if (has_rollback && is_undo(later) && !has_reverted(later, path->range))
		{
			obstacle.detail = lake_printf(arena, "It is a rollback, and the later snapshot %lld is a rollback, revert or cherry-pick.", id);
			obstacle.hint = ROLLBACK_HINT;
		}
		else if (removes_rows && has_reverted_later(path, later, is_rollback))
			obstacle.detail = lake_printf(arena, "Snapshot %lld has reverted a later rollback, so the state of its rows is unknown.", id);
	}
	return obstacle;
}

/*
 * Walks back from the head, and follows each rollback to its target.  A rollback
 * of the range itself is treated like a DELETE if the range only added rows, since
 * a cherry-pick or revert may have brought those back.
 */
static RevertObstacle
follow_rollbacks(LakeArena *arena, RevertPath *path)
{
	bool		removes_rows = any_commit(path, path->range.first, path->range.last, is_not_append);
	RevertObstacle obstacle = {0};

	for (int i = path->count - 1; i > path->range.last && obstacle.detail == NULL; i--)
	{
		PathCommit *commit = &path->commits[i];
		const char *restored = snapshot_summary_value(&commit->info, SUMMARY_RESTORED_ID);
		int			target = find_text(path, restored);
		int64_t		id;

		if (!path->is_undone && has_reverted(commit, path->range))
		{
			obstacle.detail = lake_printf(arena, path->range.first == path->range.last ?
										  "It has already been reverted by snapshot %lld." :
										  "Some of them have already been reverted by snapshot %lld.",
										  (long long) commit->info.id);
			obstacle.hint = "To undo a revert, revert the snapshot that it created. That brings back the rows that it removed. If that has been done, revert the newest of those reverts to undo the commit again.";
		}
		else if (target >= path->range.last && target < i)
		{
			commit->base_id = path->commits[target].info.id;
			while (i - 1 > target)
				path->commits[--i].is_rolled_back = true;
		}
		else if (restored != NULL)
		{
			bool		is_known = snapshot_parse_id(text_as_bytes(restored), &id);

			path->is_undone |= is_known;
			if (removes_rows)
				obstacle.detail = is_known ? "It has been rolled back." :
					"It might have been rolled back by a later restore whose target is unknown.";
		}
	}
	return obstacle;
}

/* Sets the members of PathCommit that concern later reverts. */
static void
classify_reverts(RevertPath *path)
{
	bool		range_has_undo = any_commit(path, path->range.first, path->range.last, is_undo);

	for (int i = path->count - 1; i > path->range.last; i--)
	{
		PathCommit *commit = &path->commits[i];

		commit->is_exact_revert = commit->reverted_count > 0 && !commit->is_rolled_back &&
			snapshot_summary_value(&commit->info, SUMMARY_INEXACT_REVERT) == NULL;
		if (!commit->is_exact_revert)
			continue;
		commit->spares_range = !range_has_undo && !has_reverted(commit, path->range) &&
			!has_reverted_later(path, commit, is_undo) &&
			(!is_rollback(commit) || commit->base_id != commit->info.parent_id);
		for (int j = 0; j < commit->reverted_count && !commit->is_reverted; j++)
		{
			CommitSpan	span = after_range(path, commit->reverted[j]);

			lake_check_interrupts();
			for (int k = span.first; k <= span.last; k++)
				path->commits[k].is_reverted = true;
		}
	}
}

RevertObstacle
revert_path_select(LakeArena *arena, RevertPath *path, CommitSpan range)
{
	RevertObstacle obstacle;

	path->range = range;
	obstacle = check_later_commits(arena, path);
	if (obstacle.detail == NULL)
		obstacle = follow_rollbacks(arena, path);
	classify_reverts(path);
	return obstacle;
}
