/*
 * What a rollback must keep of the commits that it discards.
 *
 * Iceberg's streaming writers record their last batch in the snapshot summary.  After a restart,
 * they search the ancestors of main for it, and commit the batch again unless they find it.  So the
 * rollback repeats those entries, and then has the same effect on the writer as a revert.
 *
 * Rows that an UPDATE has moved here from a heap partition cannot be kept in that way, since no
 * snapshot has their earlier values.
 */
#include "postgres.h"

#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "base/text.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/rollback/discarded_commits.h"
#include "pg/pending/pending_chain.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

/*
 * The summary keys of a kind of streaming writer.  All begin with the prefix.  The one that begins
 * with "counter" has the position, and the others identify the job.
 */
typedef struct StreamKeys
{
	const char *prefix;
	const char *counter;
} StreamKeys;

/* The keys of the Java classes SparkWrite, IcebergFilesCommitter and Coordinator */
static const StreamKeys stream_keys[] = {
	{"spark.sql.streaming.", "spark.sql.streaming.epochId"},
	{"flink.", "flink.max-committed-checkpoint-id"},
	{"kafka.connect.offsets.", "kafka.connect.offsets."},
};

/* The newest summary entries of one job */
typedef struct StreamPosition
{
	const char *job;
	size_t		age;			/* the commit's distance from main's head */
	int			count;
	KeyValue   *entries;
} StreamPosition;

/* Adds a commit's position to the list, unless that has a newer one of the same job. */
static List *
note_position(List *positions, const SnapshotInfo *info, size_t age, const StreamKeys *keys)
{
	StreamPosition *position;
	StringInfoData job;
	bool		has_counter = false;

	for (int i = 0; i < info->summary_count; i++)
		has_counter |= text_has_prefix(info->summary[i].key, keys->counter);
	if (!has_counter)
		return positions;

	position = palloc0(sizeof *position);
	position->entries = palloc_array(KeyValue, info->summary_count);
	initStringInfo(&job);
	for (int i = 0; i < info->summary_count; i++)
	{
		const KeyValue *entry = &info->summary[i];

		if (!text_has_prefix(entry->key, keys->prefix) || entry->value == NULL)
			continue;
		position->entries[position->count++] = (KeyValue)
		{
			pstrdup(entry->key), pstrdup(entry->value)
		};
		appendStringInfo(&job, "%s=%s\n", entry->key,
						 text_has_prefix(entry->key, keys->counter) ? "" : entry->value);
	}
	position->job = job.data;
	position->age = age;
	foreach_ptr(StreamPosition, other, positions)
	{
		if (!strings_equal(other->job, position->job))
			continue;
		if (age < other->age)
			*other = *position;
		return positions;
	}
	return lappend(positions, position);
}

/* list_sort() comparator that puts the oldest StreamPosition first */
static int
compare_ages(const ListCell *a, const ListCell *b)
{
	const StreamPosition *first = lfirst(a);
	const StreamPosition *second = lfirst(b);

	return (first->age < second->age) - (first->age > second->age);
}

/*
 * Returns the part of the history to search for the commits that a rollback to to_id undoes.  A
 * streaming writer shows in the newest commits.  But in a partition, any commit may have moved
 * rows, so we need all since that snapshot, or since its line left that of main.
 */
static const HistoryView *
undone_history(const LakeRelation *relation, int64 to_id)
{
	HistoryPeriod period = relation_period(relation, to_id, -1);

	if (!get_rel_relispartition(relation->relid))
		return relation_history(relation, period);
	if (to_id == -1 || !table_is_ancestor(lake_current_arena(), relation->table, relation->store,
										  to_id, inspect_current_id(relation->table)))
		return relation_history(relation, WHOLE_HISTORY);
	return relation_history(relation, (HistoryPeriod) {period.since_ms, PG_INT64_MAX});
}

/* Adds what one discarded commit shows.  In a linear history, no commit leaves main's ancestry. */
static void
note_commit(DiscardedCommits *commits, const SnapshotInfo *info, size_t age, bool is_linear)
{
	for (int i = 0; i < lengthof(stream_keys) && !is_linear; i++)
		commits->positions = note_position(commits->positions, info, age, &stream_keys[i]);
	if (snapshot_summary_value(info, SUMMARY_MOVED_FROM_HEAP) != NULL)
		commits->moving_id = info->id;
}

/*
 * Returns a number for each snapshot of an index.  It counts the ancestors of head_id from 1,
 * newest first, until it meets one of to_id, and is 0 for all others.
 */
