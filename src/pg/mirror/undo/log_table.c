/*
 * Reading the entries of histories from both the heap and the lake.
 *
 * The worker moves entries in one transaction of the hosted catalog, so a snapshot sees each of
 * them in exactly one place.  The lake is not read if all its entries are too old to be wanted.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "common/cryptohash.h"
#include "common/sha2.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/text.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/util/compat.h"
#include "types/value.h"

/* The state of log_visit_entries() */
typedef struct EntryScan
{
	const KeptHistory *history;
	const EntryFilter *filter;
	const LogVisitor *visitor;
	MemoryContext scratch;
} EntryScan;

/* A table whose summaries are wanted after a time */
typedef struct SummarySource
{
	int64		source;
	TimestampTz after;
} SummarySource;

/* The state of log_visit_summaries() for one log */
typedef struct SummaryScan
{
	const SummaryFilter *filter;
	const LogVisitor *visitor;
	int			source_count;
	SummarySource *sources;		/* sorted */
	MemoryContext scratch;
} SummaryScan;

int
log_compare_keys(const void *a, const void *b)
{
	return value_compare_bytes(*(const LakeBytes *) a, *(const LakeBytes *) b);
}

int
log_compare_xids(const void *a, const void *b)
{
	return (*(const int64 *) a > *(const int64 *) b) - (*(const int64 *) a < *(const int64 *) b);
}

/*
 * A role that can write its tables' files could otherwise make the server use any bytes as a value.
 * The signature is the beginning of a SHA-256 digest of the secret and the entry.  Since the rest
 * of the digest is withheld, it cannot be extended to a longer entry.
 */
int64
log_sign(const KeptHistory *history, const LogEntry *entry)
{
	pg_cryptohash_ctx *hash = pg_cryptohash_create(PG_SHA256);
	LakeBuffer	text = log_buffer();
	uint8		digest[PG_SHA256_DIGEST_LENGTH];
	ByteCursor	result = log_cursor((LakeBytes) {digest, sizeof digest});

	buffer_append(&text, history->secret, sizeof history->secret);
	buffer_append_varint(&text, entry->time);
	log_append_bytes(&text, entry->key);
	if (pg_cryptohash_init(hash) < 0 || pg_cryptohash_update(hash, text.data, text.len) < 0 ||
		pg_cryptohash_update(hash, entry->data.data, entry->data.len) < 0 ||
		pg_cryptohash_final(hash, digest, sizeof digest) < 0)
		elog(ERROR, "could not compute a digest: %s", pg_cryptohash_error(hash));
	pg_cryptohash_free(hash);
	return cursor_u64le(&result);
}

static const HistoryProgress *
find_progress(const KeptHistory *history)
{
	return history_progress_find(history_progress_list(history->log, GetActiveSnapshot()),
								 history->source);
}

HistoryStart
log_find_start(const KeptHistory *history)
{
	return history_start_at(history, find_progress(history), GetCurrentStatementStartTimestamp());
}

/* ---- queries ---- */

/* Appends a condition that has a column and an operator, and then a constant in parentheses. */
static void
add_condition(StringInfo sql, QueryScope *scope, const char *test, Oid type, Datum value)
{
	Const	   *constant = makeNullConst(type, -1, InvalidOid);

	constant->constvalue = value;
	constant->constisnull = false;
	appendStringInfo(sql, " AND %s (%s)", test, internal_expression(scope, (Node *) constant));
}

static Datum
bytea_of(LakeBytes bytes)
{
	return PointerGetDatum(cstring_to_text_with_len((const char *) bytes.data, bytes.len));
}

/* Likewise for a test that a column has one of some values, which are of type bigint or bytea. */
static void
add_list(StringInfo sql, QueryScope *scope, const char *column, Oid type, Datum *values, int count)
{
	bool		is_number = type == INT8OID;
	ArrayType  *array = construct_array(values, count, type, is_number ? sizeof(int64) : -1,
										is_number, is_number ? TYPALIGN_DOUBLE : TYPALIGN_INT);

	add_condition(sql, scope, psprintf("%s = ANY", column),
				  is_number ? INT8ARRAYOID : BYTEAARRAYOID,
				  PointerGetDatum(array));
}

/* Begins a query for some columns of the rows in a period. */
static StringInfo
begin_query(QueryScope *scope, Oid log, const char *columns, TimestampTz after, TimestampTz until)
{
	StringInfo	sql = makeStringInfo();

	appendStringInfo(sql, "SELECT key, committed_at, xid, data, %s FROM %s s WHERE true", columns,
					 internal_table(scope, log));
	add_condition(sql, scope, "committed_at >", TIMESTAMPTZOID, TimestampTzGetDatum(after));
	if (until < END_TIMESTAMP)
		add_condition(sql, scope, "committed_at <=", TIMESTAMPTZOID, TimestampTzGetDatum(until));
	return sql;
}

