/*
 * The tables that a schema's repair omits, which have been created since its start.
 *
 * Emptying them would destroy the copies that a user saves before a repair.  But a new table must
 * not be omitted if queries from before that time would now read it: if it is a partition, or if it
 * was only empty.
 */
#include "postgres.h"

#include "catalog/pg_inherits.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/cleanup/holds.h"
#include "pg/config/selector.h"
#include "pg/history/new_tables.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"
#include "table/lineage/history_view.h"
#include "table/lineage/lineage.h"

/* Iceberg's default for write.metadata.previous-versions-max */
#define DEFAULT_LOGGED_VERSIONS 100

/* Returns a time in milliseconds since 1970. */
static int64
to_milliseconds(TimestampTz time)
{
	LakeSelector selector = {0};

	selector_set_time(&selector, time);
	return selector.time_us / 1000;
}

/* Returns the oldest retained snapshot of a table, or NULL. */
static const SnapshotInfo *
first_snapshot(const LakeTable *table, ObjectStore *store)
{
	LakeArena  *arena = lake_current_arena();

	return snapshot_iterator_next(view_snapshots(arena, history_view(arena, table, store,
																	 WHOLE_HISTORY)), arena);
}

/*
 * Has a table no snapshot, or still its very first one, from after a time?  Otherwise, its earlier
 * history may just have expired.
 */
static bool
is_first_written_after(const LakeTable *table, ObjectStore *store, TimestampTz since)
{
	const SnapshotInfo *first = first_snapshot(table, store);

	return first == NULL ||
		(first->sequence_number <= 1 && first->timestamp_ms > to_milliseconds(since) &&
		 table_was_empty_before(lake_current_arena(), table, store, first));
}

/* Returns the record of a clone's creation, or NULL. */
static const Hold *
find_hold(const LakeTable *table)
{
	return table->uuid == NULL ? NULL : hold_of(table);
}

bool
new_table_begins_after(const LakeRelation *relation, TimestampTz since)
{
	const Hold *hold = find_hold(relation->table);

	return hold != NULL ? hold->created_at > since :
		is_first_written_after(relation->table, relation->store, since);
}

bool
table_has_commits_by(const LakeRelation *relation, const char *role)
{
	LakeArena  *arena = lake_current_arena();
	SnapshotIterator *iterator;
	const SnapshotInfo *info;

	if (role == NULL)
		return true;
	iterator = view_snapshots(arena, relation_history(relation, WHOLE_HISTORY));
	while ((info = snapshot_iterator_next(iterator, arena)) != NULL)
	{
		if (strings_equal(snapshot_author(info), role))
			return true;
	}
	return false;
}

/* Returns the lower of a limit and the value of a table property, if that is set. */
static int64
lower_limit(const LakeTable *table, const char *key, int64 limit)
{
	const char *text = table_property(lake_current_arena(), table, key);
	int64_t		value;

	return text != NULL && text_to_int64(text, &value) ? Min(value, limit) : limit;
}

/*
 * Might a table have existed at a time before its first snapshot?  Our own first snapshot records
 * when the table was created.  For others, only the metadata log shows that, until it is full.
 */
static bool
may_have_been_empty(const LakeRelation *relation, TimestampTz since)
{
	const LakeTable *table = relation->table;
	const CleanupOps *cleanup = table->format->cleanup;
	int64		limit = lower_limit(table, "write.metadata.previous-versions-max", PG_INT64_MAX);
	const MetadataLogEntry *log;
	size_t		count;

	if (cleanup == NULL || cleanup->metadata_log == NULL || find_hold(table) != NULL ||
		snapshot_is_own(first_snapshot(table, relation->store)))
		return false;
	limit = lower_limit(table, PROPERTY_PREVIOUS_VERSIONS,
						limit == PG_INT64_MAX ? DEFAULT_LOGGED_VERSIONS : limit);
	log = cleanup->metadata_log(lake_current_arena(), table, &count);
	return count > 0 && ((int64) count >= limit || log[0].timestamp_ms <= to_milliseconds(since));
}

void
new_table_check_omission(const LakeRelation *relation, TimestampTz since, const char *role)
{
	if (relation->snapshot == NULL || relation->snapshot->total_records == 0 ||
		!table_has_commits_by(relation, role))
		return;

	/* Its rows may have been moved there, as by lake.archive_partition(). */
	if (has_superclass(relation->relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo the changes of partition \"%s\", whose history begins after that time",
					   relation->name),
				errdetail("Its rows may be new, or may have been moved from another partition."),
				errhint("To remove them, TRUNCATE the partition first. To keep them, detach it for the call."));
	if (may_have_been_empty(relation, since))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo the changes of table \"%s\", whose history begins after that time",
					   relation->name),
				errdetail("Another engine has made its first commit, and it may have been empty before."),
				errhint("To remove its rows, TRUNCATE the table first. To keep them, move it to another schema for the call."));
}
