/*
 * Keeping a restore of a tiered source from repeating or overwriting its cold rows.
 *
 * The dump of a source has rows that have become cold since.  The restore also drops the triggers,
 * so the table's other writers go unnoticed until it ends, which it may never do.  We cannot know
 * where an old row has come from, and do not guess.
 *
 * 1. MIRROR_RESTORED_ROWS is set from the first step of the restore until the next refresh.
 *
 * 2. Without a key, an old row is then a late one only if the queue has it, or no cold row has its
 * time.  Otherwise reads and refreshes fail.
 *
 * 3. With a key, an old row that is not queued must equal its cold copy.  Otherwise refreshes fail
 * until the owner accepts it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/restored_rows.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

static bool
owns_table(Oid role, void *relid)
{
	return privilege_is_owner(*(Oid *) relid, role);
}

/* Any role can choose the settings that identify a restore, and then make the owner's code run. */
bool
restored_rows_come_from_owner(Oid relid)
{
	return session_restores_dump() && privilege_is_owner(relid, GetUserId()) &&
		identity_callers_satisfy(owns_table, &relid);
}

void
restored_rows_mark(const Mirror *mirror)
{
	mirror_state_mark_stale(mirror->target, mirror_has_cold_rows(mirror) ? MIRROR_RESTORED_ROWS : MIRROR_ALL_ROWS, true);
}

static bool
returns_row(const Mirror *mirror, QueryScope *scope, const char *sql, Snapshot snapshot)
{
	uint64		rows;

	PushActiveSnapshot(snapshot);
	rows = mirror_run_query(mirror, internal_select(scope, psprintf("SELECT FROM (%s) s LIMIT 1", sql), NIL), NULL, NULL);
	PopActiveSnapshot();
	return rows > 0;
}

bool
restored_rows_exist(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot)
{
	QueryScope	scope = {0};

	return boundary->value != DT_NOBEGIN &&
		returns_row(mirror, &scope, boundary_rows_sql(&scope, relid, NIL, boundary), snapshot);
}

bool
restored_rows_may_repeat(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot)
{
	return (!mirror->has_key || boundary->is_lost) && restored_rows_exist(mirror, relid, boundary, snapshot);
}

bool
restored_rows_are_unqueued(const Mirror *mirror, const Boundary *boundary, Snapshot snapshot)
{
	List	   *columns = mirror_columns(mirror->queue);
	QueryScope	scope = {0};

	return returns_row(mirror, &scope,
					   psprintf("SELECT ROW(s.*)::text COLLATE \"C\" FROM (%s) s EXCEPT ALL SELECT ROW(q.*)::text FROM (%s) q",
								boundary_rows_sql(&scope, mirror->source, columns, boundary),
								boundary_rows_sql(&scope, mirror->queue, columns, boundary)), snapshot);
}

void
restored_rows_check_doubt(const Mirror *mirror, const MirrorState *state)
{
	const char *detail = _("Late rows were updated or removed, but a crash or a restore may have left their copies among the cold rows.");
	const char *hint = _("Call lake.accept_cold_rows(), refresh the mirror, and delete any such copies from it.");

	if (!state->is_doubtful)
		return;
	if (!state->is_tiered)
	{
		detail = _("The source was altered, or its old rows were changed, before lake.mirror_dump was restored.");
		hint = _("Start the restore over.  Or call lake.accept_cold_rows() and try again, if cold rows may lack those changes, and added rows may replace them.");
	}
	else if (mirror->has_key)
	{
		detail = _("Old rows were removed during or after a restore, and their copies in the lake cannot be told from cold rows.");
		hint = _("Call lake.accept_cold_rows(), refresh the mirror, and delete any such copies from it.  Restored rows then replace the cold rows with their keys.");
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cold rows of mirror \"%s\" may have missed a change of its source", get_rel_name(mirror->target)),
			errdetail_internal("%s", detail),
			errhint("%s", hint));
}

bool
restored_rows_may_be_cold(const Mirror *mirror, const MirrorState *state, bool is_ahead, Snapshot snapshot)
{
	Boundary	boundary;

	if (is_ahead || state->is_loaded || state->is_contested)
		restored_rows_check_doubt(mirror, state);
	if (state->is_loaded || (!is_ahead && !state->is_restored))
		return false;
	boundary = boundary_of(mirror, state);
	return restored_rows_may_repeat(mirror, mirror->source, &boundary, snapshot) &&
		(is_ahead || restored_rows_are_unqueued(mirror, &boundary, snapshot));
}

void
restored_rows_throw_unrefreshed(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("mirror \"%s\" has not been refreshed since its rows were restored", get_rel_name(mirror->target)),
			errhint("Call lake.refresh_mirrors()."));
}

/* Matching by value would lose a late row that merely equals a cold one. */
void
restored_rows_check_times(const Mirror *mirror, const Boundary *boundary)
{
	List	   *column = list_make1(makeString(pstrdup(boundary->column)));
	QueryScope	scope = {0};
	const char *sql = psprintf("%s AND %s IN (%s)", boundary_rows_sql(&scope, mirror->target, NIL, boundary),
							   quote_identifier(boundary->column),
							   boundary_rows_sql(&scope, mirror->source, column, boundary));

	if (returns_row(mirror, &scope, sql, GetActiveSnapshot()))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot match the old rows of \"%s\" with its cold rows", get_rel_name(mirror->source)),
				errdetail("Some have the same times.  After a crash or a restore, rows without a key cannot be told from copies of cold rows."),
				errhint("Move the source's rows with %s to another table, call lake.accept_cold_rows(), refresh the mirror, and insert those that it lacks.",
						boundary_sql(boundary, "<", boundary->value)));
}

Query *
restored_rows_find_changes(const Mirror *mirror, const Boundary *boundary)
{
	List	   *columns = mirror_columns(mirror->source);
	QueryScope	scope = {0};
	const char *same_key;

	if (!restored_rows_are_unqueued(mirror, boundary, GetActiveSnapshot()))
		return NULL;
	same_key = mirror_same_key_sql(&scope, mirror);
	return internal_select(&scope,
						   psprintf("SELECT FROM (%s) s, (SELECT * FROM (%s) s WHERE NOT EXISTS (SELECT FROM %s q WHERE %s)) q"
									" WHERE %s AND ROW(s.*)::text <> ROW(q.*)::text COLLATE \"C\" LIMIT 1",
									boundary_rows_sql(&scope, mirror->target, columns, boundary),
									boundary_rows_sql(&scope, mirror->source, columns, boundary),
									mirror_table_sql(&scope, mirror->queue), same_key, same_key), NIL);
}

void
restored_rows_throw_changed(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("restored rows of \"%s\" differ from the cold rows that have their keys", get_rel_name(mirror->source)),
			errhint("Call lake.accept_cold_rows() to let them replace those.  To keep a cold value, first copy it from lake.at() with UPDATE; DELETE would remove both rows."));
}
