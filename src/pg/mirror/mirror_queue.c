/*
 * Adding changes of a mirror's source to its queue, and removing them.
 *
 * Entries are not decoded, so a publication of all tables does not stall on the queue.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "executor/spi.h"
#include "parser/parse_relation.h"
#include "storage/procarray.h"
#include "utils/datum.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_sql.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_unpack);

/*
 * An entry is shared if its time is an odd number of microseconds.  A column for that would make
 * every entry larger.  Entries from before 0.11.0 can seem shared, which only costs a lookup.
 */
#define SHARED_BIT	INT64CONST(1)
#define IS_SHARED_SQL "date_part('microseconds', " MIRROR_TIME_COLUMN ")::integer % 2 = 1"

/* The argument of renew_if_changed() */
typedef struct Renewal
{
	const Mirror *mirror;
	Snapshot	applied;
	MemoryContext scratch;
	int64		count;			/* of the entries added */
} Renewal;

/* ---- packed columns; see mirror.h ---- */

/* Returns a bytea with the detoasted image of a column's value. */
static Datum
pack(Datum value, Form_pg_attribute column)
{
	Size		size;
	bytea	   *image;

	if (column->attlen == -1)
		value = PointerGetDatum(PG_DETOAST_DATUM(value));
	size = column->attbyval ? sizeof value : datumGetSize(value, false, column->attlen);
	image = palloc(VARHDRSZ + size);
	SET_VARSIZE(image, VARHDRSZ + size);
	memcpy(VARDATA(image), column->attbyval ? (Pointer) & value : DatumGetPointer(value), size);
	return PointerGetDatum(image);
}

/* Returns the value in a bytea from pack().  It is copied, because the image may not be aligned. */
static Datum
unpack(Datum packed, bool is_by_value)
{
	const bytea *image = DatumGetByteaPP(packed);
	Size		size = VARSIZE_ANY_EXHDR(image);
	Datum	   *copy = memcpy(palloc(size), VARDATA_ANY(image), size);

	Assert(!is_by_value || size == sizeof(Datum));
	return is_by_value ? *copy : PointerGetDatum(copy);
}

/*
 * Unpacks a value in a query from mirror_table_sql().  Its argument is declared as internal, which
 * keeps SQL from calling it with a forged image.
 */
Datum
lakefdw_unpack(PG_FUNCTION_ARGS)
{
	return unpack(PG_GETARG_DATUM(0), PG_GETARG_BOOL(1));
}

TupleTableSlot *
mirror_queue_slot(Relation queue)
{
	TupleDesc	desc = CreateTupleDescCopy(RelationGetDescr(queue));

	for (AttrNumber attnum = MIRROR_FIRST_COLUMN; attnum <= desc->natts; attnum++)
	{
		Oid			type = mirror_packed_type(RelationGetRelid(queue), attnum);

		if (OidIsValid(type))
			TupleDescInitEntry(desc, attnum, NameStr(*attnumAttName(queue, attnum)), type, -1, 0);
	}
	TupleDescFinalize(desc);
	return MakeSingleTupleTableSlot(desc, &TTSOpsVirtual);
}

TupleTableSlot *
mirror_queue_unpack(TupleTableSlot *stored, TupleTableSlot *entry)
{
	ExecClearTuple(entry);
	slot_getallattrs(stored);
	for (int i = 0; i < stored->tts_nvalid; i++)
	{
		Form_pg_attribute column = TupleDescAttr(entry->tts_tupleDescriptor, i);

		entry->tts_isnull[i] = stored->tts_isnull[i];
		entry->tts_values[i] = stored->tts_values[i];
		if (!entry->tts_isnull[i] &&
			column->atttypid != TupleDescAttr(stored->tts_tupleDescriptor, i)->atttypid)
			entry->tts_values[i] = unpack(entry->tts_values[i], column->attbyval);
	}
	return ExecStoreVirtualTuple(entry);
}

/* ---- entries ---- */

/*
 * Maps the columns, and rejects a queue that has been altered so that heap_insert() is unsafe.  We
 * maintain no index, and JIT-compiled code would read past a null in a NOT NULL column.
 */
