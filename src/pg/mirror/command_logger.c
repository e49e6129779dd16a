/*
 * Logging the changes of a source that fire no row trigger.
 *
 * TRUNCATE and the removal of a partition must not cost a scan.  The mirror already has the rows,
 * except for those that are queued or stale.  So only those are logged, together with the number of
 * the last refresh, and the next refresh tags that version before it replaces it.  The command thus
 * needs no access to the lake, unless it deletes cold rows anyway.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tupdesc_details.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "storage/bufmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/ddl/table/ddl_backfill.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/log/row_logger.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_status.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/stale_rows.h"
#include "pg/util/compat.h"
#include "pg/util/try.h"

/* The logging of all rows that leave or join a source */
typedef struct BulkChange
{
	const Mirror *mirror;
	const KeptHistory *history;
	Oid			relid;
	bool		has_cold_rows;
	int64		bytes;			/* of the leaves */
	RemovedVersion version;
	bool		uses_version;
	CommandId	command;

	/* The state of log_row() */
	EntryKind	kind;
	RowLogger  *logger;			/* NULL before the first row of a query */
	MemoryContext context;
	MemoryContext scratch;
} BulkChange;

/* Returns the definition of a history that is running, or NULL. */
static const KeptHistory *
running_history(const Mirror *mirror)
{
	const KeptHistory *history = kept_history_get(mirror->source);

	return history == NULL || history_is_paused(history) ? NULL : history;
}

/* ---- retained versions ---- */

char *
history_tag_name(int64 refresh)
{
	return psprintf("history_" INT64_FORMAT, refresh);
}

/* Tags a version for the period of a history. */
static void
retain(const Mirror *mirror, const KeptHistory *history, const LakeSnapshot *version,
	   const char *name)
{
	cold_rows_retain_version_for(mirror->target, version, name,
								 history_period_us(history) / 1000 + 1);
}

void
history_retain_version(const Mirror *mirror, const LakeSnapshot *version, int64 refresh)
{
	const KeptHistory *history = running_history(mirror);

	if (history != NULL && version != NULL)
		retain(mirror, history, version, history_tag_name(refresh));
}

/* Tags the latest version for the BulkChange arg, whose command is about to replace it. */
static void
retain_latest(void *arg)
{
	BulkChange *self = arg;
	const LakeSnapshot *latest = lake_relation_open_latest(self->mirror->target)->snapshot;

	self->uses_version = latest != NULL;
	if (latest == NULL)
		return;
	self->version.snapshot_id = latest->id;
	retain(self->mirror, self->history, latest,
		   psprintf("history_cold_" INT64_FORMAT, (int64) latest->id));
}

/* ---- rows ---- */

/* RowCallback: logs a row as an entry of the kind in the BulkChange arg. */
static void
log_row(TupleTableSlot *row, void *arg)
{
	BulkChange *self = arg;
	MemoryContext caller = MemoryContextSwitchTo(self->scratch);

	if (self->logger == NULL)
		self->logger = row_logger_create(self->context, self->history, self->mirror->target,
										 row->tts_tupleDescriptor);
	if (self->kind == ENTRY_ATTACH)
		row_logger_attach(self->logger, row, self->relid, self->command);
	else
		row_logger_add(self->logger, self->kind, row, self->command);
	if (self->kind == ENTRY_REMOVAL && self->uses_version)
		row_logger_add(self->logger, ENTRY_OUTDATED, row, self->command);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->scratch);
}

/* Logs the rows of a query, which has the listed columns of the source. */
static void
log_query(BulkChange *self, EntryKind kind, QueryScope *scope, const char *sql, const List *columns)
{
	Query	   *query = internal_select(scope, sql,
										mirror_column_types(self->mirror->source, columns));

	self->kind = kind;
	self->logger = NULL;
	(void) mirror_run_query(self->mirror, query, log_row, self);
}

/* Logs the table's rows that are stale or queued, and the keys that the version has outdated. */
static void
log_recent_rows(BulkChange *self, QueryScope *scope, const char *stale)
{
	const Mirror *mirror = self->mirror;
	List	   *columns = mirror_columns(mirror->source);
	const char *rows = mirror_rows_sql(scope, self->relid, columns);

	if (stale != NULL)
		log_query(self, ENTRY_REMOVAL, scope, psprintf("%s WHERE %s", rows, stale), columns);
	if (!self->version.all_are_stale)
		log_query(self, ENTRY_REMOVAL, scope,
				  psprintf("SELECT s.* FROM (SELECT DISTINCT %s FROM %s q) q,"
						   " LATERAL (%s WHERE %s AND (%s) IS NOT TRUE OFFSET 0) s",
						   mirror_column_list_sql(mirror_columns(mirror->queue)),
						   mirror_table_sql(scope, mirror->queue), rows,
						   mirror_same_key_sql(scope, mirror), stale != NULL ? stale : "false"),
				  columns);
	if (!self->uses_version)
		return;
	self->kind = ENTRY_OUTDATED;
	self->logger = NULL;
	mirror_queue_visit(mirror->queue, GetActiveSnapshot(), log_row, self);
}

