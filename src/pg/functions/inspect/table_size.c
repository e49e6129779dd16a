/*
 * lake.table_size(), the counterpart of pg_table_size() for lake tables, and the rows
 * of the view lake.table_list.
 *
 * That view is used to find out what is wrong, so no table may make it fail or hang.
 *
 * Invariants:
 *
 * 1. Each table is read in a subtransaction that is rolled back, and without a pin.  No
 * locks or metadata accumulate, and the transaction's later queries are not affected.
 *
 * 2. Every error but a cancel becomes the column "error" of the table's row.
 *
 * 3. A table's lock is not waited for, and other waits are short.  After MAX_TIMEOUTS
 * consecutive ones have been in vain, the server's remaining tables are skipped.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_foreign_table.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/bytes_map.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "pg/functions/arguments.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/lookahead.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_table_format);
PG_FUNCTION_INFO_V1(lakefdw_table_size);
PG_FUNCTION_INFO_V1(lakefdw_table_summary);

#define LOCK_TIMEOUT "200ms"
#define SILENCE_LIMIT_MS 3000
#define MAX_TIMEOUTS 3

/* Adds up the data files of the relation's snapshot and their delete files. */
static int64
sum_file_sizes(const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	const ScanPlan *plan = table_plan(arena, relation->table, relation->store,
									  relation->snapshot, NULL);
	int64		size = plan->bytes_planned;
	BytesMap	seen;

	bytes_map_init(&seen, arena);
	for (int i = 0; i < plan->task_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < plan->tasks[i].delete_count; j++)
		{
			const DeleteFile *file = plan->tasks[i].deletes[j];
			LakeBytes	path = {(const uint8 *) file->path, strlen(file->path)};

			if (file->kind == DELETE_VECTOR)
				size += file->content_size;
			else if (bytes_map_find(&seen, path) == NULL)
			{
				bytes_map_add(&seen, path, unconstify(DeleteFile *, file));
				size += file->size;
			}
		}
	}
	return size;
}

/* Returns table_totals() for the relation's version, with a total_size that is known. */
static LakeSnapshot
find_totals(const LakeRelation *relation)
{
	LakeSnapshot totals = {0};

	if (relation->snapshot == NULL)
		return totals;
	totals = table_totals(lake_current_arena(), relation->table, relation->store,
						  relation->snapshot);
	if (totals.total_size <= 0)
		totals.total_size = sum_file_sizes(relation);
	return totals;
}

Datum
lakefdw_table_size(PG_FUNCTION_ARGS)
{
	const LakeOpen how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	Oid			relid = inspect_check_table(fcinfo, INSPECT_ANY_COLUMN);

	PG_RETURN_INT64(find_totals(lake_relation_open(relid, &how)).total_size);
}

/* ---- lake.table_list ---- */

enum
{
	SUMMARY_ROWS,
	SUMMARY_SIZE,
	SUMMARY_PARTITIONING,
	SUMMARY_LAST_COMMIT,
	SUMMARY_SNAPSHOT_ID,
	SUMMARY_ERROR,
	SUMMARY_COLUMNS
};

/* What one scan of the view keeps between its rows */
typedef struct ListState
{
	List	   *timeouts;		/* a server's OID for each consecutive one */
	List	   *schemas;		/* in which a remote table has been read */
	List	   *expanded;		/* those whose tables were added to unread */
	List	   *unread;			/* OIDs of tables that may follow */
} ListState;

typedef struct TableSummary
{
	FunctionCallInfo fcinfo;
	ListState  *state;
	Oid			relid;
	Oid			server;			/* set once the table is being opened */
	bool		is_remote;		/* set once it has been */
	const char *format;			/* likewise */
	Datum		values[SUMMARY_COLUMNS];
	bool		nulls[SUMMARY_COLUMNS];
} TableSummary;