AttrNumber *
mirror_queue_map(Relation queue, TupleDesc desc)
{
	TupleDesc	queued = RelationGetDescr(queue);
	AttrNumber *attnums = palloc0((queued->natts + 1) * sizeof *attnums);

	if (queue->rd_rel->relam != HEAP_TABLE_AM_OID || queued->natts == 0 ||
		RelationGetIndexList(queue) != NIL ||
		TupleDescAttr(queued, 0)->atttypid != TIMESTAMPTZOID)
		return NULL;
	for (int i = 1; i < queued->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(queued, i);

		if (column->attisdropped)
			continue;
		attnums[i] = SPI_fnumber(desc, NameStr(column->attname));
		if (attnums[i] <= 0 || column->attnotnull ||
			getBaseType(TupleDescAttr(desc, attnums[i] - 1)->atttypid) !=
			mirror_column_type(RelationGetRelid(queue), NameStr(column->attname)))
			return NULL;
	}
	return attnums;
}

HeapTuple
mirror_queue_form(Relation queue, const AttrNumber *attnums, TupleTableSlot *row, bool is_shared)
{
	/*
	 * A refresh, which renews shared entries, can be part of a long
	 * statement.
	 */
	TimestampTz time = is_shared ? GetCurrentTimestamp() | SHARED_BIT :
		GetCurrentStatementStartTimestamp() & ~SHARED_BIT;
	TupleDesc	desc = RelationGetDescr(queue);
	Datum	   *values = palloc(desc->natts * sizeof *values);
	bool	   *nulls = palloc(desc->natts);

	values[0] = TimestampTzGetDatum(time);
	nulls[0] = false;
	for (int i = 1; i < desc->natts; i++)
	{
		nulls[i] = true;
		values[i] = attnums[i] == 0 ? 0 : slot_getattr(row, attnums[i], &nulls[i]);
		if (!nulls[i] && TupleDescAttr(desc, i)->atttypid == BYTEAOID)
		{
			Form_pg_attribute column = TupleDescAttr(row->tts_tupleDescriptor, attnums[i] - 1);

			if (getBaseType(column->atttypid) != BYTEAOID)
				values[i] = pack(values[i], column);
		}
	}
	return heap_form_tuple(desc, values, nulls);
}

void
mirror_queue_store(Relation queue, HeapTuple entry)
{
	heap_insert(queue, entry, GetCurrentCommandId(true), HEAP_INSERT_NO_LOGICAL, NULL);
}

void
mirror_queue_insert(Relation queue, const AttrNumber *attnums, TupleTableSlot *row)
{
	mirror_queue_store(queue, mirror_queue_form(queue, attnums, row, false));
}

bool
mirror_queue_is_shared(Relation queue, HeapTuple entry)
{
	bool		is_null;
	Datum		time = heap_getattr(entry, 1, RelationGetDescr(queue), &is_null);

	return !is_null && (DatumGetTimestampTz(time) & SHARED_BIT) != 0;
}

static void
add_entry(const Mirror *mirror, TupleTableSlot *row, bool is_shared)
{
	Relation	queue = table_open(mirror->queue, RowExclusiveLock);
	const AttrNumber *attnums = mirror_queue_map(queue, row->tts_tupleDescriptor);

	if (attnums == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("queue \"%s\" does not have the columns of its source", mirror->name));
	mirror_queue_store(queue, mirror_queue_form(queue, attnums, row, is_shared));
	table_close(queue, NoLock);
}

void
mirror_queue_add(const Mirror *mirror, TupleTableSlot *row)
{
	add_entry(mirror, row, false);
}

void
mirror_queue_receive(TupleTableSlot *row, void *mirror)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "mirror entry",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);

	mirror_queue_add(mirror, row);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

void
mirror_queue_visit(Oid relid, Snapshot snapshot, RowCallback callback, void *arg)
{
	Relation	queue = table_open(relid, AccessShareLock);
	TableScanDesc scan = compat_begin_scan(queue, snapshot);
	TupleTableSlot *stored = table_slot_create(queue, NULL);
	TupleTableSlot *entry = mirror_queue_slot(queue);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "mirror entry",
												  ALLOCSET_DEFAULT_SIZES);

	while (table_scan_getnextslot(scan, ForwardScanDirection, stored))
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);

		callback(mirror_queue_unpack(stored, entry), arg);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	ExecDropSingleTupleTableSlot(entry);
	ExecDropSingleTupleTableSlot(stored);
	table_endscan(scan);
	table_close(queue, NoLock);
}

