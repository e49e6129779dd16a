/*
 * Telling the reader of an earlier version of a mirror how old it is.
 *
 * A mirror has a version only for each refresh.  A user who took that for the source's state at
 * the requested time would undo good changes with a repair.
 */
#include "postgres.h"

#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "base/key_set.h"
#include "base/text.h"
#include "pg/functions/arguments.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/refresh_time.h"
#include "pg/pending/pending_table.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"
#include "table/segment.h"
#include "table/stored_keys.h"

/* Returns a snapshot of the metadata or of a history segment, with its summary, or NULL. */
static const SnapshotInfo *
find_snapshot(const LakeRelation *relation, int64 id)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *file = relation->table;
	SnapshotIterator *iterator;

	if (!table_lists_snapshot(arena, file, relation->store, id))
		file = segment_open_for(arena, file, relation->store, id);
	if (file == NULL)
		return NULL;
	iterator = table_snapshots(arena, file, relation->store);
	if (iterator->seek == NULL || !iterator->seek(iterator, id))
		return NULL;
	return snapshot_iterator_next(iterator, arena);
}

/*
 * Returns the last refresh among a snapshot and its ancestors, or NULL if it has expired.  The
 * snapshot itself may be a compaction or a change of cold rows, which has nothing newer.  If
 * same_rows is true, any snapshot in between but a compaction also gives NULL.
 */
static const SnapshotInfo *
find_refresh(const LakeRelation *relation, int64 id, bool same_rows)
{
	KeySet	   *visited = key_set_create(lake_current_arena());
	const SnapshotInfo *info;

	for (uint32 i = 0; id != -1 && (info = find_snapshot(relation, id)) != NULL; i++)
	{
		if (snapshot_summary_value(info, SUMMARY_MIRROR_REFRESH) != NULL)
			return info;
		if (same_rows && !snapshot_has_operation(info, "replace"))
			break;

		/* Hostile metadata can make the parents form a cycle. */
		if (key_set_add(visited, (LakeBytes) {(const uint8 *) &id, sizeof id}) != i)
			break;
		id = info->has_parent ? info->parent_id : -1;
	}
	return NULL;
}

/* Has this transaction written to the table, other than in a refresh? */
static bool
has_pending_rows(const LakeRelation *relation)
{
	for (const PendingTable *log = pending_find(relation); log != NULL; log = log->previous)
	{
		if (pending_changes_rows(log) &&
			!strings_equal(log->replica_mark.key, SUMMARY_MIRROR_REFRESH))
			return true;
	}
	return false;
}

/* Has any snapshot since a time changed rows, other than in a refresh?  It may be a staged one. */
static bool
has_later_rows(const LakeRelation *relation, int64 time_ms)
{
	LakeArena  *arena = lake_current_arena();
	SnapshotIterator *iterator = table_snapshots(arena, relation->table, relation->store);
	const SnapshotInfo *info;

	while ((info = snapshot_iterator_next(iterator, arena)) != NULL)
	{
		if (info->timestamp_ms >= time_ms && !snapshot_has_operation(info, "replace") &&
			snapshot_summary_value(info, SUMMARY_MIRROR_REFRESH) == NULL)
			return true;
	}
	return false;
}

bool
refresh_wrote_all_rows(const LakeRelation *relation)
{
	const LakeTable *table = relation->table;
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(lake_current_arena(), table, &count);
	int64		last_ms = 0;

	for (size_t i = 0; i < count; i++)
	{
		const SnapshotInfo *refresh = find_refresh(relation, refs[i].snapshot_id, true);

		if (refresh == NULL)
			return false;
		last_ms = Max(last_ms, refresh->timestamp_ms);
	}
	return !has_pending_rows(relation) && !has_later_rows(relation, last_ms);
}

/*
 * Refuses a time before the first snapshot of a mirror, when its source may well have had rows.  A
 * refresh of an empty source leaves no snapshot, so the empty table is known to be a version only
 * as long as every refresh has been of that kind.
 */
static void
check_empty_version(const LakeRelation *relation, const char *name)
{
	if (relation->table->current_snapshot != NULL ||
		!mirror_state_read(relation->relid, NULL).is_copied)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("no refresh of mirror \"%s\" had written rows by that time", name),
				errdetail("The rows that its source had at that time are unknown."),
				errhint("Choose a time that is not before the first committed_at in lake.snapshots()."));
	ereport(NOTICE, errmsg("no refresh of mirror \"%s\" had written rows by that time", name));
}

void
refresh_time_report(const LakeRelation *relation, const LakeSnapshot *snapshot, int64 time_us)
{
	const char *name = get_rel_name(relation->relid);
	const SnapshotInfo *refresh = snapshot == NULL ? NULL :
		find_refresh(relation, snapshot->id, false);
	int64		time_ms;
	TimestampTz time;

	if (refresh != NULL && refresh->timestamp_ms >= time_us / 1000)
		return;
	if (snapshot == NULL)
	{
		check_empty_version(relation, name);
		return;
	}
	time_ms = refresh != NULL ? refresh->timestamp_ms : snapshot->timestamp_ms;
	if (inspect_to_time(time_ms, &time))
		ereport(NOTICE,
				refresh != NULL ?
				errmsg("using the refresh of mirror \"%s\" at %s", name, timestamptz_to_str(time)) :
				errmsg("using a refresh of mirror \"%s\" before %s",
					   name, timestamptz_to_str(time)),
				errdetail("Later changes of its source are missing."));
}
