/*
 * The tables that store the maintenance schedule and log.
 *
 * The schedule is a table because it has to outlive the worker, and because a
 * run that was killed must be recognized after a restart.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/table.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/maintenance/maintenance_records.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"

#define MAX_LOG_ENTRIES	"10000"
#define MAX_PARAMETERS	10

/* Attribute numbers in lake.maintenance_schedule */
#define SCHEDULE_RELID		1
#define SCHEDULE_FAILURES	4

/* The advisory locks of SQL functions have 1 or 2 in this field. */
#define RECORDS_LOCK_SPACE 0x4c52

#define TARGETS \
	"(SELECT c.oid, t.ftserver, c.relowner, c.oid::regclass::text" \
	" FROM pg_foreign_table t JOIN pg_class c ON c.oid = t.ftrelid WHERE c.relpersistence <> 't'" \
	" UNION ALL SELECT 0, oid, srvowner, quote_ident(srvname) FROM pg_foreign_server)" \
	" t (relid, server, owner, name)"

/* A change of one of our tables.  The queries are optional and share the parameters. */
typedef struct RecordStatement
{
	const char *table;
	const char *obsolete;		/* returns the ctids of the rows to delete */
	const char *new_row;		/* returns the row to insert */
	const char *query;			/* returns the targets */
	int			count;
	Oid			types[MAX_PARAMETERS];
	Datum		values[MAX_PARAMETERS];
	MemoryContext context;		/* for targets */
	List	   *targets;
} RecordStatement;

static void
add_parameter(RecordStatement *statement, Oid type, Datum value)
{
	Assert(statement->count < MAX_PARAMETERS);
	statement->types[statement->count] = type;
	statement->values[statement->count++] = value;
}

/* Converts a row of the query in maintenance_targets(). */
static MaintenanceTarget *
make_target(HeapTuple tuple, TupleDesc desc)
{
	MaintenanceTarget *target = palloc0(sizeof *target);
	Datum		values[9];
	bool		nulls[lengthof(values)];

	heap_deform_tuple(tuple, desc, values, nulls);
	target->relid = DatumGetObjectId(values[0]);
	target->server = DatumGetObjectId(values[1]);
	target->owner = DatumGetObjectId(values[2]);
	target->name = TextDatumGetCString(values[3]);
	target->cleanup_at = DT_NOEND;
	if (nulls[4])
		return target;
	target->version = DatumGetInt64(values[4]);
	target->failures = DatumGetInt32(values[5]);
	target->poll_at = DatumGetTimestampTz(values[6]);
	target->review_at = DatumGetTimestampTz(values[7]);
	target->cleanup_at = DatumGetTimestampTz(values[8]);
	return target;
}

/* Runs a query, or none if it is NULL, and returns the number of rows in SPI_tuptable. */
static uint64
run_query(RecordStatement *statement, const char *sql)
{
	if (sql == NULL)
		return 0;
	if (SPI_execute_with_args(sql, statement->count, statement->types,
							  statement->values, NULL, false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not access table \"lake.%s\"", statement->table);
	return SPI_processed;
}

/*
 * Step that executes a RecordStatement.  INSERT and DELETE commands would be
 * published; see extension_table_insert().
 */
static void
execute(void *arg)
{
	RecordStatement *statement = arg;
	Relation	rel = extension_table_open(statement->table, RowExclusiveLock);
	LOCKTAG		tag;
	bool		is_null;

	/* Writers take turns.  A lock on the table would wait for autovacuum. */
	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, RelationGetRelid(rel), 0, RECORDS_LOCK_SPACE);
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	PushActiveSnapshot(GetTransactionSnapshot());
	SPI_connect();
	for (uint64 i = run_query(statement, statement->obsolete); i > 0; i--)
		extension_table_delete(rel,
							   (ItemPointer) DatumGetPointer(SPI_getbinval(SPI_tuptable->vals[i - 1],
																		   SPI_tuptable->tupdesc, 1, &is_null)));
	if (run_query(statement, statement->new_row) > 0)
		extension_table_insert(rel, SPI_tuptable->vals[0], 0);
	for (uint64 i = 0, count = run_query(statement, statement->query); i < count; i++)
	{
		MemoryContext caller = MemoryContextSwitchTo(statement->context);
		MaintenanceTarget *target = make_target(SPI_tuptable->vals[i], SPI_tuptable->tupdesc);

		if (is_lake_server(target->server))
			statement->targets = lappend(statement->targets, target);
		MemoryContextSwitchTo(caller);
	}
	SPI_finish();
	PopActiveSnapshot();
	table_close(rel, NoLock);
}

