/*
 * Giving a source to a lake table that has cold rows: lake.attach_mirror(), and the end of a
 * restore.
 *
 * The next refresh replaces the lake's rows at and above the boundary, and those below it whose
 * keys are in the source.  A boundary that comes from a user or from a dump may be wrong, and the
 * source may be older or newer than the lake table.  So we first compare the rows.
 *
 * 1. The source has each row of the lake at or above the boundary.  Any other might be a cold row,
 * and would be deleted.
 *
 * 2. Below the boundary, a row of the source equals the lake's row with its key, which it would
 * replace.  Without a key, no row of the lake has its time, or it might be there twice.
 *
 * Queued rows are exempt from both rules, since the triggers have seen them change.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/pg_type.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/worker_schedule.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/tiering/attach.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/set_tiering.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/mirror/transparency.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/privilege.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_attach_mirror);

/* ---- comparing the tables under the active snapshot ---- */

/* Does a query return a row?  In it, the foreign table has just the rows of the lake. */
static bool
returns_row(const Mirror *mirror, QueryScope *scope, const char *sql)
{
	Query	   *query = internal_select(scope, psprintf("SELECT FROM (%s) s LIMIT 1", sql), NIL);

	return cold_rows_query_lake(mirror, query, NULL, NULL) > 0;
}

/* Returns a list of the tiering column's name, as a String. */
static List *
time_column(const Boundary *boundary)
{
	return list_make1(makeString(pstrdup(boundary->column)));
}

/* Returns a query for a table's rows from the boundary up to, but not including, a limit. */
static char *
recent_rows_sql(QueryScope *scope, Oid relid, const List *columns, const Boundary *boundary,
				Timestamp limit)
{
	const char *rows = mirror_rows_sql(scope, relid, columns);
	const char *recent = boundary_sql(boundary, ">=", boundary->value);

	/* A refresh also replaces the rows whose time is null or infinite. */
	if (limit == DT_NOEND)
		return psprintf("%s WHERE %s OR %s IS NULL", rows, recent,
						quote_identifier(boundary->column));
	return psprintf("%s WHERE %s AND %s", rows, recent, boundary_sql(boundary, "<", limit));
}

/*
 * Does the source lack a row that the lake has between the boundary and a limit (rule 1)?  Rows
 * without a key are counted by their times.
 */
static bool
source_lacks_rows(const Mirror *mirror, const Boundary *boundary, Timestamp limit)
{
	List	   *columns = mirror->has_key ? mirror_columns(mirror->queue) : time_column(boundary);
	QueryScope	scope = {0};
	const char *lake = recent_rows_sql(&scope, mirror->target, columns, boundary, limit);
	const char *local = recent_rows_sql(&scope, mirror->source, columns, boundary, limit);

	if (mirror->has_key)
		local = psprintf("%s UNION ALL %s", local, mirror_rows_sql(&scope, mirror->queue, columns));
	return returns_row(mirror, &scope, psprintf("%s EXCEPT ALL (%s)", lake, local));
}

/*
 * Returns the time of the source's first row at or above the boundary, or DT_NOEND.  Eviction takes
 * the oldest rows, so a boundary that is too low usually breaks rule 1 below that time.
 */
static Timestamp
oldest_recent_row(const Mirror *mirror, const Boundary *boundary)
{
	Timestamp	oldest = DT_NOEND;
	QueryScope	scope = {0};
	const char *sql = psprintf("SELECT min(%s) FROM %s s WHERE %s",
							   quote_identifier(boundary->column),
							   mirror_table_sql(&scope, mirror->source),
							   boundary_sql(boundary, ">=", boundary->value));

	(void) boundary_query_value(mirror, boundary, &scope, sql, &oldest);
	return oldest;
}

/*
 * Does a row of the source below the boundary conflict with a row of the lake (rule 2)?  With a
 * key, two rows are compared in the columns that the table "compared" has.
 */
