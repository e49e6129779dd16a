/*
 * Deciding when a row of the deletion queue is due.
 *
 * A query reads the version of a table that its snapshot sees, and a standby or a
 * backup can be further behind still.  None of them may find its files gone.
 *
 * 1. No snapshot may predate the row, according to the horizon that VACUUM uses.
 * 2. lakefdw.deletion_delay must have passed, for backups and for standbys without
 *    feedback.  Redundant metadata files (see redundant_metadata.c) have a shorter
 *    delay, so they wait for standbys explicitly.
 * 3. One idle transaction holds that horizon back, while metadata grows with the
 *    square of the number of commits.  But a snapshot needs only the one metadata file
 *    that was current when it was taken.  So a redundant file is also due if no
 *    transaction can have taken a snapshot while it was current.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "miscadmin.h"
#include "replication/slot.h"
#include "replication/walsender.h"
#include "replication/walsender_private.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/standby.h"
#include "utils/backend_status.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/cleanup/deletion_horizon.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/config/guc.h"
#include "pg/util/compat.h"

#define NO_STANDBY	PG_UINT64_MAX

/* A process that may hold snapshots, and the period in which it has taken them */
typedef struct Reader
{
	TransactionId xmin;
	TimestampTz from;
	TimestampTz until;
} Reader;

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
		.replayed = standby_position(),
		.context = CurrentMemoryContext
	};

	/* Give a standby's queries as much time as they would have after VACUUM. */
	if (horizon.replayed != NO_STANDBY)
		horizon.redundant_cutoff = max_standby_streaming_delay < 0 ? horizon.cutoff :
			Min(horizon.redundant_cutoff, now - max_standby_streaming_delay * INT64CONST(1000));
	return horizon;
}

static List *
add_reader(List *readers, TransactionId xmin, TimestampTz from, TimestampTz until)
{
	Reader	   *reader = palloc(sizeof *reader);

	*reader = (Reader) {xmin, from, until};
	return lappend(readers, reader);
}

/*
 * Lists the readers of this database, including replication slots.  A snapshot can be
 * imported from an earlier transaction, so the start of a transaction counts only if
 * its xmin is explained by one that is still running.  Without track_activities, and
 * for standbys, the period is unlimited.
 */
static List *
list_readers(void)
{
	TransactionId running = GetLatestSnapshot()->xmin;
	TransactionId slot_xmin;
	List	   *readers;

	ProcArrayGetReplicationSlotXmin(&slot_xmin, NULL);
	readers = add_reader(NIL, slot_xmin, DT_NOBEGIN, DT_NOEND);
	pgstat_clear_backend_activity_snapshot();
	for (int i = pgstat_fetch_stat_numbackends(); i > 0; i--)
	{
		const LocalPgBackendStatus *local = pgstat_get_local_beentry_by_index(i);
		const PgBackendStatus *status = &local->backendStatus;
		TransactionId xmin = TransactionIdIsValid(local->backend_xmin) ? local->backend_xmin :
			local->backend_xid;
		bool		is_dated = status->st_xact_start_timestamp != 0 &&
			(status->st_state == STATE_RUNNING || status->st_state == STATE_IDLEINTRANSACTION);

		if (!TransactionIdIsValid(xmin) || status->st_backendType == B_AUTOVAC_WORKER ||
			(OidIsValid(status->st_databaseid) && status->st_databaseid != MyDatabaseId))
			continue;
		readers = add_reader(readers, xmin,
							 is_dated && !TransactionIdPrecedes(xmin, running) ?
							 status->st_xact_start_timestamp : DT_NOBEGIN,
							 is_dated && status->st_state == STATE_IDLEINTRANSACTION ?
							 status->st_state_start_timestamp : DT_NOEND);
	}
	pgstat_clear_backend_activity_snapshot();
	return readers;
}

/*
 * Can a snapshot see a version that was written and queued at these times?  It is
 * queued when it leaves the metadata log, so its successor had committed by then.
 */
static bool
has_reader(DeletionHorizon *horizon, TransactionId queued_by, TimestampTz written_at,
		   TimestampTz queued_at)
{
	MemoryContext caller = MemoryContextSwitchTo(horizon->context);
	ListCell   *cell;

	if (horizon->readers == NIL)
		horizon->readers = list_readers();
	MemoryContextSwitchTo(caller);
	foreach(cell, horizon->readers)
	{
		const Reader *reader = lfirst(cell);

		if (TransactionIdIsValid(reader->xmin) && TransactionIdPrecedesOrEquals(reader->xmin, queued_by) &&
			reader->from <= queued_at && reader->until >= written_at)
			return true;
	}
	return TransactionIdIsCurrentTransactionId(queued_by);
}

/*
 * After a restore from a dump, queued_by and queued_lsn are those of another
 * cluster.  So we use xmin, and ignore a position that is in the future.
 */
bool
deletion_is_due(DeletionHorizon *horizon, Relation queue, HeapTuple row)
{
	TransactionId xmin = HeapTupleHeaderGetXmin(row->t_data);
	bool		is_old = TransactionIdPrecedes(xmin, horizon->xid);
	Datum		values[QUEUE_COLUMNS];
	bool		nulls[QUEUE_COLUMNS];
	TimestampTz queued_at;
	XLogRecPtr	lsn;

	heap_deform_tuple(row, RelationGetDescr(queue), values, nulls);
	queued_at = DatumGetTimestampTz(values[QUEUE_QUEUED_AT]);
	if (is_old && queued_at <= horizon->cutoff)
		return true;
	if (nulls[QUEUE_IS_REDUNDANT] || !DatumGetBool(values[QUEUE_IS_REDUNDANT]) ||
		nulls[QUEUE_QUEUED_LSN] || queued_at > horizon->redundant_cutoff)
		return false;
	lsn = DatumGetLSN(values[QUEUE_QUEUED_LSN]);
	if (lsn > horizon->replayed && lsn <= GetXLogInsertRecPtr())
		return false;
	return is_old ||
		(!nulls[QUEUE_WRITTEN_AT] &&
		 !has_reader(horizon, xmin, DatumGetTimestampTz(values[QUEUE_WRITTEN_AT]), queued_at));
}