/*
 * Describes the version for a state, and returns a condition for the rows that it lacks, or NULL.
 */
static const char *
choose_version(BulkChange *self, QueryScope *scope, const MirrorState *state)
{
	const Mirror *mirror = self->mirror;
	const char *stale = stale_rows_sql(scope, mirror, state);
	RemovedVersion *version = &self->version;
	bool		is_usable = stale_exact_bounds(mirror, self->relid, &version->bounds) &&
		list_difference(mirror_columns(mirror->source), mirror_columns(mirror->target)) == NIL;

	version->refresh = state->refresh;
	version->snapshot_id = -1;
	version->boundary = state->is_tiered ? state->tiering.boundary : DT_NOBEGIN;
	version->all_are_stale = !is_usable || (stale != NULL && strcmp(stale, "true") == 0);
	foreach_ptr(const StaleRows, rows, state->stale)
	{
		version->all_are_stale |= rows->kind == MIRROR_SHORT_KEYS;
		if (rows->bounds != NULL)
			version->stale_bounds = lappend(version->stale_bounds, rows->bounds);
	}
	while (get_attname(mirror->source, version->column_count + 1, true) != NULL)
		version->column_count++;
	if ((self->has_cold_rows && !is_usable) ||
		(version->all_are_stale && self->bytes > MIRROR_LONG_COPY_BYTES))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("its mirror cannot supply them"));
	self->uses_version = !version->all_are_stale && state->refresh > 0;
	return version->all_are_stale ? "true" : stale;
}

/* lake_try callback: logs the removal of all rows of the BulkChange arg. */
static void
log_removal(void *arg)
{
	BulkChange *self = arg;
	MirrorState state = mirror_state_read(self->mirror->target, GetActiveSnapshot());
	QueryScope	scope = {0};
	const char *stale = choose_version(self, &scope, &state);
	LakeBuffer	event = log_buffer();

	if (self->has_cold_rows)
	{
		SavedIdentity caller;

		(void) mirror_writer_lock(self->mirror->target);
		caller = mirror_writer_become(self->mirror);
		cold_rows_change(self->mirror, retain_latest, self);
		identity_restore(&caller);
	}
	else if (self->uses_version)
		mirror_state_mark_stale(self->mirror->target, MIRROR_KEPT_VERSION, true);
	self->command = GetCurrentCommandId(true);
	buffer_append_byte(&event, ENTRY_VERSION);
	removed_version_append(&event, &self->version);
	if (self->uses_version)
		transaction_log_event(self->history, buffer_bytes(&event));
	log_recent_rows(self, &scope, stale);
}

/* lake_try callback: logs the keys of the BulkChange arg as inserted. */
static void
log_arrival(void *arg)
{
	BulkChange *self = arg;
	List	   *key = mirror_columns(self->mirror->queue);
	QueryScope	scope = {0};

	if (self->bytes > MIRROR_LONG_COPY_BYTES)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("they take more than %d MB", (int) (MIRROR_LONG_COPY_BYTES >> 20)));
	self->command = GetCurrentCommandId(true);
	log_query(self, ENTRY_ATTACH, &scope, mirror_rows_sql(&scope, self->relid, key), key);
}

/* Returns the size of the leaves of a locked table. */
static int64
leaf_bytes(Oid relid)
{
	int64		bytes = 0;

	foreach_oid(table, mirror_source_tables(relid, NoLock))
	{
		Relation	rel = table_open(table, NoLock);

		if (rel->rd_rel->relkind == RELKIND_RELATION)
			bytes += (int64) RelationGetNumberOfBlocks(rel) * BLCKSZ;
		table_close(rel, NoLock);
	}
	return bytes;
}

/*
 * Calls log_removal() or log_arrival() under the latest snapshot and in a command of its own,
 * unless the table is empty.  Logs an obstacle if that fails.
 */
