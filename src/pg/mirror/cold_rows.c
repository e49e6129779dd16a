/*
 * Reading and changing the cold rows of a tiered mirror in its lake table.
 *
 * All access of lakefdw's own to those rows goes through here, apart from the scans of queries.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/snapmgr.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/boundary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tier_lock.h"
#include "pg/transaction/lock.h"

const LakeRelation *
cold_rows_open_table(const Mirror *mirror)
{
	SavedIdentity caller = refresh_become_owner(mirror);
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	const LakeRelation *relation = lake_relation_open(mirror->target, &how);

	identity_restore(&caller);
	return relation;
}

bool
cold_rows_exist(const Mirror *mirror)
{
	if (mirror->phase == MIRROR_SCHEMA_ONLY)
	{
		ddl_push_snapshot();
		boundary_check(mirror, cold_rows_open_table(mirror));
		PopActiveSnapshot();
	}
	return mirror_has_cold_rows(mirror);
}

void
cold_rows_read(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorWriter writer = {.mirror = mirror, .number = MIRROR_COLD_CHANGE, .reads_cold_rows = true};

	mirror_writer_run(&writer, function, arg);
}

/* Calls function(arg), for which the foreign table is an ordinary lake table. */
static void
use_lake_table(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	MirrorWriter writer = {.mirror = mirror, .number = MIRROR_COLD_CHANGE};

	mirror_writer_run(&writer, function, arg);
}

void
cold_rows_change(const Mirror *mirror, void (*function) (void *arg), void *arg)
{
	tier_lock_cold_change(mirror->target);
	use_lake_table(mirror, function, arg);
}

/* The arguments and the result of mirror_run_query() */
typedef struct LakeQuery
{
	const Mirror *mirror;
	Query	   *query;
	RowCallback callback;
	void	   *arg;
	uint64		rows;
} LakeQuery;

/* Runs the LakeQuery arg, and stores its number of rows. */
static void
run_lake_query(void *arg)
{
	LakeQuery  *run = arg;

	run->rows = mirror_run_query(run->mirror, run->query, run->callback, run->arg);
}

uint64
cold_rows_query_lake(const Mirror *mirror, Query *query, RowCallback callback, void *arg)
{
	LakeQuery	run = {.mirror = mirror, .query = query, .callback = callback, .arg = arg};
	SavedIdentity caller = refresh_become_owner(mirror);

	use_lake_table(mirror, run_lake_query, &run);
	identity_restore(&caller);
	return run.rows;
}

uint64
cold_rows_count(const Mirror *mirror, QueryScope *scope, const char *condition)
{
	const char *sql = psprintf("%s WHERE %s",
							   mirror_rows_sql(scope, mirror->target, NIL), condition);
	LakeQuery	run = {.mirror = mirror};
	SavedIdentity caller;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	run.query = internal_select(scope, sql, NIL);
	caller = refresh_become_owner(mirror);

	/* The transaction can be pinned to a version that lacks some cold values. */
	lock_check_snapshot(mirror->target);
	cold_rows_read(mirror, run_lake_query, &run);
	identity_restore(&caller);
	PopActiveSnapshot();
	return run.rows;
}
