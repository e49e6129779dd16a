/*
 * The function behind the lake.stat_progress view.
 *
 * The counters of an operation with a filter say something about column values.
 * A row is therefore visible only with the privileges of the table's owner or of
 * pg_read_all_stats; one without a table, also with those of its session's user.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "pg/stats/progress.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_stat_get_progress);

/* The columns that precede the counters */
#define FIXED_COLUMNS 5

static bool
is_visible(const PgBackendStatus *backend)
{
	Oid			relid = backend->st_progress_command_target;

	if (has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS))
		return true;
	return OidIsValid(relid) ? privilege_is_owner(relid, GetUserId()) :
		has_privs_of_role(GetUserId(), backend->st_userid);
}

static void
put_row(ReturnSetInfo *result, const PgBackendStatus *backend, const Progress *progress)
{
	Datum		values[FIXED_COLUMNS + 2 * PROGRESS_UNITS] = {
		Int32GetDatum(backend->st_procpid),
		ObjectIdGetDatum(backend->st_progress_command_target),
		CStringGetTextDatum(progress->operation),
		CStringGetTextDatum(progress->phase),
		TimestampTzGetDatum(progress->started_at)
	};
	bool		nulls[lengthof(values)] = {false, !OidIsValid(backend->st_progress_command_target)};

	for (int i = 0; i < PROGRESS_UNITS; i++)
	{
		values[FIXED_COLUMNS + 2 * i] = Int64GetDatum(progress->done[i]);
		values[FIXED_COLUMNS + 2 * i + 1] = Int64GetDatum(progress->total[i]);
		nulls[FIXED_COLUMNS + 2 * i + 1] = progress->total[i] < 0;
	}
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

Datum
lakefdw_stat_get_progress(PG_FUNCTION_ARGS)
{
	int			count = pgstat_fetch_stat_numbackends();

	InitMaterializedSRF(fcinfo, 0);
	for (int i = 1; i <= count; i++)
	{
		const PgBackendStatus *backend = &pgstat_get_local_beentry_by_index(i)->backendStatus;
		Progress	progress;

		if (backend->st_databaseid == MyDatabaseId && progress_read(backend, &progress) &&
			is_visible(backend))
			put_row((ReturnSetInfo *) fcinfo->resultinfo, backend, &progress);
	}
	return (Datum) 0;
}
