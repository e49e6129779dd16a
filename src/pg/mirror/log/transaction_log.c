/*
 * The entries that the current transaction adds to histories.
 *
 * They collect in memory, and reach the heap together with the transaction's record.  That is
 * written while the transaction still holds its row locks, so of two transactions that change a
 * row, the second has the later time.
 *
 * A subtransaction that has logged a page of entries writes them as a chunk.  It never writes those
 * of its parent, which a rollback would take with it.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/config/guc.h"
#include "pg/mirror/log/log_clock.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/pending/pending_table.h"
#include "pg/transaction/changed_tables.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* The size at which entries are written.  With most last entries, a chunk still fits a page. */
#define CHUNK_BYTES		7600

/* Where the entries of a subtransaction begin */
typedef struct Mark
{
	int			level;
	size_t		offset;
} Mark;

/* What the transaction has added to one log */
typedef struct OpenLog
{
	Oid			log;
	LakeBuffer	entries;
	bool		has_chunks;
	LAKE_ARRAY(Mark) marks;		/* for the levels that have logged anything */
} OpenLog;

/* In TopTransactionContext */
static List *open_logs = NIL;

/* The clock at the last change.  No row that the transaction has locked has a later time. */
static TimestampTz clock_at_change;

static void
forget_logs(void *arg)
{
	open_logs = NIL;
}

static OpenLog *
open_log(Oid log)
{
	static MemoryContextCallback at_end = {forget_logs};
	MemoryContext caller;
	OpenLog    *open;

	foreach_ptr(OpenLog, other, open_logs)
	{
		if (other->log == log)
			return other;
	}
	caller = MemoryContextSwitchTo(TopTransactionContext);
	open = palloc0(sizeof *open);
	open->log = log;
	open->entries = log_buffer();
	lake_array_init(&open->marks, lake_current_arena());
	open_logs = lappend(open_logs, open);
	if (list_length(open_logs) == 1)
		MemoryContextRegisterResetCallback(TopTransactionContext, &at_end);
	MemoryContextSwitchTo(caller);
	return open;
}

/* Returns the mark of a nesting level if no deeper one has entries, or else NULL. */
static Mark *
mark_of(const OpenLog *open, int level)
{
	Mark	   *last = open->marks.count == 0 ? NULL : &open->marks.items[open->marks.count - 1];

	return last != NULL && last->level == level ? last : NULL;
}

/* Moves the entries from an offset on to the heap. */
static void
write_chunk(OpenLog *open, size_t offset)
{
	if (open->entries.len == offset)
		return;
	open->has_chunks = true;
	heap_log_write_chunk(open->log,
						 (LakeBytes) {open->entries.data + offset, open->entries.len - offset});
	open->entries.len = offset;
}

void
transaction_log_add(Oid log, Oid source, CommandId command, LakeBytes key, LakeBytes data)
{
	LogEntry	entry = {.source = source, .command = command, .key = key, .data = data};
	OpenLog    *open = open_log(log);
	int			level = GetCurrentTransactionNestLevel();

	clock_at_change = log_clock_read();
	if (mark_of(open, level) == NULL)
		lake_array_append(&open->marks, (Mark) {level, open->entries.len});
	heap_log_append(&open->entries, &entry);
	if (open->entries.len - mark_of(open, level)->offset >= CHUNK_BYTES)
		write_chunk(open, mark_of(open, level)->offset);
}

void
transaction_log_event(const KeptHistory *history, LakeBytes data)
{
	if (!history_is_paused(history))
		transaction_log_add(history->log, history->source, GetCurrentCommandId(true),
							(LakeBytes) {0}, data);
}

void
transaction_log_obstacle(Oid source, HistoryObstacle obstacle)
{
	const KeptHistory *history = kept_history_get(source);
	uint8		data[] = {ENTRY_OBSTACLE, obstacle};

	if (history != NULL)
		transaction_log_event(history, (LakeBytes) {data, sizeof data});
}

void
transaction_log_visit(Oid log, CommandId before, const LogVisitor *visitor)
{
	foreach_ptr(const OpenLog, open, open_logs)
	{
		if (open->log == log && open->entries.len > 0)
			heap_log_visit_own(buffer_bytes(&open->entries), before, visitor);
	}
}

/* ---- running statements ---- */

