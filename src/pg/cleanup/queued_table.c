/*
 * Finding the table that a queued file belongs to.
 *
 * The recorded directories follow our own renames.  Only the queue knows the name of a purged
 * table, which may have been registered again, and only the catalog knows one that another engine
 * has given.
 */
#include "postgres.h"

#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/other_tables.h"
#include "pg/cleanup/queued_table.h"
#include "pg/relation/access.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* Returns the current version of a catalog entry if it is the queued table, or else NULL. */
static const LakeTable *
load_version(const CleanupTable *queued, Catalog *catalog, TableIdent ident)
{
	const LakeTable *version;
	TableHandle handle;

	if (!catalog->ops->load_table(catalog, lake_current_arena(), ident, NULL, &handle))
		return NULL;
	version = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	if (pg_strcasecmp(version->uuid == NULL ? "" : version->uuid,
					  queued->uuid == NULL ? "" : queued->uuid) == 0)
		return version;

	/* A new table of the same name must not confine the old one's files. */
	queued->catalog->store->limit = NULL;
	return NULL;
}

/* Is this directory the one that the queue has for the table's metadata? */
static bool
is_queued_directory(const CleanupTable *queued, const char *directory)
{
	return strcmp(cleanup_table_path(queued, directory),
				  cleanup_table_path(queued, queued->metadata_directory)) == 0;
}

/* Like load_version(), and stores the entry's name in options if it is the queued table. */
static const LakeTable *
load_entry(const CleanupTable *queued, Catalog *catalog, const HostedEntry *entry,
		   LakeTableOptions *options)
{
	const LakeTable *version = load_version(queued, catalog, entry->ident);

	if (version != NULL)
	{
		options->name_space = entry->ident.name_space;
		options->table = entry->ident.name;
	}
	return version;
}

/*
 * Looks for a hosted table under any name, given the version under its last known one, or NULL.
 * Copies have the same UUID, so an entry in the queued metadata directory comes first, and those
 * that are merely below the table's directories come last.
 */
static const LakeTable *
load_hosted(const CleanupTable *queued, Catalog *catalog, HostedEntries *entries,
			LakeTableOptions *options, const LakeTable *version)
{
	List	   *found;

	if (version != NULL &&
		is_queued_directory(queued, location_parent(lake_current_arena(),
													version->metadata_location)))
		return version;
	found = hosted_entries_find(entries, queued);
	foreach_ptr(const HostedEntry, entry, found)
	{
		if (!is_queued_directory(queued, entry->directory))
			continue;
		queued->catalog->store->limit = NULL;
		if ((version = load_entry(queued, catalog, entry, options)) == NULL)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("the directory is in use by lake table \"%s.%s\"",
						   name_from_lake(entry->ident.name_space),
						   name_from_lake(entry->ident.name)));
		return version;
	}
	for (int i = 0; version == NULL && i < list_length(found); i++)
		version = load_entry(queued, catalog, list_nth(found, i), options);
	return version;
}

/* Describes the table as far as the file's row does.  Its directory comes first. */
static CleanupTable *
describe_row(const QueuedFile *file, const LakeServerOptions *server, ObjectStore *store)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = registry_open_server(server->oid, store);
	CleanupTable *queued = cleanup_table_make(server, NULL, catalog, NULL);
	char	   *metadata_directory = lake_store_real_path(store, arena, file->metadata_directory);

	queued->uuid = file->uuid[0] == '\0' ? NULL : file->uuid;
	queued->metadata_directory = cleanup_table_location(queued, file->metadata_directory);
	queued->directories = list_make1(lake_store_real_path(store, arena, file->directory));
	if (cleanup_table_find(queued, metadata_directory) == NULL)
		queued->directories = lappend(queued->directories, metadata_directory);
	return queued;
}

CleanupTable *
queued_table_find(const QueuedFile *file, const LakeServerOptions *server, ObjectStore *store,
				  HostedEntries *entries)
{
	CleanupTable *queued = describe_row(file, server, store);
	LakeTableOptions *options = other_tables_identify(queued, file->ident);
	Catalog    *catalog = queued->catalog;
	const LakeTable *version;
	CleanupTable *table;

	if (options->table[0] == '\0')
		return queued;
	queued->options = options;

	/*
	 * Another role's path_map must not divert the caller's own credentials.
	 */
	if (options->path_map != NULL &&
		access_diverting_option(server, options, server->owner) == NULL)
		catalog = registry_catalog(server, NULL, lake_store_create(server, options));
	version = load_version(queued, catalog, options_ident(options));
	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		version = load_hosted(queued, catalog, entries, options, version);
	if (version == NULL)
		return queued;
	table = cleanup_table_make(server, options, catalog, version);

	/* A table that has moved can still use the files in its former directory. */
	if (cleanup_table_find(table, linitial(queued->directories)) == NULL)
	{
		table->directories = queued->directories;
		table->metadata_directory = queued->metadata_directory;
	}
	return table;
}