List *
maintenance_targets(void)
{
	RecordStatement statement = {
		"maintenance_schedule",
		.obsolete = "SELECT ctid FROM lake.maintenance_schedule s WHERE NOT EXISTS"
		"  (SELECT FROM " TARGETS " WHERE t.relid = s.relid AND t.server = s.server)",
		.query = "SELECT t.*, version, failures, poll_at, review_at, cleanup_at "
		"FROM " TARGETS " LEFT JOIN lake.maintenance_schedule USING (relid, server) "
		"ORDER BY t.relid = 0, t.relid, t.server",
		.context = CurrentMemoryContext
	};

	maintenance_internal_step(execute, &statement);
	return statement.targets;
}

bool
maintenance_has_failed(Oid relid)
{
	Relation	rel = extension_table_open("maintenance_schedule", AccessShareLock);
	bool		has_failed = false;
	bool		is_null;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, SCHEDULE_RELID, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, get_relname_relid("maintenance_schedule_pkey",
													 RelationGetNamespace(rel)),
							  true, NULL, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
		has_failed |= DatumGetInt32(heap_getattr(tuple, SCHEDULE_FAILURES, RelationGetDescr(rel),
												 &is_null)) > 0;
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return has_failed;
}

void
maintenance_save_schedule(const MaintenanceTarget *target)
{
	RecordStatement statement = {
		"maintenance_schedule",
		.obsolete = "SELECT ctid FROM lake.maintenance_schedule WHERE relid = $1 AND server = $2",
		.new_row = "SELECT $1, $2, $3, $4, $5, $6, $7"
	};

	add_parameter(&statement, OIDOID, ObjectIdGetDatum(target->relid));
	add_parameter(&statement, OIDOID, ObjectIdGetDatum(target->server));
	add_parameter(&statement, INT8OID, Int64GetDatum(target->version));
	add_parameter(&statement, INT4OID, Int32GetDatum(target->failures));
	add_parameter(&statement, TIMESTAMPTZOID, TimestampTzGetDatum(target->poll_at));
	add_parameter(&statement, TIMESTAMPTZOID, TimestampTzGetDatum(target->review_at));
	add_parameter(&statement, TIMESTAMPTZOID, TimestampTzGetDatum(target->cleanup_at));
	maintenance_internal_step(execute, &statement);
}

void
maintenance_log(const MaintenanceEntry *entry)
{
	RecordStatement statement = {
		"maintenance_runs",
		.obsolete = "SELECT ctid FROM lake.maintenance_runs"
		"  WHERE id <= (SELECT last_value + 1 - " MAX_LOG_ENTRIES " FROM lake.maintenance_runs_id_seq)",
		.new_row = "SELECT nextval('lake.maintenance_runs_id_seq'), $1, clock_timestamp() - $1,"
		"  nullif($2, 0), $3, $4, $5, $6, $7, $8, nullif($9, ''), nullif(left($10, 2000), '')"
	};
	const ErrorData *error = entry->error;
	const char *status = "done";
	const char *sqlstate = "";
	const char *message = entry->message != NULL ? entry->message : "";

	if (error != NULL)
	{
		status = maintenance_is_postponed(error) ? "postponed" : "failed";
		sqlstate = unpack_sql_state(error->sqlerrcode);
		message = error->detail == NULL ? error->message :
			psprintf("%s: %s", error->message, error->detail);
	}
	add_parameter(&statement, TIMESTAMPTZOID, TimestampTzGetDatum(entry->started_at));
	add_parameter(&statement, OIDOID, ObjectIdGetDatum(entry->target->relid));
	add_parameter(&statement, TEXTOID, CStringGetTextDatum(entry->target->name));
	add_parameter(&statement, OIDOID, ObjectIdGetDatum(entry->target->owner));
	add_parameter(&statement, BOOLOID, BoolGetDatum(entry->is_automatic));
	add_parameter(&statement, TEXTOID, CStringGetTextDatum(entry->action));
	add_parameter(&statement, TEXTOID, CStringGetTextDatum(status));
	add_parameter(&statement, INT8OID, Int64GetDatum(entry->processed));
	add_parameter(&statement, TEXTOID, CStringGetTextDatum(sqlstate));
	add_parameter(&statement, TEXTOID, CStringGetTextDatum(message));
	maintenance_internal_step(execute, &statement);
}
