/*
 * The entries that have not been moved to the lake yet, in lake_private.history_entries.
 *
 * A transaction adds one row, its *record*, just before it commits.  That has its time, its role
 * and its entries, so that a short transaction costs a single WAL record.  A long one has stored
 * most of its entries earlier, in rows without a time, which are called *chunks*.
 *
 * The table has no index.  It normally holds a few seconds of changes.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/xact.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/mirror/log/heap_log.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

/* The columns of the table, counting from 0 */
enum
{
	QUEUE_XID,
	QUEUE_TIME,
	QUEUE_LOG,
	QUEUE_DATA,
	QUEUE_COLUMNS
};

/* A LogSummary that is being added up */
typedef struct Tally
{
	LogSummary	summary;
	LakeBuffer	first_key;
	LakeBuffer	last_key;
} Tally;

/* A transaction whose record has been read */
typedef struct Transaction
{
	int64		xid;			/* hash key */
	TimestampTz time;
	LakeBytes	role;
	LakeBytes	details;
	List	   *tallies;
	MemoryContext context;		/* of the last three */
} Transaction;

typedef struct Visit
{
	const LogVisitor *visitor;
	TimestampTz after;
	CommandId	command;		/* of the snapshot */
	int64		own_xid;
	HTAB	   *chunked;		/* the Transactions that have chunks */
	bool		has_chunks;		/* must the table be read again for those? */
	MemoryContext context;
} Visit;

/* ---- writing ---- */

void
heap_log_append(LakeBuffer *entries, const LogEntry *entry)
{
	buffer_append_varint(entries, entry->source);
	buffer_append_varint(entries, entry->command);
	log_append_bytes(entries, entry->key);
	log_append_bytes(entries, entry->data);
}

/* Inserts a row whose data is a header, which can be empty, and some entries. */
static void
insert_row(Oid log, TimestampTz time, LakeBytes header, LakeBytes entries)
{
	Relation	rel = private_table_open(HEAP_LOG_TABLE, RowExclusiveLock);
	bytea	   *data = palloc(VARHDRSZ + header.len + entries.len);
	bool		nulls[QUEUE_COLUMNS] = {[QUEUE_TIME] = header.len == 0};
	Datum		values[QUEUE_COLUMNS] = {
		[QUEUE_XID] = Int64GetDatum(U64FromFullTransactionId(GetTopFullTransactionId())),
		[QUEUE_TIME] = TimestampTzGetDatum(time),
		[QUEUE_LOG] = ObjectIdGetDatum(log),
		[QUEUE_DATA] = PointerGetDatum(data)
	};
	HeapTuple	row;

	SET_VARSIZE(data, VARHDRSZ + header.len + entries.len);
	if (header.len > 0)
		memcpy(VARDATA(data), header.data, header.len);
	if (entries.len > 0)
		memcpy(VARDATA(data) + header.len, entries.data, entries.len);
	row = heap_form_tuple(RelationGetDescr(rel), values, nulls);
	extension_table_insert(rel, row, 0);
	heap_freetuple(row);
	pfree(data);
	table_close(rel, NoLock);
}

void
heap_log_write_chunk(Oid log, LakeBytes entries)
{
	insert_row(log, 0, (LakeBytes) {0}, entries);
}

void
heap_log_write_record(Oid log, TimestampTz time, const char *role, LakeBytes details,
					  bool has_chunks, LakeBytes entries)
{
	LakeBuffer	header = log_buffer();

	buffer_append_byte(&header, has_chunks);
	log_append_bytes(&header, text_as_bytes(role));
	log_append_bytes(&header, details);
	insert_row(log, time, buffer_bytes(&header), entries);
}

/* ---- summaries ---- */

static Tally *
find_tally(Transaction *transaction, Oid source)
{
	MemoryContext caller;
	Tally	   *tally;

	for (int i = list_length(transaction->tallies) - 1; i >= 0; i--)
	{
		tally = list_nth(transaction->tallies, i);
		if (tally->summary.source == source)
			return tally;
	}
	caller = MemoryContextSwitchTo(transaction->context);
	tally = palloc0(sizeof *tally);
	tally->summary.source = source;
	tally->first_key = log_buffer();
	tally->last_key = log_buffer();
	transaction->tallies = lappend(transaction->tallies, tally);
	MemoryContextSwitchTo(caller);
	return tally;
}