/* Runs such a query, whose further columns have these types. */
static void
run_query(QueryScope *scope, Oid log, StringInfo sql, List *types, RowCallback callback, void *arg)
{
	types = list_concat(list_make4_oid(BYTEAOID, TIMESTAMPTZOID, INT8OID, BYTEAOID), types);
	(void) cold_rows_query_lake(mirror_get(log), internal_select(scope, sql->data, types), callback,
								arg);
}

/* Returns a value of type bytea in a row, where a null counts as empty. */
static LakeBytes
bytes_at(const TupleTableSlot *row, int index)
{
	const bytea *value = row->tts_isnull[index] ? NULL : DatumGetByteaPP(row->tts_values[index]);

	if (value == NULL)
		return (LakeBytes) {(const uint8 *) "", 0};
	return (LakeBytes) {(const uint8 *) VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value)};
}

static int64
number_at(const TupleTableSlot *row, int index)
{
	return row->tts_isnull[index] ? 0 : DatumGetInt64(row->tts_values[index]);
}

/* ---- entries ---- */

bool
entry_filter_accepts(const EntryFilter *filter, const LogEntry *entry)
{
	if (entry->time <= filter->after || entry->time > filter->until ||
		filter->selects_events != (entry->key.len == 0))
		return false;
	if ((filter->first_key.len > 0 && value_compare_bytes(entry->key, filter->first_key) < 0) ||
		(filter->last_key.len > 0 && value_compare_bytes(entry->key, filter->last_key) > 0))
		return false;
	return filter->key_count == 0 ||
		bsearch(&entry->key, filter->keys, filter->key_count, sizeof(LakeBytes), log_compare_keys);
}

/* Passes an entry of the heap on to the visitor of the EntryScan arg, if it is wanted. */
static void
filter_entry(const LogEntry *entry, void *arg)
{
	const EntryScan *scan = arg;

	if (entry->source == scan->history->source && entry_filter_accepts(scan->filter, entry))
		scan->visitor->entry(entry, scan->visitor->arg);
}

/* RowCallback: verifies an entry of the lake, and passes it on.  arg is the EntryScan. */
static void
receive_entry(TupleTableSlot *row, void *arg)
{
	const EntryScan *scan = arg;
	MemoryContext caller = MemoryContextSwitchTo(scan->scratch);
	LogEntry	entry = {scan->history->source};

	slot_getallattrs(row);
	entry.key = bytes_at(row, 0);
	entry.time = number_at(row, 1);
	entry.xid = number_at(row, 2);
	entry.data = bytes_at(row, 3);
	entry.command = number_at(row, 4);
	if (entry.data.len == 0 || !IS_VALID_TIMESTAMP(entry.time) ||
		(entry_needs_signature(&entry) && number_at(row, 5) != log_sign(scan->history, &entry)))
		log_throw_corrupt();
	filter_entry(&entry, arg);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(scan->scratch);
}

static void
visit_lake_entries(EntryScan *scan)
{
	const EntryFilter *filter = scan->filter;
	QueryScope	scope = {0};
	StringInfo	sql = begin_query(&scope, scan->history->log, "command, signature", filter->after,
								  filter->until);
	Datum	   *keys = palloc_array(Datum, filter->key_count);

	add_condition(sql, &scope, "source =", INT8OID, Int64GetDatum(scan->history->source));
	if (filter->selects_events)
		appendStringInfoString(sql, " AND key = ''");
	if (filter->first_key.len > 0)
		add_condition(sql, &scope, "key >=", BYTEAOID, bytea_of(filter->first_key));
	if (filter->last_key.len > 0)
		add_condition(sql, &scope, "key <=", BYTEAOID, bytea_of(filter->last_key));
	for (int i = 0; i < filter->key_count; i++)
		keys[i] = bytea_of(filter->keys[i]);
	if (filter->key_count > 0)
		add_list(sql, &scope, "key", BYTEAOID, keys, filter->key_count);
	run_query(&scope, scan->history->log, sql, list_make2_oid(INT8OID, INT8OID), receive_entry,
			  scan);
}

void
log_visit_entries(const KeptHistory *history, const EntryFilter *filter, const LogVisitor *visitor)
{
	EntryScan	scan = {history, filter, visitor};
	LogVisitor	local = {.entry = filter_entry, .arg = &scan};

	scan.scratch = AllocSetContextCreate(CurrentMemoryContext, "history entry",
										 ALLOCSET_DEFAULT_SIZES);
	if (find_progress(history)->moved_until > filter->after)
		visit_lake_entries(&scan);
	heap_log_visit(history->log, GetActiveSnapshot(), filter->after, &local);
	transaction_log_visit(history->log, GetActiveSnapshot()->curcid, &local);
	MemoryContextDelete(scan.scratch);
}

/* ---- summaries ---- */

