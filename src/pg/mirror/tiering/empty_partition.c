/*
 * Emptying an old partition of a transparent table, whose rows have become cold.
 *
 * The partition stays, because a statement that changes one of those rows moves it back there.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/tablecmds.h"
#include "storage/bufmgr.h"
#include "storage/predicate.h"

#include "pg/mirror/mirror_source.h"
#include "pg/mirror/tiering/empty_partition.h"
#include "pg/util/compat_heap.h"

uint64
partition_page_count(Oid relid)
{
	uint64		pages = 0;

	foreach_oid(table, mirror_source_tables(relid, AccessShareLock))
	{
		Relation	rel = table_open(table, NoLock);

		if (RELKIND_HAS_STORAGE(rel->rd_rel->relkind))
			pages += RelationGetNumberOfBlocks(rel);
		table_close(rel, NoLock);
	}
	return pages;
}

static void
empty_leaf(Relation rel)
{
	Oid			toast_oid = rel->rd_rel->reltoastrelid;

	CheckTableNotInUse(rel, "TRUNCATE");

	/* A serializable read of a row must still conflict with its recall. */
	TransferPredicateLocksToHeapRelation(rel);
	RelationSetNewRelfilenumber(rel, rel->rd_rel->relpersistence);
	if (OidIsValid(toast_oid))
	{
		Relation	toast = table_open(toast_oid, AccessExclusiveLock);

		RelationSetNewRelfilenumber(toast, toast->rd_rel->relpersistence);
		table_close(toast, NoLock);
	}
	compat_reindex_table(RelationGetRelid(rel));
	pgstat_count_truncate(rel);
}

void
partition_empty(Oid relid)
{
	foreach_oid(table, mirror_source_tables(relid, NoLock))
	{
		Relation	rel = table_open(table, NoLock);

		if (RELKIND_HAS_STORAGE(rel->rd_rel->relkind))
			empty_leaf(rel);
		table_close(rel, NoLock);
	}
	CommandCounterIncrement();
}