static void
count_entry(Transaction *transaction, const LogEntry *entry)
{
	EntryKind	kind = entry_kind(entry);
	bool		adds = kind == ENTRY_INSERT || kind == ENTRY_ATTACH || kind == ENTRY_UPDATE;
	bool		removes = kind == ENTRY_DELETE || kind == ENTRY_UPDATE || kind == ENTRY_REMOVAL;
	Tally	   *tally;

	/*
	 * A revert that has changed no row must be listed too, so that it can be
	 * reverted.
	 */
	if (!adds && !removes && kind != ENTRY_VERSION && kind != ENTRY_REVERT)
		return;
	tally = find_tally(transaction, entry->source);
	tally->summary.added += adds;
	tally->summary.removed += removes;
	tally->summary.has_version |= kind == ENTRY_VERSION;
	if (!adds && !removes)
		return;
	log_extend_bound(&tally->first_key, entry->key, -1);
	log_extend_bound(&tally->last_key, entry->key, 1);
}

static void
visit_summaries(const Transaction *transaction, const LogVisitor *visitor)
{
	foreach_ptr(Tally, tally, transaction->tallies)
	{
		tally->summary.time = transaction->time;
		tally->summary.xid = transaction->xid;
		tally->summary.role = transaction->role;
		tally->summary.details = transaction->details;
		tally->summary.first_key = buffer_bytes(&tally->first_key);
		tally->summary.last_key = buffer_bytes(&tally->last_key);
		visitor->summary(&tally->summary, visitor->arg);
	}
}

/* ---- reading ---- */

/* Visits the entries up to the end of a cursor that precede a command. */
static void
visit_entries(ByteCursor *cursor, Transaction *transaction, CommandId before,
			  const LogVisitor *visitor)
{
	while (cursor_left(cursor) > 0)
	{
		LogEntry	entry = {.time = transaction->time, .xid = transaction->xid};

		entry.source = cursor_varint(cursor);
		entry.command = cursor_varint(cursor);
		entry.key = log_read_bytes(cursor);
		entry.data = log_read_bytes(cursor);
		if (entry.command >= before)
			continue;
		if (visitor->entry != NULL)
			visitor->entry(&entry, visitor->arg);
		if (visitor->summary != NULL && transaction->time != DT_NOEND)
			count_entry(transaction, &entry);
	}
}

void
heap_log_visit_own(LakeBytes entries, CommandId before, const LogVisitor *visitor)
{
	Transaction own = {U64FromFullTransactionId(GetTopFullTransactionId()), DT_NOEND};
	ByteCursor	cursor = log_cursor(entries);

	visit_entries(&cursor, &own, before, visitor);
}

static LakeBytes
data_of(Datum value)
{
	const bytea *data = DatumGetByteaPP(value);

	return (LakeBytes) {(const uint8 *) VARDATA_ANY(data), VARSIZE_ANY_EXHDR(data)};
}

/* Visits the entries of a record, and its summaries unless chunks have more entries. */
static void
visit_record(Visit *visit, const Datum *values)
{
	Transaction lone = {DatumGetInt64(values[QUEUE_XID]), DatumGetTimestampTz(values[QUEUE_TIME])};
	Transaction *transaction = &lone;
	ByteCursor	cursor = log_cursor(data_of(values[QUEUE_DATA]));
	bool		has_chunks = cursor_u8(&cursor) != 0;

	lone.role = log_read_bytes(&cursor);
	lone.details = log_read_bytes(&cursor);
	lone.context = CurrentMemoryContext;
	if (has_chunks)
	{
		transaction = hash_search(visit->chunked, &lone.xid, HASH_ENTER, NULL);
		*transaction = lone;
		transaction->context = visit->context;
		transaction->role = bytes_copy(lake_arena_of(visit->context), lone.role);
		transaction->details = bytes_copy(lake_arena_of(visit->context), lone.details);
		visit->has_chunks = true;
	}
	visit_entries(&cursor, transaction, InvalidCommandId, visit->visitor);
	if (!has_chunks)
		visit_summaries(transaction, visit->visitor);
}

/* Visits a record if it is late enough, or a chunk of the current transaction. */
static void
visit_first(Visit *visit, const Datum *values, bool is_chunk)
{
	if (!is_chunk && DatumGetTimestampTz(values[QUEUE_TIME]) > visit->after)
		visit_record(visit, values);
	else if (is_chunk && DatumGetInt64(values[QUEUE_XID]) == visit->own_xid)
		heap_log_visit_own(data_of(values[QUEUE_DATA]), visit->command, visit->visitor);
}

/* Visits a chunk whose record has been visited. */
static void
visit_second(Visit *visit, const Datum *values, bool is_chunk)
{
	int64		xid = DatumGetInt64(values[QUEUE_XID]);
	Transaction *transaction = is_chunk ? hash_search(visit->chunked, &xid, HASH_FIND, NULL) : NULL;
	ByteCursor	cursor;

	if (transaction == NULL)
		return;
	cursor = log_cursor(data_of(values[QUEUE_DATA]));
	visit_entries(&cursor, transaction, InvalidCommandId, visit->visitor);
}