/* Returns the current partition spec as the option partition_by has it, in UTF-8. */
static const char *
describe_partitioning(const LakeTable *table)
{
	const LakePartitionSpec *spec = table->format != &iceberg_format ? table->specs :
		iceberg_find_spec(table, iceberg_table(table)->default_spec_id);
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; spec != NULL && i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		const LakeTransform *transform = &field->transform;
		const char *path = lake_schema_path(lake_current_arena(), table->schema, field->source_id);
		const char *column = path != NULL ? path : field->name;

		if (transform->kind == TRANSFORM_VOID)
			continue;
		appendStringInfoString(&text, text.len == 0 ? "" : ", ");
		if (transform->kind == TRANSFORM_IDENTITY)
			appendStringInfoString(&text, column);
		else if (transform->kind == TRANSFORM_BUCKET || transform->kind == TRANSFORM_TRUNCATE)
			appendStringInfo(&text, "%s(%d, %s)",
							 transform->kind == TRANSFORM_BUCKET ? "bucket" : "truncate",
							 transform->parameter, column);
		else
			appendStringInfo(&text, "%s(%s)", transform->text, column);
	}
	return text.data;
}

/* Locks the table, unless that would mean waiting. */
static void
lock_promptly(TableSummary *summary)
{
	Oid			relid = summary->relid;
	Oid			server;
	int			timeouts = 0;
	ListCell   *cell;

	if (!ConditionalLockRelationOid(relid, AccessShareLock))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("table is locked by another transaction"));
	server = GetForeignServerIdByRelId(inspect_check_table(summary->fcinfo, INSPECT_ANY_COLUMN));
	foreach(cell, summary->state->timeouts)
		timeouts += lfirst_oid(cell) == server;
	if (timeouts >= MAX_TIMEOUTS)
		ereport(ERROR,
				errcode(ERRCODE_CONNECTION_FAILURE),
				errmsg("skipped because server \"%s\" was unavailable for other tables",
					   GetForeignServer(server)->servername));
	summary->server = server;
	(void) set_config_option("lock_timeout", LOCK_TIMEOUT, PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_LOCAL, true, 0, false);
}

/* lake_try callback: raises the error that SELECT * would get for the columns of a LakeRelation. */
static void
check_columns(void *arg)
{
	LakeRelation relation = *(const LakeRelation *) arg;

	lake_relation_bind_columns(&relation, false);
	binding_require_all(&relation);
}

/* Shows that error beside the totals.  Mirrors and plain files follow other rules. */
static void
summarize_columns(TableSummary *summary, const LakeRelation *relation)
{
	const ErrorData *error = relation->is_replica || relation->table->format->commit_build == NULL ?
		NULL : lake_try(check_columns, unconstify(LakeRelation *, relation));

	summary->nulls[SUMMARY_ERROR] = error == NULL;
	if (error != NULL)
		summary->values[SUMMARY_ERROR] = CStringGetTextDatum(error_text(error));
}

/* Fills in the TableSummary of a locked table. */
static void
read_summary(void *arg)
{
	static const LakeOpen newest = {.without_columns = true};
	TableSummary *summary = arg;
	const LakeRelation *relation = lake_relation_open(summary->relid, &newest);
	const LakeSnapshot *snapshot = relation->snapshot;
	const LakeSnapshot totals = find_totals(relation);
	const char *partitioning = describe_partitioning(relation->table);
	TimestampTz time = 0;

	summary->nulls[SUMMARY_ROWS] = totals.total_records < 0;
	summary->values[SUMMARY_ROWS] = Int64GetDatum(Max(Max(totals.total_records, 0) -
													  Max(totals.total_position_deletes, 0), 0));
	summary->values[SUMMARY_SIZE] = Int64GetDatum(totals.total_size);
	summary->nulls[SUMMARY_PARTITIONING] = partitioning[0] == '\0';
	summary->values[SUMMARY_PARTITIONING] = inspect_text(partitioning);
	summary->nulls[SUMMARY_LAST_COMMIT] = snapshot == NULL ||
		!inspect_to_time(snapshot->timestamp_ms, &time);
	summary->values[SUMMARY_LAST_COMMIT] = TimestampTzGetDatum(time);
	summary->nulls[SUMMARY_SNAPSHOT_ID] = snapshot == NULL;
	summary->values[SUMMARY_SNAPSHOT_ID] = Int64GetDatum(totals.id);
	summarize_columns(summary, relation);
	summary->is_remote = relation->access[0] != '\0';
	summary->format = relation->table->format->name;
}

/* ExpectedTable.read */
static void
read_ahead(LakeRelation *relation, void *arg)
{
	ListState  *state = arg;

	(void) find_totals(relation);
	state->unread = list_delete_oid(state->unread, relation->relid);
}

