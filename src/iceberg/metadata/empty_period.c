/*
 * The period between the creation of a table and its first snapshot on main.
 *
 * Expiration truncates the snapshot log, so a time before its first entry proves nothing.  Taking
 * expired history or a mistyped year for an empty table would let a rollback remove all rows.
 */
#include "base/json_writer.h"
#include "base/key_set.h"
#include "iceberg/metadata/empty_period.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "table/lineage/history_view.h"
#include "table/lineage/lineage.h"
#include "table/stored_keys.h"

static bool
is_unwritten(const LakeTable *table)
{
	return iceberg_table(table)->snapshot_count == 0 &&
		iceberg_table(table)->last_sequence_number == 0;
}

/*
 * Returns the time of the oldest version whose snapshots can be accounted for.  Without sequence
 * numbers, an earlier version may have had some that left no trace.
 */
static int64_t
oldest_version_time(LakeArena *arena, const LakeTable *table)
{
	size_t		count;
	const MetadataLogEntry *log = iceberg_metadata_log(arena, table, &count);

	return count > 0 && table->format_version > 1 ? log[0].timestamp_ms :
		iceberg_last_updated_ms(table);
}

void
empty_period_record(LakeArena *arena, const LakeTable *base, LakeJson *snapshot)
{
	LakeJson   *summary;

	if (!is_unwritten(base) || json_find(snapshot, "parent-snapshot-id") != NULL)
		return;
	summary = json_get(snapshot, "summary");

	/*
	 * The writer sets the largest value if the table has never been visible
	 * without a snapshot.
	 */
	if (json_find(summary, SUMMARY_EMPTY_SINCE) == NULL)
		json_add_string(summary, SUMMARY_EMPTY_SINCE,
						lake_printf(arena, "%lld", (long long) oldest_version_time(arena, base)));
}

/* Returns the earlier of "first", which may be NULL, and a file's snapshots without a parent. */
static const SnapshotInfo *
earliest_root(LakeArena *arena, const LakeTable *file, const SnapshotInfo *first)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, file);
	const SnapshotInfo *root = NULL;

	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];

		if (!info->has_parent && (root == NULL || info->timestamp_ms < root->timestamp_ms))
			root = info;
	}
	if (root == NULL || (first != NULL && first->timestamp_ms <= root->timestamp_ms))
		return first;
	return snapshot_info_read(arena, snapshot_find_text(file, root->id));
}

/* Do the metadata and the segments have every snapshot?  Each has taken one sequence number. */
static bool
keeps_all_snapshots(LakeArena *arena, const LakeTable *table, SegmentList segments)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	KeySet	   *ids = key_set_create(arena);

	for (size_t i = 0; i < index->count; i++)
		key_set_add(ids, (LakeBytes) {(const uint8_t *) &index->snapshots[i].id, sizeof(int64_t)});
	for (size_t i = 0; i < segments.count; i++)
	{
		const HistorySegment *segment = &segments.items[i];

		lake_check_interrupts();
		for (size_t j = 0; j < segment->count; j++)
			key_set_add(ids, (LakeBytes) {(const uint8_t *) &segment->ids[j], sizeof(int64_t)});
	}
	return iceberg_table(table)->last_sequence_number == (int64_t) key_set_count(ids);
}

/*
 * Does a time precede a snapshot log that goes back to the first state of main?  That is later than
 * the first snapshot if the table was loaded through a branch, which starts at an empty snapshot,
 * or by staging.  Besides expiration, replacing the table can clear the log.
 */
static bool
precedes_complete_log(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					  const SnapshotInfo *first, int64_t time_ms)
{
	SegmentList segments = table_segments(arena, table, store, INT64_MIN);
	const HistorySegment *oldest = segments_find_time(segments, INT64_MIN);
	const SnapshotLogEntry *log;
	size_t		count;
	int64_t		files;
	bool		is_empty = snapshot_summary_id(first, "total-data-files", &files) && files == 0;

	if (first->sequence_number != 1 || (oldest != NULL && time_ms >= oldest->log_from_ms) ||
		!keeps_all_snapshots(arena, table, segments))
		return false;
	log = iceberg_snapshot_log(arena,
							   oldest == NULL ? table : segment_open(arena, table, store, oldest),
							   &count);
	if (count == 0)
		return table->current_snapshot == NULL &&
			(is_empty || snapshot_summary_value(first, "wap.id") != NULL);
	return log[0].snapshot_id == first->id ||
		(is_empty && table_is_ancestor(arena, table, store, first->id, log[0].snapshot_id));
}

bool
empty_period_contains(LakeArena *arena, const LakeTable *table, ObjectStore *store, int64_t time_ms)
{
	SegmentList segments = table_segments(arena, table, store, INT64_MIN);
	const SnapshotInfo *first = earliest_root(arena, table, NULL);
	int64_t		since_ms;

	/* A rollback to the empty table begins another line, in another segment. */
	for (size_t i = 0; i < segments.count; i++)
	{
		const HistorySegment *segment = &segments.items[i];

		if (segment->count > 0 && !segment->last.has_parent &&
			(first == NULL || segment->from_ms < first->timestamp_ms))
			first = earliest_root(arena, segment_open(arena, table, store, segment), first);
	}
	if (first == NULL)
		return is_unwritten(table) && time_ms >= oldest_version_time(arena, table);
	if (!snapshot_summary_id(first, SUMMARY_EMPTY_SINCE, &since_ms))
	{
		if (first->sequence_number != 1 || !snapshot_starts_empty(first))
			return false;
		since_ms = oldest_version_time(arena, table);
	}

	/* It was created with that snapshot, which need not have been on main. */
	if (since_ms == INT64_MAX)
		since_ms = first->timestamp_ms;
	return time_ms >= since_ms &&
		(time_ms < first->timestamp_ms ||
		 precedes_complete_log(arena, table, store, first, time_ms));
}
