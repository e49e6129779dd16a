/*
 * Finding the tables of a query, so that they can be opened together.
 *
 * Partitions are left out, because most may be pruned.  See open_siblings() in plan.c.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "parser/parse_relation.h"

#include "data/read/split_queue.h"
#include "io/cache_access.h"
#include "pg/pending/open_relation.h"
#include "pg/planner/cost.h"
#include "pg/planner/query_tables.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* In a table with more files, a scan's conditions probably exclude most. */
#define MAX_FIRST_FILES 8

#if PG_VERSION_NUM >= 160000
#define IS_NAMED(rte) ((rte)->perminfoindex != 0)
#define USER_OF(rte, infos) (getRTEPermissionInfo(infos, rte)->checkAsUser)
#else
#define IS_NAMED(rte) ((rte)->requiredPerms != 0)
#define USER_OF(rte, infos) ((rte)->checkAsUser)
#endif

/* Does the query name a foreign table here, and not select a version of it? */
static bool
is_candidate(const RangeTblEntry *rte)
{
	return rte->rtekind == RTE_RELATION && rte->relkind == RELKIND_FOREIGN_TABLE &&
		rte->tablesample == NULL && IS_NAMED(rte);
}

static void
read_metadata(LakeRelation *relation, void *arg)
{
	cost_read_metadata(relation);
}

List *
query_tables_to_plan(List *tables, const Query *query)
{
	foreach_ptr(RangeTblEntry, rte, query->rtable)
	{
		ExpectedTable table = {.relid = rte->relid, .read = read_metadata};

		if (!is_candidate(rte) ||
			(query->commandType == CMD_INSERT &&
			 foreach_current_index(rte) + 1 == query->resultRelation))
			continue;
		table.user = USER_OF(rte, query->rteperminfos);
		tables = expected_tables_add(tables, table);
	}
	return tables;
}

static void
read_first_files(LakeRelation *relation, void *arg)
{
	LakeArena  *arena = lake_current_arena();
	int64		files = relation->snapshot == NULL ? 0 : relation->snapshot->total_data_files;

	if (files > 0 && files <= MAX_FIRST_FILES)
		split_queue_warm_cache(arena, relation->store, cost_plan_files(relation, NULL));
	cache_access_finish(relation->store);
}

List *
query_tables_to_run(const PlannedStmt *plan)
{
	List	   *written = NIL;
	List	   *tables = NIL;

	/* A writer may wait for a lock, and must then see the latest version. */
	foreach_ptr(const RangeTblEntry, rte, plan->rtable)
	{
		if (rte->relkind == RELKIND_FOREIGN_TABLE && rte->rellockmode != AccessShareLock)
			written = lappend_oid(written, rte->relid);
	}
	foreach_ptr(RangeTblEntry, rte, plan->rtable)
	{
		ExpectedTable table = {.relid = rte->relid, .read = read_first_files};

		if (!is_candidate(rte) || list_member_oid(written, rte->relid))
			continue;
		table.user = USER_OF(rte, plan->permInfos);
		tables = expected_tables_add(tables, table);
	}
	return tables;
}