/*
 * Passes the rows below the boundary in the source, or in one of its partitions, to a callback.
 * They are read under the latest snapshot, and have the columns of the queue.
 */
static void
visit_old_rows(const Mirror *mirror, Oid relid, RowCallback callback)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	List	   *key = mirror_columns(mirror->queue);
	QueryScope	scope = {0};
	Boundary	boundary;
	const char *sql;

	if (!state.is_tiered || state.tiering.boundary == DT_NOBEGIN)
		return;
	boundary = boundary_of(mirror, &state);
	sql = boundary_rows_sql(&scope, relid, key, &boundary);
	PushActiveSnapshot(GetLatestSnapshot());
	(void) mirror_run_query(mirror,
							internal_select(&scope, sql, mirror_column_types(mirror->queue, key)),
							callback, unconstify(Mirror *, mirror));
	PopActiveSnapshot();
}

void
mirror_visit_old_keys(const Mirror *mirror, Oid relid, RowCallback callback)
{
	if (mirror->has_key)
		visit_old_rows(mirror, relid, callback);
}

void
mirror_queue_late_rows(const Mirror *mirror)
{
	if (!mirror->has_key && mirror->phase == MIRROR_TIERED)
		visit_old_rows(mirror, mirror->source, mirror_queue_receive);
}

/*
 * RowCallback that queues a key, but raises 55000 if a restored mirror awaits the claim.  A
 * restored row may be a copy of a cold one, which its queued key would delete.
 */
static void
receive_old_key(TupleTableSlot *row, void *mirror)
{
	boundary_check_claimed(mirror);
	mirror_queue_receive(row, mirror);
}

void
mirror_queue_old_rows(const Mirror *mirror, Oid relid)
{
	mirror_visit_old_keys(mirror, relid, receive_old_key);
}

int64
mirror_queue_count(const Mirror *mirror, Snapshot snapshot, int64 limit)
{
	Relation	queue = table_open(mirror->queue, AccessShareLock);
	TableScanDesc scan = compat_begin_scan(queue, snapshot);
	int64		count = 0;

	while (count < limit && heap_getnext(scan, ForwardScanDirection) != NULL)
		count++;
	table_endscan(scan);
	table_close(queue, NoLock);
	return count;
}

bool
mirror_queue_has_span(const Mirror *mirror, const Boundary *boundary, TimeSpan span,
					  Snapshot snapshot)
{
	Relation	queue = table_open(mirror->queue, AccessShareLock);
	AttrNumber	attnum = get_attnum(mirror->queue, boundary->column);
	TupleTableSlot *entry = table_slot_create(queue, NULL);
	SnapshotData any;
	TableScanDesc scan;
	bool		result = false;

	/* This brings the horizon of GlobalVisTestFor() up to date. */
	if (snapshot == NULL)
		(void) GetOldestNonRemovableTransactionId(queue);
	InitNonVacuumableSnapshot(any, GlobalVisTestFor(queue));

	/*
	 * Test visibility ourselves in a serializable transaction.  A scan with
	 * its snapshot would take a predicate lock on the queue, which conflicts
	 * with every writer of the source.
	 */
	if (snapshot != NULL && IsolationIsSerializable())
		scan = compat_begin_scan(queue, SnapshotAny);
	else
		scan = compat_begin_scan(queue, snapshot != NULL ? snapshot : &any);
	while (!result && table_scan_getnextslot(scan, ForwardScanDirection, entry))
		result = boundary_row_is_in(boundary, entry, attnum, span) &&
			(snapshot == NULL || table_tuple_satisfies_snapshot(queue, entry, snapshot));
	ExecDropSingleTupleTableSlot(entry);
	table_endscan(scan);
	table_close(queue, NoLock);
	return result;
}

/* Does a snapshot see a version of a row, which no transaction has replaced or is replacing? */
static bool
is_unchanged(Oid relid, ItemPointer tid, Snapshot snapshot)
{
	Relation	table = table_open(relid, NoLock);
	TupleTableSlot *version = table_slot_create(table, NULL);
	SnapshotData dirty;
	bool		result;

	InitDirtySnapshot(dirty);
	result = table_tuple_fetch_row_version(table, tid, snapshot, version) &&
		table_tuple_satisfies_snapshot(table, version, &dirty) &&
		!TransactionIdIsValid(dirty.xmax);
	ExecDropSingleTupleTableSlot(version);
	table_close(table, NoLock);
	return result;
}

