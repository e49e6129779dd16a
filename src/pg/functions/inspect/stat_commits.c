/*
 * The function behind the lake.stat_commits view of commit statistics.
 *
 * The counters reveal activity, so a role sees a lake table only if it can
 * read or write a foreign table that refers to it.  Roles with the privileges
 * of pg_read_all_stats see all tables.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/tuplestore.h"

#include "pg/relation/relation.h"
#include "pg/stats/commit_stats.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_stat_get_commits);

enum
{
	STAT_SCOPE,
	STAT_IDENT,
	STAT_COMMITS,
	STAT_REBASES,
	STAT_CONFLICTS,
	STAT_CAS_LOSSES,
	STAT_LOCK_WAIT_MS_TOTAL,
	STAT_LOCK_WAIT_MS_MAX,
	STAT_RETRY_MS,
	STAT_BYTES_REWRITTEN,
	STAT_COLUMNS
};

/* Can the user read or write the table, or any of its columns? */
static bool
has_any_privilege(Oid relid)
{
	return pg_class_aclmask(relid, GetUserId(),
							ACL_SELECT | ACL_INSERT | ACL_UPDATE | ACL_DELETE |
							ACL_TRUNCATE, ACLMASK_ANY) != 0 ||
		pg_attribute_aclcheck_all(relid, GetUserId(),
								  ACL_SELECT | ACL_INSERT | ACL_UPDATE,
								  ACLMASK_ANY) == ACLCHECK_OK;
}

/* Returns the key hashes of the lake tables that the user can see. */
static uint64 *
visible_tables(int *count)
{
	List	   *relids = foreign_tables_list(InvalidOid);
	uint64	   *tables = palloc(list_length(relids) * sizeof *tables);

	*count = 0;
	foreach_oid(relid, relids)
	{
		const char *key = has_any_privilege(relid) ? lake_relation_key(relid) : NULL;

		if (key != NULL)
			tables[(*count)++] = commit_stats_table(key);
	}
	return tables;
}

static bool
contains(const uint64 *tables, int count, uint64 table)
{
	for (int i = 0; i < count; i++)
	{
		if (tables[i] == table)
			return true;
	}
	return false;
}

/* Returns the nonzero conflict counts as a jsonb object, keyed by kind. */
static Datum
conflicts_datum(const CommitStatsRow *row)
{
	StringInfoData json;

	initStringInfo(&json);
	for (int i = 0; i < SERVER_CONFLICT_KINDS; i++)
	{
		if (row->conflicts[i] != 0)
			appendStringInfo(&json, "%s\"%s\": " UINT64_FORMAT,
							 json.len == 0 ? "" : ", ",
							 commit_stats_conflict_name(i), row->conflicts[i]);
	}
	return DirectFunctionCall1(jsonb_in,
							   CStringGetDatum(psprintf("{%s}", json.data)));
}

/* Converts a counter of microseconds to float8 milliseconds. */
static Datum
milliseconds(const CommitStatsRow *row, CommitCounter counter)
{
	return Float8GetDatum((double) row->counters[counter] / 1000.0);
}

static void
put_row(ReturnSetInfo *result, const CommitStatsRow *row)
{
	Datum		values[STAT_COLUMNS] = {0};
	bool		nulls[STAT_COLUMNS] = {0};

	values[STAT_SCOPE] = CStringGetTextDatum(commit_stats_are_shared() ?
											 "cluster" : "backend");
	nulls[STAT_IDENT] = row->is_others;
	if (!row->is_others)
		values[STAT_IDENT] = CStringGetTextDatum(name_from_lake(row->ident));
	values[STAT_COMMITS] = Int64GetDatum(row->counters[COMMIT_COMMITS]);
	values[STAT_REBASES] = Int64GetDatum(row->counters[COMMIT_REBASES]);
	values[STAT_CONFLICTS] = conflicts_datum(row);
	values[STAT_CAS_LOSSES] = Int64GetDatum(row->counters[COMMIT_CAS_LOSSES]);
	values[STAT_LOCK_WAIT_MS_TOTAL] = milliseconds(row, COMMIT_LOCK_WAIT_US);
	values[STAT_LOCK_WAIT_MS_MAX] = milliseconds(row,
												 COMMIT_LOCK_WAIT_MAX_US);
	values[STAT_RETRY_MS] = milliseconds(row, COMMIT_RETRY_US);
	values[STAT_BYTES_REWRITTEN] =
		Int64GetDatum(row->counters[COMMIT_BYTES_REWRITTEN]);
	tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
}

Datum
lakefdw_stat_get_commits(PG_FUNCTION_ARGS)
{
	bool		sees_all = has_privs_of_role(GetUserId(),
											 ROLE_PG_READ_ALL_STATS);
	int			count = 0;
	const uint64 *tables = sees_all ? NULL : visible_tables(&count);

	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(const CommitStatsRow, row, commit_stats_list())
	{
		if (sees_all ? !row->is_others || !row->is_zero :
			contains(tables, count, row->table))
			put_row((ReturnSetInfo *) fcinfo->resultinfo, row);
	}
	return (Datum) 0;
}
