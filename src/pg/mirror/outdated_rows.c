/*
 * Removing the old rows of a transparent table from its heap, after another engine's commit.
 *
 * The next refresh copies all rows of the source again.  A row that a statement has only locked, or
 * referred to, would then undo the engine's change of it.  Such a row is below the boundary and not
 * queued, and so is only a copy of the lake's.  Evicting it leaves the lake's version, if any.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_type.h"
#include "nodes/value.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/boundary.h"
#include "pg/mirror/cold/repack.h"
#include "pg/mirror/cold/tier_lock.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/outdated_rows.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/system_scan.h"

/* Does a subscription feed the source?  Its rows must then stay, to receive their changes. */
static bool
is_subscribed(const Mirror *mirror)
{
	List	   *tables = mirror_source_tables(mirror->source, AccessShareLock);
	SysScanDesc scan = system_scan_all(SubscriptionRelRelationId, NULL);
	bool		is_found = false;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
		is_found |= list_member_oid(tables, ((Form_pg_subscription_rel) GETSTRUCT(row))->srrelid);
	return is_found;
}

/* May rows have changed without being queued? */
static bool
has_stale_rows(const MirrorState *state)
{
	foreach_ptr(const StaleRows, rows, state->stale)
	{
		if (rows->kind != MIRROR_NO_ROWS)
			return true;
	}
	return false;
}

/* Returns a query for the tableoid and ctid of the rows below the boundary that are not queued. */
static Query *
select_unchanged_rows(const Mirror *mirror, const Boundary *boundary)
{
	QueryScope	scope = {0};
	List	   *columns = list_concat(list_make2(makeString("tableoid"), makeString("ctid")),
									  mirror_columns(mirror->queue));
	const char *sql = psprintf("SELECT s.tableoid, s.ctid FROM (%s WHERE %s) s"
							   " WHERE NOT EXISTS (SELECT FROM %s q WHERE %s)",
							   mirror_rows_sql(&scope, mirror->source, columns),
							   boundary_sql(boundary, "<", boundary->value),
							   mirror_table_sql(&scope, mirror->queue),
							   mirror_same_key_sql(&scope, mirror));

	return internal_select(&scope, sql, list_make2_oid(OIDOID, TIDOID));
}

typedef struct Removal
{
	const Mirror *mirror;
	bool		has_begun;
} Removal;

/* RowCallback: deletes a row of that query.  arg is the Removal. */
static void
evict_row(TupleTableSlot *row, void *arg)
{
	Removal    *self = arg;
	Relation	rel;

	if (!self->has_begun)
		tier_lock_eviction(self->mirror->target);
	self->has_begun = true;
	slot_getallattrs(row);
	rel = table_open(DatumGetObjectId(row->tts_values[0]), RowExclusiveLock);
	repack_check_eviction(rel);
	if (!try_move_row_out(rel, (ItemPointer) DatumGetPointer(row->tts_values[1])))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("could not obtain lock on row in relation \"%s\"",
					   RelationGetRelationName(rel)),
				errdetail("Another engine may have changed the row in the lake."));
	table_close(rel, NoLock);
}

void
outdated_rows_evict(const Mirror *mirror)
{
	Removal		removal = {mirror};
	MirrorState state;
	Boundary	boundary;

	if (!mirror_is_transparent(mirror) || mirror->phase != MIRROR_TIERED || !mirror->has_key ||
		!mirror_has_cold_rows(mirror) || is_subscribed(mirror))
		return;

	/* The snapshot must see every recall of a former version. */
	tier_lock_cold_change(mirror->target);
	PushCopiedSnapshot(GetLatestSnapshot());
	state = mirror_state_read(mirror->target, GetActiveSnapshot());
	boundary = boundary_of(mirror, &state);
	if (!has_stale_rows(&state))
		(void) mirror_run_query(mirror, select_unchanged_rows(mirror, &boundary), evict_row,
								&removal);
	PopActiveSnapshot();
	if (!removal.has_begun)
		return;
	state.tiering.refresh = state.refresh;
	mirror_state_set_tiering(mirror->target, &state.tiering);
	CommandCounterIncrement();
}
