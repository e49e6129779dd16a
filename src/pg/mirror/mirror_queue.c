/*
 * Adding changes of a mirror's source to its queue, and removing them.
 *
 * The trigger runs in the application's transactions, so it must be cheap, and must fail only
 * for lack of a privilege.
 *
 * 1. It never touches the lake, waits for no row, and runs no code of any role.
 *
 * 2. If it cannot queue a change, it records that the mirror must be copied again.
 *
 * 3. Entries are not decoded, so a publication of all tables does not stall on the queue.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/procarray.h"
#include "utils/acl.h"
#include "utils/datum.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/stale_rows.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_mirror_change);

/* What a row trigger has looked up.  PostgreSQL would keep fn_extra for one statement only. */
typedef struct Capture
{
	Oid			trigger;		/* hash key */
	Oid			relid;
	bool		is_valid;
	Oid			queue;			/* InvalidOid unless the trigger is a mirror's */
	Oid			source;			/* relid, or its ancestor */
	Oid			target;
	bool		has_key;
	bool		is_tiered;
	AttrNumber *attnums;		/* see map_columns(); in CacheMemoryContext */

	/* The subtransaction that has last marked the mirror as stale, and when */
	TransactionId marked_by;
	uint64		marked_generation;
} Capture;

static HTAB * captures = NULL;
static uint64 invalidations = 0;

/* ---- entries ---- */

/*
 * Returns the number that each column of the queue has in desc, or 0 if it has no counterpart.
 * Returns NULL if the columns do not fit.  We maintain no index, and
 * JIT-compiled code would read past a null in a NOT NULL column.
 */
static AttrNumber *
map_columns(Relation queue, TupleDesc desc)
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
			getBaseType(TupleDescAttr(desc, attnums[i] - 1)->atttypid) != column->atttypid)
			return NULL;
	}
	return attnums;
}

static void
insert_entry(Relation queue, const AttrNumber *attnums, TupleTableSlot *row)
{
	TupleDesc	desc = RelationGetDescr(queue);
	Datum	   *values = palloc(desc->natts * sizeof *values);
	bool	   *nulls = palloc(desc->natts);

	values[0] = TimestampTzGetDatum(GetCurrentStatementStartTimestamp());
	nulls[0] = false;
	for (int i = 1; i < desc->natts; i++)
	{
		nulls[i] = true;
		values[i] = attnums[i] == 0 ? 0 : slot_getattr(row, attnums[i], &nulls[i]);
	}
	heap_insert(queue, heap_form_tuple(desc, values, nulls), GetCurrentCommandId(true),
				HEAP_INSERT_NO_LOGICAL, NULL);
}

void
mirror_queue_add(const Mirror *mirror, TupleTableSlot *row)
{
	Relation	queue = table_open(mirror->queue, RowExclusiveLock);
	const AttrNumber *attnums = map_columns(queue, row->tts_tupleDescriptor);

	if (attnums == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("queue \"%s\" does not have the columns of its source", mirror->name));
	insert_entry(queue, attnums, row);
	table_close(queue, NoLock);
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
	TableScanDesc scan = table_beginscan(queue, snapshot, 0, NULL);
	TupleTableSlot *entry = table_slot_create(queue, NULL);
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "mirror entry",
												  ALLOCSET_DEFAULT_SIZES);

	while (table_scan_getnextslot(scan, ForwardScanDirection, entry))
	{
		MemoryContext caller = MemoryContextSwitchTo(scratch);

		callback(entry, arg);
		MemoryContextSwitchTo(caller);
		MemoryContextReset(scratch);
	}
	MemoryContextDelete(scratch);
	ExecDropSingleTupleTableSlot(entry);
	table_endscan(scan);
	table_close(queue, NoLock);
}

void
mirror_queue_old_rows(const Mirror *mirror, Oid relid)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	List	   *key = mirror_columns(mirror->queue);
	QueryScope	scope = {0};
	Boundary	boundary;
	const char *sql;

	if (!mirror->has_key || !state.is_tiered || state.tiering.boundary == DT_NOBEGIN)
		return;
	boundary = boundary_of(mirror, &state);
	sql = psprintf("%s WHERE %s", mirror_rows_sql(&scope, relid, key),
				   boundary_sql(&boundary, "<", boundary.value));
	PushActiveSnapshot(GetLatestSnapshot());
	(void) mirror_run_query(mirror, internal_select(&scope, sql, mirror_column_types(mirror->queue, key)),
							mirror_queue_receive, unconstify(Mirror *, mirror));
	PopActiveSnapshot();
}

int64
mirror_queue_count(const Mirror *mirror, Snapshot snapshot, int64 limit)
{
	Relation	queue = table_open(mirror->queue, AccessShareLock);
	TableScanDesc scan = table_beginscan(queue, snapshot, 0, NULL);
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
	scan = table_beginscan(queue, snapshot != NULL ? snapshot : &any, 0, NULL);
	while (!result && table_scan_getnextslot(scan, ForwardScanDirection, entry))
		result = boundary_row_is_in(boundary, entry, attnum, span);
	ExecDropSingleTupleTableSlot(entry);
	table_endscan(scan);
	table_close(queue, NoLock);
	return result;
}