/* lake_try callback: fills in a TableSummary, and meanwhile reads tables that may follow. */
static void
summarize(void *arg)
{
	TableSummary *summary = arg;
	ListState  *state = summary->state;
	ExpectedTable table = {summary->relid, InvalidOid, read_ahead, state};
	List	   *tables = expected_tables_add(NIL, table);
	const List *others = list_member_oid(state->unread, table.relid) ? state->unread : NIL;

	lock_promptly(summary);
	for (int i = 0; i < Min(list_length(others), LOOKAHEAD_TABLES); i++)
	{
		table.relid = list_nth_oid(others, i);
		if (ConditionalLockRelationOid(table.relid, AccessShareLock) &&
			is_lake_foreign_table(table.relid))
			tables = expected_tables_add(tables, table);
	}
	lake_relations_expect(tables, read_summary, summary);
}

/*
 * We cannot know which rows the query wants.  After two remote tables of a schema, we expect
 * the rest of it, so that a query for one table reads no other.
 */
static void
note_remote_table(ListState *state, Oid relid)
{
	Oid			schema = get_rel_namespace(relid);
	SysScanDesc scan;
	HeapTuple	tuple;

	if (!list_member_oid(state->schemas, schema))
	{
		state->schemas = lappend_oid(state->schemas, schema);
		return;
	}
	if (list_member_oid(state->expanded, schema))
		return;
	state->expanded = lappend_oid(state->expanded, schema);
	scan = system_scan_all(ForeignTableRelationId, NULL);
	while ((tuple = system_next(scan)) != NULL)
	{
		Oid			other = ((Form_pg_foreign_table) GETSTRUCT(tuple))->ftrelid;

		if (get_rel_namespace(other) == schema && is_lake_foreign_table(other) &&
			relation_is_readable(other, InvalidOid))
			state->unread = lappend_oid(state->unread, other);
	}
}

/* Updates the state after an attempt to read a table. */
static void
note_attempt(const TableSummary *summary, const ErrorData *error)
{
	MemoryContext caller = MemoryContextSwitchTo(summary->fcinfo->flinfo->fn_mcxt);
	ListState  *state = summary->state;

	if (error != NULL && (error->sqlerrcode == ERRCODE_CONNECTION_FAILURE ||
						  error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE))
		state->timeouts = lappend_oid(state->timeouts, summary->server);
	else
	{
		while (list_member_oid(state->timeouts, summary->server))
			state->timeouts = list_delete_oid(state->timeouts, summary->server);
	}
	if (summary->is_remote)
		note_remote_table(state, summary->relid);
	state->unread = list_delete_oid(state->unread, summary->relid);
	MemoryContextSwitchTo(caller);
}

/* Reads the table that is the call's argument. */
static TableSummary
try_summarizing(FunctionCallInfo fcinfo)
{
	FmgrInfo   *function = fcinfo->flinfo;
	TableSummary summary = {.fcinfo = fcinfo, .relid = PG_GETARG_OID(0)};
	int			outer_limit = lake_silence_limit_ms;
	ErrorData  *error;

	if (function->fn_extra == NULL)
		function->fn_extra = MemoryContextAllocZero(function->fn_mcxt, sizeof(ListState));
	summary.state = function->fn_extra;
	lake_silence_limit_ms = SILENCE_LIMIT_MS;
	PG_TRY();
	{
		error = lake_try_and_undo(summarize, &summary);
	}
	PG_FINALLY();
	{
		lake_silence_limit_ms = outer_limit;
	}
	PG_END_TRY();
	if (OidIsValid(summary.server))
		note_attempt(&summary, error);
	if (error != NULL)
	{
		if (ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_OPERATOR_INTERVENTION)
			ReThrowError(error);
		for (int i = 0; i < SUMMARY_COLUMNS; i++)
			summary.nulls[i] = i != SUMMARY_ERROR;
		summary.values[SUMMARY_ERROR] = CStringGetTextDatum(error_text(error));
	}
	return summary;
}

Datum
lakefdw_table_summary(PG_FUNCTION_ARGS)
{
	TableSummary summary = try_summarizing(fcinfo);

	return inspect_row(fcinfo, summary.values, summary.nulls);
}

Datum
lakefdw_table_format(PG_FUNCTION_ARGS)
{
	TableSummary summary = try_summarizing(fcinfo);

	if (summary.format == NULL)
		PG_RETURN_NULL();
	return inspect_text(summary.format);
}