static bool
source_repeats_rows(const Mirror *mirror, const Boundary *boundary, Oid compared)
{
	List	   *columns = mirror->has_key ? mirror_columns(compared) : time_column(boundary);
	QueryScope	scope = {0};
	const char *lake = boundary_rows_sql(&scope, mirror->target, columns, boundary);
	const char *local = psprintf("%s WHERE %s", mirror_source_rows_sql(&scope, mirror, columns),
								 boundary_sql(boundary, "<", boundary->value));
	const char *queued = mirror_rows_sql(&scope, mirror->queue,
										 mirror->has_key ? mirror_columns(mirror->queue) : columns);
	const char *conflict;

	if (mirror->has_key)
	{
		local = psprintf("SELECT * FROM (%s) s WHERE NOT EXISTS (SELECT FROM (%s) q WHERE %s)",
						 local, queued, mirror_same_key_sql(&scope, mirror));
		conflict = psprintf("%s AND ROW(s.*)::text <> ROW(q.*)::text COLLATE \"C\"",
							mirror_same_key_sql(&scope, mirror));
	}
	else
	{
		local = psprintf("%s EXCEPT ALL %s", local, queued);
		conflict = psprintf("s.%1$s = q.%1$s", quote_identifier(boundary->column));
	}

	/*
	 * Usually the source has no such rows, and the cold rows need not be
	 * read.
	 */
	return returns_row(mirror, &scope, local) &&
		returns_row(mirror, &scope,
					psprintf("SELECT FROM (%s) s, (%s) q WHERE %s", lake, local, conflict));
}

/* ---- restored mirrors ---- */

/*
 * Returns why the tables cannot come from one dump, as a sentence, or NULL.  Checks rule 1 only
 * below a limit.
 */
static const char *
find_mismatch(const Mirror *mirror, Timestamp limit)
{
	MirrorState state = mirror_state_read(mirror->target, GetActiveSnapshot());
	MirrorVersion version = refresh_find_version(mirror, &state);
	Boundary	boundary = boundary_of(mirror, &state);

	if (version.match == VERSION_LACKS_COLD_ROWS || version.last_refresh != state.refresh)
		return _("Its lake table and its tiering boundary come from different backups.");

	/* Stale rows may have been removed on purpose, as by TRUNCATE. */
	if (stale_rows_sql(&(QueryScope) {0}, mirror, &state) == NULL &&
		source_lacks_rows(mirror, &boundary, limit))
		return _("Its source lacks rows that were hot when the tiering boundary was dumped.");

	/*
	 * Compare only the source's columns.  Until a refresh, the copies of hot
	 * rows keep the values of a dropped column.
	 */
	if (source_repeats_rows(mirror, &boundary, mirror->source))
		return _("Its source has old rows that conflict with cold rows.");
	return NULL;
}

/*
 * Compares the tables, but checks rule 1 only below the source's first row from the boundary on.
 * Comparing all hot rows would be too slow for each query.
 */
void
attach_check_restored(const Mirror *mirror, Snapshot snapshot)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	const char *mismatch;

	PushActiveSnapshot(snapshot);
	mismatch = find_mismatch(mirror, oldest_recent_row(mirror, &boundary));
	PopActiveSnapshot();
	if (mismatch != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("mirror \"%s\" has been restored only in part",
					   get_rel_name(mirror->target)),
				errdetail_internal("%s", mismatch),
				mirror_attach_hint(mirror->target));
}

void
attach_release_source(Mirror *mirror, const char *reason)
{
	mirror_lock_definition(mirror);
	if (relation_exists(mirror->source))
		mirror_drop_triggers(mirror, mirror_source_tables(mirror->source, AccessExclusiveLock));
	mirror_detach(mirror, reason);
}

/* Tags the current version of the Mirror arg, or raises 58P01 if it lacks a file. */
static void
retain_current_version(void *arg)
{
	Oid			target = ((const Mirror *) arg)->target;
	const LakeRelation *relation = history_open(target, InvalidOid);
	const LakeSnapshot *version = relation->snapshot;

	if (version == NULL)
		return;

	/*
	 * A commit on top of a version that is gone would hide the later ones
	 * from lake.recover_table().
	 */
	table_check_snapshot(lake_current_arena(), relation->store, relation->table, version, NULL);
	cold_rows_retain_version(target, version,
							 psprintf("restore_" INT64_FORMAT, (int64) version->id));
}

