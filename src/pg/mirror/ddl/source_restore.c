/*
 * Following the steps in which a restore replaces the source of an existing mirror.
 *
 * pg_dump --clean drops the triggers, drops the table, creates and loads it, and creates the
 * triggers.  Any step can fail or be the last, so each leaves the mirror safe; see restored_rows.c.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/trigger.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/ddl/source_restore.h"
#include "pg/mirror/late_rows.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/restored_rows.h"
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
 * Only the queue tells deleted old rows from cold ones, but its columns could keep the restore from
 * dropping their types.  We must not fail, or the restore would load its rows into the old table.
 */
void
source_restore_release(Mirror *mirror)
{
	if (mirror->has_key && mirror_has_cold_rows(mirror))
	{
		Boundary	boundary = mirror_latest_boundary(mirror);
		const ErrorData *error;

		PushActiveSnapshot(GetLatestSnapshot());
		if (mirror_queue_has_span(mirror, &boundary, (TimeSpan) {DT_NOBEGIN, boundary.value}, GetActiveSnapshot()))
		{
			/* A transaction that has written could not drop the server. */
			if (IsTransactionBlock())
				stop_mirror(mirror, _("a restore in one transaction cannot refresh its old rows"));
			else if ((error = lake_try(apply_queue, mirror)) != NULL)
				stop_mirror(mirror, error_text(error));
		}
		PopActiveSnapshot();
	}
	mirror_release_source(mirror);
}

/* lake_try callback: fails if an old row that is not queued would change a cold row.  arg is a Mirror. */
static void
compare_old_rows(void *arg)
{
	const Mirror *mirror = arg;
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Boundary	boundary = boundary_of(mirror, &state);
	List	   *columns = mirror_columns(mirror->source);
	QueryScope	scope = {0};
	MirrorVersion version;
	const char *sql;

	if (!restored_rows_are_unqueued(mirror, &boundary, GetActiveSnapshot()))
		return;
	version = refresh_find_version(mirror, &state);
	sql = psprintf("SELECT FROM (%s) s, (SELECT * FROM (%s) s WHERE NOT EXISTS (SELECT FROM %s q WHERE %s)) q"
				   " WHERE %s AND ROW(s.*)::text <> ROW(q.*)::text COLLATE \"C\" LIMIT 1",
				   boundary_rows_sql(&scope, mirror->target, columns, &boundary),
				   boundary_rows_sql(&scope, mirror->source, columns, &boundary),
				   internal_table(&scope, mirror->queue), mirror_same_key_sql(&scope, mirror),
				   mirror_same_key_sql(&scope, mirror));
	if (refresh_query_lake(mirror, &version, internal_select(&scope, sql, NIL), NULL, NULL) > 0)
		ereport(ERROR, errmsg("restored rows differ from the cold rows that have their keys"));
}

void
source_restore_end(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	const ErrorData *error;

	if (!mirror->has_key || !state.is_restored || state.is_contested)
		return;
	PushActiveSnapshot(GetLatestSnapshot());
	if ((error = lake_try(compare_old_rows, unconstify(Mirror *, mirror))) != NULL)
		stop_mirror(mirror, error_text(error));
	PopActiveSnapshot();
}
