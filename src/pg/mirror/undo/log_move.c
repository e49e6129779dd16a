/*
 * Moving the entries of a log from the heap to the lake, and deleting the expired ones there.
 *
 * One snapshot decides which entries are written and which are removed from the heap, and the lake
 * table commits with the transaction.  So no crash loses or repeats an entry.  The definitions are
 * read after that snapshot was taken, so they are at least as new as the entries.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/executor/modify/inserter.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/undo/log_move.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/spill.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "types/value.h"

/* The worker lets expired entries accumulate for this part of the period, but at most an hour. */
#define EXPIRY_SLACK_DIVISOR 10

/* A running history of the log */
typedef struct Member
{
	int64		source;
	const KeptHistory *history;
	HistoryProgress *progress;
	bool		is_new;			/* has nothing been done for it yet? */
	bool		has_other_owner;	/* than the log? */
	HistoryStart start;			/* no entry up to this time is needed */
} Member;

typedef struct Move
{
	Oid			log;
	int			member_count;
	Member	   *members;		/* sorted */
	bool		expires;		/* are there rows to delete in the lake? */
	Inserter   *inserter;		/* NULL before the first row */
	TupleTableSlot *row;
	MemoryContext context;
	MemoryContext scratch;
} Move;

/* ---- members ---- */

/* Has a member entries in the lake that should be deleted now? */
static bool
has_expired_entries(const Member *member, bool is_automatic)
{
	const HistoryProgress *progress = member->progress;
	int64		slack = 0;

	if (is_automatic && member->start.obstacle == OBSTACLE_PERIOD)
		slack = Min(history_period_us(member->history) / EXPIRY_SLACK_DIVISOR, USECS_PER_HOUR);
	return progress->moved_until > progress->expired_until &&
		member->start.time - slack > progress->expired_until;
}

/* Reads the members of a log, and decides whether rows must be deleted. */
static Move
begin_move(Oid log, bool is_automatic)
{
	const List *histories = kept_history_list(log);
	const List *rows = history_progress_list(log, NULL);
	Move		move = {log, .members = palloc0_array(Member, list_length(histories))};
	int			known = 0;

	foreach_ptr(const KeptHistory, history, histories)
	{
		Member	   *member = &move.members[move.member_count];

		if (history_is_paused(history))
			continue;
		move.member_count++;
		member->source = history->source;
		member->history = history;
		member->progress = history_progress_find(rows, history->source);
		member->is_new = !list_member_ptr(rows, member->progress);
		member->has_other_owner = relation_owner(history->source) != relation_owner(log);
		member->start = history_start_at(history, member->progress, GetCurrentTimestamp());
		move.expires |= member->is_new || has_expired_entries(member, is_automatic);
		known += !member->is_new;
	}
	move.expires |= known < list_length(rows);
	return move;
}

bool
log_move_is_due(Oid log, bool is_automatic)
{
	bool		has_entries;

	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	has_entries = heap_log_has_rows(log, GetActiveSnapshot());
	PopActiveSnapshot();
	return has_entries || begin_move(log, is_automatic).expires;
}

/*
 * Returns the member for which something of a time must be written, or NULL.  The log's owner must
 * not get the values of another role's table, so such an entry becomes an obstacle.
 */
static Member *
member_for(const Move *move, Oid source, TimestampTz time)
{
	Member	   *member = bsearch(&(int64) {source}, move->members, move->member_count,
								 sizeof *member, log_compare_xids);

	if (member == NULL || time <= Max(member->history->start.time, member->progress->expired_until))
		return NULL;
	member->progress->moved_until = Max(member->progress->moved_until, time);
	if (member->has_other_owner)
		history_start_raise(&member->progress->start, time, OBSTACLE_OWNER);
	return member->has_other_owner ? NULL : member;
}

/* ---- expiration ---- */

/*
 * Deletes the rows that precede the start of their history, and those that belong to none.  A log
 * that has been restored from a dump can have rows with the OID of a new member.
 */
static void
expire(Move *move)
{
	StringInfo	kept = makeStringInfo();
	StringInfo	expired = makeStringInfo();
	QueryScope	scope = {0};

	appendStringInfoChar(kept, '0');
	for (Member *member = move->members; member < move->members + move->member_count; member++)
	{
		char	   *sources = psprintf(INT64_FORMAT ", -" INT64_FORMAT, member->source,
									   member->source);
		Const	   *time = makeConst(TIMESTAMPTZOID, -1, InvalidOid, sizeof(TimestampTz),
									 TimestampTzGetDatum(member->start.time), false, true);

		if (!member->is_new)
			appendStringInfo(kept, ", %s", sources);
		if (!member->is_new && has_expired_entries(member, false))
			appendStringInfo(expired, " OR source IN (%s) AND committed_at <= %s", sources,
							 internal_expression(&scope, (Node *) time));
		member->progress->start = member->start;
		member->progress->expired_until = member->start.time;
	}
	(void) internal_run(internal_delete(&scope, move->log,
										psprintf("source NOT IN (%s)%s", kept->data,
												 expired->data)),
						NULL, NULL);
}

/* ---- writing ---- */