static void
log_bulk_change(BulkChange *self, void (*function) (void *arg), HistoryObstacle obstacle)
{
	MemoryContext caller;
	const ErrorData *error;

	self->history = running_history(self->mirror);
	self->bytes = self->history == NULL ? 0 : leaf_bytes(self->relid);
	if (self->history == NULL || (self->bytes == 0 && !self->has_cold_rows))
		return;
	self->context = AllocSetContextCreate(CurrentMemoryContext, "history", ALLOCSET_DEFAULT_SIZES);
	self->scratch = AllocSetContextCreate(self->context, "history row", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(self->context);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetLatestSnapshot());
	error = lake_try(function, self);
	PopActiveSnapshot();
	if (error != NULL)
	{
		ereport(WARNING,
				errmsg("history of table \"%s\" begins again", get_rel_name(self->mirror->source)),
				errdetail("The rows of \"%s\" cannot be logged: %s.", get_rel_name(self->relid),
						  error->message));
		transaction_log_obstacle(self->mirror->source, obstacle);
	}
	CommandCounterIncrement();
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(self->context);
}

void
history_rows_leave(const Mirror *mirror, Oid relid)
{
	if (get_rel_relkind(relid) == RELKIND_RELATION)
		log_bulk_change(&(BulkChange) {mirror, .relid = relid}, log_removal, OBSTACLE_REMOVAL);
}

void
history_rows_join(const Mirror *mirror, Oid relid)
{
	/* From now on, a revert of both tables uses only the parent's history. */
	if (relid != mirror->source && running_history(mirror) != NULL)
		transaction_log_obstacle(relid, OBSTACLE_PARENT);
	if (get_rel_relkind(relid) == RELKIND_RELATION)
		log_bulk_change(&(BulkChange) {mirror, .relid = relid}, log_arrival, OBSTACLE_ATTACH);
}

/*
 * The trigger of a whole source logs all of its rows, since no bounds can describe a hash
 * partition.  Those of its partitions then follow under the same snapshot, and must do nothing.
 */
void
history_truncate(const Mirror *mirror, Oid relid, bool has_cold_rows)
{
	static struct
	{
		FullTransactionId xid;
		CommandId	command;
		Oid			source;
	}			last_whole;
	CommandId	command = ActiveSnapshotSet() ? GetActiveSnapshot()->curcid : InvalidCommandId;
	bool		is_logged = last_whole.source == mirror->source && last_whole.command == command &&
		FullTransactionIdEquals(last_whole.xid, GetTopFullTransactionId());

	if (relid == mirror->source)
	{
		last_whole.xid = GetTopFullTransactionId();
		last_whole.command = command;
		last_whole.source = command == InvalidCommandId ? InvalidOid : relid;
	}
	else if (is_logged || get_rel_relkind(relid) != RELKIND_RELATION)
		return;
	log_bulk_change(&(BulkChange) {mirror, .relid = relid, .has_cold_rows = has_cold_rows},
					log_removal, OBSTACLE_REMOVAL);
}

/* ---- columns ---- */

/* Appends the value that ADD COLUMN has given all rows without rewriting them, if it has. */
static void
append_missing_value(LakeBuffer *event, Oid source, const char *name)
{
	foreach_oid(relid, mirror_source_tables(source, NoLock))
	{
		Relation	rel = table_open(relid, NoLock);
		AttrNumber	attnum = get_attnum(relid, name);
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
		bool		has_value = column->atthasmissing;

		if (has_value)
			cell_append(event, RelationGetDescr(rel)->constr->missing[attnum - 1].am_value, false,
						column);
		table_close(rel, NoLock);
		if (has_value)
			return;
	}
}

/* Logs the value that a row which was deleted earlier would have got in a new column. */
static void
log_added_column(const KeptHistory *history, const TableChange *change, int index,
				 const Node *statement)
{
	LakeBuffer	event = log_buffer();
	size_t		without_value;

	buffer_append_byte(&event, ENTRY_COLUMN);
	buffer_append_varint(&event, index + 1);
	without_value = event.len;
	if (ddl_backfill_expression(change, index, statement) == NULL)
		buffer_append(&event, null_cell.data, null_cell.len);
	else
		append_missing_value(&event, history->source, change->after.columns[index].key.attribute);
	if (event.len > without_value)
		transaction_log_event(history, buffer_bytes(&event));
}

void
history_follow_columns(const Mirror *mirror, const TableChange *change, const Node *statement,
					   bool converts)
{
	const KeptHistory *history = running_history(mirror);

	for (int i = 0; history != NULL && i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (before->key.attribute == NULL && after->is_stored)
			log_added_column(history, change, i, statement);
		else if (before->key.attribute != NULL && after->key.attribute == NULL)
			mirror_state_mark_stale(mirror->target, MIRROR_KEPT_VERSION, true);
		else if (before->key.attribute != NULL && getBaseType(before->type_oid) == FLOAT4OID)
		{
			/* This is the only widening that changes a cell. */
			converts |= getBaseType(after->type_oid) != FLOAT4OID;
		}
	}
	if (converts && history != NULL)
		transaction_log_obstacle(mirror->source, OBSTACLE_CONVERSION);
	history_follow_table(mirror);
}
