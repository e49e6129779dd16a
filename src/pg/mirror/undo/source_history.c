/*
 * The history of one ordinary table, opened for a role that may read it.
 *
 * A past state is the current one with the later entries undone.  That is right only if the
 * snapshot sees the entries of exactly those changes that it sees in the table.  This file refuses
 * the cases in which it does not.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/mirror/history_setup.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/mirror/undo/source_history.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "types/value.h"

/* The state of source_history_begin() */
typedef struct EventReader
{
	SourceHistory *history;
	HistoryStart start;
	List	   *events;			/* LogEntries other than obstacles */
	MemoryContext context;
} EventReader;

/* ---- opening ---- */

bool
source_history_may_read(Oid relid)
{
	return relation_exists(relid) && privilege_is_owner(relid, GetUserId()) &&
		check_enable_rls(relid, InvalidOid, true) != RLS_ENABLED;
}

void
source_history_check_privilege(Oid relid)
{
	if (!source_history_may_read(relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for the history of table %s", get_rel_name(relid)),
				errdetail("Only a role that has the owner's privileges, and is not subject to the table's policies, can use it."));
}

const KeptHistory *
source_history_if_running(Oid relid)
{
	const Mirror *mirror = mirror_of_source(relid);
	const KeptHistory *history = mirror == NULL ? NULL : kept_history_get(relid);

	return history != NULL && history_restart_reason(mirror, history) == OBSTACLE_NONE ?
		history : NULL;
}

/* Raises 55000 for a history that is not running. */
[[noreturn]] static void
throw_stopped(const SourceHistory *history)
{
	HistoryObstacle reason = history->mirror == NULL ? OBSTACLE_NONE :
		history_restart_reason(history->mirror, history->kept);

	if (reason == 0 && history->kept == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" has no history", history->name));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("history of table \"%s\" must begin again", history->name),
			errdetail_internal("%s", obstacle_describe(reason != 0 ? reason : OBSTACLE_KEY)),
			errhint("It does so with the next refresh if it can, or when you call lake.keep_history()."));
}

/* Notes the columns that are not stored, and prepares to compute the virtual ones. */
static void
describe_columns(SourceHistory *history)
{
	Relation	rel = table_open(history->relid, NoLock);

	history->desc = CreateTupleDescCopyConstr(RelationGetDescr(rel));
	history->slot = MakeSingleTupleTableSlot(history->desc, &TTSOpsVirtual);
	for (int i = 0; i < history->desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(history->desc, i);

		if (column->attisdropped || compat_is_virtual_generated(column))
			history->absent = bms_add_member(history->absent, i);
		if (column->attisdropped || !compat_is_virtual_generated(column))
			continue;
		if (history->virtual_values == NULL)
		{
			history->virtual_values = palloc0_array(ExprState *, history->desc->natts);
			history->context = CreateStandaloneExprContext();
			history->context->ecxt_scantuple = history->slot;
		}
		history->virtual_values[i] =
			ExecInitExpr(expression_planner((Expr *) build_column_default(rel, i + 1)), NULL);
	}
	table_close(rel, NoLock);
}

SourceHistory *
source_history_open(Oid relid)
{
	SourceHistory *history = palloc0(sizeof *history);
	const Mirror *seen = mirror_of_source(relid);

	extension_check_version();
	source_history_check_privilege(relid);
	if (seen != NULL)
		LockRelationOid(seen->target, AccessShareLock);
	LockRelationOid(relid, AccessShareLock);
	source_history_check_privilege(relid);
	history->relid = relid;
	history->name = get_rel_name(relid);
	history->mirror = mirror_of_source(relid);
	if (history->mirror != NULL)
		history->mirror = mirror_of_target(history->mirror->target);
	history->kept = kept_history_get(relid);
	if (history->mirror == NULL || history->kept == NULL ||
		!history_fits(history->kept, history->mirror))
		throw_stopped(history);
	LockRelationOid(history->kept->log, AccessShareLock);
	describe_columns(history);
	return history;
}

/* ---- events ---- */

void
source_history_throw_start(const SourceHistory *history, HistoryStart start)
{
	if (start.time == DT_NOEND)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("history of table \"%s\" begins when this transaction commits",
					   history->name),
				errdetail_internal("%s", obstacle_describe(start.obstacle)));
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_OBJECT),
			errmsg("history of table \"%s\" goes back only to %s", history->name,
				   timestamptz_to_str(start.time)),
			errdetail_internal("%s", obstacle_describe(start.obstacle)));
}

/* Raises an error if the active snapshot sees changes of the table, but not their entries. */
static void
check_snapshot(const SourceHistory *history)
{
	const Mirror *mirror = history->mirror;
	MirrorState state = mirror_state_read(mirror->target, GetActiveSnapshot());

	if (state.changes != mirror_state_read(mirror->target, NULL).changes)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent TRUNCATE or DDL on table \"%s\"",
					   history->name));
	if (transaction_log_may_lag(GetActiveSnapshot()) && mirror_queue_lags(mirror))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot use the history of table \"%s\" within a statement that has changed it",
					   history->name));
	if (mirror_has_cold_rows(mirror) &&
		refresh_find_version(mirror, &state).match != VERSION_MATCHES)
		source_history_throw_start(history,
								   (HistoryStart) {GetCurrentTimestamp(), OBSTACLE_OTHER_ENGINE});
}

