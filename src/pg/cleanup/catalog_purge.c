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
#include "utils/memutils.h"

#include "pg/catalog/catalog_error.h"
#include "pg/cleanup/catalog_purge.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/path_tables.h"
#include "pg/cleanup/table_inventory.h"
#include "pg/cleanup/unmapped_tables.h"
#include "pg/cleanup/unreadable_tables.h"
#include "pg/config/guc.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"

typedef struct PurgeCheck
{
	const KnownTable *table;
	const KnownTable *visited;	/* the table whose files are being visited */
	LakeArena  *scratch;
	bool		is_shared;		/* does visited use any of table's files? */
} PurgeCheck;

void
purge_reject(const KnownTable *table, const char *obstacle, const char *hint)
{
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot purge %s", table->description),
			 errdetail_internal("%s", obstacle),
			 errhint("%s", hint != NULL ? hint : "Drop the table without purge.")));
}

static bool
is_inside(const PurgeCheck *check, const char *location)
{
	lake_arena_reset(check->scratch);
	return known_table_contains(check->table,
								lake_store_canonical(check->visited->store, check->scratch, location));
}

/* FileVisitor: the table's own files must be in its directories. */
static void
check_own_file(void *arg, TableFileKind kind, const char *location)
{
	const PurgeCheck *check = arg;

	if (!is_inside(check, location))
		purge_reject(check->table, "The catalog would delete files outside the table's directories.", NULL);
}

static void
check_own_files(const KnownTable *table, const LakeTable *version)
{
	LakeArena  *arena = lake_current_arena();
	PurgeCheck	check = {table, table, lake_arena_create(arena, "lake file path")};

	(void) table_visit_files(arena, table->store, version, VISIT_ALL, check_own_file, &check);
}

/* FileVisitor: sets check->is_shared. */
static void
note_other_file(void *arg, TableFileKind kind, const char *location)
{
	PurgeCheck *check = arg;

	check->is_shared |= is_inside(check, location);
}

/* Throws if the other table uses, or may use, any of the table's files. */
static void
check_other_table(const KnownTable *table, const KnownTable *other, const SearchScope *scope)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake purge check",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	PurgeCheck	check = {table, other, lake_arena_create(lake_current_arena(), "lake file path")};
	const VisitFailure *failure = known_table_visit(other, VISIT_LIVE, note_other_file, &check);
	const char *obstacle = failure == NULL ? NULL : unreadable_table_obstacle(failure, scope);

	if (check.is_shared)
		obstacle = psprintf("Its files are still used by %s.", other->description);
	if (obstacle != NULL)
		purge_reject(table, obstacle, NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
}

/* Waits for the transactions that use the table, and locks out new ones. */
static void
lock_foreign_tables(const KnownTable *table, const SearchScope *scope)
{
	List	   *locked = NIL;
	int			count;

	/* More foreign tables can be created while we wait. */
	do
	{
		ListCell   *cell;

		count = list_length(locked);
		foreach(cell, known_tables_list(table->server, scope))
		{
			const KnownTable *other = lfirst(cell);

			if (!OidIsValid(other->relid) || strcmp(other->key, table->key) != 0)
				continue;
			LockRelationOid(other->relid, AccessExclusiveLock);
			locked = list_append_unique_oid(locked, other->relid);
		}
	} while (list_length(locked) > count);
}

/* The table's queued files could not be deleted after the purge. */
static void
check_queued_file(void *table, const char *path)
{
	if (known_table_contains(table, path))
		purge_reject(table, "It has files in lake.deletion_queue.",
					 "Call lake.process_deletions() first.");
}

void
catalog_purge(const KnownTable *table, const LakeTable *version)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = table->catalog;
	TableIdent	ident = options_ident(table->options);
	SearchScope *scope = known_table_scope(table);
	CommitResult result;
	List	   *known;
	ListCell   *cell;

	if (lake_deletion_delay_s > 0)
		purge_reject(table, "Vended credentials end with the table, so only the catalog can delete its files, and it does not observe lakefdw.deletion_delay.",
					 "Set lakefdw.deletion_delay to 0 to delete them immediately, or drop the table without purge.");
	scope->server_oids = list_make1_oid(table->server->oid);
	lock_foreign_tables(table, scope);
	scope->is_exhaustive = true;
	ownership_lock(OWNERSHIP_DELETE);
	deletion_queue_visit(check_queued_file, (void *) table);
	known = unmapped_tables_add(known_tables_list(table->server, scope), scope);
	foreach(cell, ownership_check(table, known))
		ownership_check_stray(table, lfirst(cell));
	check_own_files(table, version);
	if (path_tables_inside(table) != NIL)
		purge_reject(table, "Its directory contains another table.", NULL);
	foreach(cell, known)
	{
		const KnownTable *other = lfirst(cell);

		if (strcmp(other->key, table->key) != 0)
			check_other_table(table, other, scope);
	}
	result = catalog->ops->purge_table(catalog, arena, ident, version);
	if (result == CATALOG_STALE)
		purge_reject(table, "It was changed or replaced concurrently.", "Stop its writers first.");
	if (result == CATALOG_GONE)
		catalog_throw_missing(catalog, ident);
}
