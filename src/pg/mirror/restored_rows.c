/*
 * Telling cold rows from hot ones after a dump has supplied the rows of a source or its mirror.
 *
 * The dump of a source has rows that have become cold since.  That of a mirror has the hot rows
 * too, and can be loaded before or after the source.  Either would leave rows in both tables.
 *
 * 1. After a load of the mirror, any of its rows could be cold, so the boundary is infinite.
 *
 * 2. The next refresh deletes one row of the lake for each matching row of the source, and lowers
 * such a boundary to the rows that remain.
 */
#include "postgres.h"

#include "access/xact.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/mirror_queue.h"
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

bool
restored_rows_begin_load(const LakeRelation *relation)
{
	const Mirror *mirror = mirror_get(relation->relid);
	MirrorState state = mirror_state_read(relation->relid, NULL);

	if (!OidIsValid(mirror->source) || !restored_rows_come_from_owner(mirror->target))
		return false;

	/* With --inserts, an earlier statement may have begun the load. */
	if (state.is_restored && state.tiering.boundary == DT_NOEND)
		return true;
	if (relation->snapshot == NULL && mirror->tiering_column != NULL)
	{
		mirror_check_not_nested();
		LockRelationOid(mirror->target, ExclusiveLock);
		state.tiering.boundary = DT_NOEND;
		state.tiering.refresh = state.tiering.eviction = 0;
		state.tiering.is_from_dump = false;
		mirror_state_mark_stale(mirror->target, MIRROR_RESTORED_ROWS, true);
		mirror_state_set_tiering(mirror->target, &state.tiering);
	}
	return relation->snapshot == NULL;
}

void
restored_rows_check_skipped(const Mirror *mirror, TupleTableSlot *row, ErrorData *error)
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

/* Returns a query for a table's rows below the boundary. */
static char *
old_rows_sql(QueryScope *scope, Oid relid, const List *columns, const Boundary *boundary)
{
	return psprintf("%s WHERE %s", mirror_rows_sql(scope, relid, columns),
					boundary_sql(boundary, "<", boundary->value));
}

bool
restored_rows_may_repeat(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot)
{
	QueryScope	scope = {0};
	const char *sql;
	uint64		rows;

	if ((mirror->has_key && !boundary->is_lost) || boundary->value == DT_NOBEGIN)
		return false;
	sql = psprintf("%s LIMIT 1", old_rows_sql(&scope, relid, NIL, boundary));
	PushActiveSnapshot(snapshot);
	rows = mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL);
	PopActiveSnapshot();
	return rows > 0;
}

void
restored_rows_mark_source(const Mirror *mirror)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	bool		may_repeat = restored_rows_may_repeat(mirror, mirror->source, &boundary, GetActiveSnapshot());

	mirror_state_mark_stale(mirror->target, may_repeat ? MIRROR_RESTORED_ROWS : MIRROR_ALL_ROWS, true);
}

/* A dump of the whole database has no row that is both hot and cold, if it also supplies the cold ones. */
bool
restored_rows_may_be_cold(Oid target, Oid relid, TupleTableSlot *row)
{
	const Mirror *mirror = mirror_get(target);
	Boundary	boundary;

	if (mirror == NULL || mirror->tiering_column == NULL)
		return false;
	boundary = mirror_latest_boundary(mirror);
	return boundary_row_is_in(&boundary, row, get_attnum(relid, boundary.column), (TimeSpan) {DT_NOBEGIN, boundary.value}) &&
		!(mirror_state_read(target, NULL).tiering.is_from_dump && catalog_identity_has_dump()) &&
		restored_rows_come_from_owner(target);
}

void
restored_rows_check(const Mirror *mirror, const MirrorState *state)
{
	if (state->is_restored && !mirror->has_key)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("mirror \"%s\" has not been refreshed since its rows were restored",
					   get_rel_name(mirror->target)),
				errhint("Call lake.refresh_mirrors()."));
}

