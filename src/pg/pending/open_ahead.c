/*
 * Filling the caches for a command that is about to open many tables in turn.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"

#include "pg/pending/open_ahead.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/outage.h"
#include "pg/relation/privilege.h"
#include "pg/util/lake_objects.h"

static void
open_table(void *arg)
{
	static const LakeOpen how = {.without_columns = true, .latest = true};
	Oid			relid = lfirst_oid((ListCell *) arg);
	LakeRelation *relation;

	if (!is_lake_foreign_table(relid) || !privilege_is_owner(relid, GetUserId()) ||
		!ConditionalLockRelationOid(relid, AccessShareLock))
		return;
	relation = lake_relation_create(relid, &how);
	if (relation->access[0] != '\0' && catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		lake_relation_load(relation, &how);
	UnlockRelationOid(relid, AccessShareLock);
}

void
lake_relations_open_ahead(const List *relids)
{
	IoCounters	counters = {0};
	List	   *tasks = NIL;
	ListCell   *cell;

	foreach(cell, relids)
		tasks = lappend(tasks, cell);
	lookahead_run(tasks, open_table, NULL, outage_max_wait_ms(), &counters);
}
