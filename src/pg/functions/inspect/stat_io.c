/*
 * The function behind the lake.stat_io view.
 *
 * The counters show whether a query skipped files, and could be used to probe
 * hidden rows.  A server is therefore visible only with the privileges of its
 * owner or of pg_read_all_stats.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "foreign/foreign.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#include "pg/stats/io_stats.h"

PG_FUNCTION_INFO_V1(lakefdw_stat_get_io);

static void
put_row(ReturnSetInfo *result, const char *server, const IoCounters *counters)
{
	Datum		values[] = {
		CStringGetTextDatum(io_stats_are_shared() ? "cluster" : "backend"),
		CStringGetTextDatum(server),
		Int64GetDatum(counters->requests),
		Int64GetDatum(counters->retries),
		Int64GetDatum(counters->bytes_read),
		Int64GetDatum(counters->bytes_written),
		Int64GetDatum(counters->bytes_received),
		Int64GetDatum(counters->bytes_sent),
		Int64GetDatum(counters->cache_hits),
		Float8GetDatum((double) counters->wait_us / 1000.0)
	};
	bool		nulls[lengthof(values)] = {0};

	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

Datum
lakefdw_stat_get_io(PG_FUNCTION_ARGS)
{
	bool		sees_all = has_privs_of_role(GetUserId(), ROLE_PG_READ_ALL_STATS);
	int			count;
	const IoStatsEntry *entries = io_stats_list(&count);

	InitMaterializedSRF(fcinfo, 0);
	for (int i = 0; i < count; i++)
	{
		const ForeignServer *server;

		if (entries[i].database != MyDatabaseId)
			continue;
		server = GetForeignServerExtended(entries[i].server, FSV_MISSING_OK);
		if (server != NULL && (sees_all || has_privs_of_role(GetUserId(), server->owner)))
			put_row((ReturnSetInfo *) fcinfo->resultinfo, server->servername,
					&entries[i].counters);
	}
	return (Datum) 0;
}