/* Returns the next row of a log and its values, or NULL.  InvalidOid stands for any log. */
static HeapTuple
next_row(TableScanDesc scan, Oid log, Datum *values, bool *is_chunk)
{
	HeapTuple	row;

	while ((row = heap_getnext(scan, ForwardScanDirection)) != NULL)
	{
		bool		nulls[QUEUE_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(scan->rs_rd), values, nulls);
		*is_chunk = nulls[QUEUE_TIME];
		if (!OidIsValid(log) || DatumGetObjectId(values[QUEUE_LOG]) == log)
			break;
	}
	return row;
}

static TableScanDesc
begin_scan(Snapshot snapshot, LOCKMODE mode)
{
	return compat_begin_scan(private_table_open(HEAP_LOG_TABLE, mode), snapshot);
}

/* Releases the lock too, so that an open transaction does not keep VACUUM from truncating. */
static void
end_scan(TableScanDesc scan, LOCKMODE mode)
{
	Relation	rel = scan->rs_rd;

	table_endscan(scan);
	table_close(rel, mode);
}

/* Calls a function for each row of a log under the active snapshot, in a short-lived context. */
static void
visit_rows(Visit *visit, Oid log,
		   void (*function) (Visit *visit, const Datum *values, bool is_chunk))
{
	TableScanDesc scan = begin_scan(GetActiveSnapshot(), AccessShareLock);
	MemoryContext scratch = AllocSetContextCreate(visit->context, "history record",
												  ALLOCSET_DEFAULT_SIZES);
	Datum		values[QUEUE_COLUMNS];
	bool		is_chunk;

	while (next_row(scan, log, values, &is_chunk) != NULL)
	{
		MemoryContextSwitchTo(scratch);
		function(visit, values, is_chunk);
		MemoryContextSwitchTo(visit->context);
		MemoryContextReset(scratch);
	}
	end_scan(scan, AccessShareLock);
}

void
heap_log_visit(Oid log, Snapshot snapshot, TimestampTz after, const LogVisitor *visitor)
{
	HASHCTL		control = {.keysize = sizeof(int64), .entrysize = sizeof(Transaction)};
	Visit		visit = {visitor, after, snapshot->curcid};
	MemoryContext caller;
	HASH_SEQ_STATUS all;
	const Transaction *transaction;

	visit.own_xid = U64FromFullTransactionId(GetTopFullTransactionIdIfAny());
	visit.context = control.hcxt = AllocSetContextCreate(CurrentMemoryContext, "history queue",
														 ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(visit.context);
	visit.chunked = hash_create("long transactions", 16, &control,
								HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);

	/* A chunk that a later command has written can have earlier entries. */
	PushCopiedSnapshot(snapshot);
	GetActiveSnapshot()->curcid = InvalidCommandId;
	visit_rows(&visit, log, visit_first);
	if (visit.has_chunks)
		visit_rows(&visit, log, visit_second);
	PopActiveSnapshot();
	hash_seq_init(&all, visit.chunked);
	while ((transaction = hash_seq_search(&all)) != NULL)
		visit_summaries(transaction, visitor);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(visit.context);
}

void
heap_log_clear(Oid log, Snapshot snapshot)
{
	TableScanDesc scan = begin_scan(snapshot, RowExclusiveLock);
	Datum		values[QUEUE_COLUMNS];
	bool		is_chunk;
	HeapTuple	row;

	Assert(OidIsValid(log));
	while ((row = next_row(scan, log, values, &is_chunk)) != NULL)
		extension_table_delete(scan->rs_rd, &row->t_self);
	end_scan(scan, NoLock);
}

bool
heap_log_has_rows(Oid log, Snapshot snapshot)
{
	TableScanDesc scan = begin_scan(snapshot, AccessShareLock);
	Datum		values[QUEUE_COLUMNS];
	bool		is_chunk;
	bool		is_found = next_row(scan, log, values, &is_chunk) != NULL;

	end_scan(scan, AccessShareLock);
	return is_found;
}

TimestampTz
heap_log_latest_time(void)
{
	TableScanDesc scan = begin_scan(SnapshotAny, AccessShareLock);
	TimestampTz latest = DT_NOBEGIN;
	Datum		values[QUEUE_COLUMNS];
	bool		is_chunk;

	while (next_row(scan, InvalidOid, values, &is_chunk) != NULL)
	{
		if (!is_chunk)
			latest = Max(latest, DatumGetTimestampTz(values[QUEUE_TIME]));
	}
	end_scan(scan, AccessShareLock);
	return latest;
}
