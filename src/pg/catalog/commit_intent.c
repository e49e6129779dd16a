/*
 * Recording commits to external catalogs in lake_private.commit_intents, so that they
 * can be found if the PostgreSQL transaction then fails.
 *
 * The row must remain if the transaction fails, and disappear if it commits.
 * So we insert it frozen, which makes it visible regardless of the outcome,
 * and then delete it in the ordinary, transactional way.
 *
 * If the catalog rejects the commit, the row must not count even though its
 * deletion rolls back.  We then append a retraction: a second frozen row with
 * the same xid and started_at, and an empty base_location.  Readers, including
 * the view lake.external_commits, skip such pairs, and a later attempt or
 * transaction deletes them.
 *
 * A snapshot sees a row for every commit that is concurrent
 * with it.  SERIALIZABLE transactions rely on that (see external_reads.c).
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "common/hashfn.h"
#include "storage/predicate.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/xid8.h"

#include "io/location.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

enum
{
	COMMIT_SERVER,
	COMMIT_IDENT,
	COMMIT_BASE_LOCATION,
	COMMIT_SNAPSHOT_ID,
	COMMIT_XID,
	COMMIT_STARTED_AT,
	/* NULL in rows from before version 0.5.0 */
	COMMIT_NAMESPACE,
	COMMIT_TABLE_UUID,
	COMMIT_EVIDENCE,
	COMMIT_IS_REMOTE,
	COMMIT_COLUMNS
};

/* Has this session written a retraction since it last pruned the table? */
static bool has_retracted = false;

static Relation
open_intents(LOCKMODE mode)
{
	return private_table_open("commit_intents", mode);
}

/* Inserts a row, with the options of heap_insert(). */
static void
add_row(Relation rel, CommitIntent *intent, int options)
{
	const char *texts[COMMIT_COLUMNS] = {
		[COMMIT_IDENT] = psprintf("%s.%s", intent->ident.name_space, intent->ident.name),
		[COMMIT_BASE_LOCATION] = intent->base_location,
		[COMMIT_NAMESPACE] = intent->ident.name_space,
		[COMMIT_TABLE_UUID] = intent->table_uuid
	};
	Datum		values[COMMIT_COLUMNS] = {0};
	bool		nulls[COMMIT_COLUMNS] = {false};
	HeapTuple	tuple;

	for (int i = 0; i < COMMIT_COLUMNS; i++)
	{
		if (texts[i] != NULL)
			values[i] = CStringGetTextDatum(name_from_lake(texts[i]));
	}
	values[COMMIT_SERVER] = DirectFunctionCall1(namein,
												CStringGetDatum(intent->server));
	values[COMMIT_SNAPSHOT_ID] = Int64GetDatum(intent->snapshot_id);
	values[COMMIT_XID] = FullTransactionIdGetDatum(intent->xid);
	values[COMMIT_STARTED_AT] = TimestampTzGetDatum(intent->started_at);
	/* This is a bytea, since the database encoding may lack its characters. */
	values[COMMIT_EVIDENCE] = CStringGetTextDatum(intent->evidence);
	values[COMMIT_IS_REMOTE] = BoolGetDatum(intent->is_remote);
	nulls[COMMIT_SNAPSHOT_ID] = intent->snapshot_id == -1;
	nulls[COMMIT_TABLE_UUID] = intent->table_uuid == NULL;
	tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	extension_table_insert(rel, tuple, options);
	intent->tid = tuple->t_self;
}

/* Returns a text column in UTF-8, or NULL. */
static const char *
get_text(const Datum *values, const bool *nulls, int column)
{
	return nulls[column] ? NULL : name_to_lake(TextDatumGetCString(values[column]));
}

/* Reverses add_row(). */
static CommitIntent *
read_row(TupleTableSlot *slot)
{
	CommitIntent *intent = palloc0(sizeof *intent);
	const Datum *values = slot->tts_values;
	const bool *nulls = slot->tts_isnull;
	const char *ident;
	const char *dot;

	slot_getallattrs(slot);
	ident = get_text(values, nulls, COMMIT_IDENT);
	dot = nulls[COMMIT_NAMESPACE] ? strrchr(ident, '.') :
		ident + strnlen(ident, strlen(get_text(values, nulls, COMMIT_NAMESPACE)));
	if (dot == NULL || *dot != '.')
		elog(ERROR, "invalid table name in lake_private.commit_intents");
	intent->server = pstrdup(NameStr(*DatumGetName(values[COMMIT_SERVER])));
	intent->ident = (TableIdent) {pnstrdup(ident, dot - ident), dot + 1};
	intent->table_uuid = get_text(values, nulls, COMMIT_TABLE_UUID);
	intent->base_location = get_text(values, nulls, COMMIT_BASE_LOCATION);
	if (!nulls[COMMIT_EVIDENCE])
		intent->evidence = TextDatumGetCString(values[COMMIT_EVIDENCE]);
	intent->snapshot_id = nulls[COMMIT_SNAPSHOT_ID] ? -1 :
		DatumGetInt64(values[COMMIT_SNAPSHOT_ID]);
	intent->is_remote = !nulls[COMMIT_IS_REMOTE] && DatumGetBool(values[COMMIT_IS_REMOTE]);
	intent->xid = DatumGetFullTransactionId(values[COMMIT_XID]);
	intent->started_at = DatumGetTimestampTz(values[COMMIT_STARTED_AT]);
	intent->tid = slot->tts_tid;
	return intent;
}