/* Copies an event for the EventReader arg, or raises its start to an obstacle. */
static void
collect_event(const LogEntry *entry, void *arg)
{
	EventReader *reader = arg;
	MemoryContext caller = MemoryContextSwitchTo(reader->context);
	ByteCursor	cursor = entry_cursor(entry);
	LogEntry	copy = *entry;

	copy.data = bytes_copy(lake_current_arena(), entry->data);
	if (entry_kind(entry) == ENTRY_OBSTACLE)
		history_start_raise(&reader->start, entry->time, cursor_u8(&cursor));
	else
		reader->events = lappend_copy(reader->events, copy);
	MemoryContextSwitchTo(caller);
}

/* list_sort comparator: orders LogEntries, newest first. */
static int
compare_events(const ListCell *a, const ListCell *b)
{
	const LogEntry *first = lfirst(a);
	const LogEntry *second = lfirst(b);

	if (first->time != second->time)
		return first->time > second->time ? -1 : 1;
	return (first->command < second->command) - (first->command > second->command);
}

void
source_history_begin(SourceHistory *history, TimestampTz after)
{
	EventReader reader = {history, log_find_start(history->kept), NIL, CurrentMemoryContext};
	EntryFilter filter = {Max(after, reader.start.time), DT_NOEND, .selects_events = true};

	audit_access(history->relid, ACL_SELECT);
	check_snapshot(history);
	log_visit_entries(history->kept, &filter, &(LogVisitor) {collect_event, NULL, &reader});
	history->after = after == DT_NOBEGIN ? reader.start.time : after;
	if (history->after < reader.start.time || reader.start.time == DT_NOEND)
		source_history_throw_start(history, reader.start);
	history->fills = palloc0_array(LakeBytes, history->desc->natts);
	history->versions = history->reverts = NIL;
	list_sort(reader.events, compare_events);
	foreach_ptr(LogEntry, event, reader.events)
	{
		ByteCursor	cursor = entry_cursor(event);

		if (event->time <= history->after)
			break;
		if (entry_kind(event) == ENTRY_COLUMN)
			cell_read_columns(&cursor, history->fills, history->desc->natts);
		else if (entry_kind(event) == ENTRY_VERSION)
			history->versions = lappend(history->versions, event);
		else if (entry_kind(event) == ENTRY_REVERT)
			history->reverts = lappend(history->reverts, event);
	}
}

/* ---- rows ---- */

void
source_history_cells(const SourceHistory *history, const Datum *values, const bool *nulls,
					 LakeBytes *cells)
{
	LakeBuffer	bytes = log_buffer();
	ByteCursor	cursor;

	for (int i = 0; i < history->desc->natts; i++)
		cell_append(&bytes, values[i], nulls[i] || bms_is_member(i, history->absent),
					TupleDescAttr(history->desc, i));
	cursor = log_cursor(buffer_bytes(&bytes));
	for (int i = 0; i < history->desc->natts; i++)
		cells[i] = cell_read(&cursor);
}

TupleTableSlot *
source_history_row(SourceHistory *history, const LakeBytes *cells)
{
	TupleTableSlot *slot = ExecClearTuple(history->slot);

	for (int i = 0; i < history->desc->natts; i++)
	{
		slot->tts_isnull[i] = cells[i].len == 0 || bms_is_member(i, history->absent);
		if (!slot->tts_isnull[i])
			slot->tts_values[i] = cell_value(cells[i], TupleDescAttr(history->desc, i),
											 &slot->tts_isnull[i]);
	}
	ExecStoreVirtualTuple(slot);
	for (int i = 0; history->virtual_values != NULL && i < history->desc->natts; i++)
	{
		if (history->virtual_values[i] != NULL)
			slot->tts_values[i] = ExecEvalExpr(history->virtual_values[i], history->context,
											   &slot->tts_isnull[i]);
	}
	return slot;
}

NullableDatum
source_history_value(SourceHistory *history, const LakeBytes *cells)
{
	const TupleTableSlot *slot = cells == NULL ? NULL : source_history_row(history, cells);
	NullableDatum result = {.isnull = slot == NULL};

	if (slot != NULL)
		result.value = HeapTupleGetDatum(heap_form_tuple(history->desc, slot->tts_values,
														 slot->tts_isnull));
	return result;
}

LakeBytes *
source_history_copy(const SourceHistory *history, const LakeBytes *cells)
{
	int			count = history->desc->natts;
	Size		size = count * sizeof *cells;
	LakeBytes  *copy;
	uint8	   *next;

	if (cells == NULL)
		return NULL;
	for (int i = 0; i < count; i++)
		size += cells[i].len;
	copy = palloc(size);
	next = (uint8 *) &copy[count];
	for (int i = 0; i < count; i++)
	{
		copy[i] = (LakeBytes) {next, cells[i].len};
		if (cells[i].len > 0)
			memcpy(next, cells[i].data, cells[i].len);
		next += cells[i].len;
	}
	return copy;
}

bool
source_history_equal(const SourceHistory *history, const LakeBytes *a, const LakeBytes *b)
{
	for (int i = 0; i < history->desc->natts; i++)
	{
		if (value_compare_bytes(a[i], b[i]) != 0 && !bms_is_member(i, history->absent))
			return false;
	}
	return true;
}

char *
source_history_columns_sql(const SourceHistory *history, const char *alias, List **types)
{
	StringInfo	sql = makeStringInfo();

	*types = NIL;
	for (int i = 0; i < history->desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(history->desc, i);

		appendStringInfoString(sql, i > 0 ? ", " : "");
		if (column->attisdropped)
			appendStringInfoString(sql, "NULL::integer");
		else
			appendStringInfo(sql, "%s.%s", alias, quote_identifier(NameStr(column->attname)));
		*types = lappend_oid(*types, column->attisdropped ? INT4OID : column->atttypid);
	}
	return sql->data;
}
