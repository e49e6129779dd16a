/*
 * Keeping new rows of a tiered source from replacing cold rows.
 *
 * The source's unique index does not cover cold rows, and a refresh replaces the lake row that has
 * a queued key.  A late upsert would reset an archived counter.
 *
 * 1. Keys are checked in batches when their statement ends (pending_check.h).
 *
 * 2. Like a unique index, the check uses the latest snapshot.  If a row with the same key was being
 * evicted, the source's index has made the statement wait for that.
 *
 * 3. A lake row below the boundary is cold unless its key was queued or in the source before the
 * command.  The command's own rows and entries do not count.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_collation.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/hot_table.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/util/compat.h"

typedef struct LateKeys
{
	PendingCheck batch;
	Mirror	   *mirror;
	Boundary	boundary;		/* its value is read again for the check */
	CommandId	command;		/* the earliest; invalid for ATTACH */
	List	   *columns;		/* an ArrayBuildState for each of the key's */
	int			time_index;		/* of the tiering column in that list */
	Timestamp	oldest;
	Timestamp	newest;
} LateKeys;

/* ---- batches ---- */

/* Initializes an empty batch of keys for a mirror, whose memory context must be set. */
static void
init_batch(LateKeys *keys, Oid target, CommandId command)
{
	MemoryContext context = keys->batch.context;
	MemoryContext caller = MemoryContextSwitchTo(context);
	Mirror	   *mirror = mirror_get(target);
	MirrorState state = {.is_tiered = true};

	Assert(mirror->has_key && mirror->tiering_column != NULL);
	keys->mirror = mirror;
	keys->boundary = boundary_of(mirror, &state);
	keys->command = command;
	foreach_oid(type, mirror_column_types(mirror->queue, mirror_columns(mirror->queue)))
		keys->columns = lappend(keys->columns, initArrayResult(type, context, false));
	keys->time_index = get_attnum(mirror->queue, mirror->tiering_column) - MIRROR_FIRST_COLUMN;
	keys->oldest = DT_NOEND;
	keys->newest = DT_NOBEGIN;
	MemoryContextSwitchTo(caller);
}

/*
 * Copies the key of a row into a batch.  attnums has the row's attribute for each column of the
 * key, or is NULL if the row consists of the key.
 */
static void
add_key(LateKeys *keys, TupleTableSlot *row, const AttrNumber *attnums)
{
	foreach_ptr(ArrayBuildState, column, keys->columns)
	{
		int			i = foreach_current_index(column);
		bool		is_null;
		Datum		value = slot_getattr(row, attnums == NULL ? i + 1 : attnums[i], &is_null);

		(void) accumArrayResult(column, value, is_null, column->element_type, keys->batch.context);
		if (i != keys->time_index)
			continue;
		keys->oldest = Min(keys->oldest, boundary_from_datum(&keys->boundary, value));
		keys->newest = Max(keys->newest, boundary_from_datum(&keys->boundary, value));
	}
}

/* RowCallback: adds a row that consists of a key to the LateKeys arg. */
static void
receive_key(TupleTableSlot *row, void *arg)
{
	add_key(arg, row, NULL);
}

/*
 * Returns a FROM item for the keys of a batch, with the alias q.  The arrays have the default
 * collation, which that of a column overrides.
 */
static char *
batch_sql(QueryScope *scope, const LateKeys *keys)
{
	StringInfo	arrays = makeStringInfo();

	foreach_ptr(ArrayBuildState, column, keys->columns)
	{
		Const	   *array = makeConst(get_array_type(column->element_type), -1,
									  type_is_collatable(column->element_type) ?
									  DEFAULT_COLLATION_OID : InvalidOid, -1,
									  makeArrayResult(column, CurrentMemoryContext), false, false);

		appendStringInfo(arrays, "%s%s",
						 arrays->len > 0 ? ", " : "", internal_expression(scope, (Node *) array));
	}
	return psprintf("unnest(%s) q (%s)",
					arrays->data, mirror_column_list_sql(mirror_columns(keys->mirror->queue)));
}

