/*
 * What is queued for a table, and what keeps it from being deleted.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/deletion_status.h"
#include "pg/cleanup/ownership.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

typedef struct StatusCheck
{
	const LakeRelation *relation;
	DeletionStatus status;
	DeletionHorizon horizon;	/* set with the first row */
	bool		is_held;		/* has a file waited for longer than the
								 * delay? */
} StatusCheck;

/* QueueVisitor */
static void
count_row(void *arg, const char *path, Relation rel, HeapTuple row)
{
	StatusCheck *check = arg;
	DeletionStatus *status = &check->status;
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;

	heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	status->oldest = Min(status->oldest, queued_at);
	status->bytes += nulls[QUEUE_SIZE] ? 0 : Min(DatumGetInt64(values[QUEUE_SIZE]), PG_INT64_MAX - status->bytes);
	if (status->files++ == 0)
		check->horizon = deletion_horizon(rel);
	if (!check->is_held && !RecoveryInProgress() && queued_at <= check->horizon.cutoff)
		check->is_held = !deletion_is_due(&check->horizon, rel, row);
}

/* lake_try callback: raises the error that would stop the deletion, or sets blocked_by. */
static void
check_table(void *arg)
{
	StatusCheck *check = arg;
	const CleanupTable *table = cleanup_table_of(check->relation);
	const LakeTable *version = table->version;
	const TableDirectories *named = table_directories(lake_current_arena(), version);

	if (!RecoveryInProgress())
	{
		catalog_identity_check();
		ownership_check_commits(table);
	}
	(void) ownership_check(table, OVERLAP_READERS);
	for (int i = 0; i < named->count; i++)
	{
		if (cleanup_table_find(table, cleanup_table_path(table, named->locations[i])) == NULL)
			check->status.blocked_by = psprintf("directory \"%s\" is not recorded for the table",
												name_from_lake(named->locations[i]));
	}
	if (check->is_held)
		check->status.blocked_by = "an open transaction or a standby may still read the files";
	if (!version->format->cleanup->allows_deletion(version))
		check->status.blocked_by = "table property gc.enabled is false";
}

DeletionStatus
deletion_status(const LakeRelation *relation)
{
	StatusCheck check = {relation, {.oldest = DT_NOEND}};
	const ErrorData *error;

	if (options_path(relation->options) != NULL)
		return check.status;
	if (relation->table->uuid != NULL)
		deletion_queue_visit(relation->table->uuid, count_row, &check);
	if ((error = lake_try(check_table, &check)) != NULL)
		check.status.blocked_by = error_text(error);
	return check.status;
}