/* Opens the lake table, after checking that its columns are those of a log. */
static void
begin_writing(Move *move)
{
	static const Oid types[LOG_COLUMNS] = {
		INT8OID, BYTEAOID, TIMESTAMPTZOID, INT8OID, INT8OID, BYTEAOID, BYTEAOID, BYTEAOID, INT8OID
	};
	MemoryContext caller = MemoryContextSwitchTo(move->context);
	Relation	rel = table_open(move->log, NoLock);
	TupleDesc	desc = CreateTupleDescCopy(RelationGetDescr(rel));

	table_close(rel, NoLock);
	for (int i = 0; i < LOG_COLUMNS; i++)
	{
		if (desc->natts != LOG_COLUMNS || TupleDescAttr(desc, i)->atttypid != types[i])
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("columns of log \"%s\" have been altered", get_rel_name(move->log)),
					errhint("Drop it, and start the histories again with lake.keep_history()."));
	}
	move->row = MakeSingleTupleTableSlot(desc, &TTSOpsVirtual);
	move->inserter = inserter_get(move->log, GetUserId(), GetActiveSnapshot());
	move->inserter->refcount++;
	pending_hold_writer(move->inserter->table, PENDING_INSERT);
	MemoryContextSwitchTo(caller);
}

static void
set_number(TupleTableSlot *row, int column, int64 value)
{
	row->tts_values[column] = Int64GetDatum(value);
	row->tts_isnull[column] = false;
}

static void
set_bytes(TupleTableSlot *row, int column, LakeBytes bytes)
{
	const char *data = bytes.len > 0 ? (const char *) bytes.data : "";

	row->tts_values[column] = PointerGetDatum(cstring_to_text_with_len(data, bytes.len));
	row->tts_isnull[column] = false;
}

/* Returns the slot, with the columns that every row has.  The others are null. */
static TupleTableSlot *
begin_row(Move *move, int64 source, LakeBytes key, TimestampTz time, int64 xid)
{
	if (move->inserter == NULL)
		begin_writing(move);
	ExecClearTuple(move->row);
	memset(move->row->tts_isnull, true, LOG_COLUMNS);
	set_number(move->row, LOG_SOURCE, source);
	set_bytes(move->row, LOG_KEY, key);
	set_number(move->row, LOG_TIME, time);
	set_number(move->row, LOG_XID, xid);
	return move->row;
}

static void
end_row(Move *move, LakeBytes data)
{
	set_bytes(move->row, LOG_DATA, data);
	inserter_append(move->inserter, ExecStoreVirtualTuple(move->row));
	MemoryContextSwitchTo(move->context);
	pending_rows_added(move->inserter->table, 1);
	MemoryContextReset(move->scratch);
}

/* Writes an entry for the Move arg.  An obstacle only raises the start. */
static void
write_entry(const LogEntry *entry, void *arg)
{
	Move	   *move = arg;
	Member	   *member = member_for(move, entry->source, entry->time);
	MemoryContext caller;
	TupleTableSlot *row;

	if (member == NULL)
		return;
	if (entry_kind(entry) == ENTRY_OBSTACLE)
	{
		history_start_raise(&member->progress->start, entry->time, entry->data.data[1]);
		return;
	}
	if (entry_kind(entry) == ENTRY_LOSS)
		member->progress->lost_at = Max(member->progress->lost_at, entry->time);
	caller = MemoryContextSwitchTo(move->scratch);
	row = begin_row(move, entry->source, entry->key, entry->time, entry->xid);
	set_number(row, LOG_COMMAND, entry->command);
	if (entry_needs_signature(entry))
		set_number(row, LOG_SIGNATURE, log_sign(member->history, entry));
	end_row(move, entry->data);
	MemoryContextSwitchTo(caller);
}

/* Writes a summary for the Move arg.  Its source is negated, and its role serves as the key. */
static void
write_summary(const LogSummary *summary, void *arg)
{
	Move	   *move = arg;
	MemoryContext caller;
	TupleTableSlot *row;
	LakeBuffer	data;

	if (member_for(move, summary->source, summary->time) == NULL)
		return;
	caller = MemoryContextSwitchTo(move->scratch);
	row = begin_row(move, -(int64) summary->source, summary->role, summary->time, summary->xid);
	set_bytes(row, LOG_FIRST_KEY, summary->first_key);
	if (value_compare_bytes(summary->first_key, summary->last_key) != 0)
		set_bytes(row, LOG_LAST_KEY, summary->last_key);
	data = log_buffer();
	buffer_append_varint(&data, summary->added);
	buffer_append_varint(&data, summary->removed);
	buffer_append_byte(&data, summary->has_version);
	buffer_append(&data, summary->details.data, summary->details.len);
	end_row(move, buffer_bytes(&data));
	MemoryContextSwitchTo(caller);
}

/* Carries out the Move arg, under the active snapshot and with its MirrorWriter in effect. */
static void
run_move(void *arg)
{
	Move	   *move = arg;
	List	   *rows = NIL;

	if (move->expires)
		expire(move);
	heap_log_visit(move->log, GetActiveSnapshot(), DT_NOBEGIN,
				   &(LogVisitor) {write_entry, write_summary, move});
	if (move->inserter != NULL)
	{
		pending_end_sort(move->inserter->table);
		move->inserter->refcount--;
		ExecDropSingleTupleTableSlot(move->row);
	}
	injection_point("history-move");
	heap_log_clear(move->log, GetActiveSnapshot());
	for (int i = 0; i < move->member_count; i++)
		rows = lappend(rows, move->members[i].progress);
	history_progress_store(move->log, rows);
}

void
log_move(Oid log, bool is_automatic)
{
	const Mirror *table = mirror_writer_lock(log);
	MirrorWriter writer = {.mirror = table, .context = CurrentMemoryContext};
	SavedIdentity caller;
	Move		move;

	if (!history_is_log(log) || table->owner != GetUserId())
		return;
	caller = mirror_writer_become(table);
	PushCopiedSnapshot(GetTransactionSnapshot());
	move = begin_move(log, is_automatic);
	move.context = CurrentMemoryContext;
	move.scratch = AllocSetContextCreate(move.context, "history row", ALLOCSET_DEFAULT_SIZES);
	mirror_writer_run(&writer, run_move, &move);
	PopActiveSnapshot();
	identity_restore(&caller);
}
