/*
 * Deciding when a row of the deletion queue is due.
 *
 * No snapshot may predate the row, according to the horizon that VACUUM uses.
 * For backups and for standbys without feedback, lakefdw.deletion_delay must
 * have passed too.  Redundant metadata files (see redundant_metadata.c) have a
 * shorter delay, so they wait for standbys explicitly.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "replication/slot.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/standby.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/config/guc.h"

#define NO_STANDBY	PG_UINT64_MAX

/* Returns the replay position of the slowest connected physical standby. */
static XLogRecPtr
connected_position(void)
{
	XLogRecPtr	oldest = NO_STANDBY;

	for (int i = 0; i < max_wal_senders; i++)
	{
		WalSnd	   *sender = &WalSndCtl->walsnds[i];
		const		PGPROC *process;
		XLogRecPtr	applied;
		pid_t		pid;

		SpinLockAcquire(&sender->mutex);
		pid = sender->pid;
		applied = sender->apply;
		SpinLockRelease(&sender->mutex);

		/* Backup tools apply nothing, and logical senders have a database. */
		process = XLogRecPtrIsInvalid(applied) ? NULL : BackendPidGetProc(pid);
		if (process != NULL && !OidIsValid(process->databaseId))
			oldest = Min(oldest, applied);
	}
	return oldest;
}

/* Also considers physical replication slots, whose standbys may be offline. */
static XLogRecPtr
standby_position(void)
{
	XLogRecPtr	oldest = connected_position();

	LWLockAcquire(ReplicationSlotControlLock, LW_SHARED);
	for (int i = 0; i < max_replication_slots; i++)
	{
		ReplicationSlot *slot = &ReplicationSlotCtl->replication_slots[i];

		if (!slot->in_use || !SlotIsPhysical(slot))
			continue;
		SpinLockAcquire(&slot->mutex);
		if (slot->active_pid == 0 && !XLogRecPtrIsInvalid(slot->data.restart_lsn))
			oldest = Min(oldest, slot->data.restart_lsn);
		SpinLockRelease(&slot->mutex);
	}
	LWLockRelease(ReplicationSlotControlLock);
	return oldest;
}

DeletionHorizon
deletion_horizon(Relation queue)
{
	TimestampTz now = GetCurrentTimestamp();
	DeletionHorizon horizon = {
		.xid = GetOldestNonRemovableTransactionId(queue),
		.cutoff = now - lake_deletion_delay_s * USECS_PER_SEC,
		.redundant_cutoff = now - lake_metadata_deletion_delay_s * USECS_PER_SEC,
		.replayed = standby_position()
	};

	/* Give a standby's queries as much time as they would have after VACUUM. */
	if (horizon.replayed != NO_STANDBY)
		horizon.redundant_cutoff = max_standby_streaming_delay < 0 ? horizon.cutoff :
			Min(horizon.redundant_cutoff, now - max_standby_streaming_delay * INT64CONST(1000));
	return horizon;
}

/*
 * After a restore from a dump, queued_by and queued_lsn are those of another
 * cluster.  So we use xmin, and ignore a position that is in the future.
 */
bool
deletion_is_due(const DeletionHorizon *horizon, Relation queue, HeapTuple row)
{
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;
	XLogRecPtr	lsn;

	if (!TransactionIdPrecedes(HeapTupleHeaderGetXmin(row->t_data), horizon->xid))
		return false;
	memset(nulls, true, sizeof nulls);
	heap_deform_tuple(row, RelationGetDescr(queue), values, nulls);
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	if (queued_at <= horizon->cutoff)
		return true;
	if (nulls[QUEUE_IS_REDUNDANT] || !DatumGetBool(values[QUEUE_IS_REDUNDANT]) ||
		nulls[QUEUE_QUEUED_LSN] || queued_at > horizon->redundant_cutoff)
		return false;
	lsn = DatumGetLSN(values[QUEUE_QUEUED_LSN]);
	return lsn <= horizon->replayed || lsn > GetXLogInsertRecPtr();
}
