/*
 * Rebuilding the metadata files that a restored catalog points to.
 *
 * The original may have deleted such a file soon after the backup (redundant_metadata.c).  Its
 * name has the number and the fingerprint of its version, so we can derive that version from a
 * later file, and cannot mistake a failed or lost commit for it.  The file gets its old name,
 * and the catalog does not change.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "catalogs/metadata_file.h"
#include "io/file.h"
#include "io/location.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/lost_metadata.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/repair.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/cleanup.h"
#include "table/history.h"

typedef struct Repair
{
	Oid			server;
	const CatalogEntry *entry;
} Repair;

/*
 * Raises 58P01 if the manifest list of a table's current snapshot is missing.  Cleanup deletes the
 * files that only an expired snapshot needs together, so that one stands for them all.
 */
static void
check_manifest_list(ObjectStore *store, const LakeTable *table)
{
	LakeArena  *arena = lake_current_arena();
	SnapshotIterator *iterator = table_snapshots(arena, table, store);
	const char *list;

	if (!iterator->seek(iterator, table->current_snapshot->id))
		return;
	list = snapshot_iterator_next(iterator, arena)->manifest_list;
	if (list != NULL && lake_store_allows(store, arena, lake_store_canonical(store, arena, list)) &&
		lake_file_find(store, arena, list) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FILE),
				errmsg("manifest list \"%s\" does not exist", name_from_lake(list)));
}

/*
 * lake_try callback: rebuilds the metadata file of a Repair's entry if it is missing, and then
 * checks the files of its current snapshot.  Of an intact table, it reads only the metadata file
 * and the manifest list, so that a failover stays quick.
 */
static void
repair_table(void *arg)
{
	const Repair *repair = arg;
	LakeArena  *arena = lake_current_arena();
	const char *location = repair->entry->location;
	const char *directory = location_parent(arena, location);
	ObjectStore *store = lake_server_store(repair->server, GetUserId());
	const LakeTable *table;

	/* Servers with different warehouses can share a catalog. */
	if (!lake_store_allows(store, arena, lake_store_canonical(store, arena, location)))
		return;
	if (lake_file_find(store, arena, location) != NULL)
	{
		table = metadata_open_if_valid(store, location);
		if (table != NULL && table->current_snapshot != NULL)
			check_manifest_list(store, table);
		return;
	}
	store = lake_writing_store(repair->server, GetUserId());
	confinement_apply(store, directory);
	table = lost_metadata_find_later(store, lake_format(), location);
	if (table == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FILE),
				errmsg("metadata file \"%s\" does not exist, and no later one has its version",
					   name_from_lake(location)));
	metadata_file_rebuild(arena, store, table, location);
	table = format_open_file(lake_format(), arena, store, location);
	if (table->current_snapshot != NULL)
		table_check_snapshot(arena, store, table, table->current_snapshot, NULL);
}

/* Returns the quoted name of a foreign table of the server that maps an entry, or NULL. */
static const char *
find_mapping(Oid server, TableIdent ident)
{
	const char *name = NULL;

	foreach_oid(relid, foreign_tables_list(server))
	{
		LakeTableOptions options;

		options_parse_identity(GetForeignTable(relid)->options, &options);
		if (options_path(&options) != NULL || !strings_equal(options.table, ident.name) ||
			!strings_equal(options.name_space, ident.name_space))
			continue;

		/* Prefer the managed one, which can be a mirror. */
		options.relid = relid;
		if (name == NULL || managed_is_recorded(&options))
			name = ddl_quoted_name(relid);
	}
	return name;
}

/* Warns of a table that could not be repaired, and says how to go on if its version is gone. */
static void
warn_of_table(const Repair *repair, const ErrorData *error)
{
	TableIdent	ident = repair->entry->ident;
	const char *hint = error->hint;

	if (error->sqlerrcode == ERRCODE_UNDEFINED_FILE)
	{
		const char *name = find_mapping(repair->server, ident);

		hint = psprintf("Restore its files from a copy of the warehouse, and claim again.  "
						"Or move it to the oldest version that survives, with %s.",
						name == NULL ? "a foreign table and lake.recover_table()" :
						psprintf("SELECT lake.recover_table(%s)", quote_literal_cstr(name)));
	}
	ereport(WARNING,
			errcode(error->sqlerrcode),
			errmsg("could not check or repair lake table \"%s.%s\" of server \"%s\"",
				   name_from_lake(ident.name_space), name_from_lake(ident.name),
				   GetForeignServer(repair->server)->servername),
			errdetail_internal("%s", error_text(error)),
			hint == NULL ? 0 : errhint("%s", hint));
}

/*
 * lake_try callback: repairs the tables of a server if it uses the hosted catalog, and warns of
 * each that fails.
 */
static void
repair_server(void *arg)
{
	Repair	   *repair = arg;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake repair",
												  ALLOCSET_SMALL_SIZES);
	Oid			owner = GetForeignServer(repair->server)->owner;
	SavedIdentity caller = {InvalidOid};
	LakeServerOptions server;
	ListCell   *cell;
	bool		exists;

	options_get_server(repair->server, &server);
	if (strcmp(server.catalog, DEFAULT_CATALOG) != 0)
		return;

	/*
	 * Work as the server's owner, since the caller of lake.claim_catalog()
	 * need not have any privilege on the server.
	 */
	if (!has_privs_of_role(GetUserId(), owner))
		caller = identity_begin_work(owner);
	holds_record_directories(repair->server);
	foreach(cell, hosted_catalog_list(&server, NULL, false, &exists))
	{
		const CatalogEntry *entry = lfirst(cell);
		MemoryContext outer;
		ErrorData  *error;

		if (strcmp(entry->type, "TABLE") != 0 || entry->location == NULL)
			continue;
		outer = MemoryContextSwitchTo(scratch);
		repair->entry = entry;
		error = lake_try(repair_table, repair);

		/* Do not wait for an unreachable store again for each table. */
		if (error != NULL && error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
			ReThrowError(error);
		if (error != NULL)
			warn_of_table(repair, error);
		MemoryContextSwitchTo(outer);
		MemoryContextReset(scratch);
	}
	identity_restore(&caller);
}

void
repair_hosted_tables(void)
{
	ListCell   *cell;

	foreach(cell, lake_servers_list())
	{
		Repair		repair = {lfirst_oid(cell)};
		const ErrorData *error = lake_try(repair_server, &repair);

		if (error != NULL)
			ereport(WARNING,
					errcode(error->sqlerrcode),
					errmsg("could not check the lake tables of server \"%s\"",
						   GetForeignServer(repair.server)->servername),
					errdetail_internal("%s", error_text(error)),
					errhint("Correct the problem, and call lake.claim_catalog() again."));
	}
}
