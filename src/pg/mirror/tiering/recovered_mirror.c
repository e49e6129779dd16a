/*
 * Continues a mirror whose lake table lake.recover_table() has moved to a later version.
 *
 * The source and the boundary are those of the backup.  The later version has all rows that were
 * cold then, unless they have been deleted on purpose since, so it supplies the cold rows.  All
 * others become stale, and the next refresh replaces them with the source's.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/snapmgr.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/attach.h"
#include "pg/mirror/tiering/recovered_mirror.h"

/*
 * Might the lake table have a row that the source also has below the boundary?  Such a late row can
 * have been evicted after the backup.  Without a key, it would now be there twice.
 */
static bool
may_repeat_rows(const Mirror *mirror)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	QueryScope	scope = {0};
	List	   *time;
	const char *sql;

	if (mirror->has_key || boundary.value == DT_NOBEGIN)
		return false;
	time = list_make1(makeString(pstrdup(boundary.column)));
	sql = psprintf("SELECT FROM (%s INTERSECT %s) s LIMIT 1",
				   boundary_rows_sql(&scope, mirror->source, time, &boundary),
				   boundary_rows_sql(&scope, mirror->target, time, &boundary));
	return cold_rows_query_lake(mirror, internal_select(&scope, sql, NIL), NULL, NULL) > 0;
}

/* Records that the lake table's last refresh is the one to continue from. */
static void
adopt_version(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);

	state.refresh = Max(state.refresh, refresh_find_version(mirror, &state).last_refresh);
	state.is_copied = true;
	mirror_state_replace(mirror->target, NULL, &state);
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	transaction_log_obstacle(mirror->source, OBSTACLE_OTHER_ENGINE);
	CommandCounterIncrement();
}

void
recovered_mirror_resume(Oid relid)
{
	Mirror	   *mirror = mirror_writer_lock(relid);
	bool		is_ambiguous;

	/* In the phase MIRROR_SCHEMA_ONLY, the boundary is unknown. */
	if (mirror == NULL || mirror->phase == MIRROR_DETACHED || mirror->phase == MIRROR_SCHEMA_ONLY)
		return;
	mirror = refresh_lock(relid);
	PushCopiedSnapshot(GetLatestSnapshot());
	adopt_version(mirror);
	if (mirror->phase == MIRROR_RESTORED)
	{
		mirror_lock_definition(mirror);
		attach_continue(mirror);
	}
	UpdateActiveSnapshotCommandId();
	is_ambiguous = may_repeat_rows(mirror);
	PopActiveSnapshot();
	if (is_ambiguous)
		attach_release_source(mirror,
							  _("Its source has old rows that may have been evicted after the backup, and no key."));
}
