/*
 * How far a mirror is behind, and how its last refresh went.
 *
 * The worker and the view lake.mirrors look at the mirrors of all roles, so no mirror may make
 * this fail or wait, whatever its owner has done to it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_type.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/mirror/mirror_status.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"

/* The columns of lake_private.mirror_trouble, counting from 0 */
enum
{
	TROUBLE_TARGET,
	TROUBLE_FAILURES,
	TROUBLE_IS_SLOW,
	TROUBLE_REJECTED_ROWS,
	TROUBLE_RETRY_AT,
	TROUBLE_MESSAGE,
	TROUBLE_COLUMNS
};

/* Opens an ordinary table.  Returns NULL if it is not one, or if that would have to wait. */
static Relation
open_unless_locked(Oid relid)
{
	Relation	rel;

	if (!ConditionalLockRelationOid(relid, AccessShareLock))
		return NULL;
	rel = try_relation_open(relid, NoLock);
	if (rel != NULL && rel->rd_rel->relkind == RELKIND_RELATION && !RELATION_IS_OTHER_TEMP(rel))
		return rel;
	if (rel != NULL)
		relation_close(rel, NoLock);
	UnlockRelationOid(relid, AccessShareLock);
	return NULL;
}

/* Sets queued_rows and oldest_entry from at most "limit" entries of the queue. */
static void
count_queue(MirrorStatus *status, Snapshot snapshot, int64 limit)
{
	Relation	queue = open_unless_locked(status->mirror.queue);
	TableScanDesc scan;
	TupleTableSlot *entry;
	bool		has_time;

	status->queued_rows = queue == NULL ? -1 : 0;
	status->oldest_entry = DT_NOEND;
	if (queue == NULL)
		return;
	scan = compat_begin_scan(queue, snapshot);
	entry = table_slot_create(queue, NULL);
	has_time = RelationGetNumberOfAttributes(queue) > 0 &&
		TupleDescAttr(RelationGetDescr(queue), 0)->atttypid == TIMESTAMPTZOID;
	while (status->queued_rows < limit && table_scan_getnextslot(scan, ForwardScanDirection, entry))
	{
		bool		is_null = true;
		Datum		time = has_time ? slot_getattr(entry, 1, &is_null) : 0;

		status->queued_rows++;
		if (!is_null && IS_VALID_TIMESTAMP(DatumGetTimestampTz(time)))
			status->oldest_entry = Min(status->oldest_entry, DatumGetTimestampTz(time));
	}
	ExecDropSingleTupleTableSlot(entry);
	table_endscan(scan);
	relation_close(queue, AccessShareLock);
}

/* Sets copy_bytes and copy_rows from the source and its partitions, skipping locked tables. */
static void
measure_source(MirrorStatus *status)
{
	ListCell   *cell;

	foreach(cell, with_descendants(list_make1_oid(status->mirror.source)))
	{
		Relation	rel = open_unless_locked(lfirst_oid(cell));

		if (rel == NULL)
			continue;
		status->copy_bytes += table_relation_size(rel, MAIN_FORKNUM);
		status->copy_rows += Max(rel->rd_rel->reltuples, 0);
		relation_close(rel, AccessShareLock);
	}
}

/* Returns the trouble of a mirror under a snapshot, or zeros if it has none. */
static MirrorTrouble
read_trouble(Oid target, Snapshot snapshot)
{
	Relation	rel = private_table_open("mirror_trouble", AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	MirrorTrouble trouble = {0};
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Datum		values[TROUBLE_COLUMNS];
		bool		nulls[TROUBLE_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		if (DatumGetObjectId(values[TROUBLE_TARGET]) != target)
			continue;
		trouble.failures = DatumGetInt32(values[TROUBLE_FAILURES]);
		trouble.is_slow = DatumGetBool(values[TROUBLE_IS_SLOW]);
		trouble.rejected_rows = DatumGetInt64(values[TROUBLE_REJECTED_ROWS]);
		trouble.retry_at = DatumGetTimestampTz(values[TROUBLE_RETRY_AT]);
		trouble.message = nulls[TROUBLE_MESSAGE] ? NULL :
			TextDatumGetCString(values[TROUBLE_MESSAGE]);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return trouble;
}

MirrorStatus *
mirror_status_read(Oid target, Snapshot snapshot, bool counts_all)
{
	const Mirror *mirror = mirror_get(target);
	MirrorStatus *status;

	if (mirror == NULL)
		return NULL;
	status = palloc0(sizeof *status);
	status->mirror = *mirror;
	status->state = mirror_state_read(target, snapshot);
	status->trouble = read_trouble(target, snapshot);
	count_queue(status, snapshot, counts_all ? PG_INT64_MAX : status->trouble.rejected_rows + 1);
	if (status->state.stale != NIL && OidIsValid(mirror->source))
		measure_source(status);
	return status;
}

/*
 * Replaces the mirror's row, and also deletes those of dropped mirrors.  A failure is recorded
 * without the mirror's locks, so two writers can meet.  Neither waits for the other.
 */
void
mirror_trouble_write(Oid target, const MirrorTrouble *trouble)
{
	Relation	rel = private_table_open("mirror_trouble", RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	Datum		values[TROUBLE_COLUMNS] = {
		[TROUBLE_TARGET] = ObjectIdGetDatum(target),
		[TROUBLE_FAILURES] = Int32GetDatum(trouble->failures),
		[TROUBLE_IS_SLOW] = BoolGetDatum(trouble->is_slow),
		[TROUBLE_REJECTED_ROWS] = Int64GetDatum(trouble->rejected_rows),
		[TROUBLE_RETRY_AT] = TimestampTzGetDatum(trouble->retry_at),
		[TROUBLE_MESSAGE] = trouble->message == NULL ? 0 : CStringGetTextDatum(trouble->message)
	};
	bool		nulls[TROUBLE_COLUMNS] = {[TROUBLE_MESSAGE] = trouble->message == NULL};
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Oid			other = DatumGetObjectId(heap_getattr(tuple, TROUBLE_TARGET + 1,
														  RelationGetDescr(rel), &is_null));

		if (other == target || !relation_exists(other))
			(void) extension_table_try_delete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	if (trouble->retry_at != 0)
		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
}