void
attach_continue(Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	bool		is_whole = state.tiering.restore == RESTORE_IS_WHOLE;
	SavedIdentity caller;

	mirror->phase = MIRROR_TIERED;
	mirror_store(mirror);
	state.tiering.restore = RESTORE_UNCOUNTED;
	mirror_state_set_tiering(mirror->target, &state.tiering);

	/* A dump by version 0.10.0 has no partitions for the cold rows. */
	gap_partitions_fill(mirror->target, GAP_WITH_ROWS);
	if (!is_whole)
		return;

	/* The next refresh replaces all rows, and only a count says it may. */
	caller = mirror_writer_become(mirror);
	ddl_push_snapshot();
	cold_rows_change(mirror, retain_current_version, mirror);
	PopActiveSnapshot();
	identity_restore(&caller);
}

/* Makes the lake table of a restored mirror a mere copy, whichever refresh it has. */
static void
accept_any_version(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);

	state.refresh = refresh_find_version(mirror, &(MirrorState) {0}).last_refresh;
	state.tiering.refresh = 0;
	mirror_state_replace(mirror->target, NULL, &state);
	mirror_state_set_tiering(mirror->target, &state.tiering);
}

void
attach_resume(Mirror *mirror)
{
	const char *mismatch = _("Its source does not have the key that it was dumped with.");
	bool		has_key;
	bool		is_whole;

	Assert(mirror->phase == MIRROR_RESTORED);
	mirror_lock_definition(mirror);
	(void) mirror_source_tables(mirror->source, ShareLock);
	has_key = mirror_has_key(mirror, mirror_choose_key(mirror));
	is_whole = mirror_state_read(mirror->target, NULL).tiering.restore == RESTORE_IS_WHOLE;
	PushCopiedSnapshot(GetLatestSnapshot());
	if (has_key && is_whole)
		accept_any_version(mirror);
	if (has_key)
		mismatch = is_whole ? NULL : find_mismatch(mirror, DT_NOEND);
	PopActiveSnapshot();
	if (mismatch != NULL)
	{
		attach_release_source(mirror, mismatch);
		return;
	}

	/* The source had no triggers while it was loaded. */
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	attach_continue(mirror);
}

/* ---- lake.attach_mirror() ---- */

/* Raises 55000 for lake.attach_mirror(). */
[[noreturn]] static void
refuse(const Mirror *mirror, const char *detail, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot attach \"%s\" to mirror \"%s\"",
				   get_rel_name(mirror->source), get_rel_name(mirror->target)),
			errdetail_internal("%s", detail),
			errhint("%s", hint));
}

/*
 * Raises 55000 unless a new source has row-level security, for a mirror whose former source had it.
 * CREATE TABLE ...  LIKE copies no policies, and the mirror's readers would see the rows that they
 * hid.
 */
static void
require_row_security(Oid target, Oid source)
{
	if (check_enable_rls(source, InvalidOid, true) == RLS_NONE)
		refuse(&(Mirror) {.target = target, .source = source},
			   _("Its former source had row-level security."),
			   _("Enable row-level security on the new source first."));
}

/*
 * Raises 55000 if the lake table is the empty placeholder that a dump leaves without the catalog.
 * That must not pass for the table with the cold rows.
 */
static void
require_lake_table(const Mirror *mirror, Oid source)
{
	SavedIdentity caller = mirror_writer_become(mirror);

	if (mirror_awaits_data(history_open(mirror->target, InvalidOid)))
		refuse(&(Mirror) {.target = mirror->target, .source = source},
			   _("Its lake table is not in the catalog, so any cold rows are missing."),
			   _("Restore the whole database.  If the lake table has been dropped, the server's owner can recover it with lake.register_table() within lakefdw.deletion_delay.  To do without it, use DROP TABLE on the mirror and call lake.mirror()."));
	identity_restore(&caller);
}

/*
 * Turns a locked mirror or managed lake table into a detached mirror, and returns it.  If it has a
 * working source, that source's last changes are written to the lake first.  "source" is the new
 * source, which must protect the rows as the former one did.
 */