void
restored_rows_check_doubt(const Mirror *mirror, const MirrorState *state)
{
	if (state->is_doubtful)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cold rows of mirror \"%s\" may have missed a change of its source", get_rel_name(mirror->target)),
				state->is_tiered ?
				errdetail("Late rows were updated or removed, but a crash or a restore may have left their copies among the cold rows.") :
				errdetail("The source was altered, or its old rows were changed, before lake.mirror_dump was restored."),
				state->is_tiered ?
				errhint("Call lake.accept_cold_rows(), refresh the mirror, and delete any such copies from it.") :
				errhint("Start the restore over.  Or call lake.accept_cold_rows() and try again, if cold rows may lack those changes, and added rows may replace them."));
}

typedef struct Checksum
{
	const Boundary *boundary;
	AttrNumber	attnum;
	uint64		sum;
} Checksum;

/* RowCallback; arg is a Checksum. */
static void
add_to_checksum(TupleTableSlot *row, void *arg)
{
	Checksum   *self = arg;
	uint64		time;

	if (!boundary_row_is_in(self->boundary, row, self->attnum, (TimeSpan) {DT_NOBEGIN, self->boundary->value}))
		return;
	time = boundary_from_datum(self->boundary, row->tts_values[self->attnum - 1]);
	self->sum = (self->sum + hash_bytes_uint32_extended((uint32) time, time >> 32)) & PG_INT64_MAX;
}

int64
restored_rows_checksum(const Mirror *mirror, Timestamp limit)
{
	Boundary	boundary = {mirror->tiering_column, mirror_column_type(mirror->queue, mirror->tiering_column), limit};
	Checksum	queue = {&boundary, get_attnum(mirror->queue, boundary.column)};

	/* One damaged mirror must not make the dump fail. */
	if (queue.attnum > 0 && get_typbyval(boundary.type))
		mirror_queue_visit(mirror->queue, GetActiveSnapshot(), add_to_checksum, &queue);
	return queue.sum;
}

void
restored_rows_verify(const Mirror *mirror, const Boundary *boundary, int64 checksum)
{
	Checksum	source = {boundary, 1};
	QueryScope	scope = {0};
	const char *sql = old_rows_sql(&scope, mirror->source, list_make1(makeString(pstrdup(boundary->column))), boundary);

	if (mirror_run_query(mirror, internal_select(&scope, sql, list_make1_oid(boundary->type)), add_to_checksum, &source) > 0 &&
		source.sum != checksum)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("old rows of \"%s\" may have become cold since they were dumped", get_rel_name(mirror->source)),
				errhint("Move its rows with %s to another table, call lake.accept_cold_rows(), restore lake.mirror_dump again, and insert those that the mirror lacks.",
						boundary_sql(boundary, "<", boundary->value)));
}

static uint64
delete_matches(const Mirror *mirror, QueryScope *scope, const char *rows, const char *match)
{
	const char *condition = psprintf("EXISTS (SELECT FROM (%s) q WHERE %s)", rows, match);

	return mirror_run_query(mirror, internal_delete(scope, mirror->target, condition), NULL, NULL);
}

static _Noreturn void
reject_old_rows(const Mirror *mirror, const Boundary *boundary, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot match the old rows of \"%s\" with its cold rows", get_rel_name(mirror->source)),
			errdetail_internal("%s", detail),
			errhint("Move the source's rows with %s to another table, call lake.accept_cold_rows(), refresh the mirror, and insert those that it lacks.",
					boundary_sql(boundary, "<", boundary->value)));
}

/* Matching by value would lose a late row that merely equals a cold one. */
void
restored_rows_check_late(const Mirror *mirror, const Boundary *boundary)
{
	List	   *column = list_make1(makeString(pstrdup(boundary->column)));
	QueryScope	scope = {0};
	const char *sql = psprintf("%s AND %s IN (%s) LIMIT 1", old_rows_sql(&scope, mirror->target, NIL, boundary),
							   quote_identifier(boundary->column), old_rows_sql(&scope, mirror->source, column, boundary));

	if (restored_rows_may_repeat(mirror, mirror->source, boundary, GetActiveSnapshot()) &&
		mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL) > 0)
		reject_old_rows(mirror, boundary,
						_("Some have the same times, and may have been written by a refresh that can no longer be rolled back."));
}