/*
 * RowCallback: adds a shared entry for a row of the source, unless it is unchanged.  The row has
 * the tableoid, the ctid and the key.  arg is the Renewal.
 */
static void
renew_if_changed(TupleTableSlot *row, void *arg)
{
	Renewal    *renewal = arg;
	MemoryContext caller = MemoryContextSwitchTo(renewal->scratch);

	slot_getallattrs(row);
	if (!is_unchanged(DatumGetObjectId(row->tts_values[0]),
					  (ItemPointer) DatumGetPointer(row->tts_values[1]), renewal->applied))
	{
		add_entry(renewal->mirror, row, true);
		renewal->count++;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(renewal->scratch);
}

/* Returns a query for the rows that renew_if_changed() needs; see mirror_queued_rows_sql(). */
static Query *
shared_rows_query(const Mirror *mirror)
{
	QueryScope	scope = {0};
	List	   *columns = mirror_columns(mirror->queue);
	const char *key = mirror_column_list_sql(columns);
	const char *entries = mirror_entries_sql(&scope, mirror->queue, IS_SHARED_SQL);
	const char *source = mirror_table_sql(&scope, mirror->source);
	const char *sql = psprintf("SELECT s.* FROM (SELECT DISTINCT %s FROM %s q) q,"
							   " LATERAL (SELECT tableoid, ctid, %s FROM %s s WHERE %s OFFSET 0) s",
							   key, entries, key, source, mirror_same_key_sql(&scope, mirror));

	return internal_select(&scope, sql,
						   list_concat(list_make2_oid(OIDOID, TIDOID),
									   mirror_column_types(mirror->queue, columns)));
}

/*
 * Queues the keys of the shared entries again if their rows have changed since a refresh's
 * snapshot, or are being changed; see capture/shared_entries.c.  Returns how many.
 *
 * Reads the source under a new snapshot, because a writer can have updated a row that was inserted
 * after the refresh's, even in a new partition.  That snapshot still sees the entries that the
 * current command has deleted.
 */
static int64
renew_shared_entries(const Mirror *mirror, Snapshot applied)
{
	Renewal		renewal = {.mirror = mirror, .applied = applied};

	renewal.scratch = AllocSetContextCreate(CurrentMemoryContext, "mirror entry",
											ALLOCSET_DEFAULT_SIZES);
	PushActiveSnapshot(GetLatestSnapshot());
	AcceptInvalidationMessages();
	(void) mirror_run_query(mirror, shared_rows_query(mirror), renew_if_changed, &renewal);
	PopActiveSnapshot();
	MemoryContextDelete(renewal.scratch);
	return renewal.count;
}

int64
mirror_queue_clear(const Mirror *mirror, Snapshot snapshot)
{
	Relation	queue = table_open(mirror->queue, RowExclusiveLock);
	TableScanDesc scan = compat_begin_scan(queue, snapshot);
	HeapTuple	tuple;
	bool		has_shared = false;

	Assert(mirror_excludes_refreshes(mirror->target));
	while ((tuple = heap_getnext(scan, ForwardScanDirection)) != NULL)
	{
		has_shared |= mirror_queue_is_shared(queue, tuple);
		extension_table_delete(queue, &tuple->t_self);
	}
	table_endscan(scan);
	table_close(queue, NoLock);
	return has_shared && mirror->has_key ? renew_shared_entries(mirror, snapshot) : 0;
}

bool
mirror_queue_lags(const Mirror *mirror)
{
	ListCell   *cell;

	if (!TransactionIdIsValid(GetTopTransactionIdIfAny()))
		return false;
	foreach(cell, find_all_inheritors(mirror->source, NoLock, NULL))
	{
		if (AfterTriggerPendingOnRel(lfirst_oid(cell)))
			return true;
	}
	return false;
}

bool
mirror_any_queue_lags(void)
{
	if (!TransactionIdIsValid(GetTopTransactionIdIfAny()) || !OidIsValid(mirror_registry()))
		return false;
	foreach_oid(target, mirror_targets(INT_MAX))
	{
		const Mirror *mirror = mirror_get(target);

		if (mirror != NULL && OidIsValid(mirror->source) && mirror_queue_lags(mirror))
			return true;
	}
	return false;
}
