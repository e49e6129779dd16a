/*
 * Recording commits to external catalogs in lake.file_commits, so that they
 * can be found if the PostgreSQL transaction then fails.
 *
 * The row must remain if the transaction fails, and disappear if it commits.
 * So we insert it frozen, which makes it visible regardless of the outcome,
 * and then delete it in the ordinary, transactional way.
 *
 * As a consequence, a snapshot sees a row for every commit that is concurrent
 * with it.  SERIALIZABLE transactions rely on that (see external_reads.c).
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "common/hashfn.h"
#include "foreign/foreign.h"
#include "storage/predicate.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/xid8.h"

#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/commit_intent.h"
#include "pg/util/runtime_pg.h"

enum
{
	COMMIT_SERVER,
	COMMIT_IDENT,
	COMMIT_BASE_LOCATION,
	COMMIT_SNAPSHOT_ID,
	COMMIT_XID,
	COMMIT_STARTED_AT,
	COMMIT_COLUMNS
};

/* This transaction's row, or invalid if it has none */
static ItemPointerData intent_tid;

/* Inserts the frozen row and sets intent_tid. */
static void
add_row(Relation rel, Oid server_oid, const char *ident,
		const char *base_location, int64 snapshot_id)
{
	const char *server = GetForeignServer(server_oid)->servername;
	Datum		values[COMMIT_COLUMNS];
	bool		nulls[COMMIT_COLUMNS] = {false};
	HeapTuple	tuple;

	values[COMMIT_SERVER] = DirectFunctionCall1(namein,
												CStringGetDatum(server));
	values[COMMIT_IDENT] = CStringGetTextDatum(ident);
	values[COMMIT_BASE_LOCATION] =
		CStringGetTextDatum(name_from_lake(base_location));
	values[COMMIT_SNAPSHOT_ID] = Int64GetDatum(snapshot_id);
	nulls[COMMIT_SNAPSHOT_ID] = snapshot_id == -1;
	values[COMMIT_XID] = FullTransactionIdGetDatum(GetTopFullTransactionId());
	values[COMMIT_STARTED_AT] = TimestampTzGetDatum(GetCurrentTimestamp());
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	heap_insert(rel, tuple, GetCurrentCommandId(true), HEAP_INSERT_FROZEN,
				NULL);
	intent_tid = tuple->t_self;
}

/*
 * The page of lake.file_commits, far beyond its end, whose predicate lock
 * stands for the table with this metadata file.  A collision causes a
 * needless retry.
 */
static BlockNumber
table_page(const char *location)
{
	const char *path = location_comparable(lake_arena_of(CurrentMemoryContext),
										   location);
	const char *name = strrchr(path, '/');
	uint32		hash = hash_bytes((const unsigned char *) path,
								  name == NULL ? 0 : name - path);

	return Min(hash | 0x80000000, MaxBlockNumber);
}

/* Does the row belong to another transaction that the snapshot cannot see? */
static bool
is_concurrent(TupleTableSlot *slot, FullTransactionId next, Snapshot snapshot)
{
	bool		is_null;
	Datum		datum = slot_getattr(slot, COMMIT_XID + 1, &is_null);
	FullTransactionId xid;

	if (is_null)
		return false;
	xid = DatumGetFullTransactionId(datum);
	/* The row of a failed commit can be older than a wraparound. */
	return (int64) (next.value - xid.value) < PG_INT32_MAX &&
		!FullTransactionIdEquals(xid, GetTopFullTransactionIdIfAny()) &&
		XidInMVCCSnapshot(XidFromFullTransactionId(xid), snapshot) &&
		FullTransactionIdPrecedes(xid, ReadNextFullTransactionId());
}

/*
 * Returns the metadata files on which commits concurrent with the snapshot
 * were based.  An MVCC scan would take a predicate lock on the whole
 * relation.
 */
static List *
concurrent_bases(Relation rel, Snapshot snapshot)
{
	TableScanDesc scan = table_beginscan(rel, SnapshotAny, 0, NULL);
	TupleTableSlot *slot = table_slot_create(rel, NULL);
	FullTransactionId next = ReadNextFullTransactionId();
	List	   *bases = NIL;

	while (table_scan_getnextslot(scan, ForwardScanDirection, slot))
	{
		bool		is_null;
		Datum		base;

		if (!is_concurrent(slot, next, snapshot) ||
			!table_tuple_satisfies_snapshot(rel, slot, snapshot))
			continue;
		base = slot_getattr(slot, COMMIT_BASE_LOCATION + 1, &is_null);
		if (!is_null)
			bases = lappend(bases,
							(void *) name_to_lake(TextDatumGetCString(base)));
	}
	ExecDropSingleTupleTableSlot(slot);
	table_endscan(scan);
	return bases;
}

bool
commit_intent_watch(const char *location, Snapshot snapshot)
{
	Relation	rel = extension_table_open("file_commits", AccessShareLock);
	BlockNumber page = table_page(location);
	bool		found = false;
	ListCell   *cell;

	/* Lock first: then a writer finds our lock, or we find its row. */
	PredicateLockPage(rel, page, snapshot);
	foreach(cell, concurrent_bases(rel, snapshot))
		found |= table_page(lfirst(cell)) == page;
	table_close(rel, AccessShareLock);
	return !found;
}

bool
commit_intent_follows(const char *location, Snapshot snapshot)
{
	Relation	rel = extension_table_open("file_commits", AccessShareLock);
	bool		found = false;
	ListCell   *cell;

	foreach(cell, concurrent_bases(rel, snapshot))
		found |= strcmp(lfirst(cell), location) == 0;
	table_close(rel, AccessShareLock);
	return found;
}

/*
 * A retry reuses the row: the failed attempt rolled back only its deletion.
 */
void
commit_intent_record(Oid server_oid, const char *ident,
					 const char *base_location, int64 snapshot_id)
{
	Relation	rel = extension_table_open("file_commits", RowExclusiveLock);

	CheckForSerializableConflictIn(rel, NULL, table_page(base_location));
	PreCommit_CheckForSerializationFailure();
	if (!ItemPointerIsValid(&intent_tid))
		add_row(rel, server_oid, ident, base_location, snapshot_id);
	simple_heap_delete(rel, &intent_tid);
	/* Check again, for readers that came too early to find the row. */
	CheckForSerializableConflictIn(rel, NULL, table_page(base_location));
	table_close(rel, NoLock);
	XLogFlush(XactLastRecEnd);
}

void
commit_intent_forget(void)
{
	ItemPointerSetInvalid(&intent_tid);
}
