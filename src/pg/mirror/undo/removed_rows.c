/*
 * Reading the rows that TRUNCATE or the removal of a partition has left to a version of the mirror.
 *
 * ../command_logger.c logs such a command.  Its rows are those of the version that lie within
 * the table's bounds and were not stale, except for the keys that have an ENTRY_OUTDATED.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/key_set.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/undo/removed_rows.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"

/* The reading of one ENTRY_VERSION */
typedef struct VersionScan
{
	const SourceHistory *history;
	const LogEntry *event;
	RemovedVersion version;
	int			column_count;	/* that are read */
	const EntryFilter *filter;
	const LogVisitor *visitor;
	MemoryContext scratch;
} VersionScan;

/* The state of removed_rows_count() */
typedef struct RowCount
{
	const LogEntry *event;
	KeySet	   *outdated;
	int64		count;
	int64		free_bytes;		/* of work_mem; negative if the keys exceed it */
} RowCount;

/* About what a KeySet needs beside the bytes of a key */
#define BYTES_PER_KEY 32

/* Returns the snapshot of the mirror that has the rows, or NULL. */
static const LakeSnapshot *
find_snapshot(const VersionScan *scan)
{
	const Mirror *mirror = scan->history->mirror;
	MirrorState state = mirror_state_read(mirror->target, GetActiveSnapshot());
	int64		id = scan->version.snapshot_id;
	const LakeRelation *relation;

	/* Until the next refresh, no tag is needed. */
	if (id == -1 && state.refresh == scan->version.refresh)
	{
		MirrorVersion version = refresh_find_version(mirror, &state);

		return version.match == VERSION_MATCHES ? version.snapshot : NULL;
	}
	relation = cold_rows_open_table(mirror);
	if (id == -1)
	{
		const SnapshotRef *tag = table_find_ref(lake_current_arena(), relation->table,
												history_tag_name(scan->version.refresh));

		if (tag == NULL)
			return NULL;
		id = tag->snapshot_id;
	}
	return table_find_snapshot(lake_current_arena(), relation->table, relation->store, id);
}

/* Returns a condition on the alias s for the rows, or NULL if a column of the bounds is gone. */
static const char *
rows_sql(const VersionScan *scan, QueryScope *scope)
{
	const Mirror *mirror = scan->history->mirror;
	const RemovedVersion *version = &scan->version;
	const char *bounds = version->bounds == NULL ? "true" :
		stale_bounds_sql(scope, mirror, version->bounds);
	const char *stale = version->all_are_stale ? "true" : "false";
	const char *old = "false";

	foreach_ptr(bytea, other, version->stale_bounds)
	{
		const char *term = other == NULL ? NULL : stale_bounds_sql(scope, mirror, other);

		if (term == NULL)
			return NULL;
		stale = psprintf("%s OR (%s)", stale, term);
	}
	if (version->boundary != DT_NOBEGIN && strcmp(stale, "false") != 0)
	{
		Boundary	boundary;

		if (mirror->tiering_column == NULL)
			return NULL;
		boundary = mirror_latest_boundary(mirror);
		old = boundary_sql(&boundary, "<", version->boundary);
	}
	return bounds == NULL ?
		NULL : psprintf("(%s) AND ((%s) IS NOT TRUE OR %s)", bounds, stale, old);
}