void
mirror_queue_clear(const Mirror *mirror, Snapshot snapshot)
{
	Relation	queue = table_open(mirror->queue, RowExclusiveLock);
	TableScanDesc scan = table_beginscan(queue, snapshot, 0, NULL);
	HeapTuple	tuple;

	while ((tuple = heap_getnext(scan, ForwardScanDirection)) != NULL)
		extension_table_delete(queue, &tuple->t_self);
	table_endscan(scan);
	table_close(queue, NoLock);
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

/* ---- the triggers ---- */

/* Relcache invalidation callback.  A missing queue could be the table that has changed. */
static void
invalidate_captures(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS all;
	Capture    *capture;

	invalidations++;
	hash_seq_init(&all, captures);
	while ((capture = hash_seq_search(&all)) != NULL)
	{
		if (!OidIsValid(relid) || relid == capture->relid || relid == capture->queue ||
			relid == capture->source || !OidIsValid(capture->queue))
			capture->is_valid = false;
	}
}

/* Returns the mirror that a trigger is named after, or NULL.  Any other would queue rows twice. */
static const Mirror *
find_mirror(const TriggerData *data)
{
	foreach_ptr(const Mirror, mirror, mirrors_containing(RelationGetRelid(data->tg_relation)))
	{
		if (strcmp(data->tg_trigger->tgname,
				   mirror_trigger_name(mirror->name, TRIGGER_FIRED_BY_TRUNCATE(data->tg_event))) == 0)
			return mirror;
	}
	return NULL;
}

/*
 * The application keeps writing between the installation of this library and the update of the
 * extension.  In 0.6.0, the trigger names a queue whose own trigger refers back to the source.
 */
static const Mirror *
find_old_mirror(const TriggerData *data)
{
	Oid			relid = RelationGetRelid(data->tg_relation);
	List	   *sources = lappend_oid(get_partition_ancestors(relid), relid);
	const char *name = data->tg_trigger->tgnargs == 1 ? data->tg_trigger->tgargs[0] : "";
	Relation	queue = try_table_open(get_relname_relid(name, get_namespace_oid("lake", false)),
									   RowExclusiveLock);
	Mirror	   *mirror = palloc0(sizeof *mirror);

	if (queue == NULL)
		return NULL;
	for (int i = 0; queue->trigdesc != NULL && i < queue->trigdesc->numtriggers; i++)
	{
		const Trigger *link = &queue->trigdesc->triggers[i];

		if (list_member_oid(sources, link->tgconstrrelid) &&
			strcmp(data->tg_trigger->tgname, mirror_trigger_name(name, false)) == 0)
		{
			mirror->queue = RelationGetRelid(queue);
			mirror->has_key = strcmp(link->tgname, "keys_of") == 0;
		}
	}
	table_close(queue, NoLock);
	return mirror;
}

static void
fill_capture(Capture *capture, const TriggerData *data)
{
	const Mirror *mirror = extension_is_current() ? find_mirror(data) : find_old_mirror(data);
	Relation	queue;
	const AttrNumber *attnums;

	if (capture->attnums != NULL)
		pfree(capture->attnums);
	*capture = (Capture) {capture->trigger, RelationGetRelid(data->tg_relation)};
	if (mirror == NULL)
		return;
	queue = try_table_open(mirror->queue, RowExclusiveLock);
	attnums = queue == NULL ? NULL : map_columns(queue, RelationGetDescr(data->tg_relation));
	if (attnums != NULL)
	{
		Size		size = RelationGetNumberOfAttributes(queue) * sizeof *attnums;

		capture->attnums = memcpy(MemoryContextAlloc(CacheMemoryContext, size), attnums, size);
	}
	capture->queue = mirror->queue;
	capture->source = mirror->source;
	capture->target = mirror->target;
	capture->has_key = mirror->has_key;
	capture->is_tiered = mirror->tiering_column != NULL;
	if (queue != NULL)
		table_close(queue, NoLock);
}

/* Returns the trigger's entry, and sets *queue to its open queue or NULL. */
static Capture *
open_capture(const TriggerData *data, Relation *queue)
{
	Capture    *capture;
	bool		found;

	if (captures == NULL)
	{
		HASHCTL		control = {.keysize = sizeof(Oid), .entrysize = sizeof(Capture)};

		captures = hash_create("mirror triggers", 16, &control, HASH_ELEM | HASH_BLOBS);
		CacheRegisterRelcacheCallback(invalidate_captures, 0);
	}
	/* Tiering can begin while this transaction holds all of its locks. */
	AcceptInvalidationMessages();
	capture = hash_search(captures, &data->tg_trigger->tgoid, HASH_ENTER, &found);
	if (!found)
		*capture = (Capture) {data->tg_trigger->tgoid};
	for (;;)
	{
		uint64		before = invalidations;

		if (!capture->is_valid)
		{
			fill_capture(capture, data);
			capture->is_valid = before == invalidations;
		}
		*queue = OidIsValid(capture->queue) ? try_table_open(capture->queue, RowExclusiveLock) : NULL;
		if (capture->is_valid)
			return capture;
		if (*queue != NULL)
			table_close(*queue, NoLock);
	}
}

/* Keys that are equal can be stored differently, so this compares their images. */
static bool
changes_key(const AttrNumber *attnums, TupleDesc desc, TupleTableSlot *old, TupleTableSlot *new)
{
	for (int i = 1; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		bool		was_null = true;
		bool		is_null = true;
		Datum		before = attnums[i] == 0 ? 0 : slot_getattr(old, attnums[i], &was_null);
		Datum		after = attnums[i] == 0 ? 0 : slot_getattr(new, attnums[i], &is_null);

		if (was_null != is_null ||
			(!is_null && !datum_image_eq(before, after, column->attbyval, column->attlen)))
			return true;
	}
	return false;
}

/* May the current role change every row of the table, or give itself that right? */
static bool
may_update_all(Oid relid)
{
	return (pg_class_aclcheck(relid, GetUserId(), ACL_UPDATE) == ACLCHECK_OK &&
			check_enable_rls(relid, InvalidOid, true) != RLS_ENABLED) ||
		has_privs_of_role(GetUserId(), relation_owner(relid));
}

/*
 * A new key below the boundary replaces the cold row with that key, which the source's unique
 * index no longer protects.  INSERT alone would let a role rewrite an archived audit record, or
 * another tenant's row.  Only the lake knows whether there is such a row, so assume that there is.
 */
static void
check_new_key(const Capture *capture, TupleTableSlot *row)
{
	MirrorState state;
	Boundary	boundary;

	if (!capture->has_key || !capture->is_tiered || may_update_all(capture->source))
		return;
	state = mirror_state_read(capture->target, NULL);
	boundary = boundary_of(mirror_get(capture->target), &state);
	if (boundary.value != DT_NOBEGIN &&
		boundary_row_is_in(&boundary, row, SPI_fnumber(row->tts_tupleDescriptor, boundary.column),
						   (TimeSpan) {DT_NOBEGIN, boundary.value}))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to add such an old row to tiered table \"%s\"",
					   get_rel_name(capture->source)),
				errdetail("A row with %s could replace one that has been moved to the lake.",
						  boundary_sql(&boundary, "<", boundary.value)),
				errhint("Use a role that has the UPDATE privilege and is not subject to row-level security."));
}