/*
 * A cold row may have been updated or given a new column since the dump, but still has its time.  If
 * both tables have unmatched rows with one time, keeping them all could therefore duplicate a row.
 */
static void
check_unmatched_rows(const Mirror *mirror, QueryScope *scope, const Boundary *boundary)
{
	List	   *columns = mirror_columns(mirror->target);
	const char *below = boundary_sql(boundary, "<", boundary->value);
	const char *sql = psprintf("SELECT t FROM (SELECT t, sum(n) AS n FROM"
							   " (SELECT %1$s, ROW(s.*)::text COLLATE \"C\", 1 FROM (%2$s) s WHERE %4$s UNION ALL"
							   " SELECT %1$s, ROW(s.*)::text COLLATE \"C\", -1 FROM (%3$s) s"
							   " WHERE %1$s IN (SELECT %1$s FROM (%2$s) q WHERE %4$s)) s (t, r, n)"
							   " GROUP BY t, r) s GROUP BY t HAVING min(n) < 0 AND max(n) > 0 LIMIT 1",
							   quote_identifier(boundary->column), mirror_source_rows_sql(scope, mirror, columns),
							   mirror_rows_sql(scope, mirror->target, columns), below);
	Timestamp	time;

	if (boundary_query_value(mirror, boundary, scope, sql, &time))
		reject_old_rows(mirror, boundary,
						_("Some have the same times but other values.  Without a key, they may be older versions of those rows."));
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
							   " FROM (%s) s GROUP BY 1", old_rows_sql(scope, mirror->source, columns, boundary));
	List	   *dropped = list_difference(mirror_columns(mirror->target), mirror_columns(mirror->source));

	/* Only a cold row has a value in a dropped column. */
	const char *match = psprintf("ROW(%s)::text = lakefdw_row AND ROW(%s) IS NULL", mirror_column_list_sql(columns),
								 mirror_column_list_sql(dropped));
	const char *excess = psprintf("SELECT %s FROM (SELECT *, row_number() OVER (PARTITION BY lakefdw_row) AS lakefdw_number"
								  " FROM (%s) s, (%s) q WHERE %s) s WHERE lakefdw_number > lakefdw_count",
								  mirror_column_list_sql(columns),
								  old_rows_sql(scope, mirror->target, mirror_columns(mirror->target), boundary), hot, match);
	uint64		rows;

	setting_override("extra_float_digits", "1");
	if (boundary->value != DT_NOEND)
		check_unmatched_rows(mirror, scope, boundary);
	mirror_queue_clear(mirror, GetActiveSnapshot());
	(void) mirror_run_query(mirror, internal_select(scope, excess, mirror_column_types(mirror->queue, columns)),
							mirror_queue_receive, unconstify(Mirror *, mirror));
	rows = delete_matches(mirror, scope, hot, match);
	excess = mirror_queued_rows_sql(scope, mirror, mirror_columns(mirror->target));
	return rows - internal_run(internal_insert(scope, mirror->target, excess), NULL, NULL);
}

uint64
restored_rows_settle(const Mirror *mirror, Boundary *boundary)
{
	TieringState tiering = mirror_state_read(mirror->target, NULL).tiering;
	QueryScope	scope = {0};
	const char *sql = old_rows_sql(&scope, mirror->source, mirror_columns(mirror->queue), boundary);
	uint64		rows;
	Timestamp	last;

	CommandCounterIncrement();
	UpdateActiveSnapshotCommandId();
	rows = mirror->has_key ? delete_matches(mirror, &scope, sql, mirror_same_key_sql(&scope, mirror)) :
		delete_equal_rows(mirror, &scope, boundary);
	UpdateActiveSnapshotCommandId();
	if (boundary->value != DT_NOEND)
		return rows;
	sql = psprintf("SELECT max(%s) FROM %s WHERE %s", quote_identifier(boundary->column),
				   internal_table(&scope, mirror->target), boundary_sql(boundary, "<", DT_NOEND));
	tiering.boundary = boundary->value = boundary_query_value(mirror, boundary, &scope, sql, &last) ?
		boundary_above(boundary, last) : DT_NOBEGIN;
	mirror_state_set_tiering(mirror->target, &tiering);
	return rows;
}
