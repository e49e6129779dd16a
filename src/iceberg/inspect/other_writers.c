/*
 * Inferring what another engine's commit did from its file names and the table's logs.
 */
#include <stdckdint.h>
#include <string.h>

#include "data/conflict/transaction_record.h"
#include "iceberg/inspect/other_writers.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/table_history.h"
#include "io/location.h"
#include "table/lineage/copied_rows.h"

#define UUID_LENGTH 36

static bool
is_own(const SnapshotInfo *info)
{
	const char *engine = snapshot_summary_value(info, "engine-name");

	return engine != NULL && strcmp(engine, SUMMARY_OWN_ENGINE) == 0;
}

/*
 * Returns the commit UUID, which is not terminated, if the manifest list is named as
 * PyIceberg does, or else NULL.  The Java library numbers its attempts from 1.
 */
static const char *
pyiceberg_uuid(LakeArena *arena, const SnapshotInfo *info)
{
	const char *prefix = lake_printf(arena, "snap-%lld-0-", (long long) info->id);
	const char *name = info->manifest_list == NULL ? "" : location_name(info->manifest_list);

	return !is_own(info) && strncmp(name, prefix, strlen(prefix)) == 0 &&
		strlen(name) == strlen(prefix) + UUID_LENGTH + strlen(".avro") ? name + strlen(prefix) :
		NULL;
}

/*
 * PyIceberg rewrites files only to delete rows; it puts new rows in a snapshot of their
 * own.  Spark's copy-on-write DELETE looks the same as its INSERT OVERWRITE.
 */
int64_t
iceberg_count_copies(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					 const SnapshotInfo *info,
					 const ChangePlan *plan)
{
	const char *replaces = snapshot_summary_value(info, "replace-partitions");
	const char *uuid = pyiceberg_uuid(arena, info);
	const char *suffix = uuid == NULL ? NULL :
		lake_printf(arena, "-%.*s.parquet", UUID_LENGTH, uuid);
	int64_t		count = 0;

	(void) table;
	(void) store;
	if (replaces != NULL && strcmp(replaces, "true") == 0)
		return 0;
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		const ScanTask *task = plan->files[i].task;
		const char *name = location_name(task->path);

		lake_check_interrupts();
		if (suffix == NULL || strncmp(name, "00000-", 6) != 0 ||
			strcmp(name + 6 + strspn(name + 6, "0123456789"), suffix) != 0 ||
			task->record_count < 0 || ckd_add(&count, count, task->record_count))
			return COPIED_UNKNOWN;
	}
	return count;
}

static bool
was_current(LakeArena *arena, const LakeTable *table, int64_t id)
{
	size_t		count;
	const SnapshotLogEntry *log = iceberg_snapshot_log(arena, table, &count);

	for (size_t i = 0; i < count; i++)
	{
		if (log[i].snapshot_id == id)
			return true;
	}
	return false;
}

static bool
is_snapshot_time(LakeArena *arena, const LakeTable *table, int64_t time_ms)
{
	const SnapshotIndex *index = iceberg_index_snapshots(arena, table);

	for (size_t i = 0; i < index->count; i++)
	{
		if (index->snapshots[i].timestamp_ms == time_ms)
			return true;
	}
	return false;
}

/*
 * Snapshots of one transaction arrive in the same metadata file, so "metadata-log" has
 * no version between them.  That alone could be due to a catalog's clock.  The Java
 * library, and thus most REST catalogs, also leaves the earlier snapshot out of
 * "snapshot-log".  PyIceberg gives the version the exact time of its last snapshot.
 */
bool
iceberg_committed_together(LakeArena *arena, const LakeTable *table, const SnapshotInfo *parent,
						   const SnapshotInfo *child)
{
	size_t		count;
	const MetadataLogEntry *versions = iceberg_metadata_log(arena, table, &count);
	const char *record = snapshot_summary_value(child, SUMMARY_TRANSACTION);
	const char *parent_record = snapshot_summary_value(parent, SUMMARY_TRANSACTION);
	size_t		older = 0;
	int64_t		version_ms;

	if (is_own(parent) || is_own(child))
		return false;

	/*
	 * Our REST service gives the snapshots of a multi-table transaction one
	 * time.
	 */
	if (child->timestamp_ms <= parent->timestamp_ms)
		return record != NULL && parent_record != NULL && strcmp(record, parent_record) == 0;
	while (older < count && versions[older].timestamp_ms < parent->timestamp_ms)
		older++;
	version_ms = older < count ? versions[older].timestamp_ms :
		iceberg_table(table)->last_updated_ms;
	if (version_ms < child->timestamp_ms)
		return false;

	/* If the log is too short, the parent may have been a commit to a branch. */
	if (!was_current(arena, table, parent->id))
		return older > 0 || (pyiceberg_uuid(arena, parent) != NULL &&
							 pyiceberg_uuid(arena, child) != NULL);
	return older > 0 && is_snapshot_time(arena, table, version_ms);
}