static void
mark_stale_once(Capture *capture)
{
	if (capture->marked_by == GetCurrentTransactionId() &&
		capture->marked_generation == mirror_state_generation)
		return;
	extension_check_version();
	mirror_state_mark_stale(capture->target, MIRROR_ALL_ROWS, false);
	capture->marked_by = GetCurrentTransactionId();
	capture->marked_generation = mirror_state_generation;
}

static void
capture_row(const TriggerData *data)
{
	Relation	queue;
	Capture    *capture = open_capture(data, &queue);

	if (queue == NULL)
		return;

	/*
	 * A data-only restore also brings back the lake table that has these
	 * rows.
	 */
	if (capture->attnums == NULL ||
		(!capture->has_key && (!TRIGGER_FIRED_BY_INSERT(data->tg_event) || session_restores_dump())))
		mark_stale_once(capture);
	else
	{
		if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
			check_new_key(capture, data->tg_trigslot);
		insert_entry(queue, capture->attnums, data->tg_trigslot);
		if (TRIGGER_FIRED_BY_UPDATE(data->tg_event) &&
			changes_key(capture->attnums, RelationGetDescr(queue), data->tg_trigslot,
						data->tg_newslot))
		{
			check_new_key(capture, data->tg_newslot);
			insert_entry(queue, capture->attnums, data->tg_newslot);
		}
	}
	table_close(queue, NoLock);
}

/* The function of a source's triggers */
Datum
lakefdw_mirror_change(PG_FUNCTION_ARGS)
{
	const TriggerData *data = (TriggerData *) fcinfo->context;
	const Mirror *mirror;

	if (!CALLED_AS_TRIGGER(fcinfo) ||
		!(TRIGGER_FIRED_BY_TRUNCATE(data->tg_event) ||
		  (TRIGGER_FIRED_FOR_ROW(data->tg_event) && TRIGGER_FIRED_AFTER(data->tg_event))))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("function \"%s\" was not called by a trigger of a mirror",
					   "lakefdw_mirror_change"));
	if (!TRIGGER_FIRED_BY_TRUNCATE(data->tg_event))
		capture_row(data);
	else if ((mirror = find_mirror(data)) != NULL)
	{
		mirror_queue_old_rows(mirror, RelationGetRelid(data->tg_relation));
		stale_mark_partition(mirror, RelationGetRelid(data->tg_relation), false);
	}
	PG_RETURN_POINTER(NULL);
}
