/*
 * The tables that store the maintenance schedule and log.
 *
 * The schedule is a table because it has to outlive the worker, and because a
 * run that was killed must be recognized after a restart.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/functions/maintain/maintenance_records.h"
#include "pg/functions/maintain/maintenance_step.h"
#include "pg/util/lake_objects.h"

#define MAX_LOG_ENTRIES	"10000"
#define MAX_PARAMETERS	10

/* An SQL statement that uses one of our tables */
typedef struct RecordStatement
{
	const char *table;
	const char *sql;
	int			count;
	Oid			types[MAX_PARAMETERS];
	Datum		values[MAX_PARAMETERS];
	MemoryContext context;		/* for targets */
	List	   *targets;		/* the rows that it returned */
} RecordStatement;

bool
maintenance_records_exist(void)
{
	return OidIsValid(get_extension_oid("lakefdw", true)) &&
		OidIsValid(get_relname_relid("maintenance_schedule", get_namespace_oid("lake", true)));
}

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

/* Step that executes a RecordStatement. */
static void
execute(void *arg)
{
	RecordStatement *statement = arg;

	table_close(extension_table_open(statement->table, RowExclusiveLock), NoLock);
	SPI_connect();
	if (SPI_execute_with_args(statement->sql, statement->count, statement->types,
							  statement->values, NULL, false, 0) < 0)
		elog(ERROR, "could not access table \"lake.%s\"", statement->table);
	for (uint64 i = 0; SPI_tuptable != NULL && i < SPI_processed; i++)
	{
		MemoryContext caller = MemoryContextSwitchTo(statement->context);
		MaintenanceTarget *target = make_target(SPI_tuptable->vals[i], SPI_tuptable->tupdesc);

		if (is_lake_server(target->server))
			statement->targets = lappend(statement->targets, target);
		MemoryContextSwitchTo(caller);
	}
	SPI_finish();
}

List *
maintenance_targets(void)
{
	RecordStatement statement = {
		"maintenance_schedule",
		"WITH target (relid, server, owner, name) AS ("
		"  SELECT c.oid, t.ftserver, c.relowner, c.oid::regclass::text"
		"  FROM pg_foreign_table t JOIN pg_class c ON c.oid = t.ftrelid"
		"  WHERE c.relpersistence <> 't'"
		"  UNION ALL SELECT 0, oid, srvowner, quote_ident(srvname) FROM pg_foreign_server), "
		"dropped AS (DELETE FROM lake.maintenance_schedule s WHERE NOT EXISTS"
		"  (SELECT FROM target t WHERE t.relid = s.relid AND t.server = s.server)) "
		"SELECT target.*, version, failures, poll_at, review_at, cleanup_at "
		"FROM target LEFT JOIN lake.maintenance_schedule USING (relid, server) "
		"ORDER BY target.relid = 0, target.relid, target.server",
		.context = CurrentMemoryContext
	};

	maintenance_internal_step(execute, &statement);
	return statement.targets;
}

void
maintenance_save_schedule(const MaintenanceTarget *target)
{
	RecordStatement statement = {
		"maintenance_schedule",
		"INSERT INTO lake.maintenance_schedule VALUES ($1, $2, $3, $4, $5, $6, $7) "
		"ON CONFLICT (relid, server) DO UPDATE "
		"SET version = $3, failures = $4, poll_at = $5, review_at = $6, cleanup_at = $7"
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
		"WITH added AS (INSERT INTO lake.maintenance_runs"
		"  VALUES (DEFAULT, $1, clock_timestamp() - $1, nullif($2, 0), $3, $4, $5, $6, $7, $8,"
		"    nullif($9, ''), nullif(left($10, 2000), '')) RETURNING id) "
		"DELETE FROM lake.maintenance_runs "
		"WHERE id <= (SELECT id - " MAX_LOG_ENTRIES " FROM added)"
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