/*
 * The page of lake_private.commit_intents, far beyond its end, whose predicate lock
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
 * Returns the CommitIntents of the transactions that are concurrent with the
 * snapshot, or else of those that failed before it.  An MVCC scan would take a
 * predicate lock on the whole relation.
 */
static List *
read_rows(Relation rel, Snapshot snapshot, bool concurrent)
{
	TableScanDesc scan = compat_begin_scan(rel, SnapshotAny);
	TupleTableSlot *slot = table_slot_create(rel, NULL);
	FullTransactionId next = ReadNextFullTransactionId();
	List	   *intents = NIL;

	/* Detoasting needs an active snapshot, and there is none at commit. */
	PushActiveSnapshot(snapshot);
	while (table_scan_getnextslot(scan, ForwardScanDirection, slot))
	{
		if (is_concurrent(slot, next, snapshot) == concurrent &&
			table_tuple_satisfies_snapshot(rel, slot, snapshot))
			intents = lappend(intents, read_row(slot));
	}
	ExecDropSingleTupleTableSlot(slot);
	table_endscan(scan);
	PopActiveSnapshot();
	return intents;
}

static bool
is_retraction(const CommitIntent *row)
{
	return row->base_location[0] == '\0';
}

/* Returns the retraction of an intent or the reverse, or NULL. */
static CommitIntent *
find_partner(List *rows, const CommitIntent *row)
{
	foreach_ptr(CommitIntent, other, rows)
	{
		if (FullTransactionIdEquals(other->xid, row->xid) &&
			other->started_at == row->started_at &&
			is_retraction(other) != is_retraction(row))
			return other;
	}
	return NULL;
}

/* Like read_rows(), but returns only intents that have not been retracted. */
static List *
read_intents(Relation rel, Snapshot snapshot, bool concurrent)
{
	List	   *rows = read_rows(rel, snapshot, concurrent);
	List	   *retractions = NIL;
	List	   *intents = NIL;
	ListCell   *cell;

	foreach(cell, rows)
	{
		if (is_retraction(lfirst(cell)))
			retractions = lappend(retractions, lfirst(cell));
	}
	foreach(cell, rows)
	{
		if (!is_retraction(lfirst(cell)) && find_partner(retractions, lfirst(cell)) == NULL)
			intents = lappend(intents, lfirst(cell));
	}
	return intents;
}

bool
commit_intent_watch(const char *location, Snapshot snapshot)
{
	Relation	rel = open_intents(AccessShareLock);
	BlockNumber page = table_page(location);
	bool		found = false;
	ListCell   *cell;

	/* Lock first: then a writer finds our lock, or we find its row. */
	PredicateLockPage(rel, page, snapshot);
	foreach(cell, read_intents(rel, snapshot, true))
		found |= table_page(((CommitIntent *) lfirst(cell))->base_location) == page;
	table_close(rel, AccessShareLock);
	return !found;
}

bool
commit_intent_follows(const char *location, Snapshot snapshot)
{
	Relation	rel = open_intents(AccessShareLock);
	bool		found = false;
	ListCell   *cell;

	foreach(cell, read_intents(rel, snapshot, true))
		found |= strcmp(((CommitIntent *) lfirst(cell))->base_location, location) == 0;
	table_close(rel, AccessShareLock);
	return found;
}

/* Returns the current time, made unique because it identifies an intent. */
static TimestampTz
unique_timestamp(void)
{
	static TimestampTz last = 0;
	TimestampTz now = GetCurrentTimestamp();

	last = Max(now, last + 1);
	return last;
}

void
commit_intent_record(CommitIntent *intents, int count)
{
	Relation	rel = open_intents(RowExclusiveLock);

	for (int i = 0; i < count; i++)
		CheckForSerializableConflictIn(rel, NULL, table_page(intents[i].base_location));
	PreCommit_CheckForSerializationFailure();
	/* Deleting a toasted value needs an active snapshot. */
	PushActiveSnapshot(GetLatestSnapshot());
	if (has_retracted)
		commit_intent_prune();
	for (int i = 0; i < count; i++)
	{
		intents[i].xid = GetTopFullTransactionId();
		intents[i].started_at = unique_timestamp();
		add_row(rel, &intents[i], HEAP_INSERT_FROZEN);
		extension_table_delete(rel, &intents[i].tid);
		/* Check again, for readers that came too early to find the row. */
		CheckForSerializableConflictIn(rel, NULL, table_page(intents[i].base_location));
	}
	PopActiveSnapshot();
	table_close(rel, NoLock);
	XLogFlush(XactLastRecEnd);
}

