/*
 * Following the steps in which a restore replaces the source of an existing mirror.
 *
 * pg_dump --clean drops the triggers, drops the table, creates and loads it, and creates the
 * triggers.  Any step can fail or be the last, so each leaves the mirror safe; see restored_rows.c.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "commands/trigger.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/ddl/source_restore.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/restored_rows.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/util/compat.h"
#include "pg/util/try.h"

bool
source_restore_is_running(const Mirror *mirror)
{
	return session_restores_dump() &&
		!OidIsValid(get_trigger_oid(mirror->source, mirror_trigger_name(mirror->name, false), true));
}

/* From now on, an old row can vanish unnoticed, and its copy in the lake would pass for a cold row. */
void
source_restore_begin(const Mirror *mirror)
{
	if (mirror_has_cold_rows(mirror))
		late_rows_remove(mirror, mirror->source);
	restored_rows_mark(mirror);
}

static void
stop_mirror(const Mirror *mirror, const char *reason)
{
	mirror_state_mark_stale(mirror->target, MIRROR_CONTESTED_ROWS, true);
	ereport(WARNING,
			errmsg("mirror \"%s\" is stopped until its cold rows are accepted: %s", get_rel_name(mirror->target), reason),
			errhint("After the restore, call lake.refresh_mirrors() to see how to proceed."));
}

/* lake_try callback; arg is a Mirror. */
static void
apply_queue(void *arg)
{
	(void) refresh_embedded(mirror_of_target(((Mirror *) arg)->target), GetActiveSnapshot(), (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN});
}

/*
 * Writes the old rows to the lake and empties the queue, or else stops the mirror and returns false.
 * We must not fail, or the restore would load its rows into the old table.
 */
static bool
keep_old_rows(Mirror *mirror)
{
	const ErrorData *error;

	/* A transaction that has written could not drop the server. */
	if (IsTransactionBlock())
		stop_mirror(mirror, _("a restore in one transaction cannot refresh its old rows"));
	else if ((error = lake_try(apply_queue, mirror)) != NULL)
		stop_mirror(mirror, error_text(error));
	else
		return true;
	return false;
}

/* The partition's old rows are queued, so they would be taken for deleted once it is gone. */
void
source_restore_drop_partition(Mirror *mirror, Oid relid)
{
	List	   *leaving = mirror_source_tables(relid, NoLock);
	Boundary	boundary;

	if (!mirror->has_key || !mirror_has_cold_rows(mirror))
		return;
	boundary = mirror_latest_boundary(mirror);
	PushActiveSnapshot(GetLatestSnapshot());
	if (restored_rows_exist(mirror, relid, &boundary, GetActiveSnapshot()) && keep_old_rows(mirror))
	{
		foreach_oid(other, list_difference_oid(mirror_source_tables(mirror->source, NoLock), leaving))
		{
			if (get_rel_relkind(other) != RELKIND_PARTITIONED_TABLE)
				late_rows_remove(mirror, other);
		}
		restored_rows_mark(mirror);
	}
	PopActiveSnapshot();
}

/* Only the queue tells deleted old rows from cold ones, but its columns could keep the restore from dropping their types. */
void
source_restore_release(Mirror *mirror)
{
	if (mirror->has_key && mirror_has_cold_rows(mirror))
	{
		Boundary	boundary = mirror_latest_boundary(mirror);

		PushActiveSnapshot(GetLatestSnapshot());
		if (mirror_queue_has_span(mirror, &boundary, (TimeSpan) {DT_NOBEGIN, boundary.value}, GetActiveSnapshot()))
			(void) keep_old_rows(mirror);
		PopActiveSnapshot();
	}
	mirror_release_source(mirror);
}