static size_t *
number_discarded(LakeArena *arena, const SnapshotIndex *index, int64 head_id, int64 to_id)
{
	size_t		count;
	const SnapshotInfo *const *lineage = snapshot_index_lineage(arena, index, head_id, &count);
	const bool *is_kept = snapshot_index_ancestors(arena, index, to_id);
	size_t	   *ages = lake_alloc_array(arena, index->count + 1, sizeof *ages);

	for (size_t i = 0; i < count && !is_kept[lineage[i] - index->snapshots]; i++)
		ages[lineage[i] - index->snapshots] = i + 1;
	return ages;
}

/* Returns the expired parent of the oldest retained ancestor of a snapshot, or -1. */
static int64
find_expired_ancestor(LakeArena *arena, const SnapshotIndex *index, int64 id)
{
	size_t		count;
	const SnapshotInfo *const *lineage = snapshot_index_lineage(arena, index, id, &count);

	return count > 0 && lineage[count - 1]->has_parent ? lineage[count - 1]->parent_id : -1;
}

/* Passes the ancestors of main that are not ancestors of to_id to note_commit(), in any order. */
static void
survey_commits(DiscardedCommits *commits, const LakeRelation *relation, int64 to_id, bool is_linear)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake history");
	LakeArena  *scratch = lake_arena_create(arena, "lake snapshot");
	const HistoryView *view = undone_history(relation, to_id);
	const SnapshotIndex *index = view_index(arena, view);
	int64		head_id = inspect_current_id(relation->table);
	size_t	   *ages = number_discarded(arena, index, head_id, to_id);
	int64		expired_id = find_expired_ancestor(arena, index, head_id);
	SnapshotIterator *iterator = view_snapshots(arena, view);

	/* Two lines that have met also end at the same snapshot. */
	commits->has_gap = expired_id != -1 && expired_id != find_expired_ancestor(arena, index, to_id);
	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info;
		size_t		at;

		CHECK_FOR_INTERRUPTS();
		lake_arena_reset(scratch);

		/* An iterator that cannot seek has to read all summaries. */
		if (iterator->seek != NULL &&
			(ages[i] == 0 || !iterator->seek(iterator, index->snapshots[i].id)))
			continue;
		info = snapshot_iterator_next(iterator, scratch);
		if (info == NULL || snapshot_index_find(index, info->id) == NULL)
			continue;
		at = snapshot_index_find(index, info->id) - index->snapshots;
		if (ages[at] > 0)
			note_commit(commits, info, ages[at], is_linear);
	}
	lake_arena_destroy(arena);
}

DiscardedCommits
discarded_commits_find(const LakeRelation *relation, int64 to_id)
{
	bool		is_linear = relation->table->format->history->refs == history_linear_refs;
	DiscardedCommits commits = {.moving_id = -1};

	/*
	 * Each summary of a linear history costs a read, so avoid those that
	 * cannot matter.
	 */
	if (!is_linear || get_rel_relispartition(relation->relid))
		survey_commits(&commits, relation, to_id, is_linear);
	list_sort(commits.positions, compare_ages);
	return commits;
}

/* Has the root of a partition's tree any heap partition? */
static bool
has_heap_sibling(Oid relid)
{
	foreach_oid(member, with_descendants(get_partition_ancestors(relid)))
	{
		if (get_rel_relkind(member) == RELKIND_RELATION)
			return true;
	}
	return false;
}

void
discarded_commits_check(const LakeRelation *relation, const DiscardedCommits *commits)
{
	if (!get_rel_relispartition(relation->relid))
		return;
	if (commits->moving_id != -1)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot roll back lake table \"%s\" past rows that were moved from a heap partition",
					   change_table_name(relation)),
				errdetail("Snapshot %lld moved rows here.  They would be in neither partition.",
						  (long long) commits->moving_id),
				errhint("Save those rows, detach the partition for the call, and insert them again with their earlier values."));
	if (commits->has_gap && has_heap_sibling(relation->relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot roll back lake table \"%s\" past expired commits",
					   change_table_name(relation)),
				errdetail("They may have moved rows here from a heap partition, which would be in neither partition."),
				errhint("Save any such rows, and detach the partition for the call."));
}

int64
discarded_commits_keep_positions(Oid relid, const DiscardedCommits *commits, int64 head_id)
{
	foreach_ptr(const StreamPosition, position, commits->positions)
	{
		const LakeRelation *relation = history_open_in_query(relid, InvalidOid);
		PendingTable *log = pending_begin(relation, PENDING_HISTORY);
		ChangeSet  *changes = MemoryContextAllocZero(log->context, sizeof *changes);
		CommitAttempt attempt;

		changes->intent.summary_count = position->count;
		changes->intent.summary = position->entries;
		(void) pending_end_log(log, relation, pending_commit_options(log, changes), &attempt);
		head_id = attempt.snapshot_id;
	}
	return head_id;
}