static Mirror *
take_target(Oid target, Oid source)
{
	Mirror	   *mirror = mirror_get(target);

	if (history_is_log(target))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is the log of a history, not a mirror", get_rel_name(target)));
	if (mirror_is_restricted(target))
		require_row_security(target, source);

	/* Nothing tells whether a lost source had row-level security. */
	if (privilege_protected_source(target) == target &&
		check_enable_rls(source, InvalidOid, true) == RLS_NONE)
		mirror_revoke_grants(target);
	else if (mirror != NULL && mirror_is_being_restored(mirror) &&
			 OidIsValid(privilege_protected_source(target)))
		require_row_security(target, source);
	if (mirror == NULL)
	{
		/* Any other foreign table could map the lake table of another mirror. */
		if (!is_lake_foreign_table(target) ||
			!managed_is_recorded(history_open(target, InvalidOid)->options))
			ereport(ERROR,
					errcode(ERRCODE_WRONG_OBJECT_TYPE),
					errmsg("\"%s\" is not a mirror or a managed lake table", get_rel_name(target)));
		mirror_store(&(Mirror) {.target = target, .name = mirror_choose_name(source),
								.phase = MIRROR_DETACHED});
		mirror = mirror_get(target);
	}
	if (mirror->phase == MIRROR_DETACHED || mirror->phase == MIRROR_RESTORED)
		require_lake_table(mirror, source);
	if (mirror->phase == MIRROR_PLAIN || mirror->phase == MIRROR_TIERED)
	{
		(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
		mirror = refresh_lock(target);
		if (check_enable_rls(mirror->source, InvalidOid, true) != RLS_NONE)
			require_row_security(target, source);
		(void) refresh_embedded(mirror, GetLatestSnapshot(), (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN});
		CommandCounterIncrement();
	}
	attach_release_source(mirror, NULL);
	return mirror;
}

/*
 * Makes a detached mirror the tiered mirror of a source, and creates the queue and the triggers.
 * The limits of a former policy remain, and so does its transparency if "transparent" is null.
 */
static void
register_source(Mirror *mirror, Oid source, const char *column, NullableDatum transparent)
{
	const char *difference = mirror_find_difference(mirror->target, source, true);

	mirror_check_new_source(source);
	mirror_check_target_triggers(mirror->target);
	mirror->source = source;
	if (difference != NULL)
		refuse(mirror, difference,
			   _("Alter one of the tables so that they match.  Before you alter a mirror that has a source, call lake.drop_mirror()."));
	tiering_choose_transparency(mirror, transparent, mirror->tiering_column == NULL);
	tiering_set_policy(mirror, column, mirror->keep_local, mirror->keep_lake, mirror->time_zone);
	mirror_check_tiering_key(mirror, false);
	if (mirror->is_transparent)
		transparency_check_new(mirror);

	/*
	 * Drop any triggers that a restore has left, and choose a new name,
	 * because the label of a detached mirror can be forged.
	 */
	mirror_drop_triggers(mirror, mirror_source_tables(source, NoLock));
	mirror->name = mirror_choose_name(source);
	mirror->phase = MIRROR_TIERED;
	mirror_create_queue(mirror, mirror_choose_key(mirror), false);
	mirror_create_triggers(mirror, mirror_source_tables(source, NoLock));
	tiering_check_limits(mirror);

	/* The new source may have policies that hide these values. */
	RemoveStatistics(mirror->target, 0);
}

/*
 * Raises 55000 if the lake table has a field that no column refers to.  A refresh would drop that
 * field, and its cold values with it.
 */
static void
check_fields(const Mirror *mirror, const LakeRelation *relation)
{
	const LakeSchema *schema = relation->table->schema;
	List	   *ids = NIL;

	for (int i = 0; i < relation->column_count; i++)
	{
		if (relation->columns[i].field != NULL)
			ids = lappend_int(ids, relation->columns[i].field->id);
	}
	for (int i = 0; i < schema->field_count; i++)
	{
		if (!list_member_int(ids, schema->fields[i].id))
			refuse(mirror,
				   psprintf(_("The foreign table omits field \"%s\", whose values would be lost."),
							name_from_lake(schema->fields[i].name)),
				   _("Call lake.drop_mirror() and lake.sync_table() on it first."));
	}
}

/*
 * Raises 55000 if a boundary breaks rule 1 or 2, or if rows that are known to be cold are at or
 * above it.  "former" is the state from before the mirror was detached, and has no boundary if that
 * is unknown.
 */
static void
check_rows(const Mirror *mirror, const Boundary *boundary, const MirrorState *former)
{
	const char *recent = boundary_sql(boundary, ">=", boundary->value);
	QueryScope	scope = {0};

	if (former->is_tiered &&
		returns_row(mirror, &scope, recent_rows_sql(&scope, mirror->target, NIL, boundary,
													former->tiering.boundary)))
		refuse(mirror, psprintf(_("Its cold rows with %s would be deleted."), recent),
			   _("Use the tiering_boundary that lake.mirrors shows."));
	if (source_lacks_rows(mirror, boundary, DT_NOEND))
		refuse(mirror,
			   psprintf(_("The source lacks some of its rows with %s or without a time."), recent),
			   _("To keep them, insert them into the source, or choose a later boundary.  To discard them, delete them from the mirror, or from its source if it still has one."));
	if (source_repeats_rows(mirror, boundary, mirror->target))
		refuse(mirror, mirror->has_key ?
			   _("Below the boundary, the tables have different rows with the same key.") :
			   _("Below the boundary, the tables have rows with the same time, and no key tells whether they are copies."),
			   psprintf(_("Compare the rows with %s, and delete unwanted ones from either table."),
						boundary_sql(boundary, "<", boundary->value)));
}

/* Raises 22023 if a user's boundary is over a day ahead, or is no value of a date column. */
static void
check_boundary(const Boundary *boundary)
{
	if (boundary->value > GetCurrentTimestamp() + USECS_PER_DAY)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("boundary must not be in the future"));
	if (boundary->type == DATEOID && boundary->value != DT_NOBEGIN &&
		boundary->value % USECS_PER_DAY != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("boundary of a date column must be a midnight in UTC"),
				errhint("Write it like '2026-01-01 UTC'."));
}