/* If a crash loses a retraction, lake.resolve_commits() removes the intent. */
void
commit_intent_retract(const CommitIntent *intents, int count)
{
	Relation	rel = open_intents(RowExclusiveLock);

	for (int i = 0; i < count; i++)
	{
		CommitIntent retraction = {
			.server = intents[i].server, .ident = {"", ""},
			.base_location = "", .evidence = "", .snapshot_id = -1,
			.xid = intents[i].xid, .started_at = intents[i].started_at
		};

		add_row(rel, &retraction, HEAP_INSERT_FROZEN);
	}
	has_retracted = true;
	table_close(rel, NoLock);
}

void
commit_intent_prune(void)
{
	Relation	rel = open_intents(RowExclusiveLock);
	Snapshot	snapshot = RegisterSnapshot(GetLatestSnapshot());
	List	   *rows = read_rows(rel, snapshot, false);
	ListCell   *cell;

	foreach(cell, rows)
	{
		CommitIntent *intent;

		if (!is_retraction(lfirst(cell)))
			continue;
		intent = find_partner(rows, lfirst(cell));
		if (intent == NULL || commit_intent_delete(intent))
			(void) commit_intent_delete(lfirst(cell));
	}
	has_retracted = false;
	UnregisterSnapshot(snapshot);
	table_close(rel, NoLock);
}

/* ---- the rows of failed transactions ---- */

List *
commit_intent_list_unresolved(void)
{
	Relation	rel = open_intents(AccessShareLock);
	Snapshot	snapshot = RegisterSnapshot(GetLatestSnapshot());
	List	   *intents = read_intents(rel, snapshot, false);

	UnregisterSnapshot(snapshot);
	table_close(rel, NoLock);
	return intents;
}

/* Are the UUIDs equal, or both absent? */
static bool
is_same_uuid(const char *a, const char *b)
{
	return a == NULL || b == NULL ? a == b : pg_strcasecmp(a, b) == 0;
}

bool
commit_intent_is_pending(const char *table_uuid)
{
	foreach_ptr(const CommitIntent, intent, commit_intent_list_unresolved())
	{
		if (intent->is_remote && is_same_uuid(intent->table_uuid, table_uuid))
			return true;
	}
	return false;
}

bool
commit_intent_delete(CommitIntent *intent)
{
	Relation	rel = open_intents(RowExclusiveLock);
	TupleTableSlot *slot = table_slot_create(rel, NULL);
	TM_FailureData failure;
	bool		is_locked = table_tuple_lock(rel, &intent->tid, GetActiveSnapshot(), slot,
											 GetCurrentCommandId(true), LockTupleExclusive,
											 LockWaitSkip, 0, &failure) == TM_Ok;

	ExecDropSingleTupleTableSlot(slot);
	if (is_locked)
		extension_table_delete(rel, &intent->tid);
	table_close(rel, NoLock);
	return is_locked;
}

/* The rows may have moved, if a subtransaction's rollback has released our lock. */
void
commit_intent_delete_own(void)
{
	table_close(open_intents(RowExclusiveLock), NoLock);
	PushActiveSnapshot(GetLatestSnapshot());
	foreach_ptr(CommitIntent, intent, commit_intent_list_unresolved())
	{
		if (FullTransactionIdEquals(intent->xid, GetTopFullTransactionId()))
			(void) commit_intent_delete(intent);
	}
	PopActiveSnapshot();
}

void
commit_intent_rename_server(const char *from, const char *to)
{
	Relation	rel = open_intents(RowExclusiveLock);
	TupleTableSlot *slot = table_slot_create(rel, NULL);
	int			column = COMMIT_SERVER + 1;
	Datum		name = DirectFunctionCall1(namein, CStringGetDatum(to));
	bool		is_null = false;

	foreach_ptr(CommitIntent, intent, commit_intent_list_unresolved())
	{
		HeapTuple	tuple;

		if (strcmp(intent->server, from) != 0 ||
			!table_tuple_fetch_row_version(rel, &intent->tid, SnapshotAny, slot))
			continue;
		tuple = heap_modify_tuple_by_cols(ExecFetchSlotHeapTuple(slot, false, NULL),
										  RelationGetDescr(rel), 1, &column, &name, &is_null);
		extension_table_delete(rel, &intent->tid);
		extension_table_insert(rel, tuple, 0);
	}
	ExecDropSingleTupleTableSlot(slot);
	table_close(rel, NoLock);
}

CommitOutcome
commit_intent_outcome(const CommitIntent *intent, Catalog *catalog,
					  TableHandle *current)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *head;

	if (intent->evidence == NULL ||
		!catalog->ops->load_table(catalog, arena, intent->ident, NULL, current))
		return OUTCOME_UNKNOWN;
	head = metadata_cache_open(catalog->store, current, CurrentMemoryContext);
	if (intent->table_uuid != NULL && !is_same_uuid(head->uuid, intent->table_uuid))
		return OUTCOME_UNKNOWN;
	return commit_outcome_find(arena, catalog->store, head, intent->base_location,
							   intent->own_file, intent->evidence);
}

void
commit_intent_check_resolved(const char *table_uuid, const char *description)
{
	if (commit_intent_is_pending(table_uuid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("%s has an unresolved commit", description),
				errdetail("Call lake.resolve_commits()."));
}
