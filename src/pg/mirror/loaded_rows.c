/*
 * Telling cold rows from hot ones after a dump has loaded all of them into an empty lake table.
 *
 * The dump of a mirror has the hot rows too, and can be loaded before or after its source.
 *
 * 1. After the load, any row of the lake could be cold, so the boundary is infinite.
 *
 * 2. The next refresh deletes one row of the lake for each matching row of the source, and lowers
 * the boundary to the rows that remain.  Both tables were dumped under one snapshot, so equal values
 * suffice to match rows without a key.
 */
#include "postgres.h"

#include "access/xact.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/mirror/loaded_rows.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/restored_rows.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

bool
loaded_rows_permit(const LakeRelation *relation)
{
	const Mirror *mirror = mirror_get(relation->relid);
	MirrorState state = mirror_state_read(relation->relid, NULL);

	if (!OidIsValid(mirror->source) || !restored_rows_come_from_owner(mirror->target))
		return false;

	/* With --inserts, an earlier statement may have begun the load. */
	if (state.is_loaded)
		return true;
	if (relation->snapshot == NULL && mirror->tiering_column != NULL)
	{
		mirror_check_not_nested();
		LockRelationOid(mirror->target, ExclusiveLock);
	}
	return relation->snapshot == NULL;
}

bool
loaded_rows_begin(const LakeRelation *relation)
{
	MirrorState state;

	if (!loaded_rows_permit(relation))
		return false;
	state = mirror_state_read(relation->relid, NULL);
	if (!state.is_loaded)
	{
		state.tiering.boundary = DT_NOEND;
		state.tiering.refresh = state.tiering.eviction = 0;
		mirror_state_mark_stale(relation->relid, MIRROR_LOADED_ROWS, true);
		mirror_state_set_tiering(relation->relid, &state.tiering);
	}
	return true;
}

void
loaded_rows_check_skipped(const Mirror *mirror, TupleTableSlot *row, ErrorData *error)
{
	List	   *columns = mirror_columns(mirror->queue);
	QueryScope	scope = {0};
	StringInfo	values = makeStringInfo();
	const char *sql;

	mirror_require_columns(mirror, columns);
	foreach_ptr(const String, name, columns)
	{
		AttrNumber	attnum = get_attnum(mirror->target, name->sval);
		Form_pg_attribute column = TupleDescAttr(row->tts_tupleDescriptor, attnum - 1);
		Const	   *value = makeNullConst(column->atttypid, column->atttypmod, get_typcollation(column->atttypid));

		value->constvalue = slot_getattr(row, attnum, &value->constisnull);
		appendStringInfo(values, "%s%s", values->len > 0 ? ", " : "", internal_expression(&scope, (Node *) value));
	}
	sql = psprintf("SELECT FROM (%s) s, (SELECT %s) q (%s) WHERE %s LIMIT 1",
				   mirror_rows_sql(&scope, mirror->source, columns), values->data, mirror_column_list_sql(columns),
				   mirror->has_key ? mirror_same_key_sql(&scope, mirror) : "ROW(s.*)::text = ROW(q.*)::text");
	if (mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL) > 0)
		return;
	error->hint = pstrdup(_("Restore the rows of the source before those of its mirror.  If this row is cold, insert it into the source too."));
	ReThrowError(error);
}

void
loaded_rows_check(const Mirror *mirror, const MirrorState *state)
{
	if (state->is_loaded && !mirror->has_key)
		restored_rows_throw_unrefreshed(mirror);
}

static uint64
delete_matches(const Mirror *mirror, QueryScope *scope, const char *rows, const char *match)
{
	const char *condition = psprintf("EXISTS (SELECT FROM (%s) q WHERE %s)", rows, match);

	return mirror_run_query(mirror, internal_delete(scope, mirror->target, condition), NULL, NULL);
}

/*
 * Without a key, rows are compared as text.  DELETE cannot choose among equal rows, so those that
 * the lake has in excess wait in the queue, whose entries a refresh of all rows does not need.
 */
static uint64
delete_equal_rows(const Mirror *mirror, QueryScope *scope, const Boundary *boundary)
{
	List	   *columns = mirror_columns(mirror->queue);
	const char *hot = psprintf("SELECT ROW(s.*)::text COLLATE \"C\" AS lakefdw_row, count(*) AS lakefdw_count"
							   " FROM (%s) s GROUP BY 1", boundary_rows_sql(scope, mirror->source, columns, boundary));
	List	   *dropped = list_difference(mirror_columns(mirror->target), mirror_columns(mirror->source));

	/* Only a cold row has a value in a dropped column. */
	const char *match = psprintf("ROW(%s)::text = lakefdw_row AND ROW(%s) IS NULL", mirror_column_list_sql(columns),
								 mirror_column_list_sql(dropped));
	const char *excess = psprintf("SELECT %s FROM (SELECT *, row_number() OVER (PARTITION BY lakefdw_row) AS lakefdw_number"
								  " FROM (%s) s, (%s) q WHERE %s) s WHERE lakefdw_number > lakefdw_count",
								  mirror_column_list_sql(columns),
								  boundary_rows_sql(scope, mirror->target, mirror_columns(mirror->target), boundary), hot, match);
	uint64		rows;

	mirror_queue_clear(mirror, GetActiveSnapshot());
	(void) mirror_run_query(mirror, internal_select(scope, excess, mirror_column_types(mirror->queue, columns)),
							mirror_queue_receive, unconstify(Mirror *, mirror));
	rows = delete_matches(mirror, scope, hot, match);
	excess = mirror_queued_rows_sql(scope, mirror, mirror_columns(mirror->target));
	return rows - internal_run(internal_insert(scope, mirror->target, excess), NULL, NULL);
}

uint64
loaded_rows_settle(const Mirror *mirror, Boundary *boundary)
{
	TieringState tiering = mirror_state_read(mirror->target, NULL).tiering;
	QueryScope	scope = {0};
	const char *sql = boundary_rows_sql(&scope, mirror->source, mirror_columns(mirror->queue), boundary);
	uint64		rows;
	Timestamp	last;

	CommandCounterIncrement();
	UpdateActiveSnapshotCommandId();
	rows = mirror->has_key ? delete_matches(mirror, &scope, sql, mirror_same_key_sql(&scope, mirror)) :
		delete_equal_rows(mirror, &scope, boundary);
	UpdateActiveSnapshotCommandId();
	sql = psprintf("SELECT max(%s) FROM %s WHERE %s", quote_identifier(boundary->column),
				   internal_table(&scope, mirror->target), boundary_sql(boundary, "<", DT_NOEND));
	tiering.boundary = boundary->value = boundary_query_value(mirror, boundary, &scope, sql, &last) ?
		boundary_above(boundary, last) : DT_NOBEGIN;
	mirror_state_set_tiering(mirror->target, &tiering);
	return rows;
}
