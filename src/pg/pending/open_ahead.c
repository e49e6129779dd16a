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

static void
open_batch(void *batch)
{
	IoCounters	counters = {0};

	lookahead_rehearse(batch, open_table, outage_max_wait_ms(), &counters);
}

void
lake_relations_open_ahead(const List *relids)
{
	List	   *batch = NIL;
	ListCell   *cell;

	foreach(cell, relids)
	{
		batch = lappend(batch, cell);
		if (list_length(batch) < LOOKAHEAD_TABLES && lnext(relids, cell) != NULL)
			continue;
		lookahead_scope(open_batch, batch);
		batch = NIL;
	}
}
