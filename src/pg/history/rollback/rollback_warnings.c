/*
 * Warning when a rollback discards the position of a streaming writer, or rows from a heap.
 *
 * Iceberg's streaming writers record their last batch in the snapshot summary.  After a restart,
 * they search the ancestors of main for it, and commit the batch again unless they find it.
 */
#include "postgres.h"

#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"

#include "pg/functions/change_table.h"
#include "pg/history/rollback/rollback_warnings.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"
#include "table/lineage/copied_rows.h"

/*
 * The streaming writers, and the summary keys that they write.  The keys are those of the Java
 * classes SparkWrite, IcebergFilesCommitter and Coordinator.
 */
static const struct
{
	const char *name;
	const char *key_prefix;
}			writers[] = {
	{"Spark Structured Streaming", "spark.sql.streaming.epochId"},
	{"Flink", "flink.max-committed-checkpoint-id"},
	{"Kafka Connect", "kafka.connect.offsets."},
};

/* Does a snapshot's summary have a key that begins with this prefix? */
static bool
has_key_prefix(const SnapshotInfo *info, const char *prefix)
{
	for (int i = 0; i < info->summary_count; i++)
	{
		if (strncmp(info->summary[i].key, prefix, strlen(prefix)) == 0)
			return true;
	}
	return false;
}

/*
 * Returns the part of the history to search for the commits that a rollback to to_id undoes.  A
 * streaming writer shows in the newest commits.  But in a partition, any commit may have moved
 * rows, so we need all since that snapshot.
 */
static const HistoryView *
undone_history(const LakeRelation *relation, int64 to_id)
{
	HistoryPeriod period = relation_period(relation, to_id, -1);

	if (get_rel_relispartition(relation->relid))
		period = (HistoryPeriod) {to_id == -1 ? PG_INT64_MIN : period.since_ms, PG_INT64_MAX};
	return relation_history(relation, period);
}

/*
 * Sets found[i] if writers[i] has committed an ancestor of from_id that is not one of to_id.
 * Returns true if such a commit has moved rows from a heap partition.
 */
static bool
survey_commits(const LakeRelation *relation, int64 from_id, int64 to_id, bool *found)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake history");
	LakeArena  *scratch = lake_arena_create(arena, "lake snapshot");
	const HistoryView *view = undone_history(relation, to_id);
	const SnapshotIndex *index = view_index(arena, view);
	const bool *was_ancestor = snapshot_index_ancestors(arena, index, from_id);
	const bool *is_ancestor = snapshot_index_ancestors(arena, index, to_id);
	SnapshotIterator *iterator = view_snapshots(arena, view);
	bool		has_moved = false;

	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info;
		size_t		at;

		CHECK_FOR_INTERRUPTS();
		lake_arena_reset(scratch);

		/* An iterator that cannot seek has to read all summaries. */
		if (iterator->seek != NULL &&
			(!was_ancestor[i] || is_ancestor[i] ||
			 !iterator->seek(iterator, index->snapshots[i].id)))
			continue;
		info = snapshot_iterator_next(iterator, scratch);
		if (info == NULL || snapshot_index_find(index, info->id) == NULL)
			continue;
		at = snapshot_index_find(index, info->id) - index->snapshots;
		if (!was_ancestor[at] || is_ancestor[at])
			continue;
		for (int j = 0; j < lengthof(writers); j++)
			found[j] |= has_key_prefix(info, writers[j].key_prefix);
		has_moved |= snapshot_summary_value(info, SUMMARY_MOVED_FROM_HEAP) != NULL;
	}
	lake_arena_destroy(arena);
	return has_moved;
}

void
rollback_warn(const LakeRelation *relation, int64 from_id, int64 to_id)
{
	bool		found[lengthof(writers)] = {0};
	bool		is_linear = relation->table->format->history->refs == history_linear_refs;
	StringInfoData names;

	/*
	 * Each summary of a linear history costs a read, so avoid those that
	 * cannot matter.
	 */
	if ((!is_linear || get_rel_relispartition(relation->relid)) &&
		survey_commits(relation, from_id, to_id, found))
		ereport(WARNING,
				errmsg("rollback of lake table \"%s\" discards rows that were moved from a heap partition",
					   change_table_name(relation)),
				errdetail("They do not return to that partition."),
				errhint("Read them from snapshot %lld with lake.at(), and insert them again.",
						(long long) from_id));

	/* In a linear history, a rollback is a new commit and discards none. */
	if (is_linear)
		return;
	initStringInfo(&names);
	for (int i = 0; i < lengthof(writers); i++)
	{
		if (found[i])
			appendStringInfo(&names, "%s%s", names.len > 0 ? ", " : "", writers[i].name);
	}
	if (names.len > 0)
		ereport(WARNING,
				errmsg("rollback of lake table \"%s\" discards the position of a streaming writer",
					   change_table_name(relation)),
				errdetail("Commits by %s are no longer on \"main\". After a restart, the writer "
						  "may repeat its last batch, even if that has been cherry-picked.",
						  names.data),
				errhint("To keep the position, return to snapshot %lld with "
						"lake.set_current_snapshot(), and use lake.revert_snapshot() instead.",
						(long long) from_id));
}
