/*
 * Applying a mirror's queue to its lake table.
 *
 * An entry that was removed without being applied would hide a change forever.
 *
 * 1. One snapshot decides which entries are applied, which rows are copied, and which entries
 * are removed.  All of that commits together with the lake table.
 *
 * 2. A refresh starts from the version that the previous one has left (mirror_state.c).  It
 * rolls back any later change of the rows, or copies everything if it cannot.
 *
 * 3. A row that the lake table cannot hold is queued again, and its old version is deleted.
 *
 * 4. Cold rows are never stale (boundary.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/commands/ddl_definition.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/identity.h"

/* With more entries than this, and than a quarter of the rows, a copy is cheaper. */
#define MIN_ENTRIES_FOR_COPY 100000

typedef struct Refresh
{
	const Mirror *mirror;
	Snapshot	snapshot;
	MirrorState state;
	Boundary	boundary;
	int64		entries;
	bool		is_embedded;	/* will the transaction do more with the
								 * mirror? */
	MirrorWriter writer;
	RefreshResult result;
} Refresh;

/* Readers lock the tables in the same order. */
Mirror *
refresh_lock(const char *name)
{
	Mirror	   *mirror = mirror_find(name);

	if (mirror == NULL)
		return NULL;
	mirror_check(mirror);
	LockDatabaseObject(RelationRelationId, mirror->queue, 0, ExclusiveLock);
	LockRelationOid(mirror->target, RowExclusiveLock);
	(void) mirror_source_tables(mirror->source, AccessShareLock);
	mirror = mirror_find(name);
	mirror_check(mirror);
	if (!mirror_is_tracking(mirror))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("trigger \"%s\" on table \"%s\" is missing or disabled",
					   mirror_trigger_name(name, false), get_rel_name(mirror->source)));
	mirror_check_source(mirror->source);
	return mirror;
}

static void
set_setting(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
}

SavedIdentity
refresh_become_owner(const Mirror *mirror)
{
	SavedIdentity caller = identity_switch(mirror->owner);

	/* FORCE ROW LEVEL SECURITY would hide rows even from the owner. */
	identity_unforce_row_security();
	set_setting("row_security", "off");
	set_setting("lakefdw.as_of", "");
	set_setting("lakefdw.branch", "");
	set_setting("lakefdw.wap_id", "");
	return caller;
}