/* ---- the check ---- */

/* Returns a query for the columns of the mirror's key.  "from" is the SQL that follows FROM. */
static Query *
select_keys(QueryScope *scope, const Mirror *mirror, const char *from)
{
	List	   *key = mirror_columns(mirror->queue);

	return internal_select(scope, psprintf("SELECT %s FROM %s", mirror_column_list_sql(key), from),
						   mirror_column_types(mirror->queue, key));
}

/* Returns a batch with those of the keys that the lake table has below the boundary. */
static LateKeys *
find_in_lake(const LateKeys *keys, const MirrorState *state)
{
	const Mirror *mirror = keys->mirror;
	const Boundary *boundary = &keys->boundary;
	LateKeys   *found = palloc0(sizeof *found);
	MirrorVersion version = refresh_find_version(mirror, state);
	QueryScope	scope = {0};
	Timestamp	end = Min(boundary->value, boundary_above(boundary, keys->newest));
	const char *from = psprintf("%s s WHERE %s AND %s AND EXISTS (SELECT FROM %s WHERE %s)",
								internal_table(&scope, mirror->target),
								boundary_sql(boundary, ">=", keys->oldest),
								boundary_sql(boundary, "<", end),
								batch_sql(&scope, keys), mirror_same_key_sql(&scope, mirror));

	found->batch.context = CurrentMemoryContext;
	init_batch(found, mirror->target, keys->command);

	/* The transaction can be pinned to a version that lacks some cold rows. */
	if (IsolationUsesXactSnapshot() && version_is_missing(&version))
		refresh_check_snapshot(mirror, state);
	(void) cold_rows_query_lake(mirror, select_keys(&scope, mirror, from), receive_key, found);
	return found;
}

/*
 * Returns a condition that the source, or the queue, lacks the key of the row with the alias q.
 * OFFSET forces an index lookup, instead of a hash join that would read the whole source.
 */
static char *
lacks_key_sql(QueryScope *scope, const Mirror *mirror, Oid relid)
{
	return psprintf("NOT EXISTS (%s WHERE %s%s)", mirror_rows_sql(scope, relid, NIL),
					mirror_same_key_sql(scope, mirror), relid == mirror->source ? " OFFSET 0" : "");
}

typedef struct KeyReport
{
	const Mirror *mirror;
	HotTable   *table;			/* NULL unless the source is transparent */
	bool		has_conflict;
	const char *detail;
} KeyReport;

/* Makes a key the current row of a HotTable.  It has all columns that choose a partition. */
static void
route_key(const KeyReport *report, TupleTableSlot *key)
{
	TupleTableSlot *row = ExecStoreAllNullTuple(hot_table_slot(report->table));

	foreach_node(String, name, mirror_columns(report->mirror->queue))
	{
		int			i = get_attnum(report->mirror->source, name->sval) - 1;

		row->tts_values[i] = slot_getattr(key, foreach_current_index(name) + 1,
										  &row->tts_isnull[i]);
	}
	hot_table_route(report->table);
}

/* RowCallback: describes the first key that conflicts in the KeyReport arg. */
static void
describe_conflict(TupleTableSlot *key, void *arg)
{
	KeyReport  *report = arg;

	if (report->has_conflict)
		return;
	if (report->table != NULL)
	{
		route_key(report, key);

		/*
		 * A trigger or a function of the command may have recalled the row to
		 * delete it.
		 */
		if (hot_table_was_recalled(report->table))
			return;
	}
	report->has_conflict = true;
	report->detail = mirror_describe_key(report->mirror, key);
}

/*
 * Raises 23505 if one of the keys from find_in_lake() belongs to a cold row (invariant 3).  Moves
 * the active snapshot back to the batch's first command, to hide that command's own changes.
 */
