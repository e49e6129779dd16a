/*
 * Having a catalog's server delete the files of a table.
 *
 * Vended credentials end with their table, so the deletion queue cannot purge
 * it.  The server can, but it deletes even shared files at once.  We
 * therefore make the queue's checks first, and refuse if any file must be kept.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/catalog/catalog_error.h"
#include "pg/cleanup/catalog_purge.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/table_inventory.h"
#include "pg/cleanup/unmapped_tables.h"
#include "pg/config/guc.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/cleanup.h"

typedef struct PurgeCheck
{
	const KnownTable *table;
	const KnownTable *visited;	/* the table whose files are being visited */
	LakeArena  *scratch;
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

/* FileVisitor: the table's files, and no others, must be in its directories. */
static void
check_file(void *arg, TableFileKind kind, const char *location)
{
	const PurgeCheck *check = arg;
	const char *path = lake_store_canonical(check->visited->store, check->scratch, location);
	bool		is_inside = known_table_contains(check->table, path);

	lake_arena_reset(check->scratch);
	if (check->visited == check->table && !is_inside)
		purge_reject(check->table, "The catalog would delete files outside the table's directories.", NULL);
	if (check->visited != check->table && is_inside)
		purge_reject(check->table,
					 psprintf("Its files are still used by %s.", check->visited->description), NULL);
}

static void
check_files(const KnownTable *table, const KnownTable *visited, const LakeTable *version)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake purge check",
												  ALLOCSET_DEFAULT_SIZES);
	LakeArena  *arena = lake_arena_of(context);
	PurgeCheck	check = {table, visited, lake_arena_create(arena, "lake file path")};

	(void) table_visit_files(arena, visited->store,
							 version != NULL ? version : known_table_open(visited, context),
							 visited == table ? VISIT_ALL : VISIT_LIVE, check_file, &check);
	MemoryContextDelete(context);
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
	TableHandle latest;
	List	   *known;
	ListCell   *cell;

	if (lake_deletion_delay_s > 0)
		purge_reject(table, "Vended credentials end with the table, so only the catalog can delete its files, and it does not observe lakefdw.deletion_delay.",
					 "Set lakefdw.deletion_delay to 0 to delete them immediately, or drop the table without purge.");
	ownership_lock(OWNERSHIP_DELETE);
	deletion_queue_visit(check_queued_file, (void *) table);
	scope->server_oids = list_make1_oid(table->server->oid);
	known = unmapped_tables_add(known_tables_list(table->server, scope), scope);
	foreach(cell, ownership_check(table, known))
		ownership_check_stray(table, lfirst(cell));
	check_files(table, table, version);
	foreach(cell, known)
	{
		const KnownTable *other = lfirst(cell);

		if (known_table_is_in_doubt(other, other->error))
			purge_reject(table, psprintf("Could not read %s: %s.", other->description,
										 other->error->message), NULL);
		if (!other->is_outline && other->error == NULL && strcmp(other->key, table->key) != 0 &&
			known_table_reaches(other, scope))
			check_files(table, other, NULL);
	}
	if (catalog->ops->load_table(catalog, arena, ident, NULL, &latest) &&
		strcmp(latest.location, table->metadata_location) != 0)
		purge_reject(table, "It was changed concurrently.", "Stop its writers first.");
	if (!catalog->ops->purge_table(catalog, arena, ident))
		catalog_throw_missing(catalog, ident);
}