/* Runs a command under a snapshot, and returns the number of rows. */
static uint64
execute(Snapshot snapshot, const char *sql)
{
	SPIPlanPtr	plan = SPI_prepare(sql, 0, NULL);

	if (plan == NULL ||
		SPI_execute_snapshot(plan, NULL, NULL, snapshot, InvalidSnapshot, false, true, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", sql);
	SPI_freeplan(plan);
	return SPI_processed;
}

/* Returns the lake table to the version that the state describes, or marks all of it as stale. */
static void
restore_version(Refresh *refresh)
{
	LakeRelation *relation = history_open(refresh->mirror->target, InvalidOid);
	MirrorVersion version = mirror_find_version(relation, &refresh->state);
	int64		head = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	int64		wanted = version.snapshot == NULL ? -1 : version.snapshot->id;

	refresh->writer.number = version.last_refresh + 1;
	refresh->writer.base_id = head;
	boundary_check(&refresh->boundary, relation);
	if (refresh->boundary.is_lost)
		mirror_state_set_tiering(refresh->mirror->name, &(TieringState) {DT_NOBEGIN});

	/*
	 * With a key, repeating a refresh is harmless, and keeps the changes of
	 * cold rows.
	 */
	if (version.omits_commits && refresh->mirror->has_key)
		version.is_found = false;
	if (!version.is_found || version.is_changed || (wanted == -1 && head != -1) ||
		(refresh->mirror->has_key && version.snapshot != NULL &&
		 refresh->entries > Max(MIN_ENTRIES_FOR_COPY, version.snapshot->total_records / 4)))
		refresh->state.stale = list_make1(MIRROR_ALL_ROWS);
	if (version.is_found && wanted == -1)
		refresh->boundary.value = DT_NOBEGIN;
	else if (version.is_found && wanted != head)
	{
		HistoryChange change = {
			.kind = HISTORY_MOVE_BRANCH, .ref = "main", .snapshot_id = wanted, .seen_id = head
		};

		(void) history_change_add(relation, &change, NULL);
	}
}

/* Returns the condition for the rows that are copied again, or NULL if there are none. */
static const char *
stale_condition(const MirrorState *state)
{
	const char *result = NULL;
	ListCell   *cell;

	foreach(cell, state->stale)
	{
		if (strcmp(lfirst(cell), MIRROR_ALL_ROWS) == 0)
			return MIRROR_ALL_ROWS;
		if (strcmp(lfirst(cell), MIRROR_NO_ROWS) == 0)
			continue;
		result = psprintf("%s%s(%s)", result == NULL ? "" : result, result == NULL ? "" : " OR ",
						  (const char *) lfirst(cell));
	}
	return result;
}

/* The statistics of a queue are never right, and only a hash join is safe without them. */
uint64
refresh_delete_keys(const Mirror *mirror, const char *keys, Snapshot snapshot)
{
	int			nest_level = NewGUCNestLevel();
	uint64		rows;

	set_setting("enable_nestloop", "off");
	set_setting("enable_mergejoin", "off");
	rows = execute(snapshot,
				   psprintf("DELETE FROM ONLY %s t WHERE EXISTS (SELECT FROM %s q WHERE %s)",
							mirror_quoted_name(mirror->target), keys,
							mirror_same_key_sql(mirror, "t", "q")));
	AtEOXact_GUC(true, nest_level);
	return rows;
}

static void
delete_keys(Refresh *refresh, const char *keys)
{
	refresh->result.deleted_rows += refresh_delete_keys(refresh->mirror, keys, refresh->snapshot);
}

/* Below the boundary, only the rows that the source has are replaced. */
static void
delete_stale_rows(Refresh *refresh, const char *stale)
{
	const Mirror *mirror = refresh->mirror;
	const Boundary *boundary = &refresh->boundary;
	const char *rows = stale;

	if (boundary->value != DT_NOBEGIN)
		rows = psprintf("(%s) AND (%s OR %s IS NULL)", stale,
						boundary_sql(boundary, ">=", boundary->value), quote_identifier(boundary->column));
	refresh->result.deleted_rows +=
		execute(refresh->snapshot,
				psprintf("DELETE FROM ONLY %s WHERE %s", mirror_quoted_name(mirror->target), rows));
	if (boundary->value != DT_NOBEGIN && mirror->has_key)
		delete_keys(refresh, psprintf("(%s WHERE (%s) AND %s)",
									  mirror_source_rows_sql(mirror, mirror_columns(mirror->queue)),
									  stale, boundary_sql(boundary, "<", boundary->value)));
}

/* One statement inserts all rows, because a second would see those that the first has requeued. */
static void
replace_rows(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	const char *target = mirror_quoted_name(mirror->target);
	const char *stale = stale_condition(&refresh->state);
	List	   *columns = mirror_columns(mirror->target);
	bool		applies_queue = refresh->entries > 0 &&
		(stale == NULL || strcmp(stale, MIRROR_ALL_ROWS) != 0);
	StringInfo	rows = makeStringInfo();

	if (stale != NULL)
	{
		delete_stale_rows(refresh, stale);
		appendStringInfo(rows, "%s WHERE %s", mirror_source_rows_sql(mirror, columns), stale);
	}
	if (mirror->has_key &&
		(applies_queue || (refresh->entries > 0 && refresh->boundary.value != DT_NOBEGIN)))
		delete_keys(refresh, psprintf("ONLY %s", mirror_quoted_name(mirror->queue)));
	if (applies_queue)
		appendStringInfo(rows, "%sSELECT * FROM (%s) r WHERE (%s) IS NOT TRUE",
						 stale != NULL ? " UNION ALL " : "", mirror_queued_rows_sql(mirror, columns),
						 stale != NULL ? stale : "false");
	if (rows->len > 0)
		refresh->result.inserted_rows =
			execute(refresh->snapshot, psprintf("INSERT INTO %s (%s) %s", target,
												mirror_column_list_sql(columns), rows->data));
}

static void
run_refresh(void *arg)
{
	Refresh    *refresh = arg;
	const Mirror *mirror = refresh->mirror;

	refresh->state = mirror_state_read(mirror->name, refresh->snapshot);
	refresh->entries = mirror_queue_count(mirror, refresh->snapshot, PG_INT64_MAX);
	refresh->boundary = refresh->writer.boundary = boundary_of(mirror, &refresh->state);
	if (!mirror->has_key && refresh->boundary.value != DT_NOBEGIN)
		refresh->writer.tiering_attnum = get_attnum(mirror->target, refresh->boundary.column);
	restore_version(refresh);
	if (refresh->entries == 0 && refresh->state.stale == NIL)
		return;
	if (mirror_evolve(mirror))
		refresh->state.stale = list_make1(MIRROR_ALL_ROWS);
	injection_point("mirror-refresh");
	replace_rows(refresh);
	mirror_queue_clear(mirror, refresh->snapshot);
	if (refresh->result.deleted_rows + refresh->result.inserted_rows > 0)
		refresh->state.refresh = refresh->writer.number;
	refresh->state.is_copied = true;
	mirror_state_replace(mirror->name, refresh->snapshot, &refresh->state);
	CommandCounterIncrement();

	/* The rest of the transaction must find a snapshot with this number. */
	if (refresh->is_embedded)
	{
		ddl_push_snapshot();
		(void) history_open(mirror->target, InvalidOid);
		PopActiveSnapshot();
	}
}

static RefreshResult
refresh_as_owner(const Mirror *mirror, Snapshot snapshot, const TimeSpan *released)
{
	Refresh		refresh = {
		.mirror = mirror,
		.is_embedded = released != NULL,
		.writer = {.mirror = mirror, .context = CurrentMemoryContext}
	};
	SavedIdentity caller = refresh_become_owner(mirror);

	if (released != NULL)
		refresh.writer.released = *released;
	PushCopiedSnapshot(snapshot);
	refresh.snapshot = GetActiveSnapshot();
	mirror_writer_run(&refresh.writer, run_refresh, &refresh);
	PopActiveSnapshot();
	identity_restore(&caller);
	refresh.result.rejected_rows = refresh.writer.rejected_rows;
	refresh.result.rejection = refresh.writer.rejection;
	return refresh.result;
}

RefreshResult
refresh_mirror(const Mirror *mirror, Snapshot snapshot)
{
	return refresh_as_owner(mirror, snapshot, NULL);
}

RefreshResult
refresh_embedded(const Mirror *mirror, Snapshot snapshot, TimeSpan released)
{
	return refresh_as_owner(mirror, snapshot, &released);
}

bool
refresh_is_in_lake(const Mirror *mirror, const MirrorState *state)
{
	MirrorVersion version = mirror_find_version(history_open(mirror->target, InvalidOid), state);

	/*
	 * In a copy of the database, the files belong to the original, which may
	 * delete them.
	 */
	catalog_identity_check_write();
	return version.is_found && !version.is_changed && version.last_refresh == state->refresh;
}
