/*
 * Inferring what another engine's commit did from its file names.
 */
#include <stdckdint.h>
#include <string.h>

#include "iceberg/inspect/other_writers.h"
#include "iceberg/metadata/snapshot_bond.h"
#include "io/location.h"
#include "table/lineage/copied_rows.h"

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
	const char *uuid = snapshot_pyiceberg_uuid(info);
	const char *suffix = uuid == NULL ? NULL :
		lake_printf(arena, "-%.*s.parquet", COMMIT_UUID_LENGTH, uuid);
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
