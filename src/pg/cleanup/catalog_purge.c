/*
 * Having a catalog's server delete the files of a table.
 *
 * Vended credentials end with their table, so the deletion queue cannot purge
 * it.  The server can, but it deletes even shared files at once.  We
 * therefore make the queue's checks first, and refuse if any file must be kept.
 * Running queries are protected by locks, as they are from DROP TABLE.
 */
#include "postgres.h"

#include "storage/lmgr.h"

#include "pg/catalog/catalog_error.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/catalog_purge.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/ownership.h"
#include "pg/config/guc.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"

void
purge_reject(const CleanupTable *table, const char *obstacle, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot purge %s", table->description),
			errdetail_internal("%s", obstacle),
			errhint("%s", hint != NULL ? hint : "Drop the table without purge."));
}

typedef struct PurgeCheck
{
	const CleanupTable *table;
	LakeArena  *scratch;
} PurgeCheck;

/* FileVisitor: the table's files must be in its recorded directories. */
static void
check_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
	const PurgeCheck *check = arg;
	const CleanupTable *table = check->table;

	lake_arena_reset(check->scratch);
	if (cleanup_table_find(table, lake_store_canonical(table->catalog->store, check->scratch,
													   location)) == NULL)
		purge_reject(table, "The catalog would delete files outside the table's directories.",
					 NULL);
}

/* Waits for the transactions that use the table, and locks out new ones. */
static void
lock_foreign_tables(const CleanupTable *table)
{
	const char *key = lake_table_key(table->server, table->options);
	List	   *locked = NIL;
	int			count;

	/* More foreign tables can be created while we wait. */
	do
	{
		ListCell   *cell;

		count = list_length(locked);
		foreach(cell, foreign_tables_list(InvalidOid))
		{
			const char *other = lake_relation_key(lfirst_oid(cell));

			if (other == NULL || strcmp(other, key) != 0)
				continue;
			LockRelationOid(lfirst_oid(cell), AccessExclusiveLock);
			locked = list_append_unique_oid(locked, lfirst_oid(cell));
		}
	} while (list_length(locked) > count);
}

/* QueueVisitor: the table's queued files could not be deleted after the purge. */
static void
check_queued_file(void *table, const QueuedFile *file)
{
	if (cleanup_table_find(table, file->path) != NULL)
		purge_reject(table, "It has files in lake.deletion_queue.",
					 "Call lake.process_deletions() first.");
}

void
catalog_purge(const CleanupTable *table)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = table->catalog;
	TableIdent	ident = options_ident(table->options);
	PurgeCheck	check = {table, lake_arena_create(arena, "lake file path")};
	CommitResult result;

	if (lake_deletion_delay_s > 0)
		purge_reject(table, "Vended credentials end with the table, so only the catalog can delete its files, and it does not observe lakefdw.deletion_delay.",
					 "Set lakefdw.deletion_delay to 0 to delete them immediately, or drop the table without purge.");
	lock_foreign_tables(table);
	ownership_lock(OWNERSHIP_DELETE);
	deletion_queue_visit(table->uuid, check_queued_file, (void *) table);
	(void) ownership_check(table, OVERLAP_ANY_SNAPSHOT);
	(void) table_visit_files(arena, catalog->store, table->version, VISIT_ALL, check_file, &check);
	result = catalog->ops->purge_table(catalog, arena, ident, table->version);
	if (result == CATALOG_STALE)
		purge_reject(table, "It was changed or replaced concurrently.", "Stop its writers first.");
	if (result == CATALOG_GONE)
		catalog_throw_missing(catalog, ident);
}