/* RowCallback: makes an entry of a row, and visits it if it is wanted.  arg is the VersionScan. */
static void
receive_row(TupleTableSlot *row, void *arg)
{
	const VersionScan *scan = arg;
	const KeptHistory *kept = scan->history->kept;
	MemoryContext caller = MemoryContextSwitchTo(scan->scratch);
	LakeBuffer	key = log_buffer();
	LakeBuffer	data = log_buffer();
	LogEntry	entry = *scan->event;

	slot_getallattrs(row);
	for (int i = 0; i < kept->key_count; i++)
		cell_append(&key, row->tts_values[kept->key[i] - 1], row->tts_isnull[kept->key[i] - 1],
					source_history_key_column(scan->history, i));
	entry.key = buffer_bytes(&key);
	if (entry_filter_accepts(scan->filter, &entry))
	{
		buffer_append_byte(&data, ENTRY_VERSION_ROW);
		buffer_append_varint(&data, scan->version.column_count);
		for (int i = 0; i < scan->column_count; i++)
		{
			if (row->tts_isnull[i])
				continue;
			buffer_append_varint(&data, i + 1);
			cell_append(&data, row->tts_values[i], false, TupleDescAttr(scan->history->desc, i));
		}
		entry.data = buffer_bytes(&data);
		scan->visitor->entry(&entry, scan->visitor->arg);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(scan->scratch);
}

/* Returns a select list for the stored columns that the table had then, or only for its key. */
static const char *
columns_sql(const VersionScan *scan, bool only_key, List **types)
{
	const SourceHistory *history = scan->history;
	StringInfo	sql = makeStringInfo();
	Bitmapset  *key = NULL;

	for (int i = 0; i < history->kept->key_count; i++)
		key = bms_add_member(key, history->kept->key[i] - 1);
	for (int i = 0; i < scan->column_count; i++)
	{
		Form_pg_attribute column = TupleDescAttr(history->desc, i);
		bool		is_read = only_key ? bms_is_member(i, key) : !bms_is_member(i, history->absent);

		appendStringInfo(sql, "%s%s", i > 0 ? ", " : "",
						 is_read ? quote_identifier(NameStr(column->attname)) : "NULL::integer");
		*types = lappend_oid(*types, is_read ? column->atttypid : INT4OID);
	}
	return sql->data;
}

/* Visits the rows of an ENTRY_VERSION.  Returns false if they cannot be found. */
static bool
visit_version(VersionScan *scan, bool only_key)
{
	const Mirror *mirror = scan->history->mirror;
	ByteCursor	cursor = entry_cursor(scan->event);
	QueryScope	scope = {0};
	Node	   *table = (Node *) makeNullConst(get_rel_type_id(mirror->target), -1, InvalidOid);
	const LakeSnapshot *snapshot;
	const char *condition;
	const char *sql;
	List	   *types = NIL;

	scan->version = removed_version_read(&cursor);
	scan->column_count = Min(scan->version.column_count, scan->history->desc->natts);
	snapshot = find_snapshot(scan);
	condition = rows_sql(scan, &scope);
	if (snapshot == NULL || condition == NULL)
		return false;
	sql = psprintf("SELECT %s FROM lake.at(%s, snapshot => '" INT64_FORMAT "') s WHERE %s",
				   columns_sql(scan, only_key, &types), internal_expression(&scope, table),
				   (int64) snapshot->id, condition);
	scan->scratch = AllocSetContextCreate(CurrentMemoryContext, "removed row",
										  ALLOCSET_DEFAULT_SIZES);
	(void) cold_rows_query_lake(mirror, internal_select(&scope, sql, types), receive_row, scan);
	MemoryContextDelete(scan->scratch);
	return true;
}

void
source_history_visit(const SourceHistory *history, const EntryFilter *filter,
					 const LogVisitor *visitor)
{
	log_visit_entries(history->kept, filter, visitor);
	foreach_ptr(const LogEntry, event, history->versions)
	{
		VersionScan scan = {history, event, .filter = filter, .visitor = visitor};

		if (event->time > filter->after && event->time <= filter->until &&
			!visit_version(&scan, false))
			source_history_throw_start(history, (HistoryStart) {event->time, OBSTACLE_REMOVAL});
	}
}

/* Notes an outdated key for the RowCount arg, or counts a row of the version that has another. */
static void
count_row(const LogEntry *entry, void *arg)
{
	RowCount   *self = arg;

	if (entry->xid != self->event->xid || entry->command != self->event->command)
		return;
	if (entry_kind(entry) == ENTRY_OUTDATED)
	{
		self->free_bytes -= entry->key.len + BYTES_PER_KEY;
		if (self->free_bytes >= 0)
			(void) key_set_add(self->outdated, entry->key);
	}
	else if (entry_kind(entry) == ENTRY_VERSION_ROW)
		self->count += key_set_find(self->outdated, entry->key) == KEY_SET_NONE;
}

int64
removed_rows_count(const SourceHistory *history, const LogEntry *event)
{
	RowCount	rows = {event, key_set_create(lake_current_arena()),
	.free_bytes = work_mem * 1024L};
	EntryFilter filter = {event->time - 1, event->time};
	LogVisitor	visitor = {.entry = count_row, .arg = &rows};
	VersionScan scan = {history, event, .filter = &filter, .visitor = &visitor};

	log_visit_entries(history->kept, &filter, &visitor);
	return rows.free_bytes >= 0 && visit_version(&scan, true) ? rows.count : -1;
}