/* The command of the outermost statement that is changing rows */
static CommandId writing_command = InvalidCommandId;

static void
forget_writer(void *arg)
{
	writing_command = InvalidCommandId;
}

void
transaction_log_note_writer(const EState *estate)
{
	static MemoryContextCallback at_end = {forget_writer};

	if (writing_command != InvalidCommandId)
		return;
	writing_command = estate->es_output_cid;
	MemoryContextRegisterResetCallback(estate->es_query_cxt, &at_end);
}

/* COPY and logical replication start no executor, but reach a query only through a trigger. */
bool
transaction_log_may_lag(Snapshot snapshot)
{
	return writing_command < snapshot->curcid ||
		DatumGetInt32(DirectFunctionCall1(pg_trigger_depth, 0)) > 0;
}

/* ---- subtransactions ---- */

/* Applies an event of the subtransaction at a nesting level to a log. */
static void
end_level(OpenLog *open, SubXactEvent event, int level)
{
	Mark	   *mark = mark_of(open, level);
	bool		parent_has_mark;

	if (mark == NULL)
		return;
	parent_has_mark = open->marks.count > 1 && mark[-1].level == level - 1;

	/* A loop of small subtransactions must not fill the parent's memory. */
	if (event == SUBXACT_EVENT_PRE_COMMIT_SUB && parent_has_mark &&
		open->entries.len - mark[-1].offset >= CHUNK_BYTES)
		write_chunk(open, mark->offset);
	else if (event == SUBXACT_EVENT_COMMIT_SUB && !parent_has_mark)
		mark->level--;
	else if (event == SUBXACT_EVENT_COMMIT_SUB)
		open->marks.count--;
	else if (event == SUBXACT_EVENT_ABORT_SUB)
	{
		open->entries.len = mark->offset;
		open->marks.count--;
	}
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id, SubTransactionId parent, void *arg)
{
	foreach_ptr(OpenLog, open, open_logs)
		end_level(open, event, GetCurrentTransactionNestLevel());
}

void
transaction_log_init(void)
{
	RegisterSubXactCallback(end_subtransaction, NULL);
}

/* ---- the record ---- */

/* Returns the nearest table with a history that contains a table, or else that table. */
static Oid
logged_table(Oid relid)
{
	if (!get_rel_relispartition(relid))
		return relid;
	for (Oid table = relid; OidIsValid(table); table = relation_partition_parent(table))
	{
		if (kept_history_get(table) != NULL)
			return table;
	}
	return relid;
}

/*
 * Returns the sorted OIDs of the relations whose rows the transaction has changed, so that a revert
 * can tell whether it covers them all.
 */
static List *
changed_tables(void)
{
	List	   *relids = NIL;
	dlist_iter	iter;

	foreach_oid(relid, changed_tables_list())
		relids = lappend_oid(relids, logged_table(relid));
	dlist_foreach(iter, &pending_tables)
	{
		const PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (table->is_committed && !table->relation->is_replica)
			relids = lappend_oid(relids, table->relation->relid);
	}
	list_sort(relids, list_oid_cmp);
	list_deduplicate_oid(relids);
	return relids;
}

void
transaction_log_finish(int64 lake_time_ms)
{
	TransactionDetails details = {
		.application = application_name != NULL ? application_name : "",
		.message = lake_commit_message,
		.lake_time_ms = lake_time_ms,
		.knows_tables = pgstat_track_counts
	};
	TimestampTz time;
	LakeBuffer	encoded;
	const char *role;

	if (open_logs == NIL)
		return;

	/* One time for both kinds of table keeps a range from dividing them. */
	time = lake_time_ms != 0 ? lake_time_ms * 1000 - USECS_1970_TO_2000 : GetCurrentTimestamp();
	time = log_clock_take(time, clock_at_change);
	role = GetUserNameFromId(GetSessionUserId(), true);
	details.tables = changed_tables();
	encoded = log_buffer();
	transaction_details_append(&encoded, &details);
	foreach_ptr(const OpenLog, open, open_logs)
	{
		if ((open->entries.len > 0 || open->has_chunks) && relation_exists(open->log))
			heap_log_write_record(open->log, time, role != NULL ? role : "", buffer_bytes(&encoded),
								  open->has_chunks, buffer_bytes(&open->entries));
	}
}
