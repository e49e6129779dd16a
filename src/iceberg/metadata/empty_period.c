/*
 * The period between the creation of a table and its first snapshot on main.
 *
 * Expiration truncates the snapshot log, so a time before its first entry proves nothing.  Taking
 * expired history or a mistyped year for an empty table would let a rollback remove all rows.
 */
#include "base/json_writer.h"
#include "iceberg/metadata/empty_period.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/table_history.h"
#include "table/history.h"
#include "table/lineage.h"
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
	if (is_unwritten(base) && json_find(snapshot, "parent-snapshot-id") == NULL)
		json_add_string(json_get(snapshot, "summary"), SUMMARY_EMPTY_SINCE,
						lake_printf(arena, "%lld", (long long) oldest_version_time(arena, base)));
}

/*
 * Does the snapshot log go back to the first state of main?  That is later than the first snapshot
 * if the table was loaded through a branch, which starts at an empty snapshot, or by staging.
 * Besides expiration, replacing the table can clear the log.
 */
static bool
log_is_complete(LakeArena *arena, const LakeTable *table, const SnapshotIndex *index,
				const SnapshotInfo *first)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, table, &count);
	const bool *is_ancestor;
	int64_t		files;
	bool		is_empty = snapshot_summary_id(first, "total-data-files", &files) && files == 0;

	if (first->sequence_number != 1 ||
		iceberg_table(table)->last_sequence_number != (int64_t) index->count)
		return false;
	if (count == 0)
		return table->current_snapshot == NULL &&
			(is_empty || snapshot_summary_value(first, "wap.id") != NULL);
	is_ancestor = snapshot_index_ancestors(arena, index, log[0].snapshot_id);
	return log[0].snapshot_id == first->id ||
		(is_empty && is_ancestor[snapshot_index_find(index, first->id) - index->snapshots]);
}

bool
empty_period_contains(LakeArena *arena, const LakeTable *table, int64_t time_ms)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);
	const SnapshotInfo *first = NULL;
	int64_t		since_ms;

	for (size_t i = 0; i < index->count; i++)
	{
		const SnapshotInfo *info = &index->snapshots[i];

		if (!info->has_parent && (first == NULL || info->timestamp_ms < first->timestamp_ms))
			first = info;
	}
	if (first == NULL)
		return is_unwritten(table) && time_ms >= oldest_version_time(arena, table);
	first = snapshot_info_read(arena, snapshot_find_text(table, first->id));
	if (!snapshot_summary_id(first, SUMMARY_EMPTY_SINCE, &since_ms))
	{
		if (first->sequence_number != 1 || !snapshot_starts_empty(first))
			return false;
		since_ms = oldest_version_time(arena, table);
	}
	return time_ms >= since_ms &&
		(time_ms < first->timestamp_ms || log_is_complete(arena, table, index, first));
}