/* Records that the lake table, as it is, has the cold rows, and that all hot rows are stale. */
static void
store_state(const Mirror *mirror, MirrorState state, Timestamp boundary)
{
	/*
	 * Use the time as a count that no older snapshot can see.
	 * lake.drop_mirror() may have deleted the count that it does see.
	 */
	int64		drops = Max(state.tiering.drops + 1, GetCurrentTimestamp());

	state.is_copied = true;
	state.refresh = refresh_find_version(mirror, &(MirrorState) {0}).last_refresh;
	state.tiering = (TieringState) {.boundary = boundary, .drops = drops, .refresh = state.refresh};
	mirror_state_replace(mirror->target, NULL, &state);
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	mirror_state_set_tiering(mirror->target, &state.tiering);
}

/* Makes a lake table the tiered mirror of a table.  The next refresh copies the hot rows. */
Datum
lakefdw_attach_mirror(PG_FUNCTION_ARGS)
{
	NullableDatum transparent = PG_NARGS() > 4 ? fcinfo->args[4] : (NullableDatum) {.isnull = true};
	Mirror	   *mirror;
	MirrorState former;
	Boundary	boundary;
	SavedIdentity caller;

	change_check_command("lake.attach_mirror()");
	arguments_require(fcinfo, 4);
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("a mirror can be attached only in READ COMMITTED"));
	mirror_lock_own_table(PG_GETARG_OID(1), AccessExclusiveLock);
	mirror_lock_own_table(PG_GETARG_OID(0), AccessExclusiveLock);
	ddl_protect_main("alter the source of", get_rel_name(PG_GETARG_OID(1)));
	mirror = take_target(PG_GETARG_OID(1), PG_GETARG_OID(0));
	register_source(mirror, PG_GETARG_OID(0), NameStr(*PG_GETARG_NAME(2)), transparent);

	former = mirror_state_read(mirror->target, NULL);
	boundary = boundary_of(mirror, &former);
	boundary.value = PG_GETARG_TIMESTAMPTZ(3);
	check_boundary(&boundary);
	caller = mirror_writer_become(mirror);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());
	check_fields(mirror,
				 lake_relation_open(mirror->target, &(LakeOpen) {.snapshot = GetActiveSnapshot()}));
	check_rows(mirror, &boundary, &former);
	store_state(mirror, former, boundary.value);
	mirror_writer_claim(mirror, history_open(mirror->target, InvalidOid));
	PopActiveSnapshot();
	identity_restore(&caller);

	/* The lake may lack old rows, although no other engine has deleted them. */
	if (mirror->is_transparent)
		mirror_queue_old_rows(mirror, mirror->source);
	gap_partitions_fill(mirror->target, GAP_WITH_ROWS);
	worker_schedule_add_at_commit();
	PG_RETURN_VOID();
}