static void
reject_cold_keys(const LateKeys *found)
{
	const Mirror *mirror = found->mirror;
	bool		is_attach = found->command == InvalidCommandId;
	KeyReport	report = {mirror};
	QueryScope	scope = {0};

	/* No other partition can have had the key of an attached row. */
	const char *from = psprintf("%s WHERE %s AND %s", batch_sql(&scope, found),
								lacks_key_sql(&scope, mirror, mirror->queue),
								is_attach ? "true" : lacks_key_sql(&scope, mirror, mirror->source));

	if (!is_attach)
		GetActiveSnapshot()->curcid = found->command;
	if (mirror->is_transparent && !is_attach)
		report.table = hot_table_open(mirror, GetActiveSnapshot());
	(void) mirror_run_query(mirror, select_keys(&scope, mirror, from), describe_conflict, &report);

	/* Prefer the server's words, which applications parse. */
	if (report.has_conflict && report.table != NULL)
		hot_table_check_index(report.table, InvalidOid);
	if (report.table != NULL)
		hot_table_close(report.table);
	if (!report.has_conflict)
		return;
	if (pg_class_aclcheck(mirror->source, GetUserId(), ACL_SELECT) != ACLCHECK_OK ||
		check_enable_rls(mirror->source, InvalidOid, true) == RLS_ENABLED)
		report.detail = NULL;
	ereport(ERROR,
			errcode(ERRCODE_UNIQUE_VIOLATION),
			errmsg("duplicate key value conflicts with a cold row of table \"%s\"",
				   get_rel_name(mirror->source)),
			report.detail != NULL ? errdetail_internal("%s", report.detail) : 0,
			errhint("Change the cold row with UPDATE on \"%s\", or DELETE it there first.",
					get_rel_name(mirror->target)));
}

/*
 * Is any key of a batch below the latest boundary?  Raises 55006 if the mirror has ended or got
 * another queue since the batch began.
 */
static bool
needs_check(const LateKeys *keys)
{
	Mirror	   *mirror = mirror_get(keys->mirror->target);

	/* Such a change of the mirror may already have replaced a cold row. */
	if (mirror == NULL || mirror->queue != keys->mirror->queue)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("a tiered mirror was changed before the keys of its new rows were checked"),
				errhint("Add the rows in a separate transaction."));
	return keys->oldest < mirror_latest_boundary(mirror).value;
}

/* CheckFunction: raises 23505 if a cold row has one of the LateKeys. */
static void
check_batch(PendingCheck *batch)
{
	LateKeys   *keys = (LateKeys *) batch;
	MirrorState state;
	LateKeys   *found;

	if (!needs_check(keys))
		return;
	LockRelationOid(keys->mirror->target, AccessShareLock);
	/* The same statement may have deleted the cold row. */
	CommandCounterIncrement();
	PushCopiedSnapshot(GetLatestSnapshot());
	state = mirror_state_read(keys->mirror->target, GetActiveSnapshot());
	keys->boundary = boundary_of(keys->mirror, &state);
	found = find_in_lake(keys, &state);
	if (found->oldest <= found->newest)
		reject_cold_keys(found);
	PopActiveSnapshot();
}

/* ---- entry points ---- */

void
late_rows_add(Oid target, Oid queue, TupleTableSlot *row, const AttrNumber *attnums,
			  CommandId command)
{
	/* Attached rows are checked in another way, and so get their own batch. */
	Oid			object = command == InvalidCommandId ? target : queue;
	LateKeys   *keys = pending_check_find(check_batch, object, false);

	if (keys == NULL)
	{
		keys = pending_check_begin(check_batch, object, false, sizeof *keys);
		init_batch(keys, target, command);
	}
	keys->command = Min(keys->command, command);
	add_key(keys, row, attnums);
	pending_check_limit(&keys->batch);
}

/* RowCallback: saves the key of an attached row for the check.  arg is the Mirror. */
static void
receive_attached_key(TupleTableSlot *row, void *arg)
{
	const Mirror *mirror = arg;

	late_rows_add(mirror->target, mirror->queue, row, NULL, InvalidCommandId);
}

void
late_rows_check_attached(const Mirror *mirror, Oid relid)
{
	uint64		since = pending_check_count;

	mirror_visit_old_keys(mirror, relid, receive_attached_key);
	pending_check_run(since);
}