/* Passes a summary on to the visitor of the SummaryScan arg, if it is wanted. */
static void
filter_summary(const LogSummary *summary, void *arg)
{
	const SummaryScan *scan = arg;
	const SummaryFilter *filter = scan->filter;
	const SummarySource *source = bsearch(&(int64) {summary->source}, scan->sources,
										  scan->source_count, sizeof *source, log_compare_xids);

	if (source == NULL || summary->time <= source->after || summary->time > filter->until)
		return;
	if (filter->role != NULL &&
		value_compare_bytes(summary->role, text_as_bytes(filter->role)) != 0)
		return;
	if (filter->xid_count == 0 ||
		bsearch(&summary->xid, filter->xids, filter->xid_count, sizeof(int64), log_compare_xids))
		scan->visitor->summary(summary, scan->visitor->arg);
}

/* RowCallback: decodes a summary of the lake, and passes it on.  arg is the SummaryScan. */
static void
receive_summary(TupleTableSlot *row, void *arg)
{
	const SummaryScan *scan = arg;
	MemoryContext caller = MemoryContextSwitchTo(scan->scratch);
	LogSummary	summary = {0};
	ByteCursor	data;

	slot_getallattrs(row);
	summary.role = bytes_at(row, 0);
	summary.time = number_at(row, 1);
	summary.xid = number_at(row, 2);
	data = log_cursor(bytes_at(row, 3));
	summary.added = cursor_varint(&data);
	summary.removed = cursor_varint(&data);
	summary.has_version = cursor_u8(&data) != 0;
	summary.details = (LakeBytes) {data.pos, cursor_left(&data)};
	summary.source = -number_at(row, 4);
	summary.first_key = bytes_at(row, 5);
	summary.last_key = bytes_at(row, row->tts_isnull[6] ? 5 : 6);
	if (!IS_VALID_TIMESTAMP(summary.time))
		log_throw_corrupt();
	filter_summary(&summary, arg);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(scan->scratch);
}

static void
visit_lake_summaries(SummaryScan *scan, Oid log, TimestampTz after)
{
	const SummaryFilter *filter = scan->filter;
	QueryScope	scope = {0};
	StringInfo	sql = begin_query(&scope, log, "source, first_key, last_key", after, filter->until);
	Datum	   *values = palloc_array(Datum, Max(scan->source_count, filter->xid_count));

	for (int i = 0; i < scan->source_count; i++)
		values[i] = Int64GetDatum(-scan->sources[i].source);
	add_list(sql, &scope, "source", INT8OID, values, scan->source_count);
	for (int i = 0; i < filter->xid_count; i++)
		values[i] = Int64GetDatum(filter->xids[i]);
	if (filter->xid_count > 0)
		add_list(sql, &scope, "xid", INT8OID, values, filter->xid_count);
	if (filter->role != NULL)
		add_condition(sql, &scope, "key =", BYTEAOID, bytea_of(text_as_bytes(filter->role)));
	run_query(&scope, log, sql, list_make3_oid(INT8OID, BYTEAOID, BYTEAOID), receive_summary, scan);
}

/* Visits the summaries of those histories that use a log. */
static void
visit_log(SummaryScan *scan, Oid log, const List *histories)
{
	const List *rows = history_progress_list(log, GetActiveSnapshot());
	TimestampTz earliest = DT_NOEND;
	bool		needs_lake = false;

	scan->source_count = 0;
	foreach_ptr(const KeptHistory, history, histories)
	{
		const HistoryProgress *progress;
		TimestampTz after;

		if (history->log != log)
			continue;
		progress = history_progress_find(rows, history->source);
		after = history_start_at(history, progress, GetCurrentStatementStartTimestamp()).time;
		after = Max(after, scan->filter->after);
		scan->sources[scan->source_count++] = (SummarySource) {history->source, after};
		earliest = Min(earliest, after);
		needs_lake |= progress->moved_until > after;
	}
	qsort(scan->sources, scan->source_count, sizeof(SummarySource), log_compare_xids);
	if (needs_lake)
		visit_lake_summaries(scan, log, earliest);
	heap_log_visit(log, GetActiveSnapshot(), earliest,
				   &(LogVisitor) {.summary = filter_summary, .arg = scan});
}

void
log_visit_summaries(const List *histories, const SummaryFilter *filter, const LogVisitor *visitor)
{
	SummaryScan scan = {filter, visitor};
	List	   *logs = NIL;

	scan.sources = palloc_array(SummarySource, list_length(histories));
	scan.scratch = AllocSetContextCreate(CurrentMemoryContext, "history summary",
										 ALLOCSET_DEFAULT_SIZES);
	foreach_ptr(const KeptHistory, history, histories)
		logs = list_append_unique_oid(logs, history->log);
	foreach_oid(log, logs)
		visit_log(&scan, log, histories);
	MemoryContextDelete(scan.scratch);
}
